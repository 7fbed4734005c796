package io.github.postrider;

import java.time.Duration;
import java.time.ZoneId;

/**
 * Keeps a job for each row of a table, due at the time in one of its columns. An update
 * moves the job, and a delete or a null cancels it. Its arguments are the row's primary
 * key, as in <code>{"id": 42}</code>, and its header {@code postrider-timer} has the
 * column's time. Each option returns a copy.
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
	 * Takes the name of a declared job kind, a table with a primary key as it is written
	 * in SQL, and a column of the type {@code timestamptz}, {@code timestamp} or
	 * {@code date}. By default, the job is due at the column's time.
	 */
	public static RowTimer of(String kind, String table, String column) {
		return new RowTimer(JsonObject.EMPTY.with("kind", kind).with("table", table).with("column", column));
	}

	/**
	 * Makes the job due this long before the column's time.
	 * @throws PostriderException if the span is negative or over ten years, or if
	 * {@link #after} is set
	 */
	public RowTimer before(Duration span) {
		return withOffset("before", span, "after");
	}

	/**
	 * Makes the job due this long after the column's time.
	 * @throws PostriderException if the span is negative or over ten years, or if
	 * {@link #before} is set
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

	/** Sets a template for the job's tenant. By default, it has none. */
	public RowTimer tenant(String template) {
		return with("tenant", template);
	}

	/**
	 * Sets the zone of a {@code timestamp} or {@code date} column, by default UTC. It
	 * needs an IANA name.
	 */
	public RowTimer timeZone(ZoneId zone) {
		return with("time_zone", Periodic.nameOf(zone));
	}

	/**
	 * Gives a job also to the existing rows whose time and due time have both passed. By
	 * default, they get none.
	 */
	public RowTimer includePast() {
		return with("include_past", true);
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
