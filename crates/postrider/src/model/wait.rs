//! What a job waits for, and the event that it gets.

use std::time::Duration;

use postrider_core::{Event, Glob, Headers, Invalid, Payload};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};
use time::OffsetDateTime;
use uuid::Uuid;

/// The most types and globs of one wait.
const TYPES_MAX: usize = 20;

/// The events that [`crate::Workflow::wait`] and [`crate::Workflow::wait_until`] wait for, and for
/// how long.
///
/// ```no_run
/// # use std::time::Duration;
/// # use postrider::{Job, JobError, Wait};
/// # async fn example(job: Job<i64>) -> Result<(), JobError> {
/// let expense = format!("expense:{}", job.arguments);
/// let week = Duration::from_secs(7 * 24 * 60 * 60);
/// let answer = Wait::any_of(["expense.approved", "expense.rejected"], expense, week);
/// match job.workflow().wait("answer", answer).await? {
///     Some(event) => println!("the answer is {}", event.event_type),
///     None => println!("nobody has answered"),
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct Wait {
    pub(crate) types: Vec<String>,
    /// `None` for a sleep.
    pub(crate) subject: Option<String>,
    pub(crate) timeout: Duration,
    pub(crate) since: Option<OffsetDateTime>,
    pub(crate) filter: Option<String>,
    pub(crate) without_tenant: bool,
}

impl Wait {
    /// Selects the events of this type about `subject` in the job's tenant. The type must be
    /// declared, and may be a glob such as `payment.*`.
    ///
    /// The timeout may be up to a year, and counts from the run that first makes the wait.
    pub fn new(
        event_type: impl Into<String>,
        subject: impl Into<String>,
        timeout: Duration,
    ) -> Self {
        Self::any_of([event_type], subject, timeout)
    }

    /// Like [`Wait::new`], for the first event of any of up to 20 types or globs.
    pub fn any_of(
        event_types: impl IntoIterator<Item = impl Into<String>>,
        subject: impl Into<String>,
        timeout: Duration,
    ) -> Self {
        let types = event_types.into_iter().map(Into::into).collect();
        Self { types, subject: Some(subject.into()), ..Self::sleep(timeout) }
    }

    /// Ignores the events that were recorded before `time`, such as
    /// [`Job::enqueued_at`](crate::Job::enqueued_at). By default, earlier events count for as long
    /// as they are retained.
    #[must_use]
    pub fn since(self, time: OffsetDateTime) -> Self {
        Self { since: Some(time), ..self }
    }

    /// Ignores the events that do not pass a PostgreSQL JSON path, such as `$.data.amount > 100`,
    /// or on which it fails. By default there is no filter.
    #[must_use]
    pub fn filter(self, path: impl Into<String>) -> Self {
        Self { filter: Some(path.into()), ..self }
    }

    /// Also selects events that have no tenant, such as those of a source that all tenants share.
    /// By default only the job's tenant counts. A job never gets another tenant's events.
    #[must_use]
    pub fn or_without_tenant(self) -> Self {
        Self { without_tenant: true, ..self }
    }

    pub(crate) fn sleep(timeout: Duration) -> Self {
        let types = Vec::new();
        Self { types, subject: None, timeout, since: None, filter: None, without_tenant: false }
    }

    pub(crate) fn is_sleep(&self) -> bool {
        self.subject.is_none()
    }

    /// Returns what would end the wait. An invalid one selects nothing.
    pub(crate) fn awaited(&self, is_condition: bool) -> Awaited {
        let Some(subject) = self.subject.clone() else { return Awaited::Time };
        let selection = self.selection().ok().flatten();
        Awaited::Events { types: self.types.join(", "), subject, selection, is_condition }
    }

    /// Returns the wait's `job_step.selection`, which a sleep and a plain wait do not have.
    pub(crate) fn selection(&self) -> Result<Option<Value>, Invalid> {
        if self.is_sleep() {
            return Ok(None);
        }
        if !(1..=TYPES_MAX).contains(&self.types.len()) {
            return Err(Invalid::new("type", format!("a wait needs 1 to {TYPES_MAX} types")));
        }

        let mut patterns = Map::new();
        for name in &self.types {
            let glob = Glob::parse(name)?;
            patterns.insert(name.clone(), name.contains('*').then(|| glob.to_regex()).into());
        }
        let has_one_type = self.types.len() == 1 && patterns.values().all(Value::is_null);
        if has_one_type && self.filter.is_none() && !self.without_tenant {
            return Ok(None);
        }

        let mut selection = json!({ "types": patterns });
        if let Some(filter) = &self.filter {
            selection["filter"] = json!(filter);
        }
        if self.without_tenant {
            selection["without_tenant"] = json!(true);
        }
        Ok(Some(selection))
    }
}

/// A wait that a job has stored.
pub(crate) struct OpenWait {
    pub(crate) name: String,
    pub(crate) awaited: Awaited,
    /// Whether the job is due, and so is about to run again.
    pub(crate) is_due: bool,
}

/// What ends a wait, besides its deadline.
pub(crate) enum Awaited {
    Time,
    Children,
    Events { types: String, subject: String, selection: Option<Value>, is_condition: bool },
}

impl Awaited {
    pub(crate) fn is_same_as(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Time, Self::Time) | (Self::Children, Self::Children) => true,
            (
                Self::Events { types, subject, selection, is_condition },
                Self::Events {
                    types: other_types,
                    subject: other_subject,
                    selection: other_selection,
                    is_condition: is_other_condition,
                },
            ) => {
                // A selection has the types too, in an order that does not matter.
                (subject, selection, is_condition)
                    == (other_subject, other_selection, is_other_condition)
                    && (selection.is_some() || types == other_types)
            }
            _ => false,
        }
    }

    /// Names it in words that follow "wait for".
    pub(crate) fn what(&self) -> String {
        match self {
            Self::Time => "its time".to_owned(),
            Self::Children => "its children".to_owned(),
            Self::Events { types, is_condition: true, .. } => format!("a check after `{types}`"),
            Self::Events { types, .. } => format!("`{types}`"),
        }
    }

    /// Names it, and says what code does that has another wait or none. Subjects and filters differ
    /// from job to job, so they are left out.
    pub(crate) fn contrasted_with(&self, new: Option<&Self>) -> (String, String) {
        let instead = match (self, new) {
            (_, None) => "does not wait there".to_owned(),
            (_, Some(new)) if new.what() != self.what() => format!("waits for {}", new.what()),
            (Self::Events { subject, .. }, Some(Self::Events { subject: other, .. }))
                if subject != other =>
            {
                "has another subject".to_owned()
            }
            _ => "selects other events of that type".to_owned(),
        };
        (self.what(), instead)
    }
}

/// The copy of an event in a wait's result.
#[derive(Deserialize)]
pub(crate) struct CopiedEvent {
    id: Uuid,
    seq: i64,
    tenant: String,
    r#type: String,
    subject: String,
    key: String,
    #[serde(with = "time::serde::rfc3339")]
    occurred_at: OffsetDateTime,
    headers: Headers,
    data: Option<Box<RawValue>>,
    body: Option<String>,
    content_type: Option<String>,
}

impl From<CopiedEvent> for Event {
    fn from(copy: CopiedEvent) -> Self {
        let payload = match copy.body.zip(copy.content_type) {
            Some((hex, content_type)) => {
                let byte = |at| u8::from_str_radix(hex.get(at..at + 2)?, 16).ok();
                let body = (0..hex.len()).step_by(2).filter_map(byte).collect();
                Payload::Bytes { content_type, body }
            }
            None => Payload::Json(copy.data.unwrap_or_default()),
        };

        let CopiedEvent { id, seq, tenant, subject, key, occurred_at, headers, .. } = copy;
        let event_type = copy.r#type;
        Self { id, seq, tenant, event_type, subject, key, occurred_at, payload, headers }
    }
}
