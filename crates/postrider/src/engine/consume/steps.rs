//! The steps of a Rust handler, with typed results.

use std::fmt;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use postrider_core::{BoxFuture, Event, HandlerError, Suspended, exact_json};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use uuid::Uuid;

use super::checkpoints::{Checkpoints, Request, StepChange, StepHalt, Work};
use super::step_calls::StepCalls;
use crate::model::job_context::step_key;
use crate::model::step_failure::{StepFailed, StepOptions, StepResult};
use crate::model::wait::{CopiedEvent, Wait};
use crate::{Error, ErrorKind, Recorder, Transaction};

/// The named steps of a job or delivery, which make its handler a workflow. Get them from
/// [`Job::steps`](crate::Job::steps) or [`Delivery::steps`](crate::Delivery::steps).
///
/// After a failure, a sleep or a wait, the handler runs again from its first line, and finished
/// steps return their stored results at once. Code outside steps runs every time, so put every
/// effect into a step. While the job sleeps or waits, it uses no slot or connection.
///
/// | To | Call |
/// |---|---|
/// | Do work and keep its result | [`run`](Self::run) |
/// | Compensate if the work fails for good | [`run_with`](Self::run_with) |
/// | Write to the database exactly once | [`run_in`](Self::run_in) |
/// | Wait for some time | [`sleep`](Self::sleep) |
/// | Wait for an event or a condition | [`wait`](Self::wait), [`wait_until`](Self::wait_until) |
/// | Start jobs and get their outputs | [`call`](Self::call), [`map`](Self::map) |
/// | Go on with whatever ends first | [`race`](Self::race) |
///
/// - Pass every error of these calls on with `?`. A sleep or wait ends the run with an error that
///   is [no failure](HandlerError::is_suspension).
/// - Each call needs its own name of up to 255 bytes, such as `ship:7` in a loop.
/// - Calls can run side by side in `join!`. Do not race waits with `select!`, because the one that
///   loses may use up an event.
/// - Raise the [version](crate::Kind::version) with every change to the steps; see
///   [`Steps::first_version`].
/// - A job may have 1,000 steps, sleeps and waits. A result may have `data_bytes_max`, which is 256
///   KiB by default, and all results 16 times that. A job that exceeds a limit is discarded.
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
    pub(super) calls: Arc<StepCalls>,
    pub(super) recorder: Arc<Recorder>,
    /// The idempotency key of the job or delivery.
    pub(super) job_key: Uuid,
}

impl Steps {
    /// Returns the key that the step `name` passes to another system, which can then recognize a
    /// repetition. It lasts as [`crate::Job::idempotency_key`] does.
    #[must_use]
    pub fn idempotency_key(&self, name: &str) -> Uuid {
        step_key(self.job_key, &self.calls.first_name(name))
    }

    /// The [version](crate::Kind::version) of the kind or subscription whose code began this job's
    /// steps.
    ///
    /// When you add a step before others or reorder steps, raise the version, and keep the former
    /// steps for older jobs in an `if` on this value.
    #[must_use]
    pub fn first_version(&self) -> i32 {
        self.checkpoints().first_version()
    }

    /// Says that the step, wait or race `name` was called `former`. It keeps its result and its
    /// idempotency key. Call this before the step and before reading its key, and raise the
    /// version.
    ///
    /// ```no_run
    /// # async fn example(job: postrider::Job<i64>) {
    /// if job.steps().first_version() < 2 {
    ///     job.steps().rename_step("charge", "charge card");
    /// }
    /// # }
    /// ```
    pub fn rename_step(&self, former: &str, name: &str) {
        self.calls.change(StepChange::Rename { former: former.to_owned(), name: name.to_owned() });
    }

    /// Says that the job goes on without a step: the code no longer has it, or has rolled back its
    /// transaction on purpose. An open wait ends, and its children are cancelled.
    pub fn drop_step(&self, name: &str) {
        self.calls.change(StepChange::Drop { name: name.to_owned() });
    }

    /// Awaits `work`, stores its result as JSON, and returns it. If the step has finished in an
    /// earlier run, this returns the stored result and never polls `work`.
    ///
    /// The work happens at least once, because a crash before the result is stored repeats it. Give
    /// other systems [the step's key](Steps::idempotency_key). Do not sleep or wait inside `work`.
    ///
    /// The first run also gets its result back from the JSON, so a field that `serde` skips is lost
    /// at once.
    ///
    /// # Errors
    /// That of `work`, which is not stored: the job's next attempt repeats the step. Also if the
    /// name was used before in this run, the stored result is not a `T`, the lease is lost or the
    /// job is suspended. A result that cannot be stored causes a permanent error.
    pub async fn run<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        work: impl Future<Output = Result<T, HandlerError>>,
    ) -> Result<T, HandlerError> {
        read(name, &self.run_step(name, None, work).await??)
    }

    /// Like [`Steps::run`], for a step with attempts of its own, which do not use up the job's. Use
    /// it to compensate for a step that fails.
    ///
    /// The inner `Result` is the step's end: its value, or a [`StepFailed`] after its last attempt
    /// or a permanent error. That failure is stored, so every later run gets it too. Write
    /// `.await??` to discard the job in that case.
    ///
    /// ```no_run
    /// # use postrider::{HandlerError, Job, StepOptions};
    /// # async fn ship() -> Result<(), HandlerError> { Ok(()) }
    /// # async fn refund() -> Result<(), HandlerError> { Ok(()) }
    /// # async fn example(job: Job<i64>) -> Result<(), HandlerError> {
    /// let thrice = StepOptions::new().max_attempts(3);
    /// if job.steps().run_with("ship", thrice, ship()).await?.is_err() {
    ///     job.steps().run("refund", refund()).await?;
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// While the step has attempts left, an error that the handler should return. The step then
    /// runs again after the job's backoff. See also [`Steps::run`].
    pub async fn run_with<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        options: StepOptions,
        work: impl Future<Output = Result<T, HandlerError>>,
    ) -> Result<Result<T, StepFailed>, HandlerError> {
        read_result(name, self.run_step(name, Some(options), work).await?)
    }

    async fn run_step<T: Serialize>(
        &self,
        name: &str,
        options: Option<StepOptions>,
        work: impl Future<Output = Result<T, HandlerError>>,
    ) -> Result<StepResult, HandlerError> {
        let mut call = self.calls.open(name);
        if let Some(stored) = call.begin(Work::Step(options)).await? {
            return Ok(stored);
        }

        let written = call.work(pin!(work)).await.map(|value| write(name, &value));
        match written {
            Ok(result) => {
                Ok(call.finish(Request::Save { name: name.into(), result: result? }).await?)
            }
            Err(error) => call.fail(error, options.is_some()).await,
        }
    }

    /// Like [`Steps::run`], but stores the result in `transaction`, so that the writes of `work`
    /// happen exactly once. The transaction must be on the job's database.
    ///
    /// Commit right afterwards, before any other step, sleep or wait. No other worker can rescue
    /// the job while the transaction is open, so set `idle_in_transaction_session_timeout`.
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
    ///
    /// # Errors
    /// See [`Steps::run`]. Roll the transaction back.
    pub async fn run_in<X: Transaction, T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        transaction: &mut X,
        work: impl FnOnce(&mut X) -> BoxFuture<'_, Result<T, HandlerError>>,
    ) -> Result<T, HandlerError> {
        read(name, &self.run_step_in(name, None, transaction, work).await??)
    }

    /// Like [`Steps::run_in`], for a step with attempts of its own; see [`Steps::run_with`]. A
    /// [`StepFailed`] comes only in a run in which `work` has not touched the transaction.
    ///
    /// # Errors
    /// See [`Steps::run_with`]. Roll the transaction back.
    pub async fn run_in_with<X: Transaction, T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        options: StepOptions,
        transaction: &mut X,
        work: impl FnOnce(&mut X) -> BoxFuture<'_, Result<T, HandlerError>>,
    ) -> Result<Result<T, StepFailed>, HandlerError> {
        read_result(name, self.run_step_in(name, Some(options), transaction, work).await?)
    }

    async fn run_step_in<X: Transaction, T: Serialize>(
        &self,
        name: &str,
        options: Option<StepOptions>,
        transaction: &mut X,
        work: impl FnOnce(&mut X) -> BoxFuture<'_, Result<T, HandlerError>>,
    ) -> Result<StepResult, HandlerError> {
        let mut call = self.calls.open(name);
        if let Some(stored) = call.begin(Work::Step(options)).await? {
            return Ok(stored);
        }

        let began = Instant::now();
        let lease = self.checkpoints().lease()?;
        let written = call.work(pin!(work(transaction))).await.map(|value| write(name, &value));
        let result = match written {
            Ok(result) => result?,
            Err(error) => {
                let _stored_failure = call.fail(error, options.is_some()).await?;
                // The transaction may have some of the writes. The run therefore ends, which rolls
                // it back, and the next one gets the stored failure before it writes anything.
                return self.calls.ask(Request::Restart).await.map(Ok).map_err(Into::into);
            }
        };

        let saved = self.recorder.save_step(transaction, lease, name, &result, began.elapsed());
        call.work(pin!(saved)).await.map_err(|error| StepHalt::of(name, &error))?;
        call.end_saved().await;
        Ok(Ok(result))
    }

    /// Suspends the job until `duration`, up to a year, has passed since the first call with this
    /// name. Later runs cannot change that deadline. To sleep until a date, pass the time that is
    /// left.
    ///
    /// The handler returns meanwhile, which drops any open transaction, so commit first. The job
    /// still holds up its key if it is ordered.
    ///
    /// # Errors
    /// Until then, [`Suspended`], which the handler should return. It uses no attempt. A handler in
    /// the engine's transaction cannot sleep, and fails. So does a
    /// [strict](crate::EngineBuilder::strict) one that sleeps inside a step.
    pub async fn sleep(&self, name: &str, duration: Duration) -> Result<(), HandlerError> {
        self.await_end(name, Work::Wait(Wait::sleep(duration))).await?;
        Ok(())
    }

    /// Suspends the job until an event that matches `wait` exists, and returns it. Returns `None`
    /// after the wait's timeout. [`Wait`] has an example.
    ///
    /// **Events from before the call count too**, unless you set [`Wait::since`]. The job gets the
    /// oldest one that it has not had yet, so waits in a loop get one event after another. A
    /// delivery never gets its own event.
    ///
    /// # Errors
    /// As for [`Steps::sleep`], and if the type is not declared.
    pub async fn wait(&self, name: &str, wait: Wait) -> Result<Option<Event>, HandlerError> {
        let result = self.await_end(name, Work::Wait(wait)).await?;
        Ok(read::<Option<CopiedEvent>>(name, &result)?.map(Event::from))
    }

    /// Suspends the job until `check` finds something, which is stored and returned. The check runs
    /// now, after each event of `wait`, and once more after the timeout, which then gives `None`.
    ///
    /// No change is missed if its transaction records such an event, and the check reads the
    /// primary with a new snapshot.
    ///
    /// Use it instead of polling a row, for example with a [watch](crate::EngineBuilder::watch) on
    /// its table. It is one step, however often it checks.
    ///
    /// ```no_run
    /// # use std::time::Duration;
    /// # use postrider::{HandlerError, Job, Wait};
    /// # async fn example(job: Job<i64>, db: &tokio_postgres::Client) -> Result<(), HandlerError> {
    /// let id = job.arguments;
    /// let hour = Duration::from_secs(3600);
    /// let changed = Wait::new("invoice.changed", format!("invoice:{id}"), hour);
    /// let check = async {
    ///     let row = db.query_opt("select from invoice where id = $1 and is_paid", &[&id]).await?;
    ///     Ok(row.map(|_| ()))
    /// };
    /// let is_paid = job.steps().wait_until("paid", changed, check).await?.is_some();
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// That of `check`, and as for [`Steps::wait`].
    pub async fn wait_until<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        wait: Wait,
        check: impl Future<Output = Result<Option<T>, HandlerError>>,
    ) -> Result<Option<T>, HandlerError> {
        // A stored null means the timeout, so a value such as `()` is stored as true.
        let written = async {
            let Some(found) = check.await? else { return Ok(None) };
            let json = write(name, &found)?;
            Ok(Some(if json.get() == "null" { RawValue::TRUE.to_owned() } else { json }))
        };

        let mut call = self.calls.open(name);
        let result = match call.begin(Work::Condition(wait)).await? {
            Some(stored) => stored?,
            None => {
                let name = name.to_owned();
                match call.work(pin!(written)).await {
                    Ok(Some(result)) => call.finish(Request::Save { name, result }).await??,
                    Ok(None) => call.finish(Request::NotYet { name }).await??,
                    Err(error) => call.fail(error, false).await??,
                }
            }
        };

        match read(name, &result) {
            Err(_) if result.get() == "true" => read(name, RawValue::NULL).map(Some),
            found => found,
        }
    }

    /// Whether a sleep, a wait or the retry of a step has suspended the job. No further step starts
    /// in this run, and the handler's outcome is ignored.
    #[must_use]
    pub fn is_suspended(&self) -> bool {
        self.checkpoints().is_suspended()
    }

    /// Stores the job's progress, such as `{"done": 3, "total": 10}`, in place of the last.
    /// [`Recorder::job_status`] returns it, and operators see it.
    ///
    /// # Errors
    /// If it is not JSON of up to 1 KiB, or the lease is lost.
    pub async fn report_progress(
        &self,
        progress: &(impl Serialize + Sync),
    ) -> Result<(), HandlerError> {
        self.calls.ask(Request::Progress(exact_json(progress)?)).await?;
        Ok(())
    }

    pub(super) fn log(&self, value: &impl Serialize) {
        if let Some(warning) = super::checkpoints::warning_of_missing_log(self.checkpoints()) {
            tracing::warn!("{warning}");
        }

        let json = exact_json(value).ok();
        self.calls.checkpoints.append_log(None, json.as_deref().map(RawValue::get));
    }

    /// Returns the result of a wait that needs nothing from the handler.
    pub(super) async fn await_end(
        &self,
        name: &str,
        wait: Work,
    ) -> Result<Box<RawValue>, HandlerError> {
        let result = self.calls.open(name).begin(wait).await?;
        Ok(result.transpose()?.unwrap_or_default())
    }

    pub(super) fn checkpoints(&self) -> &Checkpoints {
        &self.calls.checkpoints
    }

    /// Fails if the run has been ended or differs from its record, so that its transaction does not
    /// complete the job.
    pub(super) async fn check_completion(&self) -> Result<(), Error> {
        let refusal = |words| Error::new(ErrorKind::Conflict, words);
        match self.calls.check_completion(true).await.err() {
            None => Ok(()),
            Some(StepHalt::Mistake(words)) => Err(refusal(words)),
            Some(_) => Err(refusal("the job cannot be completed".into()).with_source(Suspended)),
        }
    }
}

impl fmt::Debug for Steps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Steps").finish_non_exhaustive()
    }
}

fn write(name: &str, result: &impl Serialize) -> Result<Box<RawValue>, HandlerError> {
    exact_json(result).map_err(|error| {
        HandlerError::permanent(format!("step `{name}`: its result is not JSON: {error}"))
    })
}

pub(super) fn read<T: DeserializeOwned>(name: &str, stored: &RawValue) -> Result<T, HandlerError> {
    serde_json::from_str(stored.get()).map_err(|error| {
        StepHalt::retry(name, format_args!("cannot read its stored result: {error}")).into()
    })
}

fn read_result<T: DeserializeOwned>(
    name: &str,
    result: StepResult,
) -> Result<Result<T, StepFailed>, HandlerError> {
    match result {
        Ok(stored) => read(name, &stored).map(Ok),
        Err(failure) => Ok(Err(failure)),
    }
}
