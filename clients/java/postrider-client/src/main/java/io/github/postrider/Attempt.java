package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;

/**
 * What one call of a handler gets: a {@link Job}, a {@link Delivery} or a {@link Batch}.
 * An {@link Interceptor} sees all three as this type.
 */
public interface Attempt {

	/** Returns the name of the job kind or subscription whose handler is called. */
	String name();

	/**
	 * Returns the headers of the job or event, such as {@code traceparent}. The map
	 * cannot be changed. That of a batch is empty; read the headers of its deliveries.
	 */
	Map<String, String> headers();

	/**
	 * Returns whether the handler should stop. That is so after its timeout, a
	 * cancellation, the loss of its lease, or the end of the worker's grace period. The
	 * handler's thread is interrupted too, but this stays true if other code clears the
	 * thread's flag.
	 */
	boolean isInterrupted();

	/**
	 * Ends the handler if it should stop. Call this from time to time in a long
	 * computation, which would not notice the interruption of its thread.
	 * @throws Interrupted if {@link #isInterrupted} is true
	 */
	void throwIfInterrupted();

	/**
	 * Completes the job in the connection's open transaction, so that the transaction's
	 * writes happen exactly once. Call it after all writes and steps, and commit before
	 * the handler returns. If the transaction does not commit, the job is retried.
	 *
	 * <pre>{@code
	 * try (Connection db = dataSource.getConnection()) {
	 *     db.setAutoCommit(false);
	 *     ledger.add(db, delivery.data());
	 *     delivery.complete(db);
	 *     db.commit();
	 * }
	 * }</pre>
	 * <p>
	 * Declare such a handler with {@link Policy#completesInTransaction}. For a batch,
	 * this completes all deliveries that have not failed and are not held back.
	 * @param connection a connection to the database that has the job, with autocommit
	 * off
	 * @throws PostriderException of the kind {@link PostriderException.Kind#STALE STALE}
	 * ({@code PR005}) if the lease was lost, which also aborts the transaction;
	 * {@link PostriderException.Kind#INVALID INVALID} if the connection is in autocommit
	 * mode; {@link PostriderException.Kind#STEP STEP} if a step is still running, or if
	 * this is a single delivery of a batch
	 * @throws SQLException for any other error of the database
	 */
	void complete(Connection connection) throws SQLException;

	/**
	 * Begins a transaction, does the work, calls {@link #complete complete}, and commits.
	 * If the work throws, the transaction is rolled back and the exception passes on.
	 *
	 * <pre>{@code
	 * delivery.completeInTransaction(db -> ledger.add(db, delivery.data()));
	 * }</pre>
	 * @param work the writes; it must neither commit nor close the connection
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the worker has no {@link Worker.Builder#transactions transactions}, and
	 * otherwise as {@link #complete complete} does
	 */
	void completeInTransaction(Handler<Connection> work) throws Exception;

}
