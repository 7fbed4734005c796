package io.github.postrider;

/** An event type, and the class of its payload. Each option returns a copy. */
public final class EventType<T> {

	private final String name;

	final TypeRef<T> payload;

	final PayloadTypes payloadTypes;

	final JsonObject declaration;

	private EventType(String name, TypeRef<T> payload, PayloadTypes payloadTypes, JsonObject declaration) {
		this.name = name;
		this.payload = payload;
		this.payloadTypes = payloadTypes;
		this.declaration = declaration;
	}

	public static <T> EventType<T> of(String name, Class<T> payload) {
		return of(name, TypeRef.of(payload));
	}

	public static <T> EventType<T> of(String name, TypeRef<T> payload) {
		JsonObject declaration = JsonObject.EMPTY.with("name", name).with("exposure", "internal");
		return new EventType<>(name, payload, (type, headers) -> payload.type(), declaration);
	}

	public String name() {
		return name;
	}

	public EventType<T> description(String text) {
		return new EventType<>(name, payload, payloadTypes, declaration.with("description", text));
	}

	/** Lets tenants see these events, as through webhooks. */
	public EventType<T> external() {
		return new EventType<>(name, payload, payloadTypes, declaration.with("exposure", "external"));
	}

	/** Sets the declaration's version. A lower one never overwrites a higher one. */
	public EventType<T> version(int version) {
		return new EventType<>(name, payload, payloadTypes, declaration.with("version", version));
	}

	/** Lets this type's subscriptions and tests read each payload as its own subclass. */
	public EventType<T> payloadTypes(PayloadTypes types) {
		return new EventType<>(name, payload, types, declaration);
	}

	/** Sets the payload's JSON Schema. Unless it is enforced, it is documentation. */
	public EventType<T> schema(String json, boolean isEnforced) {
		JsonObject described = declaration.withJson("schema", JsonCheck.compact(json));
		return new EventType<>(name, payload, payloadTypes, described.with("check", isEnforced ? "enforce" : "off"));
	}

	/**
	 * Describes an event for {@link Postrider#record}, which refuses a payload that
	 * cannot be read back as this type's class.
	 */
	public NewEvent event(String subject, T data) {
		return NewEvent.of(name, subject, data, payload);
	}

}
