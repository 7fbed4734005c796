package io.github.postrider.spring;

import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import io.github.postrider.Handler;
import io.github.postrider.Inbox;
import io.github.postrider.Postrider;
import io.github.postrider.PostriderException;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.KafkaListeners;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Calls a Kafka listener with the records that it has not applied, in one transaction
 * with the inbox.
 */
final class InboxMethod {

	private static final Set<Integer> JOINING = Set.of(TransactionDefinition.PROPAGATION_REQUIRED,
			TransactionDefinition.PROPAGATION_MANDATORY, TransactionDefinition.PROPAGATION_SUPPORTS);

	private final Inbox inbox;

	private final boolean appliesReplays;

	private final SpringTransactions transactions;

	private final PlatformTransactionManager manager;

	private final TransactionDefinition definition;

	InboxMethod(BeanMethod source, PostriderInbox annotation, ApplicationContext context) {
		Object bean = context.getBean(source.beanName());
		source.invocableOn(bean);
		requireListener(source);

		String consumer = context.getEnvironment().resolveRequiredPlaceholders(annotation.value());
		if (!consumer.matches("[A-Za-z0-9._-]{1,128}")) {
			throw source.refusal("has an invalid name for its inbox.", "Use up to 128 letters, digits, ., _ and -.");
		}

		// A batch would need a savepoint for each record, and no failure here is caught.
		this.inbox = context.getBean(Postrider.class).withoutSavepoints((_) -> {
		}).inbox(consumer);
		this.appliesReplays = annotation.replays();

		TransactionAdvice advice = TransactionAdvice.find(source, bean);
		this.transactions = context.getBean(SpringTransactions.class);
		this.manager = (advice != null) ? managerOf(source, advice.attribute(), context) : this.transactions.manager();
		this.definition = (advice != null) ? advice.attribute() : TransactionDefinition.withDefaults();

		rehearse(source, advice);
		source.adviseInnermost((Advised) bean, this::rollBackAfterFailure);
	}

	private void rehearse(BeanMethod source, @Nullable TransactionAdvice advice) {
		try {
			inTransaction((_) -> {
				if (advice != null) {
					advice.rehearse(InboxMethod::requireJoined);
				}
			});
		}
		catch (Exception ex) {
			throw source.refusal("cannot use the inbox in its transaction: " + ex.getMessage(),
					"Give it a transaction that can write to Postrider's data source.");
		}
	}

	private static void requireJoined() {
		TransactionStatus status = TransactionAspectSupport.currentTransactionStatus();
		Assert.state(status.hasTransaction() && !status.isNewTransaction(), "It has another transaction manager.");
	}

	// An advice that retries or recovers must not commit the writes of a failed call.
	private @Nullable Object rollBackAfterFailure(MethodInvocation invocation) throws Throwable {
		try {
			return invocation.proceed();
		}
		catch (Throwable ex) {
			new TransactionTemplate(this.manager).executeWithoutResult(TransactionStatus::setRollbackOnly);
			throw ex;
		}
	}

	private static void requireListener(BeanMethod source) {
		Method method = source.method();
		if (Stream.of(KafkaListener.class, KafkaListeners.class, KafkaHandler.class)
			.noneMatch((annotation) -> AnnotatedElementUtils.hasAnnotation(method, annotation))) {
			throw source.refusal("has @PostriderInbox, but is no Kafka listener.",
					"Add @KafkaListener or @KafkaHandler, or call the inbox in PostriderTemplate.execute().");
		}
		if (List.of(method.getParameterTypes()).contains(Acknowledgment.class)) {
			throw source.refusal("would acknowledge a record before its transaction commits.",
					"Remove the Acknowledgment, and use the ack mode BATCH or RECORD.");
		}
		if (method.getReturnType() != void.class) {
			throw source.refusal("returns a reply, which a crash after the commit would lose.",
					"Return nothing, and record an event instead.");
		}
	}

	private PlatformTransactionManager managerOf(BeanMethod source, TransactionAttribute declared, BeanFactory beans) {
		source.requireRollbacks(declared);
		if (!JOINING.contains(declared.getPropagationBehavior())) {
			throw source.refusal("would leave the transaction of its inbox.",
					"Remove the propagation from @Transactional. The inbox begins a new transaction.");
		}

		String qualifier = declared.getQualifier();
		return StringUtils.hasText(qualifier)
				? BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, PlatformTransactionManager.class, qualifier)
				: this.transactions.manager();
	}

	void invoke(ProxyMethodInvocation invocation, Object records) throws Exception {
		if (records instanceof ConsumerRecord<?, ?> record) {
			inTransaction((connection) -> {
				if (isFirstTime(connection, record)) {
					proceed(invocation);
				}
			});
		}
		else {
			KafkaBatch batch = new KafkaBatch(invocation, (Iterable<?>) records);
			applyBatch(batch);
		}
	}

	/**
	 * Applies a batch. When one record is blamed for a failure, Spring Kafka commits the
	 * offsets of the earlier ones. Their writes were rolled back with it, so they are
	 * applied again first.
	 */
	private void applyBatch(KafkaBatch batch) throws Exception {
		BatchListenerFailedException earliest = null;
		int end = batch.size();

		while (end > 0) {
			List<Integer> fresh = new ArrayList<>();
			try {
				applyFresh(batch, end, fresh);
				break;
			}
			catch (Exception ex) {
				end = batch.blamedIndex(ex, fresh, end);
				earliest = new BatchListenerFailedException("A record of the batch failed", ex, batch.get(end));
			}
		}

		if (earliest != null) {
			throw earliest;
		}
	}

	private void applyFresh(KafkaBatch batch, int end, List<Integer> fresh) throws Exception {
		inTransaction((connection) -> {
			for (int index = 0; index < end; index++) {
				try {
					if (isFirstTime(connection, batch.get(index))) {
						fresh.add(index);
					}
				}
				catch (PostriderException | IllegalArgumentException | DateTimeException ex) {
					throw new BatchListenerFailedException("The inbox refused a record", ex, batch.get(index));
				}
			}

			if (!fresh.isEmpty()) {
				proceed(batch.callWith(fresh));
			}
		});
	}

	private void inTransaction(Handler<Connection> work) throws Exception {
		this.transactions.run(this.manager, this.definition, (connection) -> {
			work.handle(connection);

			// If the listener caught an SQL error, the driver's commit would silently
			// roll back.
			new JdbcTemplate(this.transactions.dataSource()).execute("select 1");
			return true;
		});
	}

	private boolean isFirstTime(Connection connection, ConsumerRecord<?, ?> record) {
		String id = header(record, "ce_id");
		if (id == null) {
			id = header(record, "id");
		}
		if (id == null) {
			throw new IllegalArgumentException(
					"The record %s-%d@%d has no header ce_id or id. Send it in the format binary."
						.formatted(record.topic(), record.partition(), record.offset()));
		}

		String time = header(record, "ce_time");
		String replay = this.appliesReplays ? header(record, "ce_replayid") : null;
		try {
			return this.inbox.firstTime(connection, id, (time != null) ? Instant.parse(time) : null, replay);
		}
		catch (SQLException ex) {
			throw new UncategorizedSQLException("Asking the inbox", null, ex);
		}
	}

	private static @Nullable String header(ConsumerRecord<?, ?> record, String name) {
		Header header = record.headers().lastHeader(name);
		return (header != null && header.value() != null) ? new String(header.value(), StandardCharsets.UTF_8) : null;
	}

	private static void proceed(MethodInvocation invocation) throws Exception {
		try {
			invocation.proceed();
		}
		catch (Throwable ex) {
			ReflectionUtils.rethrowException(ex);
		}
	}

}
