package io.github.postrider;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** A job's fate does not depend on the other jobs of its process. */
class NeighboursTest extends DatabaseTest {

	private static final JobKind<Integer> HEALTHY = JobKind.of("healthy", Integer.class).policy(ONCE);

	private static final JobKind<Integer> UNRULY = JobKind.of("unruly", Integer.class).policy(ONCE);

	private static final JobKind<Integer> HASTY = JobKind.of("hasty", Integer.class)
		.policy(ONCE.timeout(Duration.ofMillis(2)));

	private static final String HUGE = "x".repeat(17 * 1024 * 1024);

	private static List<OutputHandler<Job<Integer>>> faults() {
		Wait<Object> wait = Wait.of(List.of("no type\0"), Object.class, "\0", Duration.ZERO);
		List<OutputHandler<Job<Integer>>> faults = new ArrayList<>();

		faults.add(NeighboursTest::recurse);
		faults.add((job) -> new long[Integer.MAX_VALUE]);
		faults.add((job) -> fail(new Unprintable()));
		faults.add((job) -> fail(new DiscardException("\0\ud83d" + HUGE)));
		faults.add((job) -> fail(new SnoozeException(Duration.ofDays(-1))));
		faults.add((job) -> {
			Exception cycle = new Exception();
			cycle.initCause(new Exception(cycle));
			throw cycle;
		});
		faults.add((job) -> {
			Thread.currentThread().interrupt();
			throw new InterruptedException();
		});

		for (String name : List.of("", "\0", "\ud83d", "x".repeat(300), HUGE)) {
			faults.add((job) -> job.step(name, Integer.class, () -> 1));
		}
		faults.add((job) -> job.step("huge", String.class, () -> HUGE));
		faults.add((job) -> job.step("deep", Object.class, () -> nested(2000)));
		faults.add((job) -> job.waitForEvent("wait", wait.filter("$$(")));
		faults.add((job) -> job.waitForEvent("wait", wait.since(Instant.MAX)));
		faults.add((job) -> job.waitForEvent("wait", wait.since(Instant.parse("9999-12-31T23:59:59Z"))));
		faults.add((job) -> job.call("child", NewJob.of("undeclared", nested(400)), Object.class));
		faults.add((job) -> job.call("child", HEALTHY.job(1).uniqueBy("*").key("\0"), Object.class));
		faults.add((job) -> {
			job.reportProgress(nested(400));
			return fail(new IOException());
		});
		return faults;
	}

	@Test
	void healthyJobsCompleteInAGeneratedCrowdOfFaultyOnes() throws Exception {
		List<OutputHandler<Job<Integer>>> faults = faults();
		CountDownLatch crowdHasEnded = new CountDownLatch(1);

		worker.concurrency(4).jobWithOutput(UNRULY, (job) -> faults.get(job.arguments()).handle(job));
		// These end at about their timeout, so the interruption races with the next job.
		worker.job(HASTY, (job) -> Thread.sleep(job.arguments()));
		worker.jobWithOutput(HEALTHY, (job) -> {
			if (job.arguments() < 0) {
				crowdHasEnded.await();
			}
			Thread.sleep(1);
			return job.step("echo", Integer.class, job::arguments);
		});

		Random random = new Random(72);
		List<NewJob> crowd = new ArrayList<>();
		for (int index = 0; index < faults.size() * byTier(2, 30); index++) {
			crowd.addAll(List.of(UNRULY.job(index % faults.size()), HASTY.job(random.nextInt(6)), HEALTHY.job(index)));
		}
		Collections.shuffle(crowd, random);

		try (Worker running = worker.start()) {
			Enqueued witness = postrider.enqueue(db, HEALTHY.job(-1));
			postrider.enqueueAll(db, crowd);
			column("select postrider.enqueue('unruly', (repeat('[', 3000) || repeat(']', 3000))::jsonb)");

			until("only the witness is left",
					() -> running.failure() != null || column("select id from postrider.job").size() <= 1);
			crowdHasEnded.countDown();
			assertThat(running.failure()).isNull();
			ended(HEALTHY, witness);
		}

		assertThat(testing.enqueued(db, HEALTHY)).hasSize(crowd.size() / 3 + 1)
			.allSatisfy((job) -> assertThat(job.output()).isEqualTo(job.arguments()));
		assertThat(column(
				"select j ->> 'state' from jsonb_array_elements(postrider.enqueued()) j where j ->> 'kind' = 'unruly'"))
			.containsOnly("discarded");
	}

	@Test
	void aHandlerThatExitsUsesOnlyItsOwnAttempt() throws Exception {
		Exiting.handlers(postrider).declare();
		Enqueued healthy = postrider.enqueue(db, HEALTHY.job(1));
		Enqueued exits = postrider.enqueue(db, UNRULY.job(3));

		String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
		ProcessBuilder command = new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-cp",
				System.getProperty("java.class.path"), Exiting.class.getName());
		command.environment().put("DATABASE_URL", DATABASE.url());
		Process process = command.start();
		try {
			assertThat(process.waitFor()).isEqualTo(3);
		}
		finally {
			process.destroyForcibly();
		}

		assertThat(ended(UNRULY, exits).error()).contains("called System.exit", "Exiting");
		assertThat(postrider.jobStatus(db, HEALTHY, healthy.id(), "")).extracting(JobStatus::state, JobStatus::attempt)
			.containsExactly(JobState.PENDING, 0);
	}

	private static Object recurse(Job<Integer> job) {
		return List.of(recurse(job));
	}

	private static Object fail(Exception error) throws Exception {
		throw error;
	}

	private static Object nested(int depth) {
		return (depth == 0) ? 1 : List.of(nested(depth - 1));
	}

	private static final class Unprintable extends Exception {

		@Override
		public String getMessage() {
			throw new IllegalStateException();
		}

	}

	static final class Exiting {

		static Worker.Builder handlers(Postrider postrider) {
			Policy once = Policy.defaults().maxAttempts(1);
			CountDownLatch hasNeighbour = new CountDownLatch(1);

			return postrider.worker().job(JobKind.of("healthy", Integer.class).policy(once), (job) -> {
				hasNeighbour.countDown();
				new CountDownLatch(1).await();
			}).job(JobKind.of("unruly", Integer.class).policy(once), (job) -> {
				hasNeighbour.await();
				System.exit(job.arguments());
			});
		}

		public static void main(String[] arguments) {
			handlers(Postrider.create()).grace(Duration.ofSeconds(2)).run();
		}

	}

}
