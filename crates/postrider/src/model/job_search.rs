//! Searches in jobs, and summaries of many jobs: counts by state and groups of errors.

use std::str::FromStr;

use serde::Serialize;
use time::OffsetDateTime;

use super::count::Count;
use super::job::JobView;
use crate::{EndReason, Invalid};

/// What to look for in the jobs that a [`crate::admin::JobFilter`] selects. No index serves these
/// searches, so set the filter's `look_max` to bound them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct JobSearch {
    pub(crate) subject: Option<String>,
    pub(crate) arguments: Option<String>,
    pub(crate) error: Option<String>,
    /// Matches any of these; empty for all jobs.
    pub(crate) reasons: Vec<EndReason>,
    pub(crate) only_waiting: bool,
    pub(crate) no_children: bool,
    pub(crate) since: Option<OffsetDateTime>,
    pub(crate) until: Option<OffsetDateTime>,
}

impl JobSearch {
    /// Matches the exact subject of a job's event or of one of its waits, or the key of an
    /// enqueued job.
    #[must_use]
    pub fn subject(self, subject: Option<String>) -> Self {
        Self { subject, ..self }
    }

    /// Matches arguments that contain this JSON object or, ignoring case, any other text.
    #[must_use]
    pub fn arguments(self, arguments: Option<String>) -> Self {
        Self { arguments, ..self }
    }

    /// Matches a last error that contains this text, ignoring case.
    #[must_use]
    pub fn error(self, error: Option<String>) -> Self {
        Self { error, ..self }
    }

    /// Matches the discarded and cancelled jobs that have ended for this reason, and the pending
    /// ones whose last attempt has.
    #[must_use]
    pub fn reason(self, reason: Option<EndReason>) -> Self {
        Self { reasons: Vec::from_iter(reason), ..self }
    }

    /// Matches only the jobs that are suspended in a sleep or wait, whose state is scheduled.
    #[must_use]
    pub fn waiting(self, only_waiting: bool) -> Self {
        Self { only_waiting, ..self }
    }

    /// Leaves out the jobs that a step has started as its children.
    #[must_use]
    pub fn no_children(self, no_children: bool) -> Self {
        Self { no_children, ..self }
    }

    /// Matches jobs that ended at or after this time. An unfinished job counts by its creation.
    #[must_use]
    pub fn since(self, since: Option<OffsetDateTime>) -> Self {
        Self { since, ..self }
    }

    /// Matches jobs that ended before this time. An unfinished job counts by its creation.
    #[must_use]
    pub fn until(self, until: Option<OffsetDateTime>) -> Self {
        Self { until, ..self }
    }

    /// Returns whether the search matches every job.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns whether the matches depend on the text of errors or arguments.
    #[doc(hidden)]
    #[must_use]
    pub fn reads_job_text(&self) -> bool {
        [&self.error, &self.arguments].into_iter().flatten().any(|text| !text.trim().is_empty())
    }
}

/// A state as a list's filter takes it: one of [`JobView`], or `waiting`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedState {
    /// The state for the [`crate::admin::JobFilter`].
    pub state: Option<JobView>,
    /// The argument for [`JobSearch::waiting`].
    pub only_waiting: bool,
}

impl FromStr for ListedState {
    type Err = Invalid;

    fn from_str(word: &str) -> Result<Self, Invalid> {
        let only_waiting = word == "waiting";
        let state = if only_waiting { JobView::Scheduled } else { word.parse()? };
        Ok(Self { state: Some(state), only_waiting })
    }
}

/// The number of jobs in one state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StateCount {
    /// The state.
    pub state: JobView,
    /// The count, or a lower bound if counting stopped early.
    pub jobs: Count,
    /// How many of the scheduled jobs are suspended in a sleep or wait. Absent for other states.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiting: Option<Count>,
    /// How many of the discarded jobs have failed, and have not expired, been skipped or the like.
    /// Absent for other states, and for the deliveries of an endpoint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed: Option<Count>,
}

/// The due, the running and the failed jobs of the whole instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobTotals {
    /// Jobs that are due, and wait for a worker.
    pub due: Count,
    /// Jobs that a worker has claimed.
    pub running: Count,
    /// Jobs that failed and wait for their next attempt.
    pub retryable: Count,
    /// Jobs that failed for good.
    pub discarded: Count,
}

/// The jobs of a subscription or job kind that are due, and wait to be started.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DueJobs {
    /// The subscription or job kind.
    pub subscription: String,
    /// Its queue.
    pub queue: String,
    /// The count, or a lower bound if counting stopped early.
    pub jobs: Count,
    /// Whether workers can run them: they have a handler, and neither they nor their queue is
    /// paused.
    pub is_for_workers: bool,
}

/// Jobs of one subscription or kind whose errors differ only in numbers, ids and quoted values.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ErrorGroup {
    /// The subscription or job kind.
    pub subscription: String,
    /// The number of jobs.
    pub jobs: i64,
    /// The newest job.
    pub job_id: i64,
    /// The error of the newest job.
    pub error: String,
    /// Text that all these errors contain, for the `error` filter of lists and bulk actions. Absent
    /// if they share no text, if it would also select another listed group of the subscription, or
    /// if the caller may not search errors. It may still match jobs that were not examined.
    pub common_text: Option<String>,
}

/// The most frequent errors of the newest matching jobs.
#[derive(Debug, Clone, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ErrorGroups {
    /// Up to 100 groups, largest first.
    pub items: Vec<ErrorGroup>,
    /// Whether older jobs may match that were not examined.
    pub is_partial: bool,
}
