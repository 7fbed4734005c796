//! Limits on the number of jobs that a process runs at once.
//!
//! A [`Capacity`] belongs to one queue's handlers or to one subscription's sink. It also draws on
//! the [`QueueSlots`] of its queue, so handlers and sinks share the process's part of a global
//! limit.
//!
//! A slot is taken before its job is claimed and released when the job is settled. Neither limit is
//! ever exceeded.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::prefetch::Pace;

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
fn parts(state: u64) -> (usize, usize) {
    let half = |half: u64| usize::try_from(half & u64::from(u32::MAX)).unwrap_or(UNLIMITED);
    (half(state >> 32), half(state))
}

fn joined(limit: usize, taken: usize) -> u64 {
    let half = |half: usize| u64::from(u32::try_from(half).unwrap_or(u32::MAX));
    half(limit) << 32 | half(taken)
}

impl Slots {
    fn new(limit: usize) -> Self {
        Self { state: AtomicU64::new(joined(limit, 0)) }
    }

    /// The limit and the slots in use.
    fn load(&self) -> (usize, usize) {
        parts(self.state.load(Ordering::Acquire))
    }

    fn free(&self) -> usize {
        let (limit, taken) = self.load();
        limit.saturating_sub(taken)
    }

    /// Takes `share(free)` slots and returns that number.
    fn take_of(&self, share: impl Fn(usize) -> usize) -> usize {
        let mut got = 0;
        // The closure may rerun; `got` comes from the run whose result is stored.
        let taking = |state: u64| {
            let (limit, taken) = parts(state);
            got = share(limit.saturating_sub(taken));
            Some(joined(limit, taken + got))
        };
        let _ = self.state.fetch_update(Ordering::AcqRel, Ordering::Acquire, taking);
        got
    }

    fn release(&self, slots: usize) {
        let giving = |state: u64| {
            let (limit, taken) = parts(state);
            Some(joined(limit, taken.saturating_sub(slots)))
        };
        let _ = self.state.fetch_update(Ordering::AcqRel, Ordering::Acquire, giving);
    }

    /// Sets the limit. Returns the slots in use, which may exceed the new limit.
    fn set_limit(&self, limit: usize) -> usize {
        let change = |state| Some(joined(limit, parts(state).1));
        let before = self.state.fetch_update(Ordering::AcqRel, Ordering::Acquire, change);
        parts(before.unwrap_or_else(|state| state)).1
    }
}

/// A process's slots in one queue, shared by handlers and sinks. Without a global limit, slots are
/// only counted.
#[derive(Debug)]
pub(crate) struct QueueSlots {
    slots: Slots,
    has_limit: AtomicBool,
}

impl Default for QueueSlots {
    fn default() -> Self {
        Self { slots: Slots::new(UNLIMITED), has_limit: AtomicBool::new(false) }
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
    /// Whether the share of every queue is known.
    pub(crate) is_known: bool,
}

impl Queues {
    /// The slots of a queue. A new queue has none until its share is known.
    pub(crate) fn of(&mut self, name: &str) -> Arc<QueueSlots> {
        if let Some(known) = self.by_name.get(name) {
            return Arc::clone(known);
        }
        self.is_known = false;
        let slots = Arc::new(QueueSlots::unknown());
        self.by_name.insert(name.into(), Arc::clone(&slots));
        slots
    }

    /// The names and slots of all queues.
    pub(crate) fn all(&self) -> (Vec<Arc<str>>, Vec<Arc<QueueSlots>>) {
        self.by_name.iter().map(|(name, slots)| (Arc::clone(name), Arc::clone(slots))).unzip()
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
    /// Whether the last claim found nothing that was due.
    is_drained: AtomicBool,
    /// Whether the handlers are fast enough for prefetching.
    pub(crate) pace: Pace,
}

impl Capacity {
    pub(crate) fn new(limit: usize, queue: Arc<QueueSlots>) -> Self {
        let (is_drained, pace) = (AtomicBool::new(false), Pace::default());
        Self { own: Slots::new(limit), queue, is_drained, pace }
    }

    /// Takes up to `most` slots and returns the number taken.
    pub(crate) fn take(&self, most: usize) -> usize {
        self.take_of(|free| free.min(most))
    }

    /// Takes half of the free slots, up to `most`, and returns the number taken. The other half
    /// stays available so that a hung fan-out cannot block claims.
    pub(super) fn take_half(&self, most: usize) -> usize {
        self.take_of(|free| most.min(free / 2))
    }

    fn take_of(&self, share: impl Fn(usize) -> usize) -> usize {
        let of_queue = self.queue.slots.free();
        let got = self.own.take_of(|free| share(free.min(of_queue)));
        let allowed = self.queue.slots.take_of(|free| free.min(got));
        self.own.release(got - allowed);
        allowed
    }

    /// Releases slots.
    pub(crate) fn release(&self, slots: usize) {
        self.own.release(slots);
        self.queue.slots.release(slots);
    }

    /// The number of free slots.
    pub(crate) fn free(&self) -> usize {
        self.own.free().min(self.queue.slots.free())
    }

    /// Whether all slots are free.
    pub(crate) fn is_empty(&self) -> bool {
        self.own.load().1 == 0
    }

    /// The number of slots, free or not.
    pub(crate) fn limit(&self) -> usize {
        self.own.load().0.min(self.queue.slots.load().0)
    }

    /// Whether at least half of the slots are free.
    pub(crate) fn is_half_free(&self) -> bool {
        self.free() * 2 >= self.limit()
    }

    /// Whether no slot is free.
    pub(crate) fn is_full(&self) -> bool {
        self.free() == 0
    }

    /// Whether this capacity draws on `queue`.
    pub(crate) fn is_in(&self, queue: &Arc<QueueSlots>) -> bool {
        Arc::ptr_eq(&self.queue, queue)
    }

    /// Whether `other` draws on the same queue.
    pub(crate) fn shares_queue(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.queue, &other.queue)
    }

    /// Transfers taken slots to another capacity of the same queue, which must have enough free.
    pub(crate) fn hand_to(&self, other: &Self, slots: usize) {
        if !std::ptr::eq(self, other) {
            other.own.take_of(|free| free.min(slots));
            self.own.release(slots);
        }
    }

    /// Whether the queue is limited or paused.
    pub(crate) fn is_bounded(&self) -> bool {
        self.queue.is_bounded()
    }

    /// Whether the queue has a global limit.
    pub(crate) fn is_shared(&self) -> bool {
        self.queue.has_limit.load(Ordering::Acquire)
    }

    /// Notes whether the last claim found nothing that was due.
    pub(crate) fn set_drained(&self, is_drained: bool) {
        self.is_drained.store(is_drained, Ordering::Release);
    }

    /// Whether the last claim found nothing that was due.
    pub(super) fn is_drained(&self) -> bool {
        self.is_drained.load(Ordering::Acquire)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn capacity_is_taken_up_to_the_limit_and_given_back() {
        let capacity = Capacity::new(5, Arc::default());
        assert_eq!((capacity.take(3), capacity.take(3), capacity.take(3)), (3, 2, 0));
        assert!(capacity.is_full() && !capacity.is_half_free());
        capacity.release(4);
        assert!(capacity.is_half_free());
        assert_eq!(capacity.take(9), 4);
    }

    #[test]
    fn the_capacities_of_a_queue_share_its_slots() {
        let mut queues = Queues::default();
        let queue = queues.of("mail");
        let (handlers, sink) =
            (Capacity::new(50, queues.of("mail")), Capacity::new(10, Arc::clone(&queue)));
        assert_eq!((handlers.take(4), sink.take(99)), (0, 0), "nothing is known yet");
        queue.set(None);
        assert_eq!((handlers.take(4), sink.take(99)), (4, 10), "without a limit");
        assert_eq!(queue.set(Some(15)), 14, "what is taken says how much this process needs");
        assert_eq!((handlers.free(), handlers.take(9), sink.free()), (1, 1, 0));
        sink.release(10);
        assert_eq!((sink.take(99), handlers.take(99)), (10, 0), "its own limit holds, too");
        sink.release(10);
        queue.set(Some(2));
        assert_eq!((sink.take(1), handlers.is_full()), (0, true), "more are taken than there are");
        handlers.release(5);
        assert_eq!((sink.take(99), handlers.take(1)), (2, 0));
        assert_eq!((handlers.is_empty(), sink.is_empty()), (true, false));
        sink.hand_to(&handlers, 2);
        assert_eq!((handlers.is_empty(), sink.is_empty()), (false, true));
        handlers.release(2);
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
