package io.github.postrider;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Interruptions do not change what a handler does. Generated programs run on the real
 * engine, straight through and with each trouble at each of their points.
 */
class InterruptionsTest extends DatabaseTest {

	private static final Policy EAGER = Policy.defaults().timeout(HOUR).backoff(Duration.ofMillis(1));

	private static final JobKind<Trial> TRIAL = JobKind.of("trial", Trial.class).policy(EAGER);

	private static final JobKind<Integer> DIVIDE = JobKind.of("divide", Integer.class).policy(ONCE);

	private static final EventType<Integer> SIGNAL = EventType.of("signal", Integer.class);

	private static final int STATEMENT_KINDS = 10;

	private final Map<Trial, World> worlds = new ConcurrentHashMap<>();

	private final ExecutorService branches = Executors.newCachedThreadPool();

	@Test
	void aProgramHasTheSameEffectsWhereverItIsInterrupted() throws Exception {
		worker.type(SIGNAL)
			.jobWithOutput(DIVIDE, (job) -> 12 / job.arguments())
			.job(TRIAL, (job) -> new Run(job).program());

		try (Worker running = worker.start()) {
			postrider.record(db, SIGNAL.event("once", 7));
			List<Trial> straight = IntStream.range(0, byTier(STATEMENT_KINDS, 100))
				.mapToObj((seed) -> new Trial(seed, Trouble.FAILURE, "nowhere"))
				.toList();
			complete(straight);

			List<Trial> troubled = new ArrayList<>();
			for (Trial trial : straight) {
				for (Trouble trouble : Trouble.values()) {
					worlds.get(trial).points.forEach((point) -> troubled.add(new Trial(trial.seed(), trouble, point)));
				}
			}
			complete(troubled);

			assertThat(troubled).hasSizeGreaterThan(100).allSatisfy((trial) -> {
				World world = worlds.get(trial);
				assertThat(world.wasTroubled).isTrue();
				assertThat(world.held).hasValue(0);
				assertThat(world.effects).doesNotHaveDuplicates()
					.containsExactlyInAnyOrderElementsOf(worlds.get(straight.get(trial.seed())).effects);
			});
		}
		finally {
			branches.shutdown();
		}
	}

	private void complete(List<Trial> trials) throws Exception {
		trials.forEach((trial) -> worlds.put(trial, new World()));
		List<Enqueued> jobs = postrider.enqueueAll(db, trials.stream().map(TRIAL::job).toList());

		for (int index = 0; index < jobs.size(); index++) {
			JobStatus status = ended(TRIAL, jobs.get(index));
			assertThat(status.state()).as("%s: %s", trials.get(index), status).isEqualTo(JobState.COMPLETED);

			String writes = "select split_part(text, ' ', 2) from written where text like '" + jobs.get(index).id()
					+ " %'";
			worlds.get(trials.get(index)).effects.addAll(column(writes));
		}
	}

	enum Trouble {

		FAILURE, INTERRUPTION, SUSPENSION

	}

	record Trial(int seed, Trouble trouble, String point) {
	}

	/** What outlasts the runs of a trial. */
	private static final class World {

		final List<String> effects = new CopyOnWriteArrayList<>();

		final Set<String> points = ConcurrentHashMap.newKeySet();

		final AtomicBoolean wasTroubled = new AtomicBoolean();

		final AtomicInteger held = new AtomicInteger();

	}

	/** Generates a program from its seed while running it. */
	private final class Run {

		private final Job<Trial> job;

		private final Trial trial;

		private final World world;

		private final Random random;

		Run(Job<Trial> job) {
			this.job = job;
			this.trial = job.arguments();
			this.world = worlds.get(trial);
			this.random = new Random(trial.seed());
		}

		void program() throws Exception {
			try {
				statement("a", trial.seed() % STATEMENT_KINDS);
				statement("b");
			}
			catch (Interrupted | Suspended swallowed) {
				// A careless handler must not complete its job by returning now.
			}
		}

		private void statement(String name) throws Exception {
			statement(name, random.nextInt((name.length() < 3) ? STATEMENT_KINDS : 3));
		}

		private void statement(String name, int kind) throws Exception {
			point("before " + name, true);
			switch (kind) {
				case 0 -> step(name);
				case 1 -> job.sleep(name, Duration.ofMillis(1));
				case 2 -> job.stepInTransaction(Step.of(name), (connection) -> {
					write(connection, job.id() + " " + name);
					point("in " + name, false);
					return null;
				});
				case 3 -> step(name + ":" + (job.waitForEvent(name, Wait.of(SIGNAL, "once", Duration.ZERO)) != null));
				case 4 -> step(name + ":" + job.waitUntil(name, Wait.of(SIGNAL, "never", Duration.ZERO), Boolean.class,
						() -> trial.seed() % 3 == 0));
				case 5 ->
					step(name + ":" + job.map(name, List.of(DIVIDE.job(3), DIVIDE.job(4)), Integer.class).outputs());
				case 6 -> guarded(name, () -> job.call(name, DIVIDE.job(0), Integer.class));
				case 7 -> guarded(name, () -> job.step(Step.of(name).maxAttempts(2), () -> {
					throw new IOException("busy");
				}));
				case 8 -> together(name);
				default -> guarded(name, () -> {
					for (int round = step(name); round >= 0; round--) {
						statement(name + round);
					}
				});
			}
		}

		private int step(String name) throws Exception {
			return job.step(name, Integer.class, () -> {
				point("in " + name, false);
				world.effects.add(name);
				return name.hashCode() & 1;
			});
		}

		private void guarded(String name, Action body) throws Exception {
			world.held.incrementAndGet();
			try {
				body.run();
			}
			catch (Exception error) {
				if (!(error instanceof StepFailedException)) {
					world.effects.add("compensated for " + error);
				}
				step(name + ":undo");
			}
			finally {
				world.held.decrementAndGet();
			}
		}

		private void together(String name) {
			CompletableFuture<Integer> left = branch(name + ":left");
			CompletableFuture<Integer> right = branch(name + ":right");
			try {
				left.join();
				right.join();
			}
			catch (CompletionException error) {
				throw (error.getCause() instanceof Error trouble) ? trouble : new AssertionError(error);
			}
		}

		private CompletableFuture<Integer> branch(String name) {
			return CompletableFuture.supplyAsync(() -> {
				try {
					return step(name);
				}
				catch (Exception error) {
					throw new CompletionException(error);
				}
			}, branches);
		}

		private void point(String point, boolean isBetweenSteps) throws InterruptedException {
			world.points.add(point);
			if (!point.equals(trial.point()) || world.wasTroubled.getAndSet(true)) {
				return;
			}

			if (trial.trouble() == Trouble.INTERRUPTION) {
				((RunningAttempt) job).lease.flow.interrupt("a deployment");
				if (!isBetweenSteps) {
					new CountDownLatch(1).await();
				}
			}
			else if (trial.trouble() == Trouble.SUSPENSION && isBetweenSteps) {
				job.sleep("trouble", Duration.ofMillis(100));
			}
			else {
				throw new OutOfMemoryError("trouble");
			}
		}

	}

}
