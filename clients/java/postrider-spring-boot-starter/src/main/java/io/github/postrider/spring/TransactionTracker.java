package io.github.postrider.spring;

import java.sql.Connection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Knows which connections are in a transaction that has yet to commit.
 * <p>
 * Spring's own flags cannot tell. They stay set in callbacks after the commit, and they
 * are also set for a connection that was merely borrowed during another data source's
 * transaction. An event that was recorded there could be lost.
 */
final class TransactionTracker implements BeanPostProcessor, TransactionExecutionListener, PriorityOrdered {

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
					: "Postrider needs a transaction, so that events and jobs commit with your changes. "
							+ "Annotate the method with @Transactional, and call it from another bean.");
		}
		if (progress.hasEnded) {
			throw new IllegalTransactionStateException("The transaction has already ended. Call Postrider before "
					+ "the commit, or in a method with @Transactional(propagation = REQUIRES_NEW).");
		}
		if (progress.isReadOnly) {
			throw new IllegalTransactionStateException(
					"Postrider cannot write in a read-only transaction. Remove readOnly from the outermost @Transactional.");
		}

		return holder.getConnection();
	}

	/** Hears of a transaction's end before the application's callbacks do. */
	private static final class Progress implements TransactionSynchronization, PriorityOrdered {

		private final boolean isReadOnly;

		private boolean hasEnded;

		Progress(boolean isReadOnly) {
			this.isReadOnly = isReadOnly;
		}

		@Override
		public int getOrder() {
			return HIGHEST_PRECEDENCE;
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

}
