package com.example;

import java.util.stream.IntStream;

import com.example.Applications.Numbered;
import io.github.postrider.Job;
import io.github.postrider.Step;
import io.github.postrider.spring.PostriderInbox;
import io.github.postrider.spring.PostriderJob;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static com.example.Applications.application;
import static com.example.Applications.clear;
import static com.example.Applications.enqueue;
import static com.example.Applications.ids;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;

/** Handlers share the pool, and Kafka's listeners may share an inbox. */
class SharingTests {

	@RegisterExtension
	final Logs logs = new Logs();

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@ParameterizedTest
	@ValueSource(strings = { "reading", "stepping", "reading-and-stepping" })
	void everyTransactionOfAHandlerLeavesAConnectionForAnInnerOne(String kind) {
		application().withBean(Nesting.class)
			.withPropertyValues("spring.datasource.hikari.maximum-pool-size=2", "postrider.worker.concurrency=10")
			.run((context) -> {
				IntStream.range(0, 10).forEach((id) -> enqueue(context, kind, id));

				assertThat(testing(context).runDue()).hasSize(10);
				assertThat(ids("receipt")).hasSize(10);
			});
	}

	@ParameterizedTest
	@ValueSource(classes = { TwoGroups.class, GroupAndPattern.class })
	void twoGroupsWithOneTopicAndInboxAreRefusedUnderStrictAndOtherwiseWarnedOf(Class<?> listeners) {
		application().withBean(listeners)
			.withPropertyValues("postrider.strict=true")
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining("only one of them gets each record"));

		application().withBean(listeners).run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.logs.takeRefusals()).singleElement().asString().contains("billing");
	}

	@Test
	void handlersOfOneListenerAndListenersOfOtherTopicsMayShareAnInbox() {
		application().withBean(OneGroup.class)
			.withPropertyValues("postrider.strict=true")
			.run((context) -> assertThat(context).hasNotFailed());
	}

	static class Nesting extends Writer {

		@Autowired
		PlatformTransactionManager manager;

		@PostriderJob("reading")
		@Transactional(readOnly = true)
		void read(Numbered note) {
			writeInNewTransaction(note);
		}

		@PostriderJob("stepping")
		void step(Job<Numbered> job) throws Exception {
			job.stepInTransaction(Step.of("write"), (connection) -> writeInNewTransaction(job.arguments()));
		}

		@PostriderJob("reading-and-stepping")
		@Transactional(readOnly = true)
		void readAndStep(Job<Numbered> job) throws Exception {
			job.stepInTransaction(Step.of("write"), (connection) -> {
				write(job.arguments());
				return true;
			});
		}

		private boolean writeInNewTransaction(Numbered note) {
			new TransactionTemplate(this.manager,
					new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW))
				.executeWithoutResult((status) -> write(note));
			return true;
		}

	}

	static class TwoGroups {

		@KafkaListener(id = "invoices", topics = "orders")
		@PostriderInbox("billing")
		void invoice(String order) {
		}

		@KafkaListener(id = "loyalty", topics = { "returns", "${topic:orders}" })
		@PostriderInbox("billing")
		void reward(String order) {
		}

	}

	@KafkaListener(topicPattern = "ord.*")
	static class GroupAndPattern {

		@KafkaHandler
		@PostriderInbox("billing")
		void invoice(String order) {
		}

		@KafkaListener(groupId = "loyalty", topics = "orders")
		@PostriderInbox("billing")
		void reward(String order) {
		}

	}

	@KafkaListener(id = "billing", topics = "orders")
	static class OneGroup {

		@KafkaHandler
		@PostriderInbox("billing")
		void text(String order) {
		}

		@KafkaHandler
		@PostriderInbox("billing")
		void number(Long order) {
		}

		@KafkaListener(id = "retries", topics = "orders-again")
		@PostriderInbox("billing")
		void again(String order) {
		}

		@KafkaListener(id = "loyalty", topics = "orders")
		@PostriderInbox("loyalty")
		void reward(String order) {
		}

	}

}
