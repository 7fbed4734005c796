package com.example;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import io.github.postrider.spring.PostriderInbox;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;
import org.springframework.util.backoff.FixedBackOff;

import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static com.example.Applications.await;
import static com.example.Applications.clear;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** Runs Spring Kafka's containers and error handler on a partition in memory. */
class InboxTests {

	private final Partition partition = new Partition();

	private final List<Object> skipped = new CopyOnWriteArrayList<>();

	@RegisterExtension
	final Logs logs = new Logs();

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@ParameterizedTest
	@ValueSource(classes = { Billing.class, FailingOnce.class, Retried.class, Lists.class, Polls.class })
	void eachEventIsAppliedOnceAndOneWithoutAnIdFails(Class<?> listener) {
		assertThat(consume(listener, "a", "b", "a", "anonymous", "c", "b")).containsExactly("a", "b", "c");
		assertThat(this.skipped).containsExactly("anonymous");
	}

	@Test
	void theRecordsBeforeABlamedOneAreNotLost() {
		assertThat(consume(Lists.class, "a", "a", "b", "poison", "c")).containsExactly("a", "b", "c");
		assertThat(this.skipped).containsExactly("poison");
	}

	@Test
	void aBatchThatCannotBeFilteredStopsTheStart() {
		consumer(WholeMessage.class)
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("cannot remove duplicates"));
	}

	@Test
	void springKafkasDefaultErrorHandlerIsWarnedOf() {
		consumer(Billing.class, null).run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.logs.text(Level.WARN)).containsOnlyOnce("Billing.bill has @PostriderInbox, but");
	}

	private List<String> consume(Class<?> listener, String... values) {
		Stream.of(values).forEach(this.partition::append);
		consumer(listener).run((context) -> {
			assertThat(context).hasNotFailed();
			await("all offsets are committed", () -> this.partition.committed == values.length);
		});
		assertThat(this.logs.text(Level.WARN)).doesNotContain("default error handler");
		return SQL.queryForList("select text from invoice order by text", String.class);
	}

	private ApplicationContextRunner consumer(Class<?> listener) {
		return consumer(listener,
				new DefaultErrorHandler((record, failure) -> this.skipped.add(record.value()), new FixedBackOff(0, 1)));
	}

	private ApplicationContextRunner consumer(Class<?> listener, DefaultErrorHandler errorHandler) {
		var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
		factory.setConsumerFactory(
				new DefaultKafkaConsumerFactory<String, String>(Map.of("auto.offset.reset", "earliest")) {
					@Override
					protected Consumer<String, String> createRawConsumer(Map<String, Object> settings) {
						return InboxTests.this.partition;
					}
				});
		factory.setCommonErrorHandler(errorHandler);
		factory.getContainerProperties().setIdleBetweenPolls(10);

		return application().withUserConfiguration(Kafka.class, listener)
			.withBean("kafkaListenerContainerFactory", KafkaListenerContainerFactory.class, () -> factory);
	}

	@EnableKafka
	static class Kafka {

	}

	/** A consumer that, unlike its superclass, delivers records again after a seek. */
	static class Partition extends MockConsumer<String, String> {

		private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

		private final List<ConsumerRecord<String, String>> log = new ArrayList<>();

		private final String time = Instant.now().toString();

		volatile long committed;

		@SuppressWarnings("deprecation")
		Partition() {
			super(OffsetResetStrategy.EARLIEST);
			updateBeginningOffsets(Map.of(ORDERS, 0L));
			schedulePollTask(() -> rebalance(List.of(ORDERS)));
		}

		void append(String value) {
			var record = new ConsumerRecord<>("orders", 0, this.log.size(), value, value);
			if (!value.equals("anonymous")) {
				record.headers()
					.add((this.log.size() < 2) ? "ce_id" : "id",
							UUID.nameUUIDFromBytes(value.getBytes()).toString().getBytes());
				record.headers().add("ce_time", this.time.getBytes());
			}
			this.log.add(record);
		}

		@Override
		public synchronized ConsumerRecords<String, String> poll(Duration timeout) {
			if (!assignment().isEmpty()) {
				this.log.stream().skip(position(ORDERS)).forEach(this::addRecord);
			}
			return super.poll(timeout);
		}

		@Override
		public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
			offsets.values().forEach((offset) -> this.committed = offset.offset());
		}

	}

	static class Billing extends Writer {

		@KafkaListener(id = "billing", topics = "orders")
		@PostriderInbox("billing")
		void bill(String order) {
			this.jdbc.update("insert into invoice values (?)", order);
		}

	}

	@KafkaListener(id = "billing", topics = "orders")
	@Transactional
	static class FailingOnce extends Writer {

		private final Set<String> seen = new HashSet<>();

		@KafkaHandler
		@PostriderInbox("billing")
		void bill(String order) throws IOException {
			this.jdbc.update("insert into invoice values (?)", order);
			if (this.seen.add(order)) {
				if (order.equals("b")) {
					throw new IOException("checked");
				}
				assertThatThrownBy(() -> this.jdbc.execute("select 1 / 0"));
			}
		}

	}

	@Import(Retrying.class)
	static class Retried extends Writer {

		private final Set<String> seen = new HashSet<>();

		@KafkaListener(id = "billing", topics = "orders")
		@PostriderInbox("billing")
		void bill(String order) {
			this.jdbc.update("insert into invoice values (?)", order);
			Assert.state(!this.seen.add(order), "the first try fails");
		}

	}

	static class Retrying extends DefaultPointcutAdvisor {

		Retrying() {
			super(AnnotationMatchingPointcut.forMethodAnnotation(PostriderInbox.class), (MethodInterceptor) (call) -> {
				try {
					return ((ProxyMethodInvocation) call).invocableClone().proceed();
				}
				catch (IllegalStateException ex) {
					return call.proceed();
				}
			});
		}

	}

	static class Lists extends Writer {

		@KafkaListener(id = "billing", topics = "orders", batch = "true")
		@PostriderInbox("billing")
		void bill(List<String> orders, @Header(KafkaHeaders.RECEIVED_KEY) List<String> keys) {
			keys.forEach((key) -> this.jdbc.update("insert into invoice values (?)", key));
			if (orders.contains("poison")) {
				throw new BatchListenerFailedException("poison", orders.indexOf("poison"));
			}
		}

	}

	static class Polls extends Writer {

		@KafkaListener(id = "billing", topics = "orders", batch = "true")
		@PostriderInbox("billing")
		void bill(ConsumerRecords<String, String> orders) {
			orders.forEach((order) -> this.jdbc.update("insert into invoice values (?)", order.value()));
		}

	}

	static class WholeMessage {

		@KafkaListener(id = "billing", topics = "orders", batch = "true")
		@PostriderInbox("billing")
		void bill(org.springframework.messaging.Message<List<String>> orders) {
		}

	}

}
