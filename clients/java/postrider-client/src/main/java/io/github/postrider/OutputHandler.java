package io.github.postrider;

import org.jspecify.annotations.Nullable;

/** Handles a job, and returns the output to store with it. */
@FunctionalInterface
public interface OutputHandler<M> {

	@Nullable Object handle(M message) throws Exception;

}
