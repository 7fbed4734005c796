package io.github.postrider;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.StreamHandler;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class LogTest extends DatabaseTest {

	private static final JobKind<String> LOGGED = JobKind.of("logged", String.class).policy(ONCE);

	private final Logger logger = Logger.getLogger("io.github.postrider");

	private final List<String> lines = new CopyOnWriteArrayList<>();

	private final StreamHandler collector = new StreamHandler() {
		@Override
		public void publish(LogRecord line) {
			lines.add(line.getLevel() + " " + line.getLoggerName() + " " + line.getMessage());
		}
	};

	@BeforeEach
	void collect() {
		logger.addHandler(collector);
	}

	@AfterEach
	void restore() {
		logger.removeHandler(collector);
	}

	private static Postrider with(String parameter) {
		return Postrider.builder().program(Program.create().database(DATABASE.jdbcUrl() + "&" + parameter)).build();
	}

	@Test
	void theLinesOfCommandsAndWorkersReachTheSystemLogger() {
		Postrider noisy = with("timezone=UTC");
		noisy.migrate();
		noisy.worker().migrate(false).declare();

		assertThat(lines).filteredOn((line) -> line.startsWith("WARNING io.github.postrider.engine `timezone`"))
			.hasSize(2);
	}

	@Test
	void aBatchHandlerIsWarnedOnceThatItHasNoLog() throws Exception {
		EventType<Integer> counted = EventType.of("counted", Integer.class);
		worker
			.batchSubscription(Subscription.of("index", counted),
					(batch) -> batch.deliveries().forEach((delivery) -> delivery.log("indexed")))
			.declare();

		postrider.record(db, counted.event("item:1", 1));
		postrider.record(db, counted.event("item:2", 2));
		testing.runDue();
		assertThat(lines).filteredOn((line) -> line.contains("`index` calls `log`")).hasSize(1);
	}

	/** The default mapper for Jackson 2 refuses a missing primitive. */
	static List<JsonCodec> codecs() {
		return List.of(new Jackson3Codec(), new Jackson2Codec(new com.fasterxml.jackson.databind.ObjectMapper()));
	}

	@ParameterizedTest
	@MethodSource("codecs")
	void aPrimitiveThatTheJsonLacksIsWarnedOfOnce(JsonCodec codec) throws Exception {
		codec.read("{\"sum\": 0, \"lines\": [{\"is_paid\": false}]}", Order.class);
		codec.read("{\"wrapped\": {\"amount\": 0}}", Wrapped.class);
		assertThat(lines).isEmpty();

		codec.read("{\"lines\": [{}, {}]}", Order.class);
		assertThat(lines).satisfiesExactly(
				(line) -> assertThat(line).contains("$Order has no `amount`, so that is read as 0"),
				(line) -> assertThat(line).contains("$Line has no `is_paid`, so that is read as false"));
	}

	@Test
	void anErrorSaysWhyAndWhereWithoutTheLogsLines() {
		assertThatThrownBy(with("timezone=UTC&sslmode=strong")::migrate).hasMessageStartingWith("`sslmode`")
			.hasMessageContaining("comes from Program.database()");
		assertThatThrownBy(worker.arguments("--no-such-flag")::declare).hasMessageContaining("--no-such-flag");
	}

	@Test
	void anObserverSurroundsTheLineOfAFailureAndCannotReplaceIt() throws Exception {
		worker.job(LOGGED, (job) -> {
			throw new IllegalStateException("out of ink");
		}).observer((attempt, next) -> {
			lines.add("begins");
			try {
				next.run();
			}
			catch (IllegalStateException error) {
				lines.add("saw " + error.getMessage());
				throw new SnoozeException(HOUR);
			}
		}).declare();
		Enqueued job = postrider.enqueue(db, LOGGED.job("a"));
		testing.runDueAllowingFailures();

		assertThat(lines).containsSubsequence("begins",
				Level.SEVERE + " io.github.postrider job " + job.id() + " of logged failed", "saw out of ink");
		assertThat(ended(LOGGED, job).error()).contains("out of ink");
	}

	@Test
	void aLineDuringTheShutdownIsNotLost() throws Exception {
		Process process = new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-cp",
				System.getProperty("java.class.path"), Draining.class.getName())
			.redirectErrorStream(true)
			.start();
		assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)).contains("last words");
	}

	static class Draining {

		public static void main(String[] arguments) {
			Failures.LOG.log(System.Logger.Level.INFO, "first words");
			Runtime.getRuntime().addShutdownHook(new Thread(() -> {
				while (Logger.getLogger("").getHandlers().length > 0) {
					Thread.onSpinWait();
				}
				Failures.LOG.log(System.Logger.Level.WARNING, "last words");
			}));
		}

	}

	record Order(@JsonAlias("sum") int amount, Integer discount, @JsonProperty(defaultValue = "0") long fee,
			@JsonIgnore int cached, List<Line> lines) {
	}

	record Line(@JsonProperty("is_paid") boolean isPaid) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_OBJECT)
	@JsonTypeName("wrapped")
	record Wrapped(int amount) {
	}

}
