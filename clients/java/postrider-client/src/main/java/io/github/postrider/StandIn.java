package io.github.postrider;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * Keeps events, jobs and schedules in memory, for tests without PostgreSQL. Spring's test
 * starter uses it; elsewhere, call it from your own fake of the code that records.
 * <p>
 * It writes and checks payloads as {@link Postrider} does, and refuses with the same kind
 * {@link PostriderException.Kind#INVALID INVALID}. No handler runs, and no rule of the
 * database applies, such as declarations, sizes or uniqueness. At 100,000 events or jobs,
 * it forgets the oldest. Any thread may use it.
 */
public final class StandIn {

	/** Tests that never reset must not fill the memory, so the oldest are forgotten. */
	private static final int KEPT_MAX = 100_000;

	private final Values values;

	private final List<JsonFields> events = new ArrayList<>();

	private final List<JsonFields> jobs = new ArrayList<>();

	/** Each write stays, so that any can be taken back. A deletion has no cron. */
	private final List<JsonFields> scheduleWrites = new ArrayList<>();

	private long lastNumber;

	/** Creates an empty stand-in with the codec and the strictness of this instance. */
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

	/**
	 * Keeps a job, which stays pending. The result is always
	 * {@link Enqueued.Result#INSERTED}.
	 */
	public synchronized Enqueued enqueue(NewJob job) {
		JsonObject given = job.draft.write("arguments", values, Map.of());
		JsonObject defaults = JsonObject.EMPTY.with("id", ++lastNumber)
			.with("tenant", "")
			.with("state", JobState.PENDING)
			.with("due_at", dueAt(new JsonFields(given.toString())).toString());
		return new Enqueued(keep(jobs, defaults.withAll(given)).number("id"), Enqueued.Result.INSERTED);
	}

	/** Returns the id of the newest job with this kind, key and tenant, or null. */
	public synchronized @Nullable Long findJob(JobKind<?> kind, String key, String tenant) {
		return jobs.stream()
			.filter((row) -> isOf(row, kind.name(), tenant) && key.equals(row.textOrNull("key")))
			.reduce((_, newer) -> newer)
			.map((row) -> row.number("id"))
			.orElse(null);
	}

	/**
	 * Keeps a schedule, which never ticks, and returns whether it is new or changed.
	 * @param undo gets an action that takes the call back. Run that if the test's
	 * transaction rolls back
	 */
	public synchronized Schedule.Change setSchedule(NewSchedule schedule, Consumer<Runnable> undo) {
		JsonFields row = schedule.write(values);
		JsonFields former = writeSchedule(row, undo);
		if (former == null) {
			return Schedule.Change.CREATED;
		}

		boolean isSame = row.names().stream().allMatch((name) -> row.json(name).equals(former.json(name)));
		return isSame ? Schedule.Change.UNCHANGED : Schedule.Change.CHANGED;
	}

	/**
	 * Deletes a schedule, and returns whether it existed.
	 * @param undo gets an action that takes the call back. Run that if the test's
	 * transaction rolls back
	 */
	public synchronized boolean deleteSchedule(JobKind<?> kind, String key, String tenant, Consumer<Runnable> undo) {
		JsonObject name = JsonObject.EMPTY.with("kind", kind.name()).with("key", key).with("tenant", tenant);
		return writeSchedule(new JsonFields(name.toString()), undo) != null;
	}

	/** Returns a tenant's schedules of one kind, oldest first. */
	public synchronized <A> List<Schedule<A>> schedules(JobKind<A> kind, String tenant) {
		return schedulesByKey(kind.name(), tenant).values()
			.stream()
			.map((row) -> Listings.schedule(row, values, kind.arguments))
			.toList();
	}

	/** Takes an event back, as a rollback would. */
	public synchronized void forget(UUID event) {
		events.removeIf((row) -> row.text("id").equals(event.toString()));
	}

	/** Takes a job back, as a rollback would. */
	public synchronized void forget(Enqueued job) {
		jobs.removeIf((row) -> row.number("id") == job.id());
	}

	/** Forgets all events, jobs and schedules. */
	public synchronized void reset() {
		events.clear();
		jobs.clear();
		scheduleWrites.clear();
	}

	/** Returns the events, oldest first. */
	public synchronized List<Event<Object>> recorded() {
		return Listings.events(events, values);
	}

	/** Returns the events of one type, oldest first, with payloads of its class. */
	public synchronized <T> List<Event<T>> recorded(EventType<T> type) {
		return Listings.events(events, values, type);
	}

	/** Returns the jobs, oldest first. */
	public synchronized List<Testing.EnqueuedJob<Object>> enqueued() {
		return Listings.jobs(jobs, values);
	}

	/** Returns the jobs of one kind, oldest first, with arguments of its class. */
	public synchronized <A> List<Testing.EnqueuedJob<A>> enqueued(JobKind<A> kind) {
		return Listings.jobs(jobs, values, kind);
	}

	/** Returns the schedule that the write replaces. */
	private @Nullable JsonFields writeSchedule(JsonFields row, Consumer<Runnable> undo) {
		JsonFields former = schedulesByKey(row.text("kind"), row.text("tenant")).get(row.text("key"));
		keep(scheduleWrites, row);
		undo.accept(() -> forgetWrite(row));
		return former;
	}

	private synchronized void forgetWrite(JsonFields row) {
		scheduleWrites.remove(row);
	}

	private Map<String, JsonFields> schedulesByKey(String kind, String tenant) {
		Map<String, JsonFields> current = new LinkedHashMap<>();
		for (JsonFields row : scheduleWrites) {
			if (isOf(row, kind, tenant)) {
				current.compute(row.text("key"), (_, _) -> row.has("cron") ? row : null);
			}
		}
		return current;
	}

	private static boolean isOf(JsonFields row, String kind, String tenant) {
		return row.text("kind").equals(kind) && row.text("tenant").equals(tenant);
	}

	private static JsonFields keep(List<JsonFields> rows, JsonObject row) {
		return keep(rows, new JsonFields(row.toString()));
	}

	private static JsonFields keep(List<JsonFields> rows, JsonFields row) {
		if (rows.size() == KEPT_MAX) {
			rows.subList(0, KEPT_MAX / 10).clear();
		}

		rows.add(row);
		return row;
	}

	private static Instant dueAt(JsonFields job) {
		if (job.has("run_at")) {
			return job.time("run_at");
		}
		String span = Objects.requireNonNullElse(job.textOrNull(job.has("debounce") ? "debounce" : "delay"), "0");
		return Instant.now().plusMillis(Long.parseLong(span.replace(" milliseconds", "")));
	}

}
