//! Webhook deliveries as operators see them.

use postrider_core::Uuid;
use serde::Serialize;
use time::OffsetDateTime;

use super::job::{JobView, Retried};

/// A delivery in the log of an endpoint.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Delivered {
    /// The id of the job.
    pub id: i64,
    /// Where it stands.
    pub state: JobView,
    /// Why it exists: `fanout`, `replay`, `redeliver`.
    pub origin: String,
    /// Its event's place in the order of recording.
    pub event_seq: i64,
    /// Its event's id, which is the `webhook-id`; `None` when the event is over its retention.
    pub event_id: Option<Uuid>,
    /// Its event's type.
    pub event_type: Option<String>,
    /// What its event is about.
    pub subject: Option<String>,
    /// How many attempts were started.
    pub attempt: i32,
    /// When the next one may start.
    #[serde(with = "time::serde::rfc3339::option")]
    pub due_at: Option<OffsetDateTime>,
    /// When it was finished.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
    /// The status that completed it.
    pub status: Option<i32>,
    /// How long the request took that completed it, in milliseconds.
    pub took_ms: Option<i64>,
    /// Why its last failed attempt failed.
    pub last_error: Option<String>,
}

/// An endpoint that asks for the type of an event, and what it got.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EventReceiver {
    /// The endpoint.
    pub endpoint_id: i64,
    /// Where its webhooks go.
    pub url: String,
    /// Whether it is disabled now.
    pub is_disabled: bool,
    /// The newest delivery of the event to it; `None` when there is none.
    pub job_id: Option<i64>,
    /// Where that stands.
    pub state: Option<JobView>,
}

/// Which deliveries to list.
#[derive(Debug, Clone)]
pub struct DeliveryFilter {
    /// Where they stand.
    pub state: Option<JobView>,
    /// Only those of events before this one: `Page::next` of the page before.
    pub before: Option<i64>,
    /// How many at most, 1 to [`crate::admin::PAGE_MAX`]. Defaults to 50.
    pub limit: i64,
}

impl Default for DeliveryFilter {
    fn default() -> Self {
        Self { state: None, before: None, limit: 50 }
    }
}

/// What sending one delivery again came to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "detail")]
pub enum Recalled {
    /// It was delivered before, and is sent once more.
    SentAgain,
    /// It was not delivered; see the word.
    Retried(Retried),
    /// The endpoint is disabled or does not want such events any more.
    NotWanted,
}

/// Why an endpoint did not get an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "answer", content = "detail")]
pub enum WhyNot {
    /// There is a delivery: the id of its job, and where it stands.
    ThereIsOne {
        /// The id of the job.
        job_id: i64,
        /// Its state.
        state: String,
    },
    /// The event is not fanned out yet.
    NotFannedOut,
    /// Its type is internal, or not declared any more.
    Internal,
    /// It belongs to another tenant.
    OtherTenant,
    /// No glob of the endpoint matches its type.
    OtherType,
    /// No subject of the endpoint matches.
    OtherSubject,
    /// The filter did not let it through.
    Filtered,
    /// The endpoint is disabled, with the reason.
    Disabled(String),
    /// It was fanned out before the endpoint was there.
    BeforeTheEndpoint,
    /// Nothing speaks against it now: the endpoint was disabled or wanted other events then, or the
    /// delivery is over its retention.
    WouldGetItNow,
}
