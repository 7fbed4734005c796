package io.github.postrider;

/** A child was discarded or cancelled. */
public final class ChildFailedException extends StepFailedException {

	private final long jobId;

	public ChildFailedException(String step, String error, long jobId) {
		super(step, error, 1, null);
		this.jobId = jobId;
	}

	public long jobId() {
		return jobId;
	}

}
