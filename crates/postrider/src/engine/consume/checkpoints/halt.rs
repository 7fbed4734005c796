//! Why a step returns no result.

use postrider_core::{HandlerError, Suspended};

use crate::{Error, ErrorKind};

pub(super) const NAME_BYTES_MAX: usize = 255;

/// Why a handler cannot go on.
pub(in super::super) enum StepHalt {
    /// The job sleeps or waits, or one of its steps will be tried again.
    Suspended,
    /// Another branch has won the race around the call.
    Lost,
    /// The handler has ended, or must stop.
    Closed,
    /// The handler has broken a rule, which fails the attempt even if it catches this.
    Mistake(String),
    /// The request was wrong, or the database failed.
    Failed { error: String, is_permanent: bool },
}

impl StepHalt {
    pub(in super::super) const LOST: &str = "another branch has won the race";
    pub(in super::super) const CLOSED: &str =
        "the handler has ended or must stop; await each step before it ends";

    pub(in super::super) fn retry(name: &str, problem: impl std::fmt::Display) -> Self {
        Self::Failed { error: about(name, problem), is_permanent: false }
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

/// Says of which step `problem` speaks.
pub(super) fn about(name: &str, problem: impl std::fmt::Display) -> String {
    format!("step `{name:.NAME_BYTES_MAX$}`: {problem}")
}

impl From<StepHalt> for HandlerError {
    fn from(halt: StepHalt) -> Self {
        match halt {
            StepHalt::Suspended => Suspended.into(),
            StepHalt::Lost => Self::retry(StepHalt::LOST),
            StepHalt::Closed => Self::retry(StepHalt::CLOSED),
            StepHalt::Mistake(words) => Self::retry(words),
            StepHalt::Failed { error, is_permanent: true } => Self::permanent(error),
            StepHalt::Failed { error, is_permanent: false } => Self::retry(error),
        }
    }
}
