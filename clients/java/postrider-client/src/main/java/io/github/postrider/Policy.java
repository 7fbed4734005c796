package io.github.postrider;

import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * How the jobs of a kind or subscription run: their queue, attempts, timeout, backoff,
 * order and limits. It is immutable: each option returns a copy.
 *
 * <pre>{@code
 * JobKind.of("mail.receipt", Order.class)
 *     .policy(Policy.defaults().queue("mail").maxAttempts(5).timeout(Duration.ofSeconds(30)));
 * }</pre>
 * <p>
 * A worker stores the policy when it starts, and the stored values apply to all workers.
 * So raise the {@link #version version} with each change. A limit that an option does not
 * check itself fails that start, with a {@link PostriderException} of the kind
 * {@link PostriderException.Kind#ENGINE ENGINE}.
 */
public final class Policy {

	private static final Policy DEFAULTS = new Policy(JsonObject.EMPTY, JsonObject.EMPTY, JsonObject.EMPTY, "default",
			false);

	private final JsonObject declaration;

	private final JsonObject policy;

	private final JsonObject lanes;

	final String queue;

	final boolean completesInTransaction;

	private Policy(JsonObject declaration, JsonObject policy, JsonObject lanes, String queue,
			boolean completesInTransaction) {
		this.declaration = declaration;
		this.policy = policy;
		this.lanes = lanes;
		this.queue = queue;
		this.completesInTransaction = completesInTransaction;
	}

	/**
	 * Returns the policy to begin with: the queue {@code default}, normal priority, 20
	 * attempts of 60 seconds, and a backoff that doubles from 2 seconds to 6 hours. Jobs
	 * run side by side, in no fixed order.
	 */
	public static Policy defaults() {
		return DEFAULTS;
	}

	/**
	 * Sets the queue, by default {@code default}. The jobs of a queue share its
	 * {@linkplain Worker.Builder#concurrency concurrency} in each worker. Give slow jobs
	 * a queue of their own, so that they do not delay others.
	 */
	public Policy queue(String name) {
		return new Policy(declaration, policy, lanes, name, completesInTransaction);
	}

	/**
	 * Sets how many attempts a job gets before it is discarded, by default 20. A run that
	 * stores a new step gives the job all its attempts again.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} unless the number is from 1 to 1,000
	 */
	public Policy maxAttempts(int attempts) {
		return with("max_attempts", Limits.attempts(attempts));
	}

	/**
	 * Sets the time of one attempt, by default 60 seconds. After it, the handler's thread
	 * is interrupted. The attempt fails if the handler then throws, and succeeds if it
	 * returns. Each step that the handler stores begins the time anew.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} unless the timeout is from a millisecond to a day
	 */
	public Policy timeout(Duration timeout) {
		return with("timeout_ms", Limits.timeout(timeout));
	}

	/**
	 * Sets the priority of the jobs within their queue, by default
	 * {@link Priority#NORMAL}. {@link NewJob#priority NewJob.priority} overrides it for
	 * one job.
	 */
	public Policy priority(Priority priority) {
		return with("priority", priority);
	}

	/**
	 * Lists the delays after the first, second and further failed attempts. The last one
	 * repeats. Each varies by up to a tenth. This replaces {@link #exponentialBackoff
	 * exponentialBackoff}, and the default, which doubles from 2 seconds to 6 hours.
	 * @param delays 1 to 100 delays, each from a millisecond to 30 days
	 */
	public Policy backoff(Duration... delays) {
		return with("backoff",
				Arrays.stream(delays).map((delay) -> span("backoff", delay)).collect(Collectors.joining(",")));
	}

	/**
	 * Doubles the delay after each failed attempt. Each delay varies by up to a tenth.
	 * This replaces {@link #backoff backoff}.
	 * @param first the delay after the first failure: at least a millisecond, by default
	 * 2 seconds
	 * @param longest where the doubling ends: from {@code first} to 30 days, by default 6
	 * hours
	 */
	public Policy exponentialBackoff(Duration first, Duration longest) {
		return with("backoff", span("first", first) + ".." + span("longest", longest));
	}

	/**
	 * Runs the jobs of each tenant and key one at a time and in order, across all
	 * workers. Different keys do not delay each other. By default there is no order.
	 *
	 * <pre>{@code
	 * Subscription.of("ledger", MOVED).policy(Policy.defaults().inOrder(Policy.OnFailure.PARK));
	 * }</pre>
	 * <p>
	 * A job that awaits a retry, sleeps or has a delay blocks the later jobs of its key.
	 * Jobs without a key share one lane. Events are in the order of their commits if
	 * their writers lock a common row first, or call {@link Postrider#lockKey
	 * Postrider.lockKey}.
	 * <p>
	 * Order implies {@link Lanes#KEY} and a {@link #runningMax runningMax} of 1, and
	 * allows no other values.
	 * @param onFailure what becomes of a job that fails for good, and of its key
	 */
	public Policy inOrder(OnFailure onFailure) {
		return withLanes("in_order", onFailure);
	}

	/**
	 * Divides the jobs into lanes, each with its own {@link #runningMax runningMax} and
	 * {@link #rate rate}. By default there are no lanes. The lane that has waited longest
	 * goes next, so one tenant's backlog barely delays another tenant. This runs five
	 * jobs of each tenant at once:
	 *
	 * <pre>{@code
	 * Policy.defaults().lanes(Policy.Lanes.TENANT).runningMax(5)
	 * }</pre>
	 */
	public Policy lanes(Lanes by) {
		return withLanes("by", by);
	}

	/**
	 * Limits the running jobs of each lane, across all workers. It needs {@link #lanes
	 * lanes}, and is by default 1.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
	 * INVALID} unless the number is from 1 to 1,000
	 */
	public Policy runningMax(int jobs) {
		return withLanes("running_max", Limits.between("runningMax", jobs, 1, 1000));
	}

	/**
	 * Limits how many jobs of each lane start in a period, across all workers. Without
	 * {@link #lanes lanes}, it limits all jobs together. By default there is no limit.
	 * For example, 100 a second allows a burst of 100 starts, which is refilled over one
	 * second.
	 * @param jobs from 1 to 1,000,000
	 * @param per from a millisecond to a day
	 */
	public Policy rate(int jobs, Duration per) {
		return withLanes("rate", jobs + "/" + span("per", per));
	}

	/**
	 * Records an event of this type in the transaction that discards a job, so that a
	 * subscriber can compensate. By default there is none. The event has the job's
	 * tenant, key and payload. Its headers are {@code postrider-discarded-job},
	 * {@code postrider-discarded-from}, {@code postrider-reason}, {@code postrider-error}
	 * and those that name its steps, as for {@link #cancelEvent}.
	 */
	public Policy discardEvent(String type) {
		return withDeclaration("discard_event", type);
	}

	/**
	 * Records an event of this type when a cancelled job has ended, so that a subscriber
	 * can undo its steps. By default there is none. The event has the job's tenant, key
	 * and payload. Its headers are {@code postrider-cancelled-job},
	 * {@code postrider-cancelled-from}, {@code postrider-reason} and
	 * {@code postrider-finished-steps}, a JSON array of names.
	 * {@code postrider-unfinished-steps} has those that failed or were interrupted.
	 */
	public Policy cancelEvent(String type) {
		return withDeclaration("cancel_event", type);
	}

	/**
	 * Sets the version of the declaration, by default 1. A lower version never overwrites
	 * a higher one, so a worker with older code cannot undo a change. Also raise it with
	 * each change to a workflow's steps. Once this workflow version has continued a job,
	 * workers with a lower version do not run that job. See {@link Message#firstVersion}.
	 */
	public Policy version(int version) {
		return withDeclaration("version", version);
	}

	/**
	 * Says that the handler calls {@link Attempt#complete Attempt.complete} or
	 * {@link Attempt#completeInTransaction Attempt.completeInTransaction}. It is off by
	 * default. Deliveries that are stored in a {@linkplain Subscription#batch batch} then
	 * get a row each before their transactions begin. Otherwise those transactions
	 * compete for one row, and can deadlock.
	 */
	public Policy completesInTransaction() {
		return new Policy(declaration, policy, lanes, queue, true);
	}

	JsonObject declare(String name) {
		return declaration.with("name", name).with("policy", policy.with("queue", queue).with("lanes", lanes));
	}

	private Policy with(String name, Object value) {
		return new Policy(declaration, policy.with(name, value), lanes, queue, completesInTransaction);
	}

	private Policy withLanes(String name, Object value) {
		return new Policy(declaration, policy, lanes.with(name, value), queue, completesInTransaction);
	}

	private Policy withDeclaration(String name, Object value) {
		return new Policy(declaration.with(name, value), policy, lanes, queue, completesInTransaction);
	}

	private static String span(String field, Duration value) {
		return Limits.delay(field, value) + "ms";
	}

	/**
	 * What happens when an ordered job has used up its attempts, or fails permanently.
	 */
	public enum OnFailure {

		/**
		 * The job is retried at the longest backoff. Its key waits until it succeeds or
		 * is cancelled.
		 */
		BLOCK,
		/**
		 * The job is discarded. Its key waits until an operator runs
		 * {@code postrider keys release}, or retries the job.
		 */
		PARK,
		/** The job is discarded, and the next job of its key runs. */
		SKIP

	}

	/** What the jobs of a lane have in common. */
	public enum Lanes {

		/** Each key of a tenant has a lane. */
		KEY,

		/** Each tenant has a lane. */
		TENANT,

		/** All jobs of the subscription or kind share one lane. */
		SUBSCRIPTION

	}

}
