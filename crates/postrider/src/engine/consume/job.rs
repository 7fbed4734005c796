//! The value passed to the handler of an enqueued job.
//!
//! An error, panic or timeout ends one attempt. Writes committed together with [`Job::complete`]
//! happen exactly once.

use std::sync::Arc;

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use uuid::Uuid;

use super::call::CallContext;
use super::steps::Steps;
use super::workflow::Workflow;
use crate::{Error, FleetDatabase, Headers, JobLease, Transaction};

/// A job as its handler receives it, with arguments of the type `A`. Register the handler with
/// [`EngineBuilder::job`](crate::EngineBuilder::job).
///
/// A handler can run more than once for one job. For writes to the job's database, call
/// [`Job::complete`] in their transaction. For calls to another system, pass
/// [`Job::idempotency_key`]. For work that takes long or waits, use [`Job::workflow`].
#[derive(Debug, Clone)]
pub struct Job<A> {
    /// The arguments with which the job was enqueued.
    pub arguments: A,
    /// The name of the job's kind.
    pub kind: Arc<str>,
    /// The owning tenant; empty in a single-tenant application.
    pub tenant: String,
    /// The key given when the job was enqueued, if any.
    pub key: Option<String>,
    /// The time of the tick, if a periodic job or a schedule enqueued this job. After downtime, it
    /// may be long past.
    pub tick_at: Option<OffsetDateTime>,
    /// The number of this attempt, 1 for the first.
    pub attempt: i32,
    /// The job and the token under which it is leased.
    pub lease: JobLease,
    pub(super) enqueued_at: OffsetDateTime,
    pub(super) headers: Headers,
    pub(super) is_last_attempt: bool,
    pub(super) steps: Steps,
    pub(super) context: Arc<CallContext>,
}

impl<A> Job<A> {
    /// The id that enqueueing returned. It is unique only within the job's database.
    #[must_use]
    pub fn id(&self) -> i64 {
        self.lease.job_id
    }

    /// When the job was enqueued, by the database's clock. Retries keep it.
    #[must_use]
    pub fn enqueued_at(&self) -> OffsetDateTime {
        self.enqueued_at
    }

    /// Appends a line or a JSON value to the job's log, which a [`crate::Follower`] reads and the
    /// panel shows. A retry appends to the same log.
    ///
    /// It neither waits nor fails: what the log cannot take is dropped and counted. A log takes
    /// 10,000 entries and four times `data_bytes_max`, so 1 MiB by default. One entry may have a
    /// quarter of that.
    pub fn log(&self, value: impl Serialize) {
        self.workflow().log(&value);
    }

    /// The headers given when the job was enqueued; see [`crate::JobRequest::header`].
    #[must_use]
    pub fn headers(&self) -> &Headers {
        &self.headers
    }

    /// The key to pass to another system, which can then recognize a repetition. It is the same on
    /// every attempt and after a tenant's move, and no job of any database shares it.
    ///
    /// If the handler makes several such calls, give each [a key of its
    /// own](Workflow::idempotency_key). A debounced job gets a new key with its new arguments.
    #[must_use]
    pub fn idempotency_key(&self) -> Uuid {
        self.workflow().job_key
    }

    /// The database of the fleet that stores this job; `None` for the engine's own database.
    #[must_use]
    pub fn database(&self) -> Option<FleetDatabase> {
        self.workflow().checkpoints().store.listed()
    }

    /// The named steps, sleeps and waits of this job.
    #[must_use]
    pub fn workflow(&self) -> &Workflow {
        &self.steps.0
    }

    /// The older form of [`workflow`](Self::workflow).
    #[must_use]
    pub fn steps(&self) -> &Steps {
        &self.steps
    }

    /// Whether a failure of this attempt would discard the job. A handler can use it to compensate,
    /// but may die in that attempt; [a discard event](crate::Kind::discard_event) is reliable.
    ///
    /// Storing a new step usually gives a job a full set of attempts again. Once this has returned
    /// true, it does not, because the handler may already have undone its work.
    #[must_use]
    pub fn is_last_attempt(&self) -> bool {
        self.workflow().checkpoints().tell_last_attempt(self.is_last_attempt)
    }

    /// Resolves when the attempt should end early; see [`crate::Delivery::stop_requested`].
    pub async fn stop_requested(&self)
    where
        A: Sync,
    {
        self.context.stop_requested().await;
    }

    /// Completes this job inside the handler's `transaction`, so that the work and the completion
    /// commit together and the work happens exactly once. The transaction must be on the job's
    /// database, and its role needs the privileges of an `engine` or an `operator`.
    ///
    /// Call this last, then commit and return; the returned outcome no longer matters. No step may
    /// follow it. An output goes to [`Job::complete_with`]: one that the handler returns afterwards
    /// is dropped with a warning.
    ///
    /// ```no_run
    /// # async fn example(job: postrider::Job<i64>, client: &mut tokio_postgres::Client)
    /// # -> Result<(), postrider::HandlerError> {
    /// let mut transaction = client.transaction().await?;
    /// transaction.execute("update account set balance = balance + $1", &[&job.arguments]).await?;
    /// job.complete(&mut transaction).await?;
    /// transaction.commit().await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// [`crate::ErrorKind::Stale`] (`PR005`) if the lease was lost. The transaction is then aborted
    /// and cannot commit. [`crate::ErrorKind::Conflict`] if the job is suspended, or this run
    /// differs from its stored steps and must not complete it. In both cases, return the error
    /// without committing.
    pub async fn complete<T: Transaction>(&self, transaction: &mut T) -> Result<(), Error>
    where
        A: Sync,
    {
        self.complete_with(transaction, None).await
    }

    /// Completes this job like [`Job::complete`], and stores `output` with it.
    /// `serde_json::value::to_raw_value` makes one from any value.
    ///
    /// # Errors
    /// Those of [`Job::complete`], and [`crate::ErrorKind::TooLarge`] (`PR003`) if the output
    /// exceeds `data_bytes_max`, which is 256 KiB by default.
    pub async fn complete_with<T: Transaction>(
        &self,
        transaction: &mut T,
        output: Option<&RawValue>,
    ) -> Result<(), Error>
    where
        A: Sync,
    {
        self.workflow().check_completion().await?;
        self.context.save(|saved| saved.set_completing(0));
        self.workflow().recorder.complete(transaction, self.lease, output).await?;
        self.context.save(|saved| saved.set_completed(0));
        Ok(())
    }

    /// Replaces the arguments.
    pub(super) fn with<B>(self, arguments: B) -> Job<B> {
        Job {
            arguments,
            kind: self.kind,
            tenant: self.tenant,
            key: self.key,
            tick_at: self.tick_at,
            enqueued_at: self.enqueued_at,
            attempt: self.attempt,
            lease: self.lease,
            headers: self.headers,
            is_last_attempt: self.is_last_attempt,
            steps: self.steps,
            context: self.context,
        }
    }
}
