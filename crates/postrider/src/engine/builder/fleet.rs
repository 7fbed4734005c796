//! Lets an engine serve a fleet beside its own database.

use std::sync::Arc;

use futures_util::StreamExt as _;

use super::EngineBuilder;
use crate::engine::claim::ProcessLimits;
use crate::engine::fleet;
use crate::engine::lifecycle::{self, Handle};
use crate::engine::loops::Loop;
use crate::{Database, Error, Fleet, FleetDatabase};

/// How many databases get their declarations at once.
const DECLARING_MAX: usize = 4;

impl EngineBuilder {
    /// Also serves the databases of `fleet`, with the same declarations and handlers. The engine's
    /// own database is the fleet's main database, and the only one that must be reachable at start.
    ///
    /// Processes with the same handlers divide the databases between them. The limits of
    /// [`EngineBuilder::queue`] apply to all databases together. A transactional handler works in
    /// the database of its job, which [`crate::Delivery::database`] names for other handlers.
    #[must_use]
    pub fn fleet(mut self, fleet: Fleet) -> Self {
        self.fleet = Some(fleet);
        self
    }

    /// Starts the engine of the main database, with one more loop that serves the other databases.
    pub(super) async fn start_fleet(self, fleet: Fleet) -> Result<Handle, Error> {
        let main = self.database.clone();
        let list = fleet.list(&self.database).await?;
        let template = self.copy_for(main.clone());
        let pool_size = self.check_pool()?.needed;

        let mut parts = self.prepare(None).await?;
        parts.config.process_limits = ProcessLimits::of_fleet();

        let main_store = parts.store.clone();
        let prepare: fleet::PrepareEngine = Box::new(move |database| {
            let builder = template.copy_for(database.pool_size(pool_size));
            let main_store = main_store.clone();
            Box::pin(async move { builder.prepare(Some(&main_store)).await })
        });

        let mut handle = lifecycle::start(parts.clone()).await?;
        let service = fleet::Service::new(fleet, parts, prepare, pool_size);
        let signals = Arc::clone(&handle.signals);
        handle.spawn(Loop::Fleet, |stop| fleet::run(service, main, list, signals, stop));
        Ok(handle)
    }

    /// Stores the declarations in every database that it can, and returns the first problem.
    pub(super) async fn declare_in_fleet(self, fleet: &Fleet) -> Result<(), Error> {
        let list = fleet.list(&self.database).await?;
        let template = &self.copy_for(self.database.clone());
        let main = &self.prepare(None).await?.store;

        let declaring = futures_util::stream::iter(list.databases).map(|listed| async move {
            let builder = template.copy_for(listed.database().clone());
            let error = builder.prepare(Some(main)).await.err()?;
            Some(in_database(&listed, &error))
        });
        let errors: Vec<_> = declaring.buffered(DECLARING_MAX).collect().await;

        let mut problems = list.problems.into_iter().chain(errors.into_iter().flatten());
        problems.next().map_or(Ok(()), Err)
    }

    /// Returns a builder with the same declarations and handlers, for one database of the fleet.
    pub(super) fn copy_for(&self, database: Database) -> Self {
        Self {
            database,
            sessions: None,
            fleet: None,
            problem: None,
            schema: self.schema.clone(),
            types: self.types.clone(),
            subscriptions: self.subscriptions.clone(),
            backfills: self.backfills.clone(),
            sinks: self.sinks.clone(),
            idle_sinks: self.idle_sinks.clone(),
            periodic: self.periodic.clone(),
            app: self.app.clone(),
            queues: self.queues.clone(),
            name: self.name.clone(),
            relay: self.relay.clone(),
            keys: self.keys.clone(),
            #[cfg(feature = "webhook")]
            webhooks: self.webhooks.clone(),
            failure_hooks: self.failure_hooks.clone(),
            surroundings: self.surroundings.clone(),
            ..*self
        }
    }
}

/// Returns `error` with the name of the database that it is about.
pub(super) fn in_database(listed: &FleetDatabase, error: &Error) -> Error {
    let message = format!("database {}: {}", listed.name(), error.chain());
    error.hint().into_iter().fold(Error::new(error.kind(), message), Error::with_hint)
}
