package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;

/** What one call of a handler gets: a {@link Job}, {@link Delivery} or {@link Batch}. */
public interface Attempt {

	/** Returns the name of the job kind or subscription. */
	String name();

	/** Returns the headers of the job or event. A batch has none. */
	Map<String, String> headers();

	/**
	 * Returns whether the handler should stop. Its thread is interrupted too, but this
	 * stays true if something clears the thread's flag.
	 */
	boolean isInterrupted();

	/** Throws {@link Interrupted} if the handler should stop. */
	void throwIfInterrupted();

	/**
	 * Completes the job in the connection's open transaction, so that its writes happen
	 * exactly once. Call this last, and commit before the handler returns; otherwise the
	 * job is retried. If the lease was lost, it throws, and nothing can commit.
	 */
	void complete(Connection connection) throws SQLException;

	/** Does the work and completes the job in one of the worker's transactions. */
	void completeInTransaction(Handler<Connection> work) throws Exception;

}
