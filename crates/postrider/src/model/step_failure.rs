//! The attempts of a single step, and the failure that is stored when they are used up.

use std::error::Error;
use std::fmt;
use std::time::Duration;

use postrider_core::{Invalid, permanent_mark};
use serde_json::value::RawValue;

/// What a step ended with: the JSON of its result, or its failure.
pub(crate) type StepResult = Result<Box<RawValue>, StepFailed>;

/// The attempts and the timeout of a step; see [`crate::Workflow::run_with`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct StepOptions {
    pub(crate) max_attempts: Option<i32>,
    pub(crate) timeout: Option<Duration>,
}

impl StepOptions {
    /// As many attempts, and as long a timeout, as the job's kind or subscription has.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the number of attempts, from 1 to 1,000. The default is that of the job's
    /// [`Policy`](crate::Policy), which is 20 unless you set another.
    #[must_use]
    pub fn max_attempts(self, attempts: i32) -> Self {
        Self { max_attempts: Some(attempts), ..self }
    }

    /// Limits each attempt to a time from 1 ms to 24 hours. The default is that of the job's
    /// [`Policy`](crate::Policy), which is 60 seconds unless you set another. The job's own timeout
    /// pauses meanwhile.
    #[must_use]
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout: Some(timeout), ..self }
    }

    pub(crate) fn check(self) -> Result<(), Invalid> {
        if self.max_attempts.is_some_and(|attempts| !(1..=1000).contains(&attempts)) {
            return Err(Invalid::new("max_attempts", "must be between 1 and 1000"));
        }
        if self.timeout.is_some_and(|timeout| !(1..=86_400_000).contains(&timeout.as_millis())) {
            return Err(Invalid::new("timeout", "must be between 1 ms and 24 hours"));
        }
        Ok(())
    }
}

/// A step or a child has failed for good. Every later run of the handler gets the same failure.
///
/// A handler that returns it, also inside another error, discards its job, because a retry would
/// not help.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StepFailed {
    /// The name of the step.
    pub step: String,
    /// The error of the last attempt.
    pub error: String,
    /// How many attempts the step had, or 0 for a child.
    pub attempts: i32,
    /// The id of the child that failed.
    pub child: Option<i64>,
}

impl fmt::Display for StepFailed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { step, error, attempts, child } = self;
        match child {
            Some(child) => write!(f, "step `{step}`: its child {child} failed: {error}"),
            None => write!(f, "step `{step}` failed in attempt {attempts}: {error}"),
        }
    }
}

impl Error for StepFailed {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(permanent_mark())
    }
}
