package io.github.postrider;

import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.logging.Level;
import java.util.logging.Logger;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

class JobLogTest extends DatabaseTest {

	private static final JobKind<String> CHATTY = JobKind.of("chatty", String.class).policy(ONCE);

	private static final EventType<String> SAID = EventType.of("chat.said", String.class);

	private static final Logger LOGGER = Logger.getLogger("shop.chat");

	private final JobLogHandler bridge = JobLogHandler.install();

	@AfterEach
	void uninstall() {
		Logger.getLogger("").removeHandler(bridge);
	}

	private List<LogEntry> logOf(Handler<Job<String>> handler) throws Exception {
		worker.job(CHATTY, handler).declare();
		long id = postrider.enqueue(db, CHATTY.job("hello")).id();
		testing.runDue();
		return testing.log(db, id, "");
	}

	@Test
	void whatCannotBeLoggedIsCountedAndFailsNothing() throws Exception {
		List<LogEntry> log = logOf((job) -> {
			job.log(Double.NaN);
			job.log("x".repeat(17_000_000));
			job.log("half \ud800");
			job.log(new Noisy());
			job.completeInTransaction((connection) -> job.log("last"));
		});

		assertThat(log.stream().mapToInt(LogEntry::dropped).sum()).isEqualTo(3);
		assertThat(log).filteredOn((entry) -> entry.dropped() == 0)
			.extracting(LogEntry::value)
			.containsExactly(Map.of("text", "quiet"), "last");
	}

	@Test
	void theLoggersLinesReachTheJobOfTheirThread() throws Exception {
		assertThat(JobLogHandler.install()).isSameAs(bridge);
		worker.interceptor((attempt, next) -> {
			next.run();
			LOGGER.info("outside");
		});

		List<LogEntry> log = logOf((job) -> {
			LOGGER.log(Level.INFO, "{0} \ud800", job.arguments());
			onAnotherThread(() -> {
				job.step("aside", () -> LOGGER.warning("in a step"));
				LOGGER.info("outside");
				return null;
			});
			job.race("first", Map.<String, Callable<String>>of("only", () -> {
				LOGGER.log(Level.SEVERE, "in a branch", new IllegalStateException("broken"));
				return "done";
			}));
		});

		assertThat(log).extracting(LogEntry::level, (entry) -> entry.value(String.class).lines().findFirst().get())
			.containsExactly(tuple(LogLevel.INFO, "hello ?"), tuple(LogLevel.WARNING, "in a step"),
					tuple(LogLevel.ERROR, "in a branch"));
		assertThat(log.get(2).value(String.class)).contains("IllegalStateException: broken", "at io.github");
	}

	@Test
	void aLoggersLongLineIsCut() throws Exception {
		List<LogEntry> log = logOf((job) -> LOGGER.info("x".repeat(2_000_000)));

		assertThat(log).extracting(LogEntry::dropped).containsExactly(0);
		assertThat(log.getFirst().value(String.class)).startsWith("xxx").hasSizeLessThan(140_000);
	}

	@Test
	void aDeliveryHasALogUnlessItIsInABatch() throws Exception {
		worker.subscription(Subscription.of("chat-single", SAID), (delivery) -> delivery.log(delivery.data()));
		worker.batchSubscription(Subscription.of("chat-batch", SAID), (batch) -> {
			batch.deliveries().getFirst().log("ignored");
			assertThat(JobLog.current()).isNull();
		}).declare();
		postrider.record(db, SAID.event("chat:1", "hello"));

		List<Testing.Run> runs = testing.runDue();
		assertThat(runs).hasSize(2);
		long single = runs.stream().filter((run) -> run.name().equals("chat-single")).findAny().get().message().id();
		assertThat(column("select job_id || ' ' || data from postrider.log_entry"))
			.containsExactly(single + " \"hello\"");
	}

	@Test
	void entriesDoNotPileUpBeforeAnEngineThatDoesNotRead() throws Exception {
		Process deaf = new ProcessBuilder("sleep", "3600").start();
		try {
			LineWriter writer = new LineWriter(deaf);
			JobLog log = new JobLog(7, postrider, new Channel(7, writer));
			String value = "x".repeat(500_000);
			for (int count = 0; count < 40; count++) {
				log.append(value);
			}
			assertThat(writer.unsentCharacters()).isBetween(7_000_000L, 9_000_000L);
		}
		finally {
			deaf.destroyForcibly();
		}
	}

	private static void onAnotherThread(Callable<Void> work) throws Exception {
		FutureTask<Void> task = new FutureTask<>(work);
		new Thread(task).start();
		task.get();
	}

	public static class Noisy {

		public String getText() {
			LOGGER.info("while being written");
			return "quiet";
		}

	}

}
