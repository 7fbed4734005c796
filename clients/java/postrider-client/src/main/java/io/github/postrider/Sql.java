package io.github.postrider;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.function.Consumer;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Calls Postrider's functions on the caller's connection, and translates refusals.
 * <p>
 * The driver commits an aborted transaction by rolling it back in silence. So that a
 * caught refusal cannot lose the caller's writes, each call has a savepoint, unless the
 * owner of the transaction has asked to hear of aborts.
 */
final class Sql {

	private static final String SAVEPOINT = "savepoint postrider_call";

	private final String schema;

	private final @Nullable Consumer<Exception> onAbort;

	Sql(String schema) {
		Limits.between("the length of schema", JsonText.bytes(schema), 1, 63);
		this.schema = '"' + schema.replace("\"", "\"\"") + '"';
		this.onAbort = null;
	}

	private Sql(Sql original, Consumer<Exception> onAbort) {
		this.schema = original.schema;
		this.onAbort = onAbort;
	}

	Sql withoutSavepoints(Consumer<Exception> onAbort) {
		return new Sql(this, onAbort);
	}

	/** Returns the value of a statement that always has one. */
	String value(Connection connection, String statement, @Nullable String... parameters) throws SQLException {
		return Objects.requireNonNull(query(connection, statement, parameters));
	}

	/** Returns the first value of a statement, or null if it has no row. */
	@Nullable String query(Connection connection, String statement, @Nullable String... parameters) throws SQLException {
		boolean hasSavepoint = onAbort == null && !connection.getAutoCommit();
		try {
			return execute(connection, statement.replace("{schema}", schema), hasSavepoint, parameters);
		}
		catch (SQLException error) {
			Kind kind = kindOf(String.valueOf(error.getSQLState()));
			PostriderException refusal = (kind != null)
					? new PostriderException(kind, messageOf(error) + adviceFor(kind), error) : null;
			if (onAbort != null && !followsNoWrites(error)) {
				onAbort.accept((refusal != null) ? refusal : error);
			}

			if (refusal == null) {
				throw error;
			}
			if (hasSavepoint) {
				undo(connection, refusal);
			}
			throw refusal;
		}
	}

	/** The savepoint shares the statement's round trip. */
	private static @Nullable String execute(Connection connection, String statement, boolean hasSavepoint,
			@Nullable String... parameters) throws SQLException {
		// With `autosave`, the driver cannot recover from a text that begins with a
		// savepoint.
		String text = hasSavepoint ? "select 1; " + SAVEPOINT + "; " + statement + "; release " + SAVEPOINT : statement;
		try (PreparedStatement prepared = connection.prepareStatement(text)) {
			for (int index = 0; index < parameters.length; index++) {
				prepared.setString(index + 1, parameters[index]);
			}

			prepared.execute();
			if (hasSavepoint) {
				prepared.getMoreResults();
				prepared.getMoreResults();
			}
			try (ResultSet rows = prepared.getResultSet()) {
				return rows.next() ? rows.getString(1) : null;
			}
		}
	}

	private static void undo(Connection connection, PostriderException refusal) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			// There is no savepoint if the driver has refused a parameter, or has rolled
			// back to its own with `autosave`.
			if (isAborted(statement)) {
				statement.execute("rollback to " + SAVEPOINT + "; release " + SAVEPOINT);
			}
		}
		catch (SQLException lost) {
			// A PostriderException would promise that the transaction can go on.
			lost.addSuppressed(refusal);
			throw lost;
		}
	}

	/** Reads a refusal's mark, without depending on the driver's classes. */
	private static boolean followsNoWrites(SQLException error) {
		try {
			Object fields = error.getClass().getMethod("getServerErrorMessage").invoke(error);
			return fields != null && "no_writes".equals(fields.getClass().getMethod("getDatatype").invoke(fields));
		}
		catch (ReflectiveOperationException unknownDriver) {
			return false;
		}
	}

	private static boolean isAborted(Statement statement) {
		try {
			statement.execute("select 1");
			return false;
		}
		catch (SQLException aborted) {
			return true;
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
