//! Prefetching in ordered lanes: several jobs of one key are claimed together and run in sequence.
//!
//! An ordered lane runs one job at a time, and claiming a job costs more than a fast handler does.
//! For fast handlers, a claim therefore takes a few jobs per key, all of which appear as running to
//! other processes. Each job starts only after its predecessor's completion has committed, so no
//! job can be repeated after a later job began. A rescue counts an attempt only for the first job.
//! Without prefetching, an ordered drain is about a third slower.
//!
//! Any result other than a fast success returns the remaining jobs unstarted, so no job waits
//! behind more than one slow handler. If the job that ended the sequence also returns to pending,
//! all return in one transaction.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use postrider_core::Outcome;

use super::attempt::{End, Finished};
use super::capacity::Capacity;
use crate::store::Claimed;

/// The maximum number of jobs per key in one claim.
pub(crate) const PREFETCH_MAX: usize = 8;
/// The maximum number of jobs per prefetching claim, so their ids fit inline in the lease row.
const JOBS_MAX: usize = 600;
/// Larger average payloads disable prefetching, because waiting jobs stay in memory.
const PAYLOAD_BYTES: usize = 4096;
/// A handler that takes longer than this ends the prefetch.
const QUICK: Duration = Duration::from_millis(20);
/// How long a slow handler disables prefetching in its queue.
const SINGLY_FOR: Duration = Duration::from_secs(60);

/// The claimed jobs of one key that have not started yet.
#[derive(Debug)]
pub(crate) struct Prefetch {
    rest: Mutex<VecDeque<Claimed>>,
    /// The index of the queue in the worker.
    pub(crate) queue: usize,
    pub(crate) capacity: Arc<Capacity>,
    /// The count of unsettled jobs of the lease.
    pub(crate) lease_jobs: Arc<AtomicUsize>,
}

impl Prefetch {
    pub(crate) fn new(
        rest: VecDeque<Claimed>,
        queue: usize,
        capacity: Arc<Capacity>,
        lease_jobs: &Arc<AtomicUsize>,
    ) -> Arc<Self> {
        Arc::new(Self {
            rest: Mutex::new(rest),
            queue,
            capacity,
            lease_jobs: Arc::clone(lease_jobs),
        })
    }

    fn rest(&self) -> std::sync::MutexGuard<'_, VecDeque<Claimed>> {
        self.rest.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes the next job, which the caller must start.
    pub(crate) fn next(&self) -> Option<Claimed> {
        self.rest().pop_front()
    }

    /// Removes a cancelled job.
    pub(crate) fn cancel(&self, job: i64) -> Option<Finished> {
        let mut rest = self.rest();
        let index = rest.iter().position(|claimed| claimed.lease.job_id == job)?;
        rest.remove(index).map(|job| self.unstarted(&job))
    }

    /// Removes all remaining jobs, to be settled as unstarted.
    pub(crate) fn end(&self) -> Vec<Finished> {
        let rest = std::mem::take(&mut *self.rest());
        rest.iter().map(|job| self.unstarted(job)).collect()
    }

    fn unstarted(&self, job: &Claimed) -> Finished {
        Finished::of(job, End::Unstarted, Arc::clone(&self.capacity), &self.lease_jobs)
    }
}

/// Ends the prefetch of every attempt that was not a fast success, and appends the unstarted jobs
/// to `batch`.
pub(crate) fn end_broken(batch: &mut Vec<Finished>) {
    let mut unstarted = Vec::new();
    for attempt in batch.iter_mut() {
        let is_done = matches!(attempt.end, End::Outcome(Outcome::Done(_)));
        // A handler's own settle may not have committed, so it always ends the prefetch.
        let is_quick = attempt.took <= QUICK && !attempt.may_be_settled;
        if !matches!(attempt.end, End::Unstarted) {
            attempt.capacity.pace.note(is_quick);
        }
        let goes_on =
            |prefetch: &mut Arc<Prefetch>| is_done && is_quick && !prefetch.rest().is_empty();
        if let Some(prefetch) = attempt.prefetch.take_if(|prefetch| !goes_on(prefetch)) {
            unstarted.extend(prefetch.end());
        }
    }
    batch.append(&mut unstarted);
}

/// A worker's active prefetches.
#[derive(Debug, Default)]
pub(crate) struct Prefetches(Vec<Weak<Prefetch>>);

impl Prefetches {
    /// Tracks a prefetch without keeping it alive.
    pub(crate) fn add(&mut self, prefetch: &Arc<Prefetch>) {
        self.0.push(Arc::downgrade(prefetch));
    }

    /// Removes finished prefetches.
    pub(crate) fn tidy(&mut self) {
        self.0.retain(|prefetch| prefetch.strong_count() > 0);
    }

    /// Removes a job that was cancelled before it started.
    pub(crate) fn cancel(&self, job: i64) -> Option<Finished> {
        self.0.iter().filter_map(Weak::upgrade).find_map(|prefetch| prefetch.cancel(job))
    }

    /// Ends all prefetches and returns their unstarted jobs.
    pub(crate) fn end(&mut self) -> Vec<Finished> {
        self.0
            .drain(..)
            .filter_map(|prefetch| prefetch.upgrade())
            .flat_map(|prefetch| prefetch.end())
            .collect()
    }
}

/// Tracks whether a queue's handlers are fast enough for prefetching.
#[derive(Debug)]
pub(crate) struct Pace {
    /// When prefetching is allowed again, by [`now_ms`]; `u64::MAX` before the first attempt.
    allowed_from_ms: AtomicU64,
}

impl Default for Pace {
    fn default() -> Self {
        Self { allowed_from_ms: AtomicU64::new(u64::MAX) }
    }
}

fn now_ms() -> u64 {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    u64::try_from(START.elapsed().as_millis()).unwrap_or(u64::MAX)
}

impl Pace {
    /// Records whether a finished attempt was fast.
    fn note(&self, is_quick: bool) {
        if !is_quick {
            let later = u64::try_from(SINGLY_FOR.as_millis()).unwrap_or(u64::MAX);
            self.allowed_from_ms.store(now_ms().saturating_add(later), Ordering::Relaxed);
        } else if self.allowed_from_ms.load(Ordering::Relaxed) == u64::MAX {
            self.allowed_from_ms.store(0, Ordering::Relaxed);
        }
    }

    /// Whether the next claim may prefetch.
    pub(crate) fn allows_prefetch(&self) -> bool {
        now_ms() >= self.allowed_from_ms.load(Ordering::Relaxed)
    }
}

/// The adaptive prefetch depth. It stays high only while keys have a backlog, because a deeper
/// claim covers fewer keys.
#[derive(Debug)]
pub(crate) struct Depth {
    longest: usize,
    /// The average number of jobs per key in the last claim, rounded up.
    usual: usize,
}

impl Default for Depth {
    fn default() -> Self {
        Self { longest: 1, usual: 1 }
    }
}

/// The size of a claim in ordered lanes.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ClaimStats {
    pub(crate) jobs: usize,
    pub(crate) keys: usize,
    /// The number of keys that had further due jobs.
    pub(crate) more: usize,
    /// The total payload size.
    pub(crate) bytes: usize,
}

impl Depth {
    /// The limits of the next claim: jobs per key, and keys.
    pub(crate) fn of_claim(&mut self, slots: usize, allowed: bool) -> (usize, usize) {
        if !allowed {
            *self = Self::default();
        }
        let keys = if self.longest == 1 { slots } else { slots.min(JOBS_MAX / self.usual) };
        (self.longest, keys)
    }

    /// Adapts the depth to the last claim.
    pub(crate) fn claimed(&mut self, brought: ClaimStats) {
        let ClaimStats { jobs, keys, more, bytes } = brought;
        self.usual = jobs.div_ceil(keys.max(1)).max(1);
        if bytes > jobs * PAYLOAD_BYTES {
            self.longest = 1;
        } else if more > 0 && more * 2 >= keys {
            if self.longest == 1 {
                // Assume the maximum until the next claim shows the real number.
                self.usual = PREFETCH_MAX;
            }
            self.longest = PREFETCH_MAX;
        } else if jobs * 2 <= keys * self.longest {
            self.longest = (self.longest / 2).max(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_depth_follows_the_backlog_per_key() {
        let mut depth = Depth::default();
        let mut after = |jobs, keys, more, bytes| {
            depth.claimed(ClaimStats { jobs, keys, more, bytes });
            depth.of_claim(500, true)
        };
        assert_eq!(after(500, 500, 0, 0), (1, 500), "one job each");
        assert_eq!(after(500, 500, 400, 0), (8, 75), "more of most");
        assert_eq!(after(375, 75, 0, 0), (8, 120));
        assert_eq!(after(600, 120, 0, 0), (8, 120));
        assert_eq!(after(120, 120, 0, 0), (4, 500));
        assert_eq!(after(500, 500, 500, 500 * 10_000), (1, 500), "large ones come singly");
        assert_eq!(after(500, 500, 500, 0), (8, 75));
        assert_eq!(depth.of_claim(7, true), (8, 7));
        assert_eq!(depth.of_claim(500, false), (1, 500));
        assert_eq!(depth.of_claim(500, true), (1, 500));
    }

    #[test]
    fn prefetching_is_allowed_after_a_quick_attempt_and_not_after_a_slow_one() {
        let pace = Pace::default();
        assert!(!pace.allows_prefetch(), "nothing is known");
        pace.note(true);
        assert!(pace.allows_prefetch());
        pace.note(false);
        assert!(!pace.allows_prefetch());
        pace.note(true);
        assert!(!pace.allows_prefetch(), "for a while");
    }
}
