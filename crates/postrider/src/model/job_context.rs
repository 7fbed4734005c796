//! What a job carries besides its payload: headers, a key for other systems, and why it has ended.

use std::collections::HashMap;

use serde::Serialize;
use time::OffsetDateTime;
use uuid::Uuid;

use super::job::JobAttempt;
use crate::{EndReason, Event, Headers};

/// The start and the end of an attempt, which tell it from the others with its number.
pub(crate) type AttemptTimes = (OffsetDateTime, OffsetDateTime);

/// A job's headers, idempotency key and deadline, and why it and its attempts have ended.
#[derive(Debug, Clone, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobContext {
    /// The headers of an enqueued job, if it has any. Those of a delivery are its event's.
    #[serde(skip_serializing_if = "Headers::is_empty")]
    #[cfg_attr(feature = "openapi", schema(value_type = BTreeMap<String, String>))]
    pub headers: Headers,
    /// The key that the handler gets for other systems. Absent for a webhook delivery, and once the
    /// event has expired.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub idempotency_key: Option<Uuid>,
    /// When the job is discarded unless it has started. Absent once it has.
    #[serde(skip_serializing_if = "Option::is_none", with = "time::serde::rfc3339::option")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub expires_at: Option<OffsetDateTime>,
    /// Why a discarded or cancelled job has ended, or how the last attempt of a pending one did.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub reason: Option<EndReason>,
    #[serde(skip)]
    pub(crate) attempt_reasons: HashMap<AttemptTimes, EndReason>,
}

impl JobContext {
    /// Returns why one of the job's attempts has ended, unless it is running or has completed.
    #[must_use]
    pub fn reason_of(&self, attempt: &JobAttempt) -> Option<EndReason> {
        self.attempt_reasons.get(&attempt.started_at.zip(attempt.finished_at)?).copied()
    }
}

/// Returns the idempotency key of a delivery. `own` is the key of its job, which only a replay or a
/// redelivery has.
///
/// The key comes from the event and not from the job, so a fan-out that is repeated after a
/// failover gives the same one. The time tells apart events to which callers gave the same id.
/// Other systems store these keys, so the computation must never change.
pub(crate) fn delivery_key(event: &Event, subscription: &str, own: Option<Uuid>) -> Uuid {
    let micros = event.occurred_at.unix_timestamp_nanos() / 1000;
    let own = own.unwrap_or_default();
    let name = [&micros.to_be_bytes(), own.as_bytes(), subscription.as_bytes()];
    Uuid::new_v5(&event.id, &name.concat())
}

/// Returns the idempotency key of a step. Every client library computes it like this.
pub(crate) fn step_key(job_key: Uuid, step: &str) -> Uuid {
    Uuid::new_v5(&job_key, step.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Payload;

    #[test]
    fn keys_never_change() {
        let event = Event {
            id: "01890a5d-ac96-774b-bcce-b302099a8057".parse().unwrap(),
            seq: 1,
            tenant: String::new(),
            event_type: "order.placed".to_owned(),
            subject: "order:1".to_owned(),
            key: "order:1".to_owned(),
            occurred_at: time::macros::datetime!(2026-01-01 00:00:00.000001 UTC),
            payload: Payload::json(&()).unwrap(),
            headers: Headers::new(),
        };
        let key = delivery_key(&event, "mail", None);
        assert_eq!(key.to_string(), "1c77812d-5416-5cd9-a4b9-90b3e63c9373");
        assert_eq!(step_key(key, "charge").to_string(), "efe5043d-2494-5b6c-8348-8ec6730d79c9");
    }
}
