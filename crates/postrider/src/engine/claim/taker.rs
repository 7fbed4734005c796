//! All that claims know of a subscription's consumer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use super::capacity::{Capacity, Reserved};
use crate::store::Claimed;

/// The subscriptions that a session serves, by id.
pub(crate) type Takers = BTreeMap<i32, Arc<dyn Taker>>;

/// Takes the jobs of one subscription.
pub(crate) trait Taker: Send + Sync {
    /// The slots that its jobs occupy.
    fn capacity(&self) -> &Arc<Capacity>;

    /// How many jobs it can take now.
    fn room(&self) -> Room;

    /// Whether its jobs are completed in a transaction each. These must not share a batch's row.
    fn completes_singly(&self) -> bool {
        false
    }

    /// Takes jobs. Each must be settled exactly once.
    fn take(&self, jobs: Vec<Held>);
}

/// How many jobs a consumer can take.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Room {
    /// One for each free slot. It shares the slots with other subscriptions.
    FreeSlots,
    /// This many in one of those slots.
    OneSlot(usize),
    /// This many, in slots of its own.
    OwnSlots(usize),
    /// None, until this time has passed or jobs are settled.
    NoneFor(Duration),
}

/// A claimed job with its slot.
#[derive(Debug)]
pub(crate) struct Held {
    pub(crate) job: Claimed,
    /// Jobs that were claimed with it, to run after it in the same slot.
    pub(crate) prefetched: Vec<Claimed>,
    /// `None` if the claim brought more jobs than it had slots.
    pub(crate) slot: Option<Reserved>,
    /// The count of unsettled jobs of the lease.
    pub(crate) unsettled: Arc<AtomicUsize>,
}
