package io.github.postrider;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/** The library's threads, and what they need to know of the JVM's end. */
final class Threads {

	private static final AtomicLong NUMBERS = new AtomicLong();

	private Threads() {
	}

	/** Returns a thread that inherits no thread-local values, such as a user's login. */
	static Thread daemon(String purpose, Runnable work) {
		Thread thread = new Thread(null, work, "postrider-" + purpose + "-" + NUMBERS.incrementAndGet(), 0, false);
		thread.setDaemon(true);
		return thread;
	}

	/** Removes a shutdown hook. Returns false if the JVM is already shutting down. */
	static boolean removeHook(Thread hook) {
		try {
			Runtime.getRuntime().removeShutdownHook(hook);
			return true;
		}
		catch (IllegalStateException shuttingDown) {
			return false;
		}
	}

	static boolean isShuttingDown() {
		return !removeHook(Thread.currentThread());
	}

	/** Returns whether a stack is inside {@code System.exit}, which never returns. */
	static boolean isExiting(StackTraceElement[] stack) {
		return Arrays.stream(stack)
			.anyMatch((frame) -> frame.getClassName().equals("java.lang.Runtime")
					&& frame.getMethodName().equals("exit"));
	}

}
