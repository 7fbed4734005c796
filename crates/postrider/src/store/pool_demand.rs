//! Keeps a pool as small as its use allows.
//!
//! A new connection costs the server a process, a login, and new plans for every statement. So two
//! statements that meet by chance take turns on one connection, and the connections of a busy time
//! close some seconds after it. One always stays open, so that the next job finds its plans ready.

use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};

use crate::connect::Pool;

/// How long a caller waits for a connection in use. Opening another would take about as long.
const TURN_WAIT: Duration = Duration::from_millis(10);
/// More waits than this within a second show that the pool must grow.
const WAITS_MAX: u32 = 5;
/// Connections close once a whole period of this length has not needed them.
const PERIOD: Duration = Duration::from_secs(10);

/// How many connections of a pool were needed lately.
pub(super) struct PoolDemand {
    pool: Pool,
    /// The most connections that were in use at once in this period.
    peak: AtomicUsize,
    /// The start of the current second, and the number of waits in it.
    waits: Mutex<(Instant, u32)>,
    returned: Notify,
    /// Whether the task that closes connections runs.
    is_shrinking: AtomicBool,
}

impl PoolDemand {
    pub(super) fn new(pool: Pool) -> Arc<Self> {
        Arc::new(Self {
            pool,
            peak: AtomicUsize::new(0),
            waits: Mutex::new((Instant::now(), 0)),
            returned: Notify::new(),
            is_shrinking: AtomicBool::new(false),
        })
    }

    /// Waits briefly if all open connections are in use, unless that happens often.
    pub(super) async fn wait_for_turn(&self) {
        if !self.is_all_in_use() || !self.may_wait() {
            return;
        }

        let until_free = async {
            loop {
                let mut returned = pin!(self.returned.notified());
                returned.as_mut().enable();
                if !self.is_all_in_use() {
                    return;
                }
                returned.await;
            }
        };
        let _ = timeout(TURN_WAIT, until_free).await;
    }

    fn is_all_in_use(&self) -> bool {
        let status = self.pool.status();
        status.size > 0 && status.available == 0
    }

    fn may_wait(&self) -> bool {
        let (since, count) = &mut *self.waits.lock().unwrap_or_else(PoisonError::into_inner);
        if since.elapsed() >= Duration::from_secs(1) {
            *since = Instant::now();
            *count = 0;
        }

        *count += 1;
        *count <= WAITS_MAX
    }

    pub(super) fn note_checkout(self: &Arc<Self>) {
        let status = self.pool.status();
        self.peak.fetch_max(status.size - status.available, Ordering::Relaxed);

        if status.size > 1 && !self.is_shrinking.swap(true, Ordering::Relaxed) {
            tokio::spawn(shrink_while_open(Arc::downgrade(self)));
        }
    }

    pub(super) fn note_return(&self) {
        self.returned.notify_waiters();
    }

    /// Ends a period, and closes the connections that it did not need. The least used go first,
    /// because they have the fewest plans.
    fn end_period(&self) {
        let status = self.pool.status();
        let needed = self.peak.swap(status.size - status.available, Ordering::Relaxed).max(1);

        let mut uses = Vec::new();
        self.pool.retain(|_, metrics| {
            uses.push(metrics.recycle_count);
            true
        });
        uses.sort_unstable();
        uses.truncate(status.size.saturating_sub(needed));

        self.pool.retain(|_, metrics| {
            let surplus = uses.iter().position(|count| *count == metrics.recycle_count);
            surplus.map(|index| uses.swap_remove(index)).is_none()
        });
    }
}

async fn shrink_while_open(demand: Weak<PoolDemand>) {
    loop {
        sleep(PERIOD).await;
        let Some(demand) = demand.upgrade() else { return };
        demand.end_period();
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use futures_util::future::try_join_all;
    use tokio::time::advance;

    use super::*;
    use crate::store::stopped_clock::StoppedClock;

    #[tokio::test]
    async fn statements_that_meet_take_turns_until_that_happens_often() {
        let test = StoppedClock::new().await;
        let mut held = test.store.connection().await.unwrap();

        for _ in 0..WAITS_MAX {
            let mut next = test.store.connection();
            assert!((&mut next).now_or_never().is_none());
            drop(held);
            held = next.await.unwrap();
            assert_eq!(test.store.source.pool.status().size, 1);
        }

        test.store.connection().await.unwrap();
        assert_eq!(test.store.source.pool.status().size, 2);
    }

    #[tokio::test]
    async fn a_pool_shrinks_to_what_the_last_period_needed_but_keeps_one_connection() {
        let test = StoppedClock::new().await;
        let mut sizes = Vec::new();

        for at_once in [4, 2, 0, 0] {
            try_join_all((0..at_once).map(|_| test.store.connection())).await.unwrap();
            tokio::task::yield_now().await;
            advance(PERIOD + Duration::from_millis(1)).await;
            tokio::task::yield_now().await;
            sizes.push(test.store.source.pool.status().size);
        }
        assert_eq!(sizes, [4, 2, 1, 1]);
    }
}
