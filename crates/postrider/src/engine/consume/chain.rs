//! The leases of a sink whose runs go on from one to the next.
//!
//! A busy key is in nearly every batch. If a claim had to leave out the keys that are under way, it
//! would divide each row, which costs more than all the rest of a delivery. So a claim may *follow*
//! leases of its own dispatcher: it takes their keys too, and the line queues those jobs behind the
//! earlier ones.
//!
//! A run that is interrupted must not go on in a later lease. Claims therefore follow no lease with
//! such a run, which leaves its keys to the database again. A claim that was already under way
//! learns of the interruption from the leases that it followed.
//!
//! Nor do claims follow a lease that the sink is slow to finish, so that the database can set its
//! slow key apart. A lease that only waits for its settle is not slow, or a slow database would get
//! the dearer claims.

use std::collections::HashSet;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::engine::claim::JobWithSlot;
use crate::engine::settle::RunId;

/// The unsettled leases of one dispatcher.
#[derive(Default)]
pub(super) struct Chain {
    leases: Vec<Arc<ChainedLease>>,
    /// The leases that the latest claim may follow.
    offered: Vec<Arc<ChainedLease>>,
}

/// A lease, and the runs that must not go on after it.
pub(super) struct ChainedLease {
    token: i64,
    /// The number of its jobs that are not settled yet.
    unsettled: Arc<AtomicUsize>,
    interrupted: Mutex<HashSet<RunId>>,
    is_slow: AtomicBool,
}

/// A new lease with those that its claim may have followed.
pub(super) struct Link {
    pub(super) lease: Arc<ChainedLease>,
    followed: Vec<Arc<ChainedLease>>,
}

impl Chain {
    /// Returns the tokens of the leases that the next claim may follow.
    pub(super) fn offer(&mut self) -> Vec<i64> {
        self.leases.retain(|lease| lease.unsettled.load(Ordering::Acquire) > 0);

        self.offered = self.leases.iter().filter(|it| it.may_be_followed()).cloned().collect();
        self.offered.iter().map(|lease| lease.token).collect()
    }

    /// Counts the jobs of all leases, also of those that no claim may follow.
    pub(super) fn unsettled(&self) -> usize {
        self.leases.iter().map(|lease| lease.unsettled.load(Ordering::Acquire)).sum()
    }

    /// Adds the lease of the latest claim, given one of its jobs.
    pub(super) fn add(&mut self, JobWithSlot { job, unsettled, .. }: &JobWithSlot) -> Link {
        let lease = Arc::new(ChainedLease {
            token: job.lease.token,
            unsettled: Arc::clone(unsettled),
            interrupted: Mutex::default(),
            is_slow: AtomicBool::new(false),
        });

        // A lease from before the subscription was pipelined has no runs, so nothing could wait for
        // its jobs.
        if job.lane.is_some_and(|lane| lane.run.is_some()) {
            self.leases.push(Arc::clone(&lease));
        }
        Link { lease, followed: self.offered.clone() }
    }
}

impl ChainedLease {
    /// Notes that a job of `run` in this lease will not complete.
    pub(super) fn interrupt(&self, run: RunId) {
        self.interrupted().insert(run);
    }

    pub(super) fn mark_slow(&self) {
        self.is_slow.store(true, Ordering::Relaxed);
    }

    fn may_be_followed(&self) -> bool {
        !self.is_slow.load(Ordering::Relaxed) && self.interrupted().is_empty()
    }

    fn interrupted(&self) -> MutexGuard<'_, HashSet<RunId>> {
        // A panic cannot leave the set inconsistent.
        self.interrupted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Link {
    /// Returns the runs that were interrupted since the claim began, whose jobs must not start.
    pub(super) fn interrupted_meanwhile(&self) -> HashSet<RunId> {
        let mut runs = HashSet::new();
        for lease in &self.followed {
            runs.extend(lease.interrupted().iter());
        }
        runs
    }
}
