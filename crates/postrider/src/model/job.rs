//! Jobs as operators see them: states, filters, and the results of actions.

use std::fmt;

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::{Event, JobState};

/// A job's state as shown to users: a pending job with a due time in the future is scheduled or,
/// after a failed attempt, retryable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum JobView {
    /// Due, and waiting for a worker.
    Pending,
    /// Waiting for a first attempt in the future, or suspended in a sleep or wait.
    Scheduled,
    /// Failed, and waiting for its next attempt.
    Retryable,
    /// Claimed by a worker.
    Running,
    /// Finished successfully.
    Completed,
    /// Failed permanently (a dead letter).
    Discarded,
    /// Cancelled before it could complete.
    Cancelled,
}

postrider_core::names!(pub JobView parsed as "state" {
    Pending = "pending",
    Scheduled = "scheduled",
    Retryable = "retryable",
    Running = "running",
    Completed = "completed",
    Discarded = "discarded",
    Cancelled = "cancelled",
});

impl JobView {
    /// Every state.
    pub const ALL: [Self; 7] = Self::VARIANTS;

    /// Returns the state that is stored.
    #[must_use]
    pub fn stored(self) -> JobState {
        match self {
            Self::Pending | Self::Scheduled | Self::Retryable => JobState::Pending,
            Self::Running => JobState::Running,
            Self::Completed => JobState::Completed,
            Self::Discarded => JobState::Discarded,
            Self::Cancelled => JobState::Cancelled,
        }
    }
}

impl fmt::Display for JobView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Which jobs to list. Fields that are `None` match everything.
#[derive(Debug, Clone)]
pub struct JobFilter {
    /// The state.
    pub state: Option<JobView>,
    /// The name of the subscription; also matches deleted ones.
    pub subscription: Option<String>,
    /// The queue of their subscription.
    pub queue: Option<String>,
    /// The tenant.
    pub tenant: Option<String>,
    /// Only rows below this id: `Page::next` of the previous page.
    pub before: Option<i64>,
    /// The page size, 1 to [`crate::admin::PAGE_MAX`]. Defaults to 50.
    pub limit: i64,
    /// The maximum number of rows to scan when no index serves the filter. The page may then be
    /// short, and `Page::next` resumes the scan. By default, the scan continues until the page is
    /// full.
    pub look_max: Option<i64>,
}

impl Default for JobFilter {
    fn default() -> Self {
        Self {
            state: None,
            subscription: None,
            queue: None,
            tenant: None,
            before: None,
            limit: 50,
            look_max: None,
        }
    }
}

/// A job in a list.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct JobSummary {
    /// The id.
    pub id: i64,
    /// The state.
    pub state: JobView,
    /// The name of its subscription.
    pub subscription: String,
    /// Whether the subscription was deleted.
    pub subscription_deleted: bool,
    /// The queue.
    pub queue: String,
    /// The origin: `fanout`, `replay`, `redeliver`, `test`, `enqueue`.
    pub origin: String,
    /// The tenant.
    pub tenant: String,
    /// The priority: 1 runs first, 4 last.
    pub priority: i16,
    /// How many attempts were started.
    pub attempt: i32,
    /// The maximum number of attempts.
    pub attempts_max: i32,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// The earliest time at which the job may run, if it is unfinished.
    #[serde(with = "time::serde::rfc3339::option")]
    pub due_at: Option<OffsetDateTime>,
    /// When its last attempt started.
    #[serde(with = "time::serde::rfc3339::option")]
    pub started_at: Option<OffsetDateTime>,
    /// When it finished.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
    /// When cancellation was requested, if the job is still running.
    #[serde(with = "time::serde::rfc3339::option")]
    pub cancel_requested_at: Option<OffsetDateTime>,
    /// The process that runs it or ran it last.
    pub worker: Option<String>,
    /// The event's sequence number.
    pub event_seq: Option<i64>,
    /// The event's id; `None` when the event has expired.
    pub event_id: Option<Uuid>,
    /// The event's type.
    pub event_type: Option<String>,
    /// The event's subject.
    pub subject: Option<String>,
    /// The error of the last failed attempt.
    pub last_error: Option<String>,
}

impl JobSummary {
    /// Returns the last error, unless a later attempt completed the job or began a sleep or wait.
    #[must_use]
    pub fn unresolved_error(&self) -> Option<&str> {
        let is_resolved = matches!(self.state, JobView::Completed | JobView::Scheduled);
        self.last_error.as_deref().filter(|_| !is_resolved)
    }
}

/// The details of a job.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct JobDetail {
    /// The fields shown in lists.
    #[serde(flatten)]
    pub summary: JobSummary,
    /// The arguments; `None` for a delivery.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub arguments: Option<Box<RawValue>>,
    /// The key, if the job was enqueued with one.
    pub key: Option<String>,
    /// The tick of the periodic job that enqueued it.
    #[serde(with = "time::serde::rfc3339::option")]
    pub tick_at: Option<OffsetDateTime>,
    /// The handler's output, once the job has completed.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub output: Option<Box<RawValue>>,
    /// The latest 1,000 attempts at most, in order. Only the last can be running or successful.
    pub attempts: Vec<JobAttempt>,
    /// The job's event; `None` when it has expired.
    pub event: Option<Event>,
}

/// One attempt of a job.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct JobAttempt {
    /// The attempt number, starting at 1. Snoozes and shutdowns do not use up an attempt.
    pub attempt: i32,
    /// When it started.
    #[serde(with = "time::serde::rfc3339::option")]
    pub started_at: Option<OffsetDateTime>,
    /// When it ended.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
    /// The process that ran it.
    pub worker: Option<String>,
    /// `running`, `completed`, `retry`, `snoozed`, `discarded`, `cancelled`, `released` or `lost`.
    pub outcome: String,
    /// What went wrong.
    pub error: Option<String>,
    /// The request and the response, for a webhook delivery.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub report: Option<Box<RawValue>>,
}

/// The result of retrying a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "state")]
pub enum Retried {
    /// The job was scheduled for later, and is now due.
    DueNow,
    /// The job was already due.
    WasDue,
    /// The job was discarded or cancelled, and is pending again.
    Revived,
    /// The job is running or completed.
    Conflict(JobState),
    /// The job cannot run, because its event has expired or its payload was erased.
    EventGone,
    /// The job cannot run, because its subscription was deleted.
    SubscriptionDeleted,
    /// There is no such job.
    NotFound,
}

/// The result of cancelling a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "state")]
pub enum Cancelled {
    /// The job was waiting, and will not run.
    Cancelled,
    /// The job is running, and its worker was asked to stop it. This takes up to a third of a lease
    /// (5 seconds by default).
    AskedToStop,
    /// The job has already finished.
    AlreadyFinished(JobState),
    /// There is no such job.
    NotFound,
}
