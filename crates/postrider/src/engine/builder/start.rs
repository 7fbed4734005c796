//! Starts the engine that a builder describes.
//!
//! An unworkable configuration fails here, before any loop runs. A started engine has a current
//! schema, stored declarations and a sufficiently large pool.

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{SinkKind, Subscription};

use super::EngineBuilder;
use crate::connect::{Pooling, Settings};
use crate::engine::claim::ProcessLimits;
use crate::engine::consume::{Handler, HandlerMode};
use crate::engine::lifecycle::{self, EngineParts, Handle};
use crate::engine::session::{Config, Declared};
use crate::store::Store;
use crate::{Error, ErrorKind, Fleet, Recorder, admin, migrate};

/// The warning for a database that is behind a pooler in transaction mode.
const POOLED: &str = "connected through a pooler in transaction mode, so events are found by \
    polling; set session_database (--session-url) to a direct connection, or set poll_only \
    (--poll-only)";

/// The warning for a database or a role whose transactions are read-only by default.
const READ_ONLY: &str = "default_transaction_read_only is on for this database or role, but the \
    engine writes anyway; stop the engine to stop its writes, or reset that setting";

/// The warning for a kind or subscription whose options have undone each other.
const LOST_LANES: &str = "later lanes have replaced the order or the rate that an earlier option \
    set; set the lanes only once";

/// How long startup waits for a server that has no free connections.
const START_WAIT: Duration = Duration::from_secs(5 * 60);

/// The longest poll interval on Citus, where writers send no notifications.
const CITUS_POLL: Duration = Duration::from_millis(100);

impl EngineBuilder {
    /// Connects, stores the declarations, and starts the engine's tasks on the current Tokio
    /// runtime. Handlers run from then on.
    ///
    /// Keep the [`Handle`], because dropping it aborts the engine.
    ///
    /// # Errors
    /// - [`ErrorKind::Configuration`] for an unworkable setup, such as two handlers for one
    ///   subscription, too small a pool, a rejected login or a missing privilege.
    /// - [`ErrorKind::Invalid`] for a declaration with an invalid option.
    /// - [`ErrorKind::UndeclaredKind`] for a periodic job or timer whose kind is not declared.
    /// - [`ErrorKind::Schema`] for a missing or incompatible schema; see
    ///   [`EngineBuilder::migrate_on_start`].
    /// - [`ErrorKind::Unreachable`] if the database does not respond. Only the start fails for this
    ///   reason: a running engine waits for the database.
    pub async fn start(mut self) -> Result<Handle, Error> {
        if self.fleet.as_ref().is_some_and(Fleet::is_citus) && self.poll > CITUS_POLL {
            self = self.poll_interval(CITUS_POLL);
        }

        let mut handle = match self.fleet.clone() {
            Some(fleet) => Box::pin(self.start_fleet(fleet)).await?,
            None => lifecycle::start(self.prepare(None).await?).await?,
        };
        handle.warn_if_dropped();
        Ok(handle)
    }

    /// Does what [`EngineBuilder::start`] does, but starts nothing. Use this in a deployment, so
    /// that events can be recorded and jobs enqueued before the first engine runs.
    ///
    /// # Errors
    /// See [`EngineBuilder::start`]. In a fleet, every database is tried before one is reported.
    pub async fn declare_only(self) -> Result<(), Error> {
        match self.fleet.clone() {
            Some(fleet) => Box::pin(self.declare_in_fleet(&fleet)).await,
            None => self.prepare(None).await.map(drop),
        }
    }

    /// Checks the configuration and the database, and stores the declarations. A database of a
    /// fleet first gets those of `main`.
    pub(super) async fn prepare(mut self, main: Option<&Store>) -> Result<EngineParts, Error> {
        if let Some(problem) = self.problem.take() {
            return Err(problem);
        }

        let is_strict = self.strict.map_or_else(crate::strict::of_environment, Ok)?;
        let continues_after_rollback = self.continues_after_rollback()?;
        self.check_subscriptions()?;
        let function_slots = self.check_pool()?.function_slots;
        self.check_schema().await?;
        let store = self.open_store(main).await?;

        let master_key_ids = self.check_master_keys(&store).await?;
        let recorder = Arc::new(Recorder::new(&self.schema));
        let surroundings = std::mem::take(&mut self.surroundings);
        let declare = |(subscription, handler): (Subscription, Handler)| {
            let mode = HandlerMode {
                version: subscription.version,
                is_strict,
                continues_after_rollback,
                is_rehearsal: false,
            };
            Declared {
                subscription,
                occupies_connection: handler.occupies_connection(),
                consumer: handler.consumer(&store, &recorder, mode, &surroundings),
            }
        };

        let deliveries = self.add_webhooks(&store).await?;
        let has_deliveries = deliveries.is_some();
        let is_piped = self.subscriptions.iter().any(|own| own.1.is_piped());
        let handlers = std::mem::take(&mut self.subscriptions);
        let own = Vec::from_iter(handlers.into_iter().map(declare).chain(deliveries));
        let subscriptions: Vec<_> = own.iter().map(|own| own.subscription.clone()).collect();

        let is_in_fleet = main.is_some() || self.fleet.is_some();
        let storing = self.store_declarations(&store, &subscriptions, is_strict, is_in_fleet);
        let stored = Box::pin(storing).await?;
        let timers = Box::pin(self.timers_in(&store)).await?;
        if self.database.settings_known().is_some_and(Settings::is_read_only) {
            tracing::warn!("{READ_ONLY}");
        }

        let database = match store.listed() {
            Some(listed) => Some(listed.name().into()),
            None if is_in_fleet => Some(Fleet::MAIN.into()),
            // A further process for one database must name it as the fleet's processes do.
            None => Box::pin(store.name_in_fleet()).await?.map(Arc::from),
        };

        let config = Config {
            declared: own,
            app: stored.app,
            timers,
            forwards: stored.forwards,
            sinks: self.sinks,
            function_slots,
            queues: self.queues,
            name: self.name.unwrap_or_else(|| format!("{}:{}", host(), std::process::id())),
            host: host(),
            database,
            is_piped,
            is_single_run: false,
            master_key_ids,
            runs_relay: self.relay.is_some(),
            poll: self.poll,
            drain_limit: self.drain_limit,
            ids: None,
            process_limits: ProcessLimits::default(),
            isolation: Arc::default(),
            failure_hooks: self.failure_hooks,
        };
        Ok(EngineParts {
            store,
            direct: self.sessions.unwrap_or(self.database.clone()).marked_as(&self.database),
            config,
            relay: self.relay,
            maintains: self.maintains,
            listens: !self.poll_only,
            lease: self.lease,
            waiters_max: self.waiters_max,
            counters: Arc::default(),
            delivery_kind: stored.last_id.filter(|_| has_deliveries),
        })
    }

    /// Connects, checks the database, and lets it join the fleet of `main`.
    async fn open_store(&self, main: Option<&Store>) -> Result<Store, Error> {
        // The heartbeat's connection is reserved beyond the pool's limit.
        let shared = self.database.clone().pool_size(self.database.pool_size_max() - 1);
        let mut store = Store::new(&shared, &self.schema).with_keys(self.keys.clone());
        if self.poll_only || self.sessions.is_some() {
            store = store.keeping_plans_behind_pooler();
        }

        if self.checks_database {
            store.check_privileges("engine").await?;
            store.check_not_moved().await?;
        }

        if let Some(main) = main {
            store.clock = main.clock.clone();
            Box::pin(store.join_fleet(main)).await?;
        }
        Ok(store)
    }

    /// Adds the handler for alerts, and returns the consumer of deliveries to endpoints, if any.
    #[cfg(feature = "webhook")]
    async fn add_webhooks(&mut self, store: &Store) -> Result<Option<Declared>, Error> {
        use crate::engine::consume::alert;
        use crate::engine::consume::webhook::WebhookConsumer;
        use crate::webhook;
        let Some(webhooks) = self.webhooks.take() else { return Ok(None) };

        if let Some(listener) = webhooks.listener.clone() {
            let handler = alert::handler(webhooks.clone(), listener);
            self.subscriptions.push((alert::kind().into_subscription(), handler));
        }

        if webhooks.keys.is_none() {
            return Ok(None);
        }
        store.restore_endpoints().await?;
        let slots = *self.queues.entry(webhook::QUEUE.to_owned()).or_insert(webhook::SLOTS_DEFAULT);
        let consumer = Arc::new(WebhookConsumer::new(store.clone(), webhooks, slots));
        let subscription = webhook::policy::kind().into_subscription();
        Ok(Some(Declared { subscription, consumer, occupies_connection: false }))
    }

    #[cfg(not(feature = "webhook"))]
    async fn add_webhooks(&mut self, _: &Store) -> Result<Option<Declared>, Error> {
        Ok(None)
    }

    pub(super) fn check_subscriptions(&self) -> Result<(), Error> {
        let mut names = std::collections::HashSet::new();
        for (subscription, handler) in &self.subscriptions {
            subscription.check()?;
            admin::reserved::reject("name", &subscription.name)?;
            if subscription.sink != SinkKind::Handler {
                let message =
                    format!("`{}` has a handler, so its sink must be `handler`", subscription.name);
                return Err(Error::new(ErrorKind::Configuration, message).with_field("sink"));
            }

            if handler.takes_batches && subscription.batch_max().is_none() {
                let message =
                    format!("`{}` has a batch handler, but no batch size", subscription.name);
                return Err(Error::new(ErrorKind::Configuration, message)
                    .with_field("batch")
                    .with_hint("declare it with `batch`, such as 200"));
            }

            self.check_parameters(&subscription.name, handler)?;
            if subscription.has_lost_lanes() {
                tracing::warn!(name = subscription.name, "{LOST_LANES}");
            }

            if !names.insert(&subscription.name) {
                let message = format!("two handlers for the subscription `{}`", subscription.name);
                return Err(Error::new(ErrorKind::Configuration, message));
            }
        }
        self.check_app()
    }

    /// Checks the schema version and detects a pooler.
    pub(super) async fn check_schema(&mut self) -> Result<(), Error> {
        let mut client = self.database.clone().full_wait(START_WAIT).connect_when_free().await?;
        if self.migrate && migrate::may_apply(&client, &self.schema).await? {
            let steps = migrate::apply(&mut client, &self.schema).await?;
            if !steps.is_empty() {
                tracing::info!(steps = steps.len(), schema = self.schema.name(), "migrated");
            }
        }
        self.database.in_time(migrate::require_current(&client, &self.schema)).await?;

        if !self.poll_only {
            self.poll_only = self.is_pooled_by_transaction(client).await?;
        }
        if let Some(relay) = &mut self.relay {
            relay.uses_sessions = !self.poll_only;
        }
        Ok(())
    }

    /// Whether the connections for `LISTEN` and session locks lead to a pooler in transaction mode,
    /// where neither works. `client` is a connection to the engine's main database.
    async fn is_pooled_by_transaction(
        &self,
        client: tokio_postgres::Client,
    ) -> Result<bool, Error> {
        let (direct, client) = match &self.sessions {
            Some(sessions) => (sessions, sessions.connect_when_free().await?),
            None => (&self.database, client),
        };

        let place = direct.place();
        match direct.pooling(&client).await? {
            Pooling::Session => Ok(false),
            Pooling::Transaction => {
                tracing::warn!(place, "{POOLED}");
                Ok(true)
            }
            Pooling::Statement => {
                let message = format!("the pooler at {place} does not allow transactions");
                Err(Error::new(ErrorKind::Configuration, message).with_hint(
                    "set its pool_mode to transaction, or connect directly to the server",
                ))
            }
        }
    }
}

/// The name of this machine.
fn host() -> String {
    std::env::var("HOSTNAME")
        .ok()
        .filter(|name| !name.trim().is_empty())
        .or_else(|| std::fs::read_to_string("/etc/hostname").ok())
        .or_else(|| whoami::hostname().ok())
        .map(|name| name.trim().to_owned())
        .filter(|name| !name.is_empty())
        .unwrap_or_else(|| "localhost".to_owned())
}
