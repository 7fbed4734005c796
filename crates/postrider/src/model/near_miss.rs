//! Events that nearly ended a wait. The sentences quote no payload or filter.

use serde::Serialize;
use time::OffsetDateTime;

/// Why an event about the awaited subject did not end a wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MissReason {
    /// It has no tenant, and the wait hears only the job's.
    NoTenant,
    /// The wait's filter rejects it, or fails on it.
    Filter,
    /// It was recorded before the wait's `since`.
    TooEarly,
    /// It was recorded after the timeout.
    TooLate,
    /// It belongs to another tenant.
    OtherTenant,
    /// It has another type.
    OtherType,
}

postrider_core::names!(pub MissReason parsed as "reason" {
    NoTenant = "no_tenant",
    Filter = "filter",
    TooEarly = "too_early",
    TooLate = "too_late",
    OtherTenant = "other_tenant",
    OtherType = "other_type",
});

impl MissReason {
    /// Says why an event of this type and tenant did not count.
    pub(crate) fn sentence(
        self,
        event_type: &str,
        tenant: &str,
        has_filter_failed: bool,
    ) -> String {
        let rest = match self {
            Self::NoTenant => "without a tenant, which a wait hears only with `without_tenant`",
            Self::Filter if has_filter_failed => {
                "and the wait's filter failed on it or gave null, as for a wrong type"
            }
            Self::Filter => "and did not pass the wait's filter",
            Self::TooEarly => "before the wait's `since`",
            Self::TooLate => "after the timeout",
            Self::OtherTenant => &format!("for the tenant {tenant}, which is not the job's"),
            Self::OtherType => "about the same subject, but the wait does not name that type",
        };
        format!("{event_type} arrived {rest}")
    }
}

/// An event about the awaited subject that did not end a wait.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct NearMiss {
    /// The name of the wait.
    pub step: String,
    /// Why the event did not count.
    pub reason: MissReason,
    /// The event's sequence number.
    pub event_seq: i64,
    /// The event's type.
    pub event_type: String,
    /// The event's tenant, which may not be the job's.
    pub tenant: String,
    /// When the event was recorded.
    #[serde(with = "time::serde::rfc3339")]
    pub occurred_at: OffsetDateTime,
    /// The reason in words.
    pub sentence: String,
}
