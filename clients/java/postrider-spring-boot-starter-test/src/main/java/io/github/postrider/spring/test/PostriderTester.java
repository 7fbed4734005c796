package io.github.postrider.spring.test;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import io.github.postrider.Event;
import io.github.postrider.EventType;
import io.github.postrider.JobKind;
import io.github.postrider.LogEntry;
import io.github.postrider.StandIn;
import io.github.postrider.Testing;
import io.github.postrider.spring.PostriderTemplate;
import io.github.postrider.spring.PostriderWorker;
import io.github.postrider.spring.RecordedEvent;
import io.github.postrider.spring.RecordedEvents;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;
import org.springframework.util.function.SingletonSupplier;

/**
 * Shows a test its events and jobs, and lets it decide when handlers run and how much
 * time passes. Inject it into a test that has {@link PostriderTest} or
 * {@link AutoConfigurePostriderTester}.
 * <p>
 * Without PostgreSQL, it shows what a {@link StandIn} has kept, and can run no handler.
 */
public final class PostriderTester {

	private final PostriderTemplate template;

	private final Supplier<Testing> testing;

	private final @Nullable StandIn standIn;

	PostriderTester(PostriderTemplate template, ObjectProvider<PostriderWorker> worker,
			ObjectProvider<StandIn> standIn) {
		this.template = template;
		this.testing = SingletonSupplier.of(() -> worker.getObject().testing());
		this.standIn = standIn.getIfAvailable();
	}

	/**
	 * Returns all events that the test's transaction sees, or else the committed ones,
	 * oldest first.
	 */
	public List<Event<Object>> recorded() {
		return list(StandIn::recorded, (_, connection) -> this.testing.get().recorded(connection));
	}

	/**
	 * Returns the payloads of the events of one class, oldest first.
	 * @throws IllegalArgumentException if the class has no {@link RecordedEvent} of its
	 * own
	 */
	public <T> List<T> recorded(Class<T> eventClass) {
		EventType<T> type = RecordedEvents.typeOf(eventClass);
		List<Event<T>> events = list((kept) -> kept.recorded(type),
				(_, connection) -> this.testing.get().recorded(connection, type));
		return events.stream().map(Event::data).toList();
	}

	/** Returns all jobs with their states and outputs, finished or not, oldest first. */
	public List<Testing.EnqueuedJob<Object>> enqueued() {
		return list(StandIn::enqueued, (_, connection) -> this.testing.get().enqueued(connection));
	}

	/** Returns the arguments of the jobs of a kind, finished or not, oldest first. */
	public <A> List<A> enqueued(String kind, Class<A> arguments) {
		JobKind<A> typed = JobKind.of(kind, arguments);
		List<Testing.EnqueuedJob<A>> jobs = list((kept) -> kept.enqueued(typed),
				(_, connection) -> this.testing.get().enqueued(connection, typed));
		return jobs.stream().map(Testing.EnqueuedJob::arguments).toList();
	}

	/** Returns what an enqueued job without a tenant has logged so far. */
	public List<LogEntry> log(long jobId) {
		return log(jobId, "");
	}

	/** Returns what a tenant's job has logged so far. */
	public List<LogEntry> log(long jobId, String tenant) {
		return list((_) -> List.of(), (_, connection) -> this.testing.get().log(connection, jobId, tenant));
	}

	/**
	 * Runs handlers until nothing is due, and returns their runs, as
	 * {@link Testing#runDue Testing.runDue} does.
	 * @throws AssertionError if a handler has failed. Its cause is the first such error
	 * @throws IllegalStateException in a transaction, or without PostgreSQL
	 */
	public List<Testing.Run> runDue() {
		return outsideTransaction().runDue();
	}

	/**
	 * Like {@link #runDue runDue}, but returns failed runs instead of throwing. To test a
	 * retry, call this, {@link #advance advance} past the backoff, and run again.
	 */
	public List<Testing.Run> runDueAllowingFailures() {
		return outsideTransaction().runDueAllowingFailures();
	}

	/**
	 * Lets up to ten years pass for delays, backoffs, sleeps, waits, expiry and
	 * schedules. The application's clock does not change. It runs no handler; call
	 * {@link #runDue runDue} afterwards.
	 * @throws IllegalStateException in a transaction, or without PostgreSQL
	 */
	public void advance(Duration span) {
		outsideTransaction().advance(span);
	}

	/**
	 * Deletes all events, jobs and schedules, as happens before each test.
	 * @throws IllegalStateException in a transaction on PostgreSQL
	 */
	public void reset() {
		if (this.standIn != null) {
			this.standIn.reset();
		}
		else {
			outsideTransaction().reset();
		}
	}

	private <T> List<T> list(Function<StandIn, List<T>> inMemory, PostriderTemplate.Callback<List<T>> inDatabase) {
		return (this.standIn != null) ? inMemory.apply(this.standIn) : this.template.query(inDatabase);
	}

	private Testing outsideTransaction() {
		Assert.state(this.standIn == null, "Without PostgreSQL, Postrider only records. "
				+ "Give this test PostgreSQL, or call the handler's method with what was recorded.");
		Assert.state(!TransactionSynchronizationManager.isActualTransactionActive(),
				"The engine sees only what is committed. "
						+ "Remove @Transactional from the test, or commit with TestTransaction first.");
		return this.testing.get();
	}

}
