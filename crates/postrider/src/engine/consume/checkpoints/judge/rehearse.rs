//! What the judge does in a rehearsal, instead of any work.

use std::time::{Duration, Instant};

use serde_json::json;
use serde_json::value::{RawValue, to_raw_value};

use super::super::calls::{Call, Review, Stage};
use super::super::trial::{Purpose, WaitEnd};
use super::super::{StepHalt, Suspension, Work};
use super::{Caller, Judge};
use crate::model::wait::Awaited;

/// How long a wait lasts in a rehearsal: longer than any run.
const REHEARSED_WAIT: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// The most results of children in one reply.
const PAGE_MAX: usize = 1_000;

impl<C: Caller> Judge<'_, C> {
    /// Ends a rehearsal where real work would begin.
    pub(super) fn rehearse(&self, call: &Call, work: &Work) -> Option<Result<Stage, StepHalt>> {
        if !self.run.is_rehearsal || matches!(work, Work::Race(_) | Work::ChildrenInParts) {
            return None;
        }

        // The other branches of a race have yet to show what they wait for.
        if self.calls.resumed.contains_key(&call.name) && self.calls.is_racing(call) {
            let until = Instant::now() + REHEARSED_WAIT;
            return Some(Ok(Stage::Lasting { until, review: Review::Never }));
        }

        if self.calls.record.has_caught_up() {
            self.suspend(None);
        } else {
            self.run.suspension.get_or_init(|| Suspension::Unrehearsable(call.name.clone()));
        }
        Some(Err(StepHalt::Suspended))
    }

    /// Compares a call with the wait that its job has stored. In a run past the waits, it gives
    /// that wait a made-up result, and ends the run as soon as it has caught up.
    pub(super) async fn try_call(&mut self, name: &str, work: &Work) -> Result<(), StepHalt> {
        let Some(trial) = &self.run.trial else { return Ok(()) };
        let stored_name = self.calls.record.stored_name(name).to_owned();
        if !self.calls.results.contains_key(name) {
            trial.note_call(name, &stored_name, awaited_by(work));
        }

        let Purpose::RunPast(end) = trial.purpose else { return Ok(()) };
        self.calls.record.pass(name);
        if self.calls.record.has_caught_up() {
            self.suspend(None);
            return Err(StepHalt::Suspended);
        }

        if trial.wait(&stored_name).is_some() && !self.calls.results.contains_key(name) {
            let result = self.made_up_result(name, &stored_name, work, end).await?;
            self.calls.keep(name, Ok(result), false, None);
        }
        Ok(())
    }

    async fn made_up_result(
        &self,
        name: &str,
        stored_name: &str,
        work: &Work,
        end: WaitEnd,
    ) -> Result<Box<RawValue>, StepHalt> {
        let result = match (work, end) {
            (Work::Children(_) | Work::ChildrenInParts, _) => {
                json!({ "total": self.calls.record.children_started_by(name), "failed": 0 })
            }
            (Work::Wait(wait), WaitEnd::AsHoped) if !wait.is_sleep() => {
                let event = self.run.store.made_up_event(self.run.lease()?.job_id, stored_name);
                return event.await.map_err(|error| StepHalt::of(name, &error));
            }
            (Work::Condition(_), WaitEnd::AsHoped) => json!(true),
            _ => json!(null),
        };
        Ok(to_raw_value(&result).unwrap_or_default())
    }

    /// Returns a page of results for children that a run past the waits takes for completed.
    pub(super) fn made_up_outputs(&self, name: &str, from: usize) -> Option<Box<RawValue>> {
        self.run.trial.as_ref()?.wait(self.calls.record.stored_name(name))?;

        let count = self.calls.record.children_started_by(name).saturating_sub(from);
        to_raw_value(&vec![json!({ "job_id": 0, "output": null }); count.min(PAGE_MAX)]).ok()
    }
}

fn awaited_by(work: &Work) -> Option<Awaited> {
    match work {
        Work::Step(_) | Work::Race(_) => None,
        Work::Wait(wait) => Some(wait.awaited(false)),
        Work::Condition(wait) => Some(wait.awaited(true)),
        Work::Children(_) | Work::ChildrenInParts => Some(Awaited::Children),
    }
}
