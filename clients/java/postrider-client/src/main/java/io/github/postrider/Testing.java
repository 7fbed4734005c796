package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * Helpers for an application's tests, with any test runner. They change only a database
 * that has the word {@code test} in its name, such as a {@link TestDatabase}.
 */
public final class Testing {

	private static final Duration ADVANCE_MAX = Duration.ofDays(3650);

	private final Worker.Builder worker;

	private final Postrider postrider;

	public Testing(Worker.Builder worker) {
		this.worker = worker;
		this.postrider = worker.postrider;
	}

	/** Deletes all events and jobs, and stores the worker's declarations. */
	public void reset() {
		postrider.program.run("testing", "clear");
		worker.declare();
	}

	/**
	 * Lets time pass for delays, sleeps, waits, backoffs, rates, expiry and schedules.
	 */
	public void advance(Duration span) {
		postrider.program.run("testing", "advance", Limits.millis("span", span, 0, ADVANCE_MAX) + "ms");
	}

	/**
	 * Runs handlers until nothing is due. Only committed events and jobs count. If one
	 * has failed, throws an {@code AssertionError} whose cause is the first error.
	 */
	public List<Run> runDue() {
		List<Run> runs = runDueAllowingFailures();
		for (Run run : runs) {
			if (run.hasFailed()) {
				throw new AssertionError(run.message() + " failed: " + run.error(), run.error());
			}
		}
		return runs;
	}

	/** Runs handlers until nothing is due, and returns their errors with the runs. */
	public List<Run> runDueAllowingFailures() {
		List<Run> runs = Collections.synchronizedList(new ArrayList<>());
		worker.runDue((call) -> {
			if (call.attempt instanceof RunningBatch<?> batch) {
				batch.withoutHeldBack()
					.forEach((each) -> runs
						.add(new Run(each.name(), each, null, batch.failures.getOrDefault(each, call.error))));
			}
			else if (call.attempt instanceof Message message) {
				runs.add(new Run(message.name(), message, (call.error == null) ? call.output : null, call.error));
			}
		});
		return List.copyOf(runs);
	}

	/** Returns the events that the connection's transaction sees, oldest first. */
	public List<Event<Object>> recorded(Connection connection) throws SQLException {
		return Listings.events(list(connection, "recorded"), postrider.values);
	}

	/** Returns the events of one type. */
	public <T> List<Event<T>> recorded(Connection connection, EventType<T> type) throws SQLException {
		return Listings.events(list(connection, "recorded"), postrider.values, type);
	}

	/** Returns the jobs that the connection's transaction sees, finished or not. */
	public List<EnqueuedJob<Object>> enqueued(Connection connection) throws SQLException {
		return Listings.jobs(list(connection, "enqueued"), postrider.values);
	}

	/** Returns the jobs of one kind. */
	public <A> List<EnqueuedJob<A>> enqueued(Connection connection, JobKind<A> kind) throws SQLException {
		return Listings.jobs(list(connection, "enqueued"), postrider.values, kind);
	}

	/** Returns what an enqueued job has logged so far, without waiting for more. */
	public List<LogEntry> log(Connection connection, long jobId, String tenant) throws SQLException {
		String statement = "select coalesce(json_agg(e order by number), '[]') from {schema}.job_log(?::bigint, ?::integer, ?) e";
		List<LogEntry> all = new ArrayList<>();

		while (true) {
			int after = all.isEmpty() ? 0 : all.get(all.size() - 1).number();
			String page = postrider.sql.value(connection, statement, Long.toString(jobId), Integer.toString(after),
					tenant);
			if (!all.addAll(LogEntry.all(page, postrider.values))) {
				return List.copyOf(all);
			}
		}
	}

	private List<JsonFields> list(Connection connection, String function) throws SQLException {
		return JsonFields.objects(postrider.sql.value(connection, "select {schema}." + function + "()"));
	}

	/**
	 * One call of a handler, or one delivery of a batch, unless held back. A job that
	 * sleeps or waits has the error {@link Suspended}, and one that will try a step again
	 * has the step's.
	 */
	public record Run(String name, Message message, @Nullable Object output, @Nullable Throwable error) {
		public boolean hasFailed() {
			return error != null && !(error instanceof Suspended) && !(error instanceof SnoozeException);
		}
	}

	/** A stored job. One that has finished has no {@code dueAt}. */
	public record EnqueuedJob<A>(long id, String kind, A arguments, String tenant, @Nullable String key,
			Map<String, String> headers, JobState state, @Nullable Instant dueAt, @Nullable Object output) {
	}

}
