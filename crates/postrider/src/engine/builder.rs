//! The engine's builder: declarations, handlers and resource limits.

mod app;
mod backfill;
mod declare;
mod fleet;
mod handlers;
mod keys;
mod pool;
mod rehearse;
mod run_due;
mod start;
mod timers;
mod versions;
mod watches;

use std::collections::HashMap;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use futures_util::FutureExt as _;
use postrider_core::{EventType, HandlerError, IntoOutcome, Kind, SinkType, Subscription};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use self::app::App;
use super::consume::{Batch, Delivery, FailedAttempt, FailureHooks, Handler, Job, Surroundings};
use super::lease::LEASE;
use super::relay::RelayConfig;
use crate::model::duration::bounded;
use crate::{
    Database, Error, ErrorKind, Fleet, MasterKeys, PasswordSource, Periodic, Schema, admin,
};

/// A boxed future. The alias is private, so that the documentation spells it out.
type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Describes an engine: its declarations, handlers and limits. [`crate::Engine::builder`] returns
/// one, and has an example.
///
/// | To | Call |
/// |---|---|
/// | Handle jobs | [`job`](Self::job), [`job_with`](Self::job_with) |
/// | Declare an event type | [`event`](Self::event), [`declare`](Self::declare) |
/// | Handle events of one type | [`subscription`](Self::subscription) |
/// | Handle events of many types, or in bulk | [`subscription_to`](Self::subscription_to) |
/// | Give handlers a pool or a client | [`state`](Self::state) |
/// | Run code around every handler | [`around`](Self::around), [`on_failure`](Self::on_failure) |
/// | Enqueue jobs by the clock | [`periodic`](Self::periodic), [`timer`](Self::timer) |
/// | Send events to a broker | [`forward`](Self::forward), [`sink`](Self::sink) |
/// | Record a table's changes | [`watch`](Self::watch) |
/// | Limit concurrency | [`queue`](Self::queue) |
/// | Work behind a pooler | [`session_database`](Self::session_database) |
///
/// These methods neither connect nor fail. One of the following ends the chain, and reports any
/// invalid setting:
///
/// | Call | Use it |
/// |---|---|
/// | [`start`](Self::start) | In a service or worker, which runs until shutdown |
/// | [`run_once`](Self::run_once) | Under a scheduler, to run what is due and exit |
/// | [`run_due`](Self::run_due) | In a test |
/// | [`declare_only`](Self::declare_only) | In a deployment, to store the declarations |
/// | [`rehearse`](Self::rehearse) | Before a deployment, to check changed workflows |
pub struct EngineBuilder {
    database: Database,
    /// A direct connection for `LISTEN` and session locks, when `database` is behind a pooler.
    sessions: Option<Database>,
    pub(super) fleet: Option<Fleet>,
    schema: Schema,
    types: Vec<EventType>,
    subscriptions: Vec<(Subscription, Handler)>,
    backfills: Vec<admin::NewReplay>,
    sinks: Vec<SinkType>,
    /// Sinks that do not run, as in a test, but still check the settings of subscriptions.
    idle_sinks: Vec<SinkType>,
    periodic: Vec<Periodic>,
    pub(super) app: App,
    queues: HashMap<String, usize>,
    name: Option<String>,
    relay: Option<RelayConfig>,
    poll: Duration,
    lease: Duration,
    drain_limit: Duration,
    waiters_max: usize,
    /// Whether the engine runs housekeeping, backlog limits and alerts.
    maintains: bool,
    /// Whether the start checks privileges and sequences. Only tests turn it off.
    pub(crate) checks_database: bool,
    migrate: bool,
    poll_only: bool,
    /// `None` leaves it to the environment.
    strict: Option<bool>,
    /// `None` leaves it to the environment.
    continue_after_rollback: Option<bool>,
    failure_hooks: FailureHooks,
    surroundings: Surroundings,
    /// The first invalid setting. The builder's methods cannot fail, so the start reports it.
    problem: Option<Error>,
    keys: Option<MasterKeys>,
    #[cfg(feature = "webhook")]
    webhooks: Option<crate::webhook::Webhooks>,
}

impl fmt::Debug for EngineBuilder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let handlers = Vec::from_iter(self.subscriptions.iter().map(|own| &own.0.name));
        f.debug_struct("EngineBuilder")
            .field("database", &self.database)
            .field("schema", &self.schema)
            .field("handlers", &handlers)
            .finish_non_exhaustive()
    }
}

impl EngineBuilder {
    pub(crate) fn new(database: Database) -> Self {
        Self {
            database,
            sessions: None,
            fleet: None,
            schema: Schema::default(),
            types: Vec::new(),
            subscriptions: Vec::new(),
            backfills: Vec::new(),
            sinks: Vec::new(),
            idle_sinks: Vec::new(),
            periodic: Vec::new(),
            app: App::default(),
            queues: HashMap::new(),
            name: None,
            relay: Some(RelayConfig {
                events_max: 200,
                events_max_if_batched: 1_000,
                sweep: Duration::from_secs(1),
                uses_sessions: true,
                attempts_max: 5,
                retry_wait: Duration::from_secs(2),
            }),
            poll: Duration::from_secs(1),
            lease: LEASE,
            drain_limit: Duration::from_secs(20),
            waiters_max: 64,
            maintains: true,
            checks_database: true,
            migrate: false,
            poll_only: false,
            strict: None,
            continue_after_rollback: None,
            failure_hooks: FailureHooks::default(),
            surroundings: Surroundings::default(),
            problem: None,
            keys: None,
            #[cfg(feature = "webhook")]
            webhooks: None,
        }
    }

    /// Uses another schema. Defaults to `postrider`.
    #[must_use]
    pub fn schema(mut self, schema: Schema) -> Self {
        self.schema = schema;
        self
    }

    /// Turns on the rules below. Set it in every new application. The default is off, unless the
    /// variable `POSTRIDER_STRICT` is `1` or `true`.
    ///
    /// | When | With `strict` | Without |
    /// |---|---|---|
    /// | A sleep or wait is inside a step | The attempt fails | The step's work runs again |
    /// | A run differs from its job's stored steps | The job is held | It goes on |
    /// | A step's transaction is not committed | The attempt fails | The run goes on |
    /// | A run stores a step | The job's timeout begins anew | It runs on |
    /// | A step outlasts its handler in another task | The job waits for it | The job ends |
    /// | A debounced job's predecessor is unfinished | It waits, or replaces that | It runs |
    /// | The app no longer declares a periodic job | That is paused | It runs on |
    ///
    /// Without it, the log warns once of each place where a rule would make a difference, except
    /// for a debounced job.
    #[must_use]
    pub fn strict(mut self, is_strict: bool) -> Self {
        self.strict = Some(is_strict);
        self
    }

    /// Lets this engine go on with a job that a higher workflow version of its handler has
    /// continued, once no worker with that version runs any more. Otherwise such a job is held. Its
    /// runs are still checked against its stored steps.
    ///
    /// The default is off, unless the variable `POSTRIDER_CONTINUE_AFTER_ROLLBACK` is `1` or
    /// `true`.
    #[must_use]
    pub fn continue_after_rollback(mut self, continues: bool) -> Self {
        self.continue_after_rollback = Some(continues);
        self
    }

    fn continues_after_rollback(&self) -> Result<bool, Error> {
        let variable = || crate::strict::switch_of_environment("POSTRIDER_CONTINUE_AFTER_ROLLBACK");
        self.continue_after_rollback.map_or_else(variable, Ok)
    }

    /// Calls `hook` after each failed attempt of this engine's handlers, including a panic or a
    /// timeout. A snooze, a suspension, a cancellation and a shutdown are no failures.
    ///
    /// The engine logs each of them, so use this to report to an error tracker.
    /// Each call adds a hook. A hook must not block, and its
    /// panic does not affect the job.
    ///
    /// ```no_run
    /// # mod sentry { pub fn capture_error(_: &impl std::error::Error) {} }
    /// # fn example(builder: postrider::EngineBuilder) {
    /// let builder = builder.on_failure(|failure| _ = sentry::capture_error(failure));
    /// # }
    /// ```
    #[must_use]
    pub fn on_failure(mut self, hook: impl Fn(&FailedAttempt) + Send + Sync + 'static) -> Self {
        self.failure_hooks.add(hook);
        self
    }

    /// Declares an event type at start, so that events of it can be recorded. Declare a type only
    /// in the service that owns it. Other services subscribe to it by glob.
    #[must_use]
    pub fn declare(mut self, event_type: EventType) -> Self {
        self.types.push(event_type);
        self
    }

    /// The older form of [`subscription_to`](Self::subscription_to), for single events. The
    /// function takes no state, and returns [an outcome](IntoOutcome).
    #[must_use]
    pub fn subscribe<F, Fut>(mut self, subscription: Subscription, handler: F) -> Self
    where
        F: Fn(Delivery) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        self.subscriptions.push((subscription, Handler::plain(handler)));
        self
    }

    /// Handles a subscription's events inside a tokio-postgres transaction of the engine, which
    /// also completes the delivery. The handler's writes therefore take effect exactly once. With
    /// sqlx, let a handler take a `JobTransaction` instead.
    ///
    /// The handler returns `Ok(None)`, or `Ok(Some(json))` to store an output. An error rolls the
    /// transaction back and fails the attempt. The handler cannot sleep, wait, or give a step
    /// attempts of its own.
    ///
    /// To record or enqueue in the transaction, pass `&mut &*transaction` to a
    /// [`Recorder`](crate::Recorder). The engine's database role then also needs the privileges of
    /// a `producer`, besides those on your tables.
    ///
    /// Each running handler holds one pooled connection, so the pool needs 6 connections plus the
    /// limit of the handler's queue. **With the defaults, a pool of 8 and a limit of 50, the start
    /// fails.** Lower [the limit](EngineBuilder::queue), or raise [`Database::pool_size`].
    ///
    /// ```no_run
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// use postrider::Subscription;
    /// builder.queue("default", 2).subscribe_in_transaction(
    ///     Subscription::new("billing.ledger", ["order.paid"])?,
    ///     |delivery, transaction| Box::pin(async move {
    ///         let statement = "insert into ledger (event_id) values ($1)";
    ///         transaction.execute(statement, &[&delivery.event.id]).await?;
    ///         Ok(None)
    ///     }),
    /// );
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn subscribe_in_transaction<F>(mut self, subscription: Subscription, handler: F) -> Self
    where
        F: for<'a> Fn(
                Delivery,
                &'a tokio_postgres::Transaction<'a>,
            ) -> BoxFuture<'a, Result<Option<Box<RawValue>>, HandlerError>>
            + Send
            + Sync
            + 'static,
    {
        self.subscriptions.push((subscription, Handler::in_transaction(handler)));
        self
    }

    /// The older form of [`subscription_to`](Self::subscription_to), for batches. The function
    /// takes no state, and returns [an outcome](IntoOutcome).
    #[must_use]
    pub fn subscribe_batch<F, Fut>(mut self, subscription: Subscription, handler: F) -> Self
    where
        F: Fn(Batch) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        self.subscriptions.push((subscription, Handler::plain(handler)));
        self
    }

    /// Handles events in bulk like [`EngineBuilder::subscription_to`], in one engine transaction
    /// that also completes them. Write nothing for a delivery that you fail or snooze.
    ///
    /// Each call holds a pooled connection; see [`EngineBuilder::subscribe_in_transaction`] for the
    /// size of the pool.
    #[must_use]
    pub fn subscribe_batch_in_transaction<F>(
        mut self,
        subscription: Subscription,
        handler: F,
    ) -> Self
    where
        F: for<'a> Fn(
                Batch,
                &'a tokio_postgres::Transaction<'a>,
            ) -> BoxFuture<'a, Result<(), HandlerError>>
            + Send
            + Sync
            + 'static,
    {
        let handler = Handler::in_transaction(move |batch, transaction| {
            Box::pin(handler(batch, transaction).map(|end| end.map(|()| None)))
        });
        self.subscriptions.push((subscription, handler));
        self
    }

    /// Declares that the preceding handler completes its jobs in transactions of its own, with
    /// [`Delivery::complete`] or [`Job::complete`]. If its subscription is batched, each delivery
    /// then gets a row of its own before it runs, so that the transactions do not conflict. A
    /// handler in the engine's transaction needs no declaration, and on a batch handler it has no
    /// effect.
    ///
    /// ```no_run
    /// # use postrider::{Delivery, Subscription};
    /// # async fn book(_: Delivery) {}
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// let ledger = Subscription::new("billing.ledger", ["order.paid"])?;
    /// builder.subscription_to(ledger, book).completes_in_transaction();
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn completes_in_transaction(mut self) -> Self {
        match self.subscriptions.last_mut() {
            Some((_, handler)) => handler.completes_in_transaction = true,
            None => {
                let message =
                    "`completes_in_transaction` must follow the registration of a handler";
                return self.refuse(Error::new(ErrorKind::Configuration, message));
            }
        }
        self
    }

    /// Gets the passwords of all the engine's connections from `source`.
    pub(super) fn password_source(mut self, source: &PasswordSource) -> Self {
        self.database = self.database.password_source(source.clone());
        self.sessions = self.sessions.map(|direct| direct.password_source(source.clone()));
        self
    }

    /// Declares a subscription or job kind whose jobs go to `handler`.
    pub(super) fn consume(mut self, subscription: Subscription, handler: Handler) -> Self {
        self.subscriptions.push((subscription, handler));
        self
    }

    /// Serves a kind of sink: this process delivers the jobs of every subscription to such a sink,
    /// including subscriptions created or changed later. The crate `postrider-sinks` provides
    /// broker sinks. Each subscription has its own capacity, so a slow sink delays no other.
    ///
    /// By default an engine serves no sink. To declare a subscription that uses one, call
    /// [`EngineBuilder::forward`].
    #[must_use]
    pub fn sink(mut self, sink: SinkType) -> Self {
        self.sinks.retain(|known| known.kind != sink.kind);
        self.sinks.push(sink);
        self
    }

    /// Sets the keys that encrypt and decrypt the secrets in sink settings, such as a broker's
    /// password. The default is the keys of the engine's webhooks, or else none. Without keys, a
    /// [forward](EngineBuilder::forward) with a secret fails the start.
    #[must_use]
    pub fn master_keys(mut self, keys: MasterKeys) -> Self {
        self.keys = Some(keys);
        self
    }

    /// The older form of [`job_with`](Self::job_with). The function takes no state, and returns
    /// [an outcome](IntoOutcome). The compiler does not tie the kind's name to its arguments, so
    /// this also serves for a name that is known only at run time.
    #[must_use]
    pub fn handle<A, F, Fut>(mut self, kind: Kind<A>, handler: F) -> Self
    where
        A: DeserializeOwned,
        F: Fn(Job<A>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        self.subscriptions.push((kind.into_subscription(), Handler::plain(handler)));
        self
    }

    /// Handles the jobs of a kind inside a transaction of the engine, which also completes the job.
    /// The handler's writes therefore take effect exactly once.
    ///
    /// [`EngineBuilder::subscribe_in_transaction`] describes what the handler returns, and how
    /// large the pool must be.
    ///
    /// ```no_run
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// use postrider::{Kind, NewEvent, Recorder};
    /// builder.queue("default", 2).handle_in_transaction(
    ///     Kind::<i64>::named("order.expire")?,
    ///     |job, transaction| Box::pin(async move {
    ///         let id = job.arguments;
    ///         transaction.execute("delete from orders where id = $1", &[&id]).await?;
    ///         let event = NewEvent::new("order.expired", format!("order:{id}"))?;
    ///         Recorder::default().record(&mut &*transaction, &event).await?;
    ///         Ok(None)
    ///     }),
    /// );
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn handle_in_transaction<A, F>(mut self, kind: Kind<A>, handler: F) -> Self
    where
        A: DeserializeOwned,
        F: for<'a> Fn(
                Job<A>,
                &'a tokio_postgres::Transaction<'a>,
            ) -> BoxFuture<'a, Result<Option<Box<RawValue>>, HandlerError>>
            + Send
            + Sync
            + 'static,
    {
        self.subscriptions.push((kind.into_subscription(), Handler::in_transaction(handler)));
        self
    }

    /// Declares a periodic job at start. Its kind must be declared by then: by
    /// [`EngineBuilder::job`] here, or by another program. Its jobs are enqueued by any process
    /// that runs a relay.
    ///
    /// ```no_run
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// use postrider::prelude::*;
    ///
    /// #[derive(serde::Serialize, serde::Deserialize, TypedJob)]
    /// #[job(kind = "report.build")]
    /// struct Report;
    ///
    /// let nightly = Periodic::of(&Report, "report.nightly", "30 2 * * *")?;
    /// builder
    ///     .job(async |job: Job<Report>| println!("the report of {:?}", job.tick_at))
    ///     .periodic(nightly.time_zone("Europe/Berlin")?);
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn periodic(mut self, periodic: Periodic) -> Self {
        self.periodic.push(periodic);
        self
    }

    /// Sends webhooks from this process. The limit of the queue `webhook` (200 by default) caps the
    /// number of concurrent requests. Nothing is sent to endpoints without a master key.
    #[cfg(feature = "webhook")]
    #[must_use]
    pub fn webhooks(mut self, webhooks: crate::webhook::Webhooks) -> Self {
        self.keys = self.keys.or_else(|| webhooks.keys.clone());
        self.webhooks = Some(webhooks);
        self
    }

    /// Sets how many jobs of a queue this process runs at once, 1 to 10,000. Defaults to 50.
    ///
    /// A subscription or kind names its queue in its [`Policy`](crate::Policy); the default is
    /// `default`. This call only sets a limit: the engine runs the queues of all its handlers. For
    /// a limit across all processes, use [`Admin::limit_queue`](admin::Admin::limit_queue).
    #[must_use]
    pub fn queue(mut self, name: impl Into<String>, limit: usize) -> Self {
        let name = name.into();
        if !(1..=10_000).contains(&limit) {
            let message =
                format!("queue `{name}`: a limit of {limit} is out of range (1 to 10,000)");
            return self.refuse(Error::new(ErrorKind::Configuration, message).with_field("queue"));
        }
        self.queues.insert(name, limit);
        self
    }

    /// Names this process in the list of sessions. Defaults to `host:pid`. Processes whose names
    /// match up to the colon are assumed to share a host.
    #[must_use]
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Disables the relay in this process, which runs by default. Another process must run one, or
    /// no event is fanned out and no periodic job or schedule ticks.
    #[must_use]
    pub fn without_relay(mut self) -> Self {
        self.relay = None;
        self
    }

    /// Leaves partitions, retention, backlog limits and alerts to other processes. By default every
    /// engine maintains them, and at least one must.
    #[must_use]
    pub fn without_maintenance(mut self) -> Self {
        self.maintains = false;
        self
    }

    /// Sets how many events one fan-out transaction takes at most, 1 to 10,000. Defaults to 200,
    /// or 1,000 while events go to a batched subscription.
    #[must_use]
    pub fn relay_batch(mut self, events: i32) -> Self {
        if !(1..=10_000).contains(&events) {
            let message = format!("a relay batch of {events} is out of range (1 to 10,000)");
            return self.refuse(Error::new(ErrorKind::Configuration, message));
        }
        if let Some(relay) = &mut self.relay {
            relay.events_max = events;
            relay.events_max_if_batched = events;
        }
        self
    }

    /// Sets the delay before an event's failed fan-out is retried. The delay doubles with each
    /// attempt. Defaults to 2 seconds.
    #[must_use]
    pub fn relay_retry_wait(mut self, wait: Duration) -> Self {
        if let Some(relay) = &mut self.relay {
            relay.retry_wait = wait;
        }
        self
    }

    /// Sets how often the engine looks for events and due jobs without being notified, and so the
    /// longest delay after a lost notification. Defaults to 1 second.
    #[must_use]
    pub fn poll_interval(mut self, every: Duration) -> Self {
        self.poll = every.max(Duration::from_millis(1));
        if let Some(relay) = &mut self.relay {
            relay.sweep = self.poll;
        }
        self
    }

    /// Finds events by polling, without `LISTEN`, session locks or prepared statements, so that the
    /// engine works behind a pooler in transaction mode. An engine that detects such a pooler at
    /// start logs a warning and switches to polling. If a direct connection is available, prefer
    /// [`EngineBuilder::session_database`].
    #[must_use]
    pub fn poll_only(mut self) -> Self {
        self.poll_only = true;
        self
    }

    /// Uses one direct connection to `database` for `LISTEN` and session locks. All other
    /// traffic uses the engine's main database, which may then be behind a pooler in transaction
    /// mode. Both must refer to the same database.
    #[must_use]
    pub fn session_database(mut self, database: Database) -> Self {
        self.sessions = Some(database.or_password_source_of(&self.database));
        self
    }

    /// Sets how long this process may miss heartbeats before other processes take its jobs.
    /// Defaults to 15 seconds; the minimum is one second. The lease is renewed three times per
    /// period. This process waits equally long before taking over jobs, so use one value
    /// everywhere.
    #[must_use]
    pub fn lease(mut self, lease: Duration) -> Self {
        self.lease = lease.max(Duration::from_secs(1));
        self
    }

    /// Sets how long running handlers may take to finish at shutdown. Defaults to 20 seconds.
    ///
    /// Their jobs then become pending again, without using an attempt. Give the process longer than
    /// this to exit before it is killed.
    #[must_use]
    pub fn drain_limit(mut self, limit: Duration) -> Self {
        self.drain_limit = bounded(limit);
        self
    }

    /// Sets how many callers may wait in the `await_…` methods of this engine's
    /// [`Observer`](crate::Observer) at once. Defaults to 64. Further callers get
    /// [`ErrorKind::Busy`].
    #[must_use]
    pub fn waiters_max(mut self, waiters: usize) -> Self {
        self.waiters_max = waiters;
        self
    }

    /// Installs or upgrades Postrider's schema at start. Off by default: a missing or outdated
    /// schema then fails the start with [`ErrorKind::Schema`].
    ///
    /// A role that does not own the schema's tables migrates nothing, and gets the same error. For
    /// such a worker, run `postrider migrate` as the owner in the deployment.
    #[must_use]
    pub fn migrate_on_start(mut self) -> Self {
        self.migrate = true;
        self
    }
}
