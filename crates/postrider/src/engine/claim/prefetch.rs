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

use std::time::{Duration, Instant};

/// The maximum number of jobs per key in one claim.
const PREFETCH_MAX: usize = 8;
/// The maximum number of jobs per prefetching claim, so their ids fit inline in the lease row.
const JOBS_MAX: usize = 600;
/// Larger average payloads disable prefetching, because waiting jobs stay in memory.
const PAYLOAD_BYTES: usize = 4096;
/// A handler that takes longer than this ends the prefetch.
const QUICK: Duration = Duration::from_millis(20);
/// How long a slow handler disables prefetching in its queue.
const DISABLED_FOR: Duration = Duration::from_secs(60);

/// How deep a queue's claims prefetch. The depth stays high only while handlers are fast and keys
/// have a backlog, because a deeper claim covers fewer keys.
#[derive(Debug)]
pub(crate) struct Prefetch {
    /// When prefetching is allowed; `None` before the first attempt.
    allowed_from: Option<Instant>,
    /// The most jobs per key in the next claim.
    depth_max: usize,
    /// The average number of jobs per key in the last claim, rounded up.
    depth_seen: usize,
}

impl Default for Prefetch {
    fn default() -> Self {
        Self { allowed_from: None, depth_max: 1, depth_seen: 1 }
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

impl Prefetch {
    /// Records how long an attempt took. Returns whether prefetched jobs may come after it. They
    /// may not if the handler settled its own job, because its transaction may not have committed.
    pub(crate) fn note(&mut self, took: Duration, is_settled: bool) -> bool {
        let is_quick = took <= QUICK && !is_settled;
        if !is_quick {
            self.allowed_from = Some(Instant::now() + DISABLED_FOR);
        }
        self.allowed_from.get_or_insert_with(Instant::now);
        is_quick
    }

    /// Starts again with single jobs.
    pub(super) fn forget(&mut self) {
        self.depth_max = 1;
        self.depth_seen = 1;
    }

    /// The limits of the next claim: jobs per key, and keys.
    pub(super) fn limits(&mut self, slots: usize) -> (usize, usize) {
        if self.allowed_from.is_none_or(|from| from > Instant::now()) {
            self.forget();
        }

        let keys = if self.depth_max == 1 { slots } else { slots.min(JOBS_MAX / self.depth_seen) };
        (self.depth_max, keys)
    }

    /// Adapts the depth to the last claim.
    pub(super) fn claimed(&mut self, brought: ClaimStats) {
        let ClaimStats { jobs, keys, more, bytes } = brought;
        self.depth_seen = jobs.div_ceil(keys.max(1)).max(1);

        if bytes > jobs * PAYLOAD_BYTES {
            self.depth_max = 1;
        } else if more > 0 && more * 2 >= keys {
            if self.depth_max == 1 {
                // Assume the maximum until the next claim shows the real number.
                self.depth_seen = PREFETCH_MAX;
            }
            self.depth_max = PREFETCH_MAX;
        } else if jobs * 2 <= keys * self.depth_max {
            self.depth_max = (self.depth_max / 2).max(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_depth_follows_the_backlog_per_key() {
        let mut depth = Prefetch::default();
        depth.note(Duration::ZERO, false);
        let mut after = |jobs, keys, more, bytes| {
            depth.claimed(ClaimStats { jobs, keys, more, bytes });
            depth.limits(500)
        };
        assert_eq!(after(500, 500, 0, 0), (1, 500), "one job each");
        assert_eq!(after(500, 500, 400, 0), (8, 75), "more of most");
        assert_eq!(after(375, 75, 0, 0), (8, 120));
        assert_eq!(after(600, 120, 0, 0), (8, 120));
        assert_eq!(after(120, 120, 0, 0), (4, 500));
        assert_eq!(after(500, 500, 500, 500 * 10_000), (1, 500), "large ones come singly");
        assert_eq!(after(500, 500, 500, 0), (8, 75));
        assert_eq!(depth.limits(7), (8, 7));
    }

    #[test]
    fn prefetching_is_allowed_after_a_quick_attempt_and_not_after_a_slow_one() {
        let mut prefetch = Prefetch::default();
        let mut depth_after = |took: Option<Duration>| {
            took.map(|took| prefetch.note(took, false));
            prefetch.claimed(ClaimStats { jobs: 9, keys: 9, more: 9, bytes: 0 });
            prefetch.limits(9).0
        };
        assert_eq!(depth_after(None), 1, "nothing is known");
        assert_eq!(depth_after(Some(QUICK)), 8);
        assert_eq!(depth_after(Some(QUICK * 2)), 1);
        assert_eq!(depth_after(Some(QUICK)), 1, "for a while");
    }
}
