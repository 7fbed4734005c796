//! Everything that happened about one subject: its events, their deliveries, and its jobs.

use std::fmt;
use std::str::FromStr;

use serde::Serialize;
use time::OffsetDateTime;

use super::step::{JobStep, StepKind, StepState};
use crate::Invalid;

/// The most changed columns that a description names.
const COLUMNS_NAMED: usize = 8;

/// Selects a page of a subject's timeline.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct TimelineFilter {
    /// The exact subject of events and waits, which is also the key of enqueued jobs.
    pub subject: String,
    /// Only what belongs to this tenant.
    pub tenant: Option<String>,
    /// The `next` of the previous page.
    pub before: Option<String>,
    /// The most events on a page, 1 to 100. It has as many jobs with the key, and as many that
    /// wait.
    pub limit: i64,
    /// The most events, steps and jobs to search for one page.
    pub look_max: i64,
}

impl TimelineFilter {
    /// Selects the newest page, of all tenants.
    #[must_use]
    pub fn new(subject: impl Into<String>) -> Self {
        Self { subject: subject.into(), tenant: None, before: None, limit: 50, look_max: 50_000 }
    }
}

/// The newest events and jobs of a subject, with all that followed from them.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Timeline {
    /// The entries, oldest first.
    pub items: Vec<TimelineEntry>,
    /// Pass this as `before` to look further back; null once everything was searched.
    pub next: Option<String>,
    /// The time of the oldest event that was searched; null if there are no older ones.
    #[serde(with = "time::serde::rfc3339::option")]
    pub looked_back_to: Option<OffsetDateTime>,
    /// Whether the search had the optional index by subject.
    pub is_indexed: bool,
    /// What the page leaves out, and how to get it.
    pub notes: Vec<String>,
}

/// What an entry of a timeline is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TimelineKind {
    /// An event that is neither a row change nor an incoming webhook.
    Event,
    /// An event of a type that a watch records.
    RowChange,
    /// An event that a source received.
    IncomingWebhook,
    /// The job of an event for a handler, a broker or another sink.
    Delivery,
    /// The job of an event for a customer's endpoint.
    Webhook,
    /// A job that was enqueued with the subject as its key, or that waits or has waited for it.
    Job,
    /// A step that runs the handler's code.
    Step,
    /// A step that sleeps.
    Sleep,
    /// A step that waits for an event or a condition.
    Wait,
    /// A step that starts jobs.
    Children,
}

postrider_core::names!(pub TimelineKind {
    Event = "event",
    RowChange = "row_change",
    IncomingWebhook = "incoming_webhook",
    Delivery = "delivery",
    Webhook = "webhook",
    Job = "job",
    Step = "step",
    Sleep = "sleep",
    Wait = "wait",
    Children = "children",
});

impl fmt::Display for TimelineKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.as_str().replace('_', " "))
    }
}

/// An event, a job or a step. It has no payload, arguments or result.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct TimelineEntry {
    /// When it began; for a wait that has ended, when it did.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// What it is.
    pub kind: TimelineKind,
    /// The event's type, the job's subscription or kind, or the step's name.
    pub name: String,
    /// The state of the event, job or step.
    pub state: String,
    /// The tenant; empty for none.
    pub tenant: String,
    /// Its circumstances in words, such as the table of a row change or the states of children.
    pub detail: Option<String>,
    /// How long it took until its end, including any time in the queue.
    pub duration_ms: Option<i64>,
    /// The event, or the event that a job delivers.
    pub event_seq: Option<i64>,
    /// The job, or the job of a step.
    pub job_id: Option<i64>,
    /// The endpoint of a webhook.
    pub endpoint_id: Option<i64>,
    /// The group that lists a step's children.
    pub group_id: Option<i64>,
    /// A job's last error, unless it has gone on since.
    pub error: Option<String>,
    /// Whether it is a job that is suspended in a sleep or wait. Its `state` is then `scheduled`.
    pub is_suspended: bool,
    /// The first 100 columns that an update has changed; empty if they are redacted.
    pub changed_columns: Vec<String>,
    /// The branch that has won, if the step is a race.
    pub winner: Option<String>,
}

impl TimelineEntry {
    pub(crate) fn new(at: OffsetDateTime, kind: TimelineKind, name: String, state: &str) -> Self {
        Self {
            at,
            kind,
            name,
            state: state.to_owned(),
            tenant: String::new(),
            detail: None,
            duration_ms: None,
            event_seq: None,
            job_id: None,
            endpoint_id: None,
            group_id: None,
            error: None,
            is_suspended: false,
            changed_columns: Vec::new(),
            winner: None,
        }
    }

    /// Returns the state for display, which is `waiting` for a suspended job.
    #[must_use]
    pub fn shown_state(&self) -> &str {
        if self.is_suspended { "waiting" } else { &self.state }
    }

    /// Returns the `detail` together with the changed columns or the winner.
    #[must_use]
    pub fn description(&self) -> Option<String> {
        let mut parts = Vec::from_iter(self.detail.clone());
        parts.extend(self.winner.as_ref().map(|winner| format!("race won by {winner}")));

        let columns = &self.changed_columns;
        let (named, others) = columns.split_at(columns.len().min(COLUMNS_NAMED));
        if !named.is_empty() {
            let more = if others.is_empty() { "" } else { " and more" };
            parts.push(format!("{}{more}", named.join(", ")));
        }
        (!parts.is_empty()).then(|| parts.join(": "))
    }

    /// Returns the entry for a step of this entry's job.
    pub(crate) fn of_step(&self, step: &JobStep) -> Self {
        let (kind, at) = match step.kind {
            StepKind::Work => (TimelineKind::Step, step.started_at),
            StepKind::Sleep => (TimelineKind::Sleep, step.started_at),
            StepKind::Children => (TimelineKind::Children, step.started_at),
            // It then comes after the event that has ended it.
            StepKind::Event | StepKind::Condition => {
                (TimelineKind::Wait, step.finished_at.unwrap_or(step.started_at))
            }
        };

        Self {
            tenant: self.tenant.clone(),
            detail: describe_step(step),
            duration_ms: step.duration_ms,
            job_id: self.job_id,
            winner: step.winner.clone(),
            group_id: step.children.as_ref().map(|children| children.group_id),
            ..Self::new(at, kind, step.name.clone(), step.state.as_str())
        }
    }
}

fn describe_step(step: &JobStep) -> Option<String> {
    if let Some(children) = &step.children {
        let noun = if children.total == 1 { "child" } else { "children" };
        let states = children.by_state().map(|(state, count, _)| format!("{count} {state}"));
        return Some(format!("{} {noun}: {}", children.total, Vec::from_iter(states).join(", ")));
    }

    if let (Some(types), Some(subject)) = (&step.event_type, &step.subject) {
        let lead = match (step.kind, step.state) {
            (StepKind::Condition, _) => "checked after",
            (_, StepState::Waiting) => "waits for",
            _ => "waited for",
        };
        return Some(format!("{lead} {} about {subject}", types.replace(", ", " or ")));
    }
    (step.failures > 0).then(|| format!("failed attempts: {}", step.failures))
}

/// Where each of the three searches of a timeline goes on. Each reads below its number, so that 0
/// ends it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TimelineCursor {
    pub(crate) event_seq: i64,
    pub(crate) keyed_job_id: i64,
    pub(crate) waiting_job_id: i64,
}

impl TimelineCursor {
    pub(crate) const NEWEST: Self =
        Self { event_seq: i64::MAX, keyed_job_id: i64::MAX, waiting_job_id: i64::MAX };
    pub(crate) const END: Self = Self { event_seq: 0, keyed_job_id: 0, waiting_job_id: 0 };
}

impl fmt::Display for TimelineCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.event_seq, self.keyed_job_id, self.waiting_job_id)
    }
}

impl FromStr for TimelineCursor {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        let numbers: Option<Vec<i64>> = text.split('.').map(|part| part.parse().ok()).collect();
        match numbers.as_deref() {
            Some(&[event_seq, keyed_job_id, waiting_job_id]) => {
                Ok(Self { event_seq, keyed_job_id, waiting_job_id })
            }
            _ => Err(Invalid::new("before", "expected the `next` of a page, such as 120.0.7")),
        }
    }
}
