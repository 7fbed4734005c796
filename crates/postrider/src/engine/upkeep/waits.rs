//! The loop that wakes the jobs whose event has come, and finishes groups. Every engine runs it.
//!
//! It reacts to fan-outs and settles only while waits or groups are in use. The poll finds the
//! rest.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::Error;
use crate::engine::signals::{Part, Signals};
use crate::store::{NextRound, Store, Woken};

/// The delay after a round that failed.
const ROUND_AGAIN: Duration = Duration::from_secs(1);
/// The shortest pause after a round that left no backlog.
const PACE: Duration = Duration::from_millis(50);
/// How long the loop keeps reacting to settles after a group last needed a check.
const ATTENTIVE_FOR: Duration = Duration::from_secs(60);

/// Runs rounds until `stop` turns true, which rolls back the one in progress.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    let rounds = async {
        let store = store.patient();
        let mut last_wake_up = 0;
        let mut is_failing = false;
        let mut attentive_until = Instant::now();

        signals.wakes.waits.notified().await;
        loop {
            let mut fanned = signals.wakes.on_fanned();
            let mut settled = signals.wakes.on_settled();
            let outcome = round(&store, &signals, &mut last_wake_up).await;
            signals.health.note(Part::Waits, &outcome);
            if let Err(error) = &outcome
                && !is_failing
            {
                tracing::warn!(%error, "cannot wake waiting jobs or finish groups; will retry");
            }
            is_failing = outcome.is_err();

            let next = match outcome {
                Ok(NextRound::Unused) if Instant::now() < attentive_until => {
                    NextRound::AfterActivity
                }
                Ok(NextRound::Unused) | Err(_) => NextRound::Unused,
                Ok(next) => {
                    attentive_until = Instant::now() + ATTENTIVE_FOR;
                    next
                }
            };

            match next {
                NextRound::Now => {}
                NextRound::Soon => tokio::time::sleep(PACE).await,
                NextRound::AfterActivity => {
                    tokio::time::sleep(PACE).await;
                    tokio::select! {
                        _ = fanned.changed() => {}
                        _ = settled.changed() => {}
                        () = signals.wakes.waits.notified() => {}
                    }
                }
                NextRound::Unused if is_failing => tokio::time::sleep(ROUND_AGAIN).await,
                NextRound::Unused => signals.wakes.waits.notified().await,
            }
        }
    };

    tokio::select! {
        () = rounds => {}
        _ = stop.wait_for(|stop| *stop) => {}
    }
}

/// Runs one round. A *wake-up* is a row that asks for a group to be checked; the round takes those
/// with an id above `last_wake_up`, and sets that to where the next round continues.
pub(crate) async fn round(
    store: &Store,
    signals: &Signals,
    last_wake_up: &mut i64,
) -> Result<NextRound, Error> {
    let woken = wake(store, signals).await?;
    if !woken.has_groups {
        return Ok(woken.next);
    }

    *last_wake_up = store.finish_groups(*last_wake_up).await?;
    // The groups that have finished may be the children of waiting jobs.
    let woken = wake(store, signals).await?;
    Ok(woken.next.max(if *last_wake_up > 0 { NextRound::Soon } else { NextRound::AfterActivity }))
}

/// Makes some jobs due whose wait is over, and tells the workers.
async fn wake(store: &Store, signals: &Signals) -> Result<Woken, Error> {
    let woken = store.wake_waits().await?;
    if woken.jobs > 0 {
        signals.wakes.due();
        store.notify("due").await?;
    }
    Ok(woken)
}
