package io.github.postrider.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks an application event that is recorded in the transaction that publishes it. The
 * object becomes the JSON payload, and Spring's own listeners still get it.
 * <p>
 * The subject, key and tenant are SpEL templates over the object, such as
 * <code>order:#{id}</code>.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface RecordedEvent {

	/** The event type, such as {@code order.placed}, which is declared at startup. */
	String type();

	/** What the event is about. */
	String subject();

	/** The ordering key, by default the subject. */
	String key() default "";

	/** The customer who owns the event, if any. */
	String tenant() default "";

	/** Whether brokers and webhooks may receive the event. */
	boolean external() default false;

	/** The type's description in the catalogue. */
	String description() default "";

	/** The version of the declaration. A lower version never overwrites a higher one. */
	int version() default 1;

}
