package com.example;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

import ch.qos.logback.classic.Level;
import com.example.Applications.Numbered;
import io.github.postrider.PasswordCallback;
import io.github.postrider.RunReport;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderWorker;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.annotation.Transactional;

import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static com.example.Applications.await;
import static com.example.Applications.clear;
import static com.example.Applications.enqueue;
import static com.example.Applications.ids;
import static org.assertj.core.api.Assertions.assertThat;

class LifecycleTests {

	@RegisterExtension
	final Logs logs = new Logs();

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@Test
	void theWorkerDrainsWithTheContextAndStartsWithItAgain() {
		running().run((context) -> {
			Slow slow = context.getBean(Slow.class);
			enqueue(context, "slow", 1);
			await("the handler has begun", slow.gate::hasQueuedThreads);
			assertThat(health(context)).startsWith("UP").contains("runningJobs=1");

			CompletableFuture<Void> stop = CompletableFuture.runAsync(context::stop);
			await("the drain has begun", () -> health(context).startsWith("OUT_OF_SERVICE"));
			assertThat(stop).isNotDone();
			slow.gate.release(2);
			stop.join();
			assertThat(ids("receipt")).containsExactly(1L);
			assertThat(engines()).isEmpty();

			context.start();
			enqueue(context, "slow", 2);
			await("the second job has run", () -> ids("receipt").equals(List.of(1L, 2L)));
		});
		assertThat(engines()).isEmpty();
	}

	@Test
	void aSingleRunLogsInWithTheCallbackAndDrainsWithTheContext() {
		String role = "iam_" + SQL.queryForObject("select current_database()", String.class);
		SQL.execute("create role " + role + " login superuser password 'token'");
		ApplicationContextRunner hosted = running().withBean(PasswordCallback.class, () -> (login) -> "token")
			.withPropertyValues("postrider.worker.auto-startup=false", "postrider.migrations=auto",
					"postrider.username=" + role, "postrider.password=stale");

		hosted.run((context) -> {
			Slow slow = context.getBean(Slow.class);
			PostriderWorker worker = context.getBean(PostriderWorker.class);
			enqueue(context, "slow", 1);
			CompletableFuture<RunReport> run = CompletableFuture.supplyAsync(() -> worker.runOnce(Duration.ofHours(1)));
			await("the handler has begun", slow.gate::hasQueuedThreads);

			slow.gate.release();
			context.stop();
			assertThat(engines()).isEmpty();
			assertThat(run.join().completed()).isEqualTo(1);
		});
		SQL.execute("reassign owned by " + role + " to current_user; drop role " + role);
	}

	@Test
	void aKilledEngineIsDownUntilItsHandlerEndsAndIsThenReplaced() {
		// A crash makes the later relays of its schema cautious, which would affect other
		// tests.
		running().withPropertyValues("postrider.schema=killed", "postrider.migrations=auto").run((context) -> {
			Slow slow = context.getBean(Slow.class);
			enqueue(context, "slow", 1);
			await("the handler has begun", slow.gate::hasQueuedThreads);

			engines().forEach(ProcessHandle::destroyForcibly);
			await("the failure shows", () -> health(context).matches("(?s)DOWN.*runningJobs=1.*error.*"));

			for (int tick = 0; tick < 100; tick++) {
				ReflectionTestUtils.invokeMethod(context.getBean(PostriderWorker.class), "replaceEndedWorker");
			}
			assertThat(engines()).isEmpty();
			assertThat(this.logs.text(Level.ERROR)).containsOnlyOnce("is not replaced while 1 of its handlers");

			slow.gate.release(10);
			enqueue(context, "slow", 2);
			await("a new engine runs jobs", () -> ids("receipt").contains(2L) && health(context).startsWith("UP"));
		});
	}

	@Test
	void aTransactionalHandlerCanPublishWhileTheContextCloses() {
		running().withBean(Publishing.class)
			.withPropertyValues("postrider.event-packages=com.example")
			.run((context) -> {
				Semaphore gate = context.getBean(Slow.class).gate;
				PostriderWorker worker = context.getBean(PostriderWorker.class);
				enqueue(context, "publishing", 1);
				await("the handler has begun", gate::hasQueuedThreads);

				CompletableFuture<Void> close = CompletableFuture.runAsync(context::close);
				await("the drain has begun", () -> !worker.isRunning());
				gate.release();
				close.join();
			});

		assertThat(ids("receipt")).containsExactly(1L);
		assertThat(Applications.subjects()).containsExactly("note:1");
	}

	@Test
	void aWorkerWithoutHandlersStarts() {
		application().withPropertyValues("postrider.worker.auto-startup=true")
			.run((context) -> assertThat(health(context)).contains("RUNNING"));
	}

	private static ApplicationContextRunner running() {
		return application().withBean(Slow.class)
			.withPropertyValues("postrider.worker.auto-startup=true", "postrider.worker.grace=2m");
	}

	private static String health(ApplicationContext context) {
		Object health = ReflectionTestUtils.invokeMethod(context.getBean("postriderHealthIndicator"), "health");
		return health.toString();
	}

	private static List<ProcessHandle> engines() {
		return ProcessHandle.current()
			.children()
			.filter((child) -> child.info().commandLine().orElse("").contains(" pipe"))
			.toList();
	}

	static class Slow extends Writer {

		final Semaphore gate = new Semaphore(0);

		@PostriderJob(value = "slow", timeout = "5m")
		void run(Numbered note) {
			this.gate.acquireUninterruptibly();
			write(note);
		}

	}

	static class Publishing {

		@Autowired
		Slow slow;

		@Autowired
		ApplicationEventPublisher events;

		@PostriderJob(value = "publishing", timeout = "5m")
		@Transactional
		void run(Numbered note) {
			this.slow.run(note);
			this.events.publishEvent(note);
		}

	}

}
