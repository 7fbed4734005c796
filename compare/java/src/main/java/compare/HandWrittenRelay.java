package compare;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The relay that a team writes for itself. One loop locks the 500 oldest unsent rows,
 * sends them, and marks them when Kafka has acknowledged all. After a smaller batch it
 * rests for 10 ms. It cannot retry one event, or run beside a second relay.
 */
final class HandWrittenRelay extends KafkaAdapter {

	private static final int BATCH = 500;

	private static final int REST_MILLISECONDS = 10;

	private static final String TABLE = """
			create table outbox (
			  position bigint generated always as identity primary key, id uuid not null default gen_random_uuid(),
			  key text not null, payload jsonb not null, created_at timestamptz not null default now(),
			  sent_at timestamptz);
			create index outbox_unsent on outbox (position) where sent_at is null""";

	private static final String INSERT = "insert into outbox (key, payload) values (?, ?::jsonb)";

	private static final String LOCK = """
			select position, id::text, key, payload::text from outbox
			where sent_at is null order by position limit %d for update""".formatted(BATCH);

	private static final String MARK = "update outbox set sent_at = now() where position = any(?)";

	public static void main(String[] arguments) throws Exception {
		new HandWrittenRelay().serve(arguments);
	}

	@Override
	void install() {
		this.jdbc.execute(TABLE);
	}

	@Override
	void send(Order order) {
		this.jdbc.update(INSERT, values(order));
	}

	@Override
	void sendBatch(List<Order> orders) {
		this.jdbc.batchUpdate(INSERT, orders.stream().map(this::values).toList());
	}

	private Object[] values(Order order) {
		return new Object[] { keyOf(order), order.toJson() };
	}

	@Override
	void relay(Link link, List<Topic> topics, int engines) {
		var connection = Database.at(link.url()).pool(1);
		if (link.isPooled()) {
			connection.addDataSourceProperty("prepareThreshold", 0);
		}

		var transactions = new TransactionTemplate(new JdbcTransactionManager(connection));
		var jdbc = new JdbcTemplate(connection);
		var producer = topics.get(0).producer();

		new Thread(() -> {
			while (true) {
				if (Objects
					.requireNonNull(transactions.execute((status) -> sendOldest(jdbc, producer, topics))) < BATCH) {
					rest();
				}
			}
		}, "relay").start();
	}

	/** Sends and marks the oldest rows, and returns their number. */
	private static int sendOldest(JdbcTemplate jdbc, KafkaProducer<String, String> producer, List<Topic> topics) {
		List<Row> rows = jdbc.query(LOCK, (row, nth) -> {
			List<ProducerRecord<String, String>> messages = new ArrayList<>();
			for (Topic topic : topics) {
				var message = new ProducerRecord<>(topic.name(), row.getString("key"), row.getString("payload"));
				message.headers().add("id", row.getBytes("id"));
				messages.add(message);
			}
			return new Row(row.getLong("position"), messages);
		});

		if (!rows.isEmpty()) {
			Topic.sendAll(producer, rows.stream().flatMap((row) -> row.messages().stream()).toList());
			jdbc.update(MARK, (Object) rows.stream().mapToLong(Row::position).toArray());
		}
		return rows.size();
	}

	private static void rest() {
		LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(REST_MILLISECONDS));
	}

	private record Row(long position, List<ProducerRecord<String, String>> messages) {
	}

}
