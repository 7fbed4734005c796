//! Subscriptions as operators see them, with their lag.

use serde::Serialize;
use time::OffsetDateTime;

use super::count::Count;
use crate::{Globs, Subscription};

/// A live subscription and how it does.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SubscriptionInfo {
    /// What it declares; its globs are the declared ones.
    #[serde(flatten)]
    pub declared: Subscription,
    /// The globs in force: the declared ones, and during a rolling deploy what other processes
    /// that live still register.
    pub globs_in_force: Globs,
    /// The declared types that go to it.
    pub types: Vec<String>,
    /// The declared types that its globs match and that it does not get, because they are internal
    /// and its sink is not.
    pub left_out: Vec<String>,
    /// When it was created: it gets the events that were owed then, and all later ones.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// Since when it is paused, if it is.
    #[serde(with = "time::serde::rfc3339::option")]
    pub paused_at: Option<OffsetDateTime>,
    /// The last error of its filter, until the filter is changed.
    pub filter_error: Option<String>,
    /// What waits for it.
    pub lag: Lag,
}

/// What waits for a subscription.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Lag {
    /// Pending jobs, whether due or not.
    pub waiting: Count,
    /// How many there are about, by the server's statistics, when they were not all counted.
    pub waiting_about: Option<i64>,
    /// How long the first of them has been due, in milliseconds; `None` when none is due.
    pub oldest_age_ms: Option<i64>,
}
