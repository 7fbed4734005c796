package io.github.postrider;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/** A job to enqueue, or a child to start. Each option returns a copy. */
public final class NewJob {

	final Draft draft;

	private NewJob(Draft draft) {
		this.draft = draft;
	}

	/** Describes a job by its kind's name. Null stands for an empty object. */
	public static NewJob of(String kind, @Nullable Object arguments) {
		return of(kind, arguments, Values.ANY);
	}

	static NewJob of(String kind, @Nullable Object arguments, TypeRef<?> type) {
		return new NewJob(new Draft(JsonObject.EMPTY.with("kind", kind), Map.of(), arguments, type));
	}

	public String kind() {
		return draft.fields().text("kind");
	}

	/** Sets the earliest start. */
	public NewJob runAt(Instant time) {
		return with("run_at", Limits.time("runAt", time));
	}

	/** Delays the start by up to a year. */
	public NewJob delay(Duration delay) {
		return withSpan("delay", delay);
	}

	/** Discards the job if it has not started by then. */
	public NewJob expiresAt(Instant time) {
		return with("expires_at", Limits.time("expiresAt", time));
	}

	/** Discards the job if it has not started this long after it became due. */
	public NewJob expiresAfter(Duration span) {
		return withSpan("expires_after", span);
	}

	public NewJob priority(Priority priority) {
		return with("priority", priority);
	}

	public NewJob maxAttempts(int attempts) {
		return with("max_attempts", Limits.attempts(attempts));
	}

	public NewJob tenant(String tenant) {
		return with("tenant", tenant);
	}

	/** Names the entity that the job concerns, for order and limits. */
	public NewJob key(String key) {
		return with("key", key);
	}

	/** Adds the job to a group. */
	public NewJob group(String name) {
		return with("group", name);
	}

	public NewJob header(String name, String value) {
		return headers(Map.of(name, value));
	}

	/** Adds headers. */
	public NewJob headers(Map<String, String> headers) {
		return new NewJob(draft.withHeaders(headers));
	}

	/** Names the top-level arguments that identify a duplicate, or {@code *} for all. */
	public NewJob uniqueBy(String... arguments) {
		return with("unique_by", List.of(arguments));
	}

	/** Sets the states in which a job counts as a duplicate, by default pending. */
	public NewJob uniqueStates(JobState... states) {
		return with("unique_states", List.of(states));
	}

	/** Sets how long after it was enqueued a job counts as a duplicate. */
	public NewJob uniqueFor(Duration span) {
		return withSpan("unique_for", span);
	}

	/** Replaces a pending duplicate's arguments, and postpones it by this much. */
	public NewJob debounce(Duration delay) {
		return withSpan("debounce", delay);
	}

	/** Limits how long debouncing postpones a job. */
	public NewJob debounceMax(Duration span) {
		return withSpan("debounce_max", span);
	}

	private NewJob withSpan(String name, Duration span) {
		return with(name, Limits.delay(name, span) + " milliseconds");
	}

	private NewJob with(String name, Object value) {
		return new NewJob(draft.with(name, value));
	}

}
