//! Webhook deliveries as operators see them.

use std::collections::BTreeMap;

use postrider_core::Uuid;
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::event::EventRef;
use super::job::{JobAttempt, JobView, Retried};

/// A delivery in the log of an endpoint.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Delivered {
    /// The id of the job.
    pub id: i64,
    /// The state.
    pub state: JobView,
    /// The origin: `fanout`, `replay`, `redeliver`.
    pub origin: String,
    /// The event's sequence number.
    pub event_seq: i64,
    /// The event's id, which is the `webhook-id`; `None` when the event has expired.
    pub event_id: Option<Uuid>,
    /// The event's type.
    pub event_type: Option<String>,
    /// The event's subject.
    pub subject: Option<String>,
    /// How many attempts were started.
    pub attempt: i32,
    /// When the next attempt is due.
    #[serde(with = "time::serde::rfc3339::option")]
    pub due_at: Option<OffsetDateTime>,
    /// When it finished.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
    /// The HTTP status of the latest request, if it got a response.
    pub status: Option<i32>,
    /// The duration of the latest request, in milliseconds.
    pub took_ms: Option<i64>,
    /// The error of the last failed attempt, even if a later one has succeeded.
    pub last_error: Option<String>,
}

impl Delivered {
    /// Returns whether it waits after requests of which none has counted as an attempt.
    #[doc(hidden)]
    #[must_use]
    pub fn has_uncounted_tries(&self) -> bool {
        self.attempt == 0 && self.last_error.is_some() && self.finished_at.is_none()
    }
}

/// The request and response of one attempt.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct AttemptReport {
    /// The URL that was called.
    pub url: String,
    /// The duration in milliseconds.
    pub took_ms: i64,
    /// The request's id, timestamp and signature headers.
    pub request: BTreeMap<String, String>,
    /// The status code, if there was a response.
    pub status: Option<u16>,
    /// The response headers.
    pub response: BTreeMap<String, String>,
    /// The response body.
    pub body: String,
    /// Whether only the beginning of the body was kept.
    pub body_is_cut: bool,
    /// The reason there was no response.
    pub failure: Option<String>,
}

impl AttemptReport {
    /// Reads the report of a delivery's attempt; `None` if no request was made.
    #[must_use]
    pub fn of(attempt: &JobAttempt) -> Option<Self> {
        serde_json::from_str(attempt.report.as_ref()?.get()).ok()
    }
}

/// An endpoint that subscribes to an event's type, with its latest delivery of the event.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EventReceiver {
    /// The endpoint.
    pub endpoint_id: i64,
    /// The endpoint's URL.
    pub url: String,
    /// Whether it is disabled now.
    pub is_disabled: bool,
    /// The latest delivery of the event to this endpoint, if any.
    pub job_id: Option<i64>,
    /// The state of that delivery.
    pub state: Option<JobView>,
}

/// Which deliveries to list.
#[derive(Debug, Clone)]
pub struct DeliveryFilter {
    /// The state. `Pending` also selects the scheduled and the retryable deliveries.
    pub state: Option<JobView>,
    /// Only deliveries of events before this one: `Page::next` of the previous page.
    pub before: Option<i64>,
    /// The page size, 1 to [`crate::admin::PAGE_MAX`]. Defaults to 50.
    pub limit: i64,
}

impl Default for DeliveryFilter {
    fn default() -> Self {
        Self { state: None, before: None, limit: 50 }
    }
}

/// The event or subject whose deliveries to find.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DeliverySearch {
    pub(crate) event: Option<EventRef>,
    pub(crate) subject: Option<String>,
}

impl DeliverySearch {
    /// Selects the deliveries of this event.
    #[must_use]
    pub fn event(self, event: Option<EventRef>) -> Self {
        Self { event, ..self }
    }

    /// Selects the deliveries of events with this subject. Each page searches up to 10,000
    /// deliveries, so it may be short or empty although `Page::next` leads to more.
    #[must_use]
    pub fn subject(self, subject: Option<String>) -> Self {
        Self { subject, ..self }
    }
}

/// The result of a redelivery.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "detail")]
pub enum Recalled {
    /// The webhook was already delivered, and is being sent again.
    SentAgain,
    /// The webhook was not delivered yet; contains the result of retrying its job.
    Retried(Retried),
    /// The endpoint is disabled or no longer subscribes to such events, or the event was erased.
    NotWanted,
}

/// Why an endpoint did not get an event, under the settings at the time of the fan-out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "answer", content = "detail")]
pub enum WhyNot {
    /// A delivery exists.
    ThereIsOne {
        /// The id of the job.
        job_id: i64,
        /// The state.
        state: String,
    },
    /// The event is not fanned out yet.
    NotFannedOut,
    /// The event's type was internal.
    Internal,
    /// The event belongs to another tenant.
    OtherTenant,
    /// No glob of the endpoint matches its type.
    OtherType,
    /// No subject of the endpoint matches.
    OtherSubject,
    /// The filter excluded the event.
    Filtered,
    /// The endpoint was disabled, with the reason.
    Disabled(String),
    /// The event was fanned out before the endpoint was created.
    BeforeTheEndpoint,
    /// The endpoint matched, but no delivery is on record: it has expired, the event was skipped,
    /// or the cause is unknown. The event's trail has the details.
    WouldGetItNow,
}
