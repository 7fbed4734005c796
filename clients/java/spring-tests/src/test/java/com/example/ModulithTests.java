package com.example;

import java.io.IOException;
import java.util.stream.Stream;

import com.example.Applications.Numbered;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderListener;
import io.github.postrider.spring.RecordedEvent;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;

import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static com.example.Applications.await;
import static com.example.Applications.clear;
import static com.example.Applications.ids;
import static com.example.Applications.inTransaction;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;

/** Follows the manual's move, with Spring Modulith's own registry. */
class ModulithTests {

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@Test
	void anIncompletePublicationReachesOnlyItsOwnListenerOnce() throws IOException {
		ApplicationContextRunner modulith = application("EventPublication", "JdbcEventPublication",
				"JacksonEventSerialization", "TaskExecution")
			.withPropertyValues("spring.modulith.events.jdbc.schema-initialization.enabled=true")
			.withBean(Staying.class);
		String move = Manual.blocks(Manual.MODULITH, "sql")
			.getFirst()
			.replace("com.example.Receipts", Before.class.getName())
			.replace("com.example.OrderCompleted", OrderCompleted.class.getName());

		modulith.withPropertyValues("postrider.enabled=false").withBean(Before.class).run((context) -> {
			inTransaction(context, () -> Stream.of(1L, 2L).map(OrderCompleted::new).forEach(context::publishEvent));
			await("only the failing publication is incomplete", () -> incomplete() == 1);
		});

		modulith.withBean(After.class).run((context) -> {
			inTransaction(context, () -> context.publishEvent(new OrderCompleted(3)));
			assertThat(SQL.queryForList(move)).hasSize(1);
			assertThat(SQL.queryForList(move)).isEmpty();

			testing(context).runDue();
			await("no publication is incomplete", () -> incomplete() == 0);
		});

		assertThat(ids("receipt")).containsExactly(-3L, -2L, -1L, 1L, 2L, 3L);
	}

	private static int incomplete() {
		return SQL.queryForObject("select count(*) from event_publication where completion_date is null",
				Integer.class);
	}

	@RecordedEvent(type = "order.completed", subject = "order:#{id}")
	record OrderCompleted(long id) {
	}

	static class Before extends Writer {

		@ApplicationModuleListener
		void on(OrderCompleted order) {
			Assert.state(order.id() != 2, "the printer is down");
			write(new Numbered(order.id()));
		}

	}

	static class After extends Writer {

		@PostriderListener("receipts")
		@PostriderJob("receipts.incomplete")
		@Transactional
		void on(OrderCompleted order) {
			this.jdbc.update("insert into receipt values (?)", order.id());
		}

	}

	static class Staying extends Writer {

		@ApplicationModuleListener
		void on(OrderCompleted order) {
			write(new Numbered(-order.id()));
		}

	}

}
