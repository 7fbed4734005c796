package io.github.postrider.spring.test;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

import io.github.postrider.Event;
import io.github.postrider.EventType;
import io.github.postrider.JobKind;
import io.github.postrider.Testing;
import io.github.postrider.spring.PostriderTemplate;
import io.github.postrider.spring.PostriderWorker;
import io.github.postrider.spring.RecordedEvent;

import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;
import org.springframework.util.function.SingletonSupplier;

/**
 * Shows a test its events and jobs, and lets it decide when handlers run and how much
 * time passes.
 */
public final class PostriderTester {

	private final PostriderTemplate template;

	private final Supplier<Testing> testing;

	PostriderTester(PostriderTemplate template, PostriderWorker worker) {
		this.template = template;
		this.testing = SingletonSupplier.of(worker::testing);
	}

	/**
	 * Returns all events that the test's transaction sees, or else the committed ones,
	 * oldest first.
	 */
	public List<Event<Object>> recorded() {
		return this.template.query((postrider, connection) -> this.testing.get().recorded(connection));
	}

	/**
	 * Returns the payloads of the events of a class with {@link RecordedEvent}, oldest
	 * first.
	 */
	public <T> List<T> recorded(Class<T> eventClass) {
		RecordedEvent annotation = AnnotatedElementUtils.getMergedAnnotation(eventClass, RecordedEvent.class);
		if (annotation == null) {
			throw new IllegalArgumentException(
					eventClass.getName() + " has no @RecordedEvent of its own. Use recorded().");
		}

		EventType<T> type = EventType.of(annotation.type(), eventClass);
		List<Event<T>> events = this.template
			.query((postrider, connection) -> this.testing.get().recorded(connection, type));
		return events.stream().map(Event::data).toList();
	}

	/** Returns all jobs with their states and outputs, finished or not, oldest first. */
	public List<Testing.EnqueuedJob<Object>> enqueued() {
		return this.template.query((postrider, connection) -> this.testing.get().enqueued(connection));
	}

	/** Returns the arguments of the jobs of a kind, finished or not, oldest first. */
	public <A> List<A> enqueued(String kind, Class<A> arguments) {
		List<Testing.EnqueuedJob<A>> jobs = this.template
			.query((postrider, connection) -> this.testing.get().enqueued(connection, JobKind.of(kind, arguments)));
		return jobs.stream().map(Testing.EnqueuedJob::arguments).toList();
	}

	/** Runs handlers until nothing is due. A handler's failure fails the test. */
	public List<Testing.Run> runDue() {
		return outsideTransaction().runDue();
	}

	/**
	 * Runs handlers until nothing is due, and returns their failures with the other runs.
	 */
	public List<Testing.Run> runDueAllowingFailures() {
		return outsideTransaction().runDueAllowingFailures();
	}

	/**
	 * Lets time pass for delays, backoffs, sleeps and schedules. The application's clock
	 * stays.
	 */
	public void advance(Duration span) {
		outsideTransaction().advance(span);
	}

	/** Deletes all events and jobs, as happens before each test. */
	public void reset() {
		outsideTransaction().reset();
	}

	private Testing outsideTransaction() {
		Assert.state(!TransactionSynchronizationManager.isActualTransactionActive(),
				"The engine sees only what is committed. "
						+ "Remove @Transactional from the test, or commit with TestTransaction first.");
		return this.testing.get();
	}

}
