package io.github.postrider.spring;

import java.sql.Connection;
import java.util.Objects;
import java.util.function.Supplier;

import javax.sql.DataSource;

import io.github.postrider.Postrider;
import io.github.postrider.Transactions;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.util.function.SingletonSupplier;

/** The transactions of the data source that has Postrider's schema. */
final class SpringTransactions implements Transactions {

	private final DataSource dataSource;

	private final Supplier<PlatformTransactionManager> manager;

	private final TransactionTracker tracker;

	private final Supplier<PoolShare> poolShare;

	SpringTransactions(DataSource dataSource, Supplier<PlatformTransactionManager> manager,
			TransactionTracker tracker) {
		// Transaction managers bind their connections to the target of such a proxy.
		this.dataSource = (dataSource instanceof TransactionAwareDataSourceProxy proxy)
				? Objects.requireNonNull(proxy.getTargetDataSource()) : dataSource;
		this.manager = SingletonSupplier.of(manager);
		this.tracker = tracker;
		this.poolShare = SingletonSupplier.of(() -> new PoolShare(HikariPools.size(this.dataSource)));
	}

	DataSource dataSource() {
		return this.dataSource;
	}

	PlatformTransactionManager manager() {
		return this.manager.get();
	}

	/** Returns the connection of the open transaction, or throws with advice. */
	Connection connection() {
		return this.tracker.connection(this.dataSource);
	}

	/** Returns a client whose failure, if it is caught, makes the commit throw. */
	Postrider guard(Postrider postrider) {
		return this.tracker.guard(postrider, this.dataSource);
	}

	PoolShare poolShare() {
		return this.poolShare.get();
	}

	@Override
	public <T extends @Nullable Object> T run(Transactions.Work<T> work) throws Exception {
		return poolShare().during(() -> run(manager(), TransactionDefinition.withDefaults(), work));
	}

	/** Runs the work in a new transaction, and returns only if that has committed. */
	<T extends @Nullable Object> T run(PlatformTransactionManager manager, TransactionDefinition options,
			Transactions.Work<T> work) throws Exception {
		DefaultTransactionDefinition definition = new DefaultTransactionDefinition(options);
		definition.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		TransactionStatus status = manager.getTransaction(definition);

		T result;
		try {
			result = work.run(connection());
		}
		catch (Throwable failure) {
			try {
				manager.rollback(status);
			}
			catch (RuntimeException rollbackFailure) {
				failure.addSuppressed(rollbackFailure);
			}
			throw failure;
		}

		manager.commit(status);
		return result;
	}

}
