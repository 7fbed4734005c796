//! An event's trail: what became of it at every subscription and endpoint.

use std::fmt;

use serde::Serialize;
use time::OffsetDateTime;

use super::event::EventDetail;
use super::job::JobView;
use super::waiting::Waiting;
use crate::EndReason;

/// An event, and what became of it at every subscription and endpoint.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct EventTrail {
    /// The event and its fan-out.
    #[serde(flatten)]
    pub detail: EventDetail,
    /// The most serious outcome among the recipients.
    pub outcome: EventOutcome,
    /// The outcome in words: the jobs by state or, before the fan-out, what happens next.
    pub summary: String,
    /// Up to 500 subscriptions, failures first.
    pub subscriptions: Vec<Recipient>,
    /// Up to 500 endpoints of the event's tenant, failures first.
    pub endpoints: Vec<Recipient>,
    /// Up to 500 waits that the event has ended.
    pub waits: Vec<EndedWait>,
    /// Whether every subscription and every endpoint of the tenant is listed.
    pub is_complete: bool,
    /// Remarks on recipients that are not listed.
    pub notes: Vec<String>,
}

/// A job's wait that an event has ended.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct EndedWait {
    /// The job.
    pub job_id: i64,
    /// The job's kind or subscription; null if the job is past its retention.
    pub subscription: Option<String>,
    /// The name of the wait.
    pub step: String,
    /// When it ended.
    #[serde(with = "time::serde::rfc3339")]
    pub ended_at: OffsetDateTime,
}

/// What became of an event, ordered from most to least serious.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum EventOutcome {
    /// A job was discarded, or the event is poisoned.
    Failed,
    /// A job or the fan-out failed and will be retried.
    Retrying,
    /// A job or the fan-out is waiting or running.
    InProgress,
    /// A job was cancelled.
    Cancelled,
    /// A job or recipient is not on record.
    Unknown,
    /// Every job completed, or the event has only ended waits.
    Completed,
    /// No job was created, and no wait ended.
    NotSent,
}

postrider_core::names!(pub EventOutcome {
    Failed = "failed",
    Retrying = "retrying",
    InProgress = "in_progress",
    Cancelled = "cancelled",
    Unknown = "unknown",
    Completed = "completed",
    NotSent = "not_sent",
});

impl fmt::Display for EventOutcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.as_str().replace('_', " "))
    }
}

/// A subscription or endpoint, with either its job for an event or the reason it has none.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Recipient {
    /// The subscription's name or the endpoint's current URL; `endpoint 7` once it is deleted.
    pub name: String,
    /// The id, for an endpoint.
    pub endpoint_id: Option<i64>,
    /// Whether it has been deleted since.
    pub is_deleted: bool,
    /// The job; for an endpoint, its latest delivery of the event.
    pub job: Option<TrailJob>,
    /// The sequence number of the later event whose job also covers this event.
    pub coalesced_into: Option<i64>,
    /// The replay that created the job. A subscription is listed once for each of its jobs.
    pub replay_id: Option<i64>,
    /// Why there is no job.
    pub why: Option<Explanation>,
}

impl Recipient {
    /// Returns what became of the event at this recipient.
    #[must_use]
    pub fn outcome(&self) -> EventOutcome {
        if let Some(job) = &self.job {
            return match job.state {
                JobView::Discarded if job.reason.is_none_or(EndReason::is_failure) => {
                    EventOutcome::Failed
                }
                JobView::Discarded | JobView::Cancelled => EventOutcome::Cancelled,
                JobView::Completed => EventOutcome::Completed,
                _ if job.last_error.is_some() => EventOutcome::Retrying,
                _ => EventOutcome::InProgress,
            };
        }
        match self.reason() {
            Some(NoJobReason::NotFannedOut) => EventOutcome::InProgress,
            Some(NoJobReason::FanoutCancelled) => EventOutcome::Cancelled,
            Some(NoJobReason::Expired | NoJobReason::NoRecord) => EventOutcome::Unknown,
            _ => EventOutcome::NotSent,
        }
    }

    /// Returns the job's state or, without a job, a word or two such as `not sent`.
    #[must_use]
    pub fn state(&self) -> &'static str {
        match (&self.job, self.reason()) {
            (Some(job), _) => job.state.as_str(),
            (_, Some(NoJobReason::NotFannedOut)) => "waiting",
            (_, Some(NoJobReason::Expired)) => "expired",
            (_, Some(NoJobReason::NoRecord)) => "unknown",
            _ => "not sent",
        }
    }

    /// Returns the reason that there is no job.
    #[must_use]
    pub fn reason(&self) -> Option<NoJobReason> {
        self.why.as_ref().map(|why| why.reason)
    }

    /// Returns whether it simply subscribes to other types or another tenant, now as then.
    #[must_use]
    pub fn is_unrelated(&self) -> bool {
        self.why.as_ref().is_some_and(|why| {
            !why.has_changed
                && matches!(why.reason, NoJobReason::OtherType | NoJobReason::OtherTenant)
        })
    }
}

/// The progress of a recipient's job.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct TrailJob {
    /// The id.
    pub id: i64,
    /// The state.
    pub state: JobView,
    /// How many attempts were started.
    pub attempt: i32,
    /// When the running or final attempt started.
    #[serde(with = "time::serde::rfc3339::option")]
    pub started_at: Option<OffsetDateTime>,
    /// When the job finished.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
    /// Why the job has ended, or how its last attempt did.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub reason: Option<EndReason>,
    /// The last error, unless the job has completed.
    pub last_error: Option<String>,
    /// What a pending job is waiting for, and until when.
    pub waiting: Option<Waiting>,
}

impl TrailJob {
    /// Returns whether the job was discarded, and not because it is meant not to run.
    #[must_use]
    pub fn awaits_retry(&self) -> bool {
        self.state == JobView::Discarded && !self.reason.is_some_and(EndReason::rules_out_retry)
    }
}

/// Why a subscription or endpoint has no job for an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Explanation {
    /// The reason, under the settings at the time of the fan-out.
    pub reason: NoJobReason,
    /// False if the records of that time are incomplete, so that the reason is only the likeliest.
    pub is_certain: bool,
    /// Whether the recipient's settings or, for an internal type, its exposure have changed since.
    pub has_changed: bool,
    /// The reason in words, including any doubt.
    pub sentence: String,
}

/// The reasons for having no job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum NoJobReason {
    /// The fan-out has not reached the recipient yet.
    NotFannedOut,
    /// An operator skipped the event.
    Skipped,
    /// The job that creates the event's webhook deliveries was cancelled.
    FanoutCancelled,
    /// The type was internal, and the recipient receives only external types.
    Internal,
    /// The recipient was created after the fan-out.
    CreatedLater,
    /// The endpoint was disabled.
    Disabled,
    /// The recipient subscribed to another tenant.
    OtherTenant,
    /// The recipient subscribed to other types.
    OtherType,
    /// The endpoint subscribed to other subjects.
    OtherSubject,
    /// The recipient's filter excluded the event.
    Filtered,
    /// The subscription's job finished and has been deleted.
    Expired,
    /// The endpoint matched, but no delivery is on record.
    NoRecord,
    /// The subscription got no job, and the reason is not on record.
    Unknown,
}
