//! The steps of a call that have begun and have no result yet, with their timers.
//!
//! The supervisor reads them while the handler runs or hangs, so no statement holds their lock.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

/// A step without a result. One that was stored in the handler's transaction stays open, because
/// that may roll back.
#[derive(Clone)]
pub(super) struct OpenStep {
    name: String,
    pub(super) began: Instant,
    /// The step's own attempts, until this one is counted.
    pub(super) max_attempts: Option<i32>,
    /// The step's own timeout, while its work runs.
    timeout: Option<Duration>,
    /// For a wait: the time from `began` to its deadline.
    pub(super) waits_for: Option<Duration>,
    /// Whether the handler has begun its work, and has not stored it in a transaction.
    is_at_work: bool,
    /// Whether the engine has heard of its failure.
    has_failed: bool,
    /// Whether it is not to blame if the run fails, as when another step failed while it ran.
    is_bystander: bool,
    /// The first step that began after this one and has finished.
    passed_by: Option<String>,
}

#[derive(Default)]
struct State {
    steps: Vec<OpenStep>,
    /// How many steps the call has stored.
    stored: usize,
    /// The step whose timeout has ended the call, and that timeout.
    timed_out: Option<(String, Duration)>,
    /// The step whose work has panicked.
    panicked: Option<String>,
}

#[derive(Default)]
pub(in super::super) struct OpenSteps {
    state: Mutex<State>,
    timer_started: Notify,
}

impl OpenSteps {
    pub(super) fn begin(&self, name: &str) {
        self.close(name);
        self.state().steps.push(OpenStep {
            name: name.to_owned(),
            began: Instant::now(),
            max_attempts: None,
            timeout: None,
            waits_for: None,
            is_at_work: false,
            has_failed: false,
            is_bystander: false,
            passed_by: None,
        });
    }

    /// Notes that a step has its result.
    pub(super) fn finish(&self, name: &str) {
        for earlier in self.state().steps.iter_mut().take_while(|step| step.name != name) {
            earlier.passed_by.get_or_insert_with(|| name.to_owned());
        }
        self.close(name);
    }

    pub(super) fn set_at_work(&self, name: &str, is_at_work: bool) {
        self.change(name, |step| step.is_at_work = is_at_work);
    }

    /// Names the steps whose work may have had an effect, although they have no result.
    pub(in super::super) fn unfinished(&self) -> Vec<String> {
        let state = self.state();
        state.steps.iter().filter(|step| step.is_at_work).map(|step| step.name.clone()).collect()
    }

    pub(super) fn note_stored(&self) {
        self.state().stored += 1;
    }

    pub(super) fn stored(&self) -> usize {
        self.state().stored
    }

    /// Names the step with which the handler went on, although this one had no result.
    pub(in super::super) fn passed_by(&self, name: &str) -> Option<String> {
        self.get(name)?.passed_by
    }

    fn close(&self, name: &str) {
        self.state().steps.retain(|step| step.name != name);
    }

    pub(super) fn get(&self, name: &str) -> Option<OpenStep> {
        self.change(name, |step| step.clone())
    }

    pub(super) fn limit(&self, name: &str, max_attempts: i32, timeout: Duration) {
        self.change(name, |step| {
            step.began = Instant::now();
            step.max_attempts = Some(max_attempts);
            step.timeout = Some(timeout);
        });
        self.timer_started.notify_one();
    }

    pub(in super::super) fn stop_timer(&self, name: &str) {
        self.change(name, |step| step.timeout = None);
    }

    /// Notes that a wait's deadline is `remaining` from now.
    pub(super) fn set_deadline(&self, name: &str, remaining: Duration) {
        self.change(name, |step| {
            step.began = Instant::now();
            step.waits_for = Some(remaining);
        });
    }

    /// Returns the time until the first deadline of a wait.
    pub(super) fn until_first_deadline(&self) -> Option<Duration> {
        let left = |step: &OpenStep| Some(step.waits_for?.saturating_sub(step.began.elapsed()));
        self.state().steps.iter().filter_map(left).min()
    }

    /// Notes that a step has failed, and returns it as it was before.
    pub(super) fn fail(&self, name: &str) -> Option<OpenStep> {
        self.state().steps.iter_mut().for_each(|step| step.is_bystander = true);
        self.change(name, |step| {
            let before = step.clone();
            step.has_failed = true;
            step.max_attempts = None;
            step.timeout = None;
            before
        })
    }

    /// Notes that a failure of the run will not be this step's, and stops its timer.
    pub(super) fn excuse(&self, name: &str) {
        self.change(name, |step| {
            step.is_bystander = true;
            step.timeout = None;
            step.waits_for = None;
        });
    }

    /// Names the steps in which the run may have failed.
    pub(in super::super) fn suspects(&self) -> Vec<String> {
        let state = self.state();
        let suspects = state.steps.iter().filter(|step| step.has_failed || !step.is_bystander);
        suspects.map(|step| step.name.clone()).collect()
    }

    /// Notes that the work of a step has panicked. The innermost with attempts of its own counts.
    pub(in super::super) fn note_panic(&self, name: &str) {
        if self.get(name).is_some_and(|step| step.max_attempts.is_some()) {
            self.state().panicked.get_or_insert_with(|| name.to_owned());
        }
    }

    pub(in super::super) fn panicked(&self) -> Option<String> {
        self.state().panicked.clone()
    }

    pub(in super::super) fn has_timer(&self) -> bool {
        self.state().steps.iter().any(|step| step.timeout.is_some())
    }

    /// Returns the name and the timeout of the step that has ended the call.
    pub(in super::super) fn timed_out(&self) -> Option<(String, Duration)> {
        self.state().timed_out.clone()
    }

    /// Resolves with the timeout of the first step that exceeds it.
    pub(in super::super) async fn until_timeout(&self) -> Duration {
        loop {
            match self.next_timer() {
                Some((deadline, name, timeout)) if deadline <= Instant::now() => {
                    self.state().timed_out = Some((name, timeout));
                    return timeout;
                }
                Some((deadline, ..)) => tokio::select! {
                    () = Box::pin(sleep_until(deadline)) => {}
                    () = self.timer_started.notified() => {}
                },
                None => self.timer_started.notified().await,
            }
        }
    }

    fn next_timer(&self) -> Option<(Instant, String, Duration)> {
        let timer = |step: &OpenStep| {
            step.timeout.map(|timeout| (step.began + timeout, step.name.clone(), timeout))
        };
        self.state().steps.iter().filter_map(timer).min()
    }

    fn change<T>(&self, name: &str, change: impl FnOnce(&mut OpenStep) -> T) -> Option<T> {
        self.state().steps.iter_mut().rev().find(|step| step.name == name).map(change)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
