package com.example;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.example.Applications.Numbered;
import io.github.postrider.Batch;
import io.github.postrider.Delivery;
import io.github.postrider.Job;
import io.github.postrider.Policy;
import io.github.postrider.Step;
import io.github.postrider.Testing;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderListener;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static com.example.Applications.clear;
import static com.example.Applications.enqueue;
import static com.example.Applications.ids;
import static com.example.Applications.inTransaction;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class HandlerTests {

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void aJobIsCompleteInsideItsTransactionBehindEitherProxy(boolean proxiesClasses) {
		List<String> states = new CopyOnWriteArrayList<>();
		application().withPropertyValues("spring.aop.proxy-target-class=" + proxiesClasses)
			.withBean(Jakarta.class, states)
			.withBean(RequiresNew.class, states)
			.run((context) -> {
				assertThat(context.getBeansOfType(Function.class).values())
					.allMatch((bean) -> AopUtils.isCglibProxy(bean) == proxiesClasses);
				enqueue(context, "jakarta", 1);
				enqueue(context, "requires-new", 2);
				testing(context).runDue();

				assertThat(states).containsExactlyInAnyOrder("completed 1", "completed 2");
				assertThat(ids("receipt")).containsExactly(1L, 2L);
			});
	}

	@Test
	void aFailedAttemptLeavesNoWritesAndIsRetried() {
		application().withBean(Failing.class)
			.withBean("patient", Policy.class, () -> Policy.defaults().backoff(Duration.ofHours(1)))
			.run((context) -> {
				IntStream.rangeClosed(1, 5).forEach((id) -> enqueue(context, "failing", id));
				assertThat(testing(context).runDueAllowingFailures())
					.extracting((run) -> run.error().getClass().getSimpleName())
					.containsExactlyInAnyOrder("IOException", "UnexpectedRollbackException", "IllegalStateException",
							"UncategorizedSQLException", "DuplicateKeyException");
				assertThat(ids("receipt")).isEmpty();

				testing(context).advance(Duration.ofHours(2));
				testing(context).runDue();
				assertThat(ids("receipt")).containsExactly(1L, 2L, 3L, 4L, 5L);
			});
	}

	@Test
	void aHandlerThatLostItsLeaseCannotCommit() {
		application().withBean(Overtaken.class).run((context) -> {
			enqueue(context, "overtaken", 1);

			assertThat(testing(context).runDueAllowingFailures()).singleElement().matches(Testing.Run::hasFailed);
			assertThat(ids("receipt")).isEmpty();
		});
	}

	@Test
	void lazyListenersGetEachFormOfParameter() {
		application().withBean(Forms.class)
			.withPropertyValues("least=2")
			.withInitializer(
					(context) -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
			.run((context) -> {
				inTransaction(context, () -> Stream.of(1L, 2L).map(Numbered::new).forEach(context::publishEvent));
				testing(context).runDue();

				assertThat(SQL.queryForList("select text from invoice", String.class)).containsExactlyInAnyOrder(
						"list 1", "list 2", "batch 1", "batch 2", "delivery 2", "inherited 1", "inherited 2");
			});
	}

	@Test
	void aPeriodicWorkflowWritesOnceInItsStep() {
		application().withBean(Workflow.class).run((context) -> {
			testing(context).advance(Duration.ofDays(366));
			testing(context).runDue();
			assertThat(ids("receipt")).containsExactly(1L);

			testing(context).advance(Duration.ofSeconds(601));
			testing(context).runDue();
			assertThat(ids("receipt")).containsExactly(1L, 2L);
		});
	}

	@Test
	void handlersWithInnerTransactionsShareAPoolBelowTheirConcurrency() {
		application().withBean(Nesting.class)
			.withPropertyValues("spring.datasource.hikari.maximum-pool-size=2", "postrider.worker.concurrency=10")
			.run((context) -> {
				IntStream.range(0, 20).forEach((id) -> enqueue(context, "nesting", id));

				assertThat(testing(context).runDue()).hasSize(20);
				assertThat(ids("receipt")).hasSize(20);
			});
	}

	@Test
	void aFailedDeliveryOfATransactionalBatchLeavesNoWrites() {
		application().withBean(FailingInBatch.class).run((context) -> {
			inTransaction(context, () -> Stream.of(1L, 2L).map(Numbered::new).forEach(context::publishEvent));
			testing(context).runDueAllowingFailures();

			assertThat(ids("receipt")).containsExactly(1L);
		});
	}

	@Test
	void aPipelinedListenerGetsNothingBehindAPayloadThatDoesNotFit() {
		List<List<Long>> calls = new CopyOnWriteArrayList<>();
		application().withBean(Pipelined.class, calls).run((context) -> {
			SQL.queryForList("""
					select postrider.record('note.numbered', 'note', jsonb_build_object('id', id))
					from jsonb_array_elements('[1, 2, "three", 4]') id""");
			testing(context).runDueAllowingFailures();

			assertThat(calls).containsExactly(List.of(1L, 2L), List.of(4L));
			assertThat(ids("receipt")).containsExactly(1L, 2L, 4L);
		});
	}

	static class Pipelined extends Writer {

		private final List<List<Long>> calls;

		Pipelined(List<List<Long>> calls) {
			this.calls = calls;
		}

		@PostriderListener(value = "pipelined", pipelined = true, inOrder = Policy.OnFailure.SKIP, maxAttempts = 1)
		@Transactional
		void on(List<Numbered> notes) {
			this.calls.add(notes.stream().map(Numbered::id).toList());
			notes.forEach(this::write);
		}

	}

	static class FailingInBatch extends Writer {

		@PostriderListener(value = "failing-batch", maxAttempts = 1)
		@Transactional
		void on(Batch<Numbered> batch) {
			for (Delivery<Numbered> delivery : batch.deliveries()) {
				write(delivery.data());
				if (delivery.data().id() == 2) {
					batch.fail(delivery, new IOException("refused"));
				}
			}
		}

	}

	abstract static class Watching extends Writer implements Function<Job<Numbered>, Long> {

		private final List<String> states;

		Watching(List<String> states) {
			this.states = states;
		}

		Long writeAndWatch(Job<Numbered> job) {
			write(job.arguments());
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void beforeCommit(boolean isReadOnly) {
					Watching.this.states.add(Watching.this.jdbc.queryForObject(
							"select concat(state, ' ', output) from postrider.job_status(?)", String.class, job.id()));
				}
			});
			return job.arguments().id();
		}

	}

	@jakarta.transaction.Transactional
	static class Jakarta extends Watching {

		Jakarta(List<String> states) {
			super(states);
		}

		@Override
		@PostriderJob("jakarta")
		public Long apply(Job<Numbered> job) {
			return writeAndWatch(job);
		}

	}

	static class RequiresNew extends Watching {

		RequiresNew(List<String> states) {
			super(states);
		}

		@Override
		@PostriderJob("requires-new")
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public Long apply(Job<Numbered> job) {
			return writeAndWatch(job);
		}

	}

	static class Failing extends Writer {

		@PostriderJob(value = "failing", policy = "patient")
		@Transactional
		void run(Job<Numbered> job) throws Exception {
			write(job.arguments());
			if (job.attempt() > 1) {
				return;
			}

			switch (job.arguments().id().intValue()) {
				case 1 -> throw new IOException("checked");
				case 2 -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
				case 3 -> job.step("refused", () -> write(job.arguments()));
				case 4 -> assertThatThrownBy(() -> this.jdbc.execute("select 1 / 0"));
				default -> this.jdbc.execute("""
						create temporary table fails_at_commit (id int unique initially deferred);
						insert into fails_at_commit values (1), (1)""");
			}
		}

	}

	static class Overtaken extends Writer {

		@PostriderJob("overtaken")
		@Transactional
		void run(Job<Numbered> job) {
			write(job.arguments());
			// This ends the lease as another worker's completion does.
			SQL.queryForList("select postrider.complete(id, lease_token) from postrider.job where id = ?", job.id());
		}

	}

	abstract static class Generic<T> extends Writer {

		@PostriderListener("inherited")
		void inherited(Delivery<T> delivery) {
			saw("inherited", (Numbered) delivery.data());
		}

		void saw(String form, Numbered note) {
			this.jdbc.update("insert into invoice values (?)", form + " " + note.id());
		}

	}

	@Transactional
	static class Forms extends Generic<Numbered> {

		@PostriderListener("list")
		void list(List<? extends Numbered> notes) {
			notes.forEach((note) -> saw("list", note));
		}

		@PostriderListener(value = "batch", batch = 10)
		void batch(Batch<Numbered> batch) {
			batch.deliveries().forEach((delivery) -> saw("batch", delivery.data()));
		}

		@PostriderListener(value = "delivery", types = "note.*", filter = "$.data.id >= ${least}", queue = "other",
				timeout = "5m", inOrder = Policy.OnFailure.PARK)
		void delivery(Delivery<Map<String, Long>> delivery) {
			saw("delivery", new Numbered(delivery.data().get("id")));
		}

		@PostriderListener("read-only")
		@Transactional(readOnly = true)
		void readOnly(Numbered note) {
			assertThat(this.jdbc.queryForObject("show transaction_read_only", String.class)).isEqualTo("on");
		}

	}

	static class Workflow extends Writer {

		@PostriderJob(value = "workflow", cron = "0 0 3 1 7 *", zone = "Europe/Berlin")
		void run(Job<?> job) throws Exception {
			job.stepInTransaction(Step.of("first", Boolean.class), (connection) -> {
				assertThat(connection).isSameAs(DataSourceUtils.getConnection(this.jdbc.getDataSource()));
				write(new Numbered(1L));
				return true;
			});
			job.sleep("pause", Duration.ofMinutes(10));
			write(new Numbered(2L));
		}

	}

	static class Nesting extends Writer {

		@Autowired
		PlatformTransactionManager manager;

		@PostriderJob(value = "nesting", cron = "-", timeout = "5m")
		@Transactional
		void run(Numbered note) {
			TransactionTemplate inner = new TransactionTemplate(this.manager);
			inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			inner.executeWithoutResult((status) -> write(note));
		}

	}

}
