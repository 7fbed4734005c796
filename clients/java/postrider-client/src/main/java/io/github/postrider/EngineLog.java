package io.github.postrider;

import java.io.BufferedReader;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;

/** Reads the standard error of one process of the program into the application's log. */
final class EngineLog {

	private static final System.Logger LOG = Log.named("io.github.postrider.engine");

	private static final Map<String, Level> LEVELS = Map.of("ERROR", Level.ERROR, "WARN", Level.WARNING, "INFO",
			Level.INFO, "DEBUG", Level.DEBUG, "TRACE", Level.TRACE);

	private static final Set<String> NO_DETAILS = Set.of("timestamp", "level", "message", "target", "span", "spans");

	private static final int SAID_LENGTH_MAX = 8192;

	/** A child of the program, such as a password command, may keep the stream open. */
	private static final long END_WITHIN_MILLIS = 5000;

	private final StringBuilder said = new StringBuilder();

	private final boolean logsAll;

	private final Thread reader;

	private EngineLog(Process process, boolean logsAll) {
		this.logsAll = logsAll;
		this.reader = Threads.daemon("engine-log", () -> read(process));
	}

	/** With {@code logsAll}, what the program says outside its log is logged too. */
	static EngineLog follow(Process process, boolean logsAll) {
		EngineLog log = new EngineLog(process, logsAll);
		log.reader.start();
		return log;
	}

	/** Asks the program for lines that can be read, and for those that would be shown. */
	static void configure(Map<String, String> environment) {
		environment.put("POSTRIDER_LOG_FORMAT", "json");

		String quiet = LOG.isLoggable(Level.INFO) ? "warn,postrider=info" : "warn";
		environment.putIfAbsent("POSTRIDER_LOG", LOG.isLoggable(Level.DEBUG) ? "info,postrider=debug" : quiet);
	}

	/**
	 * Waits for the last lines of a program that has exited. Returns what it has said
	 * outside its log, which is its error or a panic.
	 */
	String awaitEnd() throws InterruptedException {
		reader.join(END_WITHIN_MILLIS);
		synchronized (said) {
			return said.toString().strip().replaceFirst("^error: ", "");
		}
	}

	private void read(Process process) {
		try (BufferedReader lines = process.errorReader(StandardCharsets.UTF_8)) {
			for (String line = lines.readLine(); line != null; line = lines.readLine()) {
				take(line);
			}
		}
		catch (IOException closed) {
			LOG.log(Level.DEBUG, "the engine's standard error is closed", closed);
		}
	}

	private void take(String line) {
		try {
			if (line.startsWith("{")) {
				log(new JsonFields(line));
				return;
			}
			if (logsAll && !line.isBlank()) {
				LOG.log(Level.ERROR, line);
			}
		}
		catch (Throwable unlogged) {
			// The reading must go on, or the engine would block on its next lines.
		}

		synchronized (said) {
			if (said.length() < SAID_LENGTH_MAX) {
				said.append(Failures.cut(line, SAID_LENGTH_MAX)).append('\n');
			}
		}
	}

	private static void log(JsonFields line) {
		StringBuilder text = new StringBuilder(line.has("message") ? line.text("message") : "");
		appendDetails(text, line, NO_DETAILS);
		if (line.has("spans")) {
			JsonFields.objects(line.json("spans")).forEach((span) -> appendDetails(text, span, Set.of("name")));
		}

		LOG.log(LEVELS.getOrDefault(line.text("level"), Level.WARNING), text.toString().strip());
	}

	private static void appendDetails(StringBuilder text, JsonFields fields, Set<String> omitted) {
		fields.names()
			.stream()
			.filter((name) -> !omitted.contains(name))
			.sorted()
			.forEach((name) -> text.append(' ').append(name).append('=').append(fields.json(name)));
	}

}
