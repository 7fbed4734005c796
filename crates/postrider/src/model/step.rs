//! A job's steps, progress and groups, as operators see them.

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use uuid::Uuid;

use super::count::Count;
use super::difference::Difference;
use super::group::{GroupName, JobParent};
use super::job::{JobAttempt, JobDetail};
use crate::Event;

/// A job's steps, progress and groups.
#[derive(Debug, Clone, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobSteps {
    /// The steps in the order in which they finished or last failed, then any unfinished sleep or
    /// wait. A step that is running for the first time is not listed.
    pub steps: Vec<JobStep>,
    /// The last progress that the handler reported.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub progress: Option<Box<RawValue>>,
    /// When the handler reported it.
    #[serde(with = "time::serde::rfc3339::option")]
    pub progress_at: Option<OffsetDateTime>,
    /// The job's newest 20 groups. Only a unique job can have several.
    pub groups: Vec<GroupName>,
    /// The job that started this one as its child.
    pub parent: Option<JobParent>,
    /// The id of the event that was recorded when the job was discarded.
    pub discard_event_id: Option<Uuid>,
    /// The id of the event that was recorded when the job was cancelled.
    pub cancel_event_id: Option<Uuid>,
    /// The workflow version of the code that began the job's steps.
    pub first_version: Option<i32>,
    /// The highest workflow version that has gone on with them. No lower one takes the job.
    pub highest_version: Option<i32>,
    /// How runs have differed from earlier ones. A difference that holds the job comes last.
    pub differences: Vec<Difference>,
    /// The names of up to 20 steps without which the job has completed: they failed, and nothing
    /// awaited them. The worker's log has their errors.
    pub unseen_failures: Vec<String>,
    /// Whether the handler returned a value after it had completed the job in a transaction, so
    /// that the value is not the job's output.
    pub has_dropped_output: bool,
}

impl JobSteps {
    /// Says in a sentence each what the job has completed without, and what to do about it.
    #[must_use]
    pub fn oversights_in_words(&self) -> Vec<String> {
        let unseen = self.unseen_failures.iter().map(|step| {
            format!(
                "the job completed without its step `{step}`, which failed while nothing awaited \
                 it; the worker's log has the error"
            )
        });
        let dropped = "the value that the handler returned after `complete` is not the job's \
                       output; pass it to `complete`";

        unseen.chain(self.has_dropped_output.then(|| dropped.to_owned())).collect()
    }

    /// Names the workflow versions of the code that have run the job, unless that is only the
    /// first.
    #[must_use]
    pub fn versions_in_words(&self) -> Option<String> {
        match self.first_version.zip(self.highest_version)? {
            (1, 1) => None,
            (first, highest) if first == highest => Some(first.to_string()),
            (first, highest) => Some(format!("began with {first}, needs {highest}")),
        }
    }

    /// Returns the step in which one of the job's attempts failed.
    #[must_use]
    pub fn failed_in(&self, attempt: &JobAttempt) -> Option<&JobStep> {
        let end = attempt.finished_at?;
        self.steps.iter().rfind(|step| step.failed_attempts.iter().any(|own| own.failed_at == end))
    }

    /// Returns the step that has caused the job's unresolved error.
    #[must_use]
    pub fn failing_step(&self, job: &JobDetail) -> Option<&JobStep> {
        job.summary.unresolved_error()?;
        let attempt = job.attempts.iter().rfind(|attempt| attempt.error.is_some())?;

        // No step is running when a stored failure reaches the handler.
        let last = self.steps.last().filter(|step| step.is_stored && !step.is_handled);
        self.failed_in(attempt).or(last.filter(|step| step.state == StepState::Failed))
    }

    /// Returns the sleep or wait that ended one of the job's runs, which is logged as a snooze.
    #[must_use]
    pub fn suspended_in(&self, attempt: &JobAttempt) -> Option<&JobStep> {
        if attempt.outcome != "snoozed" || attempt.error.is_some() {
            return None;
        }

        let end = attempt.finished_at?;
        let mut waits = self.steps.iter().filter(|step| step.kind != StepKind::Work);
        waits.rfind(|wait| wait.started_at <= end && wait.finished_at.is_none_or(|at| at >= end))
    }
}

/// What a step does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum StepKind {
    /// It runs the handler's code.
    Work,
    /// It sleeps.
    Sleep,
    /// It waits for an event.
    Event,
    /// It waits until the handler's check returns something.
    Condition,
    /// It starts jobs, and waits for them.
    Children,
}

/// The state of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum StepState {
    /// It ran, its condition held, or all its children completed.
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
    /// A sleep or wait whose job ended first, or a step with children that has lost a race.
    Interrupted,
    /// It failed in the latest attempt, and the job has another.
    Retrying,
    /// It failed and is not being retried, or some of its children failed.
    Failed,
}

postrider_core::names!(pub StepState {
    Completed = "completed",
    Sleeping = "sleeping",
    Slept = "slept",
    Waiting = "waiting",
    Received = "received",
    TimedOut = "timed_out",
    Interrupted = "interrupted",
    Retrying = "retrying",
    Failed = "failed",
});

/// A step, sleep or wait of a job.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobStep {
    /// The name.
    pub name: String,
    /// What it does.
    pub kind: StepKind,
    /// The state.
    pub state: StepState,
    /// When it started. For a step that has only failed, this may be an estimate.
    #[serde(with = "time::serde::rfc3339")]
    pub started_at: OffsetDateTime,
    /// When it finished. A failed step finishes only by using up attempts of its own.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
    /// How long it took, once it has finished.
    pub duration_ms: Option<i64>,
    /// When a sleep ends, or a wait times out.
    #[serde(with = "time::serde::rfc3339::option")]
    pub deadline: Option<OffsetDateTime>,
    /// The type of the awaited event, a glob, or a list of those.
    pub event_type: Option<String>,
    /// The subject of the awaited event.
    pub subject: Option<String>,
    /// The time before which events do not count for a wait.
    #[serde(with = "time::serde::rfc3339::option")]
    pub since: Option<OffsetDateTime>,
    /// When a condition was last checked.
    #[serde(with = "time::serde::rfc3339::option")]
    pub checked_at: Option<OffsetDateTime>,
    /// The JSON path that the awaited event must match.
    pub filter: Option<String>,
    /// Whether a wait also hears events without a tenant.
    pub without_tenant: bool,
    /// The result of a completed step.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub result: Option<Box<RawValue>>,
    /// The job's copy of the event that ended a wait.
    pub event: Option<Event>,
    /// The size of the result or event, if it is omitted. The largest are, so that the others fit
    /// into 1 MiB. Ask for the step alone to get it.
    pub omitted_bytes: Option<i32>,
    /// The last error of a step that is retrying or has failed.
    pub error: Option<String>,
    /// How many of its attempts have failed.
    pub failures: i32,
    /// The latest 20 of those, oldest first, as far as they are still logged.
    pub failed_attempts: Vec<StepAttempt>,
    /// Whether the handler began another step after it got this one's stored failure, so that a
    /// plain retry keeps the failure.
    pub is_handled: bool,
    /// The jobs that it started.
    pub children: Option<StepChildren>,
    /// Whether the job has a row for it. Otherwise only its failed attempts name it.
    #[serde(skip)]
    pub(crate) is_stored: bool,
    /// The branch that has won, if it is a race.
    #[serde(skip)]
    pub(crate) winner: Option<String>,
}

impl JobStep {
    /// Creates a step of which only the name and the start are known.
    pub(crate) fn new(name: String, state: StepState, started_at: OffsetDateTime) -> Self {
        Self {
            name,
            kind: StepKind::Work,
            state,
            started_at,
            finished_at: None,
            duration_ms: None,
            deadline: None,
            event_type: None,
            subject: None,
            since: None,
            checked_at: None,
            filter: None,
            without_tenant: false,
            result: None,
            event: None,
            omitted_bytes: None,
            error: None,
            failures: 0,
            failed_attempts: Vec::new(),
            is_handled: false,
            children: None,
            is_stored: false,
            winner: None,
        }
    }

    /// Returns whether it started children, and another branch of a race ended before them.
    #[must_use]
    pub fn has_lost(&self) -> bool {
        self.state == StepState::Interrupted && self.finished_at.is_some()
    }

    /// Returns when it finished or last failed, or `None` for an unfinished sleep or wait.
    #[must_use]
    pub fn ended_at(&self) -> Option<OffsetDateTime> {
        let failed_at = self.failed_attempts.last().map_or(self.started_at, |last| last.failed_at);
        self.finished_at.or((self.kind == StepKind::Work).then_some(failed_at))
    }
}

/// A failed attempt of a step.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StepAttempt {
    /// An estimate of its start: that of the job's run, or the end of the run's previous step.
    #[serde(with = "time::serde::rfc3339")]
    pub started_at: OffsetDateTime,
    /// When it failed.
    #[serde(with = "time::serde::rfc3339")]
    pub failed_at: OffsetDateTime,
    /// The first line of the error.
    pub error: Option<String>,
}

/// The children of a step, as they are now.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StepChildren {
    /// The id of their group.
    pub group_id: i64,
    /// How many there are.
    pub total: i64,
    /// How many are pending or running.
    pub unfinished: Count,
    /// How many have completed.
    pub completed: Count,
    /// How many were discarded or cancelled.
    pub failed: Count,
    /// Whether they go on when their parent is cancelled.
    pub is_detached: bool,
    /// Up to five that are pending or running.
    pub unfinished_job_ids: Vec<i64>,
    /// Those of the first five that have completed.
    pub completed_job_ids: Vec<i64>,
    /// Up to five that were discarded, and five that were cancelled.
    pub failed_job_ids: Vec<i64>,
    /// Whether any of the failed ones was discarded.
    #[serde(skip)]
    pub(crate) has_discarded: bool,
}

impl StepChildren {
    /// Returns the name, the count and some ids for each state that has children, the worst first.
    pub fn by_state(&self) -> impl Iterator<Item = (&'static str, Count, &[i64])> {
        let failed = if self.has_discarded { "failed" } else { "cancelled" };
        let states = [
            (failed, self.failed, self.failed_job_ids.as_slice()),
            ("unfinished", self.unfinished, self.unfinished_job_ids.as_slice()),
            ("completed", self.completed, self.completed_job_ids.as_slice()),
        ];
        states.into_iter().filter(|(_, count, _)| count.at_least > 0)
    }
}
