package io.github.postrider;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** The events that a job waits for, and for how long. Each option returns a copy. */
public final class Wait<T> {

	final TypeRef<T> payload;

	final JsonObject fields;

	private Wait(TypeRef<T> payload, JsonObject fields) {
		this.payload = payload;
		this.fields = fields;
	}

	public static <T> Wait<T> of(EventType<T> type, String subject, Duration timeout) {
		return of(List.of(type.name()), type.payload, subject, timeout);
	}

	/** Waits for any of up to 20 types or globs. */
	public static <T> Wait<T> of(List<String> types, Class<T> payload, String subject, Duration timeout) {
		return of(types, TypeRef.of(payload), subject, timeout);
	}

	public static <T> Wait<T> of(List<String> types, TypeRef<T> payload, String subject, Duration timeout) {
		Limits.between("the number of types", types.size(), 1, 20);
		types.forEach((type) -> Limits.text("type", type));

		JsonObject fields = JsonObject.EMPTY.with("event_types", types)
			.with("subject", Limits.text("subject", subject))
			.with("delay_ms", Limits.timeLeft("timeout", timeout));
		return new Wait<>(payload, fields);
	}

	/** Ignores older events. Without this, earlier events count until they expire. */
	public Wait<T> since(Instant time) {
		return new Wait<>(payload, fields.with("since", Limits.time("since", time)));
	}

	/** Ignores events that do not pass a JSON path, such as {@code $.data.amount > 9}. */
	public Wait<T> filter(String path) {
		return new Wait<>(payload, fields.with("filter", Limits.text("filter", path)));
	}

	/** Also hears events that have no tenant. */
	public Wait<T> withoutTenant() {
		return new Wait<>(payload, fields.with("without_tenant", true));
	}

}
