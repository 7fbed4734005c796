//! Counts the failures of steps that have attempts of their own.

use std::time::Duration;

use postrider_core::text::storable;

use super::{Checkpoints, StepHalt, StepState, Suspension};
use crate::model::step_failure::StepFailed;
use crate::store::StepAttempts;
use crate::{Error, jitter};

/// How one attempt of a step failed.
pub(in super::super) struct StepError {
    pub(in super::super) error: String,
    /// Whether further attempts would not help.
    pub(in super::super) is_permanent: bool,
    /// Replaces the backoff.
    pub(in super::super) delay: Option<Duration>,
}

impl Checkpoints {
    /// Counts a failed attempt of a step. Returns the stored failure if it was the last, and
    /// otherwise suspends the job until the next.
    pub(in super::super) async fn fail(
        &self,
        name: &str,
        failure: StepError,
    ) -> Result<StepFailed, StepHalt> {
        let step = self.open.fail(name).ok_or_else(|| StepHalt::not_running(name))?;
        let max_attempts = step.max_attempts.ok_or_else(|| StepHalt::not_running(name))?;
        let allowed = if failure.is_permanent { 1 } else { max_attempts };
        let error = storable(&failure.error);

        let mut steps = self.steps.lock().await;
        let took = step.began.elapsed();
        let counted = self.store.fail_step(self.lease()?, name, &error, allowed, took).await;
        let used = match counted {
            Ok(Some(StepAttempts { used, is_final: true })) => {
                steps.by_name.insert(name.to_owned(), StepState::Used);
                steps.unhandled.push(name.to_owned());
                if self.is_suspended() {
                    return Err(StepHalt::Suspended);
                }
                return Ok(StepFailed {
                    step: name.to_owned(),
                    error,
                    attempts: used,
                    child: None,
                });
            }
            Ok(Some(StepAttempts { used, .. })) => used,
            Ok(None) => return Err(StepHalt::reused(name)),
            Err(error) => return Err(self.unstored(name, &error)),
        };

        let backoff = || self.policy.backoff.delay(used, jitter::chance());
        self.suspension.get_or_init(|| Suspension::Retry {
            error: format!("step `{name}`, attempt {used} of {max_attempts}: {error}"),
            delay: failure.delay.unwrap_or_else(backoff),
        });
        Err(StepHalt::Suspended)
    }

    /// Ends the run because the database did not store how a step ended. The handler must not take
    /// that for the step's failure, and compensate.
    pub(super) fn unstored(&self, name: &str, error: &Error) -> StepHalt {
        match StepHalt::of(name, error) {
            StepHalt::Failed { error, is_permanent: false } => {
                self.suspension.get_or_init(|| Suspension::Unstored(error));
                StepHalt::Suspended
            }
            permanent => permanent,
        }
    }
}
