package io.github.postrider.spring;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

import org.springframework.core.ResolvableType;
import org.springframework.util.PatternMatchUtils;

/** Names once each class whose deliveries a listener completes without a call. */
final class PassedOverLog {

	private static final int LINES_MAX = 1000;

	private static final Log logger = LogFactory.getLog(PassedOverLog.class);

	private final boolean isStrict;

	private final List<Listener> listeners = new CopyOnWriteArrayList<>();

	private final Set<String> logged = ConcurrentHashMap.newKeySet();

	PassedOverLog(boolean isStrict) {
		this.isStrict = isStrict;
	}

	void addListener(String[] types, Predicate<ResolvableType> takes) {
		this.listeners.add(new Listener(List.of(types), takes));
	}

	void report(String listener, ResolvableType wanted, String eventType, ResolvableType sent) {
		String line = "The listener %s takes %s, so it passes over each %s".formatted(listener, wanted, sent);
		if (this.logged.size() >= LINES_MAX || !this.logged.add(line)) {
			return;
		}

		// Version 0.2 converted these events, and an application may still count on that.
		boolean isSurprise = !this.isStrict && this.listeners.stream().noneMatch((each) -> each.gets(eventType, sent));
		if (isSurprise && this.logged.add(sent.toString())) {
			logger.warn(line + ". No other listener of this application takes that class. "
					+ "To convert it, set the listener's types and take a class without @RecordedEvent");
		}
		else {
			logger.info(line);
		}
	}

	private record Listener(List<String> types, Predicate<ResolvableType> takes) {

		boolean gets(String eventType, ResolvableType sent) {
			return this.types.stream().anyMatch((glob) -> PatternMatchUtils.simpleMatch(glob, eventType))
					&& this.takes.test(sent);
		}

	}

}
