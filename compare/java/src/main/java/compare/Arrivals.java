package compare;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** What a Kafka consumer notes of the orders: their sequence, or how long they took. */
final class Arrivals {

	private final Map<String, Long> lastIdOfKey = new HashMap<>();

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

	synchronized void note(String key, Order order) {
		if (this.expectsSequence) {
			Long last = this.lastIdOfKey.put(key, order.id());
			if (last != null && last >= order.id()) {
				throw new IllegalStateException("order %d of key %s came after %d".formatted(order.id(), key, last));
			}
		}

		Long sent = this.sentAt.remove(order.id());
		if (sent != null) {
			this.milliseconds.add(millisecondsSince(sent));
		}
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
