package io.github.postrider;

/** A worker from {@link Worker.Builder#startOnce}, which ends once nothing is due. */
public final class SingleRun implements AutoCloseable {

	final Worker worker;

	SingleRun(Worker worker) {
		this.worker = worker;
	}

	/** Waits for the end, and throws the failure. Interrupting it stops the run. */
	public RunReport await() {
		worker.await();
		return worker.session.report();
	}

	/** Stops gracefully, as {@link Worker#close} does. */
	@Override
	public void close() {
		worker.close();
	}

}
