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
 * Helpers for an application's tests, with any test runner. The test decides when
 * handlers run and how much time passes, so it never sleeps.
 *
 * <pre>{@code
 * try (TestDatabase database = TestDatabase.create();
 *         Connection db = DriverManager.getConnection(database.jdbcUrl())) {
 *     Postrider postrider = Postrider.builder().program(Program.create().database(database.url())).build();
 *     Testing testing = new Testing(postrider.worker().job(EXPIRE, job -> expire(job.arguments())));
 *     testing.reset();
 *
 *     postrider.enqueue(db, EXPIRE.job(order).delay(Duration.ofDays(1)));
 *     testing.advance(Duration.ofDays(1));
 *     assertEquals(1, testing.runDue().size());
 * }
 * }</pre>
 * <p>
 * The helpers need the role that owns the schema. They change only a
 * {@link TestDatabase}, or a database that has the word {@code test} in its name. In any
 * other, {@link #reset}, {@link #advance advance} and {@link #runDue runDue} throw a
 * {@link PostriderException} of the kind {@link PostriderException.Kind#ENGINE ENGINE}.
 */
public final class Testing {

	private static final Duration ADVANCE_MAX = Duration.ofDays(3650);

	private final Worker.Builder worker;

	private final Postrider postrider;

	/**
	 * Creates the helpers for the handlers of this builder, on the database of its
	 * {@link Program}. Do not start the worker too, or it takes the test's jobs.
	 */
	public Testing(Worker.Builder worker) {
		this.worker = worker;
		this.postrider = worker.postrider;
	}

	/**
	 * Deletes all events, jobs and schedules, and stores the worker's declarations. Call
	 * it before each test. Your own tables stay as they are.
	 */
	public void reset() {
		postrider.program.run("testing", "clear");
		worker.declare();
	}

	/**
	 * Lets time pass for delays, sleeps, waits, backoffs, rates, unique jobs, expiry,
	 * periodic jobs and schedules. It moves their times back, so your own clock does not
	 * change. It runs no handler; call {@link #runDue runDue} afterwards.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the span is negative or over ten years
	 */
	public void advance(Duration span) {
		postrider.program.run("testing", "advance", Limits.millis("span", span, 0, ADVANCE_MAX) + "ms");
	}

	/**
	 * Runs handlers until nothing is due, and returns their runs. That includes the work
	 * that the handlers cause. It sees only committed events and jobs, sends nothing to
	 * brokers or endpoints, and fails after two minutes.
	 * @throws AssertionError if a run {@linkplain Run#hasFailed has failed}. Its cause is
	 * the first such error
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

	/**
	 * Like {@link #runDue runDue}, but returns failed runs instead of throwing. To test a
	 * retry, call this, {@link #advance advance} past the backoff, which varies by a
	 * tenth, and run again.
	 */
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

	/**
	 * Returns the events that the connection's transaction sees, oldest first. That
	 * includes its own uncommitted ones. Payloads are plain JSON values, such as maps.
	 */
	public List<Event<Object>> recorded(Connection connection) throws SQLException {
		return Listings.events(list(connection, "recorded"), postrider.values);
	}

	/**
	 * Returns the events of one type that the connection's transaction sees, oldest
	 * first, with payloads of its class.
	 */
	public <T> List<Event<T>> recorded(Connection connection, EventType<T> type) throws SQLException {
		return Listings.events(list(connection, "recorded"), postrider.values, type);
	}

	/**
	 * Returns the enqueued jobs that the connection's transaction sees, finished or not,
	 * oldest first. Arguments are plain JSON values, such as maps.
	 */
	public List<EnqueuedJob<Object>> enqueued(Connection connection) throws SQLException {
		return Listings.jobs(list(connection, "enqueued"), postrider.values);
	}

	/**
	 * Returns the jobs of one kind that the connection's transaction sees, finished or
	 * not, oldest first, with arguments of its class.
	 */
	public <A> List<EnqueuedJob<A>> enqueued(Connection connection, JobKind<A> kind) throws SQLException {
		return Listings.jobs(list(connection, "enqueued"), postrider.values, kind);
	}

	/**
	 * Returns what an enqueued job has logged so far, without waiting for more. The list
	 * is empty if there is no such job.
	 * @param tenant the job's tenant, or {@code ""} if it has none
	 */
	public List<LogEntry> log(Connection connection, long jobId, String tenant) throws SQLException {
		String statement = "select coalesce(json_agg(e order by number), '[]') from {schema}.job_log(?::bigint, ?::integer, ?) e";
		List<LogEntry> all = new ArrayList<>();

		while (true) {
			int after = all.isEmpty() ? 0 : all.getLast().number();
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
	 * One call of a handler. A batch handler has one for each delivery that was not held
	 * back.
	 *
	 * @param name the name of the job kind or subscription
	 * @param message the {@link Job} or {@link Delivery} that the handler got
	 * @param output what the handler returned, or null
	 * @param error what the handler threw, or null. For a job that sleeps or waits, it is
	 * {@link Suspended}. For a job that will try a step again, it is the step's error
	 */
	public record Run(String name, Message message, @Nullable Object output, @Nullable Throwable error) {
		/**
		 * Returns whether the run ended with an error. Sleeping, waiting and snoozing are
		 * no failures.
		 */
		public boolean hasFailed() {
			return error != null && !(error instanceof Suspended) && !(error instanceof SnoozeException);
		}
	}

	/**
	 * A stored job, as a test sees it.
	 *
	 * @param <A> the class of the arguments
	 * @param id the job's id
	 * @param kind the name of its kind
	 * @param arguments its arguments
	 * @param tenant its tenant, which is empty if it has none
	 * @param key its key, or null
	 * @param headers its headers
	 * @param state its current state
	 * @param dueAt when it is due, or null if it has finished
	 * @param output what its handler returned, as a plain JSON value, or null
	 */
	public record EnqueuedJob<A>(long id, String kind, A arguments, String tenant, @Nullable String key,
			Map<String, String> headers, JobState state, @Nullable Instant dueAt, @Nullable Object output) {
	}

}
