package io.github.postrider;

import java.time.Duration;

/** Postpones the job by up to a year, without using an attempt. */
public final class SnoozeException extends RuntimeException {

	private final long delayMillis;

	public SnoozeException(Duration delay) {
		super("the job is snoozed");
		this.delayMillis = Limits.delay("delay", delay);
	}

	public Duration delay() {
		return Duration.ofMillis(delayMillis);
	}

}
