package io.github.postrider.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

import javax.sql.DataSource;

import io.github.postrider.Postrider;
import io.github.postrider.PostriderException;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Knows which connections are in a transaction that has yet to commit, and fails the
 * commit of one that a call of Postrider has aborted.
 * <p>
 * Spring's own flags cannot tell. They stay set in callbacks after the commit, and they
 * are also set for a connection that was merely borrowed during another data source's
 * transaction. An event that was recorded there could be lost.
 */
final class TransactionTracker implements BeanPostProcessor, TransactionExecutionListener, PriorityOrdered {

	static final String NEEDS_TRANSACTION = "Postrider needs a transaction, so that events and jobs commit with your changes. "
			+ "Annotate the method with @Transactional, and call it from another bean.";

	static final String IS_READ_ONLY = "Postrider cannot write in a read-only transaction. "
			+ "Remove readOnly from the outermost @Transactional.";

	// An entry must outlast its transaction's last callback, so the collector removes it.
	private final Map<ConnectionHolder, Progress> transactions = Collections.synchronizedMap(new WeakHashMap<>());

	@Override
	public int getOrder() {
		return LOWEST_PRECEDENCE;
	}

	@Override
	public Object postProcessBeforeInitialization(Object bean, String beanName) {
		if (bean instanceof ConfigurableTransactionManager manager && bean instanceof PlatformTransactionManager) {
			Set<TransactionExecutionListener> listeners = new LinkedHashSet<>(
					manager.getTransactionExecutionListeners());
			listeners.add(this);
			manager.setTransactionExecutionListeners(listeners);
		}
		return bean;
	}

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
		if (failure != null || !transaction.isNewTransaction()
				|| !TransactionSynchronizationManager.isSynchronizationActive()) {
			return;
		}

		// Borrowed connections are unbound when a transaction begins, so a new one is its
		// own.
		for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
			if (resource instanceof ConnectionHolder holder && !this.transactions.containsKey(holder)) {
				Progress progress = new Progress(transaction.isReadOnly());
				this.transactions.put(holder, progress);
				TransactionSynchronizationManager.registerSynchronization(progress);
			}
		}
	}

	/** This follows the application's callbacks, which may have called Postrider too. */
	@Override
	public void beforeCommit(TransactionExecution transaction) {
		if (transaction.isNewTransaction() && TransactionSynchronizationManager.isSynchronizationActive()) {
			for (TransactionSynchronization each : TransactionSynchronizationManager.getSynchronizations()) {
				if (each instanceof Progress progress) {
					progress.requireNotAborted();
				}
			}
		}
	}

	/**
	 * Returns the client for this thread's transaction. It needs no savepoints while the
	 * check before the commit is still to come. JPA's last flush follows that check.
	 */
	Postrider guard(Postrider postrider, DataSource dataSource) {
		ConnectionHolder holder = (ConnectionHolder) TransactionSynchronizationManager.getResource(dataSource);
		Progress progress = this.transactions.get(holder);
		if (holder == null || progress == null || progress.isChecked || progress.hasEnded) {
			return postrider;
		}
		return postrider.withoutSavepoints((failure) -> progress.noteFailure(holder.getConnection(), failure));
	}

	/**
	 * Returns the connection of this thread's transaction, if that can still commit a
	 * write.
	 */
	Connection connection(DataSource dataSource) {
		ConnectionHolder holder = (ConnectionHolder) TransactionSynchronizationManager.getResource(dataSource);
		Progress progress = this.transactions.get(holder);

		if (holder == null || progress == null) {
			throw new IllegalTransactionStateException(TransactionSynchronizationManager.isActualTransactionActive()
					? "The transaction is not on Postrider's data source, or its manager is no bean. "
							+ "Inject a JDBC or JPA transaction manager. With several data sources, "
							+ "mark the right one with @PostriderDataSource."
					: NEEDS_TRANSACTION);
		}
		if (progress.hasEnded) {
			throw new IllegalTransactionStateException("The transaction has already ended. Call Postrider before "
					+ "the commit, or in a method with @Transactional(propagation = REQUIRES_NEW).");
		}
		if (progress.isReadOnly) {
			throw new IllegalTransactionStateException(IS_READ_ONLY);
		}

		return holder.getConnection();
	}

	/** Hears of a transaction's end before the application's callbacks do. */
	private static final class Progress implements TransactionSynchronization, PriorityOrdered {

		private final boolean isReadOnly;

		private boolean hasEnded;

		private boolean isChecked;

		private @Nullable Abort abort;

		Progress(boolean isReadOnly) {
			this.isReadOnly = isReadOnly;
		}

		@Override
		public int getOrder() {
			return HIGHEST_PRECEDENCE;
		}

		void noteFailure(Connection connection, Exception failure) {
			// Every statement after the refusal fails too, and says less.
			boolean isConsequence = failure instanceof SQLException error && "25P02".equals(error.getSQLState());
			if (this.abort == null || !isConsequence) {
				this.abort = new Abort(connection, failure);
			}
		}

		void requireNotAborted() {
			this.isChecked = true;
			if (this.abort != null) {
				this.abort.throwUnlessUndone();
			}
		}

		@Override
		public void afterCommit() {
			this.hasEnded = true;
		}

		@Override
		public void afterCompletion(int status) {
			this.hasEnded = true;
		}

	}

	/** A failed statement of Postrider's, which the application may have caught. */
	private record Abort(Connection connection, Exception failure) {

		private static final String MESSAGE = "The transaction was rolled back, because a call of Postrider had failed in it. "
				+ "To go on after a refusal, make the call in a NESTED transaction or after a savepoint. ";

		// After a TransactionException from a listener, Spring would not roll back.
		void throwUnlessUndone() {
			try (Statement statement = this.connection.createStatement()) {
				statement.execute("select 1");
			}
			catch (SQLException ex) {
				if (this.failure instanceof PostriderException refusal) {
					throw new PostriderException(refusal.kind(), MESSAGE + refusal.getMessage(), refusal);
				}
				throw new UncategorizedSQLException(MESSAGE, null,
						(this.failure instanceof SQLException first) ? first : ex);
			}
		}

	}

}
