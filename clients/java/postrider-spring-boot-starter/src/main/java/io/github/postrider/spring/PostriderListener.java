package io.github.postrider.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import io.github.postrider.Policy;

/**
 * Makes a method of a singleton bean the handler of a subscription, and declares that at
 * startup. The method takes the payload, or a {@link io.github.postrider.Delivery}. If it
 * takes a {@code List} of payloads or a {@link io.github.postrider.Batch}, it is a batch
 * handler. {@link io.github.postrider.Handler} lists what exceptions do.
 *
 * <pre>
 * &#064;PostriderListener("receipts")
 * &#064;Transactional
 * void writeReceipt(OrderPlaced order) {
 *     jdbc.update("insert into receipt values (?)", order.id());
 * }
 * </pre>
 * <p>
 * With {@code @Transactional}, the method's writes commit with the delivery's completion,
 * so they happen exactly once. Every exception rolls them back, also a checked one. Such
 * a method cannot use steps or {@link io.github.postrider.Batch#fail Batch.fail}.
 * <p>
 * Text attributes may have property placeholders. The application does not start if an
 * attribute is invalid, or if the method is asynchronous or also an
 * {@code @EventListener}.
 */
@Target({ ElementType.METHOD, ElementType.ANNOTATION_TYPE })
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface PostriderListener {

	/**
	 * The subscription's name, of letters, digits, {@code .}, {@code _} and {@code -}. No
	 * other listener or job may have it. To change it, also set {@link #formerName}.
	 */
	String value();

	/**
	 * The name that the subscription had before, by default none. It is renamed at
	 * startup, and keeps its deliveries.
	 */
	String formerName() default "";

	/**
	 * The event types to receive, or globs such as {@code order.*}. The default is the
	 * type of the {@link RecordedEvent} class that the method takes, or the types of its
	 * subclasses. For any other parameter, such as a class for another service's events,
	 * you must set this.
	 * <p>
	 * A delivery whose event is certainly no object of the parameter's class completes
	 * without a call.
	 */
	String[] types() default {};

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
	 * How many deliveries share a row, and the most that a batch handler gets in one
	 * call: from 2 to 1,000. Zero means 500 if the listener is pipelined, else 100 for a
	 * batch handler, and else no batches. See
	 * {@link io.github.postrider.Subscription#batch Subscription.batch}.
	 */
	int batch() default 0;

	/**
	 * Whether to deliver each key's events in order, without waiting for the database
	 * between them. It is off by default. It implies {@code inOrder = BLOCK} and
	 * {@code batch = 500}, unless you set others. See
	 * {@link io.github.postrider.Subscription#pipelined}.
	 */
	boolean pipelined() default false;

	/**
	 * The queue, whose jobs share a limit of concurrency in each instance. Empty keeps
	 * that of the {@link #policy policy}, by default {@code default}.
	 */
	String queue() default "";

	/**
	 * The number of attempts before a job is discarded, from 1 to 1,000. Zero keeps that
	 * of the {@link #policy policy}, by default 20.
	 */
	int maxAttempts() default 0;

	/**
	 * The time of one attempt, such as {@code 30s} or {@code PT5M}, of up to a day. After
	 * it, the handler's thread is interrupted. Empty keeps that of the {@link #policy
	 * policy}, by default 60 seconds.
	 */
	String timeout() default "";

	/**
	 * Runs the jobs of each key one at a time and in order, as in
	 * {@code inOrder = OnFailure.PARK}. Give one value, which says what happens when a
	 * job fails for good. Empty keeps the order of the {@link #policy policy}, by default
	 * none. See {@link Policy#inOrder Policy.inOrder}.
	 */
	Policy.OnFailure[] inOrder() default {};

	/**
	 * The version of the declaration. Raise it with each change to these attributes or to
	 * a workflow's steps, so that older code cannot undo the change. Zero keeps that of
	 * the {@link #policy policy}, by default 1.
	 */
	int version() default 0;

	/**
	 * The name of a {@link Policy} bean, for further options such as the backoff or a
	 * rate. The other attributes override it. The default is {@link Policy#defaults}.
	 */
	String policy() default "";

}
