package io.github.postrider;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.Consumer;

import io.github.postrider.PostriderException.Kind;

/** Brings the replies of a {@link Follower} to the threads of the application's code. */
final class Replies {

	private static final int THREADS = 16;

	/**
	 * On two cores, the common pool would start a thread for each reply. This kind of
	 * pool replaces a thread that joins another future, and ends those that are idle.
	 */
	private static final Executor CALLBACKS = new ForkJoinPool(THREADS, CallbackThread::new, null, true);

	private Replies() {
	}

	/** Waits on this thread. An interruption gives the request up. */
	static JsonFields await(CompletableFuture<JsonFields> reply) {
		try {
			return reply.get();
		}
		catch (InterruptedException error) {
			reply.cancel(false);
			throw Program.interrupted(error);
		}
		catch (ExecutionException failure) {
			// A new exception has the stack of the caller.
			Throwable error = Failures.unwrap(failure);
			throw new PostriderException(Kind.ENGINE, String.valueOf(error.getMessage()), error.getCause());
		}
	}

	/** Acts on a reply when it has come. Any error ends the outcome. */
	static void then(CompletableFuture<JsonFields> reply, CompletableFuture<?> outcome, Consumer<JsonFields> action) {
		var _ = reply.whenCompleteAsync((fields, failure) -> {
			try {
				if (failure != null) {
					outcome.completeExceptionally(failure);
				}
				else {
					action.accept(fields);
				}
			}
			catch (Throwable error) {
				outcome.completeExceptionally(error);
			}
		}, CALLBACKS);
	}

	/** Unlike the pool's own threads, it keeps the application's class loader. */
	private static final class CallbackThread extends ForkJoinWorkerThread {

		CallbackThread(ForkJoinPool pool) {
			super(pool);
			setName("postrider-callback");
		}

	}

}
