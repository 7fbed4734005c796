//! Why a step returns no result.

use postrider_core::HandlerError;

use crate::model::step_failure::StepFailed;
use crate::{Error, ErrorKind};

pub(super) const NAME_BYTES_MAX: usize = 255;

/// Why a handler cannot go on.
pub(in super::super) enum StepHalt {
    /// The job sleeps or waits, or one of its steps will be tried again.
    Suspended,
    /// The step has used up its attempts.
    StepFailed(StepFailed),
    /// The request was wrong, or the database failed.
    Failed { error: String, is_permanent: bool },
}

impl StepHalt {
    pub(in super::super) const SUSPENDED: &str =
        "the job is suspended until its sleep or wait is over, or its step is tried again";

    /// Whether a Rust handler's error comes from [`StepHalt::Suspended`].
    pub(super) fn is_suspension(error: &HandlerError) -> bool {
        error.to_string().contains(Self::SUSPENDED)
    }

    pub(in super::super) fn retry(name: &str, problem: impl std::fmt::Display) -> Self {
        Self::Failed {
            error: format!("step `{name:.NAME_BYTES_MAX$}`: {problem}"),
            is_permanent: false,
        }
    }

    pub(super) fn reused(name: &str) -> Self {
        Self::retry(name, "has already finished; give each step its own name")
    }

    pub(super) fn not_running(name: &str) -> Self {
        Self::retry(name, "is not running; give each step its own name")
    }

    /// Converts an error of the database. A value that it cannot store fails the job for good,
    /// because the next attempt would produce the same value.
    pub(in super::super) fn of(name: &str, error: &Error) -> Self {
        let is_permanent = error.kind() == ErrorKind::TooLarge
            || error.sqlstate().is_some_and(|code| code.starts_with("22") || code == "54001");
        let hint = error.hint().map(|hint| format!("\n{hint}")).unwrap_or_default();
        Self::Failed { error: format!("step `{name}`: {}{hint}", error.chain()), is_permanent }
    }
}

impl From<StepFailed> for StepHalt {
    fn from(failure: StepFailed) -> Self {
        Self::StepFailed(failure)
    }
}

impl From<StepHalt> for HandlerError {
    fn from(halt: StepHalt) -> Self {
        match halt {
            StepHalt::Suspended => Self::retry(StepHalt::SUSPENDED),
            StepHalt::StepFailed(failure) => failure.into(),
            StepHalt::Failed { error, is_permanent: true } => Self::permanent(error),
            StepHalt::Failed { error, is_permanent: false } => Self::retry(error),
        }
    }
}
