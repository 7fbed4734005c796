package io.github.postrider;

import org.jspecify.annotations.Nullable;

/**
 * A refusal by Postrider. After one of an event or job, a JDBC transaction can go on
 * without it. One of a completion or step aborts the transaction, as does any from the
 * database in Spring. Other errors of the driver, such as serialization failures, stay
 * {@code SQLException}s.
 */
public class PostriderException extends RuntimeException {

	private final Kind kind;

	public PostriderException(Kind kind, String message) {
		this(kind, message, null);
	}

	public PostriderException(Kind kind, String message, @Nullable Throwable cause) {
		super(message, cause);
		this.kind = kind;
	}

	static PostriderException invalid(String field, String problem) {
		return new PostriderException(Kind.INVALID, field + ": " + problem);
	}

	static PostriderException ofStep(String name, String problem) {
		return new PostriderException(Kind.STEP, "step `" + name + "`: " + problem);
	}

	public Kind kind() {
		return kind;
	}

	/** What was wrong. Later versions may add kinds. */
	public enum Kind {

		/** An argument is invalid, or a payload does not fit its type. */
		INVALID,
		/** The event type is not declared. */
		UNDECLARED_TYPE,
		/** The job kind is not declared. */
		UNDECLARED_KIND,
		/** A payload or result exceeds the limit. */
		TOO_LARGE,
		/** The event's id was recorded with different content. */
		ID_TAKEN,
		/** The job's lease was lost, and another worker may have the job. Roll back. */
		STALE,
		/** The event is older than the inbox's retention. */
		FORGOTTEN,
		/** The backlog is at its limit. Repeat the transaction later. */
		BACKPRESSURE,
		/** The database lacks Postrider's schema, or has an older one. */
		SCHEMA,
		/** A step or wait was refused. */
		STEP,
		/** The program could not start, or has failed. */
		ENGINE,
		/** No committed job has this id, kind and tenant. */
		NOT_FOUND,
		/** Too many wait for jobs at once. Try again later. */
		BUSY,
		/** The kind of a {@link WaitTimeoutException}. */
		TIMED_OUT,
		/** The kind of a {@link JobFailedException}. */
		JOB_FAILED

	}

}
