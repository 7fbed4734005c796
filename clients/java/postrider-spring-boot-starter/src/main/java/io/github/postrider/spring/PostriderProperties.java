package io.github.postrider.spring;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import io.github.postrider.Worker;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.logging.LogLevel;

/**
 * The settings under {@code postrider}.
 *
 * @param enabled Whether to configure Postrider. If false, nothing is recorded or
 * handled, and Kafka listeners have no inbox.
 * @param strict Whether to refuse values that would not arrive as they were sent, to hold
 * jobs that differ from their stored steps, and to pause schedules that are no longer
 * declared. Otherwise the log warns.
 * @param schema Database schema that Postrider is installed in. Applications that share
 * it share their events.
 * @param migrations What installs and upgrades the schema: the program at startup (auto),
 * a repeatable migration (flyway), or something else (none).
 * @param program Path of the program, if it is neither on the class path nor on the PATH.
 * @param url URL for the engine's connections, by default that of the data source.
 * @param username User of the engine. Without a URL, the default is that of the data
 * source.
 * @param password Password of the engine. Without a URL or user, the default is that of
 * the data source.
 * @param eventPackages Packages with recorded events, besides those of the application.
 * @param environment Further variables for the engine, such as POSTRIDER_POOL_SIZE.
 * @param jobLogLevel Lowest level of Logback's lines that also go to the log of the job
 * whose handler wrote them.
 * @param worker Settings of the worker.
 */
@ConfigurationProperties("postrider")
record PostriderProperties(@DefaultValue("true") boolean enabled, @DefaultValue("false") boolean strict,
		@DefaultValue("postrider") String schema, @DefaultValue("auto") Migrations migrations, @Nullable String program,
		@Nullable String url, @Nullable String username, @Nullable String password,
		@DefaultValue List<String> eventPackages, @DefaultValue Map<String, String> environment,
		@DefaultValue("off") LogLevel jobLogLevel, @DefaultValue WorkerSettings worker) {

	// A record's own text would show the password.
	@Override
	public String toString() {
		return "PostriderProperties[schema=" + this.schema + "]";
	}

	enum Migrations {

		/** The program migrates at startup, before other database initializers. */
		AUTO,

		/** Flyway gets a repeatable migration. */
		FLYWAY,

		/** Something else migrates, such as Liquibase or the deployment. */
		NONE

	}

	/**
	 * The settings under {@code postrider.worker}.
	 *
	 * @param autoStartup Whether the worker starts with the context. Declarations are
	 * stored either way.
	 * @param concurrency Number of jobs of each queue that run at once, by default half
	 * the connection pool and at most 10.
	 * @param queues Number of jobs that run at once in single queues, by the queue's
	 * name. It overrides the general concurrency.
	 * @param onlyQueues Queues to run, by default all.
	 * @param grace Time that handlers get to finish at shutdown, up to a day. Then they
	 * are interrupted.
	 * @param stuckAfter Time that an interrupted handler may continue before the worker
	 * fails.
	 * @param backlogInterval Pause between two measurements of the backlog for
	 * Micrometer, from one second. Zero turns off the gauges, and the warning of types
	 * that no subscription receives.
	 * @param name Name of the worker, by default the host and process id.
	 * @param relay Whether to fan out events, enqueue periodic jobs and apply retention.
	 * Some process must.
	 * @param sinks Whether to also deliver to brokers and webhook endpoints.
	 * @param continueAfterRollback Whether to go on with jobs that a higher workflow
	 * version has continued, once no worker has that version. Otherwise they are held.
	 */
	record WorkerSettings(@DefaultValue("true") boolean autoStartup, @Nullable Integer concurrency,
			@DefaultValue Map<String, Integer> queues, @DefaultValue List<String> onlyQueues,
			@DefaultValue("20s") Duration grace, @DefaultValue("10m") Duration stuckAfter,
			@DefaultValue("15s") Duration backlogInterval, @Nullable String name, @DefaultValue("true") boolean relay,
			@DefaultValue("false") boolean sinks, @Nullable Boolean continueAfterRollback) {

		void applyTo(Worker.Builder worker, int poolSize) {
			// The other half of the pool is left for requests and inner transactions.
			worker.concurrency((this.concurrency != null) ? this.concurrency : Math.max(1, Math.min(10, poolSize / 2)));
			worker.grace(this.grace).stuckAfter(this.stuckAfter);
			worker.relay(this.relay).sinks(this.sinks);
			this.queues.forEach(worker::queue);

			if (!this.onlyQueues.isEmpty()) {
				worker.onlyQueues(this.onlyQueues.toArray(String[]::new));
			}
			if (this.name != null) {
				worker.name(this.name);
			}
			if (this.continueAfterRollback != null) {
				worker.continueAfterRollback(this.continueAfterRollback);
			}
		}
	}
}
