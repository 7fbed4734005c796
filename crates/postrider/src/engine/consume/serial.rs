//! The dispatcher for sinks and SQL functions that are not pipelined. It makes one call at a time,
//! in the jobs' order. A claim brings it at most one job of each ordered key.
//!
//! The subscription has slots of its own, so a slow receiver starves no other: enough for the jobs
//! under way, and for the next claim.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;

use super::caller::Caller;
use super::supervisor::SupervisedJob;
use crate::engine::claim::{Capacity, Dispatcher, JobWithSlot, QueueSlots, Room};

/// The subscription's slots, in claims.
const CLAIMS_MAX: usize = 2;

/// Gathers a subscription's jobs into calls. Jobs that it has taken still run after it is dropped.
#[derive(Clone)]
pub(super) struct SerialDispatcher {
    caller: Arc<Caller>,
    claims: mpsc::UnboundedSender<Vec<SupervisedJob>>,
    capacity: Arc<Capacity>,
}

impl SerialDispatcher {
    /// Starts the task that makes the calls.
    pub(super) fn start(caller: Arc<Caller>, queue: Arc<QueueSlots>) -> Self {
        let (claims, jobs) = mpsc::unbounded_channel();
        let capacity = Capacity::new(caller.limits.per_claim * CLAIMS_MAX, queue);

        tokio::spawn(run(Arc::clone(&caller), jobs));
        Self { caller, claims, capacity }
    }

    /// Makes future jobs take their slots from `queue`.
    pub(super) fn move_to(&mut self, queue: Arc<QueueSlots>) {
        if !self.capacity.is_in(&queue) {
            self.capacity = Capacity::new(self.caller.limits.per_claim * CLAIMS_MAX, queue);
        }
    }
}

impl Dispatcher for SerialDispatcher {
    fn capacity(&self) -> &Arc<Capacity> {
        &self.capacity
    }

    fn room(&self) -> Room {
        // A probe waits for the previous one. Otherwise, one claim may be ahead of the sink.
        let per_claim = self.caller.limits.per_claim;
        let (jobs, in_use_max) =
            if self.caller.is_probing() { (1, 0) } else { (per_claim, per_claim) };

        match self.caller.cooldown_left() {
            Duration::ZERO if self.capacity.in_use() <= in_use_max => Room::OwnSlots(jobs),
            Duration::ZERO => Room::NoneFor(Duration::MAX),
            left => Room::NoneFor(left),
        }
    }

    fn needs_row_per_job(&self) -> bool {
        self.caller.supervisor.needs_row_per_job()
    }

    fn dispatch(&self, jobs: Vec<JobWithSlot>) {
        // Nothing is prefetched, because this dispatcher reports no call as fast.
        let accept = |JobWithSlot { job, slot, unsettled, .. }| {
            self.caller.supervisor.accept(job, &unsettled, slot)
        };
        // The task lives as long as this sender.
        let _ = self.claims.send(jobs.into_iter().map(accept).collect());
    }
}

async fn run(caller: Arc<Caller>, mut claims: mpsc::UnboundedReceiver<Vec<SupervisedJob>>) {
    let mut waiting = VecDeque::new();

    loop {
        if waiting.is_empty() {
            let Some(jobs) = claims.recv().await else { return };
            waiting.extend(jobs);
        }
        while let Ok(jobs) = claims.try_recv() {
            waiting.extend(jobs);
        }

        let mut jobs = Vec::from_iter(waiting.drain(..caller.limits.per_call.min(waiting.len())));
        caller.call(&mut jobs).await;
        caller.supervisor.send_to_settler(jobs);
    }
}
