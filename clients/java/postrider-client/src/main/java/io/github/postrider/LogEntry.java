package io.github.postrider;

import java.time.Instant;
import java.util.List;

import org.jspecify.annotations.Nullable;

/** An entry of a job's log: a handler's value, a logger's line, or a note of a gap. */
public final class LogEntry {

	private final JsonFields fields;

	private final Values values;

	private LogEntry(JsonFields fields, Values values) {
		this.fields = fields;
		this.values = values;
	}

	static List<LogEntry> all(String array, Values values) {
		return JsonFields.objects(array).stream().map((fields) -> new LogEntry(fields, values)).toList();
	}

	/** Returns the place in the log, from 1. A follower can continue after it. */
	public int number() {
		return (int) fields.number("number");
	}

	public Instant at() {
		return fields.time("at");
	}

	/** Returns the number of the attempt that wrote it. */
	public int attempt() {
		return (int) fields.number("attempt");
	}

	/** Returns null, unless this is a logger's line, whose value is a string. */
	public @Nullable LogLevel level() {
		return fields.has("level") ? fields.constant("level", LogLevel.class) : null;
	}

	/** Returns how many dropped entries this one stands for. Then its value is null. */
	public int dropped() {
		return (int) fields.number("dropped");
	}

	/** Returns the value as a string, number, boolean, list or map. */
	public @Nullable Object value() {
		return value(Values.ANY);
	}

	public <T> @Nullable T value(Class<T> type) {
		return value(TypeRef.of(type));
	}

	public <T> @Nullable T value(TypeRef<T> type) {
		return values.read("entry " + number() + " of the log", json(), type);
	}

	/** Returns the value as JSON, as for a browser. */
	public String json() {
		return fields.json("value");
	}

	@Override
	public String toString() {
		return "entry " + number() + ": " + ((dropped() > 0) ? dropped() + " dropped" : json());
	}

}
