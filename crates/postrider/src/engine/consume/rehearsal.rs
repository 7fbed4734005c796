//! Runs a handler against the record of one job, up to where real work would begin.

use std::sync::Arc;

use postrider_core::Outcome;

use super::call::{CallContext, CallExit, StopReason};
use super::checkpoints::Suspension;
use super::consumer::{Consumer, JobInput};
use super::task::CallTask;
use crate::engine::settle::AttemptEnd;
use crate::model::difference::DifferenceKind;
use crate::model::rehearsal::Forecast;
use crate::store::ClaimedJob;

/// How much of an error a finding quotes.
const ERROR_CHARS: usize = 200;

/// Returns what a job would do, in words that follow "would". `None` if it would simply go on.
pub(crate) async fn forecast(
    consumer: &Arc<dyn Consumer>,
    name: &Arc<str>,
    job: ClaimedJob,
) -> Option<(Forecast, String)> {
    let timeout = job.policy.timeout;
    let input = match JobInput::of(job, name) {
        Ok(input) => input,
        Err(unreadable) => return Some(failure(&unreadable.chain())),
    };

    let context = CallContext::new(None);
    let mut task = CallTask::spawn(Arc::clone(consumer).consume(vec![input], Arc::clone(&context)));
    let exit = tokio::time::timeout(timeout, task.exit()).await;
    let exit = exit.unwrap_or(CallExit::TimedOut(timeout));
    if matches!(exit, CallExit::TimedOut(_)) && context.ask_to_stop(StopReason::Timeout) {
        task.exit_within_grace().await;
    }
    task.abort();

    match context.steps.get().and_then(|steps| steps.suspension.get()) {
        Some(Suspension::Held(found, _)) if found.kind == DifferenceKind::LowerVersion => {
            let needed = found.needed_version.unwrap_or_default();
            Some((Forecast::NeedsHigherVersion, format!("wait for version {needed}")))
        }
        Some(Suspension::Held(found, _)) => Some((Forecast::Differs, found.action(false))),
        Some(Suspension::Unrehearsable(step)) => {
            Some((Forecast::Unknown, format!("run `{step}` again, so the rest is not checked")))
        }
        Some(_) => None,
        None => match task.take_result(&context).await.take_end(0, 1) {
            Some(
                AttemptEnd::Outcome(Outcome::Done(_) | Outcome::Snooze(_))
                | AttemptEnd::PutOff { .. },
            ) => None,
            Some(AttemptEnd::Stopped(_)) => Some(failure("the worker has stopped")),
            end => {
                let error = end.as_ref().and_then(AttemptEnd::failure);
                Some(failure(error.unwrap_or(&consumer.explain(&exit))))
            }
        },
    }
}

fn failure(error: &str) -> (Forecast, String) {
    let line =
        String::from_iter(error.lines().next().unwrap_or_default().chars().take(ERROR_CHARS));
    (Forecast::Fails, format!("fail: {line}"))
}
