//! One step, sleep or wait of a Rust handler, which takes turns with those beside it. The package
//! of a piped worker does the same in its own language.

use std::future::Future;
use std::pin::{Pin, pin};
use std::sync::Arc;

use serde_json::value::RawValue;

use super::turns::Stage;
use super::{Checkpoints, Halt, Stored};
use crate::model::wait::Wait;

tokio::task_local! {
    /// Is set while the work of a step is polled.
    static IN_STEP: ();
}

/// A call of a method of `Steps`.
pub(in super::super) struct Call<'a> {
    checkpoints: &'a Arc<Checkpoints>,
    name: &'a str,
}

impl Checkpoints {
    pub(in super::super) fn call<'a>(self: &'a Arc<Self>, name: &'a str) -> Call<'a> {
        Call { checkpoints: self, name }
    }
}

impl Call<'_> {
    /// Returns a step's stored result, or `None` once its work may begin.
    pub(in super::super) async fn begin(&self) -> Result<Option<Stored>, Halt> {
        self.ask(Stage::Starting).await
    }

    /// Awaits the work of a step. No sleep or wait begins meanwhile.
    pub(in super::super) async fn work<F: Future>(&self, work: Pin<&mut F>) -> F::Output {
        let turn = self.checkpoints.turns.enter(Stage::Working);
        turn.during(pin!(IN_STEP.scope((), work))).await
    }

    /// Stores the result of a step, and returns after the steps that were stored before it.
    pub(in super::super) async fn save(&self, result: &RawValue) -> Result<(), Halt> {
        let (turn, result) = (self.checkpoints.turns.enter(Stage::Saving), result.to_owned());
        let saving = self.run(|steps, name| async move { steps.save(&name, &result).await });
        turn.during(pin!(saving)).await?;

        turn.until_first().await;
        Ok(())
    }

    /// Returns the result of a sleep or wait if it is over, and otherwise suspends the job.
    pub(in super::super) async fn wait(&self, wait: Wait) -> Result<Box<RawValue>, Halt> {
        if IN_STEP.try_with(|()| ()).is_ok() {
            let problem = "is inside a step, whose work would run again after it; move it out";
            return Err(Halt::retry(self.name, problem));
        }

        let _open = self.checkpoints.open_wait(self.name)?;
        if let Some(stored) = self.ask(Stage::Waiting).await? {
            return Ok(stored.result);
        }

        let waiting = self.run(|steps, name| async move { steps.begin_wait(&name, wait).await });
        self.checkpoints.result_of(waiting.await?)
    }

    pub(in super::super) async fn report_progress(&self, text: Box<RawValue>) -> Result<(), Halt> {
        self.run(|steps, _| async move { steps.report_progress(&text).await }).await
    }

    /// Looks for a stored result, and waits for the turn of that result or else of `stage`.
    async fn ask(&self, stage: Stage) -> Result<Option<Stored>, Halt> {
        let turns = &self.checkpoints.turns;
        let asking = self.run(|steps, name| async move { steps.begin(&name).await });
        let stored = turns.enter(Stage::Asking).during(pin!(asking)).await?;

        let stage = stored.as_ref().map_or(stage, |stored| Stage::Stored(stored.order));
        turns.enter(stage).until_first().await;
        Ok(stored)
    }

    /// Runs a statement in a task of its own.
    async fn run<T, F>(
        &self,
        statement: impl FnOnce(Arc<Checkpoints>, String) -> F,
    ) -> Result<T, Halt>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Halt>> + Send + 'static,
    {
        let statement = Box::pin(statement(Arc::clone(self.checkpoints), self.name.to_owned()));
        let ended = self.checkpoints.turns.spawn(statement).await;
        ended.unwrap_or_else(|error| Err(Halt::retry(self.name, error)))
    }
}
