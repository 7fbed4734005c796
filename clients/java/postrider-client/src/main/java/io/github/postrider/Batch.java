package io.github.postrider;

import java.util.List;

/**
 * Many deliveries in one call. They have no steps. Returning or completing applies to all
 * that have neither failed nor are held back; if the handler throws, each runs again
 * alone.
 */
public interface Batch<T> extends Attempt {

	/**
	 * Returns the deliveries in order, without those whose payload does not fit, and
	 * those that they hold back.
	 */
	List<Delivery<T>> deliveries();

	/** Ends one delivery as if its own handler had thrown the error. */
	void fail(Delivery<T> delivery, Throwable error);

	/**
	 * Returns whether to skip a delivery, because an earlier one of its key has failed.
	 * It is not completed, cannot fail, and comes again after that one. This happens only
	 * in a {@linkplain Subscription#pipelined pipelined} subscription.
	 */
	default boolean isHeldBack(Delivery<T> delivery) {
		return false;
	}

}
