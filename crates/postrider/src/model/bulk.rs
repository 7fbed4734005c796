//! Bulk actions, and the selection of jobs that they apply to.

use std::fmt;

use time::OffsetDateTime;

use super::job::JobView;

/// What to do with many jobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BulkAction {
    /// Those that wait for a later time run now; discarded and cancelled ones come back with all
    /// attempts of their policy, where their event and subscription are still there.
    Retry,
    /// Those that wait are called off, those that run are asked to stop.
    Cancel,
    /// Those that wait get another due time.
    Move {
        /// The new time.
        run_at: OffsetDateTime,
    },
    /// Finished ones are forgotten before their retention is over.
    Purge,
}

impl BulkAction {
    /// What the audit log calls it.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Retry => "jobs.retry",
            Self::Cancel => "jobs.cancel",
            Self::Move { .. } => "jobs.move",
            Self::Purge => "jobs.purge",
        }
    }

    /// The states in which a job can be meant.
    #[must_use]
    pub fn states(self) -> &'static [JobView] {
        use JobView::{Cancelled, Completed, Discarded, Pending, Retryable, Running, Scheduled};
        match self {
            Self::Retry => &[Scheduled, Retryable, Discarded, Cancelled],
            Self::Cancel => &[Pending, Scheduled, Retryable, Running],
            Self::Move { .. } => &[Pending, Scheduled, Retryable],
            Self::Purge => &[Completed, Discarded, Cancelled],
        }
    }
}

/// Which jobs are meant. Everything that is `None` or empty is not asked for.
#[derive(Debug, Clone, Default)]
pub struct JobSelection {
    /// The name of their kind or subscription, deleted ones of that name included.
    pub subscription: Option<String>,
    /// Where they stand; empty for every state that the action can have.
    pub states: Vec<JobView>,
    /// Their owner.
    pub tenant: Option<String>,
    /// A part of their last error, in any case.
    pub error: Option<String>,
    /// Only those that were made before.
    pub created_before: Option<OffsetDateTime>,
    /// Go on with an action that came so far: its last [`crate::admin::BulkProgress::place`].
    pub after: Option<String>,
}

/// As the audit log tells it: `jobs of mail, state discarded`.
impl fmt::Display for JobSelection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("jobs")?;
        if let Some(subscription) = &self.subscription {
            write!(f, " of {subscription}")?;
        }
        if !self.states.is_empty() {
            let states: Vec<&str> = self.states.iter().map(|view| view.as_str()).collect();
            write!(f, ", state {}", states.join(" or "))?;
        }
        if let Some(tenant) = &self.tenant {
            write!(f, ", tenant {tenant}")?;
        }
        if let Some(error) = &self.error {
            write!(f, ", error with {error:?}")?;
        }
        if let Some(before) = self.created_before {
            write!(f, ", made before {before}")?;
        }
        Ok(())
    }
}
