//! The loop that wakes the jobs whose event has come, and finishes groups. Every engine runs it.
//!
//! It follows fan-outs and settles only while waits or groups are in use, and otherwise polls.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use crate::Error;
use crate::engine::signals::{Part, Signals};
use crate::store::{NextRound, Store};

/// The delay before the first round, because loops that start together each open a connection.
const CHECK_FIRST: Duration = Duration::from_millis(650);
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// The shortest pause after a round that left no backlog.
const PACE: Duration = Duration::from_millis(50);

/// Runs rounds until `stop` turns true, which rolls back the one in progress.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    let rounds = async {
        let (store, mut last_group, mut is_failing) = (store.patient(), 0, false);
        tokio::time::sleep(CHECK_FIRST).await;
        loop {
            let (mut fanned, mut settled) = (signals.wakes.on_fanned(), signals.wakes.on_settled());
            let outcome = round(&store, &signals, &mut last_group).await;
            signals.health.note(Part::Waits, &outcome);
            if let (Err(error), false) = (&outcome, is_failing) {
                tracing::warn!(%error, "cannot wake waiting jobs or finish groups; will retry");
            }
            is_failing = outcome.is_err();
            match outcome.unwrap_or(NextRound::Unused) {
                NextRound::Now => {}
                NextRound::Soon => tokio::time::sleep(PACE).await,
                NextRound::AfterActivity => {
                    tokio::time::sleep(PACE).await;
                    tokio::select! {
                        _ = fanned.changed() => {}
                        _ = settled.changed() => {}
                        () = tokio::time::sleep(CHECK_EVERY) => {}
                    }
                }
                NextRound::Unused => tokio::time::sleep(CHECK_EVERY).await,
            }
        }
    };
    tokio::select! {
        () = rounds => {}
        _ = stop.wait_for(|stop| *stop) => {}
    }
}

/// Runs one round, which checks the groups above the id `last_group`.
pub(crate) async fn round(
    store: &Store,
    signals: &Signals,
    last_group: &mut i64,
) -> Result<NextRound, Error> {
    let woken = store.wake_waits().await?;
    if woken.jobs > 0 {
        signals.wakes.due();
        store.notify("due").await?;
    }
    if !woken.has_groups {
        return Ok(woken.next);
    }
    *last_group = store.finish_groups(*last_group).await?;
    Ok(woken.next.max(if *last_group > 0 { NextRound::Soon } else { NextRound::AfterActivity }))
}
