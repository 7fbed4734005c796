package io.github.postrider.spring;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.github.postrider.JobLog;
import io.github.postrider.LogLevel;
import io.github.postrider.Postrider;
import io.github.postrider.Worker;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.DisposableBean;

/** Sends Logback's lines to the log of the job that runs on their thread. */
final class LogbackBridge implements WorkerCustomizer, DisposableBean {

	private final Logger root;

	private final Appender appender;

	LogbackBridge(Postrider postrider, org.springframework.boot.logging.LogLevel lowest) {
		LoggerContext logback = (LoggerContext) LoggerFactory.getILoggerFactory();
		this.root = logback.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
		this.appender = new Appender(postrider, Level.toLevel(lowest.name(), Level.ERROR));
		this.appender.setContext(logback);
		this.appender.setName("postrider-job-log");
	}

	// Logback removes all appenders whenever it reads its configuration again.
	@Override
	public void customize(Worker.Builder worker) {
		worker.interceptor((_, next) -> {
			if (!this.root.isAttached(this.appender)) {
				this.appender.start();
				this.root.addAppender(this.appender);
			}
			next.run();
		});
	}

	@Override
	public void destroy() {
		this.root.detachAppender(this.appender);
	}

	private static final class Appender extends UnsynchronizedAppenderBase<ILoggingEvent> {

		private final Postrider postrider;

		private final Level lowest;

		Appender(Postrider postrider, Level lowest) {
			this.postrider = postrider;
			this.lowest = lowest;
		}

		// The contexts of one JVM share the root logger, and each has its own appender.
		@Override
		protected void append(ILoggingEvent event) {
			JobLog log = JobLog.current();
			if (log != null && log.belongsTo(this.postrider) && event.getLevel().isGreaterOrEqual(this.lowest)) {
				Throwable thrown = (event.getThrowableProxy() instanceof ThrowableProxy proxy) ? proxy.getThrowable()
						: null;
				log.append(levelOf(event.getLevel()), event::getFormattedMessage, thrown);
			}
		}

		private static LogLevel levelOf(Level level) {
			return switch (level.toInt()) {
				case Level.ERROR_INT -> LogLevel.ERROR;
				case Level.WARN_INT -> LogLevel.WARNING;
				case Level.INFO_INT -> LogLevel.INFO;
				default -> LogLevel.DEBUG;
			};
		}

	}

}
