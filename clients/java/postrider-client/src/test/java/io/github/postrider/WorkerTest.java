package io.github.postrider;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class WorkerTest extends DatabaseTest {

	private static final JobKind<String> KIND = JobKind.of("work", String.class).policy(ONCE);

	private final CountDownLatch hasBegun = new CountDownLatch(1);

	private final CompletableFuture<Boolean> gate = new CompletableFuture<>();

	private final CompletableFuture<PostriderException> failure = new CompletableFuture<>();

	@Test
	void aStopLetsTheRunningJobFinish() throws Exception {
		worker.jobWithOutput(KIND, (job) -> {
			hasBegun.countDown();
			return gate.get();
		});
		try (Worker running = worker.grace(HOUR).onFailure(failure::complete).start()) {
			Enqueued job = postrider.enqueue(db, KIND.job("a"));
			hasBegun.await();
			assertThat(running.state()).isEqualTo(Worker.State.RUNNING);

			running.stop();
			assertThat(running).extracting(Worker::state, Worker::running).containsExactly(Worker.State.STOPPING, 1);
			gate.complete(true);
			running.await();

			assertThat(running.state()).isEqualTo(Worker.State.STOPPED);
			assertThat(ended(KIND, job).output()).isEqualTo(true);
			assertThat(failure).isNotDone();
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void theEndOfTheEngineInterruptsHandlersAndFailsTheWorker(boolean isKilled) throws Exception {
		Set<ProcessHandle> earlier = ProcessHandle.current().children().collect(Collectors.toSet());
		worker.jobWithOutput(KIND, (job) -> {
			hasBegun.countDown();
			return gate.get();
		});

		try (Worker running = worker.grace(Duration.ZERO).onFailure(failure::complete).start()) {
			postrider.enqueue(db, KIND.job("a"));
			hasBegun.await();

			ProcessHandle engine = ProcessHandle.current()
				.children()
				.filter((each) -> !earlier.contains(each))
				.findAny()
				.orElseThrow();
			assertThat(engine.info().arguments().orElseThrow()).containsExactly("pipe");
			assertThat(isKilled ? engine.destroyForcibly() : engine.destroy()).isTrue();

			assertThat(failure.get()).hasMessageContaining(isKilled ? "code 137" : "signal");
			assertThat(running.state()).isEqualTo(Worker.State.FAILED);
			until("the handler has ended", () -> running.running() == 0);
		}
		finally {
			// A dead engine's duties would otherwise rest for a whole lease.
			column("update postrider.session set ended_at = now(), end_reason = 'lost' where ended_at is null returning 1");
		}
	}

	@Test
	void aStuckHandlerFailsTheWorkerAndCanNoLongerComplete() throws Exception {
		CompletableFuture<Job<String>> stuck = new CompletableFuture<>();
		worker.job(KIND, (job) -> {
			stuck.complete(job);
			gate.join();
		});

		try (Worker running = worker.stuckAfter(Duration.ofSeconds(1)).grace(Duration.ZERO).start()) {
			postrider.enqueue(db, KIND.job("a"));
			postrider.cancelJob(db, KIND, stuck.get().id(), "");

			assertRefused(Kind.ENGINE, "work", running::await);
			assertThat(running.running()).isOne();
			assertRefused(Kind.STALE, "job",
					() -> stuck.get().completeInTransaction((connection) -> write(connection, "late")));
			assertThat(written()).isEmpty();
		}
		finally {
			gate.complete(true);
		}
	}

	@Test
	void closingWaitsOnAnInterruptedThreadButNotInAHandler() throws Exception {
		CompletableFuture<Worker> running = new CompletableFuture<>();
		running.complete(worker.grace(HOUR).job(KIND, (job) -> {
			running.get().close();
			hasBegun.countDown();
		}).start());
		postrider.enqueue(db, KIND.job("a"));
		hasBegun.await();

		Thread.currentThread().interrupt();
		running.join().close();
		assertThat(Thread.interrupted()).isTrue();
		assertThat(running.join().state()).isEqualTo(Worker.State.STOPPED);
	}

	@Test
	void aTestDatabaseCanBeLentByAJdbcUrl() {
		try (TestDatabase lent = TestDatabase.create(postrider)) {
			String shared = dataSource.getDatabaseName();
			assertThat(lent.jdbcUrl()).contains("/postrider_test_").doesNotContain(shared);
		}
	}

	@Test
	void aFailedStartSaysWhy() {
		Postrider missing = Postrider.builder().program(PROGRAM.path(Path.of("no-such-program"))).build();
		assertRefused(Kind.ENGINE, "POSTRIDER_PROGRAM", missing.worker()::start);
		assertRefused(Kind.ENGINE, "code 2", postrider.worker().arguments("--no-such-flag")::start);
		assertRefused(Kind.INVALID, "no handler", postrider.worker().onlyQueues("none")::start);

		worker.job(KIND, Job::arguments);
		assertRefused(Kind.INVALID, "two handlers", () -> worker.job(KIND, Job::arguments));
		assertRefused(Kind.ENGINE, "cron", worker.periodic(Periodic.of("often", KIND, "often").arguments("a"))::start);
	}

	@Test
	void interceptorsNestAndCannotHideAnErrorOrSkipTheHandler() throws Exception {
		worker.interceptor((attempt, next) -> {
			if (!attempt.headers().containsKey("skip")) {
				assertThatThrownBy(next::run).hasMessage("replaced");
			}
		});
		worker.interceptor((attempt, next) -> {
			assertThatThrownBy(next::run).isInstanceOf(NumberFormatException.class);
			throw new IOException("replaced");
		});
		worker.jobWithOutput(KIND, (job) -> Integer.parseInt(job.arguments())).declare();

		postrider.enqueue(db, KIND.job("a"));
		assertThatThrownBy(testing::runDue).isInstanceOf(AssertionError.class).hasRootCauseMessage("replaced");

		postrider.enqueue(db, KIND.job("1").header("skip", "yes"));
		assertThat(testing.runDueAllowingFailures().getFirst().error()).hasMessageContaining("must call `next`");
	}

	@Test
	void aSubscriptionsOptionsReachTheEngine() throws Exception {
		EventType<Integer> counted = EventType.of("counted", Integer.class);
		worker.type(counted).declare();
		for (int number = 0; number < 6; number++) {
			postrider.record(db,
					counted.event("count:" + number, number).key("one").tenant((number < 5) ? "acme" : ""));
		}

		List<Integer> seen = new CopyOnWriteArrayList<>();
		Policy policy = ONCE.inOrder(Policy.OnFailure.SKIP)
			.exponentialBackoff(HOUR, HOUR)
			.priority(Priority.HIGH)
			.version(2)
			.completesInTransaction();
		worker.subscription(Subscription.of("counts", counted)
			.policy(policy)
			.tenant("acme")
			.filter("$.data > 1")

			.backfill("beginning"), (each) -> each.completeInTransaction((connection) -> seen.add(each.data())));

		testing.runDue();
		assertThat(seen).containsExactly(2, 3, 4);
	}

	@Test
	void aPeriodicJobGetsItsTickAndArguments() {
		Policy limited = ONCE.lanes(Policy.Lanes.TENANT).runningMax(2).rate(10, HOUR).discardEvent("report.discarded");
		JobKind<List<Long>> report = JobKind.of("report", new TypeRef<List<Long>>() {
		}).policy(limited);
		worker.type(EventType.of("report.discarded", Object.class))
			.jobWithOutput(report, (job) -> List.of(job.arguments(), job.tickAt() != null));
		worker
			.periodic(Periodic.of("yearly", report, "30 2 1 6 *")
				.arguments(List.of(1))
				.timeZone(ZoneId.of("Europe/Berlin"))
				.priority(Priority.LOW)
				.catchUp(Periodic.CatchUp.ONCE)
				.catchUpMax(5)
				.version(2))
			.declare();

		testing.advance(Duration.ofDays(367));
		assertThat(testing.runDue()).extracting(Testing.Run::output).containsExactly(List.of(List.of(1L), true));
	}

	@Test
	void aWorkerOfOneQueueDeclaresTheOthersAndReturnsAJobThatGetsNoThread() throws Exception {
		JobKind<String> other = JobKind.of("other", String.class).policy(ONCE.queue("other"));
		AtomicInteger threads = new AtomicInteger();
		worker.job(KIND, Job::arguments).job(other, Job::arguments).threadFactory((work) -> {
			if (threads.getAndIncrement() == 0) {
				throw new OutOfMemoryError("unable to create native thread");
			}
			return new Thread(work);
		});

		try (Worker running = worker.onlyQueues("default").queue("default", 1).name("host:test").relay(false).start()) {
			postrider.enqueue(db, other.job("a"));
			assertThat(ended(KIND, postrider.enqueue(db, KIND.job("a"))).state()).isEqualTo(JobState.COMPLETED);
			assertThat(testing.enqueued(db, other).getFirst().state()).isEqualTo(JobState.PENDING);
		}
	}

	@Test
	void anotherSchemaIsMigratedAndAWorkerNeedsNoHandlers() throws Exception {
		Postrider outbox = Postrider.builder().program(PROGRAM).schema("outbox").build();
		assertRefused(Kind.ENGINE, "migrate", outbox.worker().migrate(false)::start);
		assertRefused(Kind.ENGINE, "outbox", new Testing(outbox.worker())::reset);
		assertThat(outbox.migrationSql()).contains("outbox");

		outbox.migrate();
		try (Worker relay = outbox.worker().migrate(false).type(EventType.of("a", Object.class)).start()) {
			assertThat(relay.engineVersion()).isNotEmpty();
			outbox.record(db, NewEvent.of("a", "b", null));
		}
		assertThat(column("select subject from outbox.event")).containsExactly("b");
	}

}
