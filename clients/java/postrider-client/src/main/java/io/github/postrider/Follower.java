package io.github.postrider;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * The open requests of all who wait for jobs, and the one engine that answers them. That
 * starts with the first request, and again if it dies. No request has a thread.
 */
final class Follower {

	/**
	 * How long after a request's timeout the engine counts as hung. Its last check of a
	 * database that hangs can take ten seconds.
	 */
	private static final Duration BACKSTOP = Duration.ofSeconds(15);

	/** A request that kills each engine must not start them for ever. */
	private static final int SENDS_MAX = 3;

	private static final JsonFields UNANSWERED = new JsonFields("{\"result\":\"timed_out\"}");

	private final Program program;

	private final Map<Long, Request> open = new HashMap<>();

	private @Nullable FollowerProcess engine;

	private boolean isStarting;

	private long lastCall;

	Follower(Program program) {
		this.program = program;
	}

	/**
	 * Returns the engine's reply. Cancel it to give up. It completes on a thread that all
	 * requests share, so no code of the application may depend on it directly.
	 */
	CompletableFuture<JsonFields> ask(JsonObject line, long timeoutMillis) {
		Request request;
		boolean mustStart;
		synchronized (this) {
			request = new Request(++lastCall, line, timeoutMillis);
			open.put(request.call, request);
			if (engine != null) {
				request.sendTo(engine);
			}
			mustStart = claimStart();
		}

		var _ = request.reply.completeOnTimeout(UNANSWERED, timeoutMillis + BACKSTOP.toMillis(), TimeUnit.MILLISECONDS)
			.whenComplete((reply, _) -> withdraw(request, UNANSWERED.equals(reply)));

		// The proof of the database needs a connection, and the caller's transaction may
		// hold the only one.
		if (mustStart) {
			start();
		}
		return request.reply;
	}

	/** Ends the engine and the open requests. A later request starts another. */
	void close() {
		List<Request> ended;
		synchronized (this) {
			ended = removeSent(0);
			dismiss();
		}
		fail(ended, new PostriderException(Kind.ENGINE, "Postrider was closed during the wait; the job goes on"));
	}

	private void dismiss() {
		if (engine != null) {
			engine.kill();
			engine = null;
		}
	}

	private synchronized boolean claimStart() {
		boolean mustStart = engine == null && !isStarting && !open.isEmpty();
		isStarting |= mustStart;
		return mustStart;
	}

	/** Runs without the lock, because the application's data source may be slow. */
	private void start() {
		try {
			FollowerProcess started = new FollowerProcess(program);
			adopt(started);
		}
		catch (RuntimeException | OutOfMemoryError error) {
			List<Request> ended;
			synchronized (this) {
				isStarting = false;
				ended = removeSent(0);
			}
			fail(ended, (error instanceof PostriderException own) ? own
					: new PostriderException(Kind.ENGINE, "the engine cannot start: " + error, error));
		}
	}

	private synchronized void adopt(FollowerProcess started) {
		started.serve(this::take, (end) -> replace(started, end));
		isStarting = false;

		// Everybody has given up meanwhile, perhaps through `close`.
		if (open.isEmpty()) {
			started.kill();
			return;
		}

		engine = started;
		open.values().forEach((request) -> request.sendTo(started));
	}

	private void take(JsonFields reply) {
		Request request;
		synchronized (this) {
			request = open.remove(reply.number("call"));

			// The proof of its database may be from before a restart of PostgreSQL, and
			// only a new engine gets a new one.
			if (open.isEmpty() && "configuration".equals(reply.textOrNull("code"))) {
				dismiss();
			}
		}
		if (request != null) {
			request.reply.complete(reply);
		}
	}

	/** Ends a request, unless the engine has. */
	private synchronized void withdraw(Request request, boolean isOverdue) {
		if (open.remove(request.call) == null || engine == null) {
			return;
		}

		if (isOverdue) {
			engine.kill();
		}
		else {
			engine.send(JsonObject.line("forget").with("call", request.call));
		}
	}

	private void replace(FollowerProcess ended, FollowerProcess.End end) {
		List<Request> hopeless;
		boolean mustStart;
		synchronized (this) {
			if (!ended.equals(engine)) {
				return;
			}
			engine = null;
			hopeless = removeSent(end.isFatal() ? 0 : SENDS_MAX);
			mustStart = claimStart();
		}

		fail(hopeless, end.error());
		if (mustStart) {
			start();
		}
	}

	/** Removes the requests that were sent at least this often. */
	private List<Request> removeSent(int times) {
		List<Request> removed = open.values().stream().filter((request) -> request.sends >= times).toList();
		removed.forEach((request) -> open.remove(request.call));
		return removed;
	}

	private static void fail(List<Request> requests, PostriderException error) {
		requests.forEach((request) -> request.reply.completeExceptionally(error));
	}

	private static final class Request {

		final long call;

		final CompletableFuture<JsonFields> reply = new CompletableFuture<>();

		private final JsonObject line;

		private final long deadlineNanos;

		int sends;

		Request(long call, JsonObject line, long timeoutMillis) {
			this.call = call;
			this.line = line.with("call", call);
			this.deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
		}

		void sendTo(FollowerProcess engine) {
			sends++;
			engine.send(line.with("timeout_ms",
					Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime()))));
		}

	}

}
