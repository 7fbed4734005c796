//! The loop that acts on the clock: it enqueues the jobs of periodic jobs and [`schedules`], and
//! discards expired jobs. Every process with a relay runs it.
//!
//! A schedule's row has its next tick. The process that finds the tick due, by the database's
//! clock, computes the following tick and stores it together with the job in one statement. The
//! database rejects a second job for the same tick. A failed check is retried a second later, and
//! an unparsable schedule does not block the others.
//!
//! Each tick leaves dead copies of its schedule's row, which an old snapshot keeps. So full scans
//! are paced, and the checks between them look only for recent ticks.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

use super::schedules;
use crate::engine::signals::Signals;
use crate::model::pace::Pace;
use crate::periodic::schedule::Schedule;
use crate::store::{DuePeriodic, Fired, Store};
use crate::{CatchUp, Error};

/// How far back a check between full scans looks. A schedule is overdue for longer only after a
/// time without checks.
const RECENT: Duration = Duration::from_secs(60);
/// The longest pause between full scans, and so the longest delay of such a schedule.
const FULL_SCAN_PAUSE_MAX: Duration = Duration::from_secs(10);

/// Checks whenever the poll finds a reason, until `stop` turns true.
pub(crate) async fn run(store: Store, signals: Arc<Signals>, mut stop: watch::Receiver<bool>) {
    let mut full_scans = Pace::new(FULL_SCAN_PAUSE_MAX);
    loop {
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => return,
            () = signals.wakes.periodic.notified() => {}
        }

        if let Err(error) = check_at_pace(&store, &signals, &mut full_scans).await {
            crate::log_rarely!(
                warn,
                cause = error,
                error = &error as &dyn std::error::Error,
                "checking schedules failed"
            );
        }

        // One round at a time, so that a burst of schedules delays no periodic job.
        match round(&store, &signals).await {
            Ok(true) => signals.wakes.periodic.notify_one(),
            Ok(false) => {}
            Err(error) => {
                crate::log_rarely!(
                    warn, cause = error,
                    %error, "cannot fire schedules or expire jobs; will retry"
                );
            }
        }
    }
}

/// Does all that is due, and keeps the results of earlier jobs.
pub(crate) async fn check(store: &Store, signals: &Signals) -> Result<(), Error> {
    fire_all(store, signals, &full_scan(store).await?).await?;
    while round(store, signals).await? {}
    Ok(())
}

/// Discards some expired jobs, and fires some schedules. Returns whether more may be due.
async fn round(store: &Store, signals: &Signals) -> Result<bool, Error> {
    // A failure of one does not stop the other.
    let has_more_jobs = store.expire_jobs().await;
    let has_more_schedules = schedules::fire_some(store, signals).await;
    Ok(has_more_jobs? | has_more_schedules?)
}

/// Fires all periodic jobs if a full scan is due, and otherwise only recent ticks.
async fn check_at_pace(
    store: &Store,
    signals: &Signals,
    full_scans: &mut Pace,
) -> Result<(), Error> {
    let schedules = match full_scans.run_if_due(full_scan(store)).await? {
        Some(schedules) => schedules,
        None => store.due_periodic(Some(RECENT)).await?,
    };
    fire_all(store, signals, &schedules).await
}

/// Keeps the results of earlier jobs, and returns the schedules that are due.
async fn full_scan(store: &Store) -> Result<Vec<DuePeriodic>, Error> {
    store.note_periodic().await?;
    store.due_periodic(None).await
}

async fn fire_all(
    store: &Store,
    signals: &Signals,
    schedules: &[DuePeriodic],
) -> Result<(), Error> {
    let mut fired = false;
    for due in schedules {
        fired |= fire(store, due).await? == Fired::Enqueued;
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
            // Another release may be able to parse and fire the schedule.
            crate::log_rarely!(
                warn, cause = due.name,
                name = due.name, %error, "the schedule cannot be parsed"
            );
            return Ok(Fired::Taken);
        }
    };

    let fired = store.fire_periodic(due, &plan).await?;
    if fired == Fired::NoKind {
        crate::log_rarely!(
            warn,
            cause = due.name,
            name = due.name,
            "the kind of a periodic job is deleted; skipping ticks"
        );
    }

    if fired == Fired::Enqueued
        && due.catch_up == CatchUp::All.as_str()
        && let Some(first) = plan.ticks.first().filter(|first| **first > due.next_due_at)
    {
        tracing::warn!(
            "the ticks of `{}` from {} until before {first} get no job, because `catch_up_max` is \
             {}; raise that to catch up after a longer time without a relay",
            due.name,
            due.next_due_at,
            due.catch_up_max
        );
    }
    Ok(fired)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::stopped_clock::{StoppedClock, taking};

    #[tokio::test]
    async fn after_a_slow_full_scan_recent_ticks_fire_at_once_and_old_ones_after_the_pause() {
        let test = StoppedClock::new().await;
        let signals = Signals::default();
        let mut full_scans = Pace::new(FULL_SCAN_PAUSE_MAX);
        let mut check = async || check_at_pace(&test.store, &signals, &mut full_scans).await;
        taking(Duration::from_millis(500), check()).await.unwrap();

        test.sql(
            // tidy: sql — the data of a test.
            "insert into periodic (name, kind, cron, time_zone, catch_up, catch_up_max, arguments,
              version, declared_at, next_due_at)
            select name, 'kind', '0 0 1 1 *', 'UTC', 'once', 1, '{}', 1, now(), now() - overdue
            from (values ('recent', interval '0'), ('old', '1 hour')) schedules(name, overdue)",
        )
        .await;

        tokio::time::advance(Duration::from_millis(4_999)).await;
        check().await.unwrap();
        assert_eq!(
            test.count("periodic where next_due_at > declared_at and name = 'recent'").await,
            1
        );
        assert_eq!(test.count("periodic where next_due_at > declared_at").await, 1);

        tokio::time::advance(Duration::from_millis(1)).await;
        check().await.unwrap();
        assert_eq!(test.count("periodic where next_due_at > declared_at").await, 2);
    }
}
