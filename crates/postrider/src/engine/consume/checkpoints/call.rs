//! One step, sleep or wait of a Rust handler, which takes turns with those beside it. The package
//! of a piped worker does the same in its own language.

use std::collections::HashMap;
use std::future::Future;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde_json::value::RawValue;

use super::turns::Stage;
use super::{Checkpoints, StepHalt, StoredStep};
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
    fn keep_new(&self, name: String, result: Box<RawValue>) {
        self.results().insert(name, StoredStep { result, order: usize::MAX });
    }
}

/// A call of a method of `Steps`.
pub(in super::super) struct StepCall<'a> {
    checkpoints: &'a Arc<Checkpoints>,
    name: &'a str,
}

impl Checkpoints {
    pub(in super::super) fn call<'a>(self: &'a Arc<Self>, name: &'a str) -> StepCall<'a> {
        StepCall { checkpoints: self, name }
    }
}

impl StepCall<'_> {
    /// Returns a step's stored result, or `None` once its work may begin.
    pub(in super::super) async fn begin(&self) -> Result<Option<StoredStep>, StepHalt> {
        self.ask(Stage::Starting).await
    }

    /// Awaits the work of a step. No sleep or wait begins meanwhile.
    pub(in super::super) async fn work<F: Future>(&self, work: Pin<&mut F>) -> F::Output {
        let turn = self.checkpoints.turns.enter(Stage::Working);
        turn.during(pin!(IN_STEP.scope((), work))).await
    }

    /// Stores the result of a step, and returns after the steps that were stored before it.
    pub(in super::super) async fn save(&self, result: &RawValue) -> Result<(), StepHalt> {
        let turn = self.checkpoints.turns.enter(Stage::Saving);
        let result = result.to_owned();
        let saving = self.run(|steps, name| async move {
            steps.save(&name, &result).await?;
            steps.unreturned.keep_new(name, result);
            Ok(())
        });
        turn.during(pin!(saving)).await?;

        turn.until_first().await;
        self.take_result().map(drop)
    }

    /// Returns the result of a sleep or wait if it is over, and otherwise suspends the job.
    pub(in super::super) async fn wait(&self, wait: Wait) -> Result<Box<RawValue>, StepHalt> {
        // A wait inside a step must not wait for all steps to finish, which includes its own.
        let is_in_step = IN_STEP.try_with(|()| ()).is_ok();
        let stage = if is_in_step { Stage::Starting } else { Stage::Waiting };
        let _open = self.checkpoints.open_wait(self.name)?;
        if let Some(stored) = self.ask(stage).await? {
            return Ok(stored.result);
        }

        let waiting = self.run(|steps, name| async move {
            let waited = steps.begin_wait(&name, wait).await?;
            if let Waited::Over(result) = &waited {
                steps.unreturned.keep_new(name, result.clone());
            }
            Ok(waited)
        });
        match waiting.await? {
            // This also ends a wait that an older program began inside a step.
            Waited::Over(_) => self.take_result().map(|stored| stored.result),
            Waited::Lasts(_) if is_in_step => {
                let problem = "is inside a step, whose work would run again after it; move it out";
                Err(StepHalt::retry(self.name, problem))
            }
            lasting @ Waited::Lasts(_) => self.checkpoints.result_of(lasting),
        }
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
            None if self.checkpoints.suspension().is_some() => Err(StepHalt::Suspended),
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
