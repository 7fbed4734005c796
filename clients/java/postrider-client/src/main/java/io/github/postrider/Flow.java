package io.github.postrider;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * What the threads of one run are doing. The engine decides which calls they may make,
 * and when.
 * <p>
 * A thread is interrupted only under this lock and while it works for the run, so an
 * interruption never reaches the thread's next job. The job's answer comes only after all
 * open calls, so the job never runs twice at once.
 */
final class Flow {

	static final String ENDED = "the job's handler has ended; finish all steps before it does";

	/** Gives threads that the handler has started the time to make their calls. */
	private static final Executor AFTER_LINGERING = CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS,
			Runnable::run);

	private final Channel channel;

	/** In the order in which they began. */
	private final List<OpenCall> calls = new ArrayList<>();

	/** The threads of races, each with the fields that name its branch. */
	private final Map<Thread, JsonObject> branches = new HashMap<>();

	private final Set<Thread> losers = new HashSet<>();

	private @Nullable Thread handler;

	private volatile @Nullable String interruption;

	/** Why a step or wait was not done. It fails the attempt even if it is caught. */
	private @Nullable Throwable undone;

	private @Nullable PostriderException mistake;

	/** The errors of the steps that have outlasted the handler, by their names. */
	private final Map<String, Throwable> lateFailures = new HashMap<>();

	private boolean hasEnded;

	private boolean isCompleted;

	Flow(Channel channel) {
		this.channel = channel;
	}

	synchronized void beginHandler() {
		throwIfInterrupted();
		handler = Thread.currentThread();
	}

	/** Clears the thread's flag, so that interceptors can clean up. */
	synchronized void endHandler() {
		handler = null;
		hasEnded = true;
		tellEnd();
		awaitCalls();
		Thread.interrupted();
	}

	synchronized StackTraceElement[] handlerStack() {
		return (handler != null) ? handler.getStackTrace() : new StackTraceElement[0];
	}

	/** Returns whether this is the run's first interruption. */
	synchronized boolean interrupt(String reason) {
		if (interruption != null) {
			return false;
		}
		interruption = reason;

		Set<Thread> threads = new HashSet<>();
		calls.forEach((call) -> threads.add(call.thread));
		if (handler != null) {
			threads.add(handler);
		}
		threads.forEach(Thread::interrupt);
		tellEnd();
		return true;
	}

	boolean isInterrupted() {
		return interruption != null;
	}

	void throwIfInterrupted() {
		String reason = interruption;
		if (reason != null) {
			throw new Interrupted(reason, null);
		}
	}

	/** Ends a step or wait after an interruption, so that the job's work is not done. */
	synchronized void cutIfInterrupted(@Nullable Throwable cause) {
		String reason = interruption;
		if (reason != null) {
			Interrupted cut = (cause instanceof Interrupted same) ? same : new Interrupted(reason, cause);
			undone = cut;
			throw cut;
		}
	}

	/** Returns the fields that say where in its handler a new call begins. */
	synchronized JsonObject beginCall(OpenCall call) {
		if (hasEnded && calls.isEmpty()) {
			throw new Interrupted(ENDED, null);
		}
		cutIfInterrupted(null);
		checkNotCompleted();

		JsonObject place = branches.getOrDefault(call.thread, JsonObject.EMPTY).with("alone", calls.isEmpty());
		for (OpenCall outer : calls) {
			if (outer.thread.equals(call.thread)) {
				place = place.with("inside", outer.name);
			}
		}

		calls.add(call);
		return place;
	}

	synchronized void endCall(OpenCall call) {
		calls.remove(call);
		if (isInterrupted() && !usesThisThread()) {
			Thread.interrupted();
		}
		notifyAll();
	}

	synchronized boolean hasOneCall() {
		return calls.size() == 1;
	}

	synchronized void beginBranch(Thread thread, JsonObject fields) {
		branches.put(thread, fields);
	}

	/** Returns whether the current thread's branch may still win. */
	synchronized boolean endBranch() {
		branches.remove(Thread.currentThread());
		return !losers.remove(Thread.currentThread());
	}

	/** Interrupts a branch that has lost its race. */
	synchronized void stopBranch(Thread thread) {
		if (branches.containsKey(thread)) {
			if (!isInterrupted()) {
				losers.add(thread);
			}
			thread.interrupt();
		}
	}

	synchronized boolean hasThisThreadLost() {
		return losers.contains(Thread.currentThread());
	}

	/** A thread acts on a reply at once, but others may be about to make their calls. */
	synchronized void answerProbe(boolean lingers) {
		Runnable answer = () -> channel.tell(JsonObject.line("idle"));
		boolean hasOtherThreads = calls.stream()
			.anyMatch((call) -> !call.thread.equals(handler) && !branches.containsKey(call.thread));

		if (lingers && hasOtherThreads) {
			AFTER_LINGERING.execute(answer);
		}
		else {
			answer.run();
		}
	}

	/** Keeps the error of a step that has outlasted its handler. */
	synchronized void noteFailure(String step, Throwable error) {
		if (hasEnded && !(error instanceof Interrupted)) {
			lateFailures.put(step, error);
		}
	}

	/** Returns the error of a late step, if the engine says that it fails the attempt. */
	@Nullable Throwable lateFailure() {
		Map<String, Throwable> failures;
		synchronized (this) {
			failures = Map.copyOf(lateFailures);
		}

		for (var each : failures.entrySet()) {
			if (!channel.exchange(Channel.request("unawaited", each.getKey())).text("result").equals("finished")) {
				return each.getValue();
			}
		}
		return null;
	}

	/** Refuses to complete a job whose work is not done. */
	synchronized void checkMayComplete() {
		checkRunGoesOn();
		Throwable stopped = (undone != null) ? undone : lateFailures.values().stream().findAny().orElse(null);
		if (stopped != null) {
			throw new Interrupted("a step was stopped, so the job's work is not done", stopped);
		}

		for (OpenCall call : calls) {
			if (!losers.contains(call.thread)) {
				throw refuse(call.name, "is still running; complete the job after its steps");
			}
		}
	}

	synchronized void noteCompleted() {
		isCompleted = true;
	}

	/** The engine would wait for the handler's transaction, and that for the engine. */
	synchronized void checkNotCompleted() {
		if (isCompleted) {
			throw new PostriderException(Kind.STEP, "the job is completed; call `complete` last");
		}
	}

	/** Returns why the attempt fails whatever its handler did, if it does. */
	synchronized @Nullable Throwable hiddenError() {
		return (mistake != null) ? mistake : undone;
	}

	/** Returns the error for a misused transaction, and fails the attempt. */
	PostriderException refuse(String step, String problem) {
		return noteMistake(PostriderException.ofStep(step, problem));
	}

	synchronized PostriderException noteMistake(PostriderException error) {
		if (mistake == null) {
			mistake = error;
		}
		else {
			mistake.addSuppressed(error);
		}
		return error;
	}

	private void tellEnd() {
		if (!calls.isEmpty()) {
			channel.tell(JsonObject.line("end"));
		}
	}

	private void checkRunGoesOn() {
		if (channel.isSuspended()) {
			throw new Suspended();
		}
		if (mistake != null) {
			throw mistake;
		}
	}

	synchronized boolean usesThisThread() {
		Thread current = Thread.currentThread();
		return current.equals(handler) || branches.containsKey(current)
				|| calls.stream().anyMatch((call) -> call.thread.equals(current));
	}

	/** The calls get an interruption too, and the engine limits how long they go on. */
	private synchronized void awaitCalls() {
		boolean wasInterrupted = false;
		while (!calls.isEmpty()) {
			try {
				wait();
			}
			catch (InterruptedException error) {
				wasInterrupted = true;
			}
		}

		if (wasInterrupted) {
			Thread.currentThread().interrupt();
		}
	}

}
