//! Bulk actions, and the selection of jobs that they apply to.

use std::fmt;

use time::OffsetDateTime;

use super::job::JobView;

/// An action to apply to many jobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BulkAction {
    /// Runs scheduled and retryable jobs now. Retries discarded and cancelled jobs with all the
    /// attempts of their policy, if their event and subscription still exist.
    ///
    /// A job that has expired, or was skipped or replaced, or is obsolete, is retried only by its
    /// id. Except for a skipped one, a search for its whole error selects it too.
    Retry,
    /// Cancels waiting jobs, and asks running jobs to stop.
    Cancel,
    /// Reschedules waiting jobs.
    Move {
        /// The new time.
        run_at: OffsetDateTime,
    },
    /// Deletes finished jobs before they expire.
    Purge,
}

impl BulkAction {
    /// Returns the action's name in the audit log.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Retry => "jobs.retry",
            Self::Cancel => "jobs.cancel",
            Self::Move { .. } => "jobs.move",
            Self::Purge => "jobs.purge",
        }
    }

    /// Returns the job states that the action applies to.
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

/// Selects the jobs for a bulk action. Fields that are `None` or empty match everything.
#[derive(Debug, Clone, Default)]
pub struct JobSelection {
    /// The name of the job kind or subscription; also matches deleted ones.
    pub subscription: Option<String>,
    /// The states; empty for every state that the action applies to.
    pub states: Vec<JobView>,
    /// The tenant.
    pub tenant: Option<String>,
    /// A case-insensitive substring of the last error.
    pub error: Option<String>,
    /// Only jobs created before this time.
    pub created_before: Option<OffsetDateTime>,
    /// The cursor to resume an action from: its last [`crate::admin::BulkProgress::place`].
    pub after: Option<String>,
}

/// Formats the selection for the audit log: `jobs of mail, state discarded`.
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
