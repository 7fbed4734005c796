//! Monotonic counters of one engine, for metrics and for the report of a single run.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde::Serialize;
use time::OffsetDateTime;

use crate::EndReason;
use crate::model::attempt::AttemptOutcome;

/// The upper bounds of [`Counts::attempt_buckets`], in milliseconds.
pub const ATTEMPT_BUCKETS_MS: [u64; 10] =
    [1, 5, 25, 100, 500, 1_000, 5_000, 15_000, 60_000, 300_000];

/// An engine's totals since it started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counts {
    /// Events fanned out.
    pub fanned_out: u64,
    /// Attempts that succeeded.
    pub completed: u64,
    /// Successful attempts whose event the broker already had from an unacknowledged attempt.
    pub duplicates: u64,
    /// Attempts that failed, whether or not the job is retried.
    pub failed: u64,
    /// Attempts that the handler snoozed, or that ended because a workflow sleeps or waits.
    pub snoozed: u64,
    /// Attempts that were cancelled or interrupted by shutdown.
    pub stopped: u64,
    /// A non-cumulative histogram of attempt durations, with the inclusive bounds
    /// [`ATTEMPT_BUCKETS_MS`]. The last entry counts attempts above the largest bound.
    pub attempt_buckets: [u64; 11],
    /// The total duration of all attempts, in milliseconds.
    pub attempt_ms: u64,
    by_reason: [u64; EndReason::ALL.len()],
}

impl Counts {
    /// Returns how many attempts have ended for this reason.
    #[must_use]
    pub fn ended_because(&self, reason: EndReason) -> u64 {
        self.by_reason[reason as usize]
    }
}

/// The result of a single run, which is a call of [`crate::EngineBuilder::run_once`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct RunReport {
    /// Whether the single run did all its work. False if the deadline or a stop came first.
    pub is_finished: bool,
    /// When the next single run has work, or `None` if nothing is scheduled. It is the present if
    /// work is left.
    #[serde(with = "time::serde::rfc3339::option")]
    pub next_due_at: Option<OffsetDateTime>,
    /// Events fanned out.
    pub fanned_out: u64,
    /// Attempts that succeeded.
    pub completed: u64,
    /// Attempts that failed, whether or not the job is retried.
    pub failed: u64,
    /// Whether work is due that this engine cannot take, as for want of a handler, a sink or the
    /// master key. A warning names it.
    pub has_untaken_work: bool,
}

/// The live counters behind [`Counts`].
#[derive(Debug, Default)]
pub(crate) struct Counters {
    fanned_out: AtomicU64,
    completed: AtomicU64,
    failed: AtomicU64,
    snoozed: AtomicU64,
    stopped: AtomicU64,
    duplicates: AtomicU64,
    buckets: [AtomicU64; 11],
    attempt_us: AtomicU64,
    by_reason: [AtomicU64; EndReason::ALL.len()],
}

impl Counters {
    pub(crate) fn fanned_out(&self, events: i64) {
        self.fanned_out.fetch_add(u64::try_from(events).unwrap_or(0), Ordering::Relaxed);
    }

    pub(crate) fn ended(&self, outcome: AttemptOutcome, is_duplicate: bool, took: Duration) {
        let counter = match outcome {
            AttemptOutcome::Completed => &self.completed,
            AttemptOutcome::Retry | AttemptOutcome::Discarded | AttemptOutcome::Unreached => {
                &self.failed
            }
            AttemptOutcome::Snoozed => &self.snoozed,
            AttemptOutcome::Released | AttemptOutcome::Unstarted => &self.stopped,
        };
        counter.fetch_add(1, Ordering::Relaxed);
        self.duplicates.fetch_add(u64::from(is_duplicate), Ordering::Relaxed);

        let took_us = took.as_micros() as u64;
        let fits = |most: &u64| took_us <= most * 1000;
        let bucket = ATTEMPT_BUCKETS_MS.iter().position(fits).unwrap_or(ATTEMPT_BUCKETS_MS.len());
        self.buckets[bucket].fetch_add(1, Ordering::Relaxed);
        self.attempt_us.fetch_add(took_us, Ordering::Relaxed);
    }

    pub(crate) fn ended_because(&self, reason: EndReason) {
        self.by_reason[reason as usize].fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn snapshot(&self) -> Counts {
        let value = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        Counts {
            fanned_out: value(&self.fanned_out),
            completed: value(&self.completed),
            duplicates: value(&self.duplicates),
            failed: value(&self.failed),
            snoozed: value(&self.snoozed),
            stopped: value(&self.stopped),
            attempt_buckets: self.buckets.each_ref().map(value),
            attempt_ms: value(&self.attempt_us) / 1000,
            by_reason: self.by_reason.each_ref().map(value),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_attempt_is_counted_by_its_end_and_in_the_first_bucket_that_holds_its_time() {
        let counters = Counters::default();
        counters.ended(AttemptOutcome::Completed, false, Duration::from_millis(5));
        counters.ended(AttemptOutcome::Discarded, false, Duration::from_micros(5001));
        counters.ended(AttemptOutcome::Released, false, Duration::from_secs(3600));
        counters.ended(AttemptOutcome::Completed, true, Duration::from_millis(5));
        counters.fanned_out(3);

        let counts = counters.snapshot();
        assert_eq!((counts.completed, counts.failed, counts.snoozed, counts.stopped), (2, 1, 0, 1));
        assert_eq!(counts.duplicates, 1);
        assert_eq!(counts.attempt_buckets, [0, 2, 1, 0, 0, 0, 0, 0, 0, 0, 1]);
        assert_eq!((counts.attempt_ms, counts.fanned_out), (3_600_015, 3));
    }
}
