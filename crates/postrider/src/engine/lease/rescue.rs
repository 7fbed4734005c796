//! The rescue, which expires dead sessions and recovers their jobs.
//!
//! It is bounded, and safe to run in several processes at once. A failed round is logged and
//! repeated.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use uuid::Uuid;

use super::connectivity::Connectivity;
use crate::Error;
use crate::engine::signals::{Part, Signals};
use crate::jitter::jittered;
use crate::store::Store;

/// The delay after a rescue that failed.
const RESCUE_AGAIN: Duration = Duration::from_secs(2);
/// Every rescue covers the sessions that ended within this time; older ones only occasionally.
const ENDED_LATELY: Duration = Duration::from_secs(120);
/// Longer than any session is remembered.
pub(crate) const EVER: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// The maximum number of leases per rescue statement.
const RESCUE_LEASES_MAX: i32 = 50;

/// Decides how far back each of a series of searches looks for ended sessions.
pub(crate) struct RescueRange {
    full_at: Instant,
}

impl RescueRange {
    pub(crate) fn new() -> Self {
        Self { full_at: Instant::now() }
    }

    /// Returns the longest time since its end for which the next search finds a session.
    pub(crate) fn advance(&mut self) -> Duration {
        if Instant::now() < self.full_at {
            return ENDED_LATELY;
        }
        self.full_at = Instant::now() + ENDED_LATELY / 2;
        EVER
    }
}

/// Rescues jobs whenever the poll finds a reason, until `stop` turns true.
pub(crate) async fn run(
    store: Store,
    connectivity: Arc<Connectivity>,
    signals: Arc<Signals>,
    mut stop: watch::Receiver<bool>,
) {
    let mut range = RescueRange::new();
    let mut has_failed = false;
    loop {
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => return,
            () = signals.wakes.rescue.notified(), if !has_failed => {}
            () = tokio::time::sleep(jittered(RESCUE_AGAIN)), if has_failed => {}
        }

        // What the poll has found may be of any age.
        let ended_within = if signals.wakes.is_polled() { EVER } else { range.advance() };
        let rescued = rescue(&store, &connectivity, ended_within).await;
        signals.health.note(Part::Rescue, &rescued);
        has_failed = rescued.is_err();
        if let Err(error) = rescued {
            crate::log_rarely!(
                warn, cause = error,
                %error, "could not rescue the jobs of dead processes"
            );
        }
    }
}

/// Expires sessions that missed heartbeats for a whole lease while this process was connected, and
/// rescues the jobs of all that have `ended_within` this time. Returns the number of jobs.
pub(crate) async fn rescue(
    store: &Store,
    connectivity: &Connectivity,
    ended_within: Duration,
) -> Result<i64, Error> {
    let has_expired = expire_dead_sessions(store, connectivity).await?;

    let mut rescued = 0;
    loop {
        let (leases, jobs) = store.rescue_jobs(RESCUE_LEASES_MAX, ended_within).await?;
        rescued += jobs;
        if jobs == 0 || leases < usize::try_from(RESCUE_LEASES_MAX).unwrap_or(0) {
            break;
        }
    }

    if has_expired {
        store.narrow_globs().await?;
    }
    if rescued > 0 {
        tracing::warn!(jobs = rescued, "jobs of dead processes are pending again");
    }
    Ok(rescued)
}

/// Expires dead sessions, and returns whether there were any. Their connections are terminated,
/// because open transactions may hold locks on the jobs and lanes that are to be rescued.
async fn expire_dead_sessions(store: &Store, connectivity: &Connectivity) -> Result<bool, Error> {
    let expired = match connectivity.connected() {
        Some(connected) => store.expire_sessions(&connected).await?,
        None => Vec::new(),
    };
    for (_, name) in &expired {
        tracing::warn!(name, "a process died or hung; rescuing its jobs");
    }

    let sessions: Vec<Uuid> = expired.iter().map(|(id, _)| *id).collect();
    match store.end_silent(&sessions).await {
        Ok(0) => {}
        Ok(connections) => tracing::warn!(connections, "terminated unresponsive connections"),
        Err(error) => {
            crate::log_rarely!(
                warn, cause = error,
                %error, "could not terminate unresponsive connections"
            );
        }
    }
    Ok(!expired.is_empty())
}
