package compare;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** How orders are spread over the keys in Kafka. */
enum Keys {

	DISTINCT, TRIPLES, ZIPF, ONE;

	/** The running sums of the weights 1, 1/2, 1/3 and so on, of 10,000 keys. */
	private static final double[] ZIPF_SUMS = zipfSums(10_000);

	/** Returns an order's key, which is the same in every run. */
	String of(Order order) {
		return Long.toString(switch (this) {
			case DISTINCT -> order.id();
			case TRIPLES -> order.id() / 3;
			case ZIPF -> zipfRank(order.id());
			case ONE -> 0L;
		});
	}

	private static long zipfRank(long seed) {
		double drawn = new SplittableRandom(seed).nextDouble(ZIPF_SUMS[ZIPF_SUMS.length - 1]);
		int found = Arrays.binarySearch(ZIPF_SUMS, drawn);
		return (found >= 0) ? found : -found - 1L;
	}

	private static double[] zipfSums(int keys) {
		double[] sums = IntStream.rangeClosed(1, keys).mapToDouble((rank) -> 1.0 / rank).toArray();
		Arrays.parallelPrefix(sums, Double::sum);
		return sums;
	}

}
