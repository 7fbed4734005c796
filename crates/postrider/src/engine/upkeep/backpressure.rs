//! The loop that measures the backlogs that have a limit.
//!
//! Every process asks for a measurement, and the database lets one of them take it when it is due.

use std::time::Duration;

use tokio::sync::watch;

use crate::jitter::jittered;
use crate::store::Store;

/// The interval while there are limits.
const MEASURE_EVERY: Duration = Duration::from_secs(1);
/// The interval while there are none, and after a failure.
const LOOK_EVERY: Duration = Duration::from_secs(10);
/// How long the last measurement may delay a shutdown.
const LAST_WITHIN: Duration = Duration::from_millis(500);

/// Measures periodically until `stop` turns true.
pub(crate) async fn run(store: Store, mut stop: watch::Receiver<bool>) {
    let store = store.patient();
    let mut has_limits = true;
    let mut wait = MEASURE_EVERY;
    while !*stop.borrow() {
        let turn = async {
            tokio::time::sleep(jittered(wait)).await;

            let measured = store.measure_backlogs(false).await;
            has_limits = matches!(measured, Ok(true));
            wait = if has_limits { MEASURE_EVERY } else { LOOK_EVERY };
            if let Err(error) = measured {
                tracing::debug!(%error, "measuring the backlogs failed; will retry");
            }
        };

        tokio::select! {
            () = turn => {}
            _ = stop.wait_for(|stop| *stop) => break,
        }
    }

    // If this is the last engine, nothing measures after it. Its last measurement then decides for
    // some minutes whether writers are refused, so that measurement should be fresh.
    if has_limits {
        let _ = tokio::time::timeout(LAST_WITHIN, store.measure_backlogs(true)).await;
    }
}
