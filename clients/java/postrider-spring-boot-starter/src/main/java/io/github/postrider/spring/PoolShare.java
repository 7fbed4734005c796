package io.github.postrider.spring;

import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

import org.jspecify.annotations.Nullable;

/**
 * Keeps one connection of the pool from the transactions of handlers and steps. If they
 * held all, they would starve requests, and deadlock in inner transactions.
 */
final class PoolShare {

	private final Semaphore connections;

	// The branches of a race are new threads, and must not wait for their own handler.
	@SuppressWarnings("ThreadLocalUsage")
	private final ThreadLocal<AtomicBoolean> isHeld = new InheritableThreadLocal<>();

	PoolShare(int poolSize) {
		this.connections = new Semaphore(Math.max(1, poolSize - 1), true);
	}

	/** Waits for a turn, unless the work is inside another that has one. */
	<T extends @Nullable Object> T during(Callable<T> work) throws Exception {
		AtomicBoolean outer = this.isHeld.get();
		if (outer != null && outer.get()) {
			return work.call();
		}

		this.connections.acquire();
		AtomicBoolean turn = new AtomicBoolean(true);
		this.isHeld.set(turn);
		try {
			return work.call();
		}
		finally {
			turn.set(false);
			this.isHeld.remove();
			this.connections.release();
		}
	}

}
