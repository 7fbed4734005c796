//! Progress counters shared by the demo's tasks.
//!
//! `reserved` counts events that are committed or in an open transaction. It never exceeds the
//! target.

use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

/// Shared by producers, chaos and view.
#[derive(Debug)]
pub(super) struct Progress {
    /// The number of events to record.
    pub(super) target: i64,
    /// The maximum number of events started per second.
    rate: f64,
    started: Instant,
    reserved: AtomicI64,
    /// All reservations so far, including rolled-back ones. Paces the producers.
    begun: AtomicI64,
    recorded: AtomicI64,
    transactions: AtomicU64,
    next_order: AtomicI64,
    idle: AtomicBool,
}

impl Progress {
    /// Starts tracking a new run.
    pub(super) fn new(target: i64, rate: f64) -> Self {
        Self {
            target,
            rate,
            started: Instant::now(),
            reserved: AtomicI64::new(0),
            begun: AtomicI64::new(0),
            recorded: AtomicI64::new(0),
            transactions: AtomicU64::new(0),
            next_order: AtomicI64::new(1),
            idle: AtomicBool::new(false),
        }
    }

    /// Reserves up to `most` events and returns the count and the transaction's start time. The
    /// count is 0 if all events are committed or in flight.
    pub(super) fn reserve(&self, most: i64) -> (i64, Instant) {
        let take = |reserved: i64| {
            let free = (self.target - reserved).min(most);
            (free > 0).then_some(reserved + free)
        };

        let before = self.reserved.try_update(Ordering::AcqRel, Ordering::Acquire, take);
        let events = before.map_or(0, |reserved| (self.target - reserved).min(most));

        let begun = self.begun.fetch_add(events, Ordering::AcqRel);
        (events, self.started + Duration::from_secs_f64(begun as f64 / self.rate))
    }

    /// Accounts for a transaction of `events` events that committed or rolled back.
    pub(super) fn ended(&self, events: i64, committed: bool) {
        if committed {
            self.recorded.fetch_add(events, Ordering::AcqRel);
            self.transactions.fetch_add(1, Ordering::AcqRel);
        } else {
            self.reserved.fetch_sub(events, Ordering::AcqRel);
        }
    }

    /// Returns the number of committed events.
    pub(super) fn recorded(&self) -> i64 {
        self.recorded.load(Ordering::Acquire)
    }

    /// Returns whether the target count is committed.
    pub(super) fn is_complete(&self) -> bool {
        self.recorded() >= self.target
    }

    /// Returns whether all events are committed or in flight.
    pub(super) fn is_reserved(&self) -> bool {
        self.reserved.load(Ordering::Acquire) >= self.target
    }

    /// Returns the number of committed transactions.
    pub(super) fn transactions(&self) -> u64 {
        self.transactions.load(Ordering::Acquire)
    }

    /// Allocates an order id.
    pub(super) fn new_order(&self) -> i64 {
        self.next_order.fetch_add(1, Ordering::AcqRel)
    }

    /// Returns whether all events are recorded and handled.
    pub(super) fn is_idle(&self) -> bool {
        self.idle.load(Ordering::Acquire)
    }

    /// Marks all events as recorded and handled.
    pub(super) fn set_idle(&self) {
        self.idle.store(true, Ordering::Release);
    }

    /// Returns the time since the run started.
    pub(super) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reservations_stop_at_the_target_and_rollbacks_release_them() {
        let progress = Progress::new(10, 100.0);
        assert_eq!(progress.reserve(7).0, 7);
        assert_eq!(progress.reserve(7).0, 3);
        assert_eq!(progress.reserve(7).0, 0);
        progress.ended(7, false);
        assert_eq!(progress.reserve(9).0, 7);
        progress.ended(7, true);
        progress.ended(3, true);
        assert!(progress.is_complete() && progress.is_reserved());
    }
}
