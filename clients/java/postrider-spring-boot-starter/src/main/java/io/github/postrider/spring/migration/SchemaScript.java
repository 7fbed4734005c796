package io.github.postrider.spring.migration;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Runs the script of {@code postrider migrate --print} in a migration tool's transaction.
 */
final class SchemaScript {

	private SchemaScript() {
	}

	static void run(Connection connection, String script) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			statement.setEscapeProcessing(false);
			statement.execute(script);
		}
	}

}
