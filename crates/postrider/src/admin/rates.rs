//! Rates over time: how much was recorded, completed and failed, from samples of totals.
//!
//! Totals normally only grow. If one decreases, for example after a server crash or when a day of
//! history is dropped, the rate for that interval is unknown.

use std::time::Duration;

use serde::Serialize;
use time::OffsetDateTime;

use super::Admin;
use crate::Error;
use crate::model::duration::bounded;
use crate::model::sample::Sample;

/// The throughput between two samples, and the backlog at the end of that interval.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Rate {
    /// The end of the interval.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// Events recorded per second.
    pub recorded_per_s: Option<f64>,
    /// Jobs created per second, by fan-out or by enqueueing.
    pub enqueued_per_s: Option<f64>,
    /// Jobs completed per second.
    pub completed_per_s: Option<f64>,
    /// Attempts per second that did not complete their job.
    pub failed_per_s: Option<f64>,
    /// Events waiting for fan-out at the end; an estimate above 10,000.
    pub owed: i64,
    /// The age of the oldest event waiting for fan-out, in milliseconds.
    pub owed_age_ms: Option<i64>,
    /// Unfinished jobs at the end, an estimate.
    pub unfinished: i64,
}

/// Computes the rates between consecutive samples.
fn rates(samples: &[Sample]) -> Vec<Rate> {
    let pairs = samples.iter().zip(samples.iter().skip(1));
    pairs
        .map(|(before, after)| {
            let seconds = (after.at - before.at).as_seconds_f64();
            let rate = |before: i64, after: i64| {
                let increase = u32::try_from(after.checked_sub(before)?).ok()?;
                (seconds > 0.0).then(|| f64::from(increase) / seconds)
            };
            let batched =
                before.batched.zip(after.batched).map_or(0, |(was, is)| (is - was).max(0));
            Rate {
                at: after.at,
                recorded_per_s: rate(before.recorded, after.recorded),
                enqueued_per_s: rate(before.enqueued, after.enqueued),
                completed_per_s: rate(before.completed, after.completed + batched),
                failed_per_s: rate(before.failed, after.failed),
                owed: after.owed,
                owed_age_ms: after.owed_age_ms,
                unfinished: after.unfinished,
            }
        })
        .collect()
}

impl Admin {
    /// Returns one rate per `step` for the last `span`, at most a week. Engines take a sample every
    /// ten seconds; samples older than two hours are five minutes apart.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn rates(&self, span: Duration, step: Duration) -> Result<Vec<Rate>, Error> {
        let since = self.store.now().await? - bounded(span);
        Ok(rates(&self.store.samples(since, step.max(Duration::from_secs(1))).await?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(second: i64, total: i64) -> Sample {
        let at = OffsetDateTime::UNIX_EPOCH + time::Duration::seconds(second);
        let (owed, owed_age_ms, unfinished) = (3, Some(5), 7);
        let (recorded, enqueued, completed, failed) = (total, total * 2, total * 3, 0);
        let batched = Some(total);
        Sample { at, recorded, enqueued, completed, batched, failed, owed, owed_age_ms, unfinished }
    }

    #[test]
    fn a_rate_is_the_increase_divided_by_the_elapsed_time() {
        let found = rates(&[sample(0, 100), sample(10, 150), sample(310, 150)]);
        let recorded: Vec<_> = found.iter().map(|rate| rate.recorded_per_s).collect();
        assert_eq!(recorded, [Some(5.0), Some(0.0)]);
        assert_eq!(found[0].completed_per_s, Some(20.0));
        assert_eq!((found[0].owed, found[0].unfinished), (3, 7));
    }

    #[test]
    fn a_total_that_fell_gives_no_rate() {
        let found = rates(&[sample(0, 100), sample(10, 20)]);
        assert_eq!(found[0].recorded_per_s, None);
        assert!(rates(&[sample(0, 1)]).is_empty());
    }
}
