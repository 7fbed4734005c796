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

	private final @Nullable EndReason reason;

	/** Creates the exception without a reason, for example for a mock in a test. */
	public JobFailedException(long jobId, JobState state, @Nullable String error) {
		this(jobId, state, error, null);
	}

	/** Creates the exception, for example for a mock in a test. */
	public JobFailedException(long jobId, JobState state, @Nullable String error, @Nullable EndReason reason) {
		super(Kind.JOB_FAILED, "job " + jobId + " was " + describeEnd(state, reason, error));
		this.jobId = jobId;
		this.state = state;
		this.error = error;
		this.reason = reason;
	}

	/** Says how a job has ended, and gives its error as the cause only if it is that. */
	private static String describeEnd(JobState state, @Nullable EndReason reason, @Nullable String error) {
		boolean isSkipped = reason == EndReason.SKIPPED;
		String end = isSkipped ? "skipped" : state.name().toLowerCase(Locale.ROOT);
		if (error == null) {
			return end;
		}

		boolean hasOwnWords = reason == EndReason.REPLACED || reason == EndReason.OBSOLETE || reason == EndReason.MOVED;
		boolean isCause = hasOwnWords || (state != JobState.CANCELLED && !isSkipped);
		return isCause ? end + ": " + error : end + " (last error: " + error + ")";
	}

	/**
	 * Returns why the job has ended, or null if this release does not know the reason.
	 */
	public @Nullable EndReason reason() {
		return reason;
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
