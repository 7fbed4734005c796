package io.github.postrider;

import org.jspecify.annotations.Nullable;

/**
 * A step with attempts of its own has failed for good. Every later run gets this too, so
 * compensate in a step. If nothing catches it, the job is discarded.
 */
public class StepFailedException extends RuntimeException {

	private final String step;

	private final String error;

	private final int attempts;

	public StepFailedException(String step, String error, int attempts, @Nullable Throwable cause) {
		super("step `" + step + "` failed: " + error.lines().findFirst().orElse(""), cause);
		this.step = step;
		this.error = error;
		this.attempts = attempts;
	}

	public String step() {
		return step;
	}

	/** Returns the stored error, which unlike the cause is the same on every run. */
	public String error() {
		return error;
	}

	public int attempts() {
		return attempts;
	}

}
