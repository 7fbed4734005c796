package com.example;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import com.example.jpa.Note;
import io.github.postrider.Batch;
import io.github.postrider.PasswordCallback;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderListener;
import io.github.postrider.spring.PostriderWorker;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.micrometer.tracing.Tracer;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static com.example.Applications.DATABASE;
import static com.example.Applications.SQL;
import static com.example.Applications.application;
import static com.example.Applications.await;
import static com.example.Applications.clear;
import static com.example.Applications.enqueue;
import static com.example.Applications.inTransaction;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;

/** What operators see of the engine in Spring's log and metrics, and how it recovers. */
class OperationsTests {

	@RegisterExtension
	final Logs logs = new Logs();

	@BeforeEach
	void clearDatabase() {
		clear();
	}

	@Test
	void theEnginesLinesReachTheLoggerAtItsLevel() {
		String[] user = Objects.toString(URI.create(DATABASE.url()).getUserInfo()).split(":", 2);
		String password = (user.length == 2) ? user[1] : "unused";

		// With a callback, a worker's engine migrates, and logs that.
		ApplicationContextRunner application = application().withBean(PasswordCallback.class, () -> (login) -> password)
			.withPropertyValues("postrider.migrations=auto", "postrider.schema=logged",
					"postrider.url=" + DATABASE.jdbcUrl() + "&timezone=UTC&tcpKeepAlive=true");

		application.run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.logs.text(Level.INFO)).containsPattern("migrated .*=");
		assertThat(this.logs.events(Level.WARN)).isNotEmpty().allSatisfy((event) -> {
			assertThat(event.getLoggerName()).isEqualTo("io.github.postrider.engine");
			assertThat(event.getFormattedMessage()).startsWith("`timezone` in the database URL is ignored");
		});

		this.logs.setLevel(Level.DEBUG);
		application.run((context) -> assertThat(context).hasNotFailed());
		assertThat(this.logs.text(Level.DEBUG)).contains("`tcpKeepAlive`");
	}

	@Test
	void aFailureIsLoggedWithTheTraceOfItsHandler() {
		application("Observation", "Brave", "MicrometerTracing").withBean(Failing.class)
			.withPropertyValues("postrider.schema=traced", "postrider.migrations=auto")
			.run((context) -> {
				enqueue(context, "traced.failure", 1);
				inTransaction(context, () -> context.publishEvent(new Applications.Numbered(1L)));
				testing(context).runDueAllowingFailures();
			});

		List<ILoggingEvent> failures = this.logs.events(Level.ERROR);
		assertThat(failures).hasSize(2)
			.allSatisfy((event) -> assertThat(event.getMDCPropertyMap()).containsEntry("traceId",
					event.getThrowableProxy().getMessage()));
	}

	@Test
	void theBacklogHasTheNamesOfTheProgramsMetricsUntilItIsStale() throws IOException {
		MockClock clock = new MockClock();
		var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, new PrometheusRegistry(), clock);
		String manual = Files.readString(Path.of("../../../../docs/operating/telemetry.md"));

		application().withBean(PrometheusMeterRegistry.class, () -> registry)
			.withBean(Waiting.class)
			.withPropertyValues("postrider.worker.backlog-interval=1s", "postrider.schema=measured",
					"postrider.migrations=auto", "postrider.worker.only-queues=served", "postrider.worker.relay=false")
			.run((context) -> {
				assertThat(registry.scrape()).contains("postrider_events_owed NaN");
				enqueue(context, "backlog.waiting", 1);
				context.getBean(PostriderWorker.class).start();
				await("the job is counted", () -> registry.scrape().contains(waiting("1.0")));

				enqueue(context, "backlog.waiting", 2);
				inTransaction(context, () -> context.publishEvent(new Applications.Numbered(1L)));
				await("the gauges follow", () -> registry.scrape().contains("postrider_events_owed 1.0")
						&& registry.scrape().contains(waiting("2.0")));
				assertThat(registry.get("postrider.jobs.waiting.oldest")
					.tag("subscription", "backlog.waiting")
					.gauge()
					.value()).isPositive();

				context.getBean(PostriderWorker.class).stop();
				clock.add(Duration.ofMinutes(1));
				assertThat(registry.scrape()).contains("postrider_events_owed NaN", waiting("NaN"));
				assertThat(registry.scrape().lines().filter((line) -> line.startsWith("# TYPE"))).hasSize(7)
					.allSatisfy((line) -> assertThat(manual).contains("| `" + line.split(" ")[2] + "` |"));
			});
	}

	@Test
	void deferredScriptsRunAfterBothSchemas(@TempDir Path directory) throws IOException {
		Path script = Files.writeString(directory.resolve("data.sql"),
				"insert into note select count(*) from deferred.recorded()");

		application("HibernateJpa", "SqlInitialization", "DataSourceInitialization")
			.withUserConfiguration(Entities.class)
			.withPropertyValues("spring.jpa.defer-datasource-initialization=true", "spring.sql.init.mode=always",
					"spring.sql.init.data-locations=file:" + script, "postrider.migrations=auto",
					"postrider.schema=deferred")
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(SQL.queryForList("select id from note", Long.class)).containsExactly(1L);
	}

	@Test
	void theWorkerComesBackAfterAnyFailureOfItsRestart() {
		Unreliable dataSource = new Unreliable();
		AtomicInteger tries = new AtomicInteger();

		running(dataSource).run((context) -> {
			dataSource.beforeConnection = () -> switch (tries.incrementAndGet()) {
				case 1 -> throw new OutOfMemoryError("no thread");
				case 2 -> throw new SQLException("no database");
				default -> null;
			};
			engines().forEach(ProcessHandle::destroy);
			await("the engine is back", () -> this.logs.text(Level.WARN).contains("was started again"));

			assertThat(engines()).hasSize(1);
			assertThat(this.logs.text(Level.ERROR)).contains("no thread", "no database");
		});
	}

	@Test
	void aStopDoesNotWaitForARestartThatHangs() {
		Unreliable dataSource = new Unreliable();
		CountDownLatch isHanging = new CountDownLatch(1);

		running(dataSource).run((context) -> {
			dataSource.beforeConnection = () -> {
				isHanging.countDown();
				new CountDownLatch(1).await();
				return null;
			};
			engines().forEach(ProcessHandle::destroy);
			isHanging.await();
		});
		assertThat(engines()).isEmpty();
	}

	@Test
	void aStartThatFailsLateLeavesNoEngine() {
		application().withPropertyValues("postrider.worker.auto-startup=true")
			.withBean(FailsLate.class)
			.run((context) -> assertThat(context).hasFailed());
		assertThat(engines()).isEmpty();
	}

	private static ApplicationContextRunner running(DataSource dataSource) {
		return application().withBean(DataSource.class, () -> dataSource)
			.withPropertyValues("postrider.worker.auto-startup=true");
	}

	private static String waiting(String value) {
		return "postrider_jobs_waiting{subscription=\"backlog.waiting\"} " + value;
	}

	private static List<ProcessHandle> engines() {
		return ProcessHandle.current()
			.children()
			.filter((child) -> child.info().commandLine().orElse("").contains(" pipe"))
			.toList();
	}

	static class Unreliable extends DriverManagerDataSource {

		volatile Callable<Object> beforeConnection = () -> null;

		Unreliable() {
			super(DATABASE.jdbcUrl());
		}

		@Override
		protected Connection getConnectionFromDriverManager(String url, Properties properties) throws SQLException {
			try {
				this.beforeConnection.call();
			}
			catch (Exception ex) {
				throw new SQLException(ex);
			}
			return super.getConnectionFromDriverManager(url, properties);
		}

	}

	static class Failing {

		@Autowired
		Tracer tracer;

		@PostriderJob(value = "traced.failure", maxAttempts = 1)
		void run() {
			throw failure();
		}

		@PostriderListener(value = "traced.batch", maxAttempts = 1)
		void on(Batch<Applications.Numbered> batch) {
			batch.fail(batch.deliveries().getFirst(), failure());
		}

		private RuntimeException failure() {
			return new IllegalStateException(Objects.requireNonNull(this.tracer.currentSpan()).context().traceId());
		}

	}

	static class Waiting {

		@PostriderJob(value = "backlog.waiting", queue = "unserved")
		void waits() {
		}

		@PostriderListener(value = "backlog.served", queue = "served")
		void on(Applications.Numbered note) {
		}

	}

	static class FailsLate {

		@EventListener
		void on(ContextRefreshedEvent event) {
			throw new IllegalStateException("the cache is cold");
		}

	}

	@AutoConfigurationPackage(basePackageClasses = Note.class)
	static class Entities {

	}

}
