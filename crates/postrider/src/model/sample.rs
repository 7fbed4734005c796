//! Figures over time: samples of the totals, and the rates of subscriptions.

use serde::Serialize;
use time::OffsetDateTime;

/// The totals at one point in time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sample {
    pub(crate) at: OffsetDateTime,
    pub(crate) recorded: i64,
    pub(crate) enqueued: i64,
    pub(crate) completed: i64,
    /// The completed jobs that share a row with one that is counted. Samples of 0.1.0 have none.
    pub(crate) batched: Option<i64>,
    /// All attempts that did not complete their job, including sleeps and waits.
    pub(crate) failed: i64,
    /// The failed attempts. Samples of 0.3.0 and earlier have none.
    pub(crate) failures: Option<i64>,
    pub(crate) owed: i64,
    pub(crate) owed_age_ms: Option<i64>,
    pub(crate) unfinished: i64,
}

/// What a subscription or job kind did in one interval. A figure is missing if it is unknown: no
/// engine ran, or an older release, which counts nothing, ran the subscription.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SubscriptionRate {
    /// The start of the interval.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// The jobs completed.
    pub completed: Option<i64>,
    /// The attempts that failed, did not reach their receiver, or lost their lease.
    pub failed: Option<i64>,
    /// The failed attempts that discarded their job.
    pub discarded: Option<i64>,
    /// Jobs completed per second. It is unknown in about the first 20 seconds of the interval.
    pub completed_per_s: Option<f64>,
    /// Failed attempts per second. It is unknown in about the first 20 seconds of the interval.
    pub failed_per_s: Option<f64>,
    /// The mean duration of completed and failed attempts, in milliseconds. Jobs that are handled
    /// in one call each take as long as that call.
    pub mean_ms: Option<f64>,
    /// The duration of the longest attempt, in milliseconds.
    pub longest_ms: Option<f64>,
    /// The longest that a due job had waited, in milliseconds. Measured at most once a minute.
    pub lag_ms: Option<i64>,
}

/// The current rates of a subscription or job kind.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Throughput {
    /// The name of the subscription or job kind.
    pub subscription: String,
    /// Jobs completed per second.
    pub completed_per_s: f64,
    /// Failed attempts per second.
    pub failed_per_s: f64,
}
