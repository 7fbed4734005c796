package io.github.postrider;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/** A running job. */
public interface Job<A> extends Message {

	A arguments();

	/** Returns the scheduled time of a periodic job, or of a schedule's. */
	@Nullable Instant tickAt();

	/**
	 * Returns when the job was enqueued. It is null only with a program before version
	 * 0.3, and in a test's own implementation.
	 */
	default @Nullable Instant enqueuedAt() {
		return null;
	}

}
