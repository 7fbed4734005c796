package io.github.postrider;

import org.jspecify.annotations.Nullable;

/**
 * Ends a handler after a timeout, a cancellation, a lost lease or a stop, and a branch
 * that has lost its race. It is an {@code Error} so that {@code catch (Exception e)} does
 * not compensate for it.
 */
public final class Interrupted extends Error {

	Interrupted(String reason, @Nullable Throwable cause) {
		super(reason, cause);
	}

}
