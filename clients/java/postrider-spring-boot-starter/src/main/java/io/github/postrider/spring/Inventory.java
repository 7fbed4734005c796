package io.github.postrider.spring;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

import io.github.postrider.Backlog;
import io.github.postrider.Worker;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** Logs what the annotations and properties declare, so that a gap shows at the start. */
final class Inventory {

	private static final Log logger = LogFactory.getLog(Inventory.class);

	private final Set<String> types = new TreeSet<>();

	private final Set<String> listeners = new TreeSet<>();

	private final Set<String> jobs = new TreeSet<>();

	private final Set<String> forwards = new TreeSet<>();

	private final Set<String> inboxes = new TreeSet<>();

	private final Set<String> reportedTypes = ConcurrentHashMap.newKeySet();

	void type(String name) {
		this.types.add(name);
	}

	void listener(String name, BeanMethod source) {
		this.listeners.add(name + " (" + source.shortName() + ")");
	}

	void job(String name, BeanMethod source, String cron) {
		this.jobs.add(name + " (" + source.shortName() + (cron.isEmpty() ? "" : ", cron " + cron) + ")");
	}

	void forward(String name, Collection<String> types, String sink) {
		this.forwards.add(name + " (" + String.join(" ", types) + " to " + sink + ")");
	}

	void inbox(BeanMethod source) {
		this.inboxes.add(source.shortName());
	}

	void watchUnreceivedTypes(Worker.Builder worker) {
		worker.onBacklog(Duration.ofHours(1), this::warnOfUnreceivedTypes);
	}

	void report() {
		log("event types", this.types);
		log("listeners", this.listeners);
		log("jobs", this.jobs);
		if (!this.forwards.isEmpty()) {
			log("forwards", this.forwards);
		}
		if (!this.inboxes.isEmpty()) {
			log("inboxes", this.inboxes);
		}
	}

	/** Only the database knows the subscriptions of other services. */
	private void warnOfUnreceivedTypes(Backlog backlog) {
		for (String type : backlog.typesWithoutSubscription()) {
			if (this.reportedTypes.add(type)) {
				logger.warn("No subscription receives the event type " + type
						+ ". Add a @PostriderListener or a @PostriderForward, unless only workflows wait for it");
			}
		}
	}

	private static void log(String subject, Set<String> names) {
		logger.info("Postrider's " + subject + ": " + (names.isEmpty() ? "none" : String.join(", ", names)));
	}

}
