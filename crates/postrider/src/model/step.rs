//! A job's steps, progress and groups, as operators see them.

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;

use super::group::GroupName;
use crate::Event;

/// A job's steps, progress and groups.
#[derive(Debug, Clone, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobSteps {
    /// The finished steps in the order in which they finished, then any unfinished sleep or wait.
    /// A step that is running or has failed is not stored.
    pub steps: Vec<JobStep>,
    /// The last progress that the handler reported.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub progress: Option<Box<RawValue>>,
    /// When the handler reported it.
    #[serde(with = "time::serde::rfc3339::option")]
    pub progress_at: Option<OffsetDateTime>,
    /// The job's newest 20 groups. Only a unique job can have several.
    pub groups: Vec<GroupName>,
}

/// The state of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum StepState {
    /// It ran, and its result is stored.
    Completed,
    /// A sleep that has not ended.
    Sleeping,
    /// A sleep that has ended.
    Slept,
    /// A wait that has not ended.
    Waiting,
    /// A wait that got its event.
    Received,
    /// A wait that reached its deadline without an event.
    TimedOut,
    /// A sleep or wait whose job ended first.
    Interrupted,
}

postrider_core::names!(pub StepState {
    Completed = "completed",
    Sleeping = "sleeping",
    Slept = "slept",
    Waiting = "waiting",
    Received = "received",
    TimedOut = "timed_out",
    Interrupted = "interrupted",
});

/// A step, sleep or wait of a job.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobStep {
    /// The name.
    pub name: String,
    /// The state.
    pub state: StepState,
    /// When it started.
    #[serde(with = "time::serde::rfc3339")]
    pub started_at: OffsetDateTime,
    /// When it finished.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
    /// How long it took, once it has finished.
    pub duration_ms: Option<i64>,
    /// When a sleep ends, or a wait times out.
    #[serde(with = "time::serde::rfc3339::option")]
    pub deadline: Option<OffsetDateTime>,
    /// The type of the awaited event.
    pub event_type: Option<String>,
    /// The subject of the awaited event.
    pub subject: Option<String>,
    /// The time before which events do not count for a wait.
    #[serde(with = "time::serde::rfc3339::option")]
    pub since: Option<OffsetDateTime>,
    /// The result of a completed step.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub result: Option<Box<RawValue>>,
    /// The job's copy of the event that ended a wait.
    pub event: Option<Event>,
    /// The size of the result or event, if it is omitted. The largest are, so that the others fit
    /// into 1 MiB.
    pub omitted_bytes: Option<i32>,
}
