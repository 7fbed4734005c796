//! The loop for partitions, retention and the cleanup of deleted subscriptions.
//!
//! Steps are independent and bounded. A failed step is logged and retried in the next round. No
//! step waits more than 50 ms for a writer's lock.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use crate::engine::signals::{Part, Signals};
use crate::jitter::jittered;
use crate::store::Store;

/// The interval between rounds of housekeeping.
const HOUSEKEEPING_EVERY: Duration = Duration::from_secs(300);
/// The delay before the first round, which spares short-lived processes the work.
const HOUSEKEEPING_FIRST: Duration = Duration::from_secs(2);
/// The delay after a round that failed or left work undone.
const HOUSEKEEPING_AGAIN: Duration = Duration::from_secs(10);

/// Runs housekeeping until `stop` turns true, which rolls back the step in progress.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    let mut wait = HOUSEKEEPING_FIRST;
    while !*stop.borrow() {
        let turn = async {
            tokio::time::sleep(jittered(wait)).await;
            let _turn = signals.housekeeping.lock().await;
            let kept = store.housekeeping().await;
            signals.health.note(Part::Housekeeping, &kept);
            let is_done = matches!(kept, Ok(true));
            wait = if is_done { HOUSEKEEPING_EVERY } else { HOUSEKEEPING_AGAIN };
            if let Err(error) = kept {
                tracing::debug!(%error, "housekeeping did not finish; will retry");
            }
        };

        tokio::select! {
            () = turn => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }
}
