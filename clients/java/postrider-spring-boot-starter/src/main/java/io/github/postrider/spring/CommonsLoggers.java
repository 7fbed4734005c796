package io.github.postrider.spring;

import java.text.MessageFormat;
import java.util.ResourceBundle;

import io.github.postrider.Loggers;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * Lets the library and its engine log as Spring does. Boot's bridge from
 * {@code java.util.logging} is gone while the worker drains at shutdown.
 */
public final class CommonsLoggers implements Loggers {

	/** For the service loader. */
	public CommonsLoggers() {
	}

	@Override
	public System.Logger named(String name) {
		return new Adapter(name, LogFactory.getLog(name));
	}

	private record Adapter(String name, Log target) implements System.Logger {

		@Override
		public String getName() {
			return this.name;
		}

		@Override
		public boolean isLoggable(Level level) {
			return switch (level) {
				case ALL, TRACE -> this.target.isTraceEnabled();
				case DEBUG -> this.target.isDebugEnabled();
				case INFO -> this.target.isInfoEnabled();
				case WARNING -> this.target.isWarnEnabled();
				case ERROR, OFF -> this.target.isErrorEnabled();
			};
		}

		@Override
		public void log(Level level, @Nullable ResourceBundle bundle, String format, Object @Nullable ... parameters) {
			boolean isPlain = parameters == null || parameters.length == 0;
			log(level, bundle, isPlain ? format : MessageFormat.format(format, parameters), (Throwable) null);
		}

		@Override
		public void log(Level level, @Nullable ResourceBundle bundle, String message, @Nullable Throwable thrown) {
			switch (level) {
				case ALL, TRACE -> this.target.trace(message, thrown);
				case DEBUG -> this.target.debug(message, thrown);
				case INFO -> this.target.info(message, thrown);
				case WARNING -> this.target.warn(message, thrown);
				case ERROR, OFF -> this.target.error(message, thrown);
			}
		}

	}

}
