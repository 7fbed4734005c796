package io.github.postrider.spring;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import io.github.postrider.PostriderException;
import io.github.postrider.Rehearsal;
import io.github.postrider.RunReport;
import io.github.postrider.SingleRun;
import io.github.postrider.Testing;
import io.github.postrider.Worker;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.SmartLifecycle;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * The bean that runs the application's {@link Worker}. It stores the declarations once
 * all beans exist, and starts and drains with the context. If the engine ends, it starts
 * another as soon as none of that engine's handlers runs.
 * <p>
 * The properties under {@code postrider.worker} and {@link WorkerCustomizer} beans
 * configure it. While it runs, it keeps the JVM alive.
 */
public final class PostriderWorker implements SmartInitializingSingleton, SmartLifecycle, DisposableBean {

	/**
	 * The phase in Spring's lifecycle. The worker starts before web servers and Kafka's
	 * listeners, and drains after them.
	 */
	public static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 4096;

	private static final int RESTART_SECONDS = 2;

	/** After this many put-off restarts, which take a minute, the log says why. */
	private static final int QUIET_WAITS = 30;

	private static final Log logger = LogFactory.getLog(PostriderWorker.class);

	private final Supplier<Worker.Builder> builder;

	private final boolean isAutoStartup;

	private volatile boolean hasDeclared;

	private volatile @Nullable Worker worker;

	private volatile @Nullable ScheduledExecutorService supervisor;

	private volatile @Nullable SingleRun singleRun;

	private volatile @Nullable String restartFailure;

	/** How often the ended engine's handlers have put off its restart. */
	private int waits;

	PostriderWorker(Supplier<Worker.Builder> builder, boolean isAutoStartup) {
		this.builder = SingletonSupplier.of(builder);
		this.isAutoStartup = isAutoStartup;
	}

	/** Returns the library's test helpers for the application's handlers. */
	public Testing testing() {
		return new Testing(this.builder.get());
	}

	/**
	 * Runs what is due and returns, as {@link Worker.Builder#runOnce
	 * Worker.Builder.runOnce} does. Call it from an {@code ApplicationRunner}, with
	 * {@code postrider.worker.auto-startup=false}.
	 * @param deadline from a millisecond to a day. After it no job starts
	 * @throws IllegalStateException if the worker or another single run is running
	 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
	 * ENGINE} if the engine fails
	 */
	public RunReport runOnce(Duration deadline) {
		SingleRun run = startOnce(deadline);
		try (run) {
			return run.await();
		}
		finally {
			this.singleRun = null;
		}
	}

	/**
	 * Reports what the handlers would do with the unfinished jobs and the stored
	 * schedules, as {@link Worker.Builder#rehearse} does. For a job without steps, it
	 * only reads the payload as the method's parameter, and does not call the method.
	 * <p>
	 * Set {@code postrider.worker.auto-startup=false} for a rehearsal, or this code takes
	 * jobs meanwhile.
	 */
	public Rehearsal rehearse() {
		return this.builder.get().rehearse();
	}

	private synchronized SingleRun startOnce(Duration deadline) {
		if (isRunning()) {
			throw new SetupException("Postrider's worker is already running.",
					"Set postrider.worker.auto-startup=false, and start one run at a time.");
		}

		SingleRun run = this.builder.get().startOnce(deadline);
		this.singleRun = run;
		return run;
	}

	@Override
	public void afterSingletonsInstantiated() {
		try {
			this.builder.get().declare();
		}
		catch (PostriderException ex) {
			throw new SetupException("Postrider cannot store its declarations: " + ex.getMessage(),
					"Correct the annotation or setting. If the schema is missing or old, check postrider.migrations.",
					ex);
		}
		this.hasDeclared = true;
	}

	// An earlier event would miss the subscriptions that this deployment adds.
	void requireDeclarations() {
		if (!this.hasDeclared) {
			throw new SetupException("Postrider was called before its types and subscriptions were declared.",
					"Move the call from the bean's initialization to an ApplicationRunner.");
		}
	}

	@Override
	@SuppressWarnings("FutureReturnValueIgnored") // The task logs its own failures.
	public synchronized void start() {
		if (isRunning()) {
			return;
		}
		this.worker = this.builder.get().start();

		// The supervisor is no daemon, and so keeps an application without a web server
		// alive.
		ScheduledExecutorService supervisor = Executors
			.newSingleThreadScheduledExecutor(new CustomizableThreadFactory("postrider-supervisor-"));
		supervisor.scheduleWithFixedDelay(this::replaceEndedWorker, RESTART_SECONDS, RESTART_SECONDS, TimeUnit.SECONDS);
		this.supervisor = supervisor;
	}

	/**
	 * Takes no more jobs, and waits for the running handlers within their grace period.
	 */
	@Override
	public void stop() {
		// A restart that waits for the database holds the lock until it is interrupted.
		ScheduledExecutorService supervisor = this.supervisor;
		if (supervisor != null) {
			supervisor.shutdownNow();
		}
		drain();
	}

	/** Stops a worker whose context has failed after starting it. */
	@Override
	public void destroy() {
		stop();
	}

	private synchronized void drain() {
		SingleRun run = this.singleRun;
		if (run != null) {
			run.close();
		}

		if (this.supervisor != null && this.worker != null) {
			this.supervisor.shutdown();
			this.supervisor = null;
			this.worker.close();
		}
	}

	@Override
	public boolean isRunning() {
		return this.supervisor != null || this.singleRun != null;
	}

	@Override
	public boolean isAutoStartup() {
		return this.isAutoStartup;
	}

	@Override
	public int getPhase() {
		return PHASE;
	}

	Report report() {
		Worker worker = this.worker;
		if (worker == null || this.supervisor == null) {
			return new Report(this.isAutoStartup ? "OUT_OF_SERVICE" : "UP", Map.of("worker", Worker.State.STOPPED));
		}

		Worker.State state = worker.state();
		Map<String, Object> details = new LinkedHashMap<>();
		details.put("worker", state);
		details.put("version", worker.engineVersion());
		details.put("runningJobs", worker.running());

		PostriderException failure = worker.failure();
		if (failure != null) {
			details.put("error", String.valueOf(failure.getMessage()));
		}
		String restartFailure = this.restartFailure;
		if (restartFailure != null) {
			details.put("restartError", restartFailure);
		}
		return new Report((state == Worker.State.RUNNING) ? "UP" : "DOWN", details);
	}

	private synchronized void replaceEndedWorker() {
		Worker old = this.worker;
		if (this.supervisor == null || old == null) {
			return;
		}

		boolean hasEnded = old.state() == Worker.State.FAILED || old.state() == Worker.State.STOPPED;
		if (!hasEnded) {
			this.waits = 0;
			return;
		}

		// A new engine could start a job again beside its stuck handler.
		int running = old.running();
		if (running > 0) {
			if (++this.waits == QUIET_WAITS) {
				logger.error("Postrider's engine has ended, and is not replaced while " + running
						+ " of its handlers still run. No job starts here until they return; "
						+ "if they are stuck, restart the application");
			}
			return;
		}

		try {
			this.worker = this.builder.get().start();
			this.restartFailure = null;
			logger.warn("Postrider's engine had ended, and was started again");
		}
		catch (Throwable ex) {
			// An error that escaped would end the supervision for good.
			String failure = (ex instanceof PostriderException) ? String.valueOf(ex.getMessage()) : ex.toString();
			if (!failure.equals(this.restartFailure) && !Thread.currentThread().isInterrupted()) {
				logger.error("Postrider's engine cannot start again, and is retried: " + failure);
			}
			this.restartFailure = failure;
		}
	}

	/** The worker's health, in terms that both versions of Actuator accept. */
	record Report(String status, Map<String, Object> details) {
	}

}
