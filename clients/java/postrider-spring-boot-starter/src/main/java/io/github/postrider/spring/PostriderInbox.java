package io.github.postrider.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a {@code @KafkaListener} or {@code @KafkaHandler} method apply each event once.
 * The method runs in a transaction with the inbox, and does not get the records that it
 * has applied before. An event's id is the header {@code ce_id} or {@code id}.
 */
@Target({ ElementType.METHOD, ElementType.ANNOTATION_TYPE })
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface PostriderInbox {

	/**
	 * The consumer's name. Listeners with one name apply each event once between them, so
	 * give each consumer group its own.
	 */
	String value();

	/** Whether each replay applies an event once more. */
	boolean replays() default false;

}
