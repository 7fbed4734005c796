//! What the steps of a run mean for a job that the run did not complete.
//!
//! | The run | The job |
//! |---|---|
//! | failed in a step with attempts of its own | Uses no attempt, and starts afresh |
//! | stored a step, or began to sleep or wait | Forgets its earlier attempts |
//! | failed | Logs the steps in which it may have failed |
//! | left steps without a result | Logs them for its discard or cancel event |

use std::time::Duration;

use postrider_core::{OnFailure, Outcome};
use serde_json::value::to_raw_value;
use serde_json::{Map, Value};

use super::call::{CallExit, StopReason};
use super::checkpoints::{Checkpoints, StepError, StepHalt, Suspension, warning_of_timeout};
use super::task::STOP_GRACE;
use crate::engine::settle::{AttemptEnd, AttemptResult};
use crate::store::Forgives;

/// The most unfinished steps in a report, which are more than an event can name.
const UNFINISHED_MAX: usize = 1_000;

/// Amends the result of a run that has used steps. If the database does not answer soon, the job
/// is settled without it.
pub(super) async fn conclude(steps: &Checkpoints, exit: &CallExit, result: &mut AttemptResult) {
    let is_done = matches!(result.end, AttemptEnd::Outcome(Outcome::Done(_)));
    // After a lost lease, the rescue renews the attempts.
    if is_done || matches!(exit, CallExit::Stopped(StopReason::LeaseLost)) {
        return;
    }

    if matches!(exit, CallExit::TimedOut(_))
        && let Some(words) = warning_of_timeout(steps)
    {
        tracing::warn!("{words}");
    }

    let mut unfinished = steps.open.unfinished();
    unfinished.truncate(UNFINISHED_MAX);
    if !unfinished.is_empty() {
        add_to_report(result, "unfinished", unfinished.into());
    }

    let concluding = async {
        let has_cut_step = fail_cut_step(steps, exit, &mut result.end).await;
        let forgives = forgives(steps, result, has_cut_step);
        renew_and_report(steps, result, forgives).await;
    };
    let _ = tokio::time::timeout(STOP_GRACE, concluding).await;
}

/// Counts a timeout or a panic against the step with attempts of its own that it has cut short.
/// Returns whether there is one.
async fn fail_cut_step(steps: &Checkpoints, exit: &CallExit, end: &mut AttemptEnd) -> bool {
    let (name, error) = match (steps.open.timed_out(), steps.open.panicked(), exit) {
        (Some((name, timeout)), ..) => {
            (name, format!("it took longer than {} ms", timeout.as_millis()))
        }
        (None, Some(name), CallExit::Panicked(message)) => {
            (name, format!("it panicked: {message}"))
        }
        _ => return false,
    };

    // The next run gets a stored failure. There is none to count if the worker has stored the
    // step's result or failure after the timeout.
    let failure = StepError { error: error.clone(), is_permanent: false, delay: None };
    if let Err(StepHalt::Failed { error, is_permanent: true }) = steps.fail(&name, failure).await {
        *end = AttemptEnd::Outcome(Outcome::Discard(error));
        return false;
    }

    // Unless the step waits for its next attempt, the handler learns at once how it ended.
    if matches!(end, AttemptEnd::Outcome(Outcome::Retry(_))) {
        *end = steps.suspended_end().unwrap_or_else(|| AttemptEnd::Failed {
            error: format!("step `{name}`: {error}"),
            delay: Duration::ZERO,
            is_permanent: false,
        });
    }
    true
}

fn forgives(steps: &Checkpoints, result: &AttemptResult, has_cut_step: bool) -> Forgives {
    let suspension = steps.suspension.get();
    let has_failed_step = has_cut_step || matches!(suspension, Some(Suspension::Retry { .. }));

    if has_failed_step && result.end.failure().is_some() {
        Forgives::All
    } else if result.terms.budget.step <= 1 || steps.knows_last_attempt() {
        Forgives::None
    } else if matches!(suspension, Some(Suspension::Until(_))) {
        Forgives::Earlier
    } else {
        Forgives::IfProgress
    }
}

/// Gives the job its attempts back, and names the failed steps in the attempt's report.
async fn renew_and_report(steps: &Checkpoints, result: &mut AttemptResult, forgives: Forgives) {
    // A job that blocks its lane is not discarded, and would only meet its stored failures again.
    let blocks_lane =
        result.terms.lane.is_some_and(|lane| lane.on_failure == Some(OnFailure::Block));
    let starts_over = blocks_lane
        && matches!(
            result.end,
            AttemptEnd::Outcome(Outcome::Discard(_))
                | AttemptEnd::Failed { is_permanent: true, .. }
        );

    let budget = &mut result.terms.budget;
    let suspects = result.end.failure().map(|_| steps.open.suspects()).unwrap_or_default();
    match forgives {
        Forgives::None if suspects.is_empty() && !starts_over => return,
        // The step gets its next attempt even if the statement fails.
        Forgives::All => budget.left = budget.left.max(1),
        _ => {}
    }

    let Ok(run) = steps.store.end_run(result.lease, &suspects, forgives, starts_over).await else {
        return;
    };
    budget.left = budget.left.saturating_add(run.forgiven);
    budget.step = (budget.step - run.forgiven).max(1);

    if !run.unfinished.is_empty() {
        report_steps(steps, result, run.unfinished);
    }
}

/// Names the failed steps in the attempt's report, with the steps that passed them, which give them
/// their place on the timeline.
fn report_steps(steps: &Checkpoints, result: &mut AttemptResult, failed: Vec<String>) {
    let with_later = |name: &String| Some((name.clone(), steps.open.passed_by(name)?.into()));
    let passed_by: Map<String, Value> = failed.iter().filter_map(with_later).collect();
    if !passed_by.is_empty() {
        add_to_report(result, "passed_by", passed_by.into());
    }
    add_to_report(result, "steps", failed.into());
}

fn add_to_report(result: &mut AttemptResult, key: &str, value: Value) {
    let earlier = result.report.as_ref().and_then(|text| serde_json::from_str(text.get()).ok());
    let mut report: Map<String, Value> = earlier.unwrap_or_default();

    report.insert(key.to_owned(), value);
    result.report = to_raw_value(&report).ok();
}
