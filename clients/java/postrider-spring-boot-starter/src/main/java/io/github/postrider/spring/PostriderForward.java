package io.github.postrider.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Sends the events of a {@link RecordedEvent} class to a sink, such as a topic of Kafka.
 * The application's worker delivers them. The event must be {@code external}, unless the
 * sink is {@code sql}.
 *
 * <pre>
 * &#064;RecordedEvent(type = "order.shipped", subject = "order:#{id}", external = true)
 * &#064;PostriderForward(value = "orders.out", pipelined = true, settings = { "url=${kafka.url}", "topic=orders" })
 * public record OrderShipped(long id) {}
 * </pre>
 * <p>
 * Classes whose annotations have the same name share one subscription, and so their
 * order. Those annotations must be equal. On a supertype, the annotation applies to all
 * event classes below it.
 * <p>
 * Text attributes may have property placeholders. The properties under
 * {@code postrider.forwards[NAME]} override the attributes. An invalid attribute fails
 * the application's start.
 */
@Target({ ElementType.TYPE, ElementType.ANNOTATION_TYPE })
@Retention(RetentionPolicy.RUNTIME)
@Repeatable(PostriderForward.List.class)
@Documented
public @interface PostriderForward {

	/**
	 * The subscription's name, of letters, digits, {@code .}, {@code _} and {@code -}. To
	 * change it, also set {@link #formerName}.
	 */
	String value();

	/**
	 * The name that the subscription had before, by default none. It is renamed at
	 * startup, and keeps its deliveries.
	 */
	String formerName() default "";

	/**
	 * The kind of sink, by default {@code kafka}. {@code postrider subscriptions sinks}
	 * lists the others.
	 */
	String sink() default "kafka";

	/**
	 * The sink's settings, each as {@code name=value}, such as {@code topic=orders}. The
	 * engine does not read {@code spring.kafka}, so give the URL, TLS and the login here.
	 */
	String[] settings() default {};

	/**
	 * Whether to keep the events of each key in order, while still sending many at once.
	 * It is off by default, and events are then sent in no fixed order. See
	 * {@link io.github.postrider.Subscription#pipelined}.
	 */
	boolean pipelined() default false;

	/**
	 * A JSON path that events must pass, such as {@code $.data.amount > 100}. By default
	 * all pass. See {@link io.github.postrider.Subscription#filter Subscription.filter}.
	 */
	String filter() default "";

	/**
	 * The past events that a new subscription gets: {@code beginning}, an age such as
	 * {@code 2d}, or a time. By default it gets none. It has no effect on a subscription
	 * that exists.
	 */
	String backfill() default "";

	/**
	 * The version of the declaration. Raise it with each change, so that older code
	 * cannot undo the change. Zero keeps that of the {@link #policy policy}, by default
	 * 1.
	 */
	int version() default 0;

	/**
	 * The name of a {@link io.github.postrider.Policy} bean, for attempts, backoff and
	 * order. The default is {@link io.github.postrider.Policy#defaults}.
	 */
	String policy() default "";

	/** Contains the annotations of a class that has several. */
	@Target({ ElementType.TYPE, ElementType.ANNOTATION_TYPE })
	@Retention(RetentionPolicy.RUNTIME)
	@Documented
	@interface List {

		/** The annotations of the class, each of which names a subscription. */
		PostriderForward[] value();

	}

}
