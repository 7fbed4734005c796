//! Subscriptions as operators see them, with their lag.

use serde::Serialize;
use time::OffsetDateTime;

use super::count::Count;
use crate::fields::{KIND, SUBSCRIPTION, Values};
use crate::{Globs, SinkKind, Source, Subscription};

/// The engine that sends all events of a pipelined subscription to its sink.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StreamOwner {
    /// The name of the engine.
    pub engine: String,
    /// Whether it sends nothing yet, because jobs that were started earlier still run.
    pub is_waiting: bool,
}

impl std::fmt::Display for StreamOwner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let waiting = if self.is_waiting { ", once the running jobs have ended" } else { "" };
        write!(f, "{}{waiting}", self.engine)
    }
}

/// A live subscription and its status.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SubscriptionInfo {
    /// The declaration, with the globs as declared.
    #[serde(flatten)]
    pub declared: Subscription,
    /// The effective globs: the declared ones plus, during a rolling deploy, any that other live
    /// processes still register.
    pub globs_in_force: Globs,
    /// The declared types that the subscription receives.
    pub types: Vec<String>,
    /// The matching types that are withheld, because they are internal and the sink is external.
    pub left_out: Vec<String>,
    /// When it was created: it gets the events that were owed then, and all later ones.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// When it was paused, if it is paused.
    #[serde(with = "time::serde::rfc3339::option")]
    pub paused_at: Option<OffsetDateTime>,
    /// The last error of its filter, until the filter is changed.
    pub filter_error: Option<String>,
    /// The backlog.
    pub lag: Lag,
}

impl SubscriptionInfo {
    /// Returns whether this is a job kind for handlers or pull clients, rather than a broker.
    #[doc(hidden)]
    #[must_use]
    pub fn is_plain_kind(&self) -> bool {
        self.declared.source == Source::Enqueue
            && matches!(self.declared.sink, SinkKind::Handler | SinkKind::Pull)
    }

    /// Returns the settings, with the sink's secrets redacted.
    #[doc(hidden)]
    #[must_use]
    pub fn values(&self) -> Values {
        let description = if self.is_plain_kind() { &KIND } else { &SUBSCRIPTION };
        Values::of(description, &serde_json::json!(self.declared))
    }
}

/// The backlog of a subscription.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Lag {
    /// Pending jobs, whether due or not.
    pub waiting: Count,
    /// An estimate from the server's statistics, when the count was capped.
    pub waiting_about: Option<i64>,
    /// How long the oldest job has been due, in milliseconds; `None` when none is due.
    pub oldest_age_ms: Option<i64>,
}
