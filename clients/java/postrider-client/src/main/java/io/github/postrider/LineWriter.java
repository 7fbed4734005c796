package io.github.postrider;

import java.io.IOException;
import java.io.Writer;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes to the engine on a thread of its own, so that nobody blocks on the pipe. The
 * lines that arrive during one write share the next.
 */
final class LineWriter {

	private static final String END = "";

	private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

	private final AtomicLong unsentCharacters = new AtomicLong();

	LineWriter(Process process) {
		Threads.daemon("writer", () -> write(process)).start();
	}

	void send(String line) {
		unsentCharacters.addAndGet(line.length());
		lines.add(line);
	}

	long unsentCharacters() {
		return unsentCharacters.get();
	}

	/** Closes the engine's input, upon which it gives back its jobs and exits. */
	void close() {
		lines.add(END);
	}

	private void write(Process process) {
		try (Writer pipe = process.outputWriter(StandardCharsets.UTF_8)) {
			for (String line = lines.take(); !line.equals(END); line = lines.take()) {
				pipe.write(line);
				pipe.write('\n');
				unsentCharacters.addAndGet(-line.length());
				if (lines.isEmpty()) {
					pipe.flush();
				}
			}
		}
		catch (IOException | InterruptedException error) {
			// If the engine has exited, the reader finds out why.
			Failures.LOG.log(Level.DEBUG, "the engine's input is closed", error);
		}
	}

}
