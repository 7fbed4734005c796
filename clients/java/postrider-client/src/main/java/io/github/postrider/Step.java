package io.github.postrider;

import java.sql.Connection;
import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * A step's name, the class of its result, and its options, each of which returns a copy.
 */
public final class Step<T extends @Nullable Object> {

	final String name;

	final TypeRef<T> result;

	final JsonObject options;

	final @Nullable Connection connection;

	private Step(String name, TypeRef<T> result, JsonObject options, @Nullable Connection connection) {
		this.name = name;
		this.result = result;
		this.options = options;
		this.connection = connection;
	}

	/** Describes a step whose result is null, or is read as maps, lists and scalars. */
	public static Step<@Nullable Object> of(String name) {
		return of(name, Values.ANY);
	}

	public static <T> Step<T> of(String name, Class<T> result) {
		return of(name, TypeRef.of(result));
	}

	public static <T extends @Nullable Object> Step<T> of(String name, TypeRef<T> result) {
		return new Step<>(name, result, JsonObject.EMPTY, null);
	}

	/**
	 * Gives the step attempts of its own. The last throws {@link StepFailedException}.
	 */
	public Step<T> maxAttempts(int attempts) {
		return new Step<>(name, result, options.with("max_attempts", Limits.attempts(attempts)), connection);
	}

	/** Gives the step a timeout of up to a day, and attempts of its own. */
	public Step<T> timeout(Duration timeout) {
		return new Step<>(name, result, options.with("timeout_ms", Limits.timeout(timeout)), connection);
	}

	/**
	 * Stores the result in the connection's open transaction, so that the step's writes
	 * happen exactly once. Commit right after the step.
	 */
	public Step<T> on(Connection connection) {
		return new Step<>(name, result, options, connection);
	}

	boolean hasAttempts() {
		return options.has("max_attempts") || options.has("timeout_ms");
	}

}
