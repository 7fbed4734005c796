//! Puts the failed attempts of a job among its stored steps.
//!
//! A step without attempts of its own stores nothing when it fails. The job's attempt names it.

use time::OffsetDateTime;

use super::step::{JobStep, StepAttempt, StepState};

/// The failed attempts that are kept for one step.
const ATTEMPTS_KEPT: usize = 20;

/// An attempt of the job that failed while a step was running.
pub(crate) struct LoggedFailure {
    pub(crate) step: String,
    pub(crate) attempt: StepAttempt,
    /// Whether it is the latest attempt of an unfinished job.
    pub(crate) is_retried: bool,
}

/// Adds failures to their steps, adds the steps that are not stored, and sorts them all. Both lists
/// must be in the order of their ends.
pub(crate) fn add_failures(steps: &mut Vec<JobStep>, failures: Vec<LoggedFailure>) {
    let ends = Vec::from_iter(steps.iter().map(|step| step.finished_at));

    for LoggedFailure { step: name, mut attempt, is_retried } in failures {
        let index = steps.iter().position(|step| step.name == name).unwrap_or(steps.len());
        let of_others = ends.iter().enumerate().filter(|(other, _)| *other != index);
        let earlier = of_others.filter_map(|(_, end)| *end).filter(|end| *end <= attempt.failed_at);
        attempt.started_at = earlier.fold(attempt.started_at, OffsetDateTime::max);

        if index == steps.len() {
            steps.push(JobStep::new(name, StepState::Failed, attempt.started_at));
        }
        let step = &mut steps[index];
        // A run that went on after a stored failure may name that step too, but failed elsewhere.
        if step.is_handled && step.finished_at.is_some_and(|end| end < attempt.failed_at) {
            continue;
        }

        attempt.error = attempt.error.map(|error| own_error(&step.name, &error).to_owned());
        if !step.is_stored {
            step.state = if is_retried { StepState::Retrying } else { StepState::Failed };
            step.error.clone_from(&attempt.error);
        }
        step.failed_attempts.push(attempt);
    }

    steps.iter_mut().for_each(count_failures);
    steps.sort_by_key(|step| (step.ended_at().is_none(), step.ended_at()));
}

/// Removes the step's name and attempt, which the engine puts before its error in the job's log.
fn own_error<'a>(step: &str, logged: &'a str) -> &'a str {
    let rest = logged.strip_prefix(&format!("step `{step}`"));
    rest.and_then(|rest| rest.split_once(": ")).map_or(logged, |(_, error)| error)
}

fn count_failures(step: &mut JobStep) {
    // The failure that uses up a step's attempts is not logged if the run goes on.
    if let Some((failed_at, error)) = step.finished_at.zip(step.error.as_deref())
        && step.failed_attempts.last().is_none_or(|last| last.failed_at < failed_at)
    {
        let error = error.trim_start().lines().next().map(str::to_owned);
        step.failed_attempts.push(StepAttempt { started_at: failed_at, failed_at, error });
    }

    let logged = step.failed_attempts.len();
    step.failures = step.failures.max(i32::try_from(logged).unwrap_or(i32::MAX));
    step.failed_attempts.drain(..logged.saturating_sub(ATTEMPTS_KEPT));
}
