package compare;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Properties;
import java.util.UUID;

import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;
import io.debezium.engine.format.SimpleString;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Debezium's embedded engine with pgoutput and the outbox router. It takes up to 8,192
 * changes at a time, and polls every 5 ms instead of 500. Kafka's producer sends them,
 * and the offsets advance when the broker has acknowledged all. Outbox rows are never
 * deleted, and offsets stay in memory: both save it some work.
 */
final class Debezium extends KafkaAdapter {

	private static final String TABLE = """
			create table outboxevent (
			  id uuid primary key, aggregatetype varchar(255) not null, aggregateid varchar(255) not null,
			  type varchar(255) not null, payload jsonb);
			create publication dbz_publication for table outboxevent""";

	private static final String INSERT = "insert into outboxevent values (?, 'order', ?, 'placed', ?::jsonb)";

	public static void main(String[] arguments) throws Exception {
		new Debezium().serve(arguments);
	}

	@Override
	void install() {
		this.jdbc.execute(TABLE);
	}

	@Override
	void send(Order order) {
		this.jdbc.update(INSERT, row(order));
	}

	@Override
	void sendBatch(List<Order> orders) {
		this.jdbc.batchUpdate(INSERT, orders.stream().map(this::row).toList());
	}

	private Object[] row(Order order) {
		return new Object[] { UUID.randomUUID(), keyOf(order), order.toJson() };
	}

	@Override
	void relay(Link link, List<Topic> topics, int engines) throws Exception {
		Topic topic = topics.get(0);
		var producer = topic.producer();
		var engine = DebeziumEngine.create(SimpleString.class, SimpleString.class, Json.class)
			.using(settings(Database.at(link.url()), topic))
			.notifying((changes, committer) -> {
				Topic.sendAll(producer, changes.stream().map(Debezium::message).toList());
				for (var change : changes) {
					committer.markProcessed(change);
				}
				committer.markBatchFinished();
			})
			.build();
		new Thread(engine, "engine").start();

		// Without a snapshot, Debezium would miss rows from before its stream.
		while (this.jdbc.queryForList("select from pg_stat_replication where state = 'streaming'").isEmpty()) {
			Thread.sleep(50);
		}
	}

	private static ProducerRecord<String, String> message(ChangeEvent<String, String> change) {
		var message = new ProducerRecord<>(change.destination(), change.key(), change.value());
		for (var header : change.<String>headers()) {
			message.headers().add(header.getKey(), header.getValue().getBytes(StandardCharsets.UTF_8));
		}
		return message;
	}

	private static Properties settings(Database database, Topic topic) {
		Properties settings = new Properties();
		settings.setProperty("name", "outbox");
		settings.setProperty("topic.prefix", "shop");
		settings.setProperty("connector.class", "io.debezium.connector.postgresql.PostgresConnector");
		settings.setProperty("offset.storage", "org.apache.kafka.connect.storage.MemoryOffsetBackingStore");

		settings.setProperty("database.hostname", database.host());
		settings.setProperty("database.port", Integer.toString(database.port()));
		settings.setProperty("database.dbname", database.name());
		settings.setProperty("database.user", database.user());
		settings.setProperty("database.password", database.password());
		settings.setProperty("plugin.name", "pgoutput");
		settings.setProperty("snapshot.mode", "no_data");
		settings.setProperty("table.include.list", "public.outboxevent");

		settings.setProperty("transforms", "outbox");
		settings.setProperty("transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter");
		settings.setProperty("transforms.outbox.route.topic.replacement", topic.name());
		settings.setProperty("extended.headers.enabled", "false");
		settings.setProperty("converter.schemas.enable", "false");

		settings.setProperty("max.batch.size", "8192");
		settings.setProperty("max.queue.size", "32768");
		settings.setProperty("poll.interval.ms", "5");
		return settings;
	}

}
