package io.github.postrider;

/**
 * Ends a run whose job sleeps, waits, or will try a step again. It is an {@code Error} so
 * that {@code catch (Exception e)} does not compensate for a job that will go on. The job
 * is suspended even if this is caught.
 */
public final class Suspended extends Error {

	Suspended() {
		super("the job is suspended", null, true, false);
	}

}
