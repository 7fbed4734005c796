//! The rules for a handler's steps, with the words of each refusal. They apply to all languages,
//! whose libraries only pass on the verdict.

use std::collections::{BTreeSet, HashSet};
use std::sync::{Mutex, PoisonError};

use super::calls::{Call, Calls, Kind, Stage};
use super::halt::{NAME_BYTES_MAX, about};
use super::races::RaceResult;
use super::{Checkpoints, Host, StepHalt, Work};
use crate::model::difference::Difference;

const OPEN_CALLS_MAX: usize = 2_000;
const BRANCHES_MAX: usize = 100;
/// Names can make any number of places to warn of.
const WARNINGS_MAX: usize = 1_000;

/// What the rules allow. It comes with a warning if only programs without `strict` may do it.
pub(super) type Verdict = Result<Option<String>, StepHalt>;

pub(super) struct Rules<'a> {
    pub(super) run: &'a Checkpoints,
    pub(super) calls: &'a Calls,
}

impl Rules<'_> {
    /// Judges a new call.
    pub(super) fn admit(&self, call: &Call, work: &Work) -> Verdict {
        let name = &call.name;
        if let Some(halt) = self.run.halt().or_else(|| self.is_lost(call)) {
            return Err(halt);
        }
        let late = self.check_handler_runs(call)?;

        self.check_name(name)?;
        self.check_name_is_current(call)?;
        if self.calls.open.len() >= OPEN_CALLS_MAX {
            let problem = format!("{OPEN_CALLS_MAX} steps are open; use `map` for so many");
            return Err(StepHalt::retry(name, problem));
        }

        if let Work::Race(branches) = work {
            self.check_branches(name, branches)?;
        }
        if !self.calls.results.contains_key(name) {
            self.check_new_work(name, work)?;
        }
        Ok(self.check_nesting(call)?.or(late))
    }

    /// Returns why a call that waits in the engine cannot go on.
    pub(super) fn halt_of(&self, call: &Call) -> Option<StepHalt> {
        match call.stage {
            Stage::Running { .. } => None,
            Stage::Racing if call.ticket.is_none() => None,
            // A step in a transaction must return, so that the handler commits it.
            Stage::Finished(_) if !self.calls.results.contains_key(&call.name) => None,
            Stage::Finished(_) => self.is_lost(call),
            _ => self.run.halt().or_else(|| self.is_lost(call)).or_else(|| {
                let goes_on = call.kind == Kind::Step || self.outlasts_handler(call);
                (self.calls.ending.is_some() && !goes_on).then_some(StepHalt::Closed)
            }),
        }
    }

    /// Returns why a running step's failure is none of its own, and uses no attempt.
    pub(super) fn excuse_of(&self, call: &Call) -> Option<StepHalt> {
        let mistake = self.run.mistake.get().cloned().map(StepHalt::Mistake);
        mistake.or(call.is_cut.then_some(StepHalt::Suspended)).or_else(|| self.is_lost(call))
    }

    /// Judges a step that is about to write in a transaction. One with attempts of its own is
    /// undone by a savepoint, which would also undo a step beside it.
    pub(super) fn admit_writer(&self, call: &Call, transaction: &str) -> Verdict {
        let is_around =
            |other: &Call| self.calls.steps_around(call).any(|it| it.name == other.name);
        let conflicts = |other: &&Call| {
            other.transaction() == Some(transaction)
                && other.name != call.name
                && (call.has_attempts() || other.has_attempts())
                && !is_around(other)
        };

        let Some(Call { name: other, .. }) = self.calls.open.iter().find(conflicts) else {
            return Ok(self.warning_of_rival_writer(call, transaction));
        };
        let problem = format!(
            "cannot run beside `{other}` in one transaction, because a failure would undo the \
             writes of both; give each its own connection"
        );
        Err(StepHalt::Mistake(about(&call.name, problem)))
    }

    /// Returns a warning if a step of another branch of a race is writing in the same transaction.
    fn warning_of_rival_writer(&self, call: &Call, transaction: &str) -> Option<String> {
        let is_rival_writer = |other: &&Call| {
            other.transaction() == Some(transaction) && self.calls.are_rivals(call, other)
        };
        let other = &self.calls.open.iter().find(is_rival_writer)?.name;

        let problem = format!(
            "shares a transaction with `{other}` in another branch of a race, so the winner may \
             commit half of the loser's writes; give each branch its own connection"
        );
        self.warning(&call.name, &problem)
    }

    /// Judges a failed step at which a handler has not looked before it returned.
    pub(super) fn admit_unawaited(&self, name: &str) -> Verdict {
        let problem = "has failed, but nothing awaited it";
        if self.has_lost_race(name) {
            return Ok(None);
        } else if self.run.is_strict {
            return Err(StepHalt::Mistake(about(name, problem)));
        }

        let sequel = "With `strict`, this fails the attempt, and the job is retried. Now the job \
                      completes without the step. Await the step, or set `strict` on the app";
        Ok(self.warning(name, &format!("{problem}. {sequel}")))
    }

    /// Whether nobody was to look at the end of a step, because its branch has lost a race.
    pub(super) fn has_lost_race(&self, name: &str) -> bool {
        self.calls.losers.iter().any(|loser| loser == name)
    }

    /// Whether a step of a Rust handler ends after that handler, which therefore cannot see how.
    /// A piped worker finds such steps itself.
    pub(super) fn ends_unseen(&self, name: &str) -> bool {
        let is_late = self.is_in_engine() && self.calls.ending.is_some();
        let is_running = |call: &Call| matches!(call.stage, Stage::Running { .. });
        is_late && self.calls.get(name).is_some_and(is_running) && !self.has_lost_race(name)
    }

    fn is_in_engine(&self) -> bool {
        matches!(self.run.host, Host::Engine | Host::EngineTransaction | Host::JobTransaction)
    }

    /// Returns a warning if the job ends without the steps that its handler has left running. They
    /// are waited for, except in the tasks of a Rust handler without `strict`.
    pub(super) fn abandons_steps(&self) -> Option<Option<String>> {
        let running = self.calls.open.iter().find(|call| self.calls.is_working(call))?;

        let warning = "outlasts its handler. With `strict`, the job waits for it";
        (self.is_in_engine() && !self.run.is_strict).then(|| self.warning(&running.name, warning))
    }

    fn check_handler_runs(&self, call: &Call) -> Verdict {
        match self.calls.ending.as_ref().filter(|_| !self.outlasts_handler(call)) {
            None => Ok(None),
            Some(ending) if ending.has_later_calls && !self.run.is_strict => {
                let warning = "begins after its handler has returned. With `strict`, it is refused";
                Ok(self.warning(&call.name, warning))
            }
            Some(_) => Err(StepHalt::Closed),
        }
    }

    /// After its handler, a call goes on if it is part of a running step. So does a wait that was
    /// never awaited, which is no loser of a race but a forgotten `await`.
    fn outlasts_handler(&self, call: &Call) -> bool {
        let is_forgotten = |names: &[String]| call.kind != Kind::Race && names.contains(&call.name);
        self.calls.steps_around(call).next().is_some()
            || self.calls.ending.as_ref().is_some_and(|end| is_forgotten(&end.unawaited))
    }

    fn is_lost(&self, call: &Call) -> Option<StepHalt> {
        self.calls.is_lost(call.branch.as_ref()).then_some(StepHalt::Lost)
    }

    fn check_name(&self, name: &str) -> Result<(), StepHalt> {
        if !is_name(name) {
            Err(StepHalt::retry(name, "a name has 1 to 255 bytes, and no control character"))
        } else if self.calls.get(name).is_some() {
            Err(StepHalt::retry(name, "is already running; give each step its own name"))
        } else if self.calls.results.get(name).is_some_and(|stored| stored.is_returned) {
            Err(StepHalt::reused(name))
        } else {
            Ok(())
        }
    }

    /// Every run renames and drops again, which would also hit a new call of such a name. A dropped
    /// step may be repeated, as after a rollback.
    fn check_name_is_current(&self, call: &Call) -> Result<(), StepHalt> {
        let name = &call.name;
        let is_dropped_wait = call.kind != Kind::Step && self.calls.dropped_names.contains(name);

        if is_dropped_wait || self.calls.former_names.contains(name) {
            let problem = "was renamed or dropped in this run; give the new step another name";
            return Err(StepHalt::Mistake(about(name, problem)));
        }
        Ok(())
    }

    fn check_branches(&self, name: &str, branches: &[String]) -> Result<(), StepHalt> {
        let distinct = HashSet::<_>::from_iter(branches.iter().filter(|branch| is_name(branch)));
        if !(1..=BRANCHES_MAX).contains(&branches.len()) || distinct.len() < branches.len() {
            let problem = format!(
                "a race has 1 to {BRANCHES_MAX} branches, each with its own name of 1 to 255 bytes"
            );
            return Err(StepHalt::retry(name, problem));
        }

        let Some(stored) = self.calls.results.get(name) else { return Ok(()) };
        let problem = match stored.result.as_deref().ok().and_then(RaceResult::read) {
            Some(RaceResult { winner }) if branches.contains(&winner) => return Ok(()),
            Some(RaceResult { winner }) => format!(
                "was won by `{winner}`, which is none of its branches now; keep that branch, or \
                 give the race another name"
            ),
            None => "was stored by a step that was no race; give the race another name".to_owned(),
        };
        Err(StepHalt::retry(name, problem))
    }

    fn check_new_work(&self, name: &str, work: &Work) -> Result<(), StepHalt> {
        if self.run.host == Host::JobTransaction {
            let problem = "a handler that takes a `JobTransaction` has no steps, sleeps or waits; \
                           take the pool instead, and write with `run_in`";
            return Err(StepHalt::Mistake(about(name, problem)));
        }

        let is_in_transaction = self.run.host == Host::EngineTransaction;
        let problem = match work {
            Work::Step(None) | Work::Race(_) => return Ok(()),
            Work::Step(Some(_)) if is_in_transaction => {
                "in a handler in a transaction, it cannot have attempts of its own"
            }
            Work::Step(Some(options)) => {
                return options.check().map_err(|invalid| StepHalt::retry(name, invalid));
            }
            _ if is_in_transaction => {
                "a handler in a transaction cannot sleep or wait; use a plain handler"
            }
            Work::Condition(wait) if wait.since.is_some() || wait.filter.is_some() => {
                "a condition takes no `since` or `filter`, because its check decides"
            }
            _ => return Ok(()),
        };
        Err(StepHalt::retry(name, problem))
    }

    fn check_nesting(&self, call: &Call) -> Verdict {
        let Some(outer) = call.step.as_ref().filter(|_| call.kind != Kind::Step) else {
            return Ok(None);
        };

        let problem = format!(
            "is inside a step, `{outer}`, whose work would run again after it; move it out"
        );
        match call.kind {
            Kind::Sleep | Kind::Event => self.refuse_if_strict(&call.name, &problem),
            _ => Err(StepHalt::Mistake(about(&call.name, problem))),
        }
    }

    fn refuse_if_strict(&self, name: &str, problem: &str) -> Verdict {
        if self.run.is_strict {
            return Err(StepHalt::Mistake(about(name, problem)));
        }
        Ok(self.warning(name, &format!("{problem}. With `strict`, this fails the attempt")))
    }

    pub(super) fn warning(&self, name: &str, problem: &str) -> Option<String> {
        warning_of_step(self.run, name, problem)
    }
}

fn warning_of_step(run: &Checkpoints, name: &str, problem: &str) -> Option<String> {
    // A name may differ in each job after its first word, as in `ship:7`.
    let first_word = name.split(|letter: char| !letter.is_alphabetic()).next()?;
    let rule = problem.split('`').next()?;
    first_warning(run, &format!("{first_word} {rule}"), &about(name, problem))
}

/// Returns a warning for a step whose result does not come back from its JSON as it is.
pub(in super::super) fn warning_of_changed_result(
    run: &Checkpoints,
    name: &str,
    problem: &str,
) -> Option<String> {
    warning_of_step(run, name, &format!("its result {problem}"))
}

/// Returns a warning for a run whose job has timed out, if `strict` might have spared it.
pub(in super::super) fn warning_of_timeout(run: &Checkpoints) -> Option<String> {
    let problem = "the timeout has ended a run that was storing steps. With `strict`, each stored \
                   step renews it";
    let would_renew = !run.is_strict && run.open.stored() > 0 && run.open.timed_out().is_none();
    would_renew.then(|| first_warning(run, "timeout", problem))?
}

/// Returns a warning for a job that is held, because the workflow version that it needs is rolled
/// back.
pub(super) fn warning_of_rollback(run: &Checkpoints, difference: &Difference) -> Option<String> {
    let why = difference.describe();
    let problem = format!(
        "jobs are held, because {why}, which no worker has any more. To let them go on, set \
         `continue_after_rollback` or POSTRIDER_CONTINUE_AFTER_ROLLBACK=1"
    );
    first_warning(run, &why, &problem)
}

/// Returns a warning for a handler that appends to its log, if it has none.
pub(in super::super) fn warning_of_missing_log(run: &Checkpoints) -> Option<String> {
    let problem = "entries of the log are dropped, because a batch handler has none; use your \
                   program's logger, or a handler for single events";
    (run.lease.is_none()).then(|| first_warning(run, "log", problem))?
}

/// Returns the words of a warning, unless this process has given it for the same place.
fn first_warning(run: &Checkpoints, place: &str, problem: &str) -> Option<String> {
    static WARNED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

    let place = format!("{} {place}", run.handler);
    let mut warned = WARNED.lock().unwrap_or_else(PoisonError::into_inner);
    let is_first = warned.len() < WARNINGS_MAX && warned.insert(place);
    is_first.then(|| format!("in `{}`, {problem}", run.handler))
}

pub(super) fn is_name(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control)
}
