//! Table `sample`: totals over time. Only one process takes each sample.

use std::time::Duration;

use time::OffsetDateTime;

use super::{Param, Store, micros};
use crate::Error;
use crate::model::count::{COUNT_MAX, Count};
use crate::model::sample::Sample;

impl Store {
    /// Stores the current ten-second sample. Returns `false` if another process already has.
    pub(crate) async fn take_sample(
        &self,
        owed: Count,
        owed_age_ms: Option<i64>,
    ) -> Result<bool, Error> {
        let shift = self.clock.shift();
        // Not exact: there are more than were counted.
        let counted = owed.at_least + i64::from(!owed.exact);
        let most = COUNT_MAX + 1;
        let params: &[Param<'_>] = &[&shift, &counted, &owed_age_ms, &most];
        Ok(!self.query(&self.statements.sample_take, params).await?.is_empty())
    }

    /// The last sample of each `step` since a moment, in order.
    pub(crate) async fn samples(
        &self,
        since: OffsetDateTime,
        step: Duration,
    ) -> Result<Vec<Sample>, Error> {
        let rows = self.query(&self.statements.sample_list, &[&since, &micros(step)]).await?;
        rows.iter()
            .map(|row| {
                Ok(Sample {
                    at: row.try_get("at")?,
                    recorded: row.try_get("recorded")?,
                    enqueued: row.try_get("enqueued")?,
                    completed: row.try_get("completed")?,
                    batched: row.try_get("batched")?,
                    failed: row.try_get("failed")?,
                    owed: row.try_get("owed")?,
                    owed_age_ms: row.try_get("owed_age_ms")?,
                    unfinished: row.try_get("unfinished")?,
                })
            })
            .collect()
    }

    /// Downsamples and expires old samples.
    pub(crate) async fn thin_samples(&self) -> Result<(), Error> {
        self.query(&self.statements.sample_thin, &[&self.clock.shift()]).await?;
        Ok(())
    }
}
