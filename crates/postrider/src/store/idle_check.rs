//! Finds out with one statement which of many subscriptions are not worth a claim.
//!
//! The check is only a saving: a subscription that it does not list gets its claim. It has no scan
//! bounds, so an old snapshot makes it read ever more. It then rests, and lists nothing meanwhile.
//! Its time does not count, because a slow or distant server would only get more statements.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

use super::Store;
use super::poll::entries_read;
use crate::model::duration::pause_after;
use crate::{Error, sql};

/// How many entries of deleted rows a check may read without a rest. They take about a millisecond.
const TOLERANCE: u32 = 4_000;
/// The live entries that a check reads for a subscription at most: one for each priority.
const LIVE_ENTRIES_MAX: usize = 4;
/// The rest for each entry beyond the tolerance: about twenty times as long as reading it.
const REST_PER_ENTRY: Duration = Duration::from_micros(5);

/// The ids of subscriptions without a due job, each with the time until it may have one.
pub(crate) type IdleSubscriptions = HashMap<i32, Duration>;

#[derive(Debug)]
pub(crate) struct IdleCheck {
    last_dead_entries: u32,
    rests_until: Instant,
}

impl Default for IdleCheck {
    fn default() -> Self {
        Self { last_dead_entries: 0, rests_until: Instant::now() }
    }
}

impl IdleCheck {
    /// Returns those of `subscriptions` that are known to be idle.
    pub(crate) async fn run(&mut self, store: &Store, subscriptions: &[i32]) -> IdleSubscriptions {
        let began = Instant::now();
        if began < self.rests_until {
            return IdleSubscriptions::new();
        }

        let (idle, rest) = match store.idle_subscriptions(subscriptions).await {
            Ok((idle, dead_entries)) => (idle, self.rest_after(dead_entries)),
            Err(error) => {
                // The claims meet the cause too, and report it.
                tracing::debug!(%error, "the idle check failed");
                (IdleSubscriptions::new(), pause_after(began.elapsed(), 1))
            }
        };
        self.rests_until = Instant::now() + rest;
        idle
    }

    fn rest_after(&mut self, dead_entries: u32) -> Duration {
        // Without an old snapshot, the entries of deleted rows are read only once.
        let lasting =
            dead_entries.min(std::mem::replace(&mut self.last_dead_entries, dead_entries));
        pause_after(REST_PER_ENTRY, lasting.saturating_sub(TOLERANCE))
    }
}

impl Store {
    /// Also returns how many entries of deleted rows the statement has read at least.
    async fn idle_subscriptions(
        &self,
        subscriptions: &[i32],
    ) -> Result<(IdleSubscriptions, u32), Error> {
        let row = self.only_row(sql::IdleCheck { subscriptions: &subscriptions }).await?;

        let ids: Vec<i32> = row.try_get("ids")?;
        let idle_us: Vec<i64> = row.try_get("idle_us")?;
        let times =
            idle_us.into_iter().map(|idle_us| Duration::from_micros(idle_us.unsigned_abs()));

        let live = u32::try_from(subscriptions.len() * LIVE_ENTRIES_MAX).unwrap_or(u32::MAX);
        Ok((ids.into_iter().zip(times).collect(), entries_read(&row)?.saturating_sub(live)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_rests_while_it_keeps_reading_many_deleted_rows() {
        let mut check = IdleCheck::default();
        let rest_ms = |thousands: u32| check.rest_after(thousands * 1_000).as_millis();
        assert_eq!(
            [204, 204, 3, 4, 44, 9_000, 9_000].map(rest_ms),
            [0, 1_000, 0, 0, 0, 200, 10_000]
        );
    }
}
