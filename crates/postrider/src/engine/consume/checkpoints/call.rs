//! One step, sleep or wait of a Rust handler, which takes turns with those beside it. The package
//! of a piped worker does the same in its own language.

use std::collections::HashMap;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};

use postrider_core::HandlerError;
use serde_json::value::RawValue;

use super::turns::Stage;
use super::{Awaited, Checkpoints, StepError, StepHalt, StoredStep};
use crate::model::step_failure::{StepOptions, StepResult};
use crate::model::wait::Wait;
use crate::store::Waited;

tokio::task_local! {
    /// Is set while the work of a step is polled.
    static IN_STEP: ();
}

/// The stored results that have not reached the handler yet, by name. A call that is dropped on the
/// way, as by a timeout, leaves its result here for the next call with that name.
#[derive(Default)]
pub(super) struct Unreturned(Mutex<HashMap<String, StoredStep>>);

impl Unreturned {
    fn results(&self) -> MutexGuard<'_, HashMap<String, StoredStep>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Keeps a result of this run, which comes after those of earlier runs.
    fn keep_new(&self, name: String, result: StepResult) {
        self.results().insert(name, StoredStep { result, order: usize::MAX });
    }
}

/// A call of a method of `Steps`.
pub(in super::super) struct StepCall<'a> {
    checkpoints: &'a Arc<Checkpoints>,
    name: &'a str,
}

/// Stops a step's timer when its work ends or is dropped, and notices its panic.
struct RunningWork<'a> {
    call: &'a StepCall<'a>,
    /// Stays true if a poll panics.
    is_polled: bool,
}

impl RunningWork<'_> {
    fn poll<F: Future>(&mut self, work: Pin<&mut F>, context: &mut Context<'_>) -> Poll<F::Output> {
        self.is_polled = true;
        let polled = work.poll(context);
        self.is_polled = false;
        polled
    }
}

impl Drop for RunningWork<'_> {
    fn drop(&mut self) {
        let open = &self.call.checkpoints.open;
        open.stop_timer(self.call.name);
        if self.is_polled {
            open.note_panic(self.call.name);
        }
    }
}

impl Checkpoints {
    pub(in super::super) fn call<'a>(self: &'a Arc<Self>, name: &'a str) -> StepCall<'a> {
        StepCall { checkpoints: self, name }
    }
}

impl StepCall<'_> {
    /// Returns a step's stored result, or `None` once its work may begin.
    pub(in super::super) async fn begin(
        &self,
        options: Option<StepOptions>,
    ) -> Result<Option<StepResult>, StepHalt> {
        let stored = self.ask(Stage::Starting).await?;
        if let (None, Some(options)) = (&stored, options) {
            self.checkpoints.set_options(self.name, options)?;
        }
        Ok(stored.map(|stored| stored.result))
    }

    /// Awaits the work of a step. No sleep or wait begins meanwhile.
    pub(in super::super) async fn work<F: Future>(&self, mut work: Pin<&mut F>) -> F::Output {
        let mut running = RunningWork { call: self, is_polled: false };
        let work = poll_fn(|context| running.poll(work.as_mut(), context));

        let turn = self.checkpoints.turns.enter(Stage::Working);
        turn.during(pin!(IN_STEP.scope((), work))).await
    }

    /// Takes the error of a step's work. A step with attempts of its own counts it, and returns its
    /// stored failure after the last. Any other step passes it on.
    pub(in super::super) async fn fail(
        &self,
        error: HandlerError,
    ) -> Result<StepResult, HandlerError> {
        let open = &self.checkpoints.open;
        // The step only contains one that has suspended the job.
        if StepHalt::is_suspension(&error) {
            return Err(error);
        }
        if open.get(self.name).is_none_or(|step| step.max_attempts.is_none()) {
            open.fail(self.name);
            return Err(error);
        }

        let is_permanent = error.is_permanent();
        let failure = StepError { error: error.to_string(), is_permanent, delay: None };
        let failing = self.run(|steps, name| async move {
            let failed = steps.fail(&name, failure).await?;
            steps.unreturned.keep_new(name, Err(failed));
            Ok(())
        });
        Ok(self.store_in_turn(failing).await?)
    }

    /// Stores the result of a step, and returns it.
    pub(in super::super) async fn save(
        &self,
        result: Box<RawValue>,
    ) -> Result<StepResult, StepHalt> {
        let saving = self.run(|steps, name| async move {
            steps.save(&name, &result).await?;
            steps.unreturned.keep_new(name, Ok(result));
            Ok(())
        });
        self.store_in_turn(saving).await
    }

    /// Returns the result that `storing` stores, after the steps that were stored before it.
    async fn store_in_turn(
        &self,
        storing: impl Future<Output = Result<(), StepHalt>>,
    ) -> Result<StepResult, StepHalt> {
        let turn = self.checkpoints.turns.enter(Stage::Saving);
        turn.during(pin!(storing)).await?;

        turn.until_first().await;
        Ok(self.take_result()?.result)
    }

    /// Returns the result of a sleep or wait if it is over, and otherwise suspends the job.
    pub(in super::super) async fn wait(&self, awaited: Awaited) -> Result<Box<RawValue>, StepHalt> {
        // Only a sleep or a wait for an event can be inside a step, where an older program may have
        // begun it. It must not wait for all steps to finish, which includes its own.
        let stage = match (self.refuse_in_step(), &awaited) {
            (Ok(()), _) => Stage::Waiting,
            (Err(_), Awaited::Event(_)) => Stage::Starting,
            (Err(mistake), Awaited::Children(_)) => return Err(mistake),
        };
        let _open = self.checkpoints.open_wait(self.name)?;
        if let Some(stored) = self.ask(stage).await? {
            return Ok(stored.result?);
        }

        let waiting = self.run(|steps, name| async move {
            let waited = steps.begin_wait(&name, awaited).await?;
            if let Waited::Over(result) = &waited {
                steps.unreturned.keep_new(name, Ok(result.clone()));
            }
            Ok(waited)
        });
        match waiting.await? {
            Waited::Over(_) => Ok(self.take_result()?.result?),
            Waited::Lasts(delay) => {
                self.refuse_in_step()?;
                Err(self.checkpoints.suspend(delay))
            }
        }
    }

    /// Returns what `check` has found, or null after the deadline. Otherwise suspends the job.
    pub(in super::super) async fn wait_until(
        &self,
        wait: Wait,
        check: impl Future<Output = Result<Option<Box<RawValue>>, HandlerError>>,
    ) -> Result<StepResult, HandlerError> {
        self.refuse_in_step()?;
        let _open = self.checkpoints.open_wait(self.name)?;
        if let Some(stored) = self.ask(Stage::Waiting).await? {
            return Ok(stored.result);
        }

        self.run(|steps, name| async move { steps.begin_condition(&name, &wait).await }).await?;
        let found = self.work(pin!(check)).await?;
        if found.is_none() {
            // Steps that began during the check finish first.
            self.checkpoints.turns.enter(Stage::Waiting).until_first().await;
            self.checkpoints.await_change(self.name)?;
        }
        Ok(self.save(found.unwrap_or_default()).await?)
    }

    fn refuse_in_step(&self) -> Result<(), StepHalt> {
        let problem = "is inside a step, whose work would run again after it; move it out";
        IN_STEP.try_with(|()| Err(StepHalt::retry(self.name, problem))).unwrap_or(Ok(()))
    }

    pub(in super::super) async fn results(&self, from: usize) -> Result<Box<RawValue>, StepHalt> {
        self.run(|steps, name| async move { steps.results(&name, from).await }).await
    }

    pub(in super::super) async fn report_progress(
        &self,
        text: Box<RawValue>,
    ) -> Result<(), StepHalt> {
        self.run(|steps, _| async move { steps.report_progress(&text).await }).await
    }

    /// Looks for a stored result, and waits for the turn of that result or else of `stage`.
    async fn ask(&self, stage: Stage) -> Result<Option<StoredStep>, StepHalt> {
        let turns = &self.checkpoints.turns;
        let asking = self.run(|steps, name| async move {
            let is_known = steps.unreturned.results().contains_key(&name);
            if !is_known && let Some(stored) = steps.begin(&name).await? {
                steps.unreturned.results().insert(name.clone(), stored);
            }
            Ok(steps.unreturned.results().get(&name).map(|stored| stored.order))
        });
        let order = turns.enter(Stage::Asking).during(pin!(asking)).await?;

        turns.enter(order.map_or(stage, Stage::Stored)).until_first().await;
        match order {
            Some(_) => self.take_result().map(Some),
            None if self.checkpoints.is_suspended() => Err(StepHalt::Suspended),
            None => Ok(None),
        }
    }

    /// Hands over the stored result, which uses up the name.
    fn take_result(&self) -> Result<StoredStep, StepHalt> {
        let stored = self.checkpoints.unreturned.results().remove(self.name);
        stored.ok_or_else(|| StepHalt::reused(self.name))
    }

    /// Runs a statement in a task of its own.
    async fn run<T, F>(
        &self,
        statement: impl FnOnce(Arc<Checkpoints>, String) -> F,
    ) -> Result<T, StepHalt>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, StepHalt>> + Send + 'static,
    {
        let statement = Box::pin(statement(Arc::clone(self.checkpoints), self.name.to_owned()));
        let ended = self.checkpoints.turns.spawn(statement).await;
        ended.unwrap_or_else(|error| Err(StepHalt::retry(self.name, error)))
    }
}
