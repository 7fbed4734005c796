//! Periodic jobs: declare, inspect, pause, resume, run now, delete.
//!
//! Ticks that pass while a periodic job is paused are skipped.

use time::OffsetDateTime;

use super::Admin;
use crate::model::app::Label;
use crate::model::page::{PageAfter, check_limit};
use crate::model::periodic::{PeriodicDeclared, PeriodicInfo, PeriodicRun};
use crate::model::request_key::RequestKey;
use crate::periodic::schedule::Schedule;
use crate::store::Store;
use crate::{Error, ErrorKind, Periodic};

/// Validates a declaration and returns its next tick.
async fn next_tick(store: &Store, new: &Periodic) -> Result<OffsetDateTime, Error> {
    new.check()?;
    super::reserved::reject("kind", &new.kind)?;
    let schedule = Schedule::parse(&new.cron, &new.time_zone)?;
    schedule.next_after(store.now().await?).ok_or_else(|| {
        let message = format!("cron: `{}` matches no future time", new.cron);
        Error::new(ErrorKind::Invalid, message).with_field("cron")
    })
}

/// Declares a periodic job for an engine, and logs any warnings.
pub(crate) async fn declare(store: &Store, new: &Periodic) -> Result<PeriodicDeclared, Error> {
    for warning in new.warnings() {
        tracing::warn!(periodic = new.name, "{warning}");
    }
    put(store, new).await
}

/// Stores a declaration; its kind must be declared.
async fn put(store: &Store, new: &Periodic) -> Result<PeriodicDeclared, Error> {
    let next = next_tick(store, new).await?;

    // Older code may still use a former name of the kind.
    let names = store.former_names().await?;
    let mut current = new.clone();
    names.of_periodic(&new.name, &new.kind).clone_into(&mut current.name);
    names.current(&new.kind).clone_into(&mut current.kind);
    let put = store.put_periodic(&current, Some(next)).await?;

    Ok(match put.stood_at {
        _ if put.changed => PeriodicDeclared::Declared,
        Some(version) if version > new.version => PeriodicDeclared::NewerStands(version),
        _ if !put.kind_is_known => {
            let message = format!("kind: {} is not declared", new.kind);
            return Err(Error::new(ErrorKind::UndeclaredKind, message)
                .with_field("kind")
                .with_hint(
                    "start a program that handles this job kind, or run: postrider jobs declare",
                ));
        }
        _ => PeriodicDeclared::Unchanged,
    })
}

impl Admin {
    /// Declares a periodic job, which enqueues a job at each future tick. An unchanged schedule
    /// keeps its next tick.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an invalid declaration or a schedule with no future tick,
    /// [`ErrorKind::TooLarge`] for arguments over the size limit, [`ErrorKind::UndeclaredKind`]
    /// when the job kind is not declared.
    pub async fn declare_periodic(&self, new: &Periodic) -> Result<PeriodicDeclared, Error> {
        let declared = put(&self.acting_on_periodic("periodic.declare", &new.name), new).await?;
        self.store.take_from_apps(&[Label::Periodic(&new.name)]).await?;
        Ok(declared)
    }

    /// Validates a declaration without storing it or checking that its job kind exists.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an invalid declaration or a schedule with no future tick.
    pub async fn check_periodic(&self, new: &Periodic) -> Result<(), Error> {
        next_tick(&self.store, new).await.map(|_| ())
    }

    /// Returns the next three ticks of a declaration by the database's clock, in its time zone.
    /// There are fewer if the schedule ends. Nothing is changed.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an invalid expression or time zone.
    pub async fn next_ticks(&self, periodic: &Periodic) -> Result<Vec<OffsetDateTime>, Error> {
        let schedule = Schedule::parse(&periodic.cron, &periodic.time_zone)?;
        let now = self.store.now().await?;
        Ok(schedule.upcoming(now).take(3).collect())
    }

    /// Returns the periodic jobs, sorted by name.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn periodic_jobs(&self) -> Result<Vec<PeriodicInfo>, Error> {
        self.store.periodic(None).await
    }

    /// Returns a page of the periodic jobs, sorted by name; `after` is [`PageAfter::next`] of the
    /// previous page.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn periodic_page(
        &self,
        after: Option<&str>,
        limit: i64,
    ) -> Result<PageAfter<PeriodicInfo>, Error> {
        check_limit(limit)?;
        let items = self.store.periodic_page(after, limit + 1).await?;
        Ok(PageAfter::new(items, limit, |info: &PeriodicInfo| info.name.clone()))
    }

    /// Returns the named periodic job, if it exists.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn periodic_job(&self, name: &str) -> Result<Option<PeriodicInfo>, Error> {
        Ok(self.store.periodic(Some(name)).await?.pop())
    }

    /// Pauses a periodic job: its ticks are skipped until it is resumed. Idempotent.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the periodic job does not exist.
    pub async fn pause_periodic(&self, name: &str) -> Result<(), Error> {
        require_found(
            self.acting_on_periodic("periodic.pause", name).pause_periodic(name).await?,
            name,
        )
    }

    /// Resumes a periodic job from its next future tick.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the periodic job does not exist.
    pub async fn resume_periodic(&self, name: &str) -> Result<(), Error> {
        let Some(stored) = self.periodic_job(name).await? else {
            return require_found(false, name);
        };
        let next = Schedule::parse(&stored.cron, &stored.time_zone)?;
        let next = next.next_after(self.store.now().await?);
        let store = self.acting_on_periodic("periodic.resume", name);
        require_found(store.resume_periodic(name, next).await?, name)
    }

    /// Runs a periodic job now, in addition to its schedule, even if it is paused.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn run_periodic(&self, name: &str) -> Result<PeriodicRun, Error> {
        let store = self.acting_on_periodic("periodic.run", name);
        self.finish_enqueue(store.run_periodic(name).await?).await
    }

    /// Enqueues a job like [`Admin::run_periodic`], with an idempotency key: repeating the request
    /// within a day returns the first result.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] when the key was used for another request.
    pub async fn run_periodic_once(
        &self,
        name: &str,
        key: &RequestKey,
    ) -> Result<PeriodicRun, Error> {
        let store = self.acting_on_periodic("periodic.run", name);
        self.finish_enqueue(store.run_periodic_once(name, key).await?).await
    }

    /// Converts the result of an enqueue outside the schedule, and notifies the workers if a job
    /// was enqueued.
    async fn finish_enqueue(&self, ran: Option<Option<i64>>) -> Result<PeriodicRun, Error> {
        Ok(match ran {
            None => PeriodicRun::NotFound,
            Some(None) => PeriodicRun::KindGone,
            Some(Some(job_id)) => {
                self.store.notify("due").await?;
                PeriodicRun::Enqueued(job_id)
            }
        })
    }

    /// Deletes a periodic job. Jobs that it already enqueued are kept.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the periodic job does not exist.
    pub async fn delete_periodic(&self, name: &str) -> Result<(), Error> {
        require_found(
            self.acting_on_periodic("periodic.delete", name).delete_periodic(name).await?,
            name,
        )
    }

    fn acting_on_periodic(&self, action: &'static str, name: &str) -> Store {
        self.store.acting(action, format_args!("periodic/{name}"))
    }
}

fn require_found(found: bool, name: &str) -> Result<(), Error> {
    if found {
        return Ok(());
    }
    Err(Error::new(ErrorKind::NotFound, format!("periodic job `{name}` does not exist"))
        .with_hint("see: postrider periodic list"))
}
