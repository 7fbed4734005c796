//! Rehearses a deployment: runs the handlers against the records of unfinished jobs.
//!
//! It opens no session, declares nothing and claims nothing. The jobs get a token that no lease
//! has, so the database refuses whatever a handler tries to store under it.

use std::collections::HashMap;
use std::sync::Arc;

use futures_util::{FutureExt as _, StreamExt as _};

use super::EngineBuilder;
use super::fleet::in_database;
use crate::engine::consume::{Consumer, HandlerMode, rehearsal};
use crate::model::rehearsal::{Rehearsal, RehearsalFinding};
use crate::store::{JobWithSteps, Store};
use crate::{Error, Recorder};

/// The most jobs at once, for queues without a limit.
const AT_ONCE: usize = 50;

/// The name and the consumer of each handler, by the id of its subscription.
type Handlers = HashMap<i32, (Arc<str>, Arc<dyn Consumer>)>;

impl EngineBuilder {
    /// Reports what the handlers would do with their unfinished jobs that have steps. Each runs
    /// from its first line, gets its stored results, and is stopped where new work would begin.
    ///
    /// No step runs and nothing is stored, but **code outside steps does run**. If that has
    /// effects, use a copy of the database.
    ///
    /// ```no_run
    /// # async fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// let report = builder.rehearse().await?;
    /// assert!(report.is_safe(), "{report}");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// Those of [`EngineBuilder::start`]. It never migrates.
    pub async fn rehearse(mut self) -> Result<Rehearsal, Error> {
        if let Some(problem) = self.problem.take() {
            return Err(problem);
        }
        self.check_subscriptions()?;
        self.migrate = false;
        self.poll_only = true;

        let mut report = Rehearsal::default();
        self.copy_for(self.database.clone()).rehearse_database(&mut report).boxed().await?;

        if let Some(fleet) = &self.fleet {
            let list = fleet.list(&self.database).await?;
            list.problems.into_iter().try_for_each(Err)?;
            for listed in list.databases {
                let builder = self.copy_for(listed.database().clone());
                let rehearsed = builder.rehearse_database(&mut report).boxed().await;
                rehearsed.map_err(|error| in_database(&listed, &error))?;
            }
        }
        Ok(report)
    }

    async fn rehearse_database(mut self, report: &mut Rehearsal) -> Result<(), Error> {
        self.check_schema().await?;
        let mut store = Store::new(&self.database, &self.schema).with_keys(self.keys.clone());
        store.rehearsed_renames = self.app.renames.as_slice().into();
        let handlers = self.rehearsed_handlers(&store).await?;
        let ids = Vec::from_iter(handlers.keys().copied());
        let at_once = self.rehearsed_at_once();

        let mut position = Some(0);
        while let Some(after_id) = position {
            let (jobs, last_id) = store.jobs_with_steps(Some(&ids), after_id).await?;
            let runs = Vec::from_iter(jobs.iter().map(|job| rehearse_job(&store, &handlers, job)));

            let mut ends = futures_util::stream::iter(runs).buffer_unordered(at_once);
            while let Some(end) = ends.next().await {
                if let Rehearsed::Ran(finding) = end? {
                    report.add(finding);
                }
            }
            position = last_id;
        }
        Ok(())
    }

    async fn rehearsed_handlers(&self, store: &Store) -> Result<Handlers, Error> {
        let is_strict = self.strict.map_or_else(crate::strict::of_environment, Ok)?;
        let continues_after_rollback = self.continues_after_rollback()?;
        let recorder = Arc::new(Recorder::new(&self.schema));
        let mut handlers = Handlers::new();

        let names = store.former_names().await?;
        for stored in store.subscriptions().await? {
            let name = names.current(&stored.declared.name);
            let own = self.subscriptions.iter().find(|own| names.current(&own.0.name) == name);
            if let Some((own, handler)) = own.filter(|(_, handler)| !handler.takes_batches) {
                let mode = HandlerMode {
                    version: own.version,
                    is_strict,
                    continues_after_rollback,
                    is_rehearsal: true,
                };
                let consumer = handler.clone().consumer(store, &recorder, mode);
                handlers.insert(stored.id, (own.name.as_str().into(), consumer));
            }
        }
        Ok(handlers)
    }

    /// Keeps within the limit of every queue, and leaves a connection for the steps of handlers
    /// that hold one.
    fn rehearsed_at_once(&self) -> usize {
        let limit = self.queues.values().copied().min().unwrap_or(AT_ONCE);
        if self.subscriptions.iter().any(|(_, handler)| handler.occupies_connection()) {
            limit.min(self.database.pool_size_max().saturating_sub(1)).max(1)
        } else {
            limit
        }
    }
}

enum Rehearsed {
    /// The job has ended since it was listed.
    Gone,
    Ran(Option<RehearsalFinding>),
}

async fn rehearse_job(
    store: &Store,
    handlers: &Handlers,
    job: &JobWithSteps,
) -> Result<Rehearsed, Error> {
    let handler = handlers.get(&job.subscription_id);
    let Some((claimed, (name, consumer))) = store.job_to_rehearse(job).await?.zip(handler) else {
        return Ok(Rehearsed::Gone);
    };

    let found = rehearsal::forecast(consumer, name, claimed).await;
    Ok(Rehearsed::Ran(found.map(|(forecast, action)| RehearsalFinding {
        name: name.to_string(),
        database: store.listed().map(|listed| listed.name().to_owned()),
        forecast,
        action,
        jobs: 1,
        job_ids: vec![job.id],
    })))
}
