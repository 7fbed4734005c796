package io.github.postrider;

import org.jspecify.annotations.Nullable;

/**
 * A refusal by Postrider, or a failure of its engine. {@link #kind} says which, and the
 * message often has a hint. If the database has refused, the cause is the driver's
 * {@code SQLException}.
 * <p>
 * What becomes of your transaction depends on the call:
 * <ul>
 * <li>After a refused call of {@link Postrider}, such as an event or job, the transaction
 * can go on without it.</li>
 * <li>A completion or step that the database refuses aborts the transaction. Roll
 * back.</li>
 * <li>In Spring, any refusal by the database aborts the transaction.</li>
 * </ul>
 * <p>
 * Other errors of the driver, such as serialization failures, stay {@code SQLException}s.
 */
public class PostriderException extends RuntimeException {

	private final Kind kind;

	/** Creates an exception without a cause, for example for a mock in a test. */
	public PostriderException(Kind kind, String message) {
		this(kind, message, null);
	}

	/** Creates an exception with a cause. */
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

	/** Returns what was wrong. Decide by this, and not by the message. */
	public Kind kind() {
		return kind;
	}

	/**
	 * What was wrong. Later releases may add kinds, so give a {@code switch} a default.
	 */
	public enum Kind {

		/**
		 * An argument or option is invalid, or a value does not fit its class or its
		 * type's schema. From the database, this is {@code PR002}.
		 */
		INVALID,
		/**
		 * The event type is not declared ({@code PR001}). Start a worker that has it, or
		 * call {@link Worker.Builder#declare Worker.Builder.declare}.
		 */
		UNDECLARED_TYPE,
		/**
		 * The job kind is not declared, or its name is that of a subscription
		 * ({@code PR007}). Start a worker that handles it, or call
		 * {@link Worker.Builder#declare Worker.Builder.declare}.
		 */
		UNDECLARED_KIND,
		/**
		 * A payload or result exceeds {@code data_bytes_max}, by default 256 KiB
		 * ({@code PR003}). Send a reference instead.
		 */
		TOO_LARGE,
		/** The event's id was already recorded with different content ({@code PR004}). */
		ID_TAKEN,
		/**
		 * The job's lease was lost, and another worker may have the job ({@code PR005}).
		 * Roll back.
		 */
		STALE,
		/**
		 * The event is older than the inbox's retention, so it may have been applied
		 * already ({@code PR009}).
		 */
		FORGOTTEN,
		/**
		 * The backlog of the tenant or type is at its limit ({@code PR010}). Repeat the
		 * transaction later.
		 */
		BACKPRESSURE,
		/**
		 * The database lacks Postrider's schema, or has an older one. Call
		 * {@link Postrider#migrate Postrider.migrate}, or check the schema's name.
		 */
		SCHEMA,
		/**
		 * A step, wait, child or progress report was refused, for example for a name that
		 * the run has already used.
		 */
		STEP,
		/**
		 * The program could not start or connect, has refused a declaration, or has
		 * failed. An interruption of a thread that waits for it has this kind too.
		 */
		ENGINE,
		/** No committed job has the id, kind and tenant of a {@link JobHandle}. */
		NOT_FOUND,
		/** Too many waits for jobs are open at once. Try again later. */
		BUSY,
		/** The kind of a {@link WaitTimeoutException}. */
		TIMED_OUT,
		/** The kind of a {@link JobFailedException}. */
		JOB_FAILED,
		/**
		 * The awaited job has completed, but what its handler returned is lost: it was
		 * too large, could not be written, or has been erased. The job's work is done.
		 */
		OUTPUT_LOST

	}

}
