package com.example;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/** Collects what Postrider gives to Logback during a test. */
final class Logs extends AppenderBase<ILoggingEvent> implements BeforeEachCallback, AfterEachCallback {

	private final Logger logger = (Logger) LoggerFactory.getLogger("io.github.postrider");

	private final Queue<ILoggingEvent> events = new ConcurrentLinkedQueue<>();

	@Override
	public void beforeEach(ExtensionContext test) {
		start();
		this.logger.addAppender(this);
		this.logger.setAdditive(System.getProperty("log.level") != null);
		this.logger.setLevel(Level.INFO);
	}

	@Override
	public void afterEach(ExtensionContext test) {
		this.logger.setLevel(null);
		this.logger.setAdditive(true);
		this.logger.detachAppender(this);
	}

	@Override
	protected void append(ILoggingEvent event) {
		event.prepareForDeferredProcessing();
		this.events.add(event);
	}

	void setLevel(Level level) {
		this.logger.setLevel(level);
	}

	void clear() {
		this.events.clear();
	}

	List<ILoggingEvent> events(Level level) {
		return this.events.stream().filter((event) -> event.getLevel().equals(level)).toList();
	}

	List<String> lines(Level level) {
		return events(level).stream().map(ILoggingEvent::getFormattedMessage).toList();
	}

	/** Returns what {@code strict} would have refused since the last call. */
	List<String> takeRefusals() {
		List<String> refusals = lines(Level.WARN).stream().filter((line) -> line.contains("would be refused")).toList();
		clear();
		return refusals;
	}

	String text(Level level) {
		return String.join("\n", lines(level));
	}

}
