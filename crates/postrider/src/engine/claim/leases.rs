//! The leases of a session, and the recovery from claims whose response was lost.
//!
//! Such a claim may have committed. Jobs that are leased to the session under a token unknown to
//! this process therefore return to pending, without using an attempt; known jobs are never
//! touched. That recovery never overlaps with a statement that may start jobs, whose token it
//! would not know yet. Whatever it misses is rescued when the session ends.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::{OwnedRwLockReadGuard, RwLock};
use uuid::Uuid;

use super::capacity::ReservedSlots;
use super::dispatcher::{Dispatchers, JobWithSlot};
use crate::Error;
use crate::model::scan_bounds::ScanBounds;
use crate::store::{ClaimedJob, Store};

/// A lease whose jobs have reached this process.
struct KnownLease {
    token: i64,
    /// The number of its jobs that are not settled yet.
    unsettled: Arc<AtomicUsize>,
}

impl KnownLease {
    fn is_unsettled(&self) -> bool {
        self.unsettled.load(Ordering::Acquire) > 0
    }
}

/// What one session has claimed.
pub(crate) struct SessionLeases {
    pub(super) store: Store,
    pub(super) session: Uuid,
    pub(super) bounds: ScanBounds,
    known: Mutex<Vec<KnownLease>>,
    /// Whether jobs that this process never received may be leased to the session.
    may_have_lost_claim: AtomicBool,
    /// Shared while a fan-out may start jobs, and exclusive during a recovery.
    recovery_lock: Arc<RwLock<()>>,
    /// Whether a recovery needs `recovery_lock`. No further fan-out gets the lock meanwhile.
    is_recovery_waiting: AtomicBool,
}

impl SessionLeases {
    pub(crate) fn new(store: Store, session: Uuid) -> Arc<Self> {
        Arc::new(Self {
            store,
            session,
            bounds: ScanBounds::default(),
            known: Mutex::default(),
            may_have_lost_claim: AtomicBool::new(false),
            recovery_lock: Arc::default(),
            is_recovery_waiting: AtomicBool::new(false),
        })
    }

    pub(crate) fn session(&self) -> Uuid {
        self.session
    }

    pub(crate) fn bounds(&self) -> &ScanBounds {
        &self.bounds
    }

    /// Notes that the `jobs` of a lease have arrived. Returns the count of those that are
    /// unsettled.
    pub(crate) fn receive(&self, token: i64, jobs: usize) -> Arc<AtomicUsize> {
        let unsettled = Arc::new(AtomicUsize::new(jobs));
        let mut known = self.known();
        known.retain(KnownLease::is_unsettled);
        known.push(KnownLease { token, unsettled: Arc::clone(&unsettled) });
        unsettled
    }

    /// Gives the jobs of one lease to their dispatchers. `reserved` are the slots set aside for it.
    pub(super) fn hand_out(
        &self,
        jobs: Vec<ClaimedJob>,
        dispatchers: &Dispatchers,
        reserved: Vec<ReservedSlots>,
    ) {
        let Some(token) = jobs.first().map(|job| job.lease.token) else { return };
        let unsettled = self.receive(token, jobs.len());

        let slots = reserved.iter().map(ReservedSlots::count).sum();
        let by_subscription = assign_slots(jobs, dispatchers, slots, &unsettled);

        // The reservation ends before any job starts, because a job that ends wakes the worker,
        // which must then see the unused slots as free.
        drop(reserved);
        for (subscription, jobs) in by_subscription {
            dispatchers[&subscription].dispatch(jobs);
        }
    }

    /// Notes that a claim may have committed although its jobs did not arrive.
    pub(crate) fn suspect_lost_claim(&self) {
        self.may_have_lost_claim.store(true, Ordering::Release);
    }

    /// Lets a fan-out or the owner of a stream start jobs: no recovery begins while the guard
    /// lives. Returns `None` if a recovery is waiting or under way.
    pub(crate) fn admit_starts(&self) -> Option<OwnedRwLockReadGuard<()>> {
        let is_recovery_waiting = self.is_recovery_waiting.load(Ordering::Acquire);
        Arc::clone(&self.recovery_lock).try_read_owned().ok().filter(|_| !is_recovery_waiting)
    }

    /// Waits until no admitted fan-out is under way.
    pub(crate) async fn until_fan_outs_end(&self) {
        drop(self.recovery_lock.write().await);
    }

    /// Returns the jobs of lost claims to pending, if one is suspected. The caller must not be
    /// claiming. During an admitted fan-out, the recovery is left to the next call, because a hung
    /// fan-out must not block claims.
    pub(crate) async fn return_lost(&self) -> Result<(), Error> {
        self.known().retain(KnownLease::is_unsettled);
        if !self.may_have_lost_claim.load(Ordering::Acquire) {
            return Ok(());
        }

        let exclusive = self.recovery_lock.try_write();
        self.is_recovery_waiting.store(exclusive.is_err(), Ordering::Release);
        let Ok(_exclusive) = exclusive else { return Ok(()) };

        let known: Vec<i64> = self.known().iter().map(|lease| lease.token).collect();
        let jobs = self.store.return_claims(self.session, &known).await?;
        self.may_have_lost_claim.store(false, Ordering::Release);
        if jobs > 0 {
            tracing::warn!(jobs, "a claim's response was lost; its jobs are pending again");
        }
        Ok(())
    }

    pub(crate) fn may_have_lost_claim(&self) -> bool {
        self.may_have_lost_claim.load(Ordering::Acquire)
    }

    fn known(&self) -> MutexGuard<'_, Vec<KnownLease>> {
        // A panic cannot leave the list inconsistent.
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Sorts jobs by subscription, and gives each a slot until `slots` are used up. The later jobs of
/// an ordered lane were prefetched, and are attached to the lane's first job instead.
fn assign_slots(
    jobs: Vec<ClaimedJob>,
    dispatchers: &Dispatchers,
    slots: usize,
    unsettled: &Arc<AtomicUsize>,
) -> BTreeMap<i32, Vec<JobWithSlot>> {
    let mut by_subscription: BTreeMap<i32, Vec<JobWithSlot>> = BTreeMap::new();
    // For each ordered lane, the index of its first job in the list of its subscription.
    let mut heads: BTreeMap<i64, usize> = BTreeMap::new();
    let mut unused_slots = 0..slots;

    for job in jobs {
        let Some(dispatcher) = dispatchers.get(&job.subscription_id) else {
            tracing::error!(job = job.lease.job_id, "claimed a job without a consumer");
            continue;
        };
        let assigned = by_subscription.entry(job.subscription_id).or_default();

        let ordered_lane = job.lane.filter(|lane| lane.on_failure.is_some() && !job.is_batched);
        let head = ordered_lane.map(|lane| *heads.entry(lane.id).or_insert(assigned.len()));
        if let Some(head) = head.and_then(|index| assigned.get_mut(index)) {
            head.prefetched.push(job);
            continue;
        }

        let slot = unused_slots.next().map(|_| dispatcher.capacity().occupy());
        let unsettled = Arc::clone(unsettled);
        assigned.push(JobWithSlot { job, prefetched: Vec::new(), slot, unsettled });
    }
    by_subscription
}
