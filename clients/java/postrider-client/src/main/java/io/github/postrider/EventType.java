package io.github.postrider;

/** An event type, and the class of its payload. Each option returns a copy. */
public final class EventType<T> {

	private final String name;

	final TypeRef<T> payload;

	final JsonObject declaration;

	private EventType(String name, TypeRef<T> payload, JsonObject declaration) {
		this.name = name;
		this.payload = payload;
		this.declaration = declaration;
	}

	public static <T> EventType<T> of(String name, Class<T> payload) {
		return of(name, TypeRef.of(payload));
	}

	public static <T> EventType<T> of(String name, TypeRef<T> payload) {
		return new EventType<>(name, payload, JsonObject.EMPTY.with("name", name).with("exposure", "internal"));
	}

	public String name() {
		return name;
	}

	public EventType<T> description(String text) {
		return new EventType<>(name, payload, declaration.with("description", text));
	}

	/** Lets tenants see these events, as through webhooks. */
	public EventType<T> external() {
		return new EventType<>(name, payload, declaration.with("exposure", "external"));
	}

	/** Sets the declaration's version. A lower one never overwrites a higher one. */
	public EventType<T> version(int version) {
		return new EventType<>(name, payload, declaration.with("version", version));
	}

	/** Sets the payload's JSON Schema. Unless it is enforced, it is documentation. */
	public EventType<T> schema(String json, boolean isEnforced) {
		JsonObject described = declaration.withJson("schema", JsonCheck.compact(json));
		return new EventType<>(name, payload, described.with("check", isEnforced ? "enforce" : "off"));
	}

	/**
	 * Describes an event for {@link Postrider#record}, which refuses a payload that
	 * cannot be read back as this type's class.
	 */
	public NewEvent event(String subject, T data) {
		return NewEvent.of(name, subject, data, payload);
	}

}
