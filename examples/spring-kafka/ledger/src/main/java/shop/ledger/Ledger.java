package shop.ledger;

import io.github.postrider.spring.PostriderInbox;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.stereotype.Component;

@Component
class Ledger {

	private final JdbcClient database;

	Ledger(JdbcClient database) {
		this.database = database;
	}

	/** The inbox commits the event's id with the entry, and skips an id that it has. */
	@KafkaListener(topics = "${ledger.topic}")
	@PostriderInbox("ledger")
	void book(OrderPlaced order) {
		this.database.sql("insert into ledger (order_id, cents) values (?, ?)")
			.params(order.id(), order.cents())
			.update();
	}

	record OrderPlaced(long id, long cents) {
	}

}
