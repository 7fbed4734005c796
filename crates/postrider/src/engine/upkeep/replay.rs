//! The loop that advances replays. Every process with a relay runs it.
//!
//! All state is in the database, so processes take turns without coordination. While live events
//! are being fanned out, a replay runs for a quarter of the time at most.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::watch;

use crate::Error;
use crate::engine::signals::Signals;
use crate::store::Store;

/// How long after a fan-out replays still yield to live traffic.
const YIELD_FOR: Duration = Duration::from_millis(100);

/// Advances replays until `stop` turns true. The poll wakes it for a new one, and after a failure.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    let mut pause = Duration::MAX;
    let mut is_failing = false;
    let mut fanouts = signals.wakes.on_fanned();
    let mut yields_until = Instant::now();
    loop {
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => return,
            () = signals.wakes.replay.notified() => {}
            () = tokio::time::sleep(pause) => {}
        }

        if fanouts.borrow_and_update().has_changed() {
            yields_until = Instant::now() + YIELD_FOR;
        }
        let outcome = advance(&store, &signals, Instant::now() < yields_until).await;

        if let Err(error) = &outcome
            && !is_failing
        {
            tracing::warn!(%error, "cannot advance replays; will retry");
        }
        is_failing = outcome.is_err();
        pause = outcome.unwrap_or(Duration::MAX);
    }
}

/// Runs one chunk of a replay, and returns the time until the next.
pub(crate) async fn advance(
    store: &Store,
    signals: &Signals,
    yields: bool,
) -> Result<Duration, Error> {
    let advanced = store.advance_replay(yields).await?;
    if advanced.has_jobs {
        signals.wakes.due();
        store.notify("due").await?;
    }
    Ok(advanced.wait.unwrap_or(Duration::MAX))
}
