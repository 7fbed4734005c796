//! The loop for partitions, retention and the cleanup of deleted subscriptions.
//!
//! Steps are independent and bounded. A failed step is logged and retried in the next round. No
//! step waits more than 50 ms for a writer's lock.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::engine::signals::{Part, Signals};
use crate::jitter::jittered;
use crate::model::pace::Pace;
use crate::store::Store;

/// The interval between rounds of housekeeping.
const HOUSEKEEPING_EVERY: Duration = Duration::from_secs(300);
/// The delay before the first round, which spares short-lived processes the work.
const HOUSEKEEPING_FIRST: Duration = Duration::from_secs(2);
/// That delay in a listed database of a fleet, which gets a new engine whenever it wakes. Its owner
/// runs housekeeping too.
const HOUSEKEEPING_FIRST_IF_LISTED: Duration = Duration::from_secs(60);
/// The delay after a round that failed or left work undone.
const HOUSEKEEPING_AGAIN: Duration = Duration::from_secs(10);
/// The longest pause after a slow round.
const HOUSEKEEPING_PAUSE_MAX: Duration = Duration::from_secs(1_800);

/// Runs housekeeping until `stop` turns true, which rolls back the step in progress.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    let mut wait = store.listed().map_or(HOUSEKEEPING_FIRST, |_| HOUSEKEEPING_FIRST_IF_LISTED);
    while !*stop.borrow() {
        let turn = async {
            tokio::time::sleep(jittered(wait)).await;
            let _turn = signals.housekeeping.lock().await;

            let began = Instant::now();
            let kept = store.housekeeping().await;
            signals.health.note(Part::Housekeeping, &kept);

            let is_done = matches!(kept, Ok(true));
            wait = if is_done { pause_after_round(began) } else { HOUSEKEEPING_AGAIN };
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

/// Returns the pause after a round that left no work. Rounds are paced, because each scans the
/// expired keys, steps and groups from the start: an earlier round may have skipped locked ones.
fn pause_after_round(began: Instant) -> Duration {
    let mut pace = Pace::new(HOUSEKEEPING_PAUSE_MAX);
    pace.record_scan(began);
    pace.until_due().max(HOUSEKEEPING_EVERY)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn slow_rounds_get_rarer_until_they_are_half_an_hour_apart() {
        for (took_s, pause_s) in [(1, 300), (60, 600), (600, 1_800)] {
            let began = Instant::now();
            tokio::time::advance(Duration::from_secs(took_s)).await;
            assert_eq!(pause_after_round(began), Duration::from_secs(pause_s));
        }
    }
}
