//! The loop that takes samples and raises alerts.
//!
//! Every process checks, but only one stores each sample, and that process evaluates the alerts.
//! All counts are capped. A failed check is retried ten seconds later.
//!
//! Some concerns, and each subscription's lag, need the oldest due job. That search has no lower
//! bound, so both are paced.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use crate::Error;
use crate::admin::attention;
use crate::engine::signals::{Part, Signals};
use crate::jitter::jittered;
use crate::model::pace::Pace;
use crate::store::{AfterSample, Store};

/// The check interval, which equals the period of a sample.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// The delay before the first check, which spares short-lived processes the work.
const CHECK_FIRST: Duration = Duration::from_secs(2);

/// The longest pause after a slow check for alerts.
const ALERTS_PAUSE_MAX: Duration = Duration::from_secs(30);

/// The longest pause after a slow sample of the lags, which only leaves a gap in a chart.
const LAGS_PAUSE_MAX: Duration = Duration::from_secs(600);

/// Checks periodically until `stop` turns true.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    let mut checks = Checks::new();
    // A listed database of a fleet gets a new engine whenever it wakes, and its owner checks too.
    let mut wait = store.listed().map_or(CHECK_FIRST, |_| CHECK_EVERY);
    while !*stop.borrow() {
        let turn = async {
            tokio::time::sleep(jittered(wait)).await;
            let _turn = signals.checking.lock().await;
            let checked = checks.run(&store, false).await;
            signals.health.note(Part::Alerts, &checked);
            if let Err(error) = checked {
                tracing::debug!(%error, "checking for alerts failed; will retry");
            }
            wait = CHECK_EVERY;
        };

        tokio::select! {
            () = turn => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// One process's checks of a database. The first skips nothing.
pub(crate) struct Checks {
    alerts: Pace,
    lags: Pace,
}

impl Checks {
    pub(crate) fn new() -> Self {
        Self { alerts: Pace::new(ALERTS_PAUSE_MAX), lags: Pace::new(LAGS_PAUSE_MAX) }
    }

    /// Takes the samples and evaluates the alerts, as far as their paces allow. With `always`, it
    /// does so even if they were already taken for this time.
    pub(crate) async fn run(&mut self, store: &Store, always: bool) -> Result<(), Error> {
        let lacks_lags = self.alerts.run_if_due(evaluate(store, always)).await?;
        if lacks_lags == Some(true) {
            self.lags.run_if_due(store.sample_subscriptions(always)).await?;
        }
        Ok(())
    }
}

/// Takes a sample. Evaluates the alerts if this process stored the sample or `always` is set.
/// Returns whether it should then sample the lags too.
async fn evaluate(store: &Store, always: bool) -> Result<bool, Error> {
    // The clock is read first. If a test moves it during the check, the concerns that were found
    // before the move must not be stored with the later time.
    let shift = store.clock.shift();
    let backlog = store.backlog().await?;
    let taken = store.take_sample(backlog.owed, backlog.oldest_age_ms).await?;
    let AfterSample { has_alerts, lacks_lags } = match taken {
        _ if always => AfterSample { has_alerts: true, lacks_lags: true },
        Some(after) => after,
        None => return Ok(false),
    };

    let concerns = attention::examine(store, &backlog).await?.items;
    if !has_alerts && !concerns.iter().any(|concern| concern.raises_alert) {
        return Ok(lacks_lags);
    }

    for change in store.note_alerts(&concerns, shift).await? {
        let cause = change.cause;
        let about = change.about;
        if change.raised {
            tracing::warn!(cause, about, "an alert was raised; see: postrider alerts list");
        } else {
            tracing::info!(cause, about, "an alert was cleared");
        }
    }

    #[cfg(feature = "webhook")]
    if store.enqueue_alerts(crate::webhook::alerts::ALERT).await? > 0 {
        store.notify("due").await?;
    }

    Ok(lacks_lags)
}

#[cfg(test)]
mod tests {
    use tokio::time::{Instant, advance};

    use super::*;
    use crate::store::stopped_clock::{StoppedClock, taking};

    /// Runs a check, and returns whether it stored a sample, and one of the lags.
    async fn stores_samples(test: &StoppedClock, checks: &mut Checks) -> [bool; 2] {
        // tidy: sql — the data of a test.
        test.sql("delete from sample; delete from subscription_sample").await;
        checks.run(&test.store, false).await.unwrap();
        [test.count("sample").await > 0, test.count("subscription_sample").await > 0]
    }

    #[tokio::test]
    async fn slow_checks_and_slow_samples_of_the_lags_each_get_rarer() {
        let test = StoppedClock::new().await;
        let mut checks = Checks::new();

        taking(Duration::from_secs(2), checks.run(&test.store, false)).await.unwrap();
        advance(Duration::from_secs(19)).await;
        assert_eq!(stores_samples(&test, &mut checks).await, [false, false]);
        advance(Duration::from_secs(1)).await;
        assert_eq!(stores_samples(&test, &mut checks).await, [true, true]);

        checks.lags.record_scan(Instant::now() - Duration::from_secs(12));
        advance(Duration::from_secs(119)).await;
        assert_eq!(stores_samples(&test, &mut checks).await, [true, false]);
        advance(Duration::from_secs(1)).await;
        assert_eq!(stores_samples(&test, &mut checks).await, [true, true]);
    }
}
