package io.github.postrider;

import java.time.Instant;
import java.time.ZoneId;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * A periodic job, which enqueues one job at each tick of a cron expression, however many
 * workers run. Declare it with {@link Worker.Builder#periodic Worker.Builder.periodic}.
 * It is immutable: each option returns a copy.
 *
 * <pre>{@code
 * handlers.job(REPORT, job -> reports.build(job.tickAt()))
 *     .periodic(Periodic.of("nightly", REPORT, "30 2 * * *").timeZone(ZoneId.of("Europe/Berlin")));
 * }</pre>
 * <p>
 * Each job has the periodic job's name as its key. Ticks need some process that runs a
 * {@linkplain Worker.Builder#relay relay}. An invalid expression or option fails the
 * worker's start.
 */
public final class Periodic {

	/**
	 * The ids that {@link ZoneId} gives to fixed offsets, and that IANA does not have.
	 */
	private static final Pattern OFFSET_ID = Pattern.compile("Z|UT|(UTC?|GMT)?[+-].+");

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

	/**
	 * Describes a periodic job.
	 * @param name a unique name of letters, digits, {@code .}, {@code _} and {@code -}
	 * @param kind the kind of its jobs, which must be declared
	 * @param cron minute, hour, day of month, month and weekday. If both day fields are
	 * restricted, either may match
	 */
	public static Periodic of(String name, JobKind<?> kind, String cron) {
		return new Periodic(name, kind, null, JsonObject.EMPTY.with("cron", cron));
	}

	/**
	 * Sets the arguments of each job, by default an empty object. They must be readable
	 * as the kind's class.
	 */
	public Periodic arguments(Object value) {
		return new Periodic(name, kind, value, settings);
	}

	/**
	 * Sets the zone in which the cron expression is read, by default UTC. It needs an
	 * IANA name, such as {@code Europe/Berlin}, or an offset of whole hours, such as
	 * {@code GMT+8}. If the hour and minute are numbers or lists, each time fires once
	 * even on a day when the clocks change.
	 */
	public Periodic timeZone(ZoneId zone) {
		return with("time_zone", nameOf(zone));
	}

	/**
	 * Returns the IANA name of a zone. A zone that has none keeps its id, which the
	 * refusal then quotes.
	 */
	static String nameOf(ZoneId zone) {
		if (!OFFSET_ID.matcher(zone.getId()).matches()) {
			return zone.getId();
		}

		int seconds = zone.getRules().getOffset(Instant.EPOCH).getTotalSeconds();
		int hours = seconds / 3600;
		if (seconds % 3600 != 0 || hours < -12 || hours > 14) {
			return zone.getId();
		}

		// IANA's names count hours to the west, and Java's ids to the east.
		return (hours == 0) ? "UTC" : "Etc/GMT" + ((hours > 0) ? "-" : "+") + Math.abs(hours);
	}

	/** Sets the priority of its jobs. The default is that of their kind. */
	public Periodic priority(Priority priority) {
		return with("priority", priority);
	}

	/**
	 * Sets which missed ticks get a job after downtime, by default {@link CatchUp#ONCE}.
	 */
	public Periodic catchUp(CatchUp catchUp) {
		return with("catch_up", catchUp);
	}

	/**
	 * Limits how many missed ticks {@link CatchUp#ALL} catches up on at a time: from 1 to
	 * 1,000, by default 100.
	 */
	public Periodic catchUpMax(int ticks) {
		return with("catch_up_max", ticks);
	}

	/**
	 * Sets the version of this declaration, by default 1. A lower version never
	 * overwrites a higher one. Raise it with each change, so that a worker with older
	 * code cannot undo the change.
	 */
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

	/** Which ticks get a job after a time in which no relay ran. */
	public enum CatchUp {

		/** A tick that is over a minute late gets no job. */
		SKIP,

		/** The latest missed tick gets a job. */
		ONCE,

		/** Each missed tick gets a job, by default up to 100. */
		ALL

	}

}
