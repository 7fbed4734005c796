package io.github.postrider;

import java.lang.reflect.Type;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.UUID;

import org.jspecify.annotations.Nullable;

/** A recorded event. */
public final class Event<T> {

	private final JsonFields fields;

	private final T data;

	@SuppressWarnings("unchecked")
	Event(JsonFields fields, Values values, TypeRef<T> type) {
		this.fields = fields;

		byte[] body = body();
		if (body == null) {
			this.data = values.readPayload("data", fields.json("data"), type);
		}
		else if (type.type() instanceof Class<?> wanted && wanted.isInstance(body)) {
			this.data = (T) body;
		}
		else {
			throw PostriderException.invalid("data", "is not JSON; subscribe with byte[] or Object");
		}
	}

	/** Reads the payload as the class that {@link PayloadTypes} has chosen, if any. */
	@SuppressWarnings("unchecked")
	static <T> Event<T> read(JsonFields fields, Values values, TypeRef<T> declared, @Nullable Type chosen) {
		if (chosen == null || chosen.equals(declared.type())) {
			return new Event<>(fields, values, declared);
		}

		try {
			return new Event<>(fields, values, (TypeRef<T>) TypeRef.ofType(chosen));
		}
		catch (PostriderException misfit) {
			if (values.strictness.isOn) {
				throw misfit;
			}

			Event<T> event = readOrThrow(fields, values, declared, misfit);
			String problem = "data of `" + event.type() + "`: cannot be read as " + chosen.getTypeName()
					+ ", and arrives as " + declared.type().getTypeName();
			values.strictness.refuse(problem, problem);
			return event;
		}
	}

	private static <T> Event<T> readOrThrow(JsonFields fields, Values values, TypeRef<T> type,
			PostriderException first) {
		try {
			return new Event<>(fields, values, type);
		}
		catch (PostriderException second) {
			first.addSuppressed(second);
			throw first;
		}
	}

	public UUID id() {
		return UUID.fromString(fields.text("id"));
	}

	/** Returns the event's sequence number. */
	public long seq() {
		return fields.number("seq");
	}

	public String type() {
		return fields.text("type");
	}

	public String subject() {
		return fields.text("subject");
	}

	/** Returns the ordering key. */
	public String key() {
		return fields.text("key");
	}

	/** Returns the tenant, which is empty if there is none. */
	public String tenant() {
		return fields.text("tenant");
	}

	public Instant occurredAt() {
		return fields.time("occurred_at");
	}

	public Map<String, String> headers() {
		return fields.headers();
	}

	/** Returns the payload. One that is not JSON is a {@code byte[]}. */
	public T data() {
		return data;
	}

	/** Returns a payload that is not JSON. */
	public byte @Nullable [] body() {
		return fields.has("body") ? HexFormat.of().parseHex(fields.text("body")) : null;
	}

	/** Returns the media type of a payload that is not JSON. */
	public @Nullable String contentType() {
		return fields.textOrNull("content_type");
	}

	@Override
	public String toString() {
		return "event " + id() + " of " + type();
	}

}
