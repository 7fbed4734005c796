//! What the judge does in the database for a call. Each function returns the call's next stage.

use std::time::{Duration, Instant};

use serde_json::value::RawValue;
use time::OffsetDateTime;

use super::super::calls::{Call, Kind, Review, Stage};
use super::super::failures::Counted;
use super::super::races::{Decision, RaceResult};
use super::super::rank::End;
use super::super::{STEPS_MAX, StepError, StepHalt, Work};
use super::{Caller, Judge};
use crate::model::children::ChildCounts;
use crate::model::step_failure::StepResult;
use crate::model::wait::Wait;
use crate::store::Waited;
use crate::{Error, ErrorKind};

/// How often, and at which intervals, a review looks whether the events before a deadline have
/// arrived. The job is then suspended for a while.
const LATE_REVIEWS: u32 = 40;
const LATE_REVIEW_EVERY: Duration = Duration::from_millis(50);
const LATE_DELAY: Duration = Duration::from_secs(5);

type Next = Result<Stage, StepHalt>;

impl<C: Caller> Judge<'_, C> {
    /// Begins the work of a call that has no stored result.
    pub(super) async fn begin(&mut self, name: &str) -> Next {
        let call = self.calls.get_mut(name).ok_or_else(|| StepHalt::not_running(name))?;
        let Stage::Asked(work) = std::mem::replace(&mut call.stage, Stage::Racing) else {
            return Err(StepHalt::not_running(name));
        };
        if let Some(end) = self.calls.get(name).and_then(|call| self.rehearse(call, &work)) {
            return end;
        }

        if let Some(until) = self.end_of_backoff(name, &work) {
            // The run does not enter the step, so it cannot ask for those inside it.
            self.calls.record.pass(name);
            return Ok(Stage::Lasting { until, review: Review::Never });
        }

        self.check_commits(name).await?;
        self.check_cancellation(name).await?;
        self.go_on_without_abandoned(name);
        if !matches!(*work, Work::Race(_) | Work::ChildrenInParts) {
            self.note_work(name).await?;
        }
        self.prepare(name).await?;
        self.run.open.set_at_work(name, matches!(*work, Work::Step(_)));
        self.warn_of_caught_failure(name);

        let store = &self.run.store;
        let lease = self.run.lease()?;
        let running = |has_attempts| Stage::Running { has_attempts, transaction: None };
        let waited = match *work {
            Work::Step(None) | Work::ChildrenInParts => return Ok(running(false)),
            Work::Step(Some(options)) => {
                let policy = &self.run.policy;
                let max_attempts = options.max_attempts.unwrap_or(policy.max_attempts);
                self.run.open.limit(name, max_attempts, options.timeout.unwrap_or(policy.timeout));
                return Ok(running(true));
            }
            Work::Race(branches) => {
                self.run.open.excuse(name);
                self.calls.begin_race(name, branches);
                return Ok(Stage::Racing);
            }
            Work::Condition(wait) => {
                return self.begin_condition(name, &wait).await.map(|()| running(false));
            }
            Work::Wait(wait) if wait.is_sleep() && self.is_racing_sleep(name) => {
                return self.review(name, None).await;
            }
            Work::Wait(wait) => store.begin_wait(lease, name, &wait, false).await,
            Work::Children(children) => store.await_children(lease, name, &children).await,
        };
        self.after_wait(name, waited.map_err(|error| StepHalt::of(name, &error))?).await
    }

    /// Returns when a failed step is due, if something beside it has woken the job before that.
    fn end_of_backoff(&self, name: &str, work: &Work) -> Option<Instant> {
        let can_wait = matches!(work, Work::Step(Some(_))) && !self.turns.needs_no_probes();
        self.calls.backoffs.get(name).copied().filter(|until| can_wait && *until > Instant::now())
    }

    async fn check_cancellation(&mut self, name: &str) -> Result<(), StepHalt> {
        let is_cancelled = if let Some(is_cancelled) = self.cancellation.known() {
            is_cancelled
        } else {
            let asked = self.run.store.is_cancelled(self.run.lease()?).await;
            let is_cancelled = asked.map_err(|error| StepHalt::of(name, &error))?;
            self.cancellation.note(is_cancelled);
            is_cancelled
        };
        if !is_cancelled {
            return Ok(());
        }

        // The yield lets a worker get its interruption before the refusal.
        self.run.stop_for_cancellation();
        tokio::task::yield_now().await;
        Err(self.run.halt_of_cancellation())
    }

    async fn prepare(&mut self, name: &str) -> Result<(), StepHalt> {
        let store = &self.run.store;
        let lease = self.run.lease()?;
        let of_database = |error| StepHalt::of(name, &error);
        let steps_at_most = self.steps_at_most.get_or_insert_default();
        *steps_at_most += 1;

        // A step that could not be stored is refused before its work is done. Only the database
        // knows which of the begun steps were stored in a handler's transaction.
        if *steps_at_most > STEPS_MAX
            && store.load_steps(lease, None).await.map_err(of_database)?.finished.len() >= STEPS_MAX
        {
            let error =
                Error::new(ErrorKind::TooLarge, format!("a job may have {STEPS_MAX} steps"));
            return Err(of_database(error.with_hint("Divide the work among children.")));
        }

        // This step may compensate for those that failed, which then must never run again. A wait
        // that only continues is older than those failures.
        let is_new = !self.calls.resumed.contains_key(name) && !self.run.is_rehearsal;
        if !self.unhandled.is_empty() && is_new {
            store.handle_failures(lease, &self.unhandled).await.map_err(of_database)?;
            self.unhandled.clear();
        }

        self.run.open.begin(name);
        Ok(())
    }

    /// Whether a call in a race continues the sleep of an earlier run.
    fn is_racing_sleep(&self, name: &str) -> bool {
        self.calls.resumed.get(name).is_some_and(|wait| wait.is_sleep)
            && self.calls.get(name).is_some_and(|call| self.calls.is_racing(call))
    }

    /// Opens the wait for a condition. The handler must check that only afterwards, or it could
    /// miss a change.
    async fn begin_condition(&mut self, name: &str, wait: &Wait) -> Result<(), StepHalt> {
        if self.calls.resumed.contains_key(name) {
            let changed_at = self.end_in_race(name).await?;
            self.calls.resumed.entry(name.to_owned()).and_modify(|it| it.changed_at = changed_at);
        }

        let waited = self.run.store.begin_wait(self.run.lease()?, name, wait, true).await;
        if let Waited::Lasts(remaining) = waited.map_err(|error| StepHalt::of(name, &error))? {
            self.run.open.set_deadline(name, remaining);
        }
        Ok(())
    }

    /// Lets a condition that does not hold last, unless its deadline had passed before the check.
    pub(super) async fn await_change(&mut self, name: &str) -> Next {
        let step = self.run.open.get(name).ok_or_else(|| StepHalt::not_running(name))?;
        match step.waits_for {
            None => Err(StepHalt::retry(name, "is not a condition")),
            Some(Duration::ZERO) => self.save(name, Box::default(), true).await,
            Some(remaining) => {
                let until = self.lasts(name, remaining.saturating_sub(step.began.elapsed()));
                Ok(Stage::Lasting { until, review: Review::Never })
            }
        }
    }

    /// Looks at an open wait again. If a rival's wait has ended, an earlier event is waited for.
    pub(super) async fn review(&mut self, name: &str, rival_end: Option<End>) -> Next {
        self.calls.lasted_until.extend(rival_end.map(|end| (name.to_owned(), end.at)));
        let rival_at = rival_end.filter(|end| end.is_of_wait).map(|end| end.at);

        for _ in 0..LATE_REVIEWS {
            match self.run.store.review_wait(self.run.lease()?, name, rival_at).await {
                Ok(Waited::Lasts(Duration::ZERO)) => tokio::time::sleep(LATE_REVIEW_EVERY).await,
                Ok(waited) => return self.after_wait(name, waited).await,
                Err(error) => return Err(StepHalt::of(name, &error)),
            }
        }

        let until = self.lasts(name, LATE_DELAY);
        Ok(Stage::Lasting { until, review: Review::At(until) })
    }

    /// Notes that a wait is open, and returns its deadline.
    fn lasts(&self, name: &str, delay: Duration) -> Instant {
        self.run.open.excuse(name);
        self.run.open.set_deadline(name, delay);
        Instant::now() + delay
    }

    /// Keeps events from a wait that the handler is about to give up.
    pub(super) async fn leave_wait(&mut self, name: &str) {
        let is_open = |call: &&Call| match call.stage {
            Stage::Asked(_) => self.calls.resumed.contains_key(name),
            _ => call.is_waiting(),
        };
        let call = self.calls.get(name).filter(|call| call.kind == Kind::Event).filter(is_open);

        if let (Some(_), Ok(lease), false) = (call, self.run.lease(), self.run.is_rehearsal) {
            // After an error, the next run does it: that gives the wait up again.
            let _ = self.run.store.leave_wait(lease, self.calls.record.stored_name(name)).await;
        }
    }

    async fn after_wait(&mut self, name: &str, waited: Waited) -> Next {
        let call = self.calls.get(name);
        let result = match waited {
            Waited::Over(result) => result,
            Waited::Lasts(delay) => {
                let until = self.lasts(name, delay);
                let is_racing = call.is_some_and(|call| self.calls.is_racing(call));
                let review = if is_racing { Review::next(until) } else { Review::Never };
                return Ok(Stage::Lasting { until, review });
            }
        };

        let has_failed = call.is_some_and(|call| call.kind == Kind::Children)
            && serde_json::from_str(result.get()).is_ok_and(|all: ChildCounts| all.failed > 0);
        self.run.open.finish(name);
        let ended_at = self.end_in_race(name).await?;
        Ok(self.keep(name, Ok(result), has_failed, ended_at))
    }

    /// Asks when a wait has ended, if a race depends on that.
    async fn end_in_race(&mut self, name: &str) -> Result<Option<OffsetDateTime>, StepHalt> {
        if !self.calls.get(name).is_some_and(|call| self.calls.is_racing(call)) {
            return Ok(None);
        }

        let ended_at = self.run.store.wait_ended_at(self.run.lease()?, name).await;
        ended_at.map(Some).map_err(|error| self.run.unstored(name, &error))
    }

    /// Stores the result of a step, even if another has suspended the job or won its race.
    pub(super) async fn save(
        &mut self,
        name: &str,
        result: Box<RawValue>,
        is_deadline: bool,
    ) -> Next {
        self.run.open.stop_timer(name);
        let step = self.run.open.get(name).ok_or_else(|| StepHalt::not_running(name))?;
        if self.calls.get(name).is_some_and(|call| call.is_cut) {
            return Err(StepHalt::Suspended);
        }

        let saved =
            self.run.store.save_step(self.run.lease()?, name, &result, step.began.elapsed());
        let saved = saved.await.map_err(|error| match step.max_attempts {
            Some(_) => self.run.unstored(name, &error),
            None => StepHalt::of(name, &error),
        })?;

        self.cancellation.note(saved.is_job_cancelled);
        self.run.open.finish(name);

        let is_condition = self.calls.get(name).is_some_and(|call| call.kind == Kind::Condition);
        let ended_at = if is_deadline {
            self.end_in_race(name).await?
        } else {
            self.calls.resumed.get(name).filter(|_| is_condition).and_then(|wait| wait.changed_at)
        };
        Ok(self.keep(name, Ok(result), false, ended_at))
    }

    /// A step with attempts left ends the run, unless another branch may still win its race.
    pub(super) async fn fail(&mut self, name: &str, failure: StepError) -> Next {
        let call = self.calls.get(name).ok_or_else(|| StepHalt::not_running(name))?;
        if let Some(excuse) = self.rules().excuse_of(call) {
            self.run.open.stop_timer(name);
            return Err(excuse);
        }

        let is_racing = self.calls.is_racing(call);
        self.cancellation.outdate();
        match self.run.count_failure(name, failure).await? {
            Counted::Final(_) if self.run.is_suspended() => Err(StepHalt::Suspended),
            Counted::Final(failure) => Ok(self.keep(name, Err(failure), true, None)),
            Counted::Again { error, delay } if is_racing => {
                Ok(Stage::Retrying { error, until: Instant::now() + delay })
            }
            Counted::Again { error, delay } => {
                self.suspend(Some((error, delay)));
                Err(StepHalt::Suspended)
            }
        }
    }

    /// Stores the winner of a race, and ends the waits of its losers.
    pub(super) async fn decide(&mut self, decision: &Decision) -> Next {
        let Decision { winner, end, has_failed, .. } = decision;
        let name = &winner.race;
        let result = RaceResult::write(&winner.name);

        let losers = self.calls.calls_of_rivals(winner);
        let took = self.run.open.get(name).map(|race| race.began.elapsed()).unwrap_or_default();

        self.calls.excuse_race(name, Some(&winner.name));
        self.keep_record().await.map_err(|error| self.run.unstored(name, &error))?;
        if !self.run.is_rehearsal {
            let ended = self.run.store.end_race(self.run.lease()?, name, &result, took, &losers);
            ended.await.map_err(|error| self.run.unstored(name, &error))?;
        }

        self.end_race(name, Some(winner.name.clone()));
        self.run.open.finish(name);

        // To a race around it, this one has ended when its winner did.
        Ok(self.keep(name, Ok(result), *has_failed, Some(end.at)))
    }

    /// Keeps a result that this run has stored. `ended_at` is given for a wait in a race.
    fn keep(
        &mut self,
        name: &str,
        result: StepResult,
        has_failed: bool,
        ended_at: Option<OffsetDateTime>,
    ) -> Stage {
        self.run.open.note_stored();

        if ended_at.is_some() {
            // Before its branch goes on, the event of another wait may turn out to be older.
            for call in self.calls.open.iter_mut().filter(|call| call.kind != Kind::Sleep) {
                if let Stage::Lasting { review: review @ Review::At(_), .. } = &mut call.stage {
                    *review = Review::Now;
                }
            }
        }
        Stage::Finished(self.calls.keep(name, result, has_failed, ended_at))
    }

    /// Returns a JSON array with the results of some children of a finished step.
    pub(super) async fn results(
        &mut self,
        name: &str,
        from: usize,
    ) -> Result<Box<RawValue>, StepHalt> {
        if let Some(page) = self.made_up_outputs(name, from) {
            return Ok(page);
        }

        let stored_name = self.calls.record.stored_name(name);
        let places = self.calls.record.places_of(name);
        let results = self.run.store.children_results(self.run.lease()?, stored_name, from, places);
        let page = results.await.map_err(|error| StepHalt::of(name, &error))?;

        self.warn_of_erased_output(name, &page);
        Ok(page)
    }

    pub(super) async fn report_progress(&mut self, progress: &RawValue) -> Result<(), StepHalt> {
        if self.run.is_rehearsal {
            return Ok(());
        }

        let reported = self.run.store.report_progress(self.run.lease()?, progress).await;
        reported.map_err(|error| StepHalt::Failed { error: error.chain(), is_permanent: false })
    }
}
