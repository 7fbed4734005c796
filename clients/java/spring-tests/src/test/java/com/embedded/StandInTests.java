package com.embedded;

import java.time.Duration;
import java.time.Instant;

import com.values.Events.Customer;
import com.values.Events.Deleted;
import com.values.Events.Moved;
import com.values.Events.Placed;
import com.values.Events.Refunded;
import io.github.postrider.Event;
import io.github.postrider.NewJob;
import io.github.postrider.NewSchedule;
import io.github.postrider.Schedule;
import io.github.postrider.Schedule.Change;
import io.github.postrider.StandIn;
import io.github.postrider.spring.PostriderListener;
import io.github.postrider.spring.PostriderTemplate;
import io.github.postrider.spring.test.AutoConfigurePostriderTester;
import io.github.postrider.spring.test.PostriderTester;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** The tests of an application on H2, which say nothing about Postrider's settings. */
@SpringBootTest(classes = StandInTests.Application.class)
class StandInTests {

	@Autowired
	TransactionTemplate transaction;

	@Autowired
	ApplicationEventPublisher events;

	@Test
	void anExistingTestStartsAndPublishes(@Autowired StandIn standIn) {
		this.transaction.executeWithoutResult((status) -> this.events.publishEvent(new Placed(1)));

		assertThat(standIn.recorded()).extracting(Event::subject).containsExactly("order:1");
		assertThatThrownBy(() -> this.events.publishEvent(new Placed(2))).hasMessageContaining("needs a transaction");
	}

	@Nested
	@SpringBootTest(classes = Application.class,
			properties = { "spring.datasource.url=jdbc:h2:mem:postgres;MODE=PostgreSQL", "postrider.strict=true" })
	@AutoConfigurePostriderTester
	class WithTester {

		@Autowired
		TransactionTemplate transaction;

		@Autowired
		ApplicationEventPublisher events;

		@Autowired
		PostriderTemplate template;

		@Autowired
		PostriderTester postrider;

		@RepeatedTest(2)
		void eachTestBeginsEmptyAndSeesWhatWasSentAsItsClass() {
			Customer customer = new Customer(1, "Ada");
			this.transaction.executeWithoutResult((status) -> {
				this.events.publishEvent(new Deleted<>(customer));
				this.events.publishEvent(new Refunded());
				this.template.enqueue(NewJob.of("greet", customer).delay(Duration.ofDays(2)).tenant("acme"));
			});

			assertThat(this.postrider.recorded(Deleted.class)).containsExactly(new Deleted<>(customer));
			assertThat(this.postrider.recorded(Moved.class)).singleElement().isInstanceOf(Refunded.class);
			assertThat(this.postrider.enqueued("greet", Customer.class)).containsExactly(customer);
			assertThat(this.postrider.enqueued().getFirst().tenant()).isEqualTo("acme");
			assertThat(this.postrider.enqueued().getFirst().dueAt()).isAfter(Instant.now().plus(Duration.ofDays(1)));
			assertThatThrownBy(this.postrider::runDue).hasMessageContaining("only records");
		}

		@Test
		void whatIsRolledBackOrRefusedIsNotKept() {
			this.transaction.executeWithoutResult((status) -> {
				this.events.publishEvent(new Placed(1));
				this.template.enqueue("greet", null);
				status.setRollbackOnly();
			});
			this.transaction.executeWithoutResult((status) -> {
				this.events.publishEvent(new Placed(2));
				assertThatThrownBy(() -> this.template.enqueue("greet", new Fluent())).hasMessageContaining("cents");
			});

			assertThat(this.postrider.recorded(Placed.class)).containsExactly(new Placed(2));
			assertThat(this.postrider.enqueued()).isEmpty();
		}

		@Test
		void schedulesAndKeysAreKeptUnlessRolledBack() {
			Customer ada = new Customer(1, "Ada");
			long id = this.transaction.execute((status) -> {
				NewSchedule daily = NewSchedule.of("greet", "ada", "@daily", ada);
				assertThat(this.template.setSchedule(daily)).isEqualTo(Change.CREATED);
				assertThat(this.template.setSchedule(daily)).isEqualTo(Change.UNCHANGED);
				return this.template.enqueue(NewJob.of("greet", ada).key("ada")).id();
			});
			this.transaction.executeWithoutResult((status) -> {
				NewSchedule hourly = NewSchedule.of("greet", "ada", "@hourly", ada);
				assertThat(this.template.setSchedule(hourly)).isEqualTo(Change.CHANGED);
				assertThat(this.template.deleteSchedule("greet", "ada", "")).isTrue();
				assertThat(this.template.schedules("greet", Customer.class, "")).isEmpty();
				status.setRollbackOnly();
			});

			assertThat(this.template.schedules("greet", Customer.class, "")).extracting(Schedule::cron)
				.containsExactly("@daily");
			assertThat(this.template.findJob("greet", "ada", "")).isEqualTo(id);
			assertThat(this.template.findJob("greet", "ada", "acme")).isNull();
		}

	}

	static class Fluent {

		public long id = 1;

		private final long cents = System.nanoTime();

	}

	@SpringBootConfiguration
	@EnableAutoConfiguration
	static class Application {

		@PostriderListener("receipts")
		void on(Placed event) {
			throw new AssertionError("no handler runs without PostgreSQL");
		}

	}

}
