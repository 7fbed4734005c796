package com.example;

import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

import com.example.Applications.Numbered;
import com.example.jpa.Note;
import io.github.postrider.EventType;
import io.github.postrider.JobKind;
import io.github.postrider.NewEvent;
import io.github.postrider.NewJob;
import io.github.postrider.PostriderException;
import io.github.postrider.spring.PostriderTemplate;
import io.github.postrider.spring.RecordedEvent;
import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static com.example.Applications.application;
import static com.example.Applications.clear;
import static com.example.Applications.ids;
import static com.example.Applications.inTransaction;
import static com.example.Applications.subjects;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * A transaction in which a refusal was caught commits its writes, or its commit throws.
 */
class CaughtRefusalTests {

	private static final Large LARGE = new Large("x".repeat(300_000));

	private static final NewEvent UNDECLARED = NewEvent.of("undeclared", "subject", null);

	private static final Map<String, Consumer<PostriderTemplate>> CALLS = Map.of("record",
			(postrider) -> postrider.record(LARGE), "recordAll",
			(postrider) -> postrider.recordAll(List.of(UNDECLARED)), "enqueue",
			(postrider) -> postrider.enqueue("undeclared", null), "enqueueAll",
			(postrider) -> postrider.enqueueAll(List.of(NewJob.of("undeclared", null))), "closeGroup",
			(postrider) -> postrider.execute((client, connection) -> {
				client.closeGroup(connection, "group", EventType.of("undeclared", Object.class), "");
				return null;
			}), "inbox",
			(postrider) -> postrider
				.execute((client, connection) -> client.inbox("inbox").firstTime(connection, "no id")),
			"jobStatus", (postrider) -> postrider
				.query((client, connection) -> client.jobStatus(connection, JobKind.of("\0", Object.class), 1, "")));

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@ParameterizedTest
	@ValueSource(strings = { "JdbcTemplate", "HibernateJpa" })
	void theCommitThrowsAfterEveryCallAndNoListenerHearsOfACommit(String access) {
		shop(access).run((context) -> {
			PostriderTemplate postrider = context.getBean(PostriderTemplate.class);
			List<Runnable> catching = new ArrayList<>();
			CALLS.forEach((name, call) -> catching.add(() -> assertRefused(() -> call.accept(postrider))));
			catching.add(() -> assertRefused(() -> context.publishEvent(LARGE)));
			catching.add(() -> context.publishEvent(new BeforeCommit(catching.getFirst())));
			catching.add(() -> postrider
				.execute((client, connection) -> assertThatThrownBy(() -> client.record(connection, UNDECLARED))));

			for (Runnable call : catching) {
				assertThatThrownBy(() -> order(context, call)).isInstanceOf(PostriderException.class)
					.hasMessageContaining("was rolled back");
			}
			assertThat(context.getBean(Ends.class).phases).hasSameSizeAs(catching).containsOnly("rollback");
			assertThat(ids("receipt")).isEmpty();

			order(context, () -> context.publishEvent(new Numbered(1L)));
			assertThat(ids("receipt")).containsExactly(1L);
		});
	}

	@Test
	void aTransactionThatHadWrittenNothingEndsWithoutAnError() {
		shop("JdbcTemplate").run((context) -> {
			inTransaction(context, () -> {
				context.getBean(JdbcTemplate.class).queryForList("select * from receipt");
				assertRefused(() -> context.publishEvent(LARGE));
			});
			assertThat(subjects()).isEmpty();
		});
	}

	@Test
	void theCommitAlsoThrowsAfterAnErrorThatIsNoRefusal() {
		shop("JdbcTemplate").run((context) -> {
			assertThatThrownBy(() -> order(context, () -> {
				context.getBean(JdbcTemplate.class).execute("set transaction read only");
				assertThatThrownBy(() -> context.publishEvent(new Numbered(1L)))
					.isInstanceOf(DataAccessException.class);
			})).isInstanceOf(DataAccessException.class).hasMessageContainingAll("was rolled back", "read-only");
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "JdbcTemplate", "HibernateJpa" })
	void theTransactionGoesOnAfterASavepointAnInnerTransactionOrARefusalWithoutSql(String access) {
		shop(access).run((context) -> {
			PostriderTemplate postrider = context.getBean(PostriderTemplate.class);
			order(context, () -> {
				postrider.execute((client, connection) -> {
					Savepoint savepoint = connection.setSavepoint();
					assertRefused(() -> context.publishEvent(LARGE));
					connection.rollback(savepoint);
					return null;
				});

				// JPA's transaction manager has no savepoints with Hibernate.
				assertRefused(() -> inner(context,
						access.equals("JdbcTemplate") ? TransactionDefinition.PROPAGATION_NESTED
								: TransactionDefinition.PROPAGATION_REQUIRES_NEW)
					.executeWithoutResult((status) -> context.publishEvent(LARGE)));
				assertRefused(() -> postrider.enqueue("undeclared", Double.NaN));
				context.publishEvent(new Numbered(1L));
			});

			assertThat(ids("receipt")).containsExactly(1L);
			assertThat(subjects()).containsExactly("note:1");
			assertThat(context.getBean(Ends.class).phases).containsExactly("commit");
		});
	}

	@Test
	void aRefusalThatIsCaughtInTheLastFlushOfJpaLeavesTheWritesToCommit() {
		shop("HibernateJpa").run((context) -> {
			order(context,
					() -> SharedEntityManagerCreator
						.createSharedEntityManager(context.getBean(EntityManagerFactory.class))
						.persist(new Note(1, "text", () -> assertRefused(() -> context.publishEvent(LARGE)))));

			assertThat(ids("note")).containsExactly(1L);
			assertThat(ids("receipt")).containsExactly(1L);
		});
	}

	private static void order(ApplicationContext context, Runnable rest) {
		inTransaction(context, () -> {
			context.getBean(JdbcTemplate.class).update("insert into receipt values (1)");
			context.publishEvent(new Ordered());
			rest.run();
		});
	}

	private static void assertRefused(Runnable call) {
		assertThatThrownBy(call::run).isInstanceOf(PostriderException.class);
	}

	private static TransactionTemplate inner(ApplicationContext context, int propagation) {
		return new TransactionTemplate(context.getBean(PlatformTransactionManager.class),
				new DefaultTransactionDefinition(propagation));
	}

	private static ApplicationContextRunner shop(String access) {
		return application(access).withBean(Ends.class)
			.withInitializer((context) -> AutoConfigurationPackages.register((BeanDefinitionRegistry) context,
					Note.class.getPackageName()))
			.withPropertyValues("postrider.event-packages=com.example");
	}

	@RecordedEvent(type = "large", subject = "large")
	record Large(String text) {
	}

	record Ordered() {
	}

	record BeforeCommit(Runnable action) {
	}

	static class Ends {

		final List<String> phases = new ArrayList<>();

		@TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
		void before(BeforeCommit event) {
			event.action().run();
		}

		@TransactionalEventListener
		void committed(Ordered event) {
			this.phases.add("commit");
		}

		@TransactionalEventListener(phase = TransactionPhase.AFTER_ROLLBACK)
		void rolledBack(Ordered event) {
			this.phases.add("rollback");
		}

	}

}
