//! Alternates the order of a worker's claims, so that no class of jobs always gets a queue's slots.

use crate::engine::capacity::Capacity;

/// The order of claims in a round.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Turns {
    /// Whether jobs in lanes go first; flips every round.
    pub(super) lanes_first: bool,
    /// Whether sinks go before handlers; flips while limited queues have work.
    pub(super) sinks_first: bool,
    /// Whether the last round took slots of a limited queue.
    took_limited: bool,
}

impl Turns {
    /// Advances to the next round.
    pub(super) fn next(&mut self) -> Self {
        self.lanes_first = !self.lanes_first;
        self.sinks_first ^= std::mem::take(&mut self.took_limited);
        *self
    }

    /// Records the slots that a claim took.
    pub(super) fn took(&mut self, capacity: &Capacity, slots: usize) {
        self.took_limited |= capacity.is_bounded() && slots > 0;
    }
}
