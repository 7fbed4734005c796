package io.github.postrider;

import java.time.Duration;
import java.time.ZoneId;

/**
 * A timer, which keeps a job for each row of a table, due at the time in one of its
 * columns. Triggers do that in the transaction of whoever writes the row: an update moves
 * the job, and a delete or a null cancels it. Declare it with {@link Worker.Builder#timer
 * Worker.Builder.timer}. It is immutable: each option returns a copy.
 *
 * <pre>{@code
 * record Appointment(long id) {} // The table's primary key.
 *
 * JobKind<Appointment> remind = JobKind.of("appointment.remind", Appointment.class);
 * handlers.job(remind, job -> sendReminder(job.arguments().id()))
 *     .timer(RowTimer.of(remind.name(), "appointments", "starts_at").before(Duration.ofDays(1)));
 * }</pre>
 * <p>
 * The job's arguments are the row's primary key, as in <code>{"id": 42}</code>. Its
 * header {@code postrider-timer} has the column's time. A job that has started is left
 * alone, so read the row in the handler, and expect it to be gone.
 * <p>
 * The name differs from that of {@link java.util.Timer}, so that a program can import
 * both packages whole.
 */
public final class RowTimer {

	private static final Duration OFFSET_MAX = Duration.ofDays(3650);

	final JsonObject declaration;

	private RowTimer(JsonObject declaration) {
		this.declaration = declaration;
	}

	/**
	 * Describes a timer whose jobs are due at the column's time.
	 * @param kind the name of a declared job kind, which can have only one timer
	 * @param table a table with a primary key, as it is written in SQL
	 * @param column a column of the type {@code timestamptz}, {@code timestamp} or
	 * {@code date}
	 */
	public static RowTimer of(String kind, String table, String column) {
		return new RowTimer(JsonObject.EMPTY.with("kind", kind).with("table", table).with("column", column));
	}

	/**
	 * Makes the job due this long before the column's time.
	 * @throws PostriderException if the span is negative or over ten years, or if
	 * {@link #after after} is set
	 */
	public RowTimer before(Duration span) {
		return withOffset("before", span, "after");
	}

	/**
	 * Makes the job due this long after the column's time.
	 * @throws PostriderException if the span is negative or over ten years, or if
	 * {@link #before before} is set
	 */
	public RowTimer after(Duration span) {
		return withOffset("after", span, "before");
	}

	/**
	 * Sets the job's key, a template over columns that are never null. The default is the
	 * table and its primary key, as in <code>appointments:{id}</code>.
	 */
	public RowTimer key(String template) {
		return with("key", template);
	}

	/**
	 * Sets the job's tenant, as a template over columns that are never null, such as
	 * <code>{customer_id}</code>. By default the job has no tenant.
	 */
	public RowTimer tenant(String template) {
		return with("tenant", template);
	}

	/**
	 * Sets the zone of a {@code timestamp} or {@code date} column, by default UTC. It
	 * needs an IANA name, or an offset of whole hours.
	 */
	public RowTimer timeZone(ZoneId zone) {
		return with("time_zone", Periodic.nameOf(zone));
	}

	/**
	 * Gives a job also to the existing rows whose time and due time have both passed. By
	 * default, they get none. {@link #expiresAfter expiresAfter} limits how old they may
	 * be.
	 */
	public RowTimer includePast() {
		return with("include_past", true);
	}

	/**
	 * Sets how long after its time a row can still get a run. That counts from the row's
	 * time, or from the job's due time if that is later. A row that is written with an
	 * older time gets no job, and a job that has not started by then expires. By default
	 * no time is too old.
	 * @throws PostriderException if the span is under a second or over ten years
	 */
	public RowTimer expiresAfter(Duration span) {
		return with("expires_after", Limits.millis("expiresAfter", span, 1000, OFFSET_MAX) + "ms");
	}

	private RowTimer withOffset(String field, Duration span, String opposite) {
		if (declaration.has(opposite)) {
			throw PostriderException.invalid(field, "cannot be combined with `" + opposite + "`");
		}
		return with(field, Limits.millis(field, span, 0, OFFSET_MAX) + "ms");
	}

	private RowTimer with(String field, Object value) {
		return new RowTimer(declaration.with(field, value));
	}

}
