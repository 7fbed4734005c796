//! Why jobs and their attempts have ended, beside the released structs that cannot get a field for
//! that.

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;

use super::job::{JobAttempt, JobDetail, JobSummary};
use super::job_context::JobContext;
use crate::{EndReason, Event};

/// Reads a stored reason. One that a later release has added counts as none.
pub(crate) fn stored_reason(name: Option<&str>) -> Option<EndReason> {
    name?.parse().ok()
}

/// A job or an attempt with the reason of its end, for JSON.
#[derive(Debug, Serialize)]
pub struct WithReason<T> {
    /// The job or the attempt.
    #[serde(flatten)]
    pub item: T,
    /// Why it has ended, if it has a reason.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<EndReason>,
}

/// A [`JobDetail`] with its [`JobContext`] and the reason of each attempt, for JSON.
#[derive(Debug, Serialize)]
pub struct JobJson {
    #[serde(flatten)]
    summary: JobSummary,
    arguments: Option<Box<RawValue>>,
    key: Option<String>,
    #[serde(with = "time::serde::rfc3339::option")]
    tick_at: Option<OffsetDateTime>,
    output: Option<Box<RawValue>>,
    attempts: Vec<WithReason<JobAttempt>>,
    event: Option<Event>,
    #[serde(flatten)]
    context: JobContext,
}

impl JobJson {
    /// Joins a job and its context.
    #[must_use]
    pub fn new(detail: JobDetail, context: JobContext) -> Self {
        let JobDetail { summary, arguments, key, tick_at, output, attempts, event } = detail;
        let with_reason = |item| WithReason { reason: context.reason_of(&item), item };
        let attempts = attempts.into_iter().map(with_reason).collect();

        Self { summary, arguments, key, tick_at, output, attempts, event, context }
    }
}
