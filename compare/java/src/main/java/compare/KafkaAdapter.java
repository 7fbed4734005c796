package compare;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * An application whose relay sends its outbox to Kafka, with the commands of that
 * workload.
 */
abstract class KafkaAdapter extends Adapter {

	private static final int BATCH = 1000;

	private final Arrivals arrivals = new Arrivals();

	private volatile Keys keys = Keys.DISTINCT;

	private Link link = new Link(false, Database.urlFromEnvironment());

	private int engines = 1;

	private int sinks = 1;

	/**
	 * Starts the relay in the background, with that many engines if it can have several.
	 * It must reach the database over the link, and send each event to all topics.
	 */
	abstract void relay(Link link, List<Topic> topics, int engines) throws Exception;

	/** Whether the relay promises the order of each key. */
	boolean keepsOrder() {
		return true;
	}

	final String keyOf(Order order) {
		return this.keys.of(order);
	}

	@Override
	final void work() throws Exception {
		List<Topic> topics = new ArrayList<>();
		int count = this.sinks;
		while (topics.size() < count) {
			Topic topic = Topic.create();
			topic.startConsumer((key, order) -> {
				if (this.arrivals.note(topic.name(), count, key, order)) {
					handle(order);
				}
			});
			topics.add(topic);
		}
		relay(this.link, topics, this.engines);
	}

	@Override
	final double answer(String[] words) throws Exception {
		// Only a single writer commits each key's orders by their ids.
		switch (words[0]) {
			case "batch", "backlog" -> this.arrivals.expectSequence(keepsOrder());
			case "write", "steady" -> this.arrivals.expectSequence(false);
			default -> {
			}
		}

		double answer = 0;
		switch (words[0]) {
			case "keys" -> this.keys = Keys.valueOf(words[1].toUpperCase(Locale.ROOT));
			case "link" -> this.link = new Link(words[1].equals("pooler"), words[2]);
			case "engines" -> this.engines = Integer.parseInt(words[1]);
			case "sinks" -> this.sinks = Integer.parseInt(words[1]);
			case "backlog" -> commitAtOnce(Integer.parseInt(words[1]));
			case "steady" ->
				commitSteadily(Integer.parseInt(words[1]), Integer.parseInt(words[2]), Integer.parseInt(words[3]));
			case "latency" -> answer = this.arrivals.latency(Double.parseDouble(words[1]));
			default -> answer = super.answer(words);
		}
		return answer;
	}

	/** Commits the events in one transaction. */
	private void commitAtOnce(int events) {
		List<Order> orders = Order.next(events);
		this.transactions.executeWithoutResult((status) -> {
			for (int first = 0; first < events; first += BATCH) {
				sendBatch(orders.subList(first, Math.min(first + BATCH, events)));
			}
		});
	}

	/** Starts transactions at a fixed rate, however long the earlier ones take. */
	private void commitSteadily(int events, int perSecond, int perTransaction) throws InterruptedException {
		this.arrivals.forgetTimes();
		ExecutorService writers = Executors.newFixedThreadPool(WRITERS);
		long start = System.nanoTime();

		for (int nth = 0; nth < events; nth += perTransaction) {
			LockSupport.parkNanos(start + TimeUnit.SECONDS.toNanos(nth) / perSecond - System.nanoTime());
			List<Order> orders = Order.next(Math.min(perTransaction, events - nth));
			this.arrivals.startTimer(orders.get(0));
			writers.execute(() -> commit(orders));
		}

		writers.shutdown();
		if (!writers.awaitTermination(30, TimeUnit.SECONDS)) {
			throw new IllegalStateException("the database cannot commit %d events a second".formatted(perSecond));
		}
	}

	/** Commits a single order with its business row, and several as a batch. */
	private void commit(List<Order> orders) {
		if (orders.size() == 1) {
			transact(orders.get(0), true);
		}
		else {
			this.transactions.executeWithoutResult((status) -> sendBatch(orders));
		}
	}

	record Link(boolean isPooled, String url) {
	}

}
