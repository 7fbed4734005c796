//! Limits on the number of jobs that a process runs at once.
//!
//! A [`Capacity`] belongs to one queue's handlers or to one subscription's sink. It also draws on
//! the [`QueueSlots`] of its queue, so handlers and sinks share the process's part of a global
//! limit.
//!
//! A slot is taken before its job is claimed and released when the job is settled. Neither limit is
//! ever exceeded. Only the jobs of a batch may be claimed without a slot, and then wait for one.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::OwnedSemaphorePermit;

use super::permits::Permits;
use super::prefetch::Prefetch;

/// No limit: more than a process ever runs.
const UNLIMITED: usize = u32::MAX as usize;

/// A limit and the number of slots in use.
#[derive(Debug)]
struct Slots {
    /// The limit (upper half) and the slots in use (lower half), packed so that taking a slot
    /// cannot race with a change of the limit.
    state: AtomicU64,
}

/// Splits the state into the limit and the slots in use.
fn unpack(state: u64) -> (usize, usize) {
    let half = |half: u64| usize::try_from(half & u64::from(u32::MAX)).unwrap_or(UNLIMITED);
    (half(state >> 32), half(state))
}

fn pack(limit: usize, taken: usize) -> u64 {
    let half = |half: usize| u64::from(u32::try_from(half).unwrap_or(u32::MAX));
    half(limit) << 32 | half(taken)
}

impl Slots {
    fn new(limit: usize) -> Self {
        Self { state: AtomicU64::new(pack(limit, 0)) }
    }

    /// The limit and the slots in use.
    fn load(&self) -> (usize, usize) {
        unpack(self.state.load(Ordering::Acquire))
    }

    fn free(&self) -> usize {
        let (limit, taken) = self.load();
        limit.saturating_sub(taken)
    }

    /// Takes `share(free)` slots and returns that number.
    fn take_of(&self, share: impl Fn(usize) -> usize) -> usize {
        let mut got = 0;
        // The closure may rerun; `got` comes from the call whose result is stored.
        let taking = |state: u64| {
            let (limit, taken) = unpack(state);
            got = share(limit.saturating_sub(taken));
            Some(pack(limit, taken + got))
        };

        let _ = self.state.try_update(Ordering::AcqRel, Ordering::Acquire, taking);
        got
    }

    fn release(&self, slots: usize) {
        let giving = |state: u64| {
            let (limit, taken) = unpack(state);
            Some(pack(limit, taken.saturating_sub(slots)))
        };
        let _ = self.state.try_update(Ordering::AcqRel, Ordering::Acquire, giving);
    }

    /// Sets the limit. Returns the slots in use, which may exceed the new limit.
    fn set_limit(&self, limit: usize) -> usize {
        let change = |state| Some(pack(limit, unpack(state).1));
        let before = self.state.try_update(Ordering::AcqRel, Ordering::Acquire, change);
        unpack(before.unwrap_or_else(|state| state)).1
    }
}

/// A process's slots in one queue, shared by handlers and sinks. Without a global limit, slots are
/// only counted.
#[derive(Debug)]
pub(crate) struct QueueSlots {
    slots: Slots,
    has_limit: AtomicBool,
    /// Whether a [`Booking`] exists.
    is_booked: AtomicBool,
}

/// Keeps the last free slot of a queue from everybody, until its owner drops it and reserves.
///
/// The worker and the owner of streams take slots in tasks of their own. Without bookings, the one
/// whose job has just ended would always get the slot again.
#[derive(Debug)]
pub(crate) struct Booking(Arc<QueueSlots>);

impl Drop for Booking {
    fn drop(&mut self) {
        self.0.is_booked.store(false, Ordering::Release);
    }
}

impl Default for QueueSlots {
    fn default() -> Self {
        Self { slots: Slots::new(UNLIMITED), has_limit: false.into(), is_booked: false.into() }
    }
}

impl QueueSlots {
    /// Starts with no slots, until the process's share is known.
    fn unknown() -> Self {
        Self { slots: Slots::new(0), ..Self::default() }
    }

    /// Sets the number of slots; `None` means unlimited. Returns the slots in use.
    pub(crate) fn set(&self, slots: Option<usize>) -> usize {
        self.slots.set_limit(slots.unwrap_or(UNLIMITED))
    }

    /// Records whether the queue has a global limit.
    pub(crate) fn set_has_limit(&self, has_limit: bool) {
        self.has_limit.store(has_limit, Ordering::Release);
    }

    /// Returns the slots in use. A bounded queue grants no more until the next [`Self::set`].
    pub(crate) fn freeze(&self) -> usize {
        if self.is_bounded() { self.set(Some(0)) } else { self.slots.load().1 }
    }

    /// Whether the queue is limited or paused.
    fn is_bounded(&self) -> bool {
        self.slots.load().0 < UNLIMITED
    }
}

/// The queues that a process serves.
#[derive(Debug, Default)]
pub(crate) struct Queues {
    by_name: HashMap<Arc<str>, Arc<QueueSlots>>,
}

impl Queues {
    /// The slots of a queue. A new queue has none until its share is known.
    pub(crate) fn of(&mut self, name: &str) -> Arc<QueueSlots> {
        Arc::clone(self.by_name.entry(name.into()).or_insert_with(|| QueueSlots::unknown().into()))
    }

    /// The names and slots of all queues.
    pub(crate) fn all(&self) -> (Vec<Arc<str>>, Vec<Arc<QueueSlots>>) {
        self.by_name.iter().map(|(name, slots)| (Arc::clone(name), Arc::clone(slots))).unzip()
    }

    /// Whether any queue is limited or paused.
    pub(super) fn is_any_bounded(&self) -> bool {
        self.by_name.values().any(|slots| slots.is_bounded())
    }

    /// The queues that no handler or sink uses any more.
    pub(crate) fn unused(&self) -> Vec<Arc<str>> {
        let unused = self.by_name.iter().filter(|(_, slots)| Arc::strong_count(slots) == 1);
        unused.map(|(name, _)| Arc::clone(name)).collect()
    }

    pub(crate) fn forget(&mut self, names: &[Arc<str>]) {
        self.by_name.retain(|name, _| !names.contains(name));
    }
}

/// The slots available to a queue's handlers or to a subscription's sink.
#[derive(Debug)]
pub(crate) struct Capacity {
    own: Slots,
    queue: Arc<QueueSlots>,
    /// Whether the last claim left nothing that was due.
    is_drained: AtomicBool,
    prefetch: Mutex<Prefetch>,
    /// `None` outside a fleet.
    permits: Option<Arc<Permits>>,
}

/// Slots in use, which are released when this is dropped.
#[derive(Debug)]
pub(crate) struct ReservedSlots {
    capacity: Arc<Capacity>,
    count: usize,
    /// Whether the gathered permits are for these slots.
    has_gathered: bool,
    permit: Option<OwnedSemaphorePermit>,
}

impl ReservedSlots {
    pub(crate) fn count(&self) -> usize {
        self.count
    }

    /// Takes one of these slots, if any is left.
    pub(crate) fn split_off_one(&mut self) -> Option<Self> {
        self.count = self.count.checked_sub(1)?;
        Some(Self {
            capacity: Arc::clone(&self.capacity),
            count: 1,
            has_gathered: false,
            permit: None,
        })
    }

    /// Takes the permit of this slot's first attempt.
    pub(crate) fn take_permit(&mut self) -> Option<OwnedSemaphorePermit> {
        self.permit.take().or_else(|| self.gathered()?.take())
    }

    /// Moves the unused permits to a reservation without slots, which returns them when it is
    /// dropped. Further claims can use them until then.
    pub(super) fn spare_permits(&mut self) -> Option<Self> {
        self.gathered()?;
        let capacity = Arc::clone(&self.capacity);
        Some(Self { capacity, count: 0, has_gathered: true, permit: None })
    }

    /// Returns the gathered permits if they are for these slots, and gives up that right.
    fn gathered(&mut self) -> Option<&Permits> {
        self.capacity.permits.as_deref().filter(|_| std::mem::take(&mut self.has_gathered))
    }

    /// Whether due jobs may be waiting for these slots.
    pub(crate) fn is_wanted(&self) -> bool {
        !self.capacity.is_drained()
    }

    /// Whether the queue has a global limit.
    pub(crate) fn has_global_limit(&self) -> bool {
        self.capacity.queue.has_limit.load(Ordering::Acquire)
    }
}

impl Drop for ReservedSlots {
    fn drop(&mut self) {
        self.gathered().inspect(|permits| permits.give_back());
        self.capacity.own.release(self.count);
        self.capacity.queue.slots.release(self.count);
    }
}

impl Capacity {
    pub(crate) fn new(limit: usize, queue: Arc<QueueSlots>) -> Arc<Self> {
        Self::with_permits(limit, queue, None)
    }

    pub(crate) fn with_permits(
        limit: usize,
        queue: Arc<QueueSlots>,
        permits: Option<Arc<Permits>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            own: Slots::new(limit),
            queue,
            is_drained: Default::default(),
            prefetch: Default::default(),
            permits,
        })
    }

    /// Takes up to `most` of the free slots.
    pub(crate) fn reserve(self: &Arc<Self>, most: usize) -> ReservedSlots {
        let wanted = most.min(self.free());
        let most = self.permits.as_ref().map_or(wanted, |permits| permits.gather(wanted));

        let got = self.own.take_of(|free| free.min(most));
        let booked = usize::from(self.queue.is_booked.load(Ordering::Acquire));
        let count = self.queue.slots.take_of(|free| free.saturating_sub(booked).min(got));
        self.own.release(got - count);

        ReservedSlots { capacity: Arc::clone(self), count, has_gathered: most > 0, permit: None }
    }

    /// Books the next free slot of a limited queue, unless somebody else has.
    pub(crate) fn book(&self) -> Option<Booking> {
        let is_limited = self.queue.has_limit.load(Ordering::Acquire);
        let is_first = is_limited && !self.queue.is_booked.swap(true, Ordering::AcqRel);
        is_first.then(|| Booking(Arc::clone(&self.queue)))
    }

    /// Takes the slot of a claimed job, in exchange for a reservation that is about to be dropped.
    pub(super) fn occupy(self: &Arc<Self>) -> ReservedSlots {
        self.own.take_of(|_| 1);
        self.queue.slots.take_of(|_| 1);
        let permit = self.permits.as_deref().and_then(Permits::take);
        ReservedSlots { capacity: Arc::clone(self), count: 1, has_gathered: false, permit }
    }

    /// How deep the claims for these slots prefetch.
    pub(crate) fn prefetch(&self) -> MutexGuard<'_, Prefetch> {
        // A panic cannot leave the value inconsistent.
        self.prefetch.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The number of free slots.
    pub(crate) fn free(&self) -> usize {
        self.own.free().min(self.queue.slots.free())
    }

    /// The number of slots in use.
    pub(crate) fn in_use(&self) -> usize {
        self.own.load().1
    }

    /// The number of slots, free or not.
    pub(crate) fn limit(&self) -> usize {
        self.own.load().0.min(self.queue.slots.load().0)
    }

    /// Whether at least half of the slots are free.
    pub(crate) fn is_half_free(&self) -> bool {
        self.free() * 2 >= self.limit()
    }

    /// Whether this capacity draws on `queue`.
    pub(crate) fn is_in(&self, queue: &Arc<QueueSlots>) -> bool {
        Arc::ptr_eq(&self.queue, queue)
    }

    /// Identifies the queue if it is limited or paused.
    pub(super) fn bounded_queue(&self) -> Option<usize> {
        self.queue.is_bounded().then(|| Arc::as_ptr(&self.queue).addr())
    }

    /// Notes whether the last claim left nothing that was due.
    pub(crate) fn set_drained(&self, is_drained: bool) {
        self.is_drained.store(is_drained, Ordering::Release);
    }

    /// Whether the last claim left nothing that was due.
    pub(super) fn is_drained(&self) -> bool {
        self.is_drained.load(Ordering::Acquire)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn capacity_is_reserved_up_to_the_limit_and_given_back() {
        let capacity = Capacity::new(5, Arc::default());
        let reserved = [3, 3, 3].map(|most| capacity.reserve(most));
        assert_eq!(reserved.each_ref().map(ReservedSlots::count), [3, 2, 0]);
        let job = capacity.occupy();
        assert!(capacity.free() == 0 && !capacity.is_half_free());
        drop(reserved);
        assert_eq!((capacity.free(), capacity.in_use()), (4, job.count()));
    }

    #[test]
    fn the_capacities_of_a_queue_share_its_slots() {
        let mut queues = Queues::default();
        let queue = queues.of("mail");
        let handlers = Capacity::new(50, queues.of("mail"));
        let sink = Capacity::new(10, Arc::clone(&queue));
        assert_eq!((handlers.free(), sink.reserve(99).count()), (0, 0), "nothing is known yet");
        queue.set(None);
        let handling = handlers.reserve(4);
        let sending = sink.reserve(99);
        assert_eq!((handling.count(), sending.count()), (4, 10), "without a limit");
        assert_eq!(queue.set(Some(15)), 14, "what is taken says how much this process needs");
        assert_eq!((handlers.reserve(9).count(), sink.free()), (1, 0));
        drop(sending);
        assert_eq!(sink.reserve(99).count(), 10, "its own limit holds, too");
        queue.set(Some(2));
        assert_eq!((sink.free(), handlers.free()), (0, 0), "more are taken than there are");
        drop(handling);
        assert_eq!((sink.free(), handlers.free()), (2, 2));
    }

    #[test]
    fn a_queue_in_which_nobody_has_capacity_is_forgotten() {
        let mut queues = Queues::default();
        let kept = Capacity::new(1, queues.of("kept"));
        drop(queues.of("left"));
        let unused = queues.unused();
        assert_eq!(unused, [Arc::from("left")]);
        queues.forget(&unused);
        assert!(queues.unused().is_empty() && kept.is_in(&queues.of("kept")));
    }
}
