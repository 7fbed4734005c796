//! The loop that takes samples and raises alerts.
//!
//! Every process checks, but only one stores each sample, and that process evaluates the alerts.
//! All counts are capped. A failed check is retried ten seconds later.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use crate::Error;
use crate::admin::attention;
use crate::engine::signals::{Part, Signals};
use crate::jitter::jittered;
use crate::store::Store;

/// The check interval, which equals the period of a sample.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// The delay before the first check, which spares short-lived processes the work.
const CHECK_FIRST: Duration = Duration::from_secs(2);

/// Checks periodically until `stop` turns true.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    let mut wait = CHECK_FIRST;
    while !*stop.borrow() {
        let turn = async {
            tokio::time::sleep(jittered(wait)).await;
            let _turn = signals.checking.lock().await;
            let checked = check(&store, false).await;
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

/// Takes a sample. Evaluates the alerts if this process stored the sample or `always` is set.
pub(crate) async fn check(store: &Store, always: bool) -> Result<(), Error> {
    // The clock is read first. If a test moves it during the check, the concerns that were found
    // before the move must not be stored with the later time.
    let shift = store.clock.shift();
    let backlog = store.backlog().await?;
    let taken = store.take_sample(backlog.owed, backlog.oldest_age_ms).await?;
    if !taken && !always {
        return Ok(());
    }

    let concerns = attention::examine(store, &backlog).await?.items;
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

    store.sample_subscriptions(always).await
}
