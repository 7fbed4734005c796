//! Tables `sample` and `subscription_sample`: figures over time. One process takes each sample.

use std::time::Duration;

use time::OffsetDateTime;

use super::tally::WRITE_AFTER;
use super::{Store, micros};
use crate::Error;
use crate::model::count::{COUNT_MAX, Count};
use crate::model::sample::{Sample, SubscriptionRate, Throughput};
use crate::sql;

/// The shortest time over which a rate is computed, because counts arrive seconds late.
const RATE_SECONDS_MIN: f64 = 20.0;

/// What the process that stored a sample has to do next.
pub(crate) struct AfterSample {
    /// Whether any stored alert may have to be cleared, sent or deleted.
    pub(crate) has_alerts: bool,
    /// Whether this minute lacks its sample of the subscriptions' lags.
    pub(crate) lacks_lags: bool,
}

impl Store {
    /// Stores the current ten-second sample. Returns `None` if another process already has.
    pub(crate) async fn take_sample(
        &self,
        owed: Count,
        owed_age_ms: Option<i64>,
    ) -> Result<Option<AfterSample>, Error> {
        // Adds one to an inexact count, so that the stored number shows that there were more.
        let counted = owed.at_least + i64::from(!owed.exact);
        let most = COUNT_MAX + 1;

        let query = sql::SampleTake { owed: &counted, owed_age_ms: &owed_age_ms, count_max: &most };
        let Some(row) = self.query(query).await?.pop() else { return Ok(None) };
        Ok(Some(AfterSample {
            has_alerts: row.try_get("has_alerts")?,
            lacks_lags: row.try_get("lacks_lags")?,
        }))
    }

    /// The last sample of each `step` since a moment, in order.
    pub(crate) async fn samples(
        &self,
        since: OffsetDateTime,
        step: Duration,
    ) -> Result<Vec<Sample>, Error> {
        let rows = self.query(sql::SampleList { since: &since, step_us: &micros(step) }).await?;

        rows.iter()
            .map(|row| {
                Ok(Sample {
                    at: row.try_get("at")?,
                    recorded: row.try_get("recorded")?,
                    enqueued: row.try_get("enqueued")?,
                    completed: row.try_get("completed")?,
                    batched: row.try_get("batched")?,
                    failed: row.try_get("failed")?,
                    failures: row.try_get("failures")?,
                    owed: row.try_get("owed")?,
                    owed_age_ms: row.try_get("owed_age_ms")?,
                    unfinished: row.try_get("unfinished")?,
                })
            })
            .collect()
    }

    /// Stores the lag of the subscriptions, once a minute unless `always` is set.
    pub(crate) async fn sample_subscriptions(&self, always: bool) -> Result<(), Error> {
        self.query(sql::SubscriptionSampleTake { always: &always }).await?;
        Ok(())
    }

    /// A subscription's last `steps`, in order, or none if it does not exist.
    pub(crate) async fn subscription_rates(
        &self,
        name: &str,
        steps: i64,
        step: Duration,
    ) -> Result<Vec<SubscriptionRate>, Error> {
        let query = sql::SubscriptionSampleList {
            name: &name,
            steps: &steps,
            step_us: &micros(step),
            delay_us: &micros(WRITE_AFTER / 2),
        };
        let rows = self.query(query).await?;

        rows.iter()
            .map(|row| {
                let seconds: f64 = row.try_get("seconds")?;
                let per_s = |count: Option<i64>| {
                    (seconds >= RATE_SECONDS_MIN).then_some(count? as f64 / seconds)
                };

                let completed = row.try_get("completed")?;
                let failed = row.try_get("failed")?;
                Ok(SubscriptionRate {
                    at: row.try_get("at")?,
                    completed,
                    failed,
                    discarded: row.try_get("discarded")?,
                    completed_per_s: per_s(completed),
                    failed_per_s: per_s(failed),
                    mean_ms: row.try_get("mean_ms")?,
                    longest_ms: row.try_get("longest_ms")?,
                    lag_ms: row.try_get("lag_ms")?,
                })
            })
            .collect()
    }

    /// The current rates of the subscriptions that are not idle, by name.
    pub(crate) async fn throughput(&self) -> Result<Vec<Throughput>, Error> {
        let query = sql::SubscriptionSampleRecent { delay_us: &micros(WRITE_AFTER / 2) };
        let rows = self.query(query).await?;
        rows.iter()
            .map(|row| {
                Ok(Throughput {
                    subscription: row.try_get("name")?,
                    completed_per_s: row.try_get("completed_per_s")?,
                    failed_per_s: row.try_get("failed_per_s")?,
                })
            })
            .collect()
    }

    /// Downsamples and expires old samples.
    pub(crate) async fn thin_samples(&self) -> Result<(), Error> {
        self.query(sql::SampleThin).await?;
        Ok(())
    }
}
