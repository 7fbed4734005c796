package io.github.postrider;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Fails the attempt, and retries after a delay of up to a year instead of the backoff.
 */
public final class RetryException extends RuntimeException {

	private final long delayMillis;

	public RetryException(String reason, Duration delay) {
		this(reason, delay, null);
	}

	public RetryException(String reason, Duration delay, @Nullable Throwable cause) {
		super(reason, cause);
		this.delayMillis = Limits.delay("delay", delay);
	}

	public Duration delay() {
		return Duration.ofMillis(delayMillis);
	}

}
