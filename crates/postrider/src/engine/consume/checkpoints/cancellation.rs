//! What a run knows of its job's cancellation, after which no step may begin.
//!
//! The statements that load and store steps bring the answer along, so a step that follows them at
//! once costs no statement of its own.

use std::time::Duration;

use tokio::time::Instant;

/// For how long the answer "not cancelled" lets steps begin.
const ANSWER_LASTS: Duration = Duration::from_millis(10);

#[derive(Default)]
pub(super) enum Cancellation {
    #[default]
    Unknown,
    NoneAt(Instant),
    Found,
}

impl Cancellation {
    pub(super) fn note(&mut self, is_cancelled: bool) {
        *self = if is_cancelled { Self::Found } else { Self::NoneAt(Instant::now()) };
    }

    /// Notes that a step has ended without bringing an answer: it has failed, or was stored in the
    /// handler's transaction.
    pub(super) fn outdate(&mut self) {
        if let Self::NoneAt(_) = self {
            *self = Self::Unknown;
        }
    }

    /// Returns whether the job is cancelled, or `None` if the database must be asked.
    pub(super) fn known(&self) -> Option<bool> {
        match self {
            Self::NoneAt(at) if at.elapsed() < ANSWER_LASTS => Some(false),
            Self::NoneAt(_) | Self::Unknown => None,
            Self::Found => Some(true),
        }
    }
}
