package com.example;

import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import ch.qos.logback.classic.Level;
import io.github.postrider.Job;
import io.github.postrider.JobHandle;
import io.github.postrider.LogEntry;
import io.github.postrider.LogLevel;
import io.github.postrider.NewSchedule;
import io.github.postrider.PostriderException;
import io.github.postrider.Schedule;
import io.github.postrider.spring.PostriderJob;
import io.github.postrider.spring.PostriderTemplate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static com.example.Applications.application;
import static com.example.Applications.await;
import static com.example.Applications.clear;
import static com.example.Applications.inTransaction;
import static com.example.Applications.testing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

/** Results, logs and schedules, in applications whose worker does not run. */
class FollowingTests {

	private static final Logger logger = LoggerFactory.getLogger(FollowingTests.class);

	private final ApplicationContextRunner reporting = application().withBean(Reports.class)
		.withPropertyValues("postrider.job-log-level=info");

	@BeforeEach
	void prepare() {
		clear();
		((ch.qos.logback.classic.Logger) logger).setLevel(Level.DEBUG);
	}

	@AfterEach
	void restore() {
		((ch.qos.logback.classic.Logger) logger).setLevel(null);
	}

	@Test
	void aWebProcessAwaitsAJobThatRunsElsewhere() {
		this.reporting.run((worker) -> application().withPropertyValues("spring.datasource.hikari.maximum-pool-size=1")
			.run((web) -> {
				PostriderTemplate postrider = web.getBean(PostriderTemplate.class);
				TransactionTemplate transactions = web.getBean(TransactionTemplate.class);
				Month month = new Month("May");

				// The first wait starts the engine, while this holds the only connection.
				inTransaction(web,
						() -> assertThatThrownBy(
								() -> postrider.job("report.build", postrider.enqueue("report.build", month).id())
									.result(Report.class))
							.isInstanceOf(PostriderException.class)
							.hasMessageContaining("commit"));

				long id = transactions.execute((status) -> postrider.enqueue("report.build", month).id());
				JobHandle job = postrider.job("report.build", id).timeout(Duration.ofMinutes(10));
				CompletableFuture<Report> report = job.resultAsync(Report.class);

				testing(worker).runDue();
				assertThat(report.join()).isEqualTo(new Report("/reports/May"));
			}));

		await("the engine has ended with its context",
				() -> ProcessHandle.current()
					.children()
					.noneMatch((child) -> child.info().commandLine().orElse("").contains("--follow")));
	}

	@Test
	void logbacksLinesReachTheJobOnceBesideAnotherContext() {
		this.reporting.run((first) -> this.reporting.run((second) -> {
			logOfAJob(first);
			List<LogEntry> log = logOfAJob(second);

			assertThat(log).extracting(LogEntry::level, (entry) -> entry.value(String.class).lines().findFirst().get())
				.containsExactly(tuple(null, "begun"), tuple(LogLevel.INFO, "building May"),
						tuple(LogLevel.WARNING, "no chart"));
			assertThat(log.get(2).value(String.class)).contains("IllegalStateException: no data");
		}));
	}

	@Test
	void aScheduleNeedsATransactionAndTicks() {
		this.reporting.run((context) -> {
			PostriderTemplate postrider = context.getBean(PostriderTemplate.class);
			NewSchedule schedule = NewSchedule.of("report.build", "customer:7", "0 8 * * *", new Month("May"))
				.timeZone(ZoneId.of("Europe/Berlin"));

			assertThatThrownBy(() -> postrider.setSchedule(schedule))
				.isInstanceOf(IllegalTransactionStateException.class);
			inTransaction(context, () -> postrider.setSchedule(schedule));
			testing(context).advance(Duration.ofDays(2));
			long id = testing(context).runDue().getFirst().message().id();

			assertThat(postrider.findJob("report.build", "customer:7", "")).isEqualTo(id);
			assertThat(postrider.schedules("report.build", Month.class, "")).extracting(Schedule::arguments)
				.containsExactly(new Month("May"));
			inTransaction(context,
					() -> assertThat(postrider.deleteSchedule("report.build", "customer:7", "")).isTrue());
		});
	}

	private static List<LogEntry> logOfAJob(ApplicationContext context) {
		PostriderTemplate postrider = context.getBean(PostriderTemplate.class);
		inTransaction(context, () -> postrider.enqueue("report.build", new Month("May")));

		long id = testing(context).runDue().getFirst().message().id();
		return postrider.query((client, connection) -> testing(context).log(connection, id, ""));
	}

	static class Reports {

		@PostriderJob("report.build")
		@Transactional
		Report build(Job<Month> job) {
			job.log("begun");
			logger.debug("below the level");
			logger.info("building {}", job.arguments().name());
			logger.warn("no chart", new IllegalStateException("no data"));
			return new Report("/reports/" + job.arguments().name());
		}

	}

	record Month(String name) {
	}

	record Report(String url) {
	}

}
