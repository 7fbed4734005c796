//! Job kinds: declare and inspect. They are paused, resumed and deleted like subscriptions.
//!
//! A declaration never overwrites one with a higher version.

use serde::Serialize;

use super::Admin;
use crate::model::app::Label;
use crate::model::request_key::RequestKey;
use crate::model::subscription::SubscriptionInfo;
use crate::{Enqueued, Error, JobRequest, Kind, NewJob, Recorder, Source};

/// The result of declaring a kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "stands_at")]
pub enum KindDeclared {
    /// The job kind was created or updated.
    Declared,
    /// An identical declaration already exists.
    Unchanged,
    /// The given higher version of the kind is already declared; nothing was changed.
    NewerStands(i32),
}

impl Admin {
    /// Declares a job kind without a handler, so that its jobs can be enqueued before a worker
    /// runs, or be pulled. An engine declares the kinds of its handlers itself.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a policy out of range or a reserved name;
    /// [`crate::ErrorKind::Conflict`] when an event subscription has the same name.
    pub async fn declare_kind<A>(&self, kind: Kind<A>) -> Result<KindDeclared, Error> {
        let declared = kind.into_subscription();
        super::reserved::reject("name", &declared.name)?;
        let before = self.kind(&declared.name).await?.map(|info| info.declared);
        if before.is_some() {
            self.store.take_from_apps(&[Label::Subscription(&declared.name)]).await?;
        }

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

    /// Returns the job kinds, sorted by name.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn kinds(&self) -> Result<Vec<SubscriptionInfo>, Error> {
        let all = self.subscriptions().await?.into_iter();
        Ok(all.filter(|info| info.declared.source == Source::Enqueue).collect())
    }

    /// Returns the named job kind, if it exists.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn kind(&self, name: &str) -> Result<Option<SubscriptionInfo>, Error> {
        Ok(self.subscription(name).await?.filter(|info| info.declared.source == Source::Enqueue))
    }

    /// Enqueues a job like [`Admin::enqueue`], with an idempotency key: repeating the request
    /// within a day returns the first result.
    ///
    /// # Errors
    /// See [`Recorder::enqueue`]; also [`crate::ErrorKind::Conflict`] when the key was used for
    /// another request.
    pub async fn enqueue_once(&self, job: &NewJob, key: &RequestKey) -> Result<Enqueued, Error> {
        self.enqueue_request(&job.clone().into(), Some(key)).await
    }

    /// Enqueues a job with headers, a deadline or a group, in a separate transaction. With a `key`,
    /// repeating the request within a day returns the first result.
    ///
    /// # Errors
    /// See [`Admin::enqueue_once`].
    pub async fn enqueue_request(
        &self,
        request: &JobRequest,
        key: Option<&RequestKey>,
    ) -> Result<Enqueued, Error> {
        self.store.check_may_write()?;
        if let Some(key) = key {
            return self.store.enqueue_once(request, key).await;
        }

        let mut connection = self.store.connection().await?;
        Recorder::new(&self.store.schema).enqueue_request(&mut connection, request).await
    }

    /// Enqueues up to 10,000 jobs with headers, deadlines or groups, as [`Admin::enqueue_many`]
    /// does.
    ///
    /// # Errors
    /// See [`Recorder::enqueue_many`].
    pub async fn enqueue_requests(&self, requests: &[JobRequest]) -> Result<Vec<Enqueued>, Error> {
        self.store.check_may_write()?;
        let mut connection = self.store.connection().await?;
        Recorder::new(&self.store.schema).enqueue_requests(&mut connection, requests).await
    }

    /// Enqueues up to 10,000 jobs atomically and in order, in a separate transaction. Returns the
    /// outcome for each job.
    ///
    /// # Errors
    /// See [`Recorder::enqueue_many`].
    pub async fn enqueue_many(&self, jobs: &[NewJob]) -> Result<Vec<Enqueued>, Error> {
        self.enqueue_requests(&Vec::from_iter(jobs.iter().cloned().map(JobRequest::from))).await
    }

    /// Enqueues a job in a separate transaction.
    ///
    /// # Errors
    /// See [`Recorder::enqueue`].
    pub async fn enqueue(&self, job: &NewJob) -> Result<Enqueued, Error> {
        self.enqueue_request(&job.clone().into(), None).await
    }
}
