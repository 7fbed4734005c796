//! What a job waits for, and the event that it gets.

use std::time::Duration;

use postrider_core::{Event, Headers, Payload};
use serde::Deserialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use uuid::Uuid;

/// The event that [`crate::Steps::wait`] waits for.
#[derive(Debug, Clone)]
pub struct Wait {
    /// The type and subject; `None` for a sleep.
    pub(crate) event: Option<(String, String)>,
    pub(crate) timeout: Duration,
    pub(crate) since: Option<OffsetDateTime>,
}

impl Wait {
    /// An event of this type and subject in the job's tenant. The timeout may be up to a year.
    pub fn new(
        event_type: impl Into<String>,
        subject: impl Into<String>,
        timeout: Duration,
    ) -> Self {
        Self { event: Some((event_type.into(), subject.into())), timeout, since: None }
    }

    /// Ignores the events that were recorded before `time`.
    #[must_use]
    pub fn since(self, time: OffsetDateTime) -> Self {
        Self { since: Some(time), ..self }
    }

    pub(crate) fn sleep(timeout: Duration) -> Self {
        Self { event: None, timeout, since: None }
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
