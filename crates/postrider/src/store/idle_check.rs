//! Finds out with one statement which of many subscriptions are not worth a claim.
//!
//! The check is only a saving: a subscription that it does not list gets its claim. It has no scan
//! bounds, so an old snapshot slows it down. It then rests, and lists nothing meanwhile.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

use super::Store;
use crate::model::duration::pause_after;
use crate::{Error, sql};

/// The most that counts as the way to the server and back, however slow the fastest check was.
const ROUND_TRIP_MAX: Duration = Duration::from_millis(5);
/// How much slower than the fastest one a check may be without a rest.
const TOLERANCE: Duration = Duration::from_millis(1);
/// A rest, as a multiple of the time beyond the tolerance.
const REST_FACTOR: u32 = 20;

/// The ids of subscriptions without a due job, each with the time until it may have one.
pub(crate) type IdleSubscriptions = HashMap<i32, Duration>;

#[derive(Debug)]
pub(crate) struct IdleCheck {
    fastest: Duration,
    last_took: Duration,
    rests_until: Instant,
}

impl Default for IdleCheck {
    fn default() -> Self {
        Self { fastest: ROUND_TRIP_MAX, last_took: Duration::ZERO, rests_until: Instant::now() }
    }
}

impl IdleCheck {
    /// Returns those of `subscriptions` that are known to be idle.
    pub(crate) async fn run(&mut self, store: &Store, subscriptions: &[i32]) -> IdleSubscriptions {
        let began = Instant::now();
        if began < self.rests_until {
            return IdleSubscriptions::new();
        }

        let idle = store.idle_subscriptions(subscriptions).await;
        self.rests_until = Instant::now() + self.rest_after(began.elapsed());

        // The claims meet the cause of an error too, and report it.
        idle.inspect_err(|error| tracing::debug!(%error, "the idle check failed"))
            .unwrap_or_default()
    }

    fn rest_after(&mut self, took: Duration) -> Duration {
        self.fastest = self.fastest.min(took);

        // A single slow check may have waited for a connection or a plan.
        let lasting = took.min(std::mem::replace(&mut self.last_took, took));
        pause_after(lasting.saturating_sub(self.fastest + TOLERANCE), REST_FACTOR)
    }
}

impl Store {
    async fn idle_subscriptions(&self, subscriptions: &[i32]) -> Result<IdleSubscriptions, Error> {
        let mut idle = IdleSubscriptions::new();
        for row in self.query(sql::IdleCheck { subscriptions: &subscriptions }).await? {
            let idle_us: i64 = row.try_get("idle_us")?;
            idle.insert(row.try_get("id")?, Duration::from_micros(idle_us.unsigned_abs()));
        }
        Ok(idle)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_that_stays_slow_rests_but_a_distant_server_does_not_make_it_slow() {
        let mut check = IdleCheck::default();
        let rest_ms = |took_ms| check.rest_after(Duration::from_millis(took_ms)).as_millis();
        assert_eq!([56, 56, 4, 5, 15, 900, 900].map(rest_ms), [0, 1_000, 0, 0, 0, 200, 10_000]);
    }
}
