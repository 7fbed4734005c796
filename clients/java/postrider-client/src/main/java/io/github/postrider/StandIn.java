package io.github.postrider;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Keeps events and jobs in memory, for tests without PostgreSQL. It writes and checks
 * payloads as {@link Postrider} does. No handler runs, and no rule of the database
 * applies, such as declarations, sizes or uniqueness.
 */
public final class StandIn {

	/** Tests that never reset must not fill the memory, so the oldest are forgotten. */
	private static final int KEPT_MAX = 100_000;

	private final Values values;

	private final List<JsonFields> events = new ArrayList<>();

	private final List<JsonFields> jobs = new ArrayList<>();

	private long lastNumber;

	/** Uses the codec and the strictness of these settings. */
	public StandIn(Postrider postrider) {
		this.values = postrider.values;
	}

	/** Keeps an event, and returns its id. */
	public synchronized UUID record(NewEvent event) {
		JsonObject given = event.draft.write("data", values, Map.of());
		JsonObject defaults = JsonObject.EMPTY.with("id", UUID.randomUUID().toString())
			.with("seq", ++lastNumber)
			.with("key", given.text("subject"))
			.with("tenant", "")
			.with("occurred_at", Instant.now().toString());
		return UUID.fromString(keep(events, defaults.withAll(given)).text("id"));
	}

	/** Keeps a job, which stays pending. */
	public synchronized Enqueued enqueue(NewJob job) {
		JsonObject given = job.draft.write("arguments", values, Map.of());
		JsonObject defaults = JsonObject.EMPTY.with("id", ++lastNumber)
			.with("tenant", "")
			.with("state", JobState.PENDING)
			.with("due_at", dueAt(new JsonFields(given.toString())).toString());
		return new Enqueued(keep(jobs, defaults.withAll(given)).number("id"), Enqueued.Result.INSERTED);
	}

	/** Takes an event back, as a rollback would. */
	public synchronized void forget(UUID event) {
		events.removeIf((row) -> row.text("id").equals(event.toString()));
	}

	/** Takes a job back, as a rollback would. */
	public synchronized void forget(Enqueued job) {
		jobs.removeIf((row) -> row.number("id") == job.id());
	}

	/** Forgets all events and jobs. */
	public synchronized void reset() {
		events.clear();
		jobs.clear();
	}

	/** Returns the events, oldest first. */
	public synchronized List<Event<Object>> recorded() {
		return Listings.events(events, values);
	}

	/** Returns the events of one type. */
	public synchronized <T> List<Event<T>> recorded(EventType<T> type) {
		return Listings.events(events, values, type);
	}

	/** Returns the jobs, oldest first. */
	public synchronized List<Testing.EnqueuedJob<Object>> enqueued() {
		return Listings.jobs(jobs, values);
	}

	/** Returns the jobs of one kind. */
	public synchronized <A> List<Testing.EnqueuedJob<A>> enqueued(JobKind<A> kind) {
		return Listings.jobs(jobs, values, kind);
	}

	private static JsonFields keep(List<JsonFields> rows, JsonObject row) {
		if (rows.size() == KEPT_MAX) {
			rows.subList(0, KEPT_MAX / 10).clear();
		}

		JsonFields fields = new JsonFields(row.toString());
		rows.add(fields);
		return fields;
	}

	private static Instant dueAt(JsonFields job) {
		if (job.has("run_at")) {
			return job.time("run_at");
		}
		String span = Objects.requireNonNullElse(job.textOrNull(job.has("debounce") ? "debounce" : "delay"), "0");
		return Instant.now().plusMillis(Long.parseLong(span.replace(" milliseconds", "")));
	}

}
