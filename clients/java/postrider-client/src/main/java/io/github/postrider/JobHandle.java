package io.github.postrider;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the result of a committed job, or follows its log. Get one from
 * {@link Postrider#job(JobKind, long) Postrider.job}. It is immutable: each option
 * returns a copy.
 *
 * <pre>{@code
 * long id = postrider.enqueue(db, BUILD.job(month).tenant("acme")).id();
 * db.commit();
 *
 * Report report = postrider.job(BUILD, id).tenant("acme").result(Report.class);
 * }</pre>
 * <p>
 * Waiting needs no worker in this process, and uses no connection of the application. The
 * first wait starts the program {@code postrider} as a child process, which serves all
 * waits of that {@link Postrider}. That call blocks for the start, even if it is
 * asynchronous. The process ends with the JVM or with {@link Postrider#close}. If it
 * dies, each open request is sent to a new one, up to two more times.
 * <p>
 * Giving up a wait never cancels the job. Inside a handler, use
 * {@link Message#call(String, NewJob, Class) Message.call} instead, which frees the slot.
 * <p>
 * Every wait can end with a {@link PostriderException} of these kinds:
 * <ul>
 * <li>{@link PostriderException.Kind#NOT_FOUND NOT_FOUND}: the job has another kind or
 * tenant, is not committed yet, or is past its retention, purged, erased or moved.</li>
 * <li>{@link PostriderException.Kind#BUSY BUSY}: 10,000 waits are already open.</li>
 * <li>{@link PostriderException.Kind#ENGINE ENGINE}: the program cannot start, the
 * instance was closed, or the waiting thread was interrupted.</li>
 * </ul>
 */
public final class JobHandle {

	private static final Duration RESULT_TIMEOUT = Duration.ofSeconds(30);

	private static final Duration FOLLOW_TIMEOUT = Duration.ofMinutes(5);

	private static final Map<String, Kind> KINDS = Map.of("not_found", Kind.NOT_FOUND, "busy", Kind.BUSY, "invalid",
			Kind.INVALID, "schema", Kind.SCHEMA, "output_lost", Kind.OUTPUT_LOST);

	private final Postrider postrider;

	private final long id;

	private final JsonObject fields;

	private final @Nullable Duration timeout;

	private JobHandle(Postrider postrider, long id, JsonObject fields, @Nullable Duration timeout) {
		this.postrider = postrider;
		this.id = id;
		this.fields = fields;
		this.timeout = timeout;
	}

	static JobHandle of(Postrider postrider, @Nullable String kind, long id) {
		JobHandle job = new JobHandle(postrider, id, JsonObject.EMPTY.with("job_id", id), null).tenant("");
		return (kind != null) ? job.with("kind", kind) : job;
	}

	/** Returns the id of the job that this handle names. The job need not exist. */
	public long id() {
		return id;
	}

	/**
	 * Names the job's tenant. By default the handle finds only a job without a tenant.
	 */
	public JobHandle tenant(String tenant) {
		return with("tenant", tenant);
	}

	/**
	 * Names the job's database by its URL, for a job in another database of a fleet. The
	 * default is the database of the {@link Program}.
	 */
	public JobHandle database(String url) {
		return with("database", Urls.forProgram(url));
	}

	/**
	 * Sets how long to wait. The default is 30 seconds for the result, and 5 minutes for
	 * each next entry of the log. Zero checks once.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the timeout is negative or longer than a day
	 */
	public JobHandle timeout(Duration timeout) {
		return new JobHandle(postrider, id, fields,
				Duration.ofMillis(Limits.millis("timeout", timeout, 0, Limits.DAY)));
	}

	/**
	 * Waits until the job has completed, and returns its output, or null if it has none.
	 * The wait goes on through the job's retries and through an outage of the database.
	 * Interrupt the thread to give up.
	 * @param output the class as which to read what the handler of
	 * {@link Worker.Builder#jobWithOutput Worker.Builder.jobWithOutput} has returned
	 * @throws JobFailedException if the job was discarded or cancelled
	 * @throws WaitTimeoutException if the job has not ended within the {@link #timeout
	 * timeout}, by default 30 seconds
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the output does not fit the class,
	 * {@link PostriderException.Kind#OUTPUT_LOST OUTPUT_LOST} if it was not stored or is
	 * erased, or of a kind that {@link JobHandle} lists
	 */
	public <T> @Nullable T result(Class<T> output) {
		return result(TypeRef.of(output));
	}

	/** Like {@link #result(Class)}, for an output of a generic type. */
	public <T> @Nullable T result(TypeRef<T> output) {
		return outputIn(Replies.await(askResult()), output);
	}

	/**
	 * Like {@link #result(Class)}, but uses no thread. The future fails with the same
	 * exceptions. Cancel it to give up.
	 * <p>
	 * The callbacks of all such futures and the listeners of logs share 16 threads, so
	 * move slow work to an executor of your own.
	 */
	public <T> CompletableFuture<@Nullable T> resultAsync(Class<T> output) {
		return resultAsync(TypeRef.of(output));
	}

	/** Like {@link #resultAsync(Class)}, for an output of a generic type. */
	public <T> CompletableFuture<@Nullable T> resultAsync(TypeRef<T> output) {
		CompletableFuture<JsonFields> reply = askResult();
		CompletableFuture<@Nullable T> outcome = new CompletableFuture<>();

		Replies.then(reply, outcome, (finished) -> outcome.complete(outputIn(finished, output)));
		var _ = outcome.whenComplete((_, _) -> reply.cancel(false));
		return outcome;
	}

	/**
	 * Returns the entries of the job's log from the first, and blocks for each next one.
	 *
	 * <pre>{@code
	 * for (LogEntry entry : postrider.job(BUILD, id).follow()) {
	 *     System.out.println(entry.value());
	 * }
	 * }</pre>
	 * <p>
	 * The loop ends when the job does. It does not throw if the job was discarded or
	 * cancelled; call {@link #result(Class)} to learn that. It throws
	 * {@link WaitTimeoutException} if no entry comes within the {@link #timeout timeout},
	 * by default 5 minutes. You can leave it at any time, and nothing needs closing.
	 */
	public Iterable<LogEntry> follow() {
		return follow(0);
	}

	/**
	 * Like {@link #follow()}, but continues after an entry that you have already read.
	 * @param after the {@link LogEntry#number} of that entry, or 0 for the whole log
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the number is negative
	 */
	public Iterable<LogEntry> follow(int after) {
		checkNumber(after);
		return () -> new LogReader(this, after);
	}

	/**
	 * Like {@link #follow()}, but uses no thread between entries. The listener gets them
	 * in order, one at a time. The future completes after the last, or fails with what
	 * the loop would throw. To give up, cancel the future or throw in the listener.
	 * <p>
	 * All listeners and the callbacks of futures share 16 threads, so move slow work to
	 * an executor of your own.
	 */
	public CompletableFuture<@Nullable Void> followAsync(Consumer<LogEntry> listener) {
		return followAsync(0, listener);
	}

	/**
	 * Like {@link #followAsync(Consumer)}, but continues after an entry that you have
	 * already read.
	 * @param after the {@link LogEntry#number} of that entry, or 0 for the whole log
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the number is negative
	 */
	public CompletableFuture<@Nullable Void> followAsync(int after, Consumer<LogEntry> listener) {
		checkNumber(after);
		return new LogReader(this, after).feed(listener);
	}

	CompletableFuture<JsonFields> askEntries(int after) {
		return ask(JsonObject.line("read_log").with("after", after), FOLLOW_TIMEOUT);
	}

	List<LogEntry> entriesIn(JsonFields reply) {
		check(reply, "has logged nothing new", FOLLOW_TIMEOUT);
		return LogEntry.all(reply.json("entries"), postrider.values);
	}

	private CompletableFuture<JsonFields> askResult() {
		return ask(JsonObject.line("await"), RESULT_TIMEOUT);
	}

	private <T> @Nullable T outputIn(JsonFields reply, TypeRef<T> output) {
		check(reply, "has not ended", RESULT_TIMEOUT);

		JobState state = reply.constant("state", JobState.class);
		if (state != JobState.COMPLETED) {
			EndReason reason = EndReason.named(reply.textOrNull("reason"));
			throw new JobFailedException(id, state, reply.textOrNull("error"), reason);
		}
		return postrider.values.read("output of " + this, reply.json("output"), output);
	}

	private CompletableFuture<JsonFields> ask(JsonObject request, Duration usualTimeout) {
		return postrider.follower.ask(request.withAll(fields), timeoutOr(usualTimeout).toMillis());
	}

	private void check(JsonFields reply, String whatIsLate, Duration usualTimeout) {
		String result = reply.text("result");
		if (result.equals("timed_out")) {
			throw new WaitTimeoutException(id, this + " " + whatIsLate + " within " + timeoutOr(usualTimeout).toMillis()
					+ " ms\nhint: The job goes on. Wait again, and check that a worker handles its kind.");
		}
		if (result.equals("failed")) {
			Program program = fields.has("database") ? postrider.program.origin("JobHandle.database()")
					: postrider.program;
			throw program.failure(KINDS.getOrDefault(reply.text("code"), Kind.ENGINE), reply, null);
		}
	}

	private Duration timeoutOr(Duration usual) {
		return Objects.requireNonNullElse(timeout, usual);
	}

	private static void checkNumber(int after) {
		Limits.between("after", after, 0, Integer.MAX_VALUE);
	}

	private JobHandle with(String field, String text) {
		return new JobHandle(postrider, id, fields.with(field, Limits.text(field, text)), timeout);
	}

	@Override
	public String toString() {
		return "job " + id + (fields.has("kind") ? " of " + fields.text("kind") : "");
	}

}
