//! A sample of the totals from which rates are computed.

use time::OffsetDateTime;

/// The totals at one point in time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sample {
    pub(crate) at: OffsetDateTime,
    pub(crate) recorded: i64,
    pub(crate) enqueued: i64,
    pub(crate) completed: i64,
    /// The completed jobs that share a row with one that is counted. Older programs store none.
    pub(crate) batched: Option<i64>,
    pub(crate) failed: i64,
    pub(crate) owed: i64,
    pub(crate) owed_age_ms: Option<i64>,
    pub(crate) unfinished: i64,
}
