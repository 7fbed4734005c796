package io.github.postrider.spring;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.UUID;

import io.github.postrider.Enqueued;
import io.github.postrider.JobHandle;
import io.github.postrider.JobKind;
import io.github.postrider.JsonCodec;
import io.github.postrider.NewEvent;
import io.github.postrider.NewJob;
import io.github.postrider.NewSchedule;
import io.github.postrider.Schedule;
import io.github.postrider.StandIn;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Serves while Postrider is disabled: in a test with the stand-in, and otherwise by
 * refusing.
 */
final class DisabledOutbox implements Outbox {

	private final JsonCodec json;

	private final @Nullable StandIn standIn;

	DisabledOutbox(JsonCodec json, @Nullable StandIn standIn) {
		this.json = json;
		this.standIn = standIn;
	}

	@Override
	public JsonCodec json() {
		return this.json;
	}

	@Override
	public UUID record(NewEvent event) {
		StandIn kept = inTransaction(event.type());
		UUID id = kept.record(event);
		onRollback(() -> kept.forget(id));
		return id;
	}

	@Override
	public List<UUID> recordAll(List<NewEvent> events) {
		return events.stream().map(this::record).toList();
	}

	@Override
	public Enqueued enqueue(NewJob job) {
		StandIn kept = inTransaction(job.kind());
		Enqueued enqueued = kept.enqueue(job);
		onRollback(() -> kept.forget(enqueued));
		return enqueued;
	}

	@Override
	public List<Enqueued> enqueueAll(List<NewJob> jobs) {
		return jobs.stream().map(this::enqueue).toList();
	}

	@Override
	public JobHandle job(JobKind<?> kind, long id) {
		throw withoutDatabase("no job runs that could be awaited or followed");
	}

	@Override
	public @Nullable Long findJob(JobKind<?> kind, String key, String tenant) {
		return forReading().findJob(kind, key, tenant);
	}

	@Override
	public Schedule.Change setSchedule(NewSchedule schedule) {
		return inTransaction("a schedule").setSchedule(schedule, DisabledOutbox::onRollback);
	}

	@Override
	public boolean deleteSchedule(JobKind<?> kind, String key, String tenant) {
		return inTransaction("the deletion of a schedule").deleteSchedule(kind, key, tenant,
				DisabledOutbox::onRollback);
	}

	@Override
	public <A> List<Schedule<A>> schedules(JobKind<A> kind, String tenant) {
		return forReading().schedules(kind, tenant);
	}

	@Override
	public <T extends @Nullable Object> T execute(PostriderTemplate.Callback<T> callback) {
		return query(callback);
	}

	@Override
	public <T extends @Nullable Object> T query(PostriderTemplate.Callback<T> callback) {
		throw withoutDatabase("execute() and query() have no database");
	}

	private static SetupException withoutDatabase(String consequence) {
		return new SetupException("Postrider is disabled, so " + consequence + ".",
				"Use PostgreSQL and remove postrider.enabled=false. A test can also mock PostriderTemplate.");
	}

	private static void onRollback(Runnable forget) {
		TransactionSynchronizationManager.registerSynchronization(new Undo(forget));
	}

	private StandIn forReading() {
		if (this.standIn == null) {
			throw withoutDatabase("it has no jobs or schedules to read");
		}
		return this.standIn;
	}

	private StandIn inTransaction(String name) {
		if (this.standIn == null) {
			throw new SetupException("Postrider is disabled, so it cannot store " + name + ".",
					"Remove postrider.enabled=false. To run no handlers, set postrider.worker.auto-startup=false. "
							+ "For tests, add postrider-spring-boot-starter-test, whose stand-in records.");
		}

		if (!TransactionSynchronizationManager.isActualTransactionActive()
				|| !TransactionSynchronizationManager.isSynchronizationActive()) {
			throw new IllegalTransactionStateException(TransactionTracker.NEEDS_TRANSACTION);
		}
		if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
			throw new IllegalTransactionStateException(TransactionTracker.IS_READ_ONLY);
		}
		return this.standIn;
	}

	/** Takes a write back with its transaction, or with an earlier savepoint. */
	private static final class Undo implements TransactionSynchronization {

		private final Runnable forget;

		private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>(2));

		Undo(Runnable forget) {
			this.forget = forget;
		}

		@Override
		public void savepoint(Object savepoint) {
			this.laterSavepoints.add(savepoint);
		}

		@Override
		public void savepointRollback(Object savepoint) {
			if (!this.laterSavepoints.contains(savepoint)) {
				this.forget.run();
			}
		}

		@Override
		public void afterCompletion(int status) {
			if (status != STATUS_COMMITTED) {
				this.forget.run();
			}
		}

	}

}
