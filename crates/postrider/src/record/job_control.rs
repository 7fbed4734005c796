//! Finds, reads and cancels an enqueued job in the caller's transaction.

use serde::Deserialize;
use serde_json::value::RawValue;

use super::{Recorder, Transaction, from_json};
use crate::sql::calls;
use crate::{Error, JobState};

/// Names an enqueued job. Ids can be guessed, so also give the kind if the id comes from a user.
#[derive(Debug, Clone, Copy)]
pub struct JobRef<'a> {
    pub(crate) id: i64,
    pub(crate) tenant: &'a str,
    pub(crate) kind: Option<&'a str>,
}

impl<'a> JobRef<'a> {
    /// The job with this id, if it has no tenant.
    #[must_use]
    pub fn new(id: i64) -> Self {
        Self { id, tenant: "", kind: None }
    }

    /// Finds the job only in this tenant.
    #[must_use]
    pub fn tenant(self, tenant: &'a str) -> Self {
        Self { tenant, ..self }
    }

    /// Finds the job only if it has this kind.
    #[must_use]
    pub fn kind(self, kind: &'a str) -> Self {
        Self { kind: Some(kind), ..self }
    }
}

/// What an application can see of its job.
#[derive(Debug, Clone, Deserialize)]
#[non_exhaustive]
pub struct JobStatus {
    /// The state.
    pub state: JobState,
    /// How many attempts it has used.
    pub attempt: i32,
    /// The progress that its handler reported last.
    pub progress: Option<Box<RawValue>>,
    /// The step in which it sleeps or waits.
    pub waits_in: Option<String>,
    /// The output, once it has completed.
    pub output: Option<Box<RawValue>>,
    /// The last error, unless it has completed.
    pub error: Option<String>,
}

/// The result of [`Recorder::cancel_job`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Cancellation {
    /// The job was pending, and will not run.
    Cancelled,
    /// The job is running, and may still complete before it is stopped.
    AskedToStop,
    /// The job has already finished.
    AlreadyFinished,
    /// There is no such job.
    NotFound,
}

impl Recorder {
    /// Returns the id of the newest unfinished job of a kind with this key, or else of the newest
    /// finished one.
    ///
    /// # Errors
    /// [`crate::ErrorKind::UndeclaredKind`], [`crate::ErrorKind::Database`] or
    /// [`crate::ErrorKind::Unreachable`].
    pub async fn find_job<T: Transaction>(
        &self,
        transaction: &mut T,
        kind: &str,
        key: &str,
        tenant: &str,
    ) -> Result<Option<i64>, Error> {
        let call = calls::FindJob { kind: Some(kind), key: Some(key), tenant: Some(tenant) };
        from_json(self.call(transaction, call.into()).await?.as_deref())
    }

    /// Returns a job's state, progress and result, or `None` if there is no such job.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_status<T: Transaction>(
        &self,
        transaction: &mut T,
        job: JobRef<'_>,
    ) -> Result<Option<JobStatus>, Error> {
        let id = job.id.to_string();
        let call = calls::JobStatus { job_id: Some(&id), tenant: Some(job.tenant), kind: job.kind };

        from_json(self.call(transaction, call.into()).await?.as_deref())
    }

    /// Cancels a job when the transaction commits. The job is locked until then, so call this last.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn cancel_job<T: Transaction>(
        &self,
        transaction: &mut T,
        job: JobRef<'_>,
    ) -> Result<Cancellation, Error> {
        let id = job.id.to_string();
        let call = calls::CancelJob { job_id: Some(&id), tenant: Some(job.tenant), kind: job.kind };

        from_json(self.call(transaction, call.into()).await?.as_deref())
    }
}
