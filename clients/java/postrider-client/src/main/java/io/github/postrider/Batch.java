package io.github.postrider;

import java.util.Iterator;
import java.util.List;

/**
 * Many deliveries in one call of a handler, for bulk writes. See
 * {@link Worker.Builder#batchSubscription Worker.Builder.batchSubscription}. The call
 * takes one slot and has one timeout.
 *
 * <pre>{@code
 * handlers.batchSubscription(Subscription.of("ledger", MOVED).pipelined(), batch -> {
 *     for (Delivery<Move> delivery : batch) {
 *         if (!ledger.add(delivery.data())) {
 *             batch.fail(delivery, new IllegalStateException("the account is closed"));
 *         }
 *     }
 * });
 * }</pre>
 * <p>
 * Returning, or calling {@link #complete complete}, completes all deliveries that have
 * not failed and are not held back. A {@link SnoozeException} postpones them. If the
 * handler throws anything else or times out with several deliveries, each runs again
 * alone, without using an attempt.
 * <p>
 * A delivery in a batch has no steps, progress, log or completion of its own.
 *
 * @param <T> the class of the payloads
 */
public interface Batch<T> extends Attempt, Iterable<Delivery<T>> {

	/**
	 * Returns the deliveries in order. A delivery whose payload does not fit its class
	 * has failed before the call, and is left out. So are the deliveries that it holds
	 * back. Those that {@link #fail fail} holds back stay in the list, so loop over the
	 * batch itself if you call that.
	 */
	List<Delivery<T>> deliveries();

	/**
	 * Gives the deliveries in order, and skips each that {@linkplain #isHeldBack is held
	 * back} when its turn comes.
	 */
	@Override
	default Iterator<Delivery<T>> iterator() {
		return deliveries().stream().filter((each) -> !isHeldBack(each)).iterator();
	}

	/**
	 * Ends one delivery as if its own handler had thrown the error. For example, a
	 * {@link DiscardException} discards it, and an ordinary exception retries it alone
	 * after the backoff. The call does nothing for a delivery that is held back.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the delivery is not from this batch, or
	 * {@link PostriderException.Kind#STEP STEP} after {@link #complete complete}
	 */
	void fail(Delivery<T> delivery, Throwable error);

	/**
	 * Returns whether the handler must skip a delivery, because an earlier one of its key
	 * has failed in this call. Such a delivery is not completed, and comes again after
	 * the failed one. This happens only in a {@linkplain Subscription#pipelined
	 * pipelined} subscription, where a batch has several events of one key.
	 */
	default boolean isHeldBack(Delivery<T> delivery) {
		return false;
	}

}
