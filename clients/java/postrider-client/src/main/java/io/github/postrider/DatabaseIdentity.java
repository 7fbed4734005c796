package io.github.postrider;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

import javax.sql.DataSource;

/** What tells one database from all others, in the form that the program compares. */
final class DatabaseIdentity {

	static final String VARIABLE = "POSTRIDER_DATABASE_IDENTITY";

	private static final String QUERY = """
			select oid || case when pg_is_in_recovery() then ''
			  else '@' || extract(epoch from pg_postmaster_start_time()) end
			from pg_catalog.pg_database where datname = current_database()""";

	private DatabaseIdentity() {
	}

	/** Asks anew each time, because a restart or failover changes the answer. */
	static String of(DataSource dataSource) throws SQLException {
		try (Connection connection = dataSource.getConnection();
				Statement statement = connection.createStatement();
				ResultSet rows = statement.executeQuery(QUERY)) {
			rows.next();
			return rows.getString(1);
		}
	}

}
