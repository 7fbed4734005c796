package io.github.postrider;

import java.util.Locale;

import org.jspecify.annotations.Nullable;

/**
 * The job for which {@link JobHandle#result(Class) JobHandle.result} has waited was
 * discarded or cancelled.
 */
public final class JobFailedException extends PostriderException {

	private final long jobId;

	private final JobState state;

	private final @Nullable String error;

	/** Creates the exception, for example for a mock in a test. */
	public JobFailedException(long jobId, JobState state, @Nullable String error) {
		super(Kind.JOB_FAILED, "job " + jobId + " was " + state.name().toLowerCase(Locale.ROOT) + detail(state, error));
		this.jobId = jobId;
		this.state = state;
		this.error = error;
	}

	/** A cancelled job keeps the error of an earlier attempt, which is not the cause. */
	private static String detail(JobState state, @Nullable String error) {
		if (error == null) {
			return "";
		}
		return (state == JobState.CANCELLED) ? " (last error: " + error + ")" : ": " + error;
	}

	/** Returns the id of the job, as for {@code postrider jobs show}. */
	public long jobId() {
		return jobId;
	}

	/** Returns {@link JobState#DISCARDED} or {@link JobState#CANCELLED}. */
	public JobState state() {
		return state;
	}

	/**
	 * Returns the job's last error, or null if it has none. It can include a stack trace.
	 */
	public @Nullable String error() {
		return error;
	}

}
