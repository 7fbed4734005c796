package com.example;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import com.example.Applications.Numbered;
import com.example.jpa.Note;
import io.github.postrider.Event;
import io.github.postrider.Testing;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderTemplate;
import io.github.postrider.spring.RecordedEvent;
import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static com.example.Applications.application;
import static com.example.Applications.clear;
import static com.example.Applications.enqueue;
import static com.example.Applications.ids;
import static com.example.Applications.inTransaction;
import static com.example.Applications.subjects;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class RecordingTests {

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@ParameterizedTest
	@ValueSource(strings = { "JdbcTemplate", "HibernateJpa" })
	void anEventSharesTheFateOfItsTransaction(String access) {
		recording(access).run((context) -> {
			TransactionTemplate inner = transaction(context, TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			inTransaction(context, () -> context.publishEvent(new Numbered(1L)));
			inner.executeWithoutResult((outer) -> {
				context.publishEvent(new Numbered(2L));
				inner.executeWithoutResult((status) -> context.publishEvent(new Numbered(3L)));
				context.publishEvent(new Numbered(4L));
				outer.setRollbackOnly();
			});

			assertThat(subjects()).containsExactly("note:1", "note:3");
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "JdbcTemplate", "HibernateJpa" })
	void recordingIsRefusedWhereNoCommitFollows(String access) {
		recording(access).run((context) -> {
			Runnable publish = () -> context.publishEvent(new Numbered(1L));
			assertThatThrownBy(publish::run).hasMessageContaining("needs a transaction");

			TransactionTemplate readOnly = transaction(context, TransactionDefinition.PROPAGATION_REQUIRED);
			readOnly.setReadOnly(true);
			assertThatThrownBy(() -> readOnly.executeWithoutResult((status) -> publish.run()))
				.hasMessageContaining("Remove readOnly");

			List<Throwable> refusals = new ArrayList<>();
			inTransaction(context,
					() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
						@Override
						public void beforeCommit(boolean isReadOnly) {
							context.publishEvent(new Numbered(2L));
						}

						@Override
						public void afterCommit() {
							transaction(context, TransactionDefinition.PROPAGATION_REQUIRES_NEW)
								.executeWithoutResult((status) -> context.publishEvent(new Numbered(3L)));
							refusals.add(Assertions.catchThrowable(publish::run));
						}

						@Override
						public void afterCompletion(int status) {
							refusals.add(Assertions.catchThrowable(() -> inTransaction(context, publish)));
						}
					}));

			assertThat(refusals).hasSize(2)
				.allSatisfy((refusal) -> assertThat(refusal).hasMessageContaining("already ended"));
			assertThat(subjects()).containsExactly("note:2", "note:3");
		});
	}

	@Test
	void aFlushOfJpaCanRecordAndCanFailAHandler() {
		recording("HibernateJpa").withBean(Notes.class).run((context) -> {
			context.getBean(Notes.class).save(new Numbered(1L));
			enqueue(context, "note.save", 2);
			enqueue(context, "note.save", 11);

			assertThat(testing(context).runDueAllowingFailures()).filteredOn(Testing.Run::hasFailed)
				.singleElement()
				.satisfies((run) -> assertThat(run.error()).hasMessageContaining("too long"));
			assertThat(ids("note")).containsExactly(1L, 2L);
			assertThat(subjects()).containsExactly("note:1", "note:2");
		});
	}

	@Test
	void anEventTakesItsTemplatesAndTheApplicationsMapperOnThePublishersThread() {
		SimpleApplicationEventMulticaster multicaster = new SimpleApplicationEventMulticaster();
		multicaster.setTaskExecutor(new SimpleAsyncTaskExecutor());

		recording("JdbcTemplate")
			.withBean("applicationEventMulticaster", SimpleApplicationEventMulticaster.class, () -> multicaster)
			.withPropertyValues("spring.jackson.property-naming-strategy=SNAKE_CASE")
			.run((context) -> {
				inTransaction(context, () -> context.publishEvent(new Paid(7, "acme")));
				assertThatThrownBy(() -> inTransaction(context, () -> context.publishEvent(new Paid(8, null))))
					.hasMessageContaining("#{shop} is null");

				List<Event<Object>> events = context.getBean(PostriderTemplate.class)
					.query((postrider, connection) -> testing(context).recorded(connection));
				assertThat(events).singleElement()
					.extracting(Event::subject, Event::key, Event::tenant, Event::data)
					.containsExactly("order:7", "shop:acme", "acme", Map.of("order_id", 7, "shop", "acme"));
			});
	}

	@Test
	void onlyATransactionOfTheMarkedDataSourceCounts() {
		recording("JdbcTemplate").withUserConfiguration(TwoDataSources.class).run((context) -> {
			TransactionTemplate marked = new TransactionTemplate(
					context.getBean("markedManager", PlatformTransactionManager.class));
			marked
				.executeWithoutResult((status) -> inTransaction(context, () -> context.publishEvent(new Numbered(1L))));

			assertThatThrownBy(() -> inTransaction(context, () -> {
				new JdbcTemplate(context.getBean("marked", DataSource.class)).execute("select 1");
				context.publishEvent(new Numbered(2L));
			})).hasMessageContaining("not on Postrider's data source");
			assertThat(subjects()).containsExactly("note:1");
		});
	}

	private static ApplicationContextRunner recording(String access) {
		return application(access)
			.withInitializer((context) -> AutoConfigurationPackages.register((BeanDefinitionRegistry) context,
					Note.class.getPackageName()))
			.withPropertyValues("postrider.event-packages=com.example");
	}

	private static TransactionTemplate transaction(ApplicationContext context, int propagation) {
		return new TransactionTemplate(context.getBean(PlatformTransactionManager.class),
				new DefaultTransactionDefinition(propagation));
	}

	@RecordedEvent(type = "order.paid", subject = "order:#{orderId}", key = "shop:#{shop}", tenant = "#{shop}")
	record Paid(int orderId, String shop) {
	}

	static class Notes {

		@PersistenceContext
		EntityManager entities;

		@Autowired
		PostriderTemplate postrider;

		@PostriderJob(value = "note.save", maxAttempts = 1)
		@Transactional
		void save(Numbered note) {
			this.entities
				.persist(new Note(note.id(), "x".repeat(note.id().intValue()), () -> this.postrider.record(note)));
		}

	}

}
