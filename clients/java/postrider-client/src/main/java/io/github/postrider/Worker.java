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
 * A running worker, from {@link Builder#start Builder.start}. It calls handlers on its
 * own threads, and runs the program {@code postrider} as its engine in a child process.
 * <p>
 * A worker outlasts an outage of the database. It does not restart an engine that has
 * ended, so watch its {@link #state}, or set {@link Builder#onFailure Builder.onFailure}.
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

	/**
	 * Returns the current state, as for a health check. An outage of the database does
	 * not change it.
	 */
	public State state() {
		if (session.failure() != null) {
			return State.FAILED;
		}
		if (session.hasEnded()) {
			return State.STOPPED;
		}
		return session.isStopping() ? State.STOPPING : State.RUNNING;
	}

	/** Returns why the worker has failed, or null if it has not. */
	public @Nullable PostriderException failure() {
		return session.failure();
	}

	/**
	 * Returns how many handlers are running. After the worker's end, those are handlers
	 * that have ignored their interruption. End the process then, because their jobs may
	 * start elsewhere.
	 */
	public int running() {
		return session.running();
	}

	/** Returns the version of the program that runs as this worker's engine. */
	public String engineVersion() {
		return session.version();
	}

	/**
	 * Begins a graceful stop, and returns at once. The worker takes no more jobs, and
	 * running handlers get the {@linkplain Builder#grace grace period}. A handler may
	 * call this.
	 */
	public void stop() {
		session.stop();
	}

	/**
	 * Blocks until the worker has stopped.
	 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
	 * ENGINE} if the worker has failed, or if this thread is interrupted, which also
	 * stops the worker
	 */
	public void await() {
		session.await();
	}

	/**
	 * Stops as {@link #stop} does, and waits for the end. That takes at most the grace
	 * period and 30 seconds, after which the engine has been killed. In a handler, it
	 * does not wait. It does not throw the worker's {@link #failure failure}.
	 */
	@Override
	public void close() {
		session.close(grace.plus(EXIT_WITHIN));
	}

	/** The state of a worker, as for a health check. */
	public enum State {

		/** The engine is running, and has not been asked to stop. */
		RUNNING,

		/** The worker takes no more jobs, and waits for its running handlers. */
		STOPPING,

		/** The worker was asked to stop, and has ended. */
		STOPPED,

		/**
		 * The worker has ended with an error, which {@link Worker#failure Worker.failure}
		 * returns.
		 */
		FAILED

	}

	/**
	 * A worker's handlers, declarations and settings, from {@link Postrider#worker}. Each
	 * option changes this builder, and each start makes a new worker.
	 *
	 * <pre>{@code
	 * postrider.worker()
	 *     .job(MAIL, job -> mailer.send(job.arguments()))
	 *     .subscription(Subscription.of("receipts", PLACED), delivery -> receipts.write(delivery.data()))
	 *     .concurrency(20)
	 *     .run();
	 * }</pre>
	 * <p>
	 * End with one of these calls:
	 * <ul>
	 * <li>{@link #run run} in a process that is only a worker.</li>
	 * <li>{@link #start start} inside a server.</li>
	 * <li>{@link #runOnce runOnce} under a scheduler.</li>
	 * <li>{@link #declare declare} to record or enqueue before any worker has
	 * started.</li>
	 * </ul>
	 */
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

		private Interceptor observer = (_, next) -> next.run();

		private Set<String> onlyQueues = Set.of();

		private JsonObject settings = JsonObject.EMPTY;

		private Duration grace = Duration.ofSeconds(20);

		private @Nullable Transactions transactions;

		private ThreadFactory threadFactory = (work) -> Threads.daemon("handler", work);

		private Consumer<PostriderException> onFailure = (_) -> {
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

		/**
		 * Declares an event type, so that it can be recorded. Declare a type only in the
		 * service that owns it.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} if this builder has the type with other options
		 */
		public Builder type(EventType<?> type) {
			declarations.addType(type);
			postrider.values.declare("data", type.name(), type.payload);
			return this;
		}

		/**
		 * Declares a job kind, and handles its jobs. {@link Handler} lists the outcomes.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} if this builder already has a kind or subscription of that name
		 */
		public <A> Builder job(JobKind<A> kind, Handler<Job<A>> handler) {
			return jobWithOutput(kind, withoutOutput(handler));
		}

		/**
		 * Like {@link #job job}, and stores what the handler returns as the job's output.
		 * A parent job or {@link JobHandle#result(Class) JobHandle.result} reads it.
		 */
		public <A> Builder jobWithOutput(JobKind<A> kind, OutputHandler<Job<A>> handler) {
			declarations.addKind(kind,
					new Route<RunningJob<A>>((line, lease) -> new RunningJob<>(line, lease, kind.arguments), handler));
			postrider.values.declare("arguments", kind.name(), kind.arguments);
			return this;
		}

		/**
		 * Declares a subscription, and handles each of its deliveries in a call of its
		 * own. {@link Handler} lists the outcomes.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} if this builder already has a kind or subscription of that name
		 */
		public <T> Builder subscription(Subscription<T> subscription, Handler<Delivery<T>> handler) {
			Route<RunningDelivery<T>> route = new Route<>(
					(line, lease) -> new RunningDelivery<>(line, lease, subscription, false), withoutOutput(handler));
			declarations.addSubscription(subscription, false, route);
			return withTypeOf(subscription);
		}

		/**
		 * Declares a subscription, and handles many of its deliveries in one call: see
		 * {@link Batch}. A call has up to {@link Subscription#batch Subscription.batch}
		 * deliveries, by default 100, or 500 if the subscription is pipelined.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} if this builder already has a kind or subscription of that name
		 */
		public <T> Builder batchSubscription(Subscription<T> subscription, Handler<Batch<T>> handler) {
			boolean hasSize = subscription.settings.has("batch") || subscription.isPipelined();
			Subscription<T> batched = hasSize ? subscription : subscription.batch(BATCH_DEFAULT);

			Route<RunningBatch<T>> route = new Route<>((line, lease) -> new RunningBatch<>(line, lease, subscription),
					withoutOutput(handler));
			declarations.addSubscription(batched, true, route);
			return withTypeOf(subscription);
		}

		/**
		 * Declares a periodic job. Its kind needs a handler, in this worker or another.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} if this builder already has a periodic job of that name, or if the
		 * arguments cannot be read as the kind's class
		 */
		public Builder periodic(Periodic periodic) {
			declarations.addPeriodic(periodic.name, periodic.declare(postrider.values.withStrict(isStrict)));
			return this;
		}

		/**
		 * Turns off a periodic job that earlier code has declared. It is paused once no
		 * running worker declares it, and declaring it again resumes it. A {@link #strict
		 * strict} worker does that for every periodic job that its app has dropped.
		 */
		public Builder withoutPeriodic(String name) {
			declarations.disablePeriodic(name);
			return this;
		}

		/**
		 * Declares a subscription whose events go to a sink instead of a handler. This
		 * worker then delivers to that kind of sink. Only {@linkplain EventType#external
		 * external} types leave the database.
		 *
		 * <pre>{@code
		 * handlers.forward(Subscription.of("orders.out", PLACED).pipelined(), "kafka",
		 *         Map.of("url", "kafka://localhost:9092", "topic", "orders"));
		 * }</pre>
		 * @param sink a name from {@code postrider subscriptions sinks}, such as
		 * {@code kafka}
		 * @param settings the sink's settings, which are checked at the start. A secret
		 * among them needs the program's master key
		 */
		public Builder forward(Subscription<?> subscription, String sink, Map<String, String> settings) {
			declarations.addForward(subscription, sink, settings);
			return withTypeOf(subscription);
		}

		/**
		 * Declares a watch, which records an event for each change to a table. The table
		 * must exist when the declarations are stored. Creating or changing a watch takes
		 * the privileges of the schema's owner.
		 */
		public Builder watch(Watch watch) {
			declarations.addWatch(watch);
			return this;
		}

		/**
		 * Declares a timer, which keeps a job for each row of a table. {@link #declare
		 * declare} and a start wait until the existing rows have their jobs. They fail if
		 * the kind, table or column is missing or unfit.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} if this builder already has a timer for the kind
		 */
		public Builder timer(RowTimer timer) {
			declarations.addTimer(timer);
			return this;
		}

		/**
		 * Renames a stored subscription or job kind, which keeps its jobs. Give the
		 * handler the new name, and add this call. The former name goes on standing for
		 * the new one, so older code still works. The call can stay in the code, also for
		 * new databases.
		 */
		public Builder rename(String former, String name) {
			declarations.addRename(former, name);
			return this;
		}

		/**
		 * Names the app. Programs with one name count as versions of each other: if one
		 * has declared something that the next lacks, that is reported as dropped. By
		 * default there is no name, and programs count as one app if they share a
		 * subscription or kind.
		 */
		public Builder appName(String name) {
			declarations.nameApp(name);
			return this;
		}

		/**
		 * Adds an interceptor around every handler. The first that is added is the
		 * outermost.
		 */
		public Builder interceptor(Interceptor interceptor) {
			interceptors.add(interceptor);
			return this;
		}

		/**
		 * Sets the one interceptor that surrounds all others, and also the log line of a
		 * failure. Open a trace's span here, and that line gets the trace id. The
		 * observer sees the attempt's error, but cannot replace it. By default there is
		 * none.
		 */
		public Builder observer(Interceptor observer) {
			this.observer = observer;
			return this;
		}

		/**
		 * Adds a listener that gets the database's {@link Backlog}, as for gauges. It is
		 * called when the worker has started, and then at least once in each interval,
		 * except in an outage. No job starts while it runs, so keep it short. Its
		 * exceptions are logged.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} unless the interval is from a second to a day
		 */
		public Builder onBacklog(Duration interval, Consumer<Backlog> listener) {
			backlogEveryMillis = Math.min(backlogEveryMillis, Limits.millis("interval", interval, 1000, Limits.DAY));
			backlogListeners.add(listener);
			return with("backlog_every_ms", backlogEveryMillis);
		}

		/**
		 * Sets where {@link Attempt#completeInTransaction Attempt.completeInTransaction}
		 * and {@link Message#stepInTransaction Message.stepInTransaction} get their
		 * transactions, usually {@code Transactions.of(dataSource)}. By default there is
		 * none, and those two calls throw.
		 */
		public Builder transactions(Transactions transactions) {
			this.transactions = transactions;
			return this;
		}

		/**
		 * Sets the source of the handlers' threads, such as
		 * {@code Thread.ofVirtual().factory()}. Threads are pooled and reused. The
		 * default makes daemon threads that inherit no thread-local values.
		 */
		public Builder threadFactory(ThreadFactory threadFactory) {
			this.threadFactory = threadFactory;
			return this;
		}

		/**
		 * Sets how many jobs of each queue this worker runs at once, by default 10. So a
		 * worker with three queues runs up to 30. {@link #queue queue} overrides it for
		 * one queue.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} if the number is below 1
		 */
		public Builder concurrency(int jobs) {
			return with("concurrency", Limits.between("concurrency", jobs, 1, Integer.MAX_VALUE));
		}

		/**
		 * Sets how many jobs of one queue this worker runs at once, in place of
		 * {@link #concurrency concurrency}. The other queues still run.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} if the number is below 1
		 */
		public Builder queue(String name, int jobs) {
			queues.put(name, Limits.between("concurrency", jobs, 1, Integer.MAX_VALUE));
			return this;
		}

		/**
		 * Runs only the handlers of these queues. The others are still declared. By
		 * default all run. The start throws a {@link PostriderException} of the kind
		 * {@link PostriderException.Kind#INVALID INVALID} if no handler is in one of
		 * these queues.
		 */
		public Builder onlyQueues(String... names) {
			this.onlyQueues = Set.copyOf(List.of(names));
			return this;
		}

		/**
		 * Sets how long handlers may continue after a stop, by default 20 seconds. Then
		 * they are interrupted, and five seconds later their jobs return without using an
		 * attempt.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} unless it is from zero to a day
		 */
		public Builder grace(Duration grace) {
			this.grace = Duration.ofMillis(Limits.millis("grace", grace, 0, Limits.DAY));
			return this;
		}

		/**
		 * Sets how long an interrupted handler may continue, by default 10 minutes. Until
		 * then its job starts nowhere else. After that, the attempt fails and the worker
		 * stops with an error. See also {@link #killWhenStuck killWhenStuck}.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} unless it is from zero to 365 days
		 */
		public Builder stuckAfter(Duration span) {
			return with("stuck_after_ms", Limits.delay("stuckAfter", span));
		}

		/**
		 * Sets the worker's name in the panel and in the history of attempts. Begin it
		 * with the host and a colon, as in {@code web-1:mail}. The default is the
		 * engine's host and process id.
		 */
		public Builder name(String name) {
			return with("name", name);
		}

		/**
		 * Sets whether to install or upgrade the schema before declaring. It is on by
		 * default. Turn it off if your deployment migrates; the schema must then be
		 * current.
		 */
		public Builder migrate(boolean migrates) {
			this.migrates = migrates;
			return this;
		}

		/**
		 * Sets whether this worker also fans out events, enqueues periodic jobs and
		 * applies retention. It is on by default. Some process must do that, or no event
		 * is delivered.
		 */
		public Builder relay(boolean relays) {
			this.relays = relays;
			return this;
		}

		/**
		 * Sets whether this worker also delivers to brokers, SQL functions and webhook
		 * endpoints, as {@code postrider serve} does. It is off by default. A
		 * {@link #forward forward} does not need it.
		 */
		public Builder sinks(boolean runsSinks) {
			this.runsSinks = runsSinks;
			return this;
		}

		/**
		 * Sets whether the engine kills this JVM if a handler is {@linkplain #stuckAfter
		 * stuck}, and the JVM has not exited five seconds after the worker's stop. That
		 * keeps the handler from running beside its retry. By default it is on for
		 * {@link #run run} and {@link #runOnce runOnce}, and off for {@link #start start}
		 * and {@link #startOnce startOnce}.
		 */
		public Builder killWhenStuck(boolean kills) {
			this.killsWhenStuck = kills;
			return this;
		}

		/**
		 * Adds flags for the engine's command {@code postrider pipe}, such as
		 * {@code --poll-only}. Other users of the machine can read them, so put secrets
		 * into {@link Program#environment Program.environment}.
		 */
		public Builder arguments(String... flags) {
			arguments.addAll(List.of(flags));
			return this;
		}

		/**
		 * Turns on the strict rules, which every new application should do. The default
		 * is {@link Postrider.Builder#strict Postrider.Builder.strict}. With them:
		 * <ul>
		 * <li>A job is held if its code differs from its stored steps.</li>
		 * <li>A step whose transaction was not committed fails the attempt.</li>
		 * <li>A periodic job that the app has stopped declaring is paused.</li>
		 * <li>A step's result or an output is refused if it would lose a field.</li>
		 * <li>A debounced job does not run beside its predecessor.</li>
		 * </ul>
		 * <p>
		 * Without them, the work goes on, and the log warns in all cases but the last.
		 */
		public Builder strict(boolean isStrict) {
			this.isStrict = isStrict;
			return this;
		}

		/**
		 * Lets this code go on with a job that a higher {@linkplain Policy#version
		 * version} has continued, once no worker with that version runs any more.
		 * Otherwise such a job is held. By default it is off, unless the variable
		 * {@code POSTRIDER_CONTINUE_AFTER_ROLLBACK} is {@code 1} or {@code true}.
		 */
		public Builder continueAfterRollback(boolean continues) {
			return with("continue_after_rollback", continues);
		}

		/**
		 * Sets what to call when a started worker ends without having been stopped, for
		 * example because its engine was killed. Use it to end the process, or to start
		 * another worker once {@link Worker#running} is zero. By default the failure is
		 * only logged.
		 */
		public Builder onFailure(Consumer<PostriderException> onFailure) {
			this.onFailure = onFailure;
			return this;
		}

		/**
		 * Migrates the schema, stores the declarations, and returns without running a
		 * handler. Call it in a deployment, or in a process that records or enqueues
		 * before any worker has started.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
		 * ENGINE} if the program cannot start or connect, or refuses a declaration
		 */
		public void declare() {
			session(List.of("--declare-only"), Set.of(), (_) -> {
			}).runToEnd();
		}

		/**
		 * Reports what these handlers would do with the unfinished jobs and the stored
		 * schedules. Call it before you deploy a changed workflow or payload class. No
		 * step runs, and nothing is stored, declared or migrated.
		 * <p>
		 * For a job with steps, the handler runs from its first line with the stored
		 * results, and is stopped where new work would begin. <b>Interceptors and code
		 * outside steps do run</b>. If they have effects, rehearse on a copy of the
		 * database.
		 * <p>
		 * For any other job, and for a schedule, only the arguments or the payload are
		 * read as their class. No handler or interceptor runs.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
		 * ENGINE} if the program cannot start or connect
		 */
		public Rehearsal rehearse() {
			Session session = session(List.of(REHEARSE), Set.of(), (_) -> {
			});
			session.runToEnd();
			return session.rehearsal();
		}

		/**
		 * Starts a worker, and returns once it has stored its declarations and takes
		 * jobs. Its threads are daemons, so they do not keep the JVM alive. Call
		 * {@link Worker#close} when your server shuts down.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
		 * ENGINE} if the program cannot start or connect, or refuses a declaration
		 */
		public Worker start() {
			Worker worker = launch(Objects.requireNonNullElse(killsWhenStuck, false));
			worker.session.awaitReady();
			return worker;
		}

		/**
		 * Runs a worker, and blocks until the JVM shuts down. On SIGTERM or Ctrl-C,
		 * running handlers get the {@link #grace grace} period, and the JVM then exits
		 * with 143 or 130.
		 * @throws PostriderException of the kind {@link PostriderException.Kind#ENGINE
		 * ENGINE} if the worker cannot start, or fails later
		 */
		public void run() {
			awaitOrShutdown(launch(Objects.requireNonNullElse(killsWhenStuck, true)));
		}

		/**
		 * Like {@link #run run}, but returns once nothing is due, for a worker that a
		 * scheduler starts. Failed jobs are counted in the report, and are not thrown.
		 * @param deadline from a millisecond to a day. After it no job starts, and
		 * running ones get the {@link #grace grace} period. A job that takes longer than
		 * every run never finishes, so divide it into steps
		 * @throws PostriderException of the kind {@link PostriderException.Kind#INVALID
		 * INVALID} for another deadline, or {@link PostriderException.Kind#ENGINE ENGINE}
		 * if the worker fails
		 */
		public RunReport runOnce(Duration deadline) {
			SingleRun run = launchOnce(deadline, Objects.requireNonNullElse(killsWhenStuck, true));
			awaitOrShutdown(run.worker);
			return run.await();
		}

		/**
		 * Begins what {@link #runOnce runOnce} does, and returns at once. It adds no
		 * shutdown hook, so close the run yourself. {@link SingleRun#await} returns the
		 * report, or throws the failure.
		 */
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

			return session(flags, onlyQueues, (_) -> {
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
			if (mode.contains(REHEARSE)) {
				start = start.with("reads", true);
			}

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
