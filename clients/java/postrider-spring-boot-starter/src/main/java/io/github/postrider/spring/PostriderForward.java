package io.github.postrider.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Sends an external {@link RecordedEvent} to a sink, such as a topic of Kafka. Classes
 * with the same name here share one subscription, and so their order. On a supertype, it
 * holds for all events below.
 * <p>
 * Text attributes may have property placeholders, and the properties under
 * {@code postrider.forwards[NAME]} override them.
 */
@Target({ ElementType.TYPE, ElementType.ANNOTATION_TYPE })
@Retention(RetentionPolicy.RUNTIME)
@Repeatable(PostriderForward.List.class)
@Documented
public @interface PostriderForward {

	/** The subscription's name. To change it, also set {@link #formerName}. */
	String value();

	/** The name that it had before. It is renamed at startup, and keeps its jobs. */
	String formerName() default "";

	/** The kind of sink. */
	String sink() default "kafka";

	/** The sink's settings, each as {@code name=value}, such as {@code topic=orders}. */
	String[] settings() default {};

	/** Keeps the events of each key in order, and still sends many at once. */
	boolean pipelined() default false;

	/** A JSON path that events must pass, such as {@code $.data.amount > 100}. */
	String filter() default "";

	/** Where a new subscription starts: {@code beginning}, an age or a time. */
	String backfill() default "";

	/**
	 * The version of the declaration. Raise it with a change, so that older code cannot
	 * undo that.
	 */
	int version() default 0;

	/** The name of a {@link io.github.postrider.Policy} bean with further options. */
	String policy() default "";

	/** Holds the annotations of a class that has several. */
	@Target({ ElementType.TYPE, ElementType.ANNOTATION_TYPE })
	@Retention(RetentionPolicy.RUNTIME)
	@Documented
	@interface List {

		PostriderForward[] value();

	}

}
