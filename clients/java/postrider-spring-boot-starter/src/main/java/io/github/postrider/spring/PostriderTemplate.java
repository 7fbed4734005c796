package io.github.postrider.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

import io.github.postrider.Enqueued;
import io.github.postrider.JobHandle;
import io.github.postrider.JobKind;
import io.github.postrider.NewEvent;
import io.github.postrider.NewJob;
import io.github.postrider.NewSchedule;
import io.github.postrider.Postrider;
import io.github.postrider.Schedule;
import org.jspecify.annotations.Nullable;

/**
 * Records events and enqueues jobs in Spring's current transaction. Without one that can
 * still commit, it throws {@code IllegalTransactionStateException}. Postrider's refusals
 * are {@code PostriderException}s, and other errors of the database are
 * {@code DataAccessException}s. If you catch one that has aborted the transaction, the
 * commit throws.
 */
public class PostriderTemplate {

	private final Outbox outbox;

	PostriderTemplate(Outbox outbox) {
		this.outbox = outbox;
	}

	/**
	 * Records an object that has {@link RecordedEvent}, without calling Spring's own
	 * listeners.
	 */
	public UUID record(Object event) {
		return record(EventClass.of(event.getClass()).event(event, this.outbox.json()));
	}

	/** Records an event, and returns its id. */
	public UUID record(NewEvent event) {
		return this.outbox.record(event);
	}

	/** Records up to 10,000 events with one statement. */
	public List<UUID> recordAll(List<NewEvent> events) {
		return this.outbox.recordAll(events);
	}

	/** Enqueues a job that is due at once. */
	public Enqueued enqueue(String kind, @Nullable Object arguments) {
		return enqueue(NewJob.of(kind, arguments));
	}

	/** Enqueues a job with options, such as a delay. */
	public Enqueued enqueue(NewJob job) {
		return this.outbox.enqueue(job);
	}

	/** Enqueues up to 10,000 jobs with one statement. */
	public List<Enqueued> enqueueAll(List<NewJob> jobs) {
		return this.outbox.enqueueAll(jobs);
	}

	/**
	 * Names a job, to wait for its result or follow its log. That needs no running
	 * worker. Wait after the transaction that enqueued the job has committed.
	 */
	public JobHandle job(String kind, long id) {
		return this.outbox.job(untyped(kind), id);
	}

	/**
	 * Returns the id of the newest unfinished job with this key, or else of the newest
	 * finished one, or null. It needs no transaction. A job without a tenant has the
	 * empty one.
	 */
	public @Nullable Long findJob(String kind, String key, String tenant) {
		return this.outbox.findJob(untyped(kind), key, tenant);
	}

	/** Creates or changes a schedule. */
	public Schedule.Change setSchedule(NewSchedule schedule) {
		return this.outbox.setSchedule(schedule);
	}

	/** Deletes a schedule, and returns whether it existed. */
	public boolean deleteSchedule(String kind, String key, String tenant) {
		return this.outbox.deleteSchedule(untyped(kind), key, tenant);
	}

	/** Returns a tenant's schedules of one kind. It needs no transaction. */
	public <A> List<Schedule<A>> schedules(String kind, Class<A> arguments, String tenant) {
		return this.outbox.schedules(JobKind.of(kind, arguments), tenant);
	}

	/**
	 * Makes any other call of the library in the transaction, such as {@code cancelJob}.
	 */
	public <T extends @Nullable Object> T execute(Callback<T> callback) {
		return this.outbox.execute(callback);
	}

	/**
	 * Makes a call that only reads, such as {@code jobStatus}. It joins a transaction,
	 * but needs none.
	 */
	public <T extends @Nullable Object> T query(Callback<T> callback) {
		return this.outbox.query(callback);
	}

	private static JobKind<Object> untyped(String kind) {
		return JobKind.of(kind, Object.class);
	}

	/** A call of the library on a connection that Spring manages. */
	@FunctionalInterface
	public interface Callback<T extends @Nullable Object> {

		/** Makes the call, without committing or closing the connection. */
		T call(Postrider postrider, Connection connection) throws SQLException;

	}

}
