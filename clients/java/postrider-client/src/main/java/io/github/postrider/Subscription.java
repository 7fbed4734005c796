package io.github.postrider;

import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * A named, durable interest in events, and the class of their payloads. It gets one job,
 * called a delivery, for each event that it selects. Give it a handler with
 * {@link Worker.Builder#subscription Worker.Builder.subscription}. It is immutable: each
 * option returns a copy.
 *
 * <pre>{@code
 * Subscription<Order> review = Subscription.of("review", PLACED).filter("$.data.amount > 100");
 * handlers.subscription(review, delivery -> reviews.open(delivery.data()));
 * }</pre>
 * <p>
 * A subscription receives the events that are fanned out after a worker first declared
 * it. It goes on collecting them while no worker runs. For earlier events, set
 * {@link #backfill backfill}. An invalid option fails the worker's start.
 *
 * @param <T> the class of the payloads
 */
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

	/**
	 * Subscribes to a type that this service owns. The worker declares the type too.
	 * @param name letters, digits, {@code .}, {@code _} and {@code -}. Subscriptions and
	 * job kinds share one namespace. To change the name, use {@link Worker.Builder#rename
	 * Worker.Builder.rename}
	 */
	public static <T> Subscription<T> of(String name, EventType<T> type) {
		JsonObject settings = JsonObject.EMPTY.with("globs", List.of(type.name()));
		return new Subscription<>(name, type.payload, type, settings, Policy.defaults(), null, type.payloadTypes);
	}

	/**
	 * Subscribes to types by their names, and declares none of them. Use it for several
	 * types, or for the events of another service.
	 * @param name letters, digits, {@code .}, {@code _} and {@code -}
	 * @param payload the class as which each payload is read. {@code Object.class} gives
	 * plain JSON values, such as maps
	 * @param globs one or more types or patterns. {@code *} matches one segment, and
	 * {@code **} zero or more. So {@code order.*} matches {@code order.placed}, but not
	 * {@code order.item.added}
	 */
	public static <T> Subscription<T> of(String name, Class<T> payload, String... globs) {
		return of(name, TypeRef.of(payload), globs);
	}

	/** Like {@link #of(String, Class, String...)}, for payloads of a generic type. */
	public static <T> Subscription<T> of(String name, TypeRef<T> payload, String... globs) {
		JsonObject settings = JsonObject.EMPTY.with("globs", List.of(globs));
		return new Subscription<>(name, payload, null, settings, Policy.defaults(), null, (_, _) -> payload.type());
	}

	/** Returns the name under which the subscription is stored. */
	public String name() {
		return name;
	}

	/**
	 * Sets the attempts, timeout, order and limits of the deliveries. The default is
	 * {@link Policy#defaults}.
	 */
	public Subscription<T> policy(Policy policy) {
		return new Subscription<>(name, payload, type, settings, policy, backfill, payloadTypes);
	}

	/**
	 * Chooses a subclass for each payload, such as a record of a sealed interface. By
	 * default, every payload is read as the subscription's class.
	 */
	public Subscription<T> payloadTypes(PayloadTypes types) {
		return new Subscription<>(name, payload, type, settings, policy, backfill, types);
	}

	/**
	 * Receives only the events of this tenant. By default it receives those of all
	 * tenants.
	 */
	public Subscription<T> tenant(String tenant) {
		return with("tenant", tenant);
	}

	/**
	 * Receives only the events that pass a PostgreSQL JSON path, such as
	 * {@code $.data.amount > 100}. By default there is no filter. The path can use
	 * {@code type}, {@code subject}, {@code key}, {@code tenant}, {@code occurred_at},
	 * {@code data} and {@code headers}. An event passes if the first result is neither
	 * false nor null. If the filter fails on an event, that delivery is discarded.
	 */
	public Subscription<T> filter(String path) {
		return with("filter", path);
	}

	/**
	 * Makes a single delivery, of the latest event, for all events of one tenant and
	 * subject that are fanned out together. Use it only for a handler that reads the
	 * current state. It is off by default.
	 */
	public Subscription<T> coalesce() {
		return with("coalesce", true);
	}

	/**
	 * Stores up to this many deliveries in one row, which costs the database less when
	 * events come in bursts. No delivery waits for its batch to fill, and each keeps its
	 * own attempts. It is also the most that a {@link Batch} handler gets in one call.
	 * <p>
	 * The default is no batches, but 100 for {@link Worker.Builder#batchSubscription
	 * Worker.Builder.batchSubscription}, and 500 with {@link #pipelined}. Batches cannot
	 * be combined with {@link Policy#rate Policy.rate}, or with {@link Policy#lanes
	 * Policy.lanes} that are not ordered.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} unless the size is from 2 to 1,000
	 */
	public Subscription<T> batch(int size) {
		return with("batch", Limits.between("batch", size, 2, 1000));
	}

	/**
	 * Delivers each key's events in order, without waiting for the database between them.
	 * Use it where {@link Policy#inOrder Policy.inOrder} alone is too slow for a busy
	 * key. The price is that a crash can repeat several events, in order: 1 2 3 2 3 4.
	 * <p>
	 * It is off by default. It implies {@link Policy.OnFailure#BLOCK} and batches of 500,
	 * unless you set others. A batch handler gets several events of a key in one call,
	 * and a loop over the batch skips those that are {@linkplain Batch#isHeldBack held
	 * back}.
	 */
	public Subscription<T> pipelined() {
		return with("pipelined", true);
	}

	boolean isPipelined() {
		return settings.has("pipelined");
	}

	/**
	 * Lets a new subscription begin with past events that are still retained. By default
	 * it gets none. Live events come next, without a gap. It has no effect on a
	 * subscription that exists, so it can stay in the code.
	 * @param since {@code beginning}, an age such as {@code 2d}, or a time such as
	 * {@code 2027-01-31T06:00:00Z}
	 */
	public Subscription<T> backfill(String since) {
		return new Subscription<>(name, payload, type, settings, policy, since, payloadTypes);
	}

	private Subscription<T> with(String field, Object value) {
		return new Subscription<>(name, payload, type, settings.with(field, value), policy, backfill, payloadTypes);
	}

}
