package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/** A run's lease on its job, and the statements that prove it with the lease's token. */
final class Lease {

	final long id;

	final Channel channel;

	final Flow flow;

	/** A batch has none. */
	final @Nullable JobLog log;

	final Values values;

	final Supplier<Map<String, String>> headers;

	private final Sql sql;

	private final String token;

	private final @Nullable Transactions transactions;

	/** Whether an earlier run has asked for a step. */
	private final boolean hasSteps;

	/** Whether this last attempt earns the job more if it has stored a step. */
	volatile boolean canRenew;

	/** Whether the handler has tried to complete the job. Then only a commit does. */
	volatile boolean completesItself;

	/** What the handler has given to its completion. To return it too drops nothing. */
	volatile @Nullable Object givenOutput;

	/**
	 * The error of a step with attempts of its own that ends this run, but not the job.
	 */
	volatile @Nullable Throwable retriedStep;

	Lease(JsonFields line, Postrider postrider, @Nullable Transactions transactions, LineWriter engine) {
		this.id = line.number("id");
		this.token = line.text("token");
		this.canRenew = line.flag("can_renew");
		this.hasSteps = line.flag("has_steps");
		this.channel = new Channel(id, engine);
		this.flow = new Flow(channel);
		this.log = line.has("deliveries") ? null : new JobLog(id, postrider, channel);

		this.values = postrider.values;
		this.headers = postrider.headers;
		// A caught refusal of a completion or step must leave its writes unable to
		// commit.
		this.sql = postrider.sql.withoutSavepoints((_) -> {
		});
		this.transactions = transactions;
	}

	Transactions transactions() {
		if (transactions == null) {
			throw PostriderException.invalid("transactions",
					"are not set; give the worker Transactions.of(dataSource)");
		}
		return transactions;
	}

	void complete(Connection connection, @Nullable Object output) throws SQLException {
		String json = (output != null) ? values.writeOrNote("output", output) : null;
		completeBy(connection, "select {schema}.complete(?::bigint, ?::bigint, ?::jsonb)", Long.toString(id), token,
				json);
		givenOutput = output;
	}

	void completeAll(Connection connection, List<Long> ids) throws SQLException {
		String array = ids.stream().map(String::valueOf).collect(Collectors.joining(",", "{", "}"));
		completeBy(connection, "select {schema}.complete_many(?::bigint[], ?::bigint)", array, token);
	}

	private void completeBy(Connection connection, String statement, @Nullable String... parameters)
			throws SQLException {
		completesItself = true;
		Sql.requireTransaction(connection, "the completion");
		flow.checkMayComplete();
		if (hasSteps || channel.isUsed()) {
			channel.ask(JsonObject.line("complete"));
		}

		sql.query(connection, statement, parameters);
		flow.noteCompleted();
	}

	String transactionId(Connection connection) throws SQLException {
		return sql.value(connection, "select pg_current_xact_id()::text");
	}

	/** Stores a step, unless the transaction in which it began has ended. */
	void saveStep(Connection connection, String transactionId, String name, String json, Duration took)
			throws SQLException {
		String statement = "select true, {schema}.save_step_text(?::bigint, ?::bigint, ?, ?, ?::interval)"
				+ " where pg_current_xact_id()::text = ?";

		try {
			if (sql.query(connection, statement, Long.toString(id), token, name, json, took.toString(),
					transactionId) == null) {
				throw flow.refuse(name, "its transaction ended inside it; commit after the step");
			}
		}
		catch (PostriderException error) {
			throw (error.kind() == Kind.TOO_LARGE) ? new UnstorableException(name, error) : error;
		}
	}

	String writeResult(String step, @Nullable Object result, TypeRef<?> type) {
		try {
			String json = values.write("result", result);
			if (!json.equals("null")) {
				values.checkArrival("result", result, json, type);
			}
			return json;
		}
		catch (PostriderException error) {
			throw new UnstorableException(step, error);
		}
	}

	<T extends @Nullable Object> T readResult(String step, String json, TypeRef<T> type) {
		return values.read("step `" + step + "`: result", json, type);
	}

}
