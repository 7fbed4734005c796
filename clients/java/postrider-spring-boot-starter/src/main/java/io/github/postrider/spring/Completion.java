package io.github.postrider.spring;

import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.Callable;

import io.github.postrider.Attempt;
import io.github.postrider.Message;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.ClassUtils;

/**
 * Completes a job in the transaction of its {@code @Transactional} handler.
 * <p>
 * This is the innermost advice of the bean's proxy. The transaction is therefore the one
 * that Spring began for the method, whatever its manager, isolation and propagation.
 */
final class Completion implements MethodInterceptor {

	private static final Set<Integer> WITHOUT_TRANSACTION = Set.of(TransactionDefinition.PROPAGATION_SUPPORTS,
			TransactionDefinition.PROPAGATION_NOT_SUPPORTED, TransactionDefinition.PROPAGATION_NEVER);

	// Each handler has its own, so that one handler can call another as a plain method.
	@SuppressWarnings("ThreadLocalUsage")
	private final ThreadLocal<Attempt> current = new ThreadLocal<>();

	private final SpringTransactions transactions;

	private Completion(SpringTransactions transactions) {
		this.transactions = transactions;
	}

	/**
	 * Advises the bean, or returns null if the method begins no transaction that can
	 * write.
	 */
	static @Nullable Completion install(BeanMethod handler, Object bean, SpringTransactions transactions) {
		TransactionAdvice advice = TransactionAdvice.find(handler, bean);
		if (advice == null) {
			return null;
		}

		TransactionAttribute attribute = advice.attribute();
		if (attribute.isReadOnly() || WITHOUT_TRANSACTION.contains(attribute.getPropagationBehavior())) {
			return null;
		}
		handler.requireRollbacks(attribute);

		try {
			advice.rehearse(transactions::connection);
		}
		catch (RuntimeException ex) {
			throw new SetupException(
					ClassUtils.getQualifiedMethodName(handler.method())
							+ " cannot complete its job in its transaction: " + ex.getMessage(),
					"Let it begin a transaction on Postrider's data source. To write to another database, "
							+ "move @Transactional to a bean that it calls.",
					ex);
		}

		Completion completion = new Completion(transactions);
		handler.adviseInnermost(advice.proxy(), completion);
		return completion;
	}

	/** Makes a call of the handler that completes this attempt. */
	@Nullable Object during(Attempt attempt, Callable<@Nullable Object> call) throws Exception {
		this.current.set(attempt);
		try {
			return call.call();
		}
		finally {
			this.current.remove();
		}
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		Attempt attempt = this.current.get();
		if (attempt == null) {
			return invocation.proceed();
		}

		// A recursive call must not complete the job, but the next try of a retrying
		// advice must.
		TransactionStatus status = TransactionAspectSupport.currentTransactionStatus();
		this.current.remove();
		try {
			Object output = invocation.proceed();
			complete(attempt, status, output);
			return output;
		}
		catch (Throwable ex) {
			// Spring would commit after a checked exception, and the retry would write
			// again.
			status.setRollbackOnly();
			throw ex;
		}
		finally {
			this.current.set(attempt);
		}
	}

	private void complete(Attempt attempt, TransactionStatus status, @Nullable Object output) {
		if (status.isRollbackOnly()) {
			throw new UnexpectedRollbackException("The handler returned, but its transaction was marked as "
					+ "rollback-only. To give up without a retry, throw DiscardException.");
		}

		// Completing locks the job, so JPA's pending writes, which may wait for locks, go
		// first.
		status.flush();

		try {
			if (attempt instanceof Message message && output != null) {
				message.complete(this.transactions.connection(), output);
			}
			else {
				attempt.complete(this.transactions.connection());
			}
		}
		catch (SQLException ex) {
			throw new UncategorizedSQLException("Completing a job of " + attempt.name(), null, ex);
		}
	}

}
