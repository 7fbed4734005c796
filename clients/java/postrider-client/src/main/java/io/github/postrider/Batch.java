package io.github.postrider;

import java.util.List;

/**
 * Many deliveries in one call. They have no steps. Returning or completing applies to all
 * that have not failed; if the handler throws, each runs again alone.
 */
public interface Batch<T> extends Attempt {

	/** Returns the deliveries in order, without those whose payload does not fit. */
	List<Delivery<T>> deliveries();

	/** Ends one delivery as if its own handler had thrown the error. */
	void fail(Delivery<T> delivery, Throwable error);

}
