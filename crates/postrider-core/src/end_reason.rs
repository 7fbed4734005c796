//! Why an attempt or a job ended without completing.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Why an attempt or a job ended without completing. Decide by this, and not by an error's text.
///
/// A job that has used up its attempts has the reason of the last one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum EndReason {
    /// The handler, the receiver or the filter reported an error.
    Failed,
    /// The handler or the receiver took longer than the timeout.
    TimedOut,
    /// The process or worker that ran it died or hung.
    Crashed,
    /// The receiver or the database could not be reached.
    Unreachable,
    /// The attempt was put off, usually because the handler or the receiver asked for that.
    Snoozed,
    /// A step began to sleep or to wait.
    Suspended,
    /// The code differs from the job's stored steps, or has a lower workflow version.
    Held,
    /// The attempt was interrupted through no fault of its own, as by a shutdown.
    Stopped,
    /// An operator or the application cancelled the job, its group or its parent.
    Cancelled,
    /// The job had not started by its deadline.
    Expired,
    /// An operator let the job's key go on without it.
    Skipped,
    /// A newer job does its work, because it is debounced or belongs to a timer.
    Replaced,
    /// The job's timer or its row has changed or is gone.
    Obsolete,
    /// The job's endpoint was disabled.
    Disabled,
    /// The job's subscription, kind or endpoint was deleted.
    Deleted,
    /// The job has moved to another database with its tenant.
    Moved,
    /// The job's data was erased.
    Erased,
}

crate::names!(pub EndReason parsed as "reason" {
    Failed = "failed",
    TimedOut = "timed_out",
    Crashed = "crashed",
    Unreachable = "unreachable",
    Snoozed = "snoozed",
    Suspended = "suspended",
    Held = "held",
    Stopped = "stopped",
    Cancelled = "cancelled",
    Expired = "expired",
    Skipped = "skipped",
    Replaced = "replaced",
    Obsolete = "obsolete",
    Disabled = "disabled",
    Deleted = "deleted",
    Moved = "moved",
    Erased = "erased",
});

impl EndReason {
    /// Every reason. Later releases may add some.
    pub const ALL: &'static [Self] = &Self::VARIANTS;

    /// Whether something went wrong. Only such an end raises an alert or is charted as a failure.
    #[must_use]
    pub fn is_failure(self) -> bool {
        matches!(self, Self::Failed | Self::TimedOut | Self::Crashed | Self::Unreachable)
    }

    /// Whether a job that has ended so is meant not to run any more. Postrider offers no retry for
    /// it, and a bulk retry leaves it out.
    #[must_use]
    pub fn rules_out_retry(self) -> bool {
        use EndReason::{Erased, Expired, Moved, Obsolete, Replaced, Skipped};
        matches!(self, Expired | Skipped | Replaced | Obsolete | Moved | Erased)
    }

    /// Says in words what has happened to a job.
    #[must_use]
    pub fn words(self) -> &'static str {
        match self {
            Self::Failed => "it failed",
            Self::TimedOut => "it took longer than its timeout",
            Self::Crashed => "its process died or hung",
            Self::Unreachable => "its receiver or the database could not be reached",
            Self::Snoozed => "it was put off",
            Self::Suspended => "a step sleeps or waits",
            Self::Held => "the code differs from its stored steps, or has a lower version",
            Self::Stopped => "its attempt was interrupted",
            Self::Cancelled => "somebody cancelled it, its group or its parent",
            Self::Expired => "it had not started by its deadline",
            Self::Skipped => "an operator let its key go on without it",
            Self::Replaced => "a newer job does its work",
            Self::Obsolete => "its timer or its row has changed or is gone",
            Self::Disabled => "its endpoint was disabled",
            Self::Deleted => "its subscription, kind or endpoint was deleted",
            Self::Moved => "it has moved to another database with its tenant",
            Self::Erased => "its data was erased",
        }
    }
}

impl fmt::Display for EndReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
