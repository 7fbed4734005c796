package io.github.postrider.spring;

import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

import io.github.postrider.Enqueued;
import io.github.postrider.JobHandle;
import io.github.postrider.JobKind;
import io.github.postrider.JsonCodec;
import io.github.postrider.NewEvent;
import io.github.postrider.NewJob;
import io.github.postrider.NewSchedule;
import io.github.postrider.Postrider;
import io.github.postrider.Schedule;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.JdbcTemplate;

/** Calls the library on the connection of Spring's current transaction. */
final class DatabaseOutbox implements Outbox {

	private final Postrider postrider;

	private final SpringTransactions transactions;

	private final Observations observations;

	private final JdbcTemplate jdbc;

	private final Runnable requireDeclarations;

	DatabaseOutbox(Postrider postrider, SpringTransactions transactions, Observations observations,
			Runnable requireDeclarations) {
		this.postrider = postrider;
		this.transactions = transactions;
		this.observations = observations;
		this.jdbc = new JdbcTemplate(transactions.dataSource());
		this.requireDeclarations = requireDeclarations;
	}

	@Override
	public JsonCodec json() {
		return this.postrider.json();
	}

	@Override
	public UUID record(NewEvent event) {
		return send(event.type(), (client, connection) -> client.record(connection, event));
	}

	@Override
	public List<UUID> recordAll(List<NewEvent> events) {
		return send("events", (client, connection) -> client.recordAll(connection, events));
	}

	@Override
	public Enqueued enqueue(NewJob job) {
		return send(job.kind(), (client, connection) -> client.enqueue(connection, job));
	}

	@Override
	public List<Enqueued> enqueueAll(List<NewJob> jobs) {
		return send("jobs", (client, connection) -> client.enqueueAll(connection, jobs));
	}

	@Override
	public JobHandle job(JobKind<?> kind, long id) {
		return this.postrider.job(kind, id);
	}

	@Override
	public @Nullable Long findJob(JobKind<?> kind, String key, String tenant) {
		return query((client, connection) -> Optional.ofNullable(client.findJob(connection, kind, key, tenant)))
			.orElse(null);
	}

	@Override
	public Schedule.Change setSchedule(NewSchedule schedule) {
		return execute((client, connection) -> client.setSchedule(connection, schedule));
	}

	@Override
	public boolean deleteSchedule(JobKind<?> kind, String key, String tenant) {
		return execute((client, connection) -> client.deleteSchedule(connection, kind, key, tenant));
	}

	@Override
	public <A> List<Schedule<A>> schedules(JobKind<A> kind, String tenant) {
		return query((client, connection) -> client.schedules(connection, kind, tenant));
	}

	@Override
	public <T extends @Nullable Object> T execute(PostriderTemplate.Callback<T> callback) {
		this.requireDeclarations.run();
		this.transactions.connection();
		return query(callback);
	}

	@Override
	public <T extends @Nullable Object> T query(PostriderTemplate.Callback<T> callback) {
		Postrider client = this.transactions.guard(this.postrider);

		// JdbcTemplate applies the transaction's timeout, and translates errors.
		return this.jdbc.execute((Connection connection) -> callback.call(client, connection));
	}

	private <T> T send(String destination, PostriderTemplate.Callback<T> callback) {
		return this.observations.send(destination, () -> execute(callback));
	}

}
