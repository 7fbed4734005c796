package compare;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** What Kafka's consumers note of the orders: their sequence, or how long they took. */
final class Arrivals {

	private final Map<List<String>, Long> lastIdOfKey = new HashMap<>();

	/** How many topics have each order that some still lack. */
	private final Map<Long, Integer> copies = new HashMap<>();

	private final Map<Long, Long> sentAt = new HashMap<>();

	private final List<Double> milliseconds = new ArrayList<>();

	private boolean expectsSequence;

	/** Sets whether each key's orders must arrive by their ids. */
	synchronized void expectSequence(boolean expectsSequence) {
		this.expectsSequence = expectsSequence;
		if (!expectsSequence) {
			this.lastIdOfKey.clear();
		}
	}

	synchronized void startTimer(Order order) {
		this.sentAt.put(order.id(), System.nanoTime());
	}

	synchronized void forgetTimes() {
		this.milliseconds.clear();
	}

	/** Notes an order in one of several topics, and returns whether all have it now. */
	synchronized boolean note(String topic, int topics, String key, Order order) {
		if (this.expectsSequence) {
			Long last = this.lastIdOfKey.put(List.of(topic, key), order.id());
			if (last != null && last >= order.id()) {
				throw new IllegalStateException("order %d of key %s came after %d".formatted(order.id(), key, last));
			}
		}

		if (this.copies.merge(order.id(), 1, Integer::sum) < topics) {
			return false;
		}
		this.copies.remove(order.id());

		Long sent = this.sentAt.remove(order.id());
		if (sent != null) {
			this.milliseconds.add(millisecondsSince(sent));
		}
		return true;
	}

	/**
	 * Returns the milliseconds within which this share of the timed orders came. Those
	 * that are still under way count with their age.
	 */
	synchronized double latency(double share) {
		Stream<Double> underWay = this.sentAt.values().stream().map(Arrivals::millisecondsSince);
		List<Double> all = Stream.concat(this.milliseconds.stream(), underWay).sorted().toList();
		return all.get((int) (share * (all.size() - 1)));
	}

	private static double millisecondsSince(long start) {
		return (System.nanoTime() - start) / 1e6;
	}

}
