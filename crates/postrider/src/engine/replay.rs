//! The loop that advances replays. Every process with a relay runs it.
//!
//! All state is in the database, so processes take turns without coordination. While live events
//! are being fanned out, a replay runs for a quarter of the time at most.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::watch;

use super::Handle;
use super::wake::Wakes;
use crate::Error;
use crate::store::Store;

/// The delay before the first check, because loops that start together each open a connection.
const CHECK_FIRST: Duration = Duration::from_millis(400);
/// How often an idle loop looks for new replays.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// How long after a fan-out replays still yield to live traffic.
const YIELD_FOR: Duration = Duration::from_millis(100);

/// Advances replays until `stop` turns true.
pub(crate) async fn run(store: Store, wakes: Arc<Wakes>, mut stop: watch::Receiver<bool>) {
    let (mut pause, mut is_failing) = (CHECK_FIRST, false);
    let (mut fanouts, mut yields_until) = (wakes.on_fanned(), Instant::now());
    loop {
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => return,
            () = wakes.replay.notified() => {}
            () = tokio::time::sleep(pause) => {}
        }
        if fanouts.borrow_and_update().has_changed() {
            yields_until = Instant::now() + YIELD_FOR;
        }
        let outcome = advance(&store, &wakes, Instant::now() < yields_until).await;
        if let (Err(error), false) = (&outcome, is_failing) {
            tracing::warn!(%error, "cannot advance replays; will retry");
        }
        is_failing = outcome.is_err();
        pause = outcome.unwrap_or(CHECK_EVERY);
    }
}

/// Runs one batch, and returns the time until the next.
async fn advance(store: &Store, wakes: &Wakes, yields: bool) -> Result<Duration, Error> {
    let advanced = store.advance_replay(yields).await?;
    if advanced.has_jobs {
        wakes.work.notify_one();
        store.notify("due").await?;
    }
    Ok(advanced.wait.unwrap_or(CHECK_EVERY).min(CHECK_EVERY))
}

impl Handle {
    /// Runs one batch of a replay now, by the engine's clock, and returns whether one was due.
    /// Every process with a relay does so by itself; tests call this to go step by step.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn advance_replay(&self) -> Result<bool, Error> {
        Ok(advance(&self.store, &self.wakes, false).await?.is_zero())
    }
}
