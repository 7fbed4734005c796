package io.github.postrider;

/** Runs around each handler, on its thread. It can replace an error, but not hide it. */
@FunctionalInterface
public interface Interceptor {

	/** Calls {@code next} once, or throws. */
	void intercept(Attempt attempt, Action next) throws Exception;

}
