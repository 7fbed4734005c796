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
 * A committed job, to wait for its result or follow its log. That needs no worker in this
 * process, and holds no connection of the application. Each option returns a copy.
 * <p>
 * A job of another kind or tenant is {@link Kind#NOT_FOUND}, as is one that is not
 * committed yet. Giving up a wait never cancels the job.
 */
public final class JobHandle {

	private static final Duration RESULT_TIMEOUT = Duration.ofSeconds(30);

	private static final Duration FOLLOW_TIMEOUT = Duration.ofMinutes(5);

	private static final Map<String, Kind> KINDS = Map.of("not_found", Kind.NOT_FOUND, "busy", Kind.BUSY, "invalid",
			Kind.INVALID, "schema", Kind.SCHEMA);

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

	public long id() {
		return id;
	}

	/** Names the job's tenant, if it has one. */
	public JobHandle tenant(String tenant) {
		return with("tenant", tenant);
	}

	/** Names the job's database by its URL, if that is another one of a fleet. */
	public JobHandle database(String url) {
		return with("database", Urls.forProgram(url));
	}

	/**
	 * Sets how long to wait: for the result, by default 30 seconds, and for each next
	 * entry of the log, by default 5 minutes. Zero checks once.
	 */
	public JobHandle timeout(Duration timeout) {
		return new JobHandle(postrider, id, fields,
				Duration.ofMillis(Limits.millis("timeout", timeout, 0, Limits.DAY)));
	}

	/**
	 * Waits until the job has completed, and returns its output, or null if it has none.
	 * @throws JobFailedException if it was discarded or cancelled
	 * @throws WaitTimeoutException if it has not ended in time
	 */
	public <T> @Nullable T result(Class<T> output) {
		return result(TypeRef.of(output));
	}

	public <T> @Nullable T result(TypeRef<T> output) {
		return outputIn(Replies.await(askResult()), output);
	}

	/** Like {@link #result}, but holds no thread. Cancel the future to give up. */
	public <T> CompletableFuture<@Nullable T> resultAsync(Class<T> output) {
		return resultAsync(TypeRef.of(output));
	}

	public <T> CompletableFuture<@Nullable T> resultAsync(TypeRef<T> output) {
		CompletableFuture<JsonFields> reply = askResult();
		CompletableFuture<@Nullable T> outcome = new CompletableFuture<>();

		Replies.then(reply, outcome, (finished) -> outcome.complete(outputIn(finished, output)));
		var unused = outcome.whenComplete((value, error) -> reply.cancel(false));
		return outcome;
	}

	/**
	 * Returns the entries of the job's log as they come, until the job has ended in any
	 * way. The loop throws {@link WaitTimeoutException} if none comes in time.
	 */
	public Iterable<LogEntry> follow() {
		return follow(0);
	}

	/** Continues after the entry with this number. */
	public Iterable<LogEntry> follow(int after) {
		checkNumber(after);
		return () -> new LogReader(this, after);
	}

	/**
	 * Like {@link #follow}, but holds no thread between entries. The listener gets them
	 * in order, one at a time, and the future completes after the last. To give up,
	 * cancel the future or throw in the listener.
	 */
	public CompletableFuture<@Nullable Void> followAsync(Consumer<LogEntry> listener) {
		return followAsync(0, listener);
	}

	/** Continues after the entry with this number. */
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
			throw new JobFailedException(id, state, reply.textOrNull("error"));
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
