package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.concurrent.Callable;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Runs one step: asks whether it must run, does its work, and stores the result. A step
 * with attempts of its own reports its error to the engine instead of throwing it.
 */
final class StepRunner<T extends @Nullable Object> {

	private final Lease lease;

	private final Step<T> step;

	/** A later failure, as of the commit, counts for the job and not for the step. */
	private boolean isWorkDone;

	StepRunner(Lease lease, Step<T> step) {
		this.lease = lease;
		this.step = step;
	}

	T run(Callable<T> work) throws Exception {
		Connection connection = step.connection;
		if (connection == null) {
			return runOnce((call) -> saveByEngine(call, work));
		}

		Sql.requireTransaction(connection, "the step");
		return runOnce((call) -> {
			String transactionId = beginWriting(call, connection);
			Callable<String> saving = () -> save(connection, transactionId, work);
			return endWriting(call, step.hasAttempts() ? saveOrUndo(connection, saving) : saving.call());
		});
	}

	T runInTransaction(Transactions.Work<T> work) throws Exception {
		if (step.connection != null) {
			throw PostriderException.ofStep(step.name, "already has a transaction; run it with `step`");
		}

		Transactions transactions = lease.transactions();
		return runOnce((call) -> endWriting(call, transactions
			.run((connection) -> save(connection, beginWriting(call, connection), () -> work.run(connection)))));
	}

	private T runOnce(OpenCall.Exchange<String, Exception> storing) throws Exception {
		return OpenCall.during(lease, step.name, (call) -> {
			JsonFields reply = call.begin(call.request("step").withAll(step.options));
			String json = Channel.mustRun(reply) ? attempt(call, storing) : reply.json("output");
			return lease.readResult(step.name, json, step.result);
		});
	}

	private String attempt(OpenCall call, OpenCall.Exchange<String, Exception> storing) throws Exception {
		try {
			lease.flow.throwIfInterrupted();
			return storing.run(call);
		}
		catch (Throwable error) {
			if (step.hasAttempts()) {
				endOwnAttempt(call, Failures.unwrap(error));
			}
			lease.flow.cutIfInterrupted(error);
			throw error;
		}
	}

	private void endOwnAttempt(OpenCall call, Throwable error) {
		if (lease.flow.hasThisThreadLost()) {
			return;
		}
		if (lease.flow.isInterrupted()) {
			// The engine counts a timeout itself.
			lease.retriedStep = error;
			return;
		}
		if (isWorkDone || concernsWholeRun(error)) {
			return;
		}

		JsonObject failure = Failures.report("step `" + step.name + "` of job " + lease.id, error, Failures.BYTES_MAX);
		Throwable earlier = lease.retriedStep;
		try {
			// In a race, the handler's thread may learn of the suspension first.
			lease.retriedStep = error;
			call.ask(call.request("fail").withAll(failure), error);
		}
		catch (RuntimeException | Interrupted notRetried) {
			lease.retriedStep = earlier;
			throw notRetried;
		}
	}

	private boolean concernsWholeRun(Throwable error) {
		boolean isStale = error instanceof PostriderException refusal && refusal.kind() == Kind.STALE;
		return isStale || error instanceof SnoozeException || error instanceof UnstorableException
				|| error instanceof Suspended || error instanceof Interrupted || lease.flow.hiddenError() != null;
	}

	private String saveByEngine(OpenCall call, Callable<T> work) throws Exception {
		String json = lease.writeResult(step.name, work.call(), step.result);
		isWorkDone = true;

		call.ask(call.request("save").withJson("output", json));
		return json;
	}

	/** Returns the id of the transaction, once the engine has let the step use it. */
	private String beginWriting(OpenCall call, Connection connection) throws SQLException {
		String transactionId = lease.transactionId(connection);
		call.announce(call.request("write").with("transaction", transactionId), false);
		return transactionId;
	}

	private String save(Connection connection, String transactionId, Callable<T> work) throws Exception {
		long began = System.nanoTime();
		String json = lease.writeResult(step.name, work.call(), step.result);

		lease.saveStep(connection, transactionId, step.name, json, Duration.ofNanos(System.nanoTime() - began));
		isWorkDone = true;
		return json;
	}

	/**
	 * Undoes a failed step's writes, so that the handler can go on in the transaction.
	 */
	private String saveOrUndo(Connection connection, Callable<String> saving) throws Exception {
		Savepoint savepoint = connection.setSavepoint();
		try {
			String json = saving.call();
			connection.releaseSavepoint(savepoint);
			return json;
		}
		catch (Throwable error) {
			try {
				connection.rollback(savepoint);
			}
			catch (SQLException lost) {
				error.addSuppressed(lost);
			}
			throw error;
		}
	}

	private String endWriting(OpenCall call, String json) {
		call.announce(call.request("saved"), true);
		return json;
	}

}
