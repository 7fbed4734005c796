package io.github.postrider;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * Runs the engine's jobs on a pool of threads, and answers each exactly once. The engine
 * limits how many it sends, and so the size of the pool.
 */
final class Dispatcher {

	private static final Map<String, String> REASONS = Map.of("timeout", "it timed out", "cancelled",
			"it was cancelled", "shutdown", "the worker is stopping", "lease_lost", "its lease was lost");

	private static final Duration WITHOUT_THREAD = Duration.ofSeconds(1);

	private final Setup setup;

	private final LineWriter engine;

	private final ExecutorService threads;

	private final Map<Long, Call> running = new ConcurrentHashMap<>();

	Dispatcher(Setup setup, LineWriter engine) {
		this.setup = setup;
		this.engine = engine;
		this.threads = Executors.newCachedThreadPool(setup.threadFactory());
	}

	/** Acts on a line about jobs, and ignores any other. */
	void take(JsonFields line) {
		switch (line.text("type")) {
			case "job", "delivery", "batch" -> begin(line);
			case "reply" -> ifRunning(line, (call) -> call.lease.channel.take(line));
			case "probe" -> ifRunning(line, (call) -> call.lease.flow.answerProbe(line.flag("linger")));
			case "warning" -> Failures.LOG.log(Level.WARNING, line.text("message"));
			case "backlog" -> report(Backlog.of(line));
			case "interrupt" -> ifRunning(line, (call) -> interrupt(call, line.text("reason")));
			default -> Failures.LOG.log(Level.DEBUG, "ignoring a line of the type " + line.text("type"));
		}
	}

	private void report(Backlog backlog) {
		for (Consumer<Backlog> listener : setup.backlogListeners()) {
			try {
				listener.accept(backlog);
			}
			catch (RuntimeException error) {
				Failures.LOG.log(Level.WARNING, "a listener of the backlog has failed", error);
			}
		}
	}

	private void ifRunning(JsonFields line, Consumer<Call> action) {
		Call call = running.get(line.number("id"));
		if (call != null) {
			action.accept(call);
		}
	}

	private void begin(JsonFields line) {
		Route<?> route = Objects.requireNonNull(setup.routes().get(RunningAttempt.nameIn(line)), "handler");
		Lease lease = new Lease(line, setup.postrider(), setup.transactions(), engine);
		if (line.flag("read_only")) {
			read(() -> engine.send(Reading.answer(line, lease, route)));
			return;
		}

		Call call = new Call(line, lease, setup.observer(), setup.interceptors());
		running.put(lease.id, call);

		try {
			threads.execute(() -> answer(call, call.run(route)));
		}
		catch (RuntimeException | OutOfMemoryError error) {
			Failures.LOG.log(Level.ERROR, call + " got no thread, and uses no attempt; lower the concurrency", error);
			answer(call, call.failure(new SnoozeException(WITHOUT_THREAD)));
		}
	}

	/** Reads a payload in a handler's thread, because a codec may depend on that. */
	private void read(Runnable reading) {
		try {
			threads.execute(reading);
		}
		catch (RuntimeException | OutOfMemoryError withoutThread) {
			reading.run();
		}
	}

	private void answer(Call call, String answer) {
		// The engine may send the job again as soon as it has the answer.
		if (running.remove(call.lease.id, call)) {
			setup.onEnd().accept(call);
			engine.send(answer);
		}
	}

	private static void interrupt(Call call, String reason) {
		String text = REASONS.getOrDefault(reason, reason);
		if (call.lease.flow.interrupt(text)) {
			Failures.LOG.log(Level.WARNING, call + " is interrupted: " + text);
		}
	}

	/**
	 * Fails the jobs whose handlers have called {@code System.exit}. The stop would
	 * return them without using an attempt, and they would end every next worker too.
	 */
	void failExiting() {
		for (Call call : running.values()) {
			StackTraceElement[] stack = call.lease.flow.handlerStack();
			if (Threads.isExiting(stack)) {
				Throwable error = new IllegalStateException("the handler called System.exit");
				error.setStackTrace(stack);
				call.lease.channel.close(Flow.ENDED);
				answer(call, call.failure(error));
			}
		}
	}

	/** Stops the handlers, because their jobs will run elsewhere, and waits for them. */
	void abandon(Duration patience) throws InterruptedException {
		threads.shutdown();

		boolean isAnyNew = false;
		for (Call call : running.values()) {
			isAnyNew |= !call.lease.flow.isInterrupted();
			interrupt(call, "the engine has ended");
			call.lease.channel.close("the engine has ended");
		}

		if (isAnyNew) {
			threads.awaitTermination(patience.toMillis(), TimeUnit.MILLISECONDS);
		}
		running.values()
			.forEach((call) -> Failures.LOG.log(Level.ERROR,
					call + " still runs, and may start elsewhere; end this process"));
	}

	boolean isCalledByHandler() {
		return running.values().stream().anyMatch((call) -> call.lease.flow.usesThisThread());
	}

	int running() {
		return running.size();
	}

	/** What the calls of a worker need. {@code onEnd} lets tests see each. */
	record Setup(Postrider postrider, Map<String, Route<?>> routes, Interceptor observer,
			List<Interceptor> interceptors, @Nullable Transactions transactions, ThreadFactory threadFactory,
			List<Consumer<Backlog>> backlogListeners, Consumer<Call> onEnd) {
	}

}
