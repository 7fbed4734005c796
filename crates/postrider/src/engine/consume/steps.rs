//! The steps of a Rust handler, with typed results.

use std::fmt;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use postrider_core::{BoxFuture, Event, HandlerError, exact_json};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use uuid::Uuid;

use super::checkpoints::{Checkpoints, StepHalt};
use crate::model::job_context::step_key;
use crate::model::wait::{CopiedEvent, Wait};
use crate::{Recorder, Transaction};

/// The named steps of a job or delivery. When its handler runs again, finished steps return their
/// stored results at once.
///
/// ```no_run
/// # use std::time::Duration;
/// # use postrider::{HandlerError, Job, Uuid, Wait};
/// # async fn charge(_: i64, _: Uuid) -> Result<String, HandlerError> { Ok(String::new()) }
/// # async fn refund(_: String) -> Result<(), HandlerError> { Ok(()) }
/// async fn fulfil(job: Job<i64>) -> Result<(), HandlerError> {
///     let order = job.arguments;
///     let hour = Duration::from_secs(3600);
///     let key = job.steps().idempotency_key("charge");
///     let payment = job.steps().run("charge", charge(order, key)).await?;
///     let packed = Wait::new("parcel.packed", format!("order:{order}"), hour);
///     if job.steps().wait("packed", packed).await?.is_none() {
///         job.steps().run("refund", refund(payment)).await?;
///     }
///     Ok(())
/// }
/// ```
#[derive(Clone)]
pub struct Steps {
    pub(super) checkpoints: Arc<Checkpoints>,
    pub(super) recorder: Arc<Recorder>,
    /// The idempotency key of the job or delivery.
    pub(super) job_key: Uuid,
}

impl Steps {
    /// Returns the key that the step `name` passes to another system, which can then recognize a
    /// repetition. It lasts as [`crate::Job::idempotency_key`] does.
    #[must_use]
    pub fn idempotency_key(&self, name: &str) -> Uuid {
        step_key(self.job_key, name)
    }

    /// Awaits `work` and stores its result, unless the step has finished before. A crash between
    /// the two repeats the work.
    ///
    /// # Errors
    /// That of `work`. Also if the name was used before in this run, the lease is lost or the job
    /// is suspended. A result that cannot be stored causes a permanent error.
    pub async fn run<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        work: impl Future<Output = Result<T, HandlerError>>,
    ) -> Result<T, HandlerError> {
        let call = self.checkpoints.call(name);
        if let Some(stored) = call.begin().await.map_err(halted)? {
            return read(name, &stored.result);
        }

        let result = write(name, &call.work(pin!(work)).await?)?;
        call.save(&result).await.map_err(halted)?;
        read(name, &result)
    }

    /// Like [`Steps::run`], but stores the result in `transaction`, so that the writes of `work`
    /// happen exactly once. Commit right afterwards.
    ///
    /// # Errors
    /// See [`Steps::run`]. Roll the transaction back.
    ///
    /// ```no_run
    /// # async fn example(job: postrider::Job<i64>, client: &mut tokio_postgres::Client)
    /// # -> Result<(), postrider::HandlerError> {
    /// let order = job.arguments;
    /// let mut tx = client.transaction().await?;
    /// job.steps().run_in("reserve", &mut tx, |tx| Box::pin(async move {
    ///     Ok(tx.execute("insert into reservation values ($1)", &[&order]).await?)
    /// })).await?;
    /// tx.commit().await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn run_in<X: Transaction, T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        transaction: &mut X,
        work: impl FnOnce(&mut X) -> BoxFuture<'_, Result<T, HandlerError>>,
    ) -> Result<T, HandlerError> {
        let call = self.checkpoints.call(name);
        if let Some(stored) = call.begin().await.map_err(halted)? {
            return read(name, &stored.result);
        }

        let began = Instant::now();
        let lease = self.checkpoints.lease().map_err(halted)?;
        let result = write(name, &call.work(pin!(work(transaction))).await?)?;

        let saved = self.recorder.save_step(transaction, lease, name, &result, began.elapsed());
        call.work(pin!(saved)).await.map_err(|error| halted(StepHalt::of(name, &error)))?;
        read(name, &result)
    }

    /// Suspends the job until `duration` has passed since the first call with this name.
    ///
    /// # Errors
    /// Until then, an error that the handler should return. It uses no attempt. A handler in the
    /// engine's transaction cannot sleep, and fails. So does one that begins a sleep or wait inside
    /// a step, or while another is open, as in `select!`.
    pub async fn sleep(&self, name: &str, duration: Duration) -> Result<(), HandlerError> {
        self.checkpoints.call(name).wait(Wait::sleep(duration)).await.map(drop).map_err(halted)
    }

    /// Suspends the job until an event has come, and returns the oldest that it has not had yet.
    /// Earlier events count too. Returns `None` after the timeout.
    ///
    /// # Errors
    /// As for [`Steps::sleep`], and if the type is not declared.
    pub async fn wait(&self, name: &str, wait: Wait) -> Result<Option<Event>, HandlerError> {
        let result = self.checkpoints.call(name).wait(wait).await.map_err(halted)?;
        Ok(read::<Option<CopiedEvent>>(name, &result)?.map(Event::from))
    }

    /// Whether a sleep or wait has suspended the job. No further step starts in this run, and the
    /// handler's outcome is ignored.
    #[must_use]
    pub fn is_suspended(&self) -> bool {
        self.checkpoints.suspension().is_some()
    }

    /// Stores the job's progress, for [`Recorder::job_status`] and operators.
    ///
    /// # Errors
    /// If it is not JSON of up to 1 KiB, or the lease is lost.
    pub async fn report_progress(
        &self,
        progress: &(impl Serialize + Sync),
    ) -> Result<(), HandlerError> {
        self.checkpoints.call("").report_progress(exact_json(progress)?).await.map_err(halted)
    }

    /// Fails if the job is suspended, so that its transaction does not complete it.
    pub(super) fn check_awake(&self) -> Result<(), crate::Error> {
        if self.is_suspended() {
            return Err(crate::Error::new(crate::ErrorKind::Conflict, SUSPENDED));
        }
        Ok(())
    }
}

impl fmt::Debug for Steps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Steps").finish_non_exhaustive()
    }
}

const SUSPENDED: &str = "the job is suspended until its sleep or wait is over";

fn halted(halt: StepHalt) -> HandlerError {
    match halt {
        StepHalt::Suspended => HandlerError::retry(SUSPENDED),
        StepHalt::Failed { error, is_permanent: true } => HandlerError::permanent(error),
        StepHalt::Failed { error, is_permanent: false } => HandlerError::retry(error),
    }
}

fn write(name: &str, result: &impl Serialize) -> Result<Box<RawValue>, HandlerError> {
    exact_json(result).map_err(|error| {
        HandlerError::permanent(format!("step `{name}`: its result is not JSON: {error}"))
    })
}

fn read<T: DeserializeOwned>(name: &str, stored: &RawValue) -> Result<T, HandlerError> {
    serde_json::from_str(stored.get()).map_err(|error| {
        halted(StepHalt::retry(name, format_args!("cannot read its stored result: {error}")))
    })
}
