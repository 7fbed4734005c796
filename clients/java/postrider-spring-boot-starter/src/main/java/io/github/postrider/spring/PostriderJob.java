package io.github.postrider.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import io.github.postrider.Policy;

/**
 * Makes a method the handler of a job kind. It takes the arguments, a {@code Job} or
 * nothing, and its result is the job's output.
 * <p>
 * With {@code @Transactional}, its writes commit with the job's completion, and any
 * exception rolls them back. Text attributes may have property placeholders.
 */
@Target({ ElementType.METHOD, ElementType.ANNOTATION_TYPE })
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface PostriderJob {

	/** The job kind, such as {@code mail.receipt}. */
	String value();

	/** The name that it had before. It is renamed at startup, and keeps its jobs. */
	String formerName() default "";

	/**
	 * A schedule whose every tick enqueues one job, however many instances run. The value
	 * {@code -} pauses a stored schedule, once no running instance declares it.
	 */
	String cron() default "";

	/** The schedule's time zone. */
	String zone() default "UTC";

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
