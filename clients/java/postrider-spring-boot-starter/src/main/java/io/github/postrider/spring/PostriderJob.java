package io.github.postrider.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import io.github.postrider.Policy;

/**
 * Makes a method of a singleton bean the handler of a job kind, and declares that kind at
 * startup. The method takes the arguments, a {@link io.github.postrider.Job}, or nothing.
 * Its result is the job's output. {@link io.github.postrider.Handler} lists what
 * exceptions do.
 *
 * <pre>
 * &#064;PostriderJob(value = "mail.receipt", maxAttempts = 5, timeout = "30s")
 * void sendReceipt(Job&lt;Receipt&gt; job) {
 *     mailer.send(job.arguments(), job.idempotencyKey());
 * }
 * </pre>
 * <p>
 * With {@code @Transactional}, the method's writes commit with the job's completion, so
 * they happen exactly once. Every exception rolls them back, also a checked one. Such a
 * method cannot use steps; in a workflow, leave that annotation out and write in
 * {@link io.github.postrider.Message#stepInTransaction Message.stepInTransaction}.
 * <p>
 * Text attributes may have property placeholders. The application does not start if an
 * attribute is invalid, or if the method is asynchronous.
 */
@Target({ ElementType.METHOD, ElementType.ANNOTATION_TYPE })
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface PostriderJob {

	/**
	 * The job kind, such as {@code mail.receipt}. No other job or listener may have the
	 * name. To change it, also set {@link #formerName}.
	 */
	String value();

	/**
	 * The name that the kind had before, by default none. It is renamed at startup, and
	 * keeps its jobs.
	 */
	String formerName() default "";

	/**
	 * Makes this a periodic job: each tick enqueues one job without arguments, however
	 * many instances run. The expression is that of {@code @Scheduled}, such as
	 * {@code 0 30 2 * * *}, or has five fields. By default there is none.
	 * <p>
	 * If both day fields are restricted, both must match under {@code postrider.strict};
	 * otherwise either may. The value {@code -} pauses a stored periodic job, once no
	 * running instance declares it.
	 */
	String cron() default "";

	/**
	 * The zone in which {@link #cron} is read: an IANA name, or an offset of whole hours
	 * such as {@code GMT+8}. Unlike that of {@code @Scheduled}, the default is UTC. The
	 * log warns of that if the ticks would differ in the JVM's zone.
	 */
	String zone() default "";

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
