package io.github.postrider;

import java.sql.Connection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * What the threads of one run are doing, and what they may still begin.
 * <p>
 * A thread is interrupted only under this lock and while it works for the run, so an
 * interruption never reaches the thread's next job. A wait, and the job's answer, come
 * only after all running steps, so the job never runs twice at once.
 */
final class Flow {

	static final String ENDED = "the job's handler has ended; finish all steps before it does";

	private final Channel channel;

	private final Map<String, RunningStep> steps = new HashMap<>();

	private @Nullable Thread handler;

	private volatile @Nullable String interruption;

	/** Why a step or wait was not done. It fails the attempt even if it is caught. */
	private @Nullable Throwable undone;

	private @Nullable PostriderException mistake;

	private @Nullable Throwable lateFailure;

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
		awaitSteps();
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
		steps.values().forEach((step) -> threads.add(step.thread()));
		if (handler != null) {
			threads.add(handler);
		}
		threads.forEach(Thread::interrupt);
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

	synchronized void beginStep(String name, @Nullable Connection connection) {
		checkMayBegin();
		if (steps.containsKey(name)) {
			throw PostriderException.ofStep(name, "is already running; give each step its own name");
		}

		steps.forEach((other, step) -> {
			if (connection != null && connection.equals(step.connection()) && !step.isOnThisThread()) {
				throw refuse(name,
						"cannot run beside `" + other + "` in one transaction; give each its own connection");
			}
		});
		steps.put(name, new RunningStep(Thread.currentThread(), connection));
	}

	/** Keeps the error of a step that has outlasted its handler. */
	synchronized void noteFailure(Throwable error) {
		if (hasEnded && lateFailure == null) {
			lateFailure = error;
		}
	}

	synchronized @Nullable Throwable lateFailure() {
		return lateFailure;
	}

	synchronized void endStep(String name) {
		steps.remove(name);
		if (isInterrupted() && !isOnHandlerThread() && !isInsideStep()) {
			Thread.interrupted();
		}
		notifyAll();
	}

	synchronized void beginWait(String name) {
		if (isInsideStep()) {
			throw refuse(name, "cannot sleep or wait inside a step, whose work would repeat; do it between steps");
		}
		if (!isOnHandlerThread() && !hasEnded) {
			throw refuse(name, "can sleep or wait only on the handler's thread, because a job has one wait at a time; "
					+ "use a list of event types, or `map` for several children");
		}

		awaitSteps();
		checkMayBegin();
	}

	/** Refuses to complete a job whose work is not done. */
	synchronized void checkMayComplete() {
		checkRunGoesOn();
		Throwable stopped = (undone != null) ? undone : lateFailure;
		if (stopped != null) {
			throw new Interrupted("a step was stopped, so the job's work is not done", stopped);
		}
		if (!steps.isEmpty()) {
			throw refuse(steps.keySet().iterator().next(), "is still running; complete the job after its steps");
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

	/** Returns the error for an unsupported step or wait, and fails the attempt. */
	synchronized PostriderException refuse(String step, String problem) {
		PostriderException error = PostriderException.ofStep(step, problem);
		if (mistake == null) {
			mistake = error;
		}
		else {
			mistake.addSuppressed(error);
		}
		return error;
	}

	private void checkMayBegin() {
		if (hasEnded && !isInsideStep()) {
			throw new Interrupted(ENDED, null);
		}
		cutIfInterrupted(null);
		checkRunGoesOn();
		checkNotCompleted();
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
		return isOnHandlerThread() || isInsideStep();
	}

	private boolean isOnHandlerThread() {
		return Thread.currentThread().equals(handler);
	}

	private boolean isInsideStep() {
		return steps.values().stream().anyMatch(RunningStep::isOnThisThread);
	}

	/** The steps get an interruption too, and the engine limits how long they go on. */
	private synchronized void awaitSteps() {
		boolean wasInterrupted = false;
		while (!steps.isEmpty()) {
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

	private record RunningStep(Thread thread, @Nullable Connection connection) {
		boolean isOnThisThread() {
			return thread.equals(Thread.currentThread());
		}
	}

}
