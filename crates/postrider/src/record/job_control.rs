//! Finds, reads and cancels an enqueued job in the caller's transaction.

use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use time::OffsetDateTime;

use super::{Recorder, Transaction, from_json};
use crate::sql::calls;
use crate::{EndReason, Error, JobState};

/// Names an enqueued job by its id and tenant, and optionally its kind. Ids can be guessed, so give
/// both the tenant and the kind if the id comes from a user.
///
/// ```no_run
/// # async fn example(tx: &mut impl postrider::Transaction) -> Result<(), postrider::Error> {
/// use postrider::{JobRef, Recorder};
///
/// let recorder = Recorder::default();
/// if let Some(id) = recorder.find_job(tx, "report.build", "report:7", "acme").await? {
///     let job = JobRef::new(id).tenant("acme").kind("report.build");
///     println!("{:?}", recorder.job_status(tx, job).await?);
///     recorder.cancel_job(tx, job).await?;
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, Copy)]
pub struct JobRef<'a> {
    pub(crate) id: i64,
    pub(crate) tenant: &'a str,
    pub(crate) kind: Option<&'a str>,
}

impl<'a> JobRef<'a> {
    /// Names the job with this id, of any kind. A job that has a tenant is not found unless you
    /// also call [`JobRef::tenant`].
    #[must_use]
    pub fn new(id: i64) -> Self {
        Self { id, tenant: "", kind: None }
    }

    /// Finds the job only in this tenant. The default is the empty string, which means no tenant.
    #[must_use]
    pub fn tenant(self, tenant: &'a str) -> Self {
        Self { tenant, ..self }
    }

    /// Finds the job only if it has this kind. By default it may have any.
    #[must_use]
    pub fn kind(self, kind: &'a str) -> Self {
        Self { kind: Some(kind), ..self }
    }
}

/// What an application can see of its job; see [`Recorder::job_status`].
#[derive(Debug, Clone, Deserialize)]
#[non_exhaustive]
pub struct JobStatus {
    /// The state. A job that is scheduled, awaits a retry, sleeps or waits is pending.
    pub state: JobState,
    /// How many attempts it has used.
    pub attempt: i32,
    /// The JSON that its handler last passed to `Steps::report_progress`.
    pub progress: Option<Box<RawValue>>,
    /// The step in which it sleeps or waits.
    pub waits_in: Option<String>,
    /// The output, once it has completed.
    pub output: Option<Box<RawValue>>,
    /// The last error, unless it has completed.
    pub error: Option<String>,
    /// Why it was discarded or cancelled, or while it is pending how its last attempt ended.
    #[serde(default, deserialize_with = "known_reason")]
    pub reason: Option<EndReason>,
    /// When it is due, while it is pending. For a job that waits, this is the wait's timeout.
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub due_at: Option<OffsetDateTime>,
    /// When it is discarded unless it has started.
    #[serde(default, with = "time::serde::rfc3339::option")]
    pub expires_at: Option<OffsetDateTime>,
}

/// Reads a reason. One that a later release has added counts as none.
fn known_reason<'de, D: Deserializer<'de>>(json: D) -> Result<Option<EndReason>, D::Error> {
    Ok(Option::<String>::deserialize(json)?.and_then(|name| name.parse().ok()))
}

/// The result of [`Recorder::cancel_job`] and [`Recorder::cancel_group`].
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
    /// Returns the id of the newest unfinished job of a kind with this [key](crate::NewJob::key()),
    /// or else of the newest finished one that is still retained, or `None`. `tenant` is `""` for a
    /// job without one.
    ///
    /// # Errors
    /// [`crate::ErrorKind::UndeclaredKind`] (`PR007`) if the kind is not declared, and those of
    /// [every call](Recorder#errors).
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
    /// It does not wait. To wait for the job's end, use a `Follower`.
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

    /// Cancels a job when the transaction commits. A pending job does not run, and the handler of a
    /// running one is interrupted within five seconds. The job's children are cancelled too, unless
    /// they are detached.
    ///
    /// The job is locked until the commit, which can block its worker. So call this last, and
    /// cancel several jobs in the order of their ids.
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
