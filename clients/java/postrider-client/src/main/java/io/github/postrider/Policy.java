package io.github.postrider;

import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Collectors;

/** How the jobs of a kind or subscription run. Each option returns a copy. */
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

	/** Returns 20 attempts of 60 seconds, with a backoff from 2 seconds to 6 hours. */
	public static Policy defaults() {
		return DEFAULTS;
	}

	/** Sets the queue, whose jobs share a worker's concurrency. */
	public Policy queue(String name) {
		return new Policy(declaration, policy, lanes, name, completesInTransaction);
	}

	public Policy maxAttempts(int attempts) {
		return with("max_attempts", Limits.attempts(attempts));
	}

	/** Sets the time of one attempt, up to a day. */
	public Policy timeout(Duration timeout) {
		return with("timeout_ms", Limits.timeout(timeout));
	}

	public Policy priority(Priority priority) {
		return with("priority", priority);
	}

	/** Sets the delays between attempts. The last repeats. */
	public Policy backoff(Duration... delays) {
		return with("backoff",
				Arrays.stream(delays).map((delay) -> span("backoff", delay)).collect(Collectors.joining(",")));
	}

	/** Doubles the delay after each attempt. */
	public Policy exponentialBackoff(Duration first, Duration longest) {
		return with("backoff", span("first", first) + ".." + span("longest", longest));
	}

	/** Runs the jobs of each key in order, one at a time. */
	public Policy inOrder(OnFailure onFailure) {
		return withLanes("in_order", onFailure);
	}

	/** Groups the jobs into lanes, each with its own limits. */
	public Policy lanes(Lanes by) {
		return withLanes("by", by);
	}

	/** Limits the running jobs of each lane, across all workers. */
	public Policy runningMax(int jobs) {
		return withLanes("running_max", Limits.between("runningMax", jobs, 1, 1000));
	}

	/** Limits the jobs of each lane in a period, across all workers. */
	public Policy rate(int jobs, Duration per) {
		return withLanes("rate", jobs + "/" + span("per", per));
	}

	/** Records an event of this type when a job is discarded. */
	public Policy discardEvent(String type) {
		return withDeclaration("discard_event", type);
	}

	/** Records an event of this type when a job is cancelled, with its finished steps. */
	public Policy cancelEvent(String type) {
		return withDeclaration("cancel_event", type);
	}

	/** Sets the declaration's version. A lower one never overwrites a higher one. */
	public Policy version(int version) {
		return withDeclaration("version", version);
	}

	/**
	 * Says that the handler calls {@link Attempt#complete}, so that batched deliveries
	 * get a row each beforehand.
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

	/** What follows when an ordered job fails for good. */
	public enum OnFailure {

		/** It is retried at the longest backoff, and its key waits. */
		BLOCK,
		/** It is discarded, and its key waits until an operator releases it. */
		PARK,
		/** It is discarded, and its key goes on. */
		SKIP

	}

	/** What the jobs of a lane have in common. */
	public enum Lanes {

		KEY, TENANT, SUBSCRIPTION

	}

}
