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

/// The delay before the first rescue.
const RESCUE_FIRST: Duration = Duration::from_millis(100);
/// The interval between rescues.
const RESCUE_EVERY: Duration = Duration::from_secs(2);
/// Every rescue covers the sessions that ended within this time; older ones only occasionally.
const ENDED_LATELY: Duration = Duration::from_secs(120);
/// Longer than any session is remembered.
const EVER: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// The maximum number of leases per rescue statement.
const RESCUE_LEASES_MAX: i32 = 50;

/// Rescues jobs until `stop` turns true.
pub(crate) async fn run(
    store: Store,
    connectivity: Arc<Connectivity>,
    signals: Arc<Signals>,
    mut stop: watch::Receiver<bool>,
) {
    // Staggered, because loops that start together would each open a connection.
    tokio::time::sleep(RESCUE_FIRST).await;

    let mut full_rescue_at = Instant::now();
    while !*stop.borrow() {
        let is_full = full_rescue_at <= Instant::now();
        if is_full {
            full_rescue_at = Instant::now() + ENDED_LATELY / 2;
        }

        let rescued = rescue(&store, &connectivity, is_full).await;
        signals.health.note(Part::Rescue, &rescued);
        if let Err(error) = rescued {
            tracing::warn!(%error, "could not rescue the jobs of dead processes");
        }

        tokio::select! {
            () = tokio::time::sleep(jittered(RESCUE_EVERY)) => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// Expires sessions that missed heartbeats for a whole lease while this process was connected, and
/// rescues their jobs. `for_all` includes sessions that ended long ago. Returns the number of jobs.
pub(crate) async fn rescue(
    store: &Store,
    connectivity: &Connectivity,
    for_all: bool,
) -> Result<i64, Error> {
    let has_expired = expire_dead_sessions(store, connectivity).await?;

    let ended_within = if for_all { EVER } else { ENDED_LATELY };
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
        Err(error) => tracing::warn!(%error, "could not terminate unresponsive connections"),
    }
    Ok(!expired.is_empty())
}
