package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;

import org.jspecify.annotations.Nullable;

/**
 * A job or a delivery, with its steps. After a failure or a wait the handler runs again
 * from its first line, and finished steps return their stored results.
 * <p>
 * Any thread may call these methods. Sleeps, waits and children belong outside steps and
 * transactions, because they end the run with {@link Suspended}.
 */
public interface Message extends Attempt {

	/** Returns the id of the job. */
	long id();

	/** Returns the number of this attempt, from 1. */
	int attempt();

	/**
	 * Returns whether a failure discards the job. Once this was read, a new step no
	 * longer renews the attempts, because the handler may have compensated.
	 */
	boolean isLastAttempt();

	/** Returns the tenant, which is empty if there is none. */
	String tenant();

	@Nullable String key();

	/** Returns a key for other systems, which is the same on every attempt. */
	UUID idempotencyKey();

	/** Returns an idempotency key for one of the job's several effects. */
	UUID stepIdempotencyKey(String name);

	/** Returns the version of the kind or subscription that began this job's steps. */
	default int firstVersion() {
		return 1;
	}

	/**
	 * Says that the step, wait or race {@code name} was called {@code former}. It keeps
	 * its result and its idempotency key. Call this before the step and before reading
	 * its key, and raise the version.
	 */
	default void renameStep(String former, String name) {
		// A test's own implementation has stored no steps.
	}

	/**
	 * Says that the code no longer has a step, or has rolled back its transaction on
	 * purpose. An open wait ends, and its children are cancelled.
	 */
	default void dropStep(String name) {
		// A test's own implementation has stored no steps.
	}

	/** Completes the job in the connection's open transaction, with an output. */
	void complete(Connection connection, @Nullable Object output) throws SQLException;

	/** Runs a step without a result, unless an earlier run has finished it. */
	default void step(String name, Action work) throws Exception {
		step(Step.of(name), () -> {
			work.run();
			return null;
		});
	}

	/** Runs a step, and returns its result as it is read from the stored JSON. */
	default <T> T step(String name, Class<T> result, Callable<T> work) throws Exception {
		return step(Step.of(name, result), work);
	}

	/** Runs a step with options. */
	<T extends @Nullable Object> T step(Step<T> step, Callable<T> work) throws Exception;

	/** Runs a step exactly once, in one of the worker's transactions. */
	<T extends @Nullable Object> T stepInTransaction(Step<T> step, Transactions.Work<T> work) throws Exception;

	/** Sleeps for up to a year, without a thread or a slot. */
	void sleep(String name, Duration duration);

	/** Returns the oldest event that the wait describes, or null after its timeout. */
	<T> @Nullable Event<T> waitForEvent(String name, Wait<T> wait);

	/**
	 * Checks now, and after each event that the wait describes. Returns the first value
	 * other than null and false, or null after the timeout.
	 */
	<T> @Nullable T waitUntil(String name, Wait<?> wait, Class<T> result, Callable<@Nullable T> check) throws Exception;

	/** Runs a child, and returns its output or throws {@link ChildFailedException}. */
	default <T> @Nullable T call(String name, NewJob child, Class<T> output) {
		return call(ChildStep.of(name, output), child);
	}

	/** Runs a child with options. */
	default <T> @Nullable T call(ChildStep<T> step, NewJob child) {
		return map(step, List.of(child)).outputs().get(0);
	}

	/** Runs up to 100,000 children side by side, and returns when all have ended. */
	default <T> Children<T> map(String name, List<NewJob> children, Class<T> output) {
		return map(ChildStep.of(name, output), children);
	}

	/** Runs children with options. */
	<T> Children<T> map(ChildStep<T> step, List<NewJob> children);

	/**
	 * Runs branches side by side, each on a thread, and returns the first that ends. A
	 * branch may use steps, sleeps, waits, children and races, on its own thread.
	 * <p>
	 * The winner's name is stored, and later runs call only that branch. The others are
	 * interrupted, their waits end, and their children are cancelled. The error of a
	 * branch ends the race too, but wins only if its step or child has failed for good.
	 * In a test's own implementation, the first branch wins by default.
	 */
	default <T extends @Nullable Object> Winner<T> race(String name, Map<String, Callable<T>> branches)
			throws Exception {
		Map.Entry<String, Callable<T>> first = branches.entrySet().iterator().next();
		return new Winner<>(first.getKey(), first.getValue().call());
	}

	/** Stores up to 1 KiB of JSON, for {@link Postrider#jobStatus} and operators. */
	void reportProgress(Object progress);

	/**
	 * Appends a value to the job's log, which outlasts retries. It never blocks or
	 * throws: what exceeds a limit or is no JSON is counted as dropped.
	 * {@link JobHandle#follow} reads the log of an enqueued job. That of a delivery is
	 * for operators, and one in a batch has none.
	 */
	default void log(@Nullable Object value) {
		// A test's own implementation has no log.
	}

}
