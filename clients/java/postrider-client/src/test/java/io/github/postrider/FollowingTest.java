package io.github.postrider;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

import io.github.postrider.PostriderException.Kind;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class FollowingTest extends DatabaseTest {

	private static final JobKind<String> REPORT = JobKind.of("report", String.class).policy(ONCE);

	private static final BigDecimal TOTAL = new BigDecimal("12345678901234567890.10");

	/** As in a web process, which has no worker. */
	private final Postrider web = Postrider.builder().program(PROGRAM).build();

	@AfterEach
	void close() throws Exception {
		web.close();
		until("the engine has ended", () -> followers().isEmpty());
	}

	static List<ProcessHandle> followers() {
		return ProcessHandle.current()
			.children()
			.filter((child) -> child.info().commandLine().orElse("").endsWith("pipe --follow"))
			.toList();
	}

	private JobHandle enqueue(NewJob job) throws Exception {
		return web.job(REPORT, web.enqueue(db, job).id()).timeout(HOUR);
	}

	private void declare() {
		worker.jobWithOutput(REPORT, (job) -> switch (job.arguments()) {
			case "fails" -> throw new DiscardException("no data");
			case "nothing" -> null;
			case "large" -> "x".repeat(300_000);
			default -> new Report(job.arguments(), TOTAL);
		}).declare();
	}

	@Test
	void theDetailsOfAJobHaveItsTimesAndWhyItHasEnded() throws Exception {
		declare();
		Instant due = Instant.parse("2090-01-01T00:00:00Z");
		long id = enqueue(REPORT.job("may").runAt(due).expiresAfter(HOUR)).id();
		JobStatus pending = web.jobStatus(db, REPORT, id, "");
		assertThat(web.jobDetails(db, REPORT, id, "")).isEqualTo(new JobDetails(pending, null, due, due.plus(HOUR)));

		web.cancelJob(db, REPORT, id, "");
		assertThat(web.jobDetails(db, REPORT, id, "").reason()).isEqualTo(EndReason.CANCELLED);
		assertThat(new JobFailedException(7, JobState.DISCARDED, "no", EndReason.SKIPPED))
			.hasMessage("job 7 was skipped (last error: no)");
	}

	@Test
	void eachEndOfAJobReachesItsWaiter() throws Exception {
		declare();
		JobHandle done = enqueue(REPORT.job("may").tenant("acme").key("monthly"));
		JobHandle empty = enqueue(REPORT.job("nothing"));
		JobHandle large = enqueue(REPORT.job("large"));
		JobHandle failed = enqueue(REPORT.job("fails"));
		JobHandle cancelled = enqueue(REPORT.job("june"));
		CompletableFuture<Report> failure = failed.resultAsync(Report.class);

		assertThatThrownBy(() -> empty.timeout(Duration.ZERO).result(Report.class))
			.isInstanceOf(WaitTimeoutException.class)
			.hasMessageContainingAll(empty + " has not ended", "goes on");
		web.cancelJob(db, REPORT, cancelled.id(), "");
		testing.runDueAllowingFailures();

		assertThat(done.tenant("acme").result(Report.class)).isEqualTo(new Report("may", TOTAL));
		assertThat(empty.result(Report.class)).isNull();
		assertThatThrownBy(failure::join).cause().isInstanceOfSatisfying(JobFailedException.class, (error) -> {
			assertThat(error.state()).isEqualTo(JobState.DISCARDED);
			assertThat(error.error()).contains("no data");
			assertThat(error.reason()).isEqualTo(EndReason.FAILED);
		});
		assertThatThrownBy(() -> cancelled.result(Report.class)).isInstanceOfSatisfying(JobFailedException.class,
				(error) -> assertThat(error.state()).isEqualTo(JobState.CANCELLED));
		assertThatThrownBy(() -> cancelled.result(Report.class)).hasMessageContaining("was cancelled (last error: ");

		assertRefused(Kind.OUTPUT_LOST, "is longer than", () -> large.result(Report.class));
		assertRefused(Kind.INVALID, "output of " + done, () -> done.tenant("acme").result(Integer.class));
		assertRefused(Kind.NOT_FOUND, Long.toString(done.id()), () -> done.result(Report.class));
		assertRefused(Kind.NOT_FOUND, "",
				() -> web.job(JobKind.of("other", Void.class), empty.id()).result(Void.class));
		assertRefused(Kind.ENGINE, "JobHandle.database()", () -> done.database("nonsense").result(Report.class));
		assertRefused(Kind.INVALID, "timeout", () -> done.timeout(Duration.ofSeconds(-1)));

		assertThat(web.findJob(db, REPORT, "monthly", "acme")).isEqualTo(done.id());
		assertThat(web.findJob(db, REPORT, "monthly", "")).isNull();
	}

	@Test
	void aThousandWaitersShareOneEngineWithoutThreadsAndOutlastItsDeath() throws Exception {
		declare();
		JobHandle job = enqueue(REPORT.job("may"));

		List<CompletableFuture<Report>> waiters = Stream.generate(() -> job.resultAsync(Report.class))
			.limit(1000)
			.toList();
		assertThatThrownBy(() -> job.timeout(Duration.ZERO).result(Report.class))
			.isInstanceOf(WaitTimeoutException.class);
		assertThat(followers()).hasSize(1);
		assertThat(Thread.activeCount()).isLessThan(500);

		followers().getFirst().destroyForcibly();
		testing.runDue();
		assertThat(waiters).allSatisfy((waiter) -> assertThat(waiter.join()).isEqualTo(new Report("may", TOTAL)));

		// A callback that waits in turn must not hold up the replies.
		assertThat(job.resultAsync(Report.class).thenApply((first) -> job.result(Report.class)).join()).isNotNull();

		CompletableFuture<Report> open = enqueue(REPORT.job("june")).resultAsync(Report.class);
		web.close();
		assertThatThrownBy(open::join).hasMessageContaining("closed");
		assertThat(job.result(Report.class)).isNotNull();
	}

	@Test
	void aLogIsFollowedWhileItsJobRuns() throws Exception {
		Semaphore gate = new Semaphore(0);
		worker.job(REPORT, (job) -> {
			job.log("Hel");
			gate.acquire();
			job.log(new Report("lo", TOTAL));
		});

		try (Worker running = worker.start()) {
			JobHandle job = enqueue(REPORT.job("may"));
			List<String> pushed = new CopyOnWriteArrayList<>();
			CompletableFuture<Void> pushing = job.followAsync((entry) -> pushed.add(entry.json()));
			CompletableFuture<Void> throwing = job.followAsync((entry) -> {
				throw new IllegalStateException("the browser has left");
			});

			Iterator<LogEntry> entries = job.follow().iterator();
			LogEntry first = entries.next();
			assertThat(first.value()).isEqualTo("Hel");
			assertThat(first.attempt()).isOne();
			assertThat(first.level()).isNull();
			assertThatThrownBy(throwing::join).hasRootCauseMessage("the browser has left");
			assertThatThrownBy(job.timeout(Duration.ZERO).follow(first.number()).iterator()::hasNext)
				.isInstanceOf(WaitTimeoutException.class);

			gate.release();
			assertThat(entries.next().value(Report.class)).isEqualTo(new Report("lo", TOTAL));
			assertThat(entries.hasNext()).isFalse();
			pushing.join();
			assertThat(pushed).hasSize(2).startsWith("\"Hel\"");

			List<LogEntry> resumed = new ArrayList<>();
			web.job(job.id()).follow(first.number()).forEach(resumed::add);
			assertThat(resumed).extracting(LogEntry::number).containsExactly(2);
		}
	}

	record Report(String month, BigDecimal total) {
	}

}
