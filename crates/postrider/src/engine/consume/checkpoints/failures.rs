//! Counts the failures of steps that have attempts of their own.

use std::time::Duration;

use postrider_core::text::storable;

use super::{Checkpoints, StepHalt, Suspension};
use crate::model::duration::bounded;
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

/// What follows a failed attempt of a step.
pub(super) enum Counted {
    /// It was the last, and is stored.
    Final(StepFailed),
    Again {
        error: String,
        delay: Duration,
    },
}

impl Checkpoints {
    /// Counts a failed attempt of a step whose run is over, and suspends the job until the next,
    /// or until a wait beside it is over.
    pub(in super::super) async fn fail(
        &self,
        name: &str,
        failure: StepError,
    ) -> Result<(), StepHalt> {
        if let Counted::Again { error, delay } = self.count_failure(name, failure).await? {
            let delay = self.open.until_first_deadline().map_or(delay, |left| left.min(delay));
            self.suspension.get_or_init(|| Suspension::Retry { error, delay });
        }
        Ok(())
    }

    pub(super) async fn count_failure(
        &self,
        name: &str,
        failure: StepError,
    ) -> Result<Counted, StepHalt> {
        let step = self.open.fail(name).ok_or_else(|| StepHalt::not_running(name))?;
        let max_attempts = step.max_attempts.ok_or_else(|| StepHalt::not_running(name))?;
        let allowed = if failure.is_permanent { 1 } else { max_attempts };
        let error = storable(&failure.error);

        let took = step.began.elapsed();
        let counted = self.store.fail_step(self.lease()?, name, &error, allowed, took).await;
        let used = match counted {
            Ok(Some(StepAttempts { used, is_final: true })) => {
                let step = name.to_owned();
                return Ok(Counted::Final(StepFailed { step, error, attempts: used, child: None }));
            }
            Ok(Some(StepAttempts { used, .. })) => used,
            Ok(None) => return Err(StepHalt::reused(name)),
            Err(error) => return Err(self.unstored(name, &error)),
        };

        let backoff = || self.policy.backoff.delay(used, jitter::chance());
        let delay = bounded(failure.delay.unwrap_or_else(backoff));
        if let Err(error) = self.store.delay_step(self.lease()?, name, delay).await {
            // The job is suspended all the same, and only a wait beside the step ends that early.
            tracing::debug!(%error, step = name, "cannot note the backoff of a step");
        }

        let error = format!("step `{name}`, attempt {used} of {max_attempts}: {error}");
        Ok(Counted::Again { error, delay })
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
