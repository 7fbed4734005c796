package io.github.postrider;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/** A running job. */
public interface Job<A> extends Message {

	A arguments();

	/** Returns the scheduled time of a periodic job. */
	@Nullable Instant tickAt();

}
