package io.github.postrider;

import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * Answers the engine's requests for a database password. The engine logs only the class
 * of a callback's error, whose message may contain a secret.
 */
final class Passwords {

	/** A thread cannot be stopped, so the calls that hang must not add up. */
	private static final int CALLS_MAX = 16;

	private final Semaphore calls = new Semaphore(CALLS_MAX);

	private final @Nullable PasswordCallback callback;

	private final Consumer<String> engine;

	/** What the last call has thrown. */
	volatile @Nullable Throwable lastError;

	Passwords(@Nullable PasswordCallback callback, Consumer<String> engine) {
		this.callback = callback;
		this.engine = engine;
	}

	/** Tells the engine in its first line whether it can ask. */
	JsonObject offerIn(JsonObject start) {
		return (callback != null) ? start.with("password_callback", true) : start;
	}

	/** Answers from another thread, so that a slow callback delays no job. */
	void take(JsonFields request) {
		JsonObject answer = JsonObject.line("password").with("call", request.number("call"));
		if (!calls.tryAcquire()) {
			engine.accept(answer.with("error", CALLS_MAX + " earlier calls have not returned").toString());
			return;
		}

		var login = new DatabaseLogin(request.text("host"), (int) request.number("port"), request.text("user"));
		Threads.daemon("password", () -> engine.accept(answer.withAll(call(login)).toString())).start();
	}

	private JsonObject call(DatabaseLogin login) {
		try {
			String password = Objects.requireNonNull(callback).password(login);
			lastError = null;
			return JsonObject.EMPTY.with("output", Objects.requireNonNullElse(password, ""));
		}
		catch (Throwable error) {
			lastError = error;
			return JsonObject.EMPTY.with("error", "it threw " + error.getClass().getName());
		}
		finally {
			calls.release();
		}
	}

}
