//! What the judge does about the [record](super::super::record): it applies the renames and drops
//! of the code, checks the commits of steps, and acts on a difference.

use std::time::Duration;

use super::super::halt::about;
use super::super::rules::is_name;
use super::super::{StepChange, StepHalt};
use super::{Caller, Judge};
use crate::model::children::NewChildren;
use crate::model::difference::{Difference, DifferenceKind};
use crate::{Error, ErrorKind};

/// How often, and at which intervals, a completion looks whether an open transaction has committed.
const COMMIT_LOOKS: u32 = 40;
const COMMIT_LOOK_EVERY: Duration = Duration::from_millis(50);
/// The most renames and drops of a run.
const CHANGES_MAX: usize = 10_000;

impl<C: Caller> Judge<'_, C> {
    /// Applies what the code says about a step, as soon as the steps are loaded.
    pub(super) fn change_step(&mut self, change: StepChange) {
        match change {
            _ if self.steps_at_most.is_none() => {
                self.early_changes
                    .extend((self.early_changes.len() < CHANGES_MAX).then_some(change));
            }
            // Names without a limit could fill the memory.
            _ if self.calls.former_names.len() + self.calls.dropped_names.len() > CHANGES_MAX => {}
            StepChange::Drop { name } => {
                if let Some(trial) = &self.run.trial {
                    trial.note_drop(self.calls.record.stored_name(&name));
                }
                self.calls.drop_step(&name);
            }
            StepChange::Rename { former, name } if is_name(&name) && former != name => {
                self.calls.rename(&former, &name);
            }
            StepChange::Rename { .. } => {}
        }
    }

    pub(super) async fn compare_children(
        &mut self,
        name: &str,
        asked: &NewChildren,
    ) -> Result<(), StepHalt> {
        if !self.calls.record.has_started_others(name, asked) {
            return Ok(());
        }

        let kind_names = self.run.store.former_names().await;
        let kind_names = kind_names.map_err(|error| StepHalt::of(name, &error))?;
        match self.calls.record.match_children(name, asked, &kind_names) {
            Some(difference) => self.differ(difference).await,
            None => Ok(()),
        }
    }

    /// Acts on the steps that an idle handler has not asked for.
    pub(super) async fn give_up_catching_up(&mut self) {
        let open = &self.calls.open;
        let blocked = open.iter().find(|call| self.calls.is_blocked(call));
        let next = blocked.or_else(|| open.iter().find(|call| call.is_waiting()));

        if let Some(difference) = self.calls.record.skipped(next.map(|call| call.name.as_str())) {
            // The open calls learn of a suspension in the next turn.
            drop(self.differ(difference).await);
        }
    }

    /// Holds the job, or without `strict` warns and goes on.
    async fn differ(&mut self, difference: Difference) -> Result<(), StepHalt> {
        if !self.calls.record.blocks {
            self.warn_of(difference, "With `strict`, the job would have been held");
            return Ok(());
        }

        if !self.calls.record.is_held && !self.run.is_rehearsal {
            let id = self.run.lease()?.job_id;
            let words = format!("is held, because {}", difference.describe());
            self.caller
                .warn(&self.run.about_job(&format!("{words}; see: postrider jobs show {id}")));
        }
        self.run.hold(difference).await;
        Err(StepHalt::Suspended)
    }

    /// Leaves a trace on a job that goes on with a lower workflow version than has run it.
    pub(super) fn note_rollback(&mut self) {
        if let Some(difference) = self.run.lower_version().filter(|_| !self.run.is_rehearsal) {
            self.warn_of(difference, "`continue_after_rollback` allows that");
        }
    }

    fn warn_of(&mut self, difference: Difference, advice: &str) {
        if let Some(warning) = self.calls.record.accept(difference) {
            let words = format!("differs from its record: {}. {advice}", warning.describe());
            self.caller.warn(&self.run.about_job(&words));
        }
    }

    /// Brings the stored record up to date before a call's work begins.
    pub(super) async fn note_work(&mut self, name: &str) -> Result<(), StepHalt> {
        let call = self.calls.get(name).ok_or_else(|| StepHalt::not_running(name))?;

        // A worker without probes does not say where a call is.
        let mut running = self.calls.open.iter().filter(|other| self.calls.is_working(other));
        let guessed = running.next_back().filter(|_| self.turns.needs_no_probes());
        let outer = call.step.clone().or_else(|| guessed.map(|step| step.name.clone()));

        let is_resumed = self.calls.resumed.contains_key(name);
        let record = &mut self.calls.record;
        record.note_work(name, outer.as_deref(), is_resumed);

        // A race looks at its waits early, and the run may yet be held.
        if is_resumed && !record.has_caught_up() && !record.has_renamed() {
            return Ok(());
        }
        self.keep_record().await.map_err(|error| StepHalt::of(name, &error))
    }

    pub(super) async fn keep_record(&mut self) -> Result<(), Error> {
        let (Some((outline, changes)), Some(lease)) = (self.calls.record.news(), self.run.lease)
        else {
            return Ok(());
        };

        if !self.run.is_rehearsal {
            self.run.store.keep_record(lease, self.run.version, outline, changes).await?;
            self.calls.record.note_stored();
        }
        Ok(())
    }

    /// Checks the steps that were saved in the handler's transactions, before `next` begins.
    pub(super) async fn check_commits(&mut self, next: &str) -> Result<(), StepHalt> {
        let may_commit = self.look_for_commits().await.map_err(|why| StepHalt::of(next, &why))?;

        // A handler that begins such a step again is repeating its transaction.
        let saved = &mut self.calls.record.saved;
        let before = saved.len();
        saved.retain(|name| name != next);
        if may_commit || saved.len() < before {
            return Ok(());
        }
        self.refuse_uncommitted(Some(next))
    }

    /// Forgets the saved steps that are committed. Returns whether the others may still be.
    async fn look_for_commits(&mut self) -> Result<bool, Error> {
        let record = &mut self.calls.record;
        let Some(lease) = self.run.lease.filter(|_| !record.saved.is_empty()) else {
            return Ok(false);
        };

        let found = self.run.store.uncommitted_steps(lease, &record.saved).await?;
        self.cancellation.note(found.is_job_cancelled);
        found.missing.iter().for_each(|name| record.allow_repetition(name));
        record.saved = found.missing;
        Ok(found.may_commit)
    }

    fn refuse_uncommitted(&mut self, next: Option<&str>) -> Result<(), StepHalt> {
        let missing = std::mem::take(&mut self.calls.record.saved);
        // A worker without probes calls a step saved when it abandons that, too.
        let Some(first) = missing.first().filter(|_| !self.turns.needs_no_probes()) else {
            return Ok(());
        };

        if self.run.stops_at_difference {
            let problem = "has returned, but its transaction was not committed; commit right after \
                           it, or drop the step if the rollback is intended";
            return self.obey(Err(StepHalt::Mistake(about(first, problem))));
        }

        let found = self.calls.record.difference(DifferenceKind::UncommittedSteps, missing);
        let found = Difference { instead: next.map(str::to_owned), ..found };
        self.warn_of(found, "With `strict`, this fails the attempt");
        Ok(())
    }

    /// Checks a run that is about to complete its job, perhaps in a transaction of the handler.
    pub(super) async fn check_completion(&mut self, in_transaction: bool) -> Result<(), StepHalt> {
        if let Some(halt) = self.run.halt() {
            return Err(halt);
        } else if self.run.lease.is_none() || self.is_completing && !in_transaction {
            return Ok(());
        }

        let checked = match self.read_for_completion(in_transaction).await {
            Ok(()) => self.judge_completion(in_transaction).await,
            // The handler has completed the job by itself, or its end does not count anyway.
            Err(error) if error.kind() == ErrorKind::Stale || !self.calls.record.blocks => Ok(()),
            Err(error) => {
                let words = format!("the job's steps could not be checked: {}", error.chain());
                self.obey(Err(StepHalt::Mistake(words)))
            }
        };
        self.is_completing = in_transaction && checked.is_ok();
        checked
    }

    async fn read_for_completion(&mut self, in_transaction: bool) -> Result<(), Error> {
        self.load().await?;

        for _ in 0..COMMIT_LOOKS {
            if !self.look_for_commits().await? {
                break;
            } else if in_transaction {
                // They may commit together with the job.
                self.calls.record.saved.clear();
                break;
            }
            tokio::time::sleep(COMMIT_LOOK_EVERY).await;
        }
        Ok(())
    }

    async fn judge_completion(&mut self, in_transaction: bool) -> Result<(), StepHalt> {
        self.refuse_uncommitted(None)?;
        if let Some(difference) = self.calls.record.skipped(None) {
            self.differ(difference).await?;
        }

        if self.run.is_rehearsal && in_transaction {
            self.suspend(None);
            return Err(StepHalt::Suspended);
        }
        if self.calls.record.has_last_words() {
            // The job is done all the same, and the log has the warnings.
            drop(self.keep_record().await);
        }
        Ok(())
    }
}
