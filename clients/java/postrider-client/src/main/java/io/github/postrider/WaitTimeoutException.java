package io.github.postrider;

/** A job has not ended, or has logged nothing new, in time. The job itself goes on. */
public final class WaitTimeoutException extends PostriderException {

	private final long jobId;

	public WaitTimeoutException(long jobId, String message) {
		super(Kind.TIMED_OUT, message);
		this.jobId = jobId;
	}

	public long jobId() {
		return jobId;
	}

}
