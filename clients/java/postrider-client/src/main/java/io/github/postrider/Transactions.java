package io.github.postrider;

import java.sql.Connection;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

/** Runs work in a transaction on the database that holds the jobs. */
public interface Transactions {

	/**
	 * Begins a new transaction. Commits if the work returns, and otherwise rolls back.
	 */
	<T extends @Nullable Object> T run(Work<T> work) throws Exception;

	/** Takes a connection from the data source for each transaction. */
	static Transactions of(DataSource dataSource) {
		return new JdbcTransactions(dataSource);
	}

	/** The statements of a transaction. It neither commits nor closes the connection. */
	@FunctionalInterface
	interface Work<T extends @Nullable Object> {

		T run(Connection connection) throws Exception;

	}

}
