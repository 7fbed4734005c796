package io.github.postrider;

import org.jspecify.annotations.Nullable;

/**
 * Why an attempt or a job ended without completing. The first four are failures; the
 * others are ends that somebody has asked for. Later releases may add reasons.
 */
public enum EndReason {

	/** The handler, the receiver or the filter reported an error. */
	FAILED,

	/** The handler or the receiver took longer than the timeout. */
	TIMED_OUT,

	/** The process or worker that ran it died or hung. */
	CRASHED,

	/** The receiver or the database could not be reached. */
	UNREACHABLE,

	/**
	 * The attempt was put off, usually because the handler or the receiver asked for
	 * that.
	 */
	SNOOZED,

	/** A step began to sleep or to wait. */
	SUSPENDED,

	/** The code differs from the job's stored steps, or has a lower workflow version. */
	HELD,

	/** The attempt was interrupted through no fault of its own, as by a shutdown. */
	STOPPED,

	/** An operator or the application cancelled the job, its group or its parent. */
	CANCELLED,

	/** The job had not started by its deadline. */
	EXPIRED,

	/** An operator let the job's key go on without it. */
	SKIPPED,

	/** A newer job does its work, because it is debounced or belongs to a timer. */
	REPLACED,

	/** The job's timer or its row has changed or is gone. */
	OBSOLETE,

	/** The job's endpoint was disabled. */
	DISABLED,

	/** The job's subscription, kind or endpoint was deleted. */
	DELETED,

	/** The job has moved to another database with its tenant. */
	MOVED,

	/** The job's data was erased. */
	ERASED;

	/** Returns the reason with this name, or null if this release does not know it. */
	static @Nullable EndReason named(@Nullable String name) {
		for (EndReason reason : values()) {
			if (reason.name().equalsIgnoreCase(name)) {
				return reason;
			}
		}
		return null;
	}

}
