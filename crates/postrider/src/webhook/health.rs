//! When an endpoint is held, warned about and disabled.
//!
//! One success resets an endpoint's health. A single failure with no later attempt never disables
//! it.

use std::time::Duration;

use serde::Serialize;
use time::OffsetDateTime;

use crate::model::count::Count;

/// After this many consecutive failures, further deliveries are held instead of attempted.
pub(crate) const FAILURES_TO_HOLD: i32 = 5;
/// How long deliveries are held before the next attempt.
pub(crate) const HOLD: Duration = Duration::from_secs(5 * 60);
/// How long deliveries wait for an overloaded receiver: the first delay of the retry schedule.
pub(crate) const SLOW_DOWN: Duration = Duration::from_secs(5);
/// How long an endpoint may fail before it is disabled.
const DISABLE_AFTER: Duration = Duration::from_secs(5 * 24 * 60 * 60);
/// The minimum time between the first and the last failure before a warning or disabling.
const FAILURE_SPAN_MIN: Duration = Duration::from_secs(12 * 60 * 60);

/// An endpoint's failures and waiting deliveries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct EndpointHealth {
    /// The number of failed attempts since the last success.
    pub failures: i32,
    /// The number of waiting deliveries.
    pub waiting: Count,
    /// When the next delivery may start, which is in the past if one is due. Absent if none is
    /// waiting or deliveries are paused.
    #[serde(with = "time::serde::rfc3339::option")]
    pub next_attempt_at: Option<OffsetDateTime>,
}

/// An endpoint's current run of failures.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Failing {
    pub(crate) first_at: OffsetDateTime,
    pub(crate) last_at: OffsetDateTime,
    /// The last warning raised, as a percentage of the time until the endpoint is disabled.
    pub(crate) warned: i16,
}

/// The next action for a failing endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    /// Do nothing yet.
    Wait,
    /// Warn that this percentage of the time until disabling has passed.
    Warn(i16),
    /// Disable the endpoint.
    Disable,
}

impl Failing {
    /// Returns the action to take at `now`.
    pub(crate) fn step(self, now: OffsetDateTime) -> Step {
        if self.last_at - self.first_at < FAILURE_SPAN_MIN {
            return Step::Wait;
        }

        let failing = now - self.first_at;
        let past = |percent: u32| failing >= DISABLE_AFTER * percent / 100;
        match self.warned {
            _ if past(100) => Step::Disable,
            warned if warned < 90 && past(90) => Step::Warn(90),
            warned if warned < 50 && past(50) => Step::Warn(50),
            _ => Step::Wait,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warns_once_at_50_and_90_percent_and_then_disables() {
        let hours = |hours: i64| OffsetDateTime::UNIX_EPOCH + time::Duration::hours(hours);
        for (last_at, now, warned, step) in [
            (0, 0, 0, Step::Wait),
            (59, 59, 0, Step::Wait),
            (60, 60, 0, Step::Warn(50)),
            (60, 61, 50, Step::Wait),
            (108, 108, 50, Step::Warn(90)),
            (108, 108, 0, Step::Warn(90)),
            (119, 119, 90, Step::Wait),
            (120, 120, 90, Step::Disable),
            (12, 120, 90, Step::Disable),
            (11, 120, 0, Step::Wait),
            (0, 9_999, 0, Step::Wait),
        ] {
            let failing = Failing { first_at: hours(0), last_at: hours(last_at), warned };
            assert_eq!(failing.step(hours(now)), step, "{last_at} {now} {warned}");
        }
    }
}
