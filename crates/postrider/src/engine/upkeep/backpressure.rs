//! The loop that measures the backlogs that have a limit.
//!
//! Every process asks for a measurement, and the database lets one of them take it when it is due.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use crate::engine::signals::Signals;
use crate::store::Store;

/// How long the last measurement may delay a shutdown.
const LAST_WITHIN: Duration = Duration::from_millis(500);

/// Measures at each poll that finds a limit, until `stop` turns true.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    let store = store.patient();
    let mut may_have_limits = true;
    while !*stop.borrow() {
        let turn = async {
            signals.wakes.backpressure.notified().await;

            let measured = store.measure_backlogs(false).await;
            may_have_limits = matches!(measured, Ok(true));
            if let Err(error) = measured {
                tracing::debug!(%error, "measuring the backlogs failed; will retry");
            }
        };

        tokio::select! {
            () = turn => {}
            _ = stop.wait_for(|stop| *stop) => break,
        }
    }

    // If this is the last engine, nothing measures after it. Writers then count from its last
    // measurement until the next engine runs, so that measurement should be fresh.
    if may_have_limits {
        let _ = tokio::time::timeout(LAST_WITHIN, store.measure_backlogs(true)).await;
    }
}
