package io.github.postrider;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** The rules of steps that depend on Java's threads and on JDBC. */
class StepsTest extends DatabaseTest {

	private static final JobKind<Integer> KIND = JobKind.of("steps", Integer.class).policy(ONCE);

	private final Transactions transactions = Transactions.of(dataSource);

	private JobStatus run(OutputHandler<Job<Integer>> handler) throws Exception {
		try (Worker running = worker.jobWithOutput(KIND, handler).start()) {
			return ended(KIND, postrider.enqueue(db, KIND.job(-1)));
		}
	}

	@Test
	void aFailedStepInTheWorkersTransactionLeavesNoWrites() throws Exception {
		JobStatus status = run((job) -> {
			try {
				job.stepInTransaction(Step.of("ship").maxAttempts(1),
						(connection) -> write(connection, "shipped") + write(connection, "\0"));
			}
			catch (StepFailedException failure) {
				job.stepInTransaction(Step.of("refund").timeout(HOUR), (connection) -> write(connection, "refunded"));
			}
			job.completeInTransaction((connection) -> write(connection, "closed"));
			return null;
		});

		assertThat(status.state()).isEqualTo(JobState.COMPLETED);
		assertThat(written()).containsExactly("closed", "refunded");
	}

	@Test
	void aCaughtFailureOfTheCompletingTransactionDoesNotCompleteTheJob() throws Exception {
		JobStatus status = run((job) -> {
			assertThatThrownBy(() -> job.completeInTransaction((connection) -> write(connection, "\0")));
			return null;
		});
		assertThat(status.state()).isEqualTo(JobState.DISCARDED);
	}

	@Test
	void aResultThatCannotBeReadBackIsNotCommitted() throws Exception {
		JobStatus status = run((job) -> job.stepInTransaction(Step.of("draw", ValuesTest.Shape.class), (connection) -> {
			write(connection, "drawn");
			return new ValuesTest.Square();
		}));

		assertThat(status.error()).contains("draw", "cannot be read");
		assertThat(written()).isEmpty();
	}

	@Test
	void aCommitInsideAStepFailsTheAttempt() throws Exception {
		JobStatus status = run((job) -> job.stepInTransaction(Step.of("pay").maxAttempts(5), (connection) -> {
			connection.commit();
			return 1;
		}));
		assertThat(status.error()).contains("commit after the step");
	}

	@Test
	void completionNeedsATransactionAndNothingMayFollowIt() throws Exception {
		JobStatus status = run((job) -> {
			assertRefused(Kind.INVALID, "autocommit", () -> job.complete(db));
			assertRefused(Kind.INVALID, "autocommit", () -> job.step(Step.of("pay").on(db), () -> 1));

			return transactions.run((connection) -> {
				job.complete(connection, 7);
				assertRefused(Kind.STEP, "completed", () -> job.reportProgress(1));
				assertRefused(Kind.STEP, "completed", () -> job.step(Step.of("pay"), () -> 1));
				return null;
			});
		});
		assertThat(status.output()).as("%s", status).isEqualTo(7);
	}

	@Test
	void aTimeThatHasPassedMeansNoWait() throws Exception {
		EventType<Integer> changed = EventType.of("row.changed", Integer.class);
		worker.type(changed);

		JobStatus status = run((job) -> {
			job.sleep("sleep", HOUR.negated());

			Wait<Integer> wait = Wait.of(changed, "past", HOUR.negated());
			assertThat(job.waitForEvent("event", wait)).isNull();
			assertThat(job.waitUntil("condition", wait, Boolean.class, () -> false)).isNull();
			return null;
		});
		assertThat(status.state()).as("%s", status).isEqualTo(JobState.COMPLETED);
	}

	@Test
	void anEventThatDoesNotFitItsWaitSaysHowToPassOverIt() throws Exception {
		EventType<String> written = EventType.of("row.counted", String.class);
		Wait<Integer> wait = Wait.of(EventType.of("row.counted", Integer.class), "odd", HOUR);
		try (Worker running = worker.type(written).job(KIND, (job) -> job.waitForEvent("count", wait)).start()) {
			UUID wrong = postrider.record(db, written.event("odd", "many"));
			JobStatus status = ended(KIND, postrider.enqueue(db, KIND.job(-1)));
			assertThat(status.error()).contains("cannot be read", "passes over event " + wrong);
		}
	}

	@Test
	void aWaitInsideAStepFailsTheAttemptEvenIfThatIsCaught() throws Exception {
		JobStatus status = run((job) -> {
			assertThatThrownBy(() -> job.step("outer", () -> job.sleep("inner", HOUR)));
			assertThatThrownBy(() -> job.completeInTransaction((connection) -> write(connection, "closed")));
			return null;
		});

		assertThat(status.error()).contains("inside a step");
		assertThat(written()).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void aStepThatOutlastsItsHandlerFailsOnlyAnAttemptThatSucceeded(boolean handlerFails) throws Exception {
		ExecutorService other = Executors.newSingleThreadExecutor();
		JobStatus status = run((job) -> {
			CountDownLatch hasBegun = new CountDownLatch(1);
			other.submit(() -> job.step(Step.of("late"), () -> {
				hasBegun.countDown();
				until("the handler has ended", () -> ((RunningAttempt) job).lease.flow.handlerStack().length == 0);
				throw new IOException("nobody waited");
			}));
			hasBegun.await();
			if (handlerFails) {
				throw new DiscardException("its own");
			}
			return null;
		});

		other.shutdown();
		assertThat(status.error()).contains(handlerFails ? "its own" : "nobody waited");
	}

	@Test
	void theLoserOfARaceIsInterruptedAndDoesNotKeepTheJobFromCompleting() throws Exception {
		CountDownLatch hasBegun = new CountDownLatch(1);
		CountDownLatch isCompleted = new CountDownLatch(1);

		JobStatus status = run((job) -> {
			Callable<Integer> slow = () -> {
				hasBegun.countDown();
				assertThatThrownBy(isCompleted::await).isInstanceOf(InterruptedException.class);
				isCompleted.await();
				throw new IOException("this failure is nobody's");
			};
			Winner<Integer> winner = job.race("quote",
					Map.of("slow", () -> job.step("slow", Integer.class, slow), "quick", () -> {
						hasBegun.await();
						return 7;
					}));

			job.completeInTransaction((connection) -> write(connection, winner.branch() + " " + winner.value()));
			isCompleted.countDown();
			return null;
		});

		assertThat(status.state()).as("%s", status).isEqualTo(JobState.COMPLETED);
		assertThat(written()).containsExactly("quick 7");
	}

	@Test
	void manyChildrenGoInPartsAndReturnInPages() throws Exception {
		List<Integer> numbers = IntStream.range(0, 1001).boxed().toList();
		worker.concurrency(200);
		JobStatus status = run((job) -> (job.arguments() >= 0) ? job.arguments()
				: job.map("all", numbers.stream().map(KIND::job).toList(), Integer.class).outputs());
		assertThat(status.output()).isEqualTo(numbers);
	}

}
