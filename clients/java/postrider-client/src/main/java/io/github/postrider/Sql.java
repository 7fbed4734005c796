package io.github.postrider;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/** Calls Postrider's functions on the caller's connection, and translates refusals. */
final class Sql {

	private final String schema;

	Sql(String schema) {
		Limits.between("the length of schema", JsonText.bytes(schema), 1, 63);
		this.schema = '"' + schema.replace("\"", "\"\"") + '"';
	}

	/** Returns the value of a statement that always has one. */
	String value(Connection connection, String statement, @Nullable String... parameters) throws SQLException {
		return Objects.requireNonNull(query(connection, statement, parameters));
	}

	/** Returns the first value of a statement, or null if it has no row. */
	@Nullable String query(Connection connection, String statement, @Nullable String... parameters) throws SQLException {
		try (PreparedStatement prepared = connection.prepareStatement(statement.replace("{schema}", schema))) {
			for (int index = 0; index < parameters.length; index++) {
				prepared.setString(index + 1, parameters[index]);
			}
			try (ResultSet rows = prepared.executeQuery()) {
				return rows.next() ? rows.getString(1) : null;
			}
		}
		catch (SQLException error) {
			Kind kind = kindOf(String.valueOf(error.getSQLState()));
			if (kind == null) {
				throw error;
			}
			throw new PostriderException(kind, messageOf(error) + adviceFor(kind), error);
		}
	}

	static void requireTransaction(Connection connection, String purpose) throws SQLException {
		if (connection.getAutoCommit()) {
			throw PostriderException.invalid("connection",
					"is in autocommit mode, but " + purpose + " must commit with your writes; begin a transaction");
		}
	}

	private static @Nullable Kind kindOf(String state) {
		return switch (state) {
			case "PR001" -> Kind.UNDECLARED_TYPE;
			case "PR002", "54001" -> Kind.INVALID;
			case "PR003" -> Kind.TOO_LARGE;
			case "PR004" -> Kind.ID_TAKEN;
			case "PR005" -> Kind.STALE;
			case "PR007" -> Kind.UNDECLARED_KIND;
			case "PR009" -> Kind.FORGOTTEN;
			case "PR010" -> Kind.BACKPRESSURE;
			case "3F000", "42883" -> Kind.SCHEMA;
			default -> state.startsWith("22") ? Kind.INVALID : null;
		};
	}

	/** Keeps the server's message and hint, without its stack of functions. */
	private static String messageOf(SQLException error) {
		return String.valueOf(error.getMessage()).replaceAll("(?s)^ERROR: |\n  (Where|Position): .*", "");
	}

	private static String adviceFor(Kind kind) {
		return switch (kind) {
			case SCHEMA -> "\n  Run `postrider migrate` on this database, or check the schema's name.";
			case UNDECLARED_TYPE, UNDECLARED_KIND -> "\n  A worker declares its own in `start` or `declare`.";
			default -> "";
		};
	}

}
