package shop.orders;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@RestController
class Orders {

	private final JdbcClient database;

	private final ApplicationEventPublisher events;

	Orders(JdbcClient database, ApplicationEventPublisher events) {
		this.database = database;
		this.events = events;
	}

	/** The client chooses the id, so that it can repeat a request that got no answer. */
	@PutMapping("/orders/{id}")
	@Transactional
	ResponseEntity<String> place(@PathVariable long id, @RequestParam long cents) {
		if (cents <= 0) {
			return ResponseEntity.badRequest().body("cents must be positive\n");
		}

		String insert = "insert into orders (id, cents) values (?, ?) on conflict do nothing";
		if (this.database.sql(insert).params(id, cents).update() == 0) {
			return ResponseEntity.ok("already placed\n");
		}

		this.events.publishEvent(new OrderPlaced(id, cents));
		return ResponseEntity.status(HttpStatus.CREATED).body("placed\n");
	}

}
