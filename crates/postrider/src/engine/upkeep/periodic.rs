//! The loop that enqueues periodic jobs. Every process with a relay runs it.
//!
//! A schedule's row holds its next tick. The process that finds the tick due, by the database's
//! clock, computes the following tick and stores it together with the job in one statement. The
//! database rejects a second job for the same tick. A failed check is retried a second later, and
//! an unparsable schedule does not block the others.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use crate::Error;
use crate::engine::signals::Signals;
use crate::jitter::jittered;
use crate::periodic::schedule::Schedule;
use crate::store::{DuePeriodic, Fired, Store};

/// The delay before the first check.
const CHECK_FIRST: Duration = Duration::from_millis(200);
/// The check interval, which bounds how late a tick's job is enqueued.
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// Checks periodically until `stop` turns true.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    // Starts later than the rescue, because loops that start together would each open a connection.
    tokio::time::sleep(CHECK_FIRST).await;
    while !*stop.borrow() {
        if let Err(error) = check(&store, &signals).await {
            tracing::warn!(error = &error as &dyn std::error::Error, "checking schedules failed");
        }
        tokio::select! {
            () = tokio::time::sleep(jittered(CHECK_EVERY)) => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// Fires every schedule that is due, and keeps the results of earlier jobs.
pub(crate) async fn check(store: &Store, signals: &Signals) -> Result<(), Error> {
    store.note_periodic().await?;
    let mut fired = false;
    for due in store.due_periodic().await? {
        fired |= fire(store, &due).await? == Fired::Enqueued;
    }

    if fired {
        signals.wakes.due();
        store.notify("due").await?;
    }
    Ok(())
}

async fn fire(store: &Store, due: &DuePeriodic) -> Result<Fired, Error> {
    let read = Schedule::parse(&due.cron, &due.time_zone).and_then(|schedule| {
        let most = usize::try_from(due.catch_up_max).unwrap_or(1);
        Ok(schedule.plan(due.next_due_at, due.now, due.catch_up.parse()?, most))
    });
    let plan = match read {
        Ok(plan) => plan,
        Err(error) => {
            // Another version of the program may be able to parse and fire the schedule.
            tracing::warn!(name = due.name, %error, "the schedule cannot be parsed");
            return Ok(Fired::Taken);
        }
    };

    let fired = store.fire_periodic(due, &plan).await?;
    if fired == Fired::NoKind {
        tracing::warn!(name = due.name, "the kind of a periodic job is deleted; skipping ticks");
    }
    Ok(fired)
}
