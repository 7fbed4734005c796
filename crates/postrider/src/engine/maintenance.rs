//! What must be done now and then: rescue, partitions, retention, deleted subscriptions.
//!
//! How it fails: a step that fails is logged and tried again at its next turn; no step depends on
//! another. Invariants: every step is safe to run in several processes at once and does a bounded
//! amount of work; nothing here waits for a lock of a writer longer than 50 ms.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use uuid::Uuid;

use super::contact::Contact;
use super::health::{Part, Vitals};
use crate::Error;
use crate::jitter::jittered;
use crate::store::Store;

/// How soon after the start jobs of dead processes are looked for.
const RESCUE_FIRST: Duration = Duration::from_millis(100);
/// How often.
const RESCUE_EVERY: Duration = Duration::from_secs(2);
/// How often partitions and retention are looked after.
const HOUSEKEEPING_EVERY: Duration = Duration::from_secs(300);
/// How soon after the start: a process that comes and goes has better things to do.
const HOUSEKEEPING_FIRST: Duration = Duration::from_secs(2);
/// How soon when there is more to do, or a step failed.
const HOUSEKEEPING_AGAIN: Duration = Duration::from_secs(10);
/// Which sessions are looked at each time; all are only now and then.
const ENDED_LATELY: Duration = Duration::from_secs(120);
/// Longer than any session is remembered.
const EVER: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// Most leases that one rescue statement looks at.
const RESCUE_LEASES_MAX: i32 = 50;

/// Rescues until `stop` turns true. Apart from housekeeping, which may take its time.
pub(crate) async fn run_rescue(
    store: Store,
    contact: Arc<Contact>,
    vitals: Vitals,
    mut stop: watch::Receiver<bool>,
) {
    // One loop after another: those that begin together take a connection each.
    tokio::time::sleep(RESCUE_FIRST).await;
    let mut all_at = Instant::now();
    while !*stop.borrow() {
        let is_for_all = all_at <= Instant::now();
        if is_for_all {
            all_at = Instant::now() + ENDED_LATELY / 2;
        }
        let rescued = rescue(&store, &contact, is_for_all).await;
        vitals.note(Part::Rescue, &rescued);
        if let Err(error) = rescued {
            tracing::warn!(%error, "jobs of dead processes could not be looked for");
        }
        tokio::select! {
            () = tokio::time::sleep(jittered(RESCUE_EVERY)) => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// Keeps house until `stop` turns true; a step under way is dropped then, and its transaction with
/// it.
pub(crate) async fn run_housekeeping(
    store: Store,
    vitals: Vitals,
    mut stop: watch::Receiver<bool>,
) {
    let mut wait = HOUSEKEEPING_FIRST;
    while !*stop.borrow() {
        let turn = async {
            tokio::time::sleep(jittered(wait)).await;
            let kept = store.housekeeping().await;
            vitals.note(Part::Housekeeping, &kept);
            let is_done = matches!(kept, Ok(true));
            wait = if is_done { HOUSEKEEPING_EVERY } else { HOUSEKEEPING_AGAIN };
            if let Err(error) = kept {
                tracing::debug!(%error, "housekeeping did not finish; it is tried again");
            }
        };
        tokio::select! {
            () = turn => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// Ends sessions that were silent for a whole lease while this process reached the database, and
/// takes their jobs back; those of sessions that ended earlier, too, when it is `for_all`. Returns
/// how many jobs were freed.
pub(crate) async fn rescue(store: &Store, contact: &Contact, for_all: bool) -> Result<i64, Error> {
    let buried = match contact.unbroken() {
        Some(unbroken) => store.bury_sessions(&unbroken).await?,
        None => Vec::new(),
    };
    for (_, name) in &buried {
        tracing::warn!(name, "a process died or hangs; its jobs are taken back");
    }
    // First, since what it has left open may have locked its jobs and lanes.
    let lost: Vec<Uuid> = buried.iter().map(|(id, _)| *id).collect();
    match store.end_silent(&lost).await {
        Ok(0) => {}
        Ok(connections) => tracing::warn!(connections, "ended what silent processes left open"),
        Err(error) => tracing::warn!(%error, "what silent processes left open may hold locks"),
    }
    let (lately, mut rescued) = (if for_all { EVER } else { ENDED_LATELY }, 0);
    loop {
        let (leases, jobs) = store.rescue_jobs(RESCUE_LEASES_MAX, lately).await?;
        rescued += jobs;
        if jobs == 0 || leases < usize::try_from(RESCUE_LEASES_MAX).unwrap_or(0) {
            break;
        }
    }
    if !buried.is_empty() {
        store.narrow_globs().await?;
    }
    if rescued > 0 {
        tracing::warn!(jobs = rescued, "jobs of dead processes are pending again");
    }
    Ok(rescued)
}
