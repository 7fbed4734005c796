//! Runs an engine until it has nothing to do, for the tests of applications.

use std::time::Duration;

use super::EngineBuilder;
use crate::engine::signals::Counts;
use crate::engine::upkeep::waits;
use crate::testing::Testing;
use crate::{Error, ErrorKind};

/// How often to check whether work is left.
const CHECK_EVERY: Duration = Duration::from_millis(5);
/// How long the work may take.
const LIMIT: Duration = Duration::from_secs(120);

impl EngineBuilder {
    /// Runs the engine until none of its handlers has a job that is due, and returns its totals.
    /// That includes due periodic jobs, and the work that handlers cause. Sinks and webhooks do not
    /// run. See [`crate::testing`].
    ///
    /// # Errors
    /// Those of [`EngineBuilder::start`]; [`ErrorKind::Stuck`] if work is left after two minutes;
    /// [`ErrorKind::Invalid`] unless it is a test database.
    pub async fn run_due(mut self) -> Result<Counts, Error> {
        self.check_schema().await?;
        Testing::new(&self.database, &self.schema).require_test_database().await?;

        self.sinks.clear();
        self.fleet = None;
        #[cfg(feature = "webhook")]
        drop(self.webhooks.take());

        let names: Vec<String> = self.subscriptions.iter().map(|own| own.0.name.clone()).collect();
        let relays = self.relay.is_some();
        let engine = Box::pin(self.without_maintenance().start()).await?;

        let idle = async {
            if relays {
                engine.enqueue_ticks().await?;
            }
            let mut last_call = 0;
            while !engine.store.are_idle(&names, relays).await? {
                waits::round(&engine.store, &engine.signals, &mut last_call).await?;
                tokio::time::sleep(CHECK_EVERY).await;
            }
            Ok(())
        };
        let ended = tokio::time::timeout(LIMIT, idle).await.unwrap_or_else(|_| {
            Err(Error::new(ErrorKind::Stuck, "jobs are still due or running after two minutes")
                .with_hint(
                    "look for a handler that waits, or that causes its own work without a delay",
                ))
        });

        let observer = engine.observer();
        engine.shutdown().await;
        ended.map(|()| observer.counts())
    }
}
