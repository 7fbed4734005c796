package io.github.postrider;

import java.util.HexFormat;
import java.util.Map;
import java.util.UUID;

import org.jspecify.annotations.Nullable;

/** An event to record. Each option returns a copy. */
public final class NewEvent {

	final Draft draft;

	private NewEvent(Draft draft) {
		this.draft = draft;
	}

	/** Describes an event by its type's name. Null stands for an empty object. */
	public static NewEvent of(String type, String subject, @Nullable Object data) {
		return of(type, subject, data, Values.ANY);
	}

	static NewEvent of(String type, String subject, @Nullable Object data, TypeRef<?> payload) {
		JsonObject fields = JsonObject.EMPTY.with("type", type).with("subject", subject);
		return new NewEvent(new Draft(fields, Map.of(), data, payload));
	}

	/** Describes an event whose payload is not JSON. */
	public static NewEvent ofBytes(String type, String subject, byte[] body, String contentType) {
		return of(type, subject, null).with("body", HexFormat.of().formatHex(body)).with("content_type", contentType);
	}

	public String type() {
		return draft.fields().text("type");
	}

	/** Sets the ordering key, by default the subject. */
	public NewEvent key(String key) {
		return with("key", key);
	}

	public NewEvent tenant(String tenant) {
		return with("tenant", tenant);
	}

	/** Sets the id, so that repeating the call records nothing. */
	public NewEvent id(UUID id) {
		return with("id", id.toString());
	}

	public NewEvent header(String name, String value) {
		return headers(Map.of(name, value));
	}

	/** Adds headers. */
	public NewEvent headers(Map<String, String> headers) {
		return new NewEvent(draft.withHeaders(headers));
	}

	private NewEvent with(String name, Object value) {
		return new NewEvent(draft.with(name, value));
	}

}
