package io.github.postrider;

import java.util.Locale;

import org.jspecify.annotations.Nullable;

/** A job whose result was awaited has been discarded or cancelled. */
public final class JobFailedException extends PostriderException {

	private final long jobId;

	private final JobState state;

	private final @Nullable String error;

	public JobFailedException(long jobId, JobState state, @Nullable String error) {
		super(Kind.JOB_FAILED, "job " + jobId + " was " + state.name().toLowerCase(Locale.ROOT)
				+ ((error != null) ? ": " + error : ""));
		this.jobId = jobId;
		this.state = state;
		this.error = error;
	}

	public long jobId() {
		return jobId;
	}

	public JobState state() {
		return state;
	}

	/** Returns the job's last error, if it has one. */
	public @Nullable String error() {
		return error;
	}

}
