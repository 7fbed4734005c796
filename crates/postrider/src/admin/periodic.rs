//! Periodic jobs: declare, look at, pause, resume, run now, delete.
//!
//! How it fails: [`ErrorKind::NotFound`] for a name that nobody has, [`ErrorKind::UndeclaredKind`]
//! for a kind that is not declared. Invariant: ticks that pass while one is paused get no job.

use time::OffsetDateTime;

use super::Admin;
use crate::model::page::{PageAfter, check_limit};
use crate::model::periodic::{PeriodicDeclared, PeriodicInfo, PeriodicRun};
use crate::model::request_key::RequestKey;
use crate::periodic::schedule::Schedule;
use crate::store::Store;
use crate::{Error, ErrorKind, Periodic};

/// The next tick of one that can be declared.
async fn next_tick(store: &Store, new: &Periodic) -> Result<OffsetDateTime, Error> {
    new.check()?;
    super::own::refuse("kind", &new.kind)?;
    let schedule = Schedule::parse(&new.cron, &new.time_zone)?;
    schedule.next_after(store.now().await?).ok_or_else(|| {
        let message = format!("cron: `{}` has no tick to come", new.cron);
        Error::new(ErrorKind::Invalid, message).with_field("cron")
    })
}

/// Declares a periodic job of an engine, whose warnings can only go to the log.
pub(crate) async fn declare(store: &Store, new: &Periodic) -> Result<PeriodicDeclared, Error> {
    for warning in new.warnings() {
        tracing::warn!(periodic = new.name, "{warning}");
    }
    put(store, new).await
}

/// Stores a declaration; its kind must be declared.
async fn put(store: &Store, new: &Periodic) -> Result<PeriodicDeclared, Error> {
    let next = next_tick(store, new).await?;
    let put = store.put_periodic(new, Some(next)).await?;
    Ok(match put.stood_at {
        _ if put.changed => PeriodicDeclared::Declared,
        Some(version) if version > new.version => PeriodicDeclared::NewerStands(version),
        _ if !put.kind_is_known => {
            let message = format!("kind: {} is not declared", new.kind);
            return Err(Error::new(ErrorKind::UndeclaredKind, message).with_field("kind").with_hint(
                "the programs that handle a kind declare it, and so does: postrider jobs declare",
            ));
        }
        _ => PeriodicDeclared::Unchanged,
    })
}

impl Admin {
    /// Declares a periodic job. The ticks from now on get their jobs; a schedule that did not
    /// change keeps its next tick.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for what cannot be read or has no tick to come,
    /// [`ErrorKind::TooLarge`] for arguments over the limit of a job's,
    /// [`ErrorKind::UndeclaredKind`] when its kind is not declared.
    pub async fn declare_periodic(&self, new: &Periodic) -> Result<PeriodicDeclared, Error> {
        put(&self.acting_on_periodic("periodic.declare", &new.name), new).await
    }

    /// Checks a declaration without its kind, and changes nothing.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for what cannot be read or has no tick to come.
    pub async fn check_periodic(&self, new: &Periodic) -> Result<(), Error> {
        next_tick(&self.store, new).await.map(|_| ())
    }

    /// The next three ticks of a declaration by the database's clock, in its time zone. There are
    /// fewer if the schedule ends. Nothing is changed.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an expression or time zone that cannot be read.
    pub async fn next_ticks(&self, periodic: &Periodic) -> Result<Vec<OffsetDateTime>, Error> {
        let schedule = Schedule::parse(&periodic.cron, &periodic.time_zone)?;
        let now = self.store.now().await?;
        Ok(schedule.upcoming(now).take(3).collect())
    }

    /// The periodic jobs, by name.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn periodic_jobs(&self) -> Result<Vec<PeriodicInfo>, Error> {
        self.store.periodic(None).await
    }

    /// A page of the periodic jobs, by name; `after` is [`PageAfter::next`] of the page before.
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

    /// The periodic job of this name, if there is one.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn periodic_job(&self, name: &str) -> Result<Option<PeriodicInfo>, Error> {
        Ok(self.store.periodic(Some(name)).await?.pop())
    }

    /// Pauses one: its ticks pass until it is resumed. Pausing twice changes nothing.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none of this name.
    pub async fn pause_periodic(&self, name: &str) -> Result<(), Error> {
        found(self.acting_on_periodic("periodic.pause", name).pause_periodic(name).await?, name)
    }

    /// Lets a paused one go on with the next tick from now.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none of this name.
    pub async fn resume_periodic(&self, name: &str) -> Result<(), Error> {
        let Some(known) = self.periodic_job(name).await? else { return found(false, name) };
        let next = Schedule::parse(&known.cron, &known.time_zone)?;
        let next = next.next_after(self.store.now().await?);
        let store = self.acting_on_periodic("periodic.resume", name);
        found(store.resume_periodic(name, next).await?, name)
    }

    /// Enqueues a job of it now, beside its ticks, also while it is paused.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn run_periodic(&self, name: &str) -> Result<PeriodicRun, Error> {
        let store = self.acting_on_periodic("periodic.run", name);
        self.told_of(store.run_periodic(name).await?).await
    }

    /// Enqueues a job as [`Admin::run_periodic`] does, once for all requests under a key: a
    /// repetition within a day gets the answer of the first.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] when the key was used for another request.
    pub async fn run_periodic_once(
        &self,
        name: &str,
        key: &RequestKey,
    ) -> Result<PeriodicRun, Error> {
        let store = self.acting_on_periodic("periodic.run", name);
        self.told_of(store.run_periodic_once(name, key).await?).await
    }

    /// Tells the workers of a job that was enqueued by hand.
    async fn told_of(&self, ran: Option<Option<i64>>) -> Result<PeriodicRun, Error> {
        Ok(match ran {
            None => PeriodicRun::NotFound,
            Some(None) => PeriodicRun::KindGone,
            Some(Some(job_id)) => {
                self.store.notify("due").await?;
                PeriodicRun::Enqueued(job_id)
            }
        })
    }

    /// Deletes one. The jobs that it enqueued stay.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none of this name.
    pub async fn delete_periodic(&self, name: &str) -> Result<(), Error> {
        found(self.acting_on_periodic("periodic.delete", name).delete_periodic(name).await?, name)
    }

    fn acting_on_periodic(&self, action: &'static str, name: &str) -> Store {
        self.store.acting(action, format_args!("periodic/{name}"))
    }
}

fn found(found: bool, name: &str) -> Result<(), Error> {
    if found {
        return Ok(());
    }
    Err(Error::new(ErrorKind::NotFound, format!("there is no periodic job `{name}`"))
        .with_hint("see: postrider periodic list"))
}
