package io.github.postrider;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one run to the engine, and their replies. The engine knows a request
 * only by its job's id, so the channel closes before the job's answer: a later request
 * could count for the next attempt.
 */
final class Channel {

	/** Shared by all jobs, so that a late reply matches no request of a later attempt. */
	private static final AtomicLong CALLS = new AtomicLong();

	/** While more than this is unsent, a log's entry goes without its value. */
	private static final long UNSENT_FOR_VALUES_MAX = 8_000_000;

	/** Beyond this, it is not even counted as dropped. */
	private static final long UNSENT_FOR_ENTRIES_MAX = 12_000_000;

	private final long jobId;

	private final LineWriter engine;

	private final Map<Long, CompletableFuture<JsonFields>> open = new HashMap<>();

	private @Nullable String closedBecause;

	private volatile boolean isSuspended;

	private volatile boolean isUsed;

	Channel(long jobId, LineWriter engine) {
		this.jobId = jobId;
		this.engine = engine;
	}

	static JsonObject request(String type, String step) {
		return JsonObject.line(type).with("name", Limits.text("name", step));
	}

	static boolean mustRun(JsonFields reply) {
		return reply.text("result").equals("run");
	}

	/** Makes a request that belongs to no call. */
	JsonFields ask(JsonObject request) {
		return checked(exchange(request));
	}

	/** Waits through an interruption, so that work that is done is still stored. */
	JsonFields exchange(JsonObject request) {
		CompletableFuture<JsonFields> waiter = new CompletableFuture<>();
		send(request, waiter);
		return waiter.join();
	}

	/** Throws what a reply says, unless the handler can go on. */
	static JsonFields checked(JsonFields reply) {
		return switch (reply.text("result")) {
			case "suspended" -> throw new Suspended();
			case "lost", "closed" -> throw new Interrupted(reply.text("error"), null);
			case "failed" -> throw refusal(reply);
			default -> reply;
		};
	}

	/** Sends a request that gets no reply. */
	synchronized void tell(JsonObject notice) {
		if (closedBecause == null) {
			engine.send(notice.with("id", jobId).toString());
		}
	}

	/**
	 * Sends an entry of the log. The engine counts one without a value as dropped.
	 * Returns false if the value was left out because the engine is behind.
	 */
	synchronized boolean log(JsonObject entry, @Nullable String json) {
		// The request `complete` makes the engine store the log first.
		isUsed = true;

		long unsent = engine.unsentCharacters();
		boolean hasRoom = unsent < UNSENT_FOR_VALUES_MAX;
		if (unsent < UNSENT_FOR_ENTRIES_MAX) {
			tell((json != null && hasRoom) ? entry.withJson("output", json) : entry);
		}
		return hasRoom;
	}

	private static RuntimeException refusal(JsonFields reply) {
		String error = reply.text("error");
		return reply.flag("permanent") ? new UnstorableException(error) : new PostriderException(Kind.STEP, error);
	}

	private synchronized void send(JsonObject request, CompletableFuture<JsonFields> waiter) {
		if (closedBecause != null) {
			throw new Interrupted(closedBecause, null);
		}

		long call = CALLS.incrementAndGet();
		open.put(call, waiter);
		isUsed = true;
		engine.send(request.with("id", jobId).with("call", call).toString());
	}

	synchronized void take(JsonFields reply) {
		CompletableFuture<JsonFields> waiter = open.remove(reply.number("call"));
		if (waiter == null) {
			return;
		}

		if (reply.text("result").equals("suspended")) {
			isSuspended = true;
		}
		waiter.complete(reply);
	}

	synchronized void close(String reason) {
		closedBecause = reason;
		for (CompletableFuture<JsonFields> waiter : open.values()) {
			waiter.complete(new JsonFields(JsonObject.EMPTY.with("result", "closed").with("error", reason).toString()));
		}
		open.clear();
	}

	boolean isUsed() {
		return isUsed;
	}

	boolean isSuspended() {
		return isSuspended;
	}

}
