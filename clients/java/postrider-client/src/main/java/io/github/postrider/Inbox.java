package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * The events that a consumer has applied. Ask it in the transaction that does the work,
 * and acknowledge the event after the commit.
 */
public final class Inbox {

	private final Sql sql;

	private final String consumer;

	Inbox(Sql sql, String consumer) {
		this.sql = sql;
		this.consumer = consumer;
	}

	/** Returns whether to apply the event with this UUIDv7, as from a header. */
	public boolean firstTime(Connection connection, String eventId) throws SQLException {
		return firstTime(connection, eventId, null, null);
	}

	/** Returns whether to apply the event. */
	public boolean firstTime(Connection connection, Event<?> event) throws SQLException {
		return firstTime(connection, event.id().toString(), event.occurredAt(), null);
	}

	/**
	 * Returns whether to apply the event. An id other than a UUIDv7 needs its time. With
	 * the id of a replay, the event is applied once more.
	 */
	public boolean firstTime(Connection connection, String eventId, @Nullable Instant occurredAt,
			@Nullable String replay) throws SQLException {
		Sql.requireTransaction(connection, "the inbox");

		String time = (occurredAt != null) ? Limits.time("occurredAt", occurredAt) : null;
		String statement = "select {schema}.first_time(?, ?::text, ?::timestamptz, ?)::text";
		return sql.value(connection, statement, consumer, eventId, time, replay).equals("true");
	}

}
