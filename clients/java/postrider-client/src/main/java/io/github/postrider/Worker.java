package io.github.postrider;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

/**
 * Runs handlers, with the program {@code postrider} as its engine in a child process. It
 * outlasts an outage of the database, but does not restart an engine that has ended.
 */
public final class Worker implements AutoCloseable {

	/** What the engine gets after the grace, to give back its jobs. */
	private static final Duration EXIT_WITHIN = Duration.ofSeconds(20);

	final Session session;

	private final Duration grace;

	private Worker(Session session, Duration grace) {
		this.session = session;
		this.grace = grace;
	}

	public State state() {
		if (session.failure() != null) {
			return State.FAILED;
		}
		if (session.hasEnded()) {
			return State.STOPPED;
		}
		return session.isStopping() ? State.STOPPING : State.RUNNING;
	}

	/** Returns why the worker has failed, if it has. */
	public @Nullable PostriderException failure() {
		return session.failure();
	}

	/**
	 * Returns how many handlers run. After the end, those have ignored an interruption.
	 */
	public int running() {
		return session.running();
	}

	public String engineVersion() {
		return session.version();
	}

	/** Begins a graceful stop, and returns at once. A handler may call this. */
	public void stop() {
		session.stop();
	}

	/** Waits for the end, and throws the failure. Interrupting it stops the worker. */
	public void await() {
		session.await();
	}

	/**
	 * Stops gracefully, and waits for at most the grace and 30 seconds. In a handler, it
	 * does not wait.
	 */
	@Override
	public void close() {
		session.close(grace.plus(EXIT_WITHIN));
	}

	/** The state of a worker, as for a health check. */
	public enum State {

		RUNNING, STOPPING, STOPPED, FAILED

	}

	/** A worker's handlers and settings. Each start makes a new worker. */
	public static final class Builder {

		private static final String REHEARSE = "--rehearse";

		private static final int BATCH_DEFAULT = 100;

		final Postrider postrider;

		private final Declarations declarations = new Declarations();

		private final List<Interceptor> interceptors = new ArrayList<>();

		private final Map<String, Integer> queues = new HashMap<>();

		private final List<String> arguments = new ArrayList<>();

		private final List<Consumer<Backlog>> backlogListeners = new ArrayList<>();

		private long backlogEveryMillis = Long.MAX_VALUE;

		private Interceptor observer = (attempt, next) -> next.run();

		private Set<String> onlyQueues = Set.of();

		private JsonObject settings = JsonObject.EMPTY;

		private Duration grace = Duration.ofSeconds(20);

		private @Nullable Transactions transactions;

		private ThreadFactory threadFactory = (work) -> Threads.daemon("handler", work);

		private Consumer<PostriderException> onFailure = (failure) -> {
		};

		private boolean isStrict;

		private boolean migrates = true;

		private boolean relays = true;

		private boolean runsSinks;

		private @Nullable Boolean killsWhenStuck;

		Builder(Postrider postrider) {
			this.postrider = postrider;
			this.isStrict = postrider.isStrict();
		}

		/** Declares an event type that this service owns. */
		public Builder type(EventType<?> type) {
			declarations.addType(type);
			postrider.values.declare("data", type.name(), type.payload);
			return this;
		}

		/** Declares a job kind, and handles its jobs. */
		public <A> Builder job(JobKind<A> kind, Handler<Job<A>> handler) {
			return jobWithOutput(kind, withoutOutput(handler));
		}

		/** Declares a job kind whose handler's result is stored, as for a parent. */
		public <A> Builder jobWithOutput(JobKind<A> kind, OutputHandler<Job<A>> handler) {
			declarations.addKind(kind,
					new Route<RunningJob<A>>((line, lease) -> new RunningJob<>(line, lease, kind.arguments), handler));
			postrider.values.declare("arguments", kind.name(), kind.arguments);
			return this;
		}

		/** Declares a subscription, and handles its deliveries one by one. */
		public <T> Builder subscription(Subscription<T> subscription, Handler<Delivery<T>> handler) {
			Route<RunningDelivery<T>> route = new Route<>(
					(line, lease) -> new RunningDelivery<>(line, lease, subscription, false), withoutOutput(handler));
			declarations.addSubscription(subscription, false, route);
			return withTypeOf(subscription);
		}

		/**
		 * Declares a subscription, and handles it in batches, by default of 100, or of
		 * 500 if it is pipelined.
		 */
		public <T> Builder batchSubscription(Subscription<T> subscription, Handler<Batch<T>> handler) {
			boolean hasSize = subscription.settings.has("batch") || subscription.isPipelined();
			Subscription<T> batched = hasSize ? subscription : subscription.batch(BATCH_DEFAULT);

			Route<RunningBatch<T>> route = new Route<>((line, lease) -> new RunningBatch<>(line, lease, subscription),
					withoutOutput(handler));
			declarations.addSubscription(batched, true, route);
			return withTypeOf(subscription);
		}

		public Builder periodic(Periodic periodic) {
			declarations.addPeriodic(periodic.name, periodic.declare(postrider.values.withStrict(isStrict)));
			return this;
		}

		/**
		 * Turns off a periodic job: it is paused once no running worker declares it.
		 * Declaring it again resumes it.
		 */
		public Builder withoutPeriodic(String name) {
			declarations.disablePeriodic(name);
			return this;
		}

		/**
		 * Declares a subscription whose events go to a sink, such as {@code kafka}. This
		 * worker delivers them. Only external types leave the database.
		 */
		public Builder forward(Subscription<?> subscription, String sink, Map<String, String> settings) {
			declarations.addForward(subscription, sink, settings);
			return withTypeOf(subscription);
		}

		/** Watches a table, which must exist when the declarations are stored. */
		public Builder watch(Watch watch) {
			declarations.addWatch(watch);
			return this;
		}

		/**
		 * Declares a timer. {@link #declare} and a start wait until the existing rows
		 * have their jobs, and fail if the kind, table or column is missing or unfit.
		 * @throws PostriderException if the kind already has a timer
		 */
		public Builder timer(RowTimer timer) {
			declarations.addTimer(timer);
			return this;
		}

		/**
		 * Renames a subscription or job kind, which keeps its jobs. Older code goes on
		 * working. The call can stay, also for new databases.
		 */
		public Builder rename(String former, String name) {
			declarations.addRename(former, name);
			return this;
		}

		/**
		 * Names the app. Programs with one name are versions of each other, so what one
		 * has declared and the next lacks is reported as dropped. Without a name, that
		 * holds for programs that share a handler.
		 */
		public Builder appName(String name) {
			declarations.nameApp(name);
			return this;
		}

		/** Adds an interceptor inside the earlier ones. */
		public Builder interceptor(Interceptor interceptor) {
			interceptors.add(interceptor);
			return this;
		}

		/**
		 * Sets what surrounds the interceptors and also the log line of a failure, which
		 * so gets its trace id. It sees the attempt's error, but cannot replace it.
		 */
		public Builder observer(Interceptor observer) {
			this.observer = observer;
			return this;
		}

		/**
		 * Adds a listener that gets the backlog when a worker has started, and then at
		 * least this often, except in an outage. Jobs wait while it runs, so keep it
		 * short.
		 */
		public Builder onBacklog(Duration interval, Consumer<Backlog> listener) {
			backlogEveryMillis = Math.min(backlogEveryMillis, Limits.millis("interval", interval, 1000, Limits.DAY));
			backlogListeners.add(listener);
			return with("backlog_every_ms", backlogEveryMillis);
		}

		/**
		 * Enables {@link Attempt#completeInTransaction} and
		 * {@link Message#stepInTransaction}.
		 */
		public Builder transactions(Transactions transactions) {
			this.transactions = transactions;
			return this;
		}

		/** Sets the source of the handlers' threads, which are reused. */
		public Builder threadFactory(ThreadFactory threadFactory) {
			this.threadFactory = threadFactory;
			return this;
		}

		/** Sets how many jobs of each queue run at once, by default 10. */
		public Builder concurrency(int jobs) {
			return with("concurrency", Limits.between("concurrency", jobs, 1, Integer.MAX_VALUE));
		}

		/** Sets the concurrency of one queue. */
		public Builder queue(String name, int jobs) {
			queues.put(name, Limits.between("concurrency", jobs, 1, Integer.MAX_VALUE));
			return this;
		}

		/** Runs only the handlers of these queues. The others are still declared. */
		public Builder onlyQueues(String... names) {
			this.onlyQueues = Set.copyOf(List.of(names));
			return this;
		}

		/** Sets how long handlers may continue after a stop, by default 20 seconds. */
		public Builder grace(Duration grace) {
			this.grace = Duration.ofMillis(Limits.millis("grace", grace, 0, Limits.DAY));
			return this;
		}

		/**
		 * Sets how long an interrupted handler may continue before the worker fails, by
		 * default 10 minutes.
		 */
		public Builder stuckAfter(Duration span) {
			return with("stuck_after_ms", Limits.delay("stuckAfter", span));
		}

		/** Sets the name in the panel. Begin it with the host and a colon. */
		public Builder name(String name) {
			return with("name", name);
		}

		/** Sets whether to install or upgrade the schema first, as by default. */
		public Builder migrate(boolean migrates) {
			this.migrates = migrates;
			return this;
		}

		/**
		 * Sets whether to fan out events, enqueue periodic jobs and apply retention, as
		 * by default. Some process must.
		 */
		public Builder relay(boolean relays) {
			this.relays = relays;
			return this;
		}

		/** Sets whether to deliver to brokers and endpoints too. */
		public Builder sinks(boolean runsSinks) {
			this.runsSinks = runsSinks;
			return this;
		}

		/**
		 * Sets whether the engine kills this process if it goes on with a stuck handler.
		 * That is the default of {@link #run}, but not of {@link #start}.
		 */
		public Builder killWhenStuck(boolean kills) {
			this.killsWhenStuck = kills;
			return this;
		}

		/** Adds flags of {@code postrider pipe}. Put secrets into its environment. */
		public Builder arguments(String... flags) {
			arguments.addAll(List.of(flags));
			return this;
		}

		/**
		 * Sets whether a job is held if its code differs from its stored steps, a step
		 * that was not committed fails the attempt, and a periodic job that is no longer
		 * declared is paused. Otherwise the log warns. It also keeps debounced jobs from
		 * overlapping, and refuses results that would lose a field. The default is
		 * {@link Postrider.Builder#strict}.
		 */
		public Builder strict(boolean isStrict) {
			this.isStrict = isStrict;
			return this;
		}

		/** Sets what to call when a started worker ends without having been stopped. */
		public Builder onFailure(Consumer<PostriderException> onFailure) {
			this.onFailure = onFailure;
			return this;
		}

		/**
		 * Stores the declarations, to record or enqueue before any worker has started.
		 */
		public void declare() {
			session(List.of("--declare-only"), Set.of(), (call) -> {
			}).runToEnd();
		}

		/**
		 * Reports what the handlers would do with their unfinished jobs that have steps.
		 * Each runs from its first line, and is stopped where new work would begin. No
		 * step runs and nothing is stored, but code outside steps does run. If that has
		 * effects, use a copy of the database.
		 */
		public Rehearsal rehearse() {
			Session session = session(List.of(REHEARSE), Set.of(), (call) -> {
			});
			session.runToEnd();
			return session.rehearsal();
		}

		/** Starts a worker on daemon threads, and returns when it takes jobs. */
		public Worker start() {
			Worker worker = launch(Objects.requireNonNullElse(killsWhenStuck, false));
			worker.session.awaitReady();
			return worker;
		}

		/** Runs a worker until the JVM shuts down, as on SIGTERM, or the worker fails. */
		public void run() {
			awaitOrShutdown(launch(Objects.requireNonNullElse(killsWhenStuck, true)));
		}

		/**
		 * Like {@link #run}, but returns once nothing is due. After the deadline no job
		 * starts, and those that run get the grace.
		 */
		public RunReport runOnce(Duration deadline) {
			SingleRun run = launchOnce(deadline, Objects.requireNonNullElse(killsWhenStuck, true));
			awaitOrShutdown(run.worker);
			return run.await();
		}

		/** Starts what {@link #runOnce} does, and leaves its stop to the caller. */
		public SingleRun startOnce(Duration deadline) {
			return launchOnce(deadline, Objects.requireNonNullElse(killsWhenStuck, false));
		}

		private static void awaitOrShutdown(Worker worker) {
			Thread hook = Threads.daemon("shutdown", worker::close);

			try (worker) {
				Runtime.getRuntime().addShutdownHook(hook);
				worker.await();
			}
			finally {
				Threads.removeHook(hook);
			}
		}

		void runDue(Consumer<Call> onEnd) {
			session(List.of("--until-idle"), Set.of(), onEnd).runToEnd();
		}

		private Worker launch(boolean kills) {
			Session session = workerSession(List.of(), kills);
			session.begin(onFailure);
			return new Worker(session, grace);
		}

		private SingleRun launchOnce(Duration deadline, boolean kills) {
			long millis = Limits.millis("deadline", deadline, 1, Limits.DAY);
			Session session = workerSession(List.of("--once", "--deadline=" + millis + "ms"), kills);
			session.beginOnce();
			return new SingleRun(new Worker(session, grace));
		}

		private Session workerSession(List<String> mode, boolean kills) {
			if (!onlyQueues.isEmpty()) {
				onlyQueues.forEach(declarations::checkQueue);
				declare();
			}

			List<String> flags = new ArrayList<>(mode);
			if (!relays) {
				flags.add("--no-relay");
			}
			if (runsSinks) {
				flags.add("--sinks");
			}
			if (kills) {
				flags.add("--kill-stuck-parent");
			}

			return session(flags, onlyQueues, (call) -> {
			});
		}

		private Session session(List<String> mode, Set<String> chosenQueues, Consumer<Call> onEnd) {
			List<String> flags = new ArrayList<>(mode);
			if (migrates && !mode.contains(REHEARSE)) {
				flags.add("--migrate");
			}
			flags.addAll(arguments);

			JsonObject start = declarations.startLine(chosenQueues, isStrict)
				.withAll(settings)
				.with("queues", queues)
				.with("grace_ms", grace.toMillis());
			return new Session(setup(onEnd), flags, start);
		}

		Dispatcher.Setup setup(Consumer<Call> onEnd) {
			return new Dispatcher.Setup(postrider.withStrict(isStrict), declarations.routes(), observer,
					List.copyOf(interceptors), transactions, threadFactory, List.copyOf(backlogListeners), onEnd);
		}

		private Builder withTypeOf(Subscription<?> subscription) {
			return (subscription.type != null) ? type(subscription.type) : this;
		}

		private Builder with(String name, Object value) {
			settings = settings.with(name, value);
			return this;
		}

		private static <M> OutputHandler<M> withoutOutput(Handler<M> handler) {
			return (message) -> {
				handler.handle(message);
				return null;
			};
		}

	}

}
