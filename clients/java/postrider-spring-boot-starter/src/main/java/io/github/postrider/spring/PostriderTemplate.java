package io.github.postrider.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

import io.github.postrider.Enqueued;
import io.github.postrider.NewEvent;
import io.github.postrider.NewJob;
import io.github.postrider.Postrider;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Records events and enqueues jobs in Spring's current transaction. Without one that can
 * still commit, it throws {@code IllegalTransactionStateException}. Postrider's refusals
 * are {@code PostriderException}s, and other errors of the database are
 * {@code DataAccessException}s.
 */
public class PostriderTemplate {

	private final Postrider postrider;

	private final SpringTransactions transactions;

	private final Observations observations;

	private final JdbcTemplate jdbc;

	private final Runnable requireDeclarations;

	PostriderTemplate(Postrider postrider, SpringTransactions transactions, Observations observations,
			Runnable requireDeclarations) {
		this.postrider = postrider;
		this.transactions = transactions;
		this.observations = observations;
		this.jdbc = new JdbcTemplate(transactions.dataSource());
		this.requireDeclarations = requireDeclarations;
	}

	/**
	 * Records an object that has {@link RecordedEvent}, without calling Spring's own
	 * listeners.
	 */
	public UUID record(Object event) {
		return record(EventClass.of(event.getClass()).event(event));
	}

	/** Records an event, and returns its id. */
	public UUID record(NewEvent event) {
		return send(event.type(), (client, connection) -> client.record(connection, event));
	}

	/** Records up to 10,000 events with one statement. */
	public List<UUID> recordAll(List<NewEvent> events) {
		return send("events", (client, connection) -> client.recordAll(connection, events));
	}

	/** Enqueues a job that is due at once. */
	public Enqueued enqueue(String kind, @Nullable Object arguments) {
		return enqueue(NewJob.of(kind, arguments));
	}

	/** Enqueues a job with options, such as a delay. */
	public Enqueued enqueue(NewJob job) {
		return send(job.kind(), (client, connection) -> client.enqueue(connection, job));
	}

	/** Enqueues up to 10,000 jobs with one statement. */
	public List<Enqueued> enqueueAll(List<NewJob> jobs) {
		return send("jobs", (client, connection) -> client.enqueueAll(connection, jobs));
	}

	/**
	 * Makes any other call of the library in the transaction, such as {@code cancelJob}.
	 */
	public <T extends @Nullable Object> T execute(Callback<T> callback) {
		this.requireDeclarations.run();
		this.transactions.connection();
		return query(callback);
	}

	/**
	 * Makes a call that only reads, such as {@code jobStatus}. It joins a transaction,
	 * but needs none.
	 */
	public <T extends @Nullable Object> T query(Callback<T> callback) {
		// JdbcTemplate applies the transaction's timeout, and translates errors.
		return this.jdbc.execute((Connection connection) -> callback.call(this.postrider, connection));
	}

	private <T> T send(String destination, Callback<T> callback) {
		return this.observations.send(destination, () -> execute(callback));
	}

	/** A call of the library on a connection that Spring manages. */
	@FunctionalInterface
	public interface Callback<T extends @Nullable Object> {

		/** Makes the call, without committing or closing the connection. */
		T call(Postrider postrider, Connection connection) throws SQLException;

	}

}
