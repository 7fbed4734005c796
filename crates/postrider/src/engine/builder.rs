//! The engine's builder: declarations, handlers and resource limits.
//!
//! An unworkable configuration fails at start, before any loop runs. A started engine has a current
//! schema, stored declarations and a sufficiently large pool.

mod backfill;
mod keys;
mod pool;

use std::collections::HashMap;
use std::future::Future;
use std::time::Duration;

use postrider_core::{
    EventType, HandlerError, IntoOutcome, Kind, SinkKind, SinkType, Subscription,
};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use super::handler::{BoxFuture, Delivery, Handler};
use super::heartbeat::LEASE;
use super::job::Job;
use super::lifecycle::{self, Handle, Parts};
use super::relay::RelayConfig;
use crate::connect::Pooling;
use crate::model::duration::bounded;
use crate::store::Store;
use crate::{Database, Error, ErrorKind, MasterKeys, Periodic, Schema, admin, migrate};

/// The warning for a database that is behind a pooler in transaction mode.
const POOLED: &str = "connected through a pooler in transaction mode, so events are found by \
    polling; set session_database (--session-url) to a direct connection, or set poll_only \
    (--poll-only)";

/// How long startup waits for a server that has no free connections.
const START_WAIT: Duration = Duration::from_secs(5 * 60);

/// Builds an [`crate::Engine`].
pub struct EngineBuilder {
    database: Database,
    /// A direct connection for `LISTEN` and session locks, when `database` is behind a pooler.
    sessions: Option<Database>,
    schema: Schema,
    types: Vec<EventType>,
    subscriptions: Vec<(Subscription, Handler)>,
    backfills: Vec<admin::NewReplay>,
    sinks: Vec<SinkType>,
    periodic: Vec<Periodic>,
    queues: HashMap<String, usize>,
    name: Option<String>,
    relay: Option<RelayConfig>,
    poll: Duration,
    lease: Duration,
    drain_limit: Duration,
    waiters_max: usize,
    migrate: bool,
    poll_only: bool,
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
            schema: Schema::default(),
            types: Vec::new(),
            subscriptions: Vec::new(),
            backfills: Vec::new(),
            sinks: Vec::new(),
            periodic: Vec::new(),
            queues: HashMap::new(),
            name: None,
            relay: Some(RelayConfig {
                batch_max: 200,
                sweep: Duration::from_secs(1),
                uses_sessions: true,
                attempts_max: 5,
                retry_wait: Duration::from_secs(2),
            }),
            poll: Duration::from_secs(1),
            lease: LEASE,
            drain_limit: Duration::from_secs(20),
            waiters_max: 64,
            migrate: false,
            poll_only: false,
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

    /// Sets how many events one fan-out transaction takes at most, 1 to 10,000. Defaults to 200.
    #[must_use]
    pub fn relay_batch(mut self, events: i32) -> Self {
        if !(1..=10_000).contains(&events) {
            let message = format!("a relay batch of {events} is out of range (1 to 10,000)");
            self.problem = Some(Error::new(ErrorKind::Configuration, message));
        }
        if let Some(relay) = &mut self.relay {
            relay.batch_max = events;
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

    /// Sets how often the relay and the worker scan without being notified. Defaults to 1 second.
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

    /// Uses up to two direct connections to `database` for `LISTEN` and session locks. All other
    /// traffic uses the engine's main database, which may then be behind a pooler in transaction
    /// mode. Both must refer to the same database.
    #[must_use]
    pub fn session_database(mut self, database: Database) -> Self {
        self.sessions = Some(database);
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

    /// Migrates the schema at start. Otherwise a missing or outdated schema is an error.
    #[must_use]
    pub fn migrate_on_start(mut self) -> Self {
        self.migrate = true;
        self
    }

    /// Validates the configuration, declares types and subscriptions, and starts the loops.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] for an unworkable setup, such as two handlers for one
    /// subscription or too small a pool; [`ErrorKind::Schema`] for a missing or incompatible
    /// schema; [`ErrorKind::Unreachable`] if the database does not respond.
    pub async fn start(mut self) -> Result<Handle, Error> {
        if let Some(problem) = self.problem.take() {
            return Err(problem);
        }
        self.check_subscriptions()?;
        let function_slots = self.check_pool()?;
        self.check_schema().await?;
        // One connection is reserved for the heartbeat.
        let shared = self.database.clone().pool_size(self.database.pool_size_max() - 1);
        let mut store = Store::new(&shared, &self.schema)?.with_keys(self.keys.clone());
        if self.poll_only || self.sessions.is_some() {
            store = store.unnamed_statements();
        }
        store.check_privileges("engine").await?;
        store.check_not_moved().await?;
        let master_key_ids = self.check_master_keys(&store).await?;
        #[cfg(feature = "webhook")]
        let deliveries = self.add_webhooks(&store);
        #[cfg(feature = "webhook")]
        if deliveries.is_some() {
            store.restore_endpoints().await?;
        }
        let subscriptions: Vec<Subscription> =
            self.subscriptions.iter().map(|(subscription, _)| subscription.clone()).collect();
        let handlers = self.subscriptions.into_iter().map(|(_, handler)| handler).collect();
        let declared =
            store.declare_from(&self.types, &subscriptions, &self.backfills, None).await?;
        for (name, glob) in &declared.unmatched {
            tracing::warn!(subscription = name, glob, "a glob matches no declared type");
        }
        for periodic in &self.periodic {
            admin::periodic::declare(&store, periodic).await?;
        }
        lifecycle::start(Parts {
            store,
            sessions: self.sessions.unwrap_or(self.database.clone()).marked_as(&self.database),
            subscriptions,
            handlers,
            sinks: self.sinks,
            function_slots,
            queues: self.queues,
            name: self.name.unwrap_or_else(lifecycle::process_name),
            master_key_ids,
            relay: self.relay,
            listens: !self.poll_only,
            poll: self.poll,
            lease: self.lease,
            drain_limit: self.drain_limit,
            waiters_max: self.waiters_max,
            #[cfg(feature = "webhook")]
            delivery_kind: deliveries.and_then(|at| declared.subscription_ids.get(at).copied()),
        })
        .await
    }

    /// Adds the handlers for alerts and endpoint deliveries. If deliveries are enabled, returns
    /// their position among the subscriptions.
    #[cfg(feature = "webhook")]
    fn add_webhooks(&mut self, store: &Store) -> Option<usize> {
        use super::webhooks::{alerts, deliver};
        use crate::webhook;
        let webhooks = self.webhooks.take()?;
        if let Some(listener) = webhooks.listener.clone() {
            let handler = alerts::handler(webhooks.clone(), listener);
            self.subscriptions.push((alerts::kind().into_subscription(), handler));
        }
        webhooks.keys.as_ref()?;
        let limit = self.queues.entry(webhook::QUEUE.to_owned());
        let slots = *limit.or_insert(webhook::SLOTS_DEFAULT);
        let handler = deliver::Deliverer::handler(store.clone(), webhooks, slots);
        self.subscriptions.push((webhook::policy::kind().into_subscription(), handler));
        Some(self.subscriptions.len() - 1)
    }

    fn check_subscriptions(&self) -> Result<(), Error> {
        let mut names = std::collections::HashSet::new();
        for (subscription, _) in &self.subscriptions {
            subscription.check()?;
            admin::reserved::reject("name", &subscription.name)?;
            if subscription.sink != SinkKind::Handler {
                let message =
                    format!("`{}` has a handler, so its sink must be `handler`", subscription.name);
                return Err(Error::new(ErrorKind::Configuration, message).with_field("sink"));
            }
            if !names.insert(&subscription.name) {
                let message = format!("two handlers for the subscription `{}`", subscription.name);
                return Err(Error::new(ErrorKind::Configuration, message));
            }
        }
        Ok(())
    }

    /// Checks the schema version and detects a pooler.
    async fn check_schema(&mut self) -> Result<(), Error> {
        let mut client = self.database.clone().full_wait(START_WAIT).connect_when_free().await?;
        if self.migrate {
            let steps = migrate::apply(&mut client, &self.schema).await?;
            if !steps.is_empty() {
                tracing::info!(?steps, schema = self.schema.name(), "migrated");
            }
        }
        self.database.in_time(migrate::require_current(&client, &self.schema)).await?;
        if !self.poll_only {
            let (direct, client) = match &self.sessions {
                Some(sessions) => (sessions, sessions.connect_when_free().await?),
                None => (&self.database, client),
            };
            let (pooling, place) = (direct.pooling(&client).await?, direct.place());
            self.poll_only = match pooling {
                Pooling::Session => false,
                Pooling::Transaction => {
                    tracing::warn!(place, "{POOLED}");
                    true
                }
                Pooling::Statement => {
                    let message = format!("the pooler at {place} does not allow transactions");
                    return Err(Error::new(ErrorKind::Configuration, message).with_hint(
                        "set its pool_mode to transaction, or connect directly to the server",
                    ));
                }
            };
        }
        if let Some(relay) = &mut self.relay {
            relay.uses_sessions = !self.poll_only;
        }
        Ok(())
    }
}
