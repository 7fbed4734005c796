//! The steps that suspend their job: sleeps, and waits for events, conditions and children.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde_json::value::RawValue;

use super::{Checkpoints, StepHalt, Suspension};
use crate::model::children::{ChildCounts, NewChildren};
use crate::model::wait::Wait;
use crate::store::Waited;

/// What ends a wait without the handler's help.
pub(in super::super) enum Awaited {
    /// An event or a deadline.
    Event(Wait),
    Children(NewChildren),
}

/// Marks a sleep or wait as open, until this is dropped.
pub(super) struct OpenWait<'a>(&'a AtomicBool);

impl Drop for OpenWait<'_> {
    fn drop(&mut self) {
        self.0.store(false, Ordering::Release);
    }
}

impl Checkpoints {
    /// Returns the result of a sleep or wait if it is over, and otherwise suspends the job.
    pub(in super::super) async fn wait(
        &self,
        name: &str,
        awaited: Awaited,
    ) -> Result<Box<RawValue>, StepHalt> {
        let _open = self.open_wait(name)?;
        if let Some(stored) = self.begin(name).await? {
            return Ok(stored.result?);
        }

        match self.begin_wait(name, awaited).await? {
            Waited::Over(result) => Ok(result),
            Waited::Lasts(delay) => Err(self.suspend(delay)),
        }
    }

    /// Begins or continues a sleep or wait that has no stored result.
    pub(super) async fn begin_wait(
        &self,
        name: &str,
        awaited: Awaited,
    ) -> Result<Waited, StepHalt> {
        self.refuse_in_transaction(name)?;
        let lease = self.lease()?;

        let mut steps = self.steps.lock().await;
        let waited = match &awaited {
            Awaited::Event(wait) => self.store.begin_wait(lease, name, wait, false).await,
            Awaited::Children(children) => self.store.await_children(lease, name, children).await,
        };
        let waited = waited.map_err(|error| StepHalt::of(name, &error))?;

        if let Waited::Over(result) = &waited {
            self.finish(name, &mut steps);
            let has_failures = matches!(awaited, Awaited::Children(_))
                && serde_json::from_str(result.get()).is_ok_and(|all: ChildCounts| all.failed > 0);
            steps.unhandled.extend(has_failures.then(|| name.to_owned()));
        }
        Ok(waited)
    }

    /// Opens the wait of a step that has begun, for a condition. The handler must check that only
    /// afterwards, or it could miss a change.
    pub(in super::super) async fn begin_condition(
        &self,
        name: &str,
        wait: &Wait,
    ) -> Result<(), StepHalt> {
        self.refuse_in_transaction(name)?;
        if wait.since.is_some() || wait.filter.is_some() {
            let problem = "a condition takes no `since` or `filter`, because its check decides";
            return Err(StepHalt::retry(name, problem));
        }

        let _one_statement = self.steps.lock().await;
        let waited = self.store.begin_wait(self.lease()?, name, wait, true).await;
        if let Waited::Lasts(remaining) = waited.map_err(|error| StepHalt::of(name, &error))? {
            self.open.set_deadline(name, remaining);
        }
        Ok(())
    }

    /// Suspends the job because a condition does not hold, unless its deadline had passed before
    /// the check. The caller then saves null as its result.
    pub(in super::super) fn await_change(&self, name: &str) -> Result<(), StepHalt> {
        let step = self.open.get(name).ok_or_else(|| StepHalt::not_running(name))?;
        match step.waits_for {
            None => Err(StepHalt::retry(name, "is not a condition")),
            Some(Duration::ZERO) => Ok(()),
            Some(remaining) => Err(self.suspend(remaining.saturating_sub(step.began.elapsed()))),
        }
    }

    /// Returns a JSON array with the results of some children of a finished step.
    pub(in super::super) async fn results(
        &self,
        name: &str,
        from: usize,
    ) -> Result<Box<RawValue>, StepHalt> {
        let _one_statement = self.steps.lock().await;
        let results = self.store.children_results(self.lease()?, name, from).await;
        results.map_err(|error| StepHalt::of(name, &error))
    }

    pub(in super::super) fn suspend(&self, delay: Duration) -> StepHalt {
        // Checked first, because a suspended job is snoozed whatever its handler returns, which
        // would hide the error about a second wait.
        if let Err(mistake) = self.refuse_second_wait() {
            return mistake;
        }
        self.suspension.get_or_init(|| Suspension::Until(Instant::now() + delay));
        StepHalt::Suspended
    }

    /// Admits one sleep or wait at a time. With two, the first would suspend the job, which would
    /// then miss the end of the second.
    pub(super) fn open_wait(&self, name: &str) -> Result<OpenWait<'_>, StepHalt> {
        if self.has_open_wait.swap(true, Ordering::AcqRel) {
            self.second_wait.get_or_init(|| name.to_owned());
        }
        let open = OpenWait(&self.has_open_wait);
        self.refuse_second_wait().map(|()| open)
    }

    fn refuse_second_wait(&self) -> Result<(), StepHalt> {
        let problem = "another sleep or wait is still open; await one before the next begins";
        self.second_wait.get().map_or(Ok(()), |name| Err(StepHalt::retry(name, problem)))
    }

    fn refuse_in_transaction(&self, name: &str) -> Result<(), StepHalt> {
        let problem = "a handler in a transaction cannot sleep or wait; use a plain handler";
        if self.is_in_transaction { Err(StepHalt::retry(name, problem)) } else { Ok(()) }
    }
}
