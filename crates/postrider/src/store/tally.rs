//! Counts settled attempts in memory, and adds them to `subscription_sample` five seconds later.
//!
//! Counting in the settles would make all workers of a subscription wait for one row, and reading
//! the history would need another index on it. The first count starts the timer, so an idle
//! process writes nothing, and one that only answers pulls needs no engine.
//!
//! No attempt is counted twice. A process that is killed, or whose write fails, loses the counts
//! of those seconds, which a chart can bear.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::oneshot;

use super::{Store, micros};
use crate::model::attempt::AttemptOutcome;
use crate::sql;

/// How long counts stay in memory.
pub(super) const WRITE_AFTER: Duration = Duration::from_secs(5);

/// The precision with which attempts are assigned to their minute, in microseconds.
const PRECISION_US: i64 = 1_000_000;

/// An attempt whose outcome is stored.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CountedAttempt {
    pub(crate) subscription_id: i32,
    pub(crate) outcome: AttemptOutcome,
    pub(crate) took: Option<Duration>,
}

/// The counted columns of `subscription_sample`.
#[derive(Default)]
struct Sums {
    completed: i64,
    failed: i64,
    discarded: i64,
    timed: i64,
    total_us: i64,
    longest_us: i64,
}

impl Sums {
    fn add(&mut self, attempt: CountedAttempt) {
        match attempt.outcome {
            AttemptOutcome::Completed => self.completed += 1,
            AttemptOutcome::Retry | AttemptOutcome::Unreached | AttemptOutcome::Discarded => {
                self.failed += 1;
            }
            AttemptOutcome::Snoozed | AttemptOutcome::Released | AttemptOutcome::Unstarted => {
                return;
            }
        }

        self.discarded += i64::from(attempt.outcome == AttemptOutcome::Discarded);
        if let Some(took) = attempt.took.map(micros) {
            self.timed += 1;
            self.total_us = self.total_us.saturating_add(took);
            self.longest_us = self.longest_us.max(took);
        }
    }
}

/// The counts since the last write.
struct Unwritten {
    since: Instant,
    /// By subscription, and by microseconds after `since` with the clock shift.
    sums: BTreeMap<(i32, i64), Sums>,
    /// Ends the timer when dropped, because the timer keeps the pool open.
    _timer: oneshot::Sender<()>,
}

/// The counts of a store and its clones.
#[derive(Default)]
pub(super) struct Tally {
    unwritten: Mutex<Option<Unwritten>>,
    writing: tokio::sync::Mutex<()>,
}

impl Store {
    /// Counts attempts that have just ended.
    pub(crate) fn count_attempts(&self, attempts: impl Iterator<Item = CountedAttempt>) {
        let mut attempts = attempts.peekable();
        if attempts.peek().is_none() {
            return;
        }

        let mut unwritten = self.tally.unwritten.lock().unwrap_or_else(PoisonError::into_inner);
        let Unwritten { since, sums, .. } = unwritten.get_or_insert_with(|| self.begin_tally());
        let at = micros(since.elapsed()) / PRECISION_US * PRECISION_US + self.clock.shift();
        for attempt in attempts {
            sums.entry((attempt.subscription_id, at)).or_default().add(attempt);
        }
    }

    /// Counts an attempt without a duration for each of `subscriptions`.
    pub(super) fn count_untimed(&self, subscriptions: Vec<i32>, outcome: AttemptOutcome) {
        let attempt = |subscription_id| CountedAttempt { subscription_id, outcome, took: None };
        self.count_attempts(subscriptions.into_iter().map(attempt));
    }

    fn begin_tally(&self) -> Unwritten {
        let store = self.unaudited();
        let (timer, written) = oneshot::channel();
        tokio::spawn(async move {
            if tokio::time::timeout(WRITE_AFTER, written).await.is_err() {
                store.write_tally().await;
            }
        });
        Unwritten { since: Instant::now(), sums: BTreeMap::new(), _timer: timer }
    }

    /// Writes the counts now, after any write that is under way.
    pub(crate) async fn write_tally(&self) {
        let _turn = self.tally.writing.lock().await;
        let taken = self.tally.unwritten.lock().unwrap_or_else(PoisonError::into_inner).take();
        let Some(Unwritten { since, sums, .. }) = taken else { return };

        let now = micros(since.elapsed());
        let (ids, times): (Vec<i32>, Vec<i64>) =
            sums.keys().map(|(id, at)| (*id, at - now)).unzip();
        let column = |of: fn(&Sums) -> i64| Vec::from_iter(sums.values().map(of));
        let query = sql::SubscriptionSampleAdd {
            subscription_ids: &ids,
            from_now_us: &times,
            completed: &column(|sums| sums.completed),
            failed: &column(|sums| sums.failed),
            discarded: &column(|sums| sums.discarded),
            timed: &column(|sums| sums.timed),
            total_us: &column(|sums| sums.total_us),
            longest_us: &column(|sums| sums.longest_us),
        };

        let was_closed = self.pool.size() == 0;
        if let Err(error) = self.query(query).await {
            tracing::debug!(%error, "the counts of the last attempts could not be stored");
        }
        // Closes the connection again, because a fleet that closed this pool has given its share of
        // connections to other databases.
        if was_closed {
            self.close_idle();
        }
    }
}

#[cfg(test)]
mod tests {
    use postrider_testkit::TestDatabase;

    use super::*;
    use crate::{Database, Schema};

    #[tokio::test]
    async fn a_write_leaves_a_closed_pool_closed_and_an_open_one_open() {
        let db = TestDatabase::create().await;
        let store = Store::new(&Database::new(&db.url()).unwrap(), &Schema::default());
        for open in [0, 1] {
            store.count_untimed(vec![1], AttemptOutcome::Completed);
            store.write_tally().await;
            assert_eq!(store.pool.size(), open);
            drop(store.connection().await.unwrap());
        }
    }
}
