//! The steps of a Rust handler, with typed results.
//!
//! [`Workflow`] does the work. The older [`Steps`](super::Steps) calls it with other types of
//! errors.

use std::fmt;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::{FutureExt as _, TryFutureExt as _};
use postrider_core::{Event, HandlerError, JobError, Suspended, check_round_trip, exact_json};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use uuid::Uuid;

use super::checkpoints::{Checkpoints, Request, StepChange, StepHalt, Work};
use super::checkpoints::{warning_of_changed_result, warning_of_missing_log};
use super::step_calls::{OpenCall, StepCalls};
use super::typed_wait::IntoWait;
use crate::model::job_context::step_key;
use crate::model::step_failure::{StepFailed, StepOptions, StepResult};
use crate::model::wait::{CopiedEvent, Wait};
use crate::{Error, ErrorKind, Recorder, Transaction};

/// The named steps, sleeps and waits of a job or delivery. Get it from
/// [`Job::workflow`](crate::Job::workflow) or [`Delivery::workflow`](crate::Delivery::workflow).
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
///   is [no failure](JobError::is_suspension).
/// - Each call needs its own name of up to 255 bytes, such as `ship:7` in a loop.
/// - The work of a step may have any error type. In an `async` block, name it, as with
///   `anyhow::Ok`.
/// - Calls can run side by side in `join!`. For a time limit use [`StepOptions::timeout`], and for
///   alternatives use [`race`](Self::race). Unlike `tokio::time::timeout` and `select!`, these
///   store what has happened.
/// - Raise the [workflow version](crate::Kind::version) with every change to the steps; see
///   [`Workflow::first_version`].
/// - A job may have 1,000 steps, sleeps and waits. A result may have `data_bytes_max`, which is 256
///   KiB by default, and all results 16 times that. A job that exceeds a limit is discarded.
///
/// ```no_run
/// # use std::time::Duration;
/// # use postrider::{Uuid, prelude::*};
/// # #[derive(serde::Serialize, serde::Deserialize, TypedEvent)]
/// # #[event(type = "parcel.packed")]
/// # struct Packed {}
/// # struct Fulfil { order: i64 }
/// # async fn charge(_: i64, _: Uuid) -> std::io::Result<String> { Ok(String::new()) }
/// # async fn refund(_: String) -> std::io::Result<()> { Ok(()) }
/// async fn fulfil(job: Job<Fulfil>) -> Result<(), JobError> {
///     let order = job.arguments.order;
///     let steps = job.workflow();
///     let payment = steps.run("charge", charge(order, steps.idempotency_key("charge"))).await?;
///
///     let packed = Wait::of::<Packed>(format!("order:{order}"), Duration::from_secs(3600));
///     if steps.wait("packed", packed).await?.is_none() {
///         steps.run("refund", refund(payment)).await?;
///     }
///     Ok(())
/// }
/// ```
#[derive(Clone)]
pub struct Workflow {
    pub(super) calls: Arc<StepCalls>,
    pub(super) recorder: Arc<Recorder>,
    /// The idempotency key of the job or delivery.
    pub(super) job_key: Uuid,
}

impl Workflow {
    /// Returns the key that the step `name` passes to another system, which can then recognize a
    /// repetition. It lasts as [`crate::Job::idempotency_key`] does.
    #[must_use]
    pub fn idempotency_key(&self, name: &str) -> Uuid {
        step_key(self.job_key, &self.calls.first_name(name))
    }

    /// The [workflow version](crate::Kind::version) of the kind or subscription whose code began
    /// this job's steps.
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
    /// if job.workflow().first_version() < 2 {
    ///     job.workflow().rename_step("charge", "charge card");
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
    /// other systems [the step's key](Workflow::idempotency_key). Do not sleep or wait inside
    /// `work`.
    ///
    /// The first run also gets its result back from the JSON, so a field that `serde` skips is lost
    /// at once.
    ///
    /// # Errors
    /// That of `work`, which is not stored: the job's next attempt repeats the step. Also if the
    /// name was used before in this run, the stored result is not a `T`, the lease is lost or the
    /// job is suspended. A result that cannot be stored, or that would come back as another value,
    /// causes a permanent error.
    pub async fn run<T: Serialize + DeserializeOwned, E: Into<HandlerError>>(
        &self,
        name: &str,
        work: impl Future<Output = Result<T, E>>,
    ) -> Result<T, JobError> {
        flatten(self.run_step(name, None, OnChange::Refuse, work.err_into()).await)
            .map_err(Into::into)
    }

    /// Like [`Workflow::run`], for a step with attempts of its own, which do not use up the job's.
    /// Use it to compensate for a step that fails.
    ///
    /// The inner `Result` is the step's end: its value, or a [`StepFailed`] after its last attempt
    /// or a permanent error. That failure is stored, so every later run gets it too. Write
    /// `.await??` to discard the job in that case.
    ///
    /// ```no_run
    /// # use postrider::prelude::*;
    /// # async fn ship() -> std::io::Result<()> { Ok(()) }
    /// # async fn refund() -> std::io::Result<()> { Ok(()) }
    /// # async fn example(steps: &Workflow) -> Result<(), JobError> {
    /// let thrice = StepOptions::new().max_attempts(3);
    /// if steps.run_with("ship", thrice, ship()).await?.is_err() {
    ///     steps.run("refund", refund()).await?;
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// While the step has attempts left, an error that the handler should return. The step then
    /// runs again after the job's backoff. See also [`Workflow::run`].
    pub async fn run_with<T: Serialize + DeserializeOwned, E: Into<HandlerError>>(
        &self,
        name: &str,
        options: StepOptions,
        work: impl Future<Output = Result<T, E>>,
    ) -> Result<Result<T, StepFailed>, JobError> {
        Ok(self.run_step(name, Some(options), OnChange::Refuse, work.err_into()).await?)
    }

    pub(super) async fn run_step<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        options: Option<StepOptions>,
        on_change: OnChange,
        work: impl Future<Output = Result<T, HandlerError>>,
    ) -> Result<Result<T, StepFailed>, HandlerError> {
        let mut call = self.calls.open(name);
        if let Some(stored) = call.begin(Work::Step(options)).await? {
            return read_result(name, stored);
        }

        let written = call.work(pin!(work)).await.map(|value| self.write(name, &value, on_change));
        let result = match written {
            Ok(result) => call.finish(Request::Save { name: name.into(), result: result? }).await?,
            Err(error) => call.fail(error, options.is_some()).await?,
        };
        read_result(name, result)
    }

    /// Like [`Workflow::run`], but stores the result in `transaction`, so that the writes of `work`
    /// happen exactly once. The transaction must be on the job's database.
    ///
    /// Commit right afterwards, before any other step, sleep or wait. No other worker can rescue
    /// the job while the transaction is open, so set `idle_in_transaction_session_timeout`.
    ///
    /// ```no_run
    /// # use postrider::{HandlerError, Workflow};
    /// # async fn example(steps: &Workflow, client: &mut tokio_postgres::Client, order: i64)
    /// # -> Result<(), HandlerError> {
    /// let mut tx = client.transaction().await?;
    /// let reserve = "insert into reservation values ($1)";
    /// steps.run_in("reserve", &mut tx, async |tx| tx.execute(reserve, &[&order]).await).await?;
    /// tx.commit().await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// See [`Workflow::run`]. Roll the transaction back.
    pub fn run_in<X, T, E, F>(
        &self,
        name: &str,
        transaction: &mut X,
        work: F,
    ) -> impl Future<Output = Result<T, JobError>> + Send
    where
        X: Transaction,
        T: Serialize + DeserializeOwned + Send,
        E: Into<HandlerError> + Send,
        F: AsyncFnOnce(&mut X) -> Result<T, E> + for<'a> SendWork<'a, X, Result<T, E>>,
    {
        self.run_step_in(name, None, transaction, work).map(|ended| Ok(flatten(ended)?))
    }

    /// Like [`Workflow::run_in`], for a step with attempts of its own; see [`Workflow::run_with`].
    /// A [`StepFailed`] comes only in a run in which `work` has not touched the transaction.
    ///
    /// # Errors
    /// See [`Workflow::run_with`]. Roll the transaction back.
    pub fn run_in_with<X, T, E, F>(
        &self,
        name: &str,
        options: StepOptions,
        transaction: &mut X,
        work: F,
    ) -> impl Future<Output = Result<Result<T, StepFailed>, JobError>> + Send
    where
        X: Transaction,
        T: Serialize + DeserializeOwned + Send,
        E: Into<HandlerError> + Send,
        F: AsyncFnOnce(&mut X) -> Result<T, E> + for<'a> SendWork<'a, X, Result<T, E>>,
    {
        self.run_step_in(name, Some(options), transaction, work).err_into()
    }

    async fn run_step_in<X: Transaction, T: Serialize + DeserializeOwned, E: Into<HandlerError>>(
        &self,
        name: &str,
        options: Option<StepOptions>,
        transaction: &mut X,
        work: impl for<'a> SendWork<'a, X, Result<T, E>>,
    ) -> Result<Result<T, StepFailed>, HandlerError> {
        let mut call = self.calls.open(name);
        if let Some(stored) = call.begin(Work::Step(options)).await? {
            return read_result(name, stored);
        }

        let began = Instant::now();
        let written = match call.work(pin!(work.begin(transaction))).await {
            Ok(value) => Ok(self.write(name, &value, OnChange::Refuse)?),
            Err(error) => Err(error.into()),
        };
        read_result(name, self.end_in(call, options, began, written, transaction).await?)
    }

    /// Ends a step whose work has used `transaction`: stores its result there, or counts its error.
    pub(super) async fn end_in(
        &self,
        mut call: OpenCall<'_>,
        options: Option<StepOptions>,
        began: Instant,
        written: Result<Box<RawValue>, HandlerError>,
        transaction: &mut impl Transaction,
    ) -> Result<StepResult, HandlerError> {
        let name = call.name;
        let lease = self.checkpoints().lease()?;
        let result = match written {
            Ok(result) => result,
            Err(error) => {
                let _stored_failure = call.fail(error, options.is_some()).await?;
                // The transaction may have some of the writes. The run therefore ends, which rolls
                // it back, and the next one gets the stored failure before it writes anything.
                return Ok(Ok(self.calls.ask(Request::Restart).await?));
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
    /// still blocks its key if it is ordered.
    ///
    /// # Errors
    /// Until then, [a suspension](JobError::is_suspension), which the handler should return. It
    /// uses no attempt. A handler in the engine's transaction cannot sleep, and fails. So does a
    /// [strict](crate::EngineBuilder::strict) one that sleeps inside a step.
    pub async fn sleep(&self, name: &str, duration: Duration) -> Result<(), JobError> {
        self.await_end(name, Work::Wait(Wait::sleep(duration))).await?;
        Ok(())
    }

    /// Suspends the job until an event that matches `wait` exists, and returns it. Returns `None`
    /// after the wait's timeout. With [`Wait::of`], the event's payload has its type.
    ///
    /// **Events from before the call count too**, unless you set [`Wait::since`]. The job gets the
    /// oldest one that it has not had yet, so waits in a loop get one event after another. A
    /// delivery never gets its own event.
    ///
    /// # Errors
    /// As for [`Workflow::sleep`], if the type is not declared, or if the payload does not fit.
    pub async fn wait<W: IntoWait>(
        &self,
        name: &str,
        wait: W,
    ) -> Result<Option<W::Event>, JobError> {
        let result = self.await_end(name, Work::Wait(wait.into_wait())).await?;
        let event = read::<Option<CopiedEvent>>(name, &result)?.map(Event::from);

        let unreadable = |error| StepHalt::retry(name, format!("cannot read its event: {error}"));
        Ok(event.map(W::read).transpose().map_err(unreadable).map_err(HandlerError::from)?)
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
    /// # use postrider::prelude::*;
    /// # async fn example(steps: &Workflow, db: &tokio_postgres::Client, id: i64)
    /// # -> Result<(), JobError> {
    /// let hour = Duration::from_secs(3600);
    /// let changed = Wait::new("invoice.changed", format!("invoice:{id}"), hour);
    /// let check = async {
    ///     let row = db.query_opt("select from invoice where id = $1 and is_paid", &[&id]).await;
    ///     row.map(|row| row.map(|_| true))
    /// };
    /// let is_paid = steps.wait_until("paid", changed, check).await?.is_some();
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// That of `check`, and as for [`Workflow::wait`].
    pub async fn wait_until<T: Serialize + DeserializeOwned, E: Into<HandlerError>>(
        &self,
        name: &str,
        wait: impl IntoWait,
        check: impl Future<Output = Result<Option<T>, E>>,
    ) -> Result<Option<T>, JobError> {
        Ok(self.await_condition(name, wait.into_wait(), OnChange::Refuse, check.err_into()).await?)
    }

    pub(super) async fn await_condition<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        wait: Wait,
        on_change: OnChange,
        check: impl Future<Output = Result<Option<T>, HandlerError>>,
    ) -> Result<Option<T>, HandlerError> {
        // A stored null means the timeout, so a value such as `()` is stored as true.
        let written = async {
            let Some(found) = check.await? else { return Ok(None) };
            let json = self.write(name, &found, on_change)?;
            if json.get() != "null" {
                return Ok(Some(json));
            }

            if on_change == OnChange::Refuse && serde_json::from_str::<T>("true").is_ok() {
                let problem = "its check has found a null, which would come back as true";
                return Err(HandlerError::permanent(format!("step `{name}`: {problem}")));
            }
            Ok(Some(RawValue::TRUE.to_owned()))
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
    ) -> Result<(), JobError> {
        let json = exact_json(progress).map_err(HandlerError::from)?;
        self.calls.ask(Request::Progress(json)).await.map_err(HandlerError::from)?;
        Ok(())
    }

    /// Writes the result of a step as JSON.
    pub(super) fn write<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        result: &T,
        on_change: OnChange,
    ) -> Result<Box<RawValue>, HandlerError> {
        let refusal = |problem| HandlerError::permanent(format!("step `{name}`: {problem}"));
        let json = exact_json(result);
        let json = json.map_err(|error| refusal(format!("its result is not JSON: {error}")))?;

        let Err(problem) = check_round_trip(result, &json) else { return Ok(json) };
        if on_change == OnChange::Refuse {
            return Err(refusal(format!("its result {problem}")));
        }
        if let Some(warning) = warning_of_changed_result(self.checkpoints(), name, &problem) {
            tracing::warn!("{warning}");
        }
        Ok(json)
    }

    pub(super) fn log(&self, value: &impl Serialize) {
        if let Some(warning) = warning_of_missing_log(self.checkpoints()) {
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

impl fmt::Debug for Workflow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Workflow").finish_non_exhaustive()
    }
}

/// An async closure that takes a transaction `X`, and that is `Send`, like its future.
///
/// From `AsyncFnOnce` alone, the compiler cannot prove that a handler which awaits the closure is
/// `Send`. `Implied` limits `'a` to the time for which `X` lives.
pub trait SendWork<'a, X, Output, Implied = &'a X>: Send {
    /// Calls the closure.
    fn begin(self, transaction: &'a mut X) -> impl Future<Output = Output> + Send;
}

impl<'a, X, F, Fut, Output> SendWork<'a, X, Output> for F
where
    F: FnOnce(&'a mut X) -> Fut + Send,
    Fut: Future<Output = Output> + Send,
{
    fn begin(self, transaction: &'a mut X) -> impl Future<Output = Output> + Send {
        self(transaction)
    }
}

/// What happens to a result that would not come back from its JSON as it is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnChange {
    Refuse,
    Warn,
}

/// Makes an error of the stored failure of a step that now has no attempts of its own.
pub(super) fn flatten<T>(
    ended: Result<Result<T, StepFailed>, HandlerError>,
) -> Result<T, HandlerError> {
    Ok(ended??)
}

pub(super) fn read<T: DeserializeOwned>(name: &str, stored: &RawValue) -> Result<T, HandlerError> {
    serde_json::from_str(stored.get()).map_err(|error| {
        StepHalt::retry(name, format_args!("cannot read its stored result: {error}")).into()
    })
}

pub(super) fn read_result<T: DeserializeOwned>(
    name: &str,
    result: StepResult,
) -> Result<Result<T, StepFailed>, HandlerError> {
    match result {
        Ok(stored) => read(name, &stored).map(Ok),
        Err(failure) => Ok(Err(failure)),
    }
}
