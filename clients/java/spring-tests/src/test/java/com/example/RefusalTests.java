package com.example;

import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.stream.Stream;

import com.example.Applications.Numbered;
import com.mistakes.Events;
import io.github.postrider.Delivery;
import io.github.postrider.spring.PostriderInbox;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderListener;
import io.github.postrider.spring.PostriderTemplate;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

import static com.example.Applications.application;
import static org.assertj.core.api.Assertions.assertThat;

class RefusalTests {

	static Stream<Class<?>> mistakes() {
		return Stream.of(RefusalTests.class.getDeclaredClasses())
			.filter((type) -> type.isAnnotationPresent(Refused.class));
	}

	@ParameterizedTest
	@MethodSource("mistakes")
	void aMistakeStopsTheStartWithAdvice(Class<?> mistake) {
		application().withPropertyValues("spring.aop.proxy-target-class=false")
			.withUserConfiguration(mistake)
			.run((context) -> {
				assertThat(context).getFailure().hasStackTraceContaining(mistake.getAnnotation(Refused.class).value());

				List<FailureAnalyzer> analyzers = SpringFactoriesLoader.forDefaultResourceLocation()
					.load(FailureAnalyzer.class, (type, name, failure) -> assertThat(name).doesNotContain("postrider"));
				assertThat(analyzers).filteredOn((analyzer) -> analyzer.getClass().getName().contains("postrider"))
					.singleElement()
					.satisfies((analyzer) -> assertThat(analyzer.analyze(context.getStartupFailure()).getAction())
						.isNotBlank());
			});
	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface Refused {

		String value();

	}

	@Refused("is asynchronous")
	static class Asynchronous {

		@PostriderJob("job")
		@Async
		void run() {
		}

	}

	@Refused("private, static or final")
	static class Final {

		@PostriderJob("job")
		@Transactional
		final void run() {
		}

	}

	@Refused("in no interface")
	static class OutsideInterface implements Runnable {

		@Override
		public void run() {
		}

		@PostriderJob("job")
		@Transactional
		void other() {
		}

	}

	@Refused("would keep its writes")
	static class KeepsWrites {

		@PostriderJob("job")
		@Transactional(noRollbackFor = IOException.class)
		void run() {
		}

	}

	@Refused("mandatory")
	static class Mandatory {

		@PostriderJob("job")
		@Transactional(propagation = Propagation.MANDATORY)
		void run() {
		}

	}

	@Refused("not on Postrider's data source")
	@Import(TwoDataSources.class)
	static class OtherDataSource {

		@PostriderJob("job")
		@Transactional
		void run() {
		}

	}

	@Refused("cannot supply")
	static class WrongParameter {

		@PostriderJob("job")
		void run(Delivery<String> delivery) {
		}

	}

	@Refused("which events")
	static class Untyped {

		@PostriderListener("listener")
		void on(String text) {
		}

	}

	@Refused("each event twice")
	static class Twice {

		@PostriderListener("listener")
		@EventListener
		void on(Numbered note) {
		}

	}

	@Refused("shares the name")
	static class SameName {

		@PostriderJob("job")
		@PostriderListener("job")
		void on(Numbered note) {
		}

	}

	@Refused("invalid attribute")
	static class BadTimeout {

		@PostriderJob(value = "job", timeout = "soon")
		void run() {
		}

	}

	@Refused("cron")
	static class BadSchedule {

		@PostriderJob(value = "job", cron = "often")
		void run() {
		}

	}

	@Refused("no singleton")
	@Scope("prototype")
	static class Prototype {

		@PostriderJob("job")
		void run() {
		}

	}

	@Refused("would acknowledge")
	static class Acknowledges {

		@KafkaListener(topics = "orders")
		@PostriderInbox("inbox")
		void on(String text, Acknowledgment acknowledgment) {
		}

	}

	@Refused("would leave the transaction")
	static class LeavesInbox {

		@KafkaListener(topics = "orders")
		@PostriderInbox("inbox")
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		void run() {
		}

	}

	@Refused("read-only")
	static class ReadOnlyInbox {

		@KafkaListener(topics = "orders")
		@PostriderInbox("inbox")
		@Transactional(readOnly = true)
		void run() {
		}

	}

	@Refused("no Kafka listener")
	static class InboxAlone {

		@PostriderInbox("inbox")
		void run() {
		}

	}

	@Refused("before its types")
	static class RecordsEarly {

		RecordsEarly(PostriderTemplate postrider) {
			postrider.record(new Numbered(1L));
		}

	}

	@Refused("created after the worker")
	static class HiddenAndLazy {

		@Bean
		@Lazy
		Object hidden() {
			return new Untyped();
		}

		@EventListener
		void use(ContextRefreshedEvent event) {
			event.getApplicationContext().getBean("hidden");
		}

	}

	@Refused("its own @RecordedEvent")
	static class TakesSiblings {

		@PostriderListener("listener")
		void on(Events.Inheriting event) {
		}

	}

	@Refused("would miss")
	@AutoConfigurationPackage(basePackageClasses = Events.class)
	static class MissesSubtype {

		@PostriderListener("listener")
		void on(Events.Base event) {
		}

	}

	@Refused("both declare")
	static class SharesType {

		@PostriderListener("first")
		void on(Events.Base event) {
		}

		@PostriderListener("second")
		void on(Events.Copy event) {
		}

	}

	@Refused("its publisher")
	static class LeaksSource {

		@PostriderListener("listener")
		void on(Events.Classic event) {
		}

	}

	@Refused("another transaction manager")
	@Import(TwoDataSources.class)
	@Qualifier("otherManager")
	static class InboxElsewhere {

		@KafkaListener(topics = "orders")
		@PostriderInbox("inbox")
		@Transactional
		void run() {
		}

	}

}
