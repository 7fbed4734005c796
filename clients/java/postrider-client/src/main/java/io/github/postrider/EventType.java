package io.github.postrider;

import java.util.Locale;

/**
 * An event type and the class of its payload. Keep it in a constant that senders and
 * handlers share. It is immutable: each option returns a copy.
 *
 * <pre>{@code
 * static final EventType<Order> PLACED = EventType.of("order.placed", Order.class);
 *
 * postrider.record(db, PLACED.event("order:42", order));
 * }</pre>
 * <p>
 * The database accepts only events of declared types. A worker declares the types of
 * {@link Worker.Builder#type Worker.Builder.type} and
 * {@link Subscription#of(String, EventType) Subscription.of} when it starts.
 *
 * @param <T> the class of the payload
 */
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

	/**
	 * Describes an internal type of version 1, without a schema.
	 * @param name dotted segments of letters, digits, {@code _} and {@code -}, such as
	 * {@code order.placed}, of up to 255 bytes. The prefix {@code postrider.} is reserved
	 * @param payload the class as which payloads are read
	 */
	public static <T> EventType<T> of(String name, Class<T> payload) {
		return of(name, TypeRef.of(payload));
	}

	/** Describes a type whose payload has a generic type, such as a list or map. */
	public static <T> EventType<T> of(String name, TypeRef<T> payload) {
		JsonObject declaration = JsonObject.EMPTY.with("name", name).with("exposure", "internal");
		return new EventType<>(name, payload, (_, _) -> payload.type(), declaration);
	}

	/** Returns the type's name, such as {@code order.placed}. */
	public String name() {
		return name;
	}

	/**
	 * Sets the text for the catalogue of types: up to 16 KiB of Markdown. By default
	 * there is none.
	 */
	public EventType<T> description(String text) {
		return new EventType<>(name, payload, payloadTypes, declaration.with("description", text));
	}

	/**
	 * Lets these events leave the application: to tenants' webhooks, to brokers, and to
	 * pull clients. By default a type is internal, and its events reach none of those.
	 */
	public EventType<T> external() {
		return new EventType<>(name, payload, payloadTypes, declaration.with("exposure", "external"));
	}

	/**
	 * Sets the version of this declaration, by default 1. A lower version never
	 * overwrites a higher one. Raise it with each change, so that a worker with older
	 * code cannot undo the change.
	 */
	public EventType<T> version(int version) {
		return new EventType<>(name, payload, payloadTypes, declaration.with("version", version));
	}

	/**
	 * Chooses a subclass for each payload, in the subscriptions made from this type and
	 * in {@link Testing#recorded(java.sql.Connection, EventType) Testing.recorded}. By
	 * default, every payload is read as the type's class.
	 */
	public EventType<T> payloadTypes(PayloadTypes types) {
		return new EventType<>(name, payload, types, declaration);
	}

	/**
	 * Sets the JSON Schema (2020-12) of the payload. By default there is none. Storing
	 * the declaration fails if the schema has a keyword that the database cannot check.
	 * @param json the schema's text
	 * @param check what happens to a payload that violates the schema
	 * @throws IllegalArgumentException if the text is not JSON
	 */
	public EventType<T> schema(String json, SchemaCheck check) {
		JsonObject described = declaration.withJson("schema", JsonCheck.compact(json))
			.with("check", check.name().toLowerCase(Locale.ROOT));
		return new EventType<>(name, payload, payloadTypes, described);
	}

	/**
	 * Sets the JSON Schema of the payload, with the check {@link SchemaCheck#ENFORCE} or
	 * {@link SchemaCheck#OFF}.
	 * @throws IllegalArgumentException if the text is not JSON
	 */
	public EventType<T> schema(String json, boolean isEnforced) {
		return schema(json, isEnforced ? SchemaCheck.ENFORCE : SchemaCheck.OFF);
	}

	/**
	 * Describes an event of this type. Nothing is stored until you pass it to
	 * {@link Postrider#record Postrider.record}, which refuses a payload that cannot be
	 * read back as this type's class.
	 * @param subject what the event is about, such as {@code order:42}: 1 to 1,024 bytes
	 * without control characters
	 * @param data the payload, of up to 256 KiB of JSON by default
	 */
	public NewEvent event(String subject, T data) {
		return NewEvent.of(name, subject, data, payload);
	}

}
