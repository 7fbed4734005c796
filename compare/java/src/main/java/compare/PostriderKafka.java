package compare;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

import io.github.postrider.EventType;
import io.github.postrider.NewEvent;
import io.github.postrider.Postrider;
import io.github.postrider.Program;

/**
 * Postrider's Kafka sink in the library's engine, with batches of 500 and a concurrency
 * of 1,000. With the argument {@code ordered} it keeps each key's order, as Debezium
 * does.
 */
final class PostriderKafka extends Adapter {

	private static final EventType<Order> PLACED = EventType.of("order.placed", Order.class).external();

	private final Postrider postrider = Postrider.create();

	private final boolean isOrdered;

	private PostriderKafka(boolean isOrdered) {
		this.isOrdered = isOrdered;
	}

	public static void main(String[] arguments) throws Exception {
		new PostriderKafka(List.of(arguments).contains("ordered")).serve(arguments);
	}

	@Override
	void install() {
		this.postrider.worker().type(PLACED).declare();
	}

	@Override
	void send(Order order) {
		this.jdbc.execute((Connection connection) -> this.postrider.record(connection, event(order)));
	}

	@Override
	void sendBatch(List<Order> orders) {
		List<NewEvent> events = orders.stream().map(PostriderKafka::event).toList();
		this.jdbc.execute((Connection connection) -> this.postrider.recordAll(connection, events));
	}

	@Override
	void work() throws Exception {
		subscribe(Topic.createAndConsume());
		this.postrider.worker().type(PLACED).sinks(true).concurrency(1000).start();
	}

	private void subscribe(Topic topic) throws IOException, InterruptedException {
		List<String> command = new ArrayList<>(List.of(Program.create().locate(), "subscriptions", "create", "out"));
		Collections.addAll(command, "--type=order.placed", "--batch=500", "--sink=kafka", "--set=debezium=plain");
		Collections.addAll(command, "--set=url=kafka://" + topic.servers(), "--set=topic=" + topic.name());
		if (this.isOrdered) {
			command.add("--in-order=block");
		}

		Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
		String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		if (process.waitFor() != 0) {
			throw new IllegalStateException(output);
		}
	}

	private static NewEvent event(Order order) {
		return PLACED.event(order.key(), order);
	}

}
