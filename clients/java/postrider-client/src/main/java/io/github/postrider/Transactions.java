package io.github.postrider;

import java.sql.Connection;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

/**
 * Opens the transactions of {@link Attempt#completeInTransaction
 * Attempt.completeInTransaction} and {@link Message#stepInTransaction
 * Message.stepInTransaction}, on the database that has the jobs. Pass {@link #of of} to
 * {@link Worker.Builder#transactions Worker.Builder.transactions}, or implement this for
 * a framework that manages transactions.
 */
public interface Transactions {

	/**
	 * Runs the work in a new transaction, and returns its result. Commits if the work
	 * returns. Otherwise it rolls back, and throws the work's exception.
	 */
	<T extends @Nullable Object> T run(Work<T> work) throws Exception;

	/**
	 * Returns transactions that each take a connection from the data source, turn off its
	 * autocommit, and close it at the end. Make the pool larger than the number of
	 * handlers that can run at once.
	 */
	static Transactions of(DataSource dataSource) {
		return new JdbcTransactions(dataSource);
	}

	/**
	 * The statements of one transaction.
	 *
	 * @param <T> the class of the result
	 */
	@FunctionalInterface
	interface Work<T extends @Nullable Object> {

		/** Does the work on the connection, without committing or closing it. */
		T run(Connection connection) throws Exception;

	}

}
