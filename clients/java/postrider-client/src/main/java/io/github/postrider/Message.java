package io.github.postrider;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;

import org.jspecify.annotations.Nullable;

/**
 * What a {@link Job} and a {@link Delivery} have in common, including the calls that make
 * a handler a workflow. A workflow has named steps, whose results are stored. After a
 * failure or a wait, the handler runs again from its first line, and finished steps
 * return their stored results.
 *
 * <pre>{@code
 * handlers.job(FULFIL, job -> {
 *     String charge = job.step("charge", String.class,
 *             () -> payments.charge(job.stepIdempotencyKey("charge")));
 *     job.sleep("cooling-off", Duration.ofHours(1));
 *     try {
 *         job.step(Step.of("ship").maxAttempts(3), () -> {
 *             warehouse.ship(job.arguments());
 *             return null;
 *         });
 *     }
 *     catch (StepFailedException failure) {
 *         job.step("refund", () -> payments.refund(charge));
 *     }
 * });
 * }</pre>
 * <p>
 * These rules apply to steps, sleeps, waits, children and races:
 * <ul>
 * <li>Each needs a name of its own in the job, of up to 255 bytes. In a loop, use names
 * such as {@code ship:7}. A job with more than 1,000 of them is discarded.</li>
 * <li>Code outside steps runs on every run. Read inside a step whatever decides which way
 * the handler takes.</li>
 * <li>Sleeps, waits and children end the run by throwing {@link Suspended}. Keep them out
 * of steps and out of open transactions.</li>
 * <li>Any thread may make these calls, so they can run side by side. The job is suspended
 * once only waits are left.</li>
 * <li>They throw {@link Interrupted} if the handler should stop.</li>
 * <li>They throw a {@link PostriderException} of the kind
 * {@link PostriderException.Kind#STEP STEP} if they are misused: with a name that this
 * run has used, after {@link #complete complete}, or in a delivery of a {@link Batch}.
 * The same holds if the database refuses them, as it does a wait for an undeclared type,
 * or a unique child.</li>
 * </ul>
 */
public interface Message extends Attempt {

	/**
	 * Returns the id of the job, as for {@code postrider jobs show}. A delivery's id is
	 * not that of its event.
	 */
	long id();

	/**
	 * Returns the number of this attempt, from 1. It can exceed {@link Policy#maxAttempts
	 * Policy.maxAttempts}, because a run that stores a new step gives the job a full set
	 * of attempts again.
	 */
	int attempt();

	/**
	 * Returns whether a failure of this attempt discards the job. Storing a new step
	 * normally gives the job a full set of attempts again. After this method has returned
	 * true, it does not, because the handler may already have undone its work.
	 * <p>
	 * The process can die in the last attempt. To compensate reliably, use
	 * {@link Policy#discardEvent Policy.discardEvent} or {@link Step#maxAttempts
	 * Step.maxAttempts}.
	 */
	boolean isLastAttempt();

	/** Returns the tenant, which is empty if there is none. */
	String tenant();

	/**
	 * Returns the key of the job or the ordering key of the event, or null for a job
	 * without a key.
	 */
	@Nullable String key();

	/**
	 * Returns a key by which another system, such as a payment provider, can recognize a
	 * repeated call. It is the same on every attempt and after an operator's retry, and
	 * no other job has it. Each subscription's delivery of an event has its own, and so
	 * has each replay.
	 */
	UUID idempotencyKey();

	/**
	 * Returns an idempotency key for one of the job's several effects. It is the UUID
	 * version 5 of the name, with {@link #idempotencyKey} as the namespace.
	 * @param name usually the name of the step that makes the call
	 */
	UUID stepIdempotencyKey(String name);

	/**
	 * Returns the {@linkplain Policy#version version} of the kind or subscription that
	 * began this job's steps. Use it to add a step before others, without changing the
	 * way of jobs that have already begun:
	 *
	 * <pre>{@code
	 * if (job.firstVersion() >= 2) {
	 *     job.step("check fraud", () -> fraud.check(job.arguments()));
	 * }
	 * }</pre>
	 */
	default int firstVersion() {
		return 1;
	}

	/**
	 * Says that the step, sleep, wait, child or race {@code name} was called
	 * {@code former} in earlier code. It keeps its result, its deadline and its
	 * idempotency key. Call this before the step and before {@link #stepIdempotencyKey
	 * stepIdempotencyKey}, and raise the {@linkplain Policy#version version}. The run
	 * cannot use the former name again.
	 */
	default void renameStep(String former, String name) {
		// A test's own implementation has stored no steps.
	}

	/**
	 * Says that the code does not have a step that earlier runs may have stored. An open
	 * wait of that name ends, and its children are cancelled. Also call it if you roll
	 * back the transaction of a {@link Step#on Step.on} on purpose and go on; the next
	 * run then repeats that step.
	 */
	default void dropStep(String name) {
		// A test's own implementation has stored no steps.
	}

	/**
	 * Like {@link #complete(Connection)}, and stores an output with the job. See
	 * {@link OutputHandler} for its limits. Another value that the handler returns
	 * afterwards comes too late, and is dropped with a warning.
	 */
	void complete(Connection connection, @Nullable Object output) throws SQLException;

	/**
	 * Runs a step without a result, unless an earlier run has finished it. See
	 * {@link #step(String, Class, Callable)}.
	 */
	default void step(String name, Action work) throws Exception {
		step(Step.of(name), () -> {
			work.run();
			return null;
		});
	}

	/**
	 * Runs a step and stores its result, unless an earlier run has done so. Every run,
	 * the first too, gets the result as it is read from the stored JSON.
	 * <p>
	 * The work runs <b>at least once</b>, so give other systems the
	 * {@linkplain #stepIdempotencyKey step's idempotency key}.
	 * @param name the step's name, unique in this job
	 * @param result the class as which the result is read. Its JSON may have 256 KiB by
	 * default
	 * @throws DiscardException if the result cannot be stored, or cannot be read back as
	 * its class. That discards the job
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the result of an earlier run does not fit the class
	 * @throws Exception whatever the work throws. That failure is not stored, so the next
	 * run repeats the step
	 */
	default <T> T step(String name, Class<T> result, Callable<T> work) throws Exception {
		return step(Step.of(name, result), work);
	}

	/**
	 * Like {@link #step(String, Class, Callable)}, with the options of a {@link Step}:
	 * attempts, a timeout, your transaction, or a result of a generic type.
	 * @throws StepFailedException if the step has attempts of its own, and has failed for
	 * good in this or an earlier run
	 * @throws Suspended if such a step has failed and will be tried again
	 */
	<T extends @Nullable Object> T step(Step<T> step, Callable<T> work) throws Exception;

	/**
	 * Runs a step in a new transaction, which also stores its result. So the step's
	 * writes happen <b>exactly once</b>. Otherwise it is like
	 * {@link #step(Step, Callable)}.
	 *
	 * <pre>{@code
	 * long invoice = job.stepInTransaction(Step.of("invoice", Long.class),
	 *         db -> invoices.insert(db, job.arguments()));
	 * }</pre>
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the worker has no {@link Worker.Builder#transactions transactions};
	 * {@link PostriderException.Kind#STEP STEP} if the step has {@link Step#on Step.on};
	 * {@link PostriderException.Kind#STALE STALE} ({@code PR005}) if the lease was lost
	 */
	<T extends @Nullable Object> T stepInTransaction(Step<T> step, Transactions.Work<T> work) throws Exception;

	/**
	 * Suspends the job for a time. Meanwhile it uses no thread or slot, and it uses no
	 * attempt. The first call sets the deadline, and the call returns in the first run
	 * after that. To sleep until a date, pass the time that is left.
	 * @param duration up to 365 days. A negative one counts as zero
	 * @throws Suspended while the deadline has not passed
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the duration is too long
	 */
	void sleep(String name, Duration duration);

	/**
	 * Suspends the job until an event comes that the {@link Wait} describes. Returns the
	 * oldest such event, or null after the wait's timeout. An event that was recorded
	 * before the wait began counts too. Each event counts once for a job, so waits in a
	 * loop get one event after another.
	 *
	 * <pre>{@code
	 * Event<Payment> paid = job.waitForEvent("paid", Wait.of(PAID, "order:42", Duration.ofDays(7)));
	 * if (paid == null) {
	 *     job.step("remind", () -> mailer.remind(job.arguments()));
	 * }
	 * }</pre>
	 * @throws Suspended while there is no such event
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} if the event's payload does not fit its class. The wait keeps that event,
	 * so every attempt fails until you correct the code, or retry the job with
	 * {@code --from-step NAME --pass-over-event}
	 */
	<T> @Nullable Event<T> waitForEvent(String name, Wait<T> wait);

	/**
	 * Suspends the job until a condition is met. The check runs at once, after each event
	 * that the {@link Wait} describes, and once more after the timeout. Its first value
	 * other than null and false is stored and returned. If there is none by the timeout,
	 * the result is null.
	 *
	 * <pre>{@code
	 * Boolean isPaid = job.waitUntil("paid", Wait.of(CHANGED, "invoice:7", Duration.ofDays(7)),
	 *         Boolean.class, () -> invoices.isPaid(7));
	 * }</pre>
	 * @param result the class as which the stored value is read
	 * @param check reads the current state. So that it misses no change, it must read the
	 * primary database, in a transaction that begins inside the check
	 * @throws Suspended while the condition is not met
	 * @throws Exception whatever the check throws
	 */
	<T> @Nullable T waitUntil(String name, Wait<?> wait, Class<T> result, Callable<@Nullable T> check) throws Exception;

	/**
	 * Starts a child job exactly once, and suspends this job until the child has ended.
	 * Returns the child's output, or null if it has none.
	 *
	 * <pre>{@code
	 * Quote quote = job.call("quote", ASK_CARRIER.job(parcel), Quote.class);
	 * }</pre>
	 * <p>
	 * A child has its parent's tenant, and is cancelled with its parent. It cannot be
	 * unique or join a group. Every run must ask for the same child, so keep the current
	 * time and random values out of its arguments.
	 * @param output the class as which to read what the child's {@link OutputHandler}
	 * returns
	 * @throws ChildFailedException if the child was discarded or cancelled
	 * @throws Suspended while the child has not ended
	 */
	default <T> @Nullable T call(String name, NewJob child, Class<T> output) {
		return call(ChildStep.of(name, output), child);
	}

	/**
	 * Like {@link #call(String, NewJob, Class)}, for a detached child or an output of a
	 * generic type.
	 */
	default <T> @Nullable T call(ChildStep<T> step, NewJob child) {
		return map(step, List.of(child)).outputs().getFirst();
	}

	/**
	 * Starts children that run side by side, and suspends this job until all have ended.
	 * A child's failure is one of the results, and is not thrown. The rules of
	 * {@link #call(String, NewJob, Class)} apply to each child.
	 *
	 * <pre>{@code
	 * List<NewJob> resizes = photos.stream().map(RESIZE::job).toList();
	 * for (Children.Result<Thumbnail> each : job.map("resize", resizes, Thumbnail.class)) {
	 *     if (each.failure() == null) {
	 *         thumbnails.add(each.output());
	 *     }
	 * }
	 * }</pre>
	 * @param children up to 100,000 jobs, with 64 MiB of arguments and options in all.
	 * More discard this job
	 * @throws Suspended while a child has not ended
	 */
	default <T> Children<T> map(String name, List<NewJob> children, Class<T> output) {
		return map(ChildStep.of(name, output), children);
	}

	/**
	 * Like {@link #map(String, List, Class)}, for detached children or outputs of a
	 * generic type.
	 */
	<T> Children<T> map(ChildStep<T> step, List<NewJob> children);

	/**
	 * Runs branches side by side, and returns the name and value of the first that ends.
	 * A branch may use steps, sleeps, waits, children and races.
	 *
	 * <pre>{@code
	 * Winner<Quote> price = job.race("price", Map.of(
	 *         "quoted", () -> job.call("quote", ASK_CARRIER.job(parcel), Quote.class),
	 *         "late", () -> {
	 *             job.sleep("patience", Duration.ofMinutes(10));
	 *             return LIST_PRICE;
	 *         }));
	 * }</pre>
	 * <p>
	 * The winner's name is stored, and later runs call only that branch. The other
	 * branches are interrupted, their waits end, and their children are cancelled unless
	 * they are detached.
	 * <p>
	 * Each branch runs on a new thread, which has none of the handler's thread-local
	 * values. A branch must make its calls on that thread, and needs a connection of its
	 * own. In a test's own implementation, the map's first branch wins by default. The
	 * order of {@code Map.of} varies, so pass a {@code LinkedHashMap} to rely on that.
	 * @param branches 1 to 100 functions by their names
	 * @throws Suspended while all branches wait
	 * @throws Exception whatever the first branch to end throws. That branch is stored as
	 * the winner only if its step or child has failed for good; otherwise the next run
	 * races again
	 */
	default <T extends @Nullable Object> Winner<T> race(String name, Map<String, Callable<T>> branches)
			throws Exception {
		Map.Entry<String, Callable<T>> first = branches.entrySet().iterator().next();
		return new Winner<>(first.getKey(), first.getValue().call());
	}

	/**
	 * Stores a value for {@link Postrider#jobStatus Postrider.jobStatus} and for
	 * operators, in place of the last one. The call waits for the engine, so do not make
	 * it for each item of a large loop.
	 * @param progress a value of up to 1 KiB of JSON, such as {@code Map.of("done", 40)}
	 * @throws PostriderException of the kind {@link PostriderException.Kind#STEP STEP} if
	 * the value is larger, after {@link #complete complete}, or in a delivery of a batch
	 */
	void reportProgress(Object progress);

	/**
	 * Appends a value to the job's log, which {@link JobHandle#follow()} reads. It never
	 * blocks or throws. A retry appends to the same log. What a workflow logs on its way
	 * to a stored step is left out, because the log already has it.
	 * <p>
	 * A log takes 10,000 entries and by default 1 MiB, and one entry may have a quarter
	 * of that. A value that exceeds a limit, or cannot be written as JSON, is
	 * {@linkplain LogEntry#dropped counted as dropped}. Only operators can read the log
	 * of a delivery, and a delivery in a batch has none, so there it warns once.
	 */
	default void log(@Nullable Object value) {
		// A test's own implementation has no log.
	}

}
