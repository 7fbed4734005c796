//! Job states, their transitions, and the result of settling a job.
//!
//! [`JobState::may_become`] defines the allowed transitions. The database mirrors it in CHECK
//! constraints.

use serde::{Deserialize, Serialize};

/// The state of a job. A scheduled job is pending with a future `due_at`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum JobState {
    /// Waiting for a worker, or for its `due_at` time.
    Pending,
    /// Leased to a worker's session.
    Running,
    /// Done. Final.
    Completed,
    /// Failed permanently or ran out of attempts. Final, but can be retried manually.
    Discarded,
    /// Cancelled manually, or its subscription was deleted. Final, but can be retried manually.
    Cancelled,
}

crate::names!(pub JobState {
    Pending = "pending",
    Running = "running",
    Completed = "completed",
    Discarded = "discarded",
    Cancelled = "cancelled",
});

impl JobState {
    /// All states, in lifecycle order.
    pub const ALL: [Self; 5] = Self::VARIANTS;

    /// Whether a job may move from this state to `next`.
    ///
    /// | from | to | who |
    /// |---|---|---|
    /// | pending | running | a worker claims it |
    /// | pending | cancelled | an operator, or the subscription was deleted |
    /// | pending | discarded | its filter failed, or its last attempt died with its process |
    /// | running | pending | retry, snooze, graceful stop, rescue |
    /// | running | completed, discarded, cancelled | its worker settles it |
    /// | discarded, cancelled | pending | an operator retries it |
    ///
    /// ```
    /// # use postrider_core::JobState::{Completed, Pending, Running};
    /// assert!(Pending.may_become(Running));
    /// assert!(!Completed.may_become(Running));
    /// ```
    #[must_use]
    pub fn may_become(self, next: Self) -> bool {
        use JobState::{Cancelled, Completed, Discarded, Pending, Running};
        matches!(
            (self, next),
            (Pending, Running | Cancelled | Discarded)
                | (Running, Pending | Completed | Discarded | Cancelled)
                | (Discarded | Cancelled, Pending)
        )
    }

    /// Whether no automatic transition leaves this state.
    #[must_use]
    pub fn is_final(self) -> bool {
        matches!(self, Self::Completed | Self::Discarded | Self::Cancelled)
    }
}

/// Why a job exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// Created by the relay, at most once per event and subscription.
    Fanout,
    /// A replay of past events.
    Replay,
    /// A manual redelivery.
    Redeliver,
    /// A test event to one endpoint.
    Test,
    /// An application enqueued it.
    Enqueue,
}

/// The result of settling a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Settled {
    /// The caller had the lease, and the job is now settled.
    Settled,
    /// The lease was lost: another worker has leased the job or has settled it. The caller's result
    /// was ignored.
    Stale,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_completed_job_never_moves_again() {
        assert!(JobState::ALL.iter().all(|next| !JobState::Completed.may_become(*next)));
    }

    #[test]
    fn only_pending_jobs_start_running() {
        for state in JobState::ALL {
            assert_eq!(state.may_become(JobState::Running), state == JobState::Pending);
        }
    }
}
