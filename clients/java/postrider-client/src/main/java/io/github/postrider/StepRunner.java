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
			return runOnce(() -> saveByEngine(work));
		}

		Sql.requireTransaction(connection, "the step");
		return runOnce(() -> stopTimer(step.hasAttempts() ? saveOrUndo(connection, work) : save(connection, work)));
	}

	T runInTransaction(Transactions.Work<T> work) throws Exception {
		if (step.connection != null) {
			throw PostriderException.ofStep(step.name, "already has a transaction; run it with `step`");
		}

		Transactions transactions = lease.transactions();
		return runOnce(() -> stopTimer(transactions.run((connection) -> save(connection, () -> work.run(connection)))));
	}

	private T runOnce(Callable<String> storing) throws Exception {
		JsonObject request = Channel.request("step", step.name).withAll(step.options);

		lease.flow.beginStep(step.name, step.connection);
		try {
			JsonFields reply = lease.channel.ask(request);
			String json = Channel.mustRun(reply) ? attempt(storing) : Channel.outputOf(step.name, reply);
			return lease.readResult(step.name, json, step.result);
		}
		catch (Throwable error) {
			lease.flow.noteFailure(error);
			throw error;
		}
		finally {
			lease.flow.endStep(step.name);
		}
	}

	private String attempt(Callable<String> storing) throws Exception {
		try {
			lease.flow.throwIfInterrupted();
			return storing.call();
		}
		catch (Throwable error) {
			if (step.hasAttempts()) {
				endOwnAttempt(Failures.unwrap(error));
			}
			lease.flow.cutIfInterrupted(error);
			throw error;
		}
	}

	private void endOwnAttempt(Throwable error) {
		if (lease.flow.isInterrupted()) {
			// The engine counts a timeout itself, and must still know which step ran.
			lease.retriedStep = error;
			return;
		}
		if (isWorkDone || concernsWholeRun(error)) {
			lease.channel.tell(Channel.request("saved", step.name));
			return;
		}

		JsonObject failure = Failures.report("step `" + step.name + "` of job " + lease.id, error, Failures.BYTES_MAX);
		try {
			JsonFields reply = lease.channel.ask(Channel.request("fail", step.name).withAll(failure));
			Channel.throwStoredFailure(step.name, reply, error);
		}
		catch (Suspended suspended) {
			lease.retriedStep = error;
			throw suspended;
		}
	}

	private boolean concernsWholeRun(Throwable error) {
		boolean isStale = error instanceof PostriderException refusal && refusal.kind() == Kind.STALE;
		return isStale || error instanceof SnoozeException || error instanceof UnstorableException
				|| error instanceof Suspended || error instanceof Interrupted || lease.flow.hiddenError() != null;
	}

	private String saveByEngine(Callable<T> work) throws Exception {
		String json = lease.writeResult(step.name, work.call(), step.result);
		isWorkDone = true;

		lease.channel.ask(Channel.request("save", step.name).withJson("output", json));
		return json;
	}

	private String save(Connection connection, Callable<T> work) throws Exception {
		String transactionId = lease.transactionId(connection);
		long began = System.nanoTime();
		String json = lease.writeResult(step.name, work.call(), step.result);

		lease.saveStep(connection, transactionId, step.name, json, Duration.ofNanos(System.nanoTime() - began));
		isWorkDone = true;
		return json;
	}

	/**
	 * Undoes a failed step's writes, so that the handler can go on in the transaction.
	 */
	private String saveOrUndo(Connection connection, Callable<T> work) throws Exception {
		Savepoint savepoint = connection.setSavepoint();
		try {
			String json = save(connection, work);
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

	private String stopTimer(String json) {
		if (step.hasAttempts()) {
			lease.channel.ask(Channel.request("saved", step.name));
		}
		return json;
	}

}
