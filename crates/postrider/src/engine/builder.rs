//! The engine's builder: declarations, handlers and resource limits.

mod app;
mod backfill;
mod declare;
mod fleet;
mod keys;
mod pool;
mod rehearse;
mod run_due;
mod start;
mod timers;
mod watches;

use std::collections::HashMap;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use postrider_core::{EventType, HandlerError, IntoOutcome, Kind, SinkType, Subscription};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use self::app::App;
use super::consume::{Batch, Delivery, FailedAttempt, FailureHooks, Handler, Job};
use super::lease::LEASE;
use super::relay::RelayConfig;
use crate::model::duration::bounded;
use crate::{
    Database, Error, ErrorKind, Fleet, MasterKeys, PasswordSource, Periodic, Schema, admin,
};

/// A boxed future. The alias is private, so that the documentation spells it out.
type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Builds an [`crate::Engine`].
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
    failure_hooks: FailureHooks,
    /// The last invalid setting. The builder's methods cannot fail, so the start reports it.
    problem: Option<Error>,
    keys: Option<MasterKeys>,
    #[cfg(feature = "webhook")]
    webhooks: Option<crate::webhook::Webhooks>,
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
            failure_hooks: FailureHooks::default(),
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

    /// Turns on the rules that programs for earlier versions cannot keep: a sleep or wait inside a
    /// step fails the attempt, and a job waits for the steps that its handler has left running in
    /// other tasks. Without it, the log warns once of each such place. It also pauses a periodic
    /// job that the app no longer declares. Defaults to the variable `POSTRIDER_STRICT`.
    #[must_use]
    pub fn strict(mut self, is_strict: bool) -> Self {
        self.strict = Some(is_strict);
        self
    }

    /// Calls `hook` after each failed attempt of this engine's handlers, including a panic or a
    /// timeout. A snooze, a suspension, a cancellation and a shutdown are no failures. The hook
    /// must not block.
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

    /// Declares an event type at start.
    #[must_use]
    pub fn declare(mut self, event_type: EventType) -> Self {
        self.types.push(event_type);
        self
    }

    /// Handles the events of a durable subscription with an async function.
    ///
    /// The function may return `()`, an [`Outcome`](crate::Outcome), or a `Result` of either with a
    /// [`HandlerError`]: an error means "try again" unless it is permanent. It may run more than
    /// once for one event: after an error, a timeout, or the death of its process.
    #[must_use]
    pub fn subscribe<F, Fut>(mut self, subscription: Subscription, handler: F) -> Self
    where
        F: Fn(Delivery) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        self.subscriptions.push((subscription, Handler::plain(handler)));
        self
    }

    /// Handles a subscription's events inside an engine transaction, which also settles the
    /// delivery, so the handler's writes take effect exactly once. Each running handler holds one
    /// pooled connection.
    ///
    /// ```no_run
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// use postrider::Subscription;
    /// builder.subscribe_in_transaction(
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

    /// Handles the events of a batched subscription in bulk: each call gets up to
    /// [`Subscription::batch`] deliveries, takes one slot and has one timeout. No output is stored.
    ///
    /// ```no_run
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// use postrider::{Batch, HandlerError, Subscription};
    /// let search = Subscription::new("search.index", ["product.*"])?.batch(200);
    /// builder.subscribe_batch(search, async |batch: Batch| {
    ///     for (index, delivery) in batch.deliveries().iter().enumerate() {
    ///         if delivery.event.subject.len() > 512 {
    ///             batch.fail(index, HandlerError::permanent("the subject is too long for an id"));
    ///         }
    ///     }
    /// });
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn subscribe_batch<F, Fut>(mut self, subscription: Subscription, handler: F) -> Self
    where
        F: Fn(Batch) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        self.subscriptions.push((subscription, Handler::batch(handler)));
        self
    }

    /// Handles events in bulk like [`EngineBuilder::subscribe_batch`], in one engine transaction
    /// that also completes them. Write nothing for a delivery that you fail or snooze.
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
        self.subscriptions.push((subscription, Handler::batch_in_transaction(handler)));
        self
    }

    /// Declares that the preceding handler completes its jobs in transactions of its own, with
    /// [`Delivery::complete`] or [`Job::complete`]. If its subscription is batched, each delivery
    /// then gets a row of its own before it runs, so that the transactions do not conflict. A
    /// handler in the engine's transaction needs no declaration, and on a batch handler it has no
    /// effect.
    ///
    /// ```no_run
    /// # use postrider::{Delivery, HandlerError, Subscription};
    /// # async fn book(_: Delivery) -> Result<(), HandlerError> { Ok(()) }
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// let ledger = Subscription::new("billing.ledger", ["order.paid"])?;
    /// builder.subscribe(ledger, book).completes_in_transaction();
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn completes_in_transaction(mut self) -> Self {
        match self.subscriptions.last_mut() {
            Some((_, handler)) => handler.completes_in_transaction = true,
            None => {
                let message = "`completes_in_transaction` must follow `subscribe` or `handle`";
                self.problem = Some(Error::new(ErrorKind::Configuration, message));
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
    #[must_use]
    pub fn sink(mut self, sink: SinkType) -> Self {
        self.sinks.retain(|known| known.kind != sink.kind);
        self.sinks.push(sink);
        self
    }

    /// Sets the keys that decrypt secrets in sink settings. Defaults to the webhook master keys.
    #[must_use]
    pub fn master_keys(mut self, keys: MasterKeys) -> Self {
        self.keys = Some(keys);
        self
    }

    /// Handles the jobs of a kind with an async function, as [`EngineBuilder::subscribe`] does for
    /// deliveries. The kind is declared at start.
    ///
    /// ```no_run
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// use postrider::{HandlerError, Job, JobArguments, Kind};
    /// #[derive(serde::Serialize, serde::Deserialize)]
    /// struct Receipt { order_id: i64 }
    /// impl JobArguments for Receipt {
    ///     const KIND: &'static str = "mail.receipt";
    /// }
    /// async fn send(job: Job<Receipt>) -> Result<(), HandlerError> {
    ///     println!("a receipt for order {}", job.arguments.order_id);
    ///     Ok(())
    /// }
    /// builder.handle(Kind::named(Receipt::KIND)?, send);
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn handle<A, F, Fut>(mut self, kind: Kind<A>, handler: F) -> Self
    where
        A: DeserializeOwned,
        F: Fn(Job<A>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        self.subscriptions.push((kind.into_subscription(), Handler::job(handler)));
        self
    }

    /// Handles the jobs of a kind inside a transaction of the engine, as
    /// [`EngineBuilder::subscribe_in_transaction`] does for deliveries.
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
        self.subscriptions.push((kind.into_subscription(), Handler::job_in_transaction(handler)));
        self
    }

    /// Declares a periodic job at start. Its kind must be declared by then: by
    /// [`EngineBuilder::handle`] here, or by another program. Its jobs are enqueued by any process
    /// that runs a relay.
    ///
    /// ```no_run
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// use postrider::{Job, Kind, Periodic};
    /// let nightly = Periodic::new("report.nightly", "report.build", "30 2 * * *")?;
    /// builder
    ///     .handle(Kind::<serde_json::Value>::named("report.build")?, async |job: Job<_>| {
    ///         println!("the report of {:?}", job.tick_at);
    ///     })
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
    #[must_use]
    pub fn queue(mut self, name: impl Into<String>, limit: usize) -> Self {
        let name = name.into();
        if !(1..=10_000).contains(&limit) {
            let message =
                format!("queue `{name}`: a limit of {limit} is out of range (1 to 10,000)");
            self.problem = Some(Error::new(ErrorKind::Configuration, message).with_field("queue"));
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

    /// Disables the relay in this process. Another process must run a relay.
    #[must_use]
    pub fn without_relay(mut self) -> Self {
        self.relay = None;
        self
    }

    /// Leaves partitions, retention, backlog limits and alerts to other processes. At least one
    /// must maintain them.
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
            self.problem = Some(Error::new(ErrorKind::Configuration, message));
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
    #[must_use]
    pub fn drain_limit(mut self, limit: Duration) -> Self {
        self.drain_limit = bounded(limit);
        self
    }

    /// Sets how many callers may wait for fan-outs and handlers at once. Defaults to 64.
    #[must_use]
    pub fn waiters_max(mut self, waiters: usize) -> Self {
        self.waiters_max = waiters;
        self
    }

    /// Migrates the schema at start. Otherwise a missing or outdated schema is an error, as it is
    /// under a role that does not own the schema's tables.
    #[must_use]
    pub fn migrate_on_start(mut self) -> Self {
        self.migrate = true;
        self
    }
}
