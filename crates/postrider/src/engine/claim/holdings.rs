//! The leases that a session holds, and the recovery from claims whose response was lost.
//!
//! Jobs that the session holds under a token unknown to this process return to pending without
//! using an attempt; known jobs are never touched. That recovery never overlaps with a statement
//! that may start jobs. Whatever it misses is rescued when the session ends.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::{OwnedRwLockReadGuard, RwLock};
use uuid::Uuid;

use super::capacity::Reserved;
use super::taker::{Held, Takers};
use crate::Error;
use crate::model::scan_bounds::ScanBounds;
use crate::store::{Claimed, Store};

/// The tokens of confirmed claims, each with its count of unsettled jobs.
type Known = Vec<(i64, Arc<AtomicUsize>)>;

/// What one session has claimed.
pub(crate) struct Holdings {
    pub(super) store: Store,
    pub(super) session: Uuid,
    pub(super) bounds: ScanBounds,
    known: Mutex<Known>,
    /// Whether the session may hold jobs that this process never received.
    is_in_doubt: AtomicBool,
    /// Shared while another task may start jobs, and exclusive during a recovery.
    order: Arc<RwLock<()>>,
    /// Whether a recovery is waiting for `order`. Nobody else gets it meanwhile.
    is_awaited: AtomicBool,
}

impl Holdings {
    pub(crate) fn new(store: Store, session: Uuid) -> Arc<Self> {
        Arc::new(Self {
            store,
            session,
            bounds: Default::default(),
            known: Default::default(),
            is_in_doubt: Default::default(),
            order: Default::default(),
            is_awaited: Default::default(),
        })
    }

    /// Gives the jobs of one lease to their takers. `reserved` are the slots set aside for them.
    pub(super) fn hand_out(&self, jobs: Vec<Claimed>, takers: &Takers, reserved: Vec<Reserved>) {
        let Some(token) = jobs.first().map(|job| job.lease.token) else { return };
        let unsettled = Arc::new(AtomicUsize::new(jobs.len()));
        self.known().push((token, Arc::clone(&unsettled)));
        let mut held: BTreeMap<i32, Vec<Held>> = BTreeMap::new();
        let mut heads: BTreeMap<i64, usize> = BTreeMap::new();
        let mut slots = 0..reserved.iter().map(Reserved::count).sum::<usize>();
        for job in jobs {
            let Some(taker) = takers.get(&job.subscription_id) else {
                tracing::error!(job = job.lease.job_id, "claimed a job without a consumer");
                continue;
            };
            let held = held.entry(job.subscription_id).or_default();
            let ordered = job.lane.filter(|lane| lane.on_failure.is_some() && !job.is_batched);
            let at = ordered.map(|lane| *heads.entry(lane.id).or_insert(held.len()));
            match at.and_then(|at| held.get_mut(at)) {
                Some(head) => head.prefetched.push(job),
                None => {
                    let slot = slots.next().map(|_| taker.capacity().occupy());
                    let unsettled = Arc::clone(&unsettled);
                    held.push(Held { job, prefetched: Vec::new(), slot, unsettled });
                }
            }
        }
        // Before any job can end and wake the worker, which must then see the free slots.
        drop(reserved);
        for (subscription, jobs) in held {
            takers[&subscription].take(jobs);
        }
    }

    /// Notes that a claim may have committed although its jobs did not arrive.
    pub(crate) fn doubt(&self) {
        self.is_in_doubt.store(true, Ordering::Release);
    }

    /// Keeps a recovery from starting while the guard lives. `None` if one is due or under way.
    pub(super) fn admit(&self) -> Option<OwnedRwLockReadGuard<()>> {
        let is_awaited = self.is_awaited.load(Ordering::Acquire);
        Arc::clone(&self.order).try_read_owned().ok().filter(|_| !is_awaited)
    }

    /// Waits until no other task may start jobs.
    pub(crate) async fn until_quiet(&self) {
        drop(self.order.write().await);
    }

    /// Returns the jobs of lost claims to pending, if there is any doubt. The caller must not be
    /// claiming. While another task may start jobs, this is left to the next call: a hung fan-out
    /// must not block claims.
    pub(crate) async fn return_lost(&self) -> Result<(), Error> {
        self.known().retain(|(_, unsettled)| unsettled.load(Ordering::Acquire) > 0);
        if !self.is_in_doubt.load(Ordering::Acquire) {
            return Ok(());
        }
        let alone = self.order.try_write();
        self.is_awaited.store(alone.is_err(), Ordering::Release);
        if alone.is_ok() {
            let known: Vec<i64> = self.known().iter().map(|(token, _)| *token).collect();
            let jobs = self.store.return_claims(self.session, &known).await?;
            self.is_in_doubt.store(false, Ordering::Release);
            if jobs > 0 {
                tracing::warn!(jobs, "a claim's response was lost; its jobs are pending again");
            }
        }
        Ok(())
    }

    #[cfg(test)]
    pub(super) fn is_in_doubt(&self) -> bool {
        self.is_in_doubt.load(Ordering::Acquire)
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        // A panic cannot leave the list inconsistent.
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
