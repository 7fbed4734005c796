//! Rates over time: how much was recorded, completed and failed, from samples of totals.
//!
//! Totals normally only grow. If one decreases, for example after a server crash or when a day of
//! history is dropped, the rate for that interval is unknown.

use std::time::Duration;

use serde::Serialize;
use time::OffsetDateTime;

use super::Admin;
use super::subscriptions::not_found;
use crate::Error;
use crate::model::duration::bounded;
use crate::model::sample::Sample;
pub use crate::model::sample::{SubscriptionRate, Throughput};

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
    /// Attempts per second that failed, did not reach their receiver, or died with their process.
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
            let failed =
                before.failures.zip(after.failures).unwrap_or((before.failed, after.failed));

            Rate {
                at: after.at,
                recorded_per_s: rate(before.recorded, after.recorded),
                enqueued_per_s: rate(before.enqueued, after.enqueued),
                completed_per_s: rate(before.completed, after.completed + batched),
                failed_per_s: rate(failed.0, failed.1),
                owed: after.owed,
                owed_age_ms: after.owed_age_ms,
                unfinished: after.unfinished,
            }
        })
        .collect()
}

impl Admin {
    /// Stores the counts of the last pulls for the charts now, instead of a few seconds later. Call
    /// it before a process that answers pulls exits. If it fails, those counts are lost.
    pub async fn flush_counts(&self) {
        self.store.write_tally().await;
    }

    /// Returns one rate per `step` for the last `span`, at most a week. Engines take a sample every
    /// ten seconds; samples older than two hours are five minutes apart.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn rates(&self, span: Duration, step: Duration) -> Result<Vec<Rate>, Error> {
        let since = self.store.now().await? - bounded(span);
        Ok(rates(&self.store.samples(since, step.max(Duration::from_secs(1))).await?))
    }

    /// Returns what a subscription or job kind did in the last `span`, at most a week, ending with
    /// the current interval. An interval is a minute for a span of up to an hour, 15 minutes for up
    /// to a day, and otherwise 90 minutes. Attempts appear up to five seconds after their end.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`], [`crate::ErrorKind::Database`] or
    /// [`crate::ErrorKind::Unreachable`].
    pub async fn subscription_rates(
        &self,
        name: &str,
        span: Duration,
    ) -> Result<Vec<SubscriptionRate>, Error> {
        let minutes = span.as_secs().div_ceil(60).clamp(1, 7 * 24 * 60);
        // These are the lengths of the intervals that `subscription_sample_thin` leaves.
        let step = match minutes {
            ..=60 => 1,
            61..=1440 => 15,
            _ => 90,
        };

        // The database rejects a name with a zero byte, which must give "not found" like any other.
        let stored = postrider_core::text::storable(name);
        let steps = minutes.div_ceil(step).cast_signed();
        let step = Duration::from_mins(step);
        let rates = self.store.subscription_rates(&stored, steps, step).await?;
        if rates.is_empty() { Err(not_found(name)) } else { Ok(rates) }
    }

    /// Returns the rates of the last two to three minutes, ordered by name. Subscriptions and job
    /// kinds without a completed or failed attempt in that time are left out.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn throughput(&self) -> Result<Vec<Throughput>, Error> {
        self.store.throughput().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(second: i64, total: i64) -> Sample {
        let at = OffsetDateTime::UNIX_EPOCH + time::Duration::seconds(second);
        let owed = 3;
        let owed_age_ms = Some(5);
        let unfinished = 7;
        let recorded = total;
        let enqueued = total * 2;
        let completed = total * 3;
        let failed = 0;
        let batched = Some(total);
        let failures = Some(0);
        Sample {
            at,
            recorded,
            enqueued,
            completed,
            batched,
            failed,
            failures,
            owed,
            owed_age_ms,
            unfinished,
        }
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
    fn attempts_that_did_not_fail_count_only_between_samples_of_an_older_release() {
        let later = Sample { failed: 50, failures: Some(10), ..sample(10, 0) };
        assert_eq!(rates(&[sample(0, 0), later])[0].failed_per_s, Some(1.0));

        let older = Sample { failures: None, ..sample(0, 0) };
        assert_eq!(rates(&[older, later])[0].failed_per_s, Some(5.0));
    }

    #[test]
    fn a_total_that_fell_gives_no_rate() {
        let found = rates(&[sample(0, 100), sample(10, 20)]);
        assert_eq!(found[0].recorded_per_s, None);
        assert!(rates(&[sample(0, 1)]).is_empty());
    }
}
