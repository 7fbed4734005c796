//! Kinds of jobs: declare, look at. They are paused, resumed and deleted as subscriptions.
//!
//! How it fails: `Conflict` for the name of a subscription to events. Invariant: a lower version
//! never overwrites.

use serde::Serialize;

use super::Admin;
use crate::model::request_key::RequestKey;
use crate::model::subscription::SubscriptionInfo;
use crate::{Enqueued, Error, Kind, NewJob, Recorder, Source};

/// What declaring a kind came to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "stands_at")]
pub enum KindDeclared {
    /// It is new, or changed.
    Declared,
    /// It was declared like this.
    Unchanged,
    /// A higher version stands, which is given; nothing was changed.
    NewerStands(i32),
}

impl Admin {
    /// Declares a kind, so that its jobs can be enqueued.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a policy out of range and for a name that is Postrider's
    /// own; [`crate::ErrorKind::Conflict`] when a subscription to events has the name.
    pub async fn declare_kind<A>(&self, kind: Kind<A>) -> Result<KindDeclared, Error> {
        let declared = kind.into_subscription();
        super::own::refuse("name", &declared.name)?;
        let before = self.kind(&declared.name).await?.map(|info| info.declared);
        match before {
            Some(before) if before.version > declared.version => {
                return Ok(KindDeclared::NewerStands(before.version));
            }
            Some(before) if before == declared => return Ok(KindDeclared::Unchanged),
            _ => {}
        }
        let store =
            self.store.acting("kind.declare", format_args!("subscription/{}", declared.name));
        store.declare(&[], &[declared], None).await?;
        Ok(KindDeclared::Declared)
    }

    /// The kinds, by name.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn kinds(&self) -> Result<Vec<SubscriptionInfo>, Error> {
        let all = self.subscriptions().await?.into_iter();
        Ok(all.filter(|info| info.declared.source == Source::Enqueue).collect())
    }

    /// The kind of this name, if there is one.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn kind(&self, name: &str) -> Result<Option<SubscriptionInfo>, Error> {
        Ok(self.kinds().await?.into_iter().find(|info| info.declared.name == name))
    }

    /// Enqueues a job as [`Admin::enqueue`] does, once for all requests under a key: a repetition
    /// within a day gets the answer of the first.
    ///
    /// # Errors
    /// As [`Recorder::enqueue`], and [`crate::ErrorKind::Conflict`] when the key was used for
    /// another request.
    pub async fn enqueue_once(&self, job: &NewJob, key: &RequestKey) -> Result<Enqueued, Error> {
        self.store.check_may_write()?;
        self.store.enqueue_once(job, key).await
    }

    /// Enqueues up to 10,000 jobs in order in a transaction of their own, all or none, and says
    /// what became of each.
    ///
    /// # Errors
    /// As [`Recorder::enqueue_many`].
    pub async fn enqueue_many(&self, jobs: &[NewJob]) -> Result<Vec<Enqueued>, Error> {
        self.store.check_may_write()?;
        let mut link = self.store.connection().await?;
        Recorder::new(&self.store.schema).enqueue_many(&mut link, jobs).await
    }

    /// Enqueues a job in a transaction of its own.
    ///
    /// # Errors
    /// As [`Recorder::enqueue`].
    pub async fn enqueue(&self, job: &NewJob) -> Result<Enqueued, Error> {
        self.store.check_may_write()?;
        let mut link = self.store.connection().await?;
        Recorder::new(&self.store.schema).enqueue(&mut link, job).await
    }
}
