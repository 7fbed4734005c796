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
 * Postrider's Kafka sink in the library's engine, with batches of 500. With the argument
 * {@code ordered} it is pipelined, and so keeps each key's order as Debezium does.
 */
final class PostriderKafka extends KafkaAdapter {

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
		List<NewEvent> events = orders.stream().map(this::event).toList();
		this.jdbc.execute((Connection connection) -> this.postrider.recordAll(connection, events));
	}

	@Override
	boolean keepsOrder() {
		return this.isOrdered;
	}

	@Override
	void relay(Link link, List<Topic> topics, int engines) throws Exception {
		for (Topic topic : topics) {
			subscribe(topic);
		}

		Postrider overLink = Postrider.builder().program(Program.create().database(link.url())).build();
		for (int started = 0; started < engines; started++) {
			overLink.worker().type(PLACED).sinks(true).start();
		}
	}

	private void subscribe(Topic topic) throws IOException, InterruptedException {
		List<String> command = new ArrayList<>(List.of(Program.create().locate(), "subscriptions", "create"));
		Collections.addAll(command, topic.name(), "--type=order.placed", "--sink=kafka", "--set=debezium=plain");
		Collections.addAll(command, "--set=url=kafka://" + topic.servers(), "--set=topic=" + topic.name());
		command.add(this.isOrdered ? "--pipelined" : "--batch=500");

		Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
		String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		if (process.waitFor() != 0) {
			throw new IllegalStateException(output);
		}
	}

	private NewEvent event(Order order) {
		return PLACED.event(keyOf(order), order);
	}

}
