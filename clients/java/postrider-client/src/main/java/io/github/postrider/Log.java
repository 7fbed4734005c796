package io.github.postrider;

import java.text.MessageFormat;
import java.util.ResourceBundle;
import java.util.ServiceLoader;

import org.jspecify.annotations.Nullable;

/**
 * A system logger that outlasts the JVM's shutdown. Its default backend,
 * {@code java.util.logging}, drops all handlers then, just as a worker begins to drain.
 */
final class Log implements System.Logger {

	private static final boolean USES_JAVA_LOGGING = "java.logging"
		.equals(System.LoggerFinder.getLoggerFinder().getClass().getModule().getName());

	private final System.Logger logger;

	private Log(String name) {
		this.logger = System.getLogger(name);
	}

	static System.Logger named(String name) {
		return ServiceLoader.load(Loggers.class, Log.class.getClassLoader()).findFirst().orElse(Log::new).named(name);
	}

	@Override
	public String getName() {
		return logger.getName();
	}

	@Override
	public boolean isLoggable(Level level) {
		return logger.isLoggable(level);
	}

	@Override
	public void log(Level level, @Nullable ResourceBundle bundle, String format, Object @Nullable ... parameters) {
		boolean isPlain = parameters == null || parameters.length == 0;
		log(level, bundle, isPlain ? format : MessageFormat.format(format, parameters), (Throwable) null);
	}

	@Override
	public void log(Level level, @Nullable ResourceBundle bundle, String message, @Nullable Throwable thrown) {
		if (!hasLostItsHandlers()) {
			logger.log(level, bundle, message, thrown);
		}
		else if (isLoggable(level)) {
			System.err.println(level + " " + getName() + ": " + message);
			if (thrown != null) {
				thrown.printStackTrace(System.err);
			}
		}
	}

	private static boolean hasLostItsHandlers() {
		return USES_JAVA_LOGGING && java.util.logging.Logger.getLogger("").getHandlers().length == 0
				&& Threads.isShuttingDown();
	}

}
