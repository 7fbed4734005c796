//! The interface through which claims reach a subscription's consumer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use super::capacity::{Capacity, ReservedSlots};
use crate::store::ClaimedJob;

/// The subscriptions that a session serves, by id.
pub(crate) type Dispatchers = BTreeMap<i32, Arc<dyn Dispatcher>>;

/// Takes the claimed jobs of one subscription, and arranges them into calls of its consumer.
pub(crate) trait Dispatcher: Send + Sync {
    /// The slots that the subscription's jobs occupy.
    fn capacity(&self) -> &Arc<Capacity>;

    /// How many jobs the dispatcher can take now.
    fn room(&self) -> Room;

    /// Whether a claim must split batches, because each job is completed in its own transaction.
    fn needs_row_per_job(&self) -> bool {
        false
    }

    /// Whether a claim may bring several jobs of a key, if the subscription is pipelined. The
    /// dispatcher must then know of each that it has completed, before it starts the next.
    fn may_pipeline(&self) -> bool {
        false
    }

    /// Takes jobs of one lease. Each must be settled exactly once.
    fn dispatch(&self, jobs: Vec<JobWithSlot>);
}

/// How many jobs a consumer can take.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Room {
    /// One for each free slot of its queue, which other subscriptions use too.
    FreeSlots,
    /// This many for one call of a batch handler, in one slot of its queue.
    OneSlot(usize),
    /// This many, in slots of its own.
    OwnSlots(usize),
    /// None, until this time has passed or jobs are settled.
    NoneFor(Duration),
}

/// A claimed job with its slot.
#[derive(Debug)]
pub(crate) struct JobWithSlot {
    pub(crate) job: ClaimedJob,
    /// The next jobs of its ordered lane, which run after it in the same slot.
    pub(crate) prefetched: Vec<ClaimedJob>,
    /// `None` if the claim brought more jobs than it had slots.
    pub(crate) slot: Option<ReservedSlots>,
    /// The count of unsettled jobs of the lease.
    pub(crate) unsettled: Arc<AtomicUsize>,
}
