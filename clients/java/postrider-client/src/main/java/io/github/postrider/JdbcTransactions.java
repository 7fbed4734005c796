package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

/** Transactions without a framework. A pool restores the connection's autocommit. */
record JdbcTransactions(DataSource dataSource) implements Transactions {
	@Override
	public <T extends @Nullable Object> T run(Work<T> work) throws Exception {
		try (Connection connection = dataSource.getConnection()) {
			connection.setAutoCommit(false);
			try {
				T result = work.run(connection);
				connection.commit();
				return result;
			}
			catch (Throwable error) {
				try {
					connection.rollback();
				}
				catch (SQLException lost) {
					error.addSuppressed(lost);
				}
				throw error;
			}
		}
	}
}
