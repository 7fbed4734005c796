package io.github.postrider.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import io.github.postrider.Policy;

/**
 * Makes a method the handler of a subscription. Its one parameter is the payload or a
 * {@code Delivery}; a {@code List} of payloads or a {@code Batch} makes it a batch
 * handler.
 * <p>
 * With {@code @Transactional}, its writes commit with the delivery's completion, and any
 * exception rolls them back. Text attributes may have property placeholders.
 */
@Target({ ElementType.METHOD, ElementType.ANNOTATION_TYPE })
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface PostriderListener {

	/** The subscription's name. To change it, also set {@link #formerName}. */
	String value();

	/** The name that it had before. It is renamed at startup, and keeps its jobs. */
	String formerName() default "";

	/**
	 * Event types or globs, by default the type of the {@link RecordedEvent} that the
	 * method takes, or those of its subclasses. Events that are no objects of the
	 * parameter are passed over.
	 */
	String[] types() default {};

	/** A JSON path that events must pass, such as {@code $.data.amount > 100}. */
	String filter() default "";

	/** Where a new subscription starts: {@code beginning}, an age or a time. */
	String backfill() default "";

	/** How many deliveries share a row, and a call of a batch handler. */
	int batch() default 0;

	/**
	 * Claims several events of a key at once, and still delivers them in order. Implies
	 * {@code inOrder = BLOCK} and {@code batch = 500}, unless others are set.
	 */
	boolean pipelined() default false;

	/** The queue, whose jobs share a limit of concurrency. */
	String queue() default "";

	/** The number of attempts before a job is discarded. Zero keeps the default. */
	int maxAttempts() default 0;

	/** The timeout of an attempt, such as {@code 30s}. */
	String timeout() default "";

	/** Runs the jobs of each key in order. The one value says what follows a failure. */
	Policy.OnFailure[] inOrder() default {};

	/**
	 * The version of the declaration. Raise it with a change, so that older code cannot
	 * undo that.
	 */
	int version() default 0;

	/**
	 * The name of a {@link Policy} bean with further options. The other attributes
	 * override it.
	 */
	String policy() default "";

}
