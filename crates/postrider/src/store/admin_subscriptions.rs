//! What administration asks about subscriptions beside their declaration.
//!
//! How it fails: the database's error. Invariant: counting has an end.

use std::collections::HashMap;

use super::{Param, Store};
use crate::Error;
use crate::model::count::Count;
use crate::model::subscription::Lag;

impl Store {
    /// What waits for these live subscriptions, by their ids; counting ends at `count_max`.
    pub(crate) async fn lags(
        &self,
        ids: &[i32],
        count_max: i64,
    ) -> Result<HashMap<i32, Lag>, Error> {
        let params: &[Param<'_>] = &[&count_max, &self.clock.shift(), &ids];
        let rows = self.query(&self.statements.subscription_lag, params).await?;
        rows.iter()
            .map(|row| {
                let lag = Lag {
                    waiting: Count::up_to(count_max, row.try_get("jobs")?),
                    waiting_about: row.try_get("about")?,
                    oldest_age_ms: row.try_get("oldest_age_ms")?,
                };
                Ok((row.try_get("id")?, lag))
            })
            .collect()
    }
}
