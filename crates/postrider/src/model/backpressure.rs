//! Limits on the backlog of a tenant or an event type.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

/// The field of an event that a backlog limit applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum BacklogScope {
    /// The events of one tenant.
    Tenant,
    /// The events of one type.
    Type,
}

postrider_core::names!(pub BacklogScope parsed as "scope" {
    Tenant = "tenant",
    Type = "type",
});

/// The current effect of a backlog limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum BacklogState {
    /// Events are recorded.
    Accepting,
    /// Events are refused until the backlog falls to nine tenths of the limit.
    Refusing,
    /// The limit is not enforced, because the running engines do not measure the backlog.
    Unmeasured,
}

postrider_core::names!(pub BacklogState parsed as "state" {
    Accepting = "accepting",
    Refusing = "refusing",
    Unmeasured = "unmeasured",
});

/// A backlog limit and its latest measurement.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct BacklogLimit {
    /// Whether `name` is a tenant or a type.
    pub scope: BacklogScope,
    /// The tenant or type.
    pub name: String,
    /// The backlog at which events are refused.
    pub backlog_max: i32,
    /// The number of events that await fan-out or have an unfinished delivery.
    pub backlog: i64,
    /// Whether events are being refused.
    pub state: BacklogState,
    /// When the backlog was last measured in full.
    #[serde(with = "time::serde::rfc3339")]
    pub measured_at: OffsetDateTime,
}
