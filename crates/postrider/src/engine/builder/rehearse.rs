//! Rehearses a deployment: runs the handlers against the records of unfinished jobs, lets them read
//! the payloads of the other jobs and of schedules, and finds the jobs that would lose their
//! handler.
//!
//! It opens no session, declares nothing and claims nothing. The jobs get a token that no lease
//! has, so the database refuses whatever a handler tries to store under it.

use std::sync::Arc;

use futures_util::{FutureExt as _, StreamExt as _};
use postrider_core::SinkKind;

use super::EngineBuilder;
use super::fleet::in_database;
use crate::engine::consume::HandlerMode;
use crate::engine::consume::rehearsal::Rehearsed;
use crate::model::declarations::DeclarationSort;
use crate::model::rehearsal::{Forecast, Prospect, Rehearsal, Subject};
use crate::store::{ClaimedJob, JobWithSteps, Store, StoredSubscription, ToDrop};
use crate::{Error, Recorder};

/// The most jobs at once, for queues without a limit.
const AT_ONCE: usize = 50;
/// The most jobs without steps, and the most schedules, that are read for one handler.
const READS_MAX: usize = 10_000;
/// How many payloads one statement reads.
const PAGE: usize = 50;

/// A stored subscription or kind that the deployment concerns.
struct Concerned {
    stored: StoredSubscription,
    /// `None` if the app drops it.
    handler: Option<Rehearsed>,
}

/// The rehearsal in one database.
struct Stage<'a> {
    store: &'a Store,
    at_once: usize,
    report: &'a mut Rehearsal,
}

impl EngineBuilder {
    /// Reports what a deployment of this code would do to the unfinished jobs.
    ///
    /// - For a job with steps, the handler runs from its first line, gets its stored results, and
    ///   is stopped where new work would begin. Its waits are compared with the stored ones.
    /// - For a job without steps, and for a schedule, the arguments are deserialized.
    /// - The jobs of a kind or subscription that [the app](EngineBuilder::app_name) no longer
    ///   handles count as failing.
    ///
    /// No step runs and nothing is stored, but **code outside steps does run**. That includes the
    /// code behind an open wait, if the handler comes to that wait before a stored step. If such
    /// code has effects, use a copy of the database.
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

        let stored = store.subscriptions().await?;
        let mut concerned = self.rehearsed_handlers(&store, &stored).await?;
        for dropped in self.declarations_to_drop(&store, &stored).await? {
            let is_handled = |one: &&StoredSubscription| {
                one.id == dropped.id && one.declared.sink == SinkKind::Handler
            };
            let is_timer = dropped.declaration.sort == DeclarationSort::Timer;
            if let Some(one) = stored.iter().find(is_handled).filter(|_| !is_timer) {
                let lost = Concerned { stored: one.clone(), handler: None };
                concerned.extend(dropped.is_certain.then_some(lost));
            }
            report.remark(remark_on(&dropped));
        }
        for remark in self.remarks_on_timers(&store, &stored).await? {
            report.remark(remark);
        }

        let mut stage = Stage { store: &store, at_once: self.rehearsed_at_once(), report };
        stage.run_workflows(&concerned).await?;
        for one in &concerned {
            stage.read_jobs(one).await?;
            stage.read_schedules(one).await?;
        }
        Ok(())
    }

    async fn rehearsed_handlers(
        &self,
        store: &Store,
        stored: &[StoredSubscription],
    ) -> Result<Vec<Concerned>, Error> {
        let is_strict = self.strict.map_or_else(crate::strict::of_environment, Ok)?;
        let continues_after_rollback = self.continues_after_rollback()?;
        let recorder = Arc::new(Recorder::new(&self.schema));
        let names = store.former_names().await?;

        let with_handler = |stored: &StoredSubscription| {
            let name = names.current(&stored.declared.name);
            let (own, handler) =
                self.subscriptions.iter().find(|own| names.current(&own.0.name) == name)?;
            let mode = HandlerMode {
                version: own.version,
                is_strict,
                continues_after_rollback,
                is_rehearsal: true,
            };
            let consumer = handler.clone().consumer(store, &recorder, mode, &self.surroundings);
            let handler = Some(Rehearsed::new(&own.name, consumer));
            Some(Concerned { stored: stored.clone(), handler })
        };
        Ok(stored.iter().filter_map(with_handler).collect())
    }

    /// Returns the subscriptions, kinds and timers that a start of this code would drop.
    async fn declarations_to_drop(
        &self,
        store: &Store,
        stored: &[StoredSubscription],
    ) -> Result<Vec<ToDrop>, Error> {
        if self.app.is_partial {
            return Ok(Vec::new());
        }

        let names = store.former_names().await?;
        let forwards = self.app.forwards.iter().map(|own| &own.subscription.name);
        let handled = self.subscriptions.iter().map(|own| &own.0.name);
        let own = handled.chain(forwards).chain(&self.app.other_handlers);
        let own = Vec::from_iter(own.map(|name| names.current(name)));

        let kept = stored.iter().filter(|one| own.contains(&names.current(&one.declared.name)));
        let mut objects = Vec::from_iter(kept.map(|one| format!("subscription {}", one.id)));
        for timer in store.timers().await? {
            let kind = names.current(&timer.declared.kind);
            if self.app.timers.iter().any(|own| names.current(&own.kind) == kind) {
                objects.push(format!("watch {}", timer.id));
            }
        }
        store.declarations_to_drop(self.app.name.as_deref(), &objects).await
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

fn remark_on(ToDrop { declaration, is_certain, .. }: &ToDrop) -> String {
    if !is_certain {
        return format!(
            "{declaration} is not checked, because it may be another app's; give your apps names"
        );
    }

    let effect = match declaration.sort {
        DeclarationSort::Timer => "go on setting jobs",
        DeclarationSort::JobKind => "go on accepting jobs",
        _ => "go on getting events",
    };
    format!("{declaration} is no longer declared, and would {effect} until you delete it")
}

impl Stage<'_> {
    async fn run_workflows(&mut self, concerned: &[Concerned]) -> Result<(), Error> {
        let has_steps = |one: &&Concerned| {
            one.handler.as_ref().is_none_or(|handler| !handler.consumer.takes_batches())
        };
        let ids = Vec::from_iter(concerned.iter().filter(has_steps).map(|one| one.stored.id));

        let mut position = Some(0);
        while let Some(after_id) = position {
            let (jobs, last_id) = self.store.jobs_with_steps(Some(&ids), after_id).await?;
            let runs = jobs.iter().filter_map(|job| {
                let one = concerned.iter().find(|one| one.stored.id == job.subscription_id)?;
                Some(one.run(self.store, job))
            });

            let runs = futures_util::stream::iter(Vec::from_iter(runs));
            let mut ends = runs.buffer_unordered(self.at_once);
            while let Some((one, id, prospect)) = ends.next().await {
                if let Some(prospect) = prospect? {
                    self.add(one, Subject::Workflow(id), prospect);
                }
            }
            position = last_id;
        }
        Ok(())
    }

    async fn read_jobs(&mut self, one: &Concerned) -> Result<(), Error> {
        if !one.can_read() {
            return Ok(());
        }

        let mut jobs = self.store.plain_jobs(one.stored.id, READS_MAX + 1).await?;
        if jobs.len() > READS_MAX {
            jobs.truncate(READS_MAX);
            self.note_limit(one, "jobs without steps");
        }

        let Some(handler) = &one.handler else {
            jobs.iter().for_each(|job| self.add(one, Subject::Job(job.id), unhandled()));
            return Ok(());
        };
        for page in jobs.chunks(PAGE) {
            let reads = self.store.read_plain_jobs(page).await?.into_iter();
            let reads = Vec::from_iter(reads.map(|job| read_job(handler, job)));

            let mut ends = futures_util::stream::iter(reads).buffer_unordered(self.at_once);
            while let Some((id, prospect)) = ends.next().await {
                self.add(one, Subject::Job(id), prospect);
            }
        }
        Ok(())
    }

    async fn read_schedules(&mut self, one: &Concerned) -> Result<(), Error> {
        let StoredSubscription { declared, former_names, .. } = &one.stored;
        let names = [former_names.as_slice(), std::slice::from_ref(&declared.name)].concat();
        let mut after_id = 0;
        let mut read = 0;

        while one.can_read() {
            let schedules = self.store.schedules_to_rehearse(&names, after_id).await?;
            if schedules.is_empty() {
                break;
            } else if read >= READS_MAX {
                self.note_limit(one, "schedules");
                break;
            }

            for (id, job) in schedules {
                let prospect = match &one.handler {
                    Some(handler) => handler.read_schedule(id, job).await,
                    None => unhandled(),
                };
                self.add(one, Subject::Schedule, prospect);
                after_id = id;
                read += 1;
            }
        }
        Ok(())
    }

    fn add(&mut self, one: &Concerned, subject: Subject, prospect: Prospect) {
        let database = self.store.listed().map(|listed| listed.name().to_owned());
        self.report.add(one.name(), database, subject, prospect);
    }

    fn note_limit(&mut self, one: &Concerned, what: &str) {
        self.report
            .remark(format!("{}: only the first {READS_MAX} {what} are checked", one.name()));
    }
}

impl Concerned {
    fn name(&self) -> &str {
        self.handler.as_ref().map_or(&self.stored.declared.name, |handler| &handler.name)
    }

    /// Whether anything can be said about a job without running it.
    fn can_read(&self) -> bool {
        self.handler.as_ref().is_none_or(|handler| handler.consumer.can_read())
    }

    async fn run(
        &self,
        store: &Store,
        job: &JobWithSteps,
    ) -> (&Self, i64, Result<Option<Prospect>, Error>) {
        let prospect = match &self.handler {
            Some(handler) => handler.run(store, job).await,
            None => Ok(Some(unhandled())),
        };
        (self, job.id, prospect)
    }
}

async fn read_job(handler: &Rehearsed, job: ClaimedJob) -> (i64, Prospect) {
    (job.lease.job_id, handler.read(job).await)
}

fn unhandled() -> Prospect {
    Prospect::Affected(Forecast::Fails, "have no handler".to_owned())
}
