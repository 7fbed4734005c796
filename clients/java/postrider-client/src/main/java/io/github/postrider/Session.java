package io.github.postrider;

import java.io.BufferedReader;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.github.postrider.PostriderException.Kind;
import org.jspecify.annotations.Nullable;

/**
 * One process of {@code postrider pipe}, from its first line to its end. The lines are
 * described in docs/reference/worker-protocol.md.
 */
final class Session {

	/** How long handlers get to end after the engine has failed. */
	private static final Duration CLEANUP = Duration.ofSeconds(5);

	private final Program program;

	private final Process process;

	private final EngineLog log;

	private final LineWriter writer;

	private final Dispatcher dispatcher;

	private final Passwords passwords;

	private final CountDownLatch readyOrEnded = new CountDownLatch(1);

	private final CountDownLatch stopping = new CountDownLatch(1);

	private final CountDownLatch ended = new CountDownLatch(1);

	private volatile String version = "";

	/** An engine that a signal stops at its very start sends no report. */
	private volatile RunReport report = new RunReport(false, Instant.now(), 0, 0, 0);

	/** A part of the report, which its released record cannot gain. */
	volatile boolean hasUntakenWork;

	private volatile @Nullable Rehearsal rehearsal;

	private volatile @Nullable PostriderException failure;

	Session(Dispatcher.Setup setup, List<String> flags, JsonObject start) {
		this.program = setup.postrider().program;
		this.process = program.start(Stream.concat(Stream.of("pipe"), flags.stream()).toList());
		this.log = EngineLog.follow(process, true);
		this.writer = new LineWriter(process);
		this.dispatcher = new Dispatcher(setup, writer);

		this.passwords = new Passwords(program.passwordCallback, writer::send);
		writer.send(passwords.offerIn(start).toString());
	}

	/** Serves an engine that ends by itself, and throws its failure. */
	void runToEnd() {
		beginOnce();
		await();
	}

	/** Serves an engine that ends by itself. */
	void beginOnce() {
		Threads.daemon("reader", () -> serve(false)).start();
	}

	/** Serves an engine that runs until it is stopped. */
	void begin(Consumer<PostriderException> onFailure) {
		Threads.daemon("reader", () -> {
			serve(true);

			PostriderException error = failure;
			if (error != null && !version.isEmpty()) {
				Failures.LOG.log(Level.ERROR, "the worker has failed: " + error.getMessage());
				if (!isStopping()) {
					onFailure.accept(error);
				}
			}
		}).start();
	}

	private void serve(boolean needsStop) {
		try {
			read();
			writer.close();
			dispatcher.abandon(CLEANUP);
			if (failure == null) {
				checkExit(needsStop);
			}
		}
		catch (InterruptedException error) {
			failure = Program.interrupted(error);
		}
		finally {
			ended.countDown();
			readyOrEnded.countDown();
		}
	}

	private void read() {
		try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
			String line;
			while (failure == null && (line = lines.readLine()) != null) {
				take(new JsonFields(line));
			}
		}
		catch (Throwable error) {
			failure = new PostriderException(Kind.ENGINE,
					"cannot read the engine's output; it may have been killed: " + error, error);
		}
	}

	private void take(JsonFields line) {
		switch (line.text("type")) {
			case "ready" -> {
				version = line.text("version");
				readyOrEnded.countDown();
			}
			case "password" -> passwords.take(line);
			case "report" -> {
				report = RunReport.of(line);
				hasUntakenWork = line.flag("has_untaken_work");
			}
			case "rehearsal" -> rehearsal = Rehearsal.of(line);
			case "error" -> failure = program.failure(Kind.ENGINE, line, passwords.lastError);
			default -> dispatcher.take(line);
		}
	}

	private void checkExit(boolean needsStop) throws InterruptedException {
		int code = process.waitFor();
		String said = log.awaitEnd();
		if (code != 0 && !(needsStop && Platform.STOPPED_CODES.contains(code))) {
			failure = Program.exited(code, said);
			return;
		}

		// Ctrl-C reaches the engine too, which may end before the JVM has reacted.
		if (needsStop && !stopping.await(1, TimeUnit.SECONDS) && !Threads.isShuttingDown()) {
			failure = new PostriderException(Kind.ENGINE, "the engine was stopped by a signal");
		}
	}

	synchronized void stop() {
		if (Threads.isShuttingDown()) {
			dispatcher.failExiting();
		}
		if (!isStopping()) {
			stopping.countDown();
			writer.send(JsonObject.line("stop").toString());
		}
	}

	/** Stops, and kills an engine that has not ended in time. */
	void close(Duration patience) {
		stop();
		if (dispatcher.isCalledByHandler()) {
			return;
		}

		// An earlier interruption is often the reason to close, and must not cut the
		// drain.
		boolean wasInterrupted = Thread.interrupted();
		try {
			if (!ended.await(patience.toMillis(), TimeUnit.MILLISECONDS)) {
				process.toHandle().destroyForcibly();
				ended.await(2 * CLEANUP.toMillis(), TimeUnit.MILLISECONDS);
			}
		}
		catch (InterruptedException error) {
			wasInterrupted = true;
		}

		if (wasInterrupted) {
			Thread.currentThread().interrupt();
		}
	}

	void awaitReady() {
		await(readyOrEnded);
	}

	void await() {
		await(ended);
	}

	private void await(CountDownLatch latch) {
		try {
			latch.await();
		}
		catch (InterruptedException error) {
			stop();
			throw Program.interrupted(error);
		}

		PostriderException error = failure;
		if (error != null) {
			// A new exception has the stack of the caller.
			throw new PostriderException(error.kind(), String.valueOf(error.getMessage()), error.getCause());
		}
	}

	boolean isStopping() {
		return stopping.getCount() == 0;
	}

	boolean hasEnded() {
		return ended.getCount() == 0;
	}

	@Nullable PostriderException failure() {
		return failure;
	}

	RunReport report() {
		return report;
	}

	Rehearsal rehearsal() {
		Rehearsal result = rehearsal;
		if (result == null) {
			throw new PostriderException(Kind.ENGINE, "the rehearsal was stopped before its end");
		}
		return result;
	}

	String version() {
		return version;
	}

	int running() {
		return dispatcher.running();
	}

}
