package io.github.postrider;

/**
 * Handles a job, a delivery or a batch. Returning completes it, and throwing fails it.
 */
@FunctionalInterface
public interface Handler<M> {

	void handle(M message) throws Exception;

}
