package io.github.postrider;

/** The new job, or the unique job that was found instead. */
public record Enqueued(long id, Result result) {
	/** Whether the job is new, existed, or existed and now has the new arguments. */
	public enum Result {

		INSERTED, EXISTS, REPLACED

	}
}
