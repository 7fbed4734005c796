//! Runs an engine until it has nothing to do: for a scheduler, or for the tests of applications.

mod database;
mod idle;

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;
use futures_util::{FutureExt as _, StreamExt as _};
use tracing::Instrument as _;
use uuid::Uuid;

use self::database::{Cutoff, SingleRunEnd};
use self::idle::Work;
use super::EngineBuilder;
use super::fleet::in_database;
use crate::engine::claim::ProcessLimits;
use crate::engine::lifecycle::EngineParts;
use crate::engine::signals::{Counts, RunReport};
use crate::model::duration::bounded;
use crate::testing::Testing;
use crate::{Error, ErrorKind, Fleet, FleetDatabase};

/// How long the work of a test may take.
const TEST_LIMIT: Duration = Duration::from_secs(120);
/// How many listed databases of a fleet have an engine at once.
const DATABASES_MAX: usize = 8;

impl EngineBuilder {
    /// Runs what is due and what that causes, with a round of maintenance, and then stops. This is
    /// a *single run*. Use it under a scheduler such as cron. Other engines may run beside it; it
    /// does not wait for their jobs. In a fleet, each database gets one turn.
    ///
    /// After `deadline`, or when `shutdown` resolves, no job starts, and those that run get the
    /// [drain limit](EngineBuilder::drain_limit).
    ///
    /// ```no_run
    /// # async fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// let deadline = std::time::Duration::from_secs(240);
    /// let report = builder.run_once(deadline, std::future::pending()).await?;
    /// println!("the next work is due at {:?}", report.next_due_at);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// Those of [`EngineBuilder::start`] and [`crate::Handle::maintain`];
    /// [`ErrorKind::Unreachable`] if the start or an outage lasts until the deadline. A job that
    /// fails is no error. In a fleet, every database is tried before one is reported.
    pub async fn run_once(
        self,
        deadline: Duration,
        shutdown: impl Future<Output = ()> + Send,
    ) -> Result<RunReport, Error> {
        if deadline.is_zero() {
            let message = "the deadline must be longer than zero";
            return Err(Error::new(ErrorKind::Configuration, message).with_field("deadline"));
        }

        let cutoff = Cutoff::after(bounded(deadline));
        let mut running = self.run_until_cutoff(&cutoff).boxed();
        tokio::select! {
            report = &mut running => return report,
            () = shutdown => cutoff.stop(),
        }
        running.await
    }

    /// Runs the engine until none of its handlers has a job that is due, and returns its totals.
    /// That includes due periodic jobs, and the work that handlers cause. Sinks and webhooks do not
    /// run. See [`crate::testing`].
    ///
    /// A handler's failure is no error of this call, so assert that [`Counts::failed`] is zero. To
    /// see the errors, add an [`EngineBuilder::on_failure`] hook.
    ///
    /// # Errors
    /// Those of [`EngineBuilder::start`]; [`ErrorKind::Stuck`] if work is left after two minutes;
    /// [`ErrorKind::Invalid`] unless it is a test database.
    pub async fn run_due(mut self) -> Result<Counts, Error> {
        self.check_schema().await?;
        Testing::new(&self.database, &self.schema).require_test_database().await?;

        self.idle_sinks = std::mem::take(&mut self.sinks);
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
            Work::of_test(engine.observer(), names, relays).until_idle().await
        };
        let ended = tokio::time::timeout(TEST_LIMIT, idle).await.unwrap_or_else(|_| {
            Err(Error::new(ErrorKind::Stuck, "jobs are still due or running after two minutes")
                .with_hint(
                    "look for a handler that waits, or that causes its own work without a delay",
                ))
        });

        let observer = engine.observer();
        engine.shutdown().await;
        ended?;

        if observer.store.has_uncommitted_work().await? {
            tracing::warn!(
                "an open transaction has recorded events or enqueued jobs, which `run_due` cannot \
                 see; commit it first"
            );
        }
        Ok(observer.counts())
    }

    async fn run_until_cutoff(self, cutoff: &Cutoff) -> Result<RunReport, Error> {
        let fleet = self.fleet.clone();
        let template = self.copy_for(self.database.clone());
        let Some(mut main) = cutoff.before(self.prepare(None).boxed()).await.transpose()? else {
            cutoff.require_stop(&template.database)?;
            return Ok(SingleRunEnd::unfinished().report(Counts::default()));
        };

        let counters = Arc::clone(&main.counters);
        let end = match fleet {
            None => database::run(main, cutoff).boxed().await?,
            Some(fleet) => {
                main.config.process_limits = ProcessLimits::of_fleet();
                let in_main = database::run(main.clone(), cutoff).boxed();
                let in_listed = template.run_fleet(&fleet, &main, cutoff).boxed();
                let (in_main, in_listed) = join(in_main, in_listed).await;
                in_main?.and(in_listed?)
            }
        };
        Ok(end.report(counters.snapshot()))
    }

    /// Gives each listed database its turn, and returns the first problem after the last turn.
    async fn run_fleet(
        &self,
        fleet: &Fleet,
        main: &EngineParts,
        cutoff: &Cutoff,
    ) -> Result<SingleRunEnd, Error> {
        let Some(mut list) = cutoff.before(fleet.list(&self.database)).await.transpose()? else {
            return Ok(SingleRunEnd::unfinished());
        };
        // In a fixed order, runs that reach their deadline would always omit the same databases.
        list.databases.sort_by_cached_key(|_| Uuid::new_v4());

        let pool_size = self.check_pool()?.needed;
        let at_once = (fleet.connections / (pool_size + 1)).clamp(1, DATABASES_MAX);
        let turns = futures_util::stream::iter(list.databases).map(|listed: FleetDatabase| {
            let span = tracing::warn_span!("fleet", database = listed.name());
            let builder = self.copy_for(listed.database().clone().pool_size(pool_size));
            let turn = async move {
                let ended = builder.run_listed(main, cutoff).boxed().await;
                ended
                    .inspect_err(|error| tracing::warn!(%error, "cannot serve a database"))
                    .map_err(|error| in_database(&listed, &error))
            };
            turn.instrument(span)
        });
        let ends: Vec<_> = turns.buffer_unordered(at_once).collect().await;

        let mut ends = list.problems.into_iter().map(Err).chain(ends);
        ends.try_fold(SingleRunEnd::NOTHING_DUE, |all, end| Ok(all.and(end?)))
    }

    async fn run_listed(self, main: &EngineParts, cutoff: &Cutoff) -> Result<SingleRunEnd, Error> {
        let preparing = self.prepare(Some(&main.store)).boxed();
        let Some(mut parts) = cutoff.before(preparing).await.transpose()? else {
            return Ok(SingleRunEnd::unfinished());
        };

        parts.share_process_with(main);
        database::run(parts, cutoff).boxed().await
    }
}
