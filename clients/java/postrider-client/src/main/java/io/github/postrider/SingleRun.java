package io.github.postrider;

/**
 * A worker from {@link Worker.Builder#startOnce Worker.Builder.startOnce}, which ends
 * once nothing is due.
 */
public final class SingleRun implements AutoCloseable {

	final Worker worker;

	SingleRun(Worker worker) {
		this.worker = worker;
	}

	/**
	 * Waits until nothing is due or the deadline has passed, and returns what was done.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
	 * ENGINE} if the engine has failed, or if this thread is interrupted, which also
	 * stops the run
	 */
	public RunReport await() {
		worker.await();
		return worker.session.report();
	}

	/**
	 * Returns whether work was due that this run could not take, such as a job that only
	 * another worker handles. The log names that work. Call this after {@link #await}.
	 */
	public boolean hasUntakenWork() {
		return worker.session.hasUntakenWork;
	}

	/** Stops gracefully, as {@link Worker#close} does. */
	@Override
	public void close() {
		worker.close();
	}

}
