package io.github.postrider;

import java.time.Instant;
import java.util.List;

import io.github.postrider.Testing.EnqueuedJob;

/** Reads lists of events, jobs and schedules, from the database or a stand-in. */
final class Listings {

	private Listings() {
	}

	static List<Event<Object>> events(List<JsonFields> rows, Values values) {
		return rows.stream().map((row) -> new Event<>(row, values, Values.ANY)).toList();
	}

	static <T> List<Event<T>> events(List<JsonFields> rows, Values values, EventType<T> type) {
		return rows.stream()
			.filter((row) -> row.text("type").equals(type.name()))
			.map((row) -> Event.read(row, values, type.payload, type.payloadTypes.of(type.name(), row.headers())))
			.toList();
	}

	static List<EnqueuedJob<Object>> jobs(List<JsonFields> rows, Values values) {
		return rows.stream().map((row) -> job(row, values, Values.ANY)).toList();
	}

	static <A> List<EnqueuedJob<A>> jobs(List<JsonFields> rows, Values values, JobKind<A> kind) {
		return rows.stream()
			.filter((row) -> row.text("kind").equals(kind.name()))
			.map((row) -> job(row, values, kind.arguments))
			.toList();
	}

	static <A> Schedule<A> schedule(JsonFields row, Values values, TypeRef<A> type) {
		A arguments = values.readPayload("arguments of the schedule `" + row.text("key") + "`", row.json("arguments"),
				type);

		return new Schedule<>(row.text("kind"), row.text("key"), row.text("cron"), row.text("time_zone"), arguments,
				row.constant("catch_up", Periodic.CatchUp.class), row.timeOrNull("next_tick_at"),
				row.timeOrNull("last_tick_at"), row.has("last_job_id") ? row.number("last_job_id") : null,
				row.textOrNull("problem"));
	}

	private static <A> EnqueuedJob<A> job(JsonFields row, Values values, TypeRef<A> type) {
		A arguments = values.readPayload("arguments", row.json("arguments"), type);
		Object output = values.read("output", row.json("output"), Values.ANY);
		Instant dueAt = row.timeOrNull("due_at");

		return new EnqueuedJob<>(row.number("id"), row.text("kind"), arguments, row.text("tenant"),
				row.textOrNull("key"), row.headers(), row.constant("state", JobState.class), dueAt, output);
	}

}
