package io.github.postrider;

import java.util.List;

import org.jspecify.annotations.Nullable;

/** A subscription, and the class of its events' payloads. Each option returns a copy. */
public final class Subscription<T> {

	private final String name;

	final TypeRef<T> payload;

	final @Nullable EventType<T> type;

	final JsonObject settings;

	final Policy policy;

	final @Nullable String backfill;

	final PayloadTypes payloadTypes;

	private Subscription(String name, TypeRef<T> payload, @Nullable EventType<T> type, JsonObject settings,
			Policy policy, @Nullable String backfill, PayloadTypes payloadTypes) {
		this.name = name;
		this.payload = payload;
		this.type = type;
		this.settings = settings;
		this.policy = policy;
		this.backfill = backfill;
		this.payloadTypes = payloadTypes;
	}

	/** Subscribes to a type that this service owns, and declares that too. */
	public static <T> Subscription<T> of(String name, EventType<T> type) {
		JsonObject settings = JsonObject.EMPTY.with("globs", List.of(type.name()));
		return new Subscription<>(name, type.payload, type, settings, Policy.defaults(), null, type.payloadTypes);
	}

	/** Subscribes to types or globs, such as {@code order.*}, and declares none. */
	public static <T> Subscription<T> of(String name, Class<T> payload, String... globs) {
		return of(name, TypeRef.of(payload), globs);
	}

	public static <T> Subscription<T> of(String name, TypeRef<T> payload, String... globs) {
		JsonObject settings = JsonObject.EMPTY.with("globs", List.of(globs));
		return new Subscription<>(name, payload, null, settings, Policy.defaults(), null,
				(type, headers) -> payload.type());
	}

	public String name() {
		return name;
	}

	public Subscription<T> policy(Policy policy) {
		return new Subscription<>(name, payload, type, settings, policy, backfill, payloadTypes);
	}

	/** Reads each payload as its own class, such as a record of a sealed interface. */
	public Subscription<T> payloadTypes(PayloadTypes types) {
		return new Subscription<>(name, payload, type, settings, policy, backfill, types);
	}

	/** Receives only the events of this tenant. */
	public Subscription<T> tenant(String tenant) {
		return with("tenant", tenant);
	}

	/** Receives only events that pass a JSON path, such as {@code $.data.amount > 9}. */
	public Subscription<T> filter(String path) {
		return with("filter", path);
	}

	/** Makes one delivery of a subject's events that are fanned out together. */
	public Subscription<T> coalesce() {
		return with("coalesce", true);
	}

	/** Stores deliveries in batches of up to this many, from 2 to 1,000. */
	public Subscription<T> batch(int size) {
		return with("batch", Limits.between("batch", size, 2, 1000));
	}

	/**
	 * Claims several events of a key at once, and still delivers them in order. Implies
	 * {@link Policy.OnFailure#BLOCK} and batches of 500, unless others are set. A batch
	 * handler must skip what is {@linkplain Batch#isHeldBack held back}.
	 */
	public Subscription<T> pipelined() {
		return with("pipelined", true);
	}

	boolean isPipelined() {
		return settings.has("pipelined");
	}

	/** Sets where a new subscription starts: {@code beginning}, an age or a time. */
	public Subscription<T> backfill(String since) {
		return new Subscription<>(name, payload, type, settings, policy, since, payloadTypes);
	}

	private Subscription<T> with(String field, Object value) {
		return new Subscription<>(name, payload, type, settings.with(field, value), policy, backfill, payloadTypes);
	}

}
