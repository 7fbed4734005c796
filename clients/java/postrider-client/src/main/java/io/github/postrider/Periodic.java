package io.github.postrider;

import java.time.ZoneId;
import java.time.ZoneOffset;

import org.jspecify.annotations.Nullable;

/** Enqueues a job on a schedule, once for all workers. Each option returns a copy. */
public final class Periodic {

	final String name;

	private final JobKind<?> kind;

	private final @Nullable Object arguments;

	private final JsonObject settings;

	private Periodic(String name, JobKind<?> kind, @Nullable Object arguments, JsonObject settings) {
		this.name = name;
		this.kind = kind;
		this.arguments = arguments;
		this.settings = settings;
	}

	/** Takes a cron expression: minute, hour, day of month, month and weekday. */
	public static Periodic of(String name, JobKind<?> kind, String cron) {
		return new Periodic(name, kind, null, JsonObject.EMPTY.with("cron", cron));
	}

	/** Sets the jobs' arguments, by default an empty object. */
	public Periodic arguments(Object value) {
		return new Periodic(name, kind, value, settings);
	}

	/** Sets a zone with an IANA name, by default UTC. */
	public Periodic timeZone(ZoneId zone) {
		return with("time_zone", nameOf(zone));
	}

	static String nameOf(ZoneId zone) {
		return zone.equals(ZoneOffset.UTC) ? "UTC" : zone.getId();
	}

	public Periodic priority(Priority priority) {
		return with("priority", priority);
	}

	public Periodic catchUp(CatchUp catchUp) {
		return with("catch_up", catchUp);
	}

	/** Limits the missed ticks that are caught up on at a time. */
	public Periodic catchUpMax(int ticks) {
		return with("catch_up_max", ticks);
	}

	/** Sets the declaration's version. A lower one never overwrites a higher one. */
	public Periodic version(int version) {
		return with("version", version);
	}

	JsonObject declare(Values values) {
		String json = values.writePayload("arguments", kind.name(), arguments, kind.arguments);
		return settings.with("name", name).with("kind", kind.name()).withJson("arguments", json);
	}

	private Periodic with(String field, Object value) {
		return new Periodic(name, kind, arguments, settings.with(field, value));
	}

	/** Whether missed ticks cause no job, one in total, or one each. */
	public enum CatchUp {

		SKIP, ONCE, ALL

	}

}
