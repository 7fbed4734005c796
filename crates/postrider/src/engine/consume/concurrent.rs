//! The dispatcher for handlers, which gives each job a call of its own as soon as it is claimed.
//! The jobs of a batched subscription run [`together`] instead.
//!
//! The prefetched jobs of an ordered lane start after their head one by one, each after its
//! predecessor's completion has committed. Anything but a fast success returns them unstarted.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::{Outcome, Subscription};
use tokio::sync::oneshot;

use super::consumer::Consumer;
use super::series::Successors;
use super::supervisor::{CallMode, SupervisedJob, Supervisor, SupervisorContext};
use super::together;
use crate::engine::claim::{Capacity, Dispatcher, JobWithSlot, Room};
use crate::engine::lease::{Phase, Status};
use crate::engine::settle::{AttemptEnd, SlotAction};

/// How often to look whether an isolated job has ended. Its end wakes only its own session, and a
/// process in a fleet has several.
const RESERVATION_POLL: Duration = Duration::from_millis(250);

/// Takes a subscription's jobs while its queue has free slots.
pub(crate) struct ConcurrentDispatcher {
    supervisor: Arc<Supervisor>,
    capacity: Arc<Capacity>,
    /// The most jobs in one call: 1, except for a batch handler.
    call_max: usize,
    /// Whether this program declares pipelining. The stored declaration may be a newer program's.
    is_pipelined: bool,
}

impl ConcurrentDispatcher {
    pub(crate) fn new(
        declared: &Subscription,
        consumer: Arc<dyn Consumer>,
        capacity: Arc<Capacity>,
        session: SupervisorContext,
    ) -> Self {
        let batch_max = declared.batch_max().filter(|_| consumer.takes_batches());
        let call_max = batch_max.and_then(|jobs| usize::try_from(jobs).ok()).unwrap_or(1);

        let supervisor = Supervisor::new(&declared.name, consumer, session, CallMode::Concurrent);
        let is_pipelined = declared.is_pipelined();
        Self { supervisor: Arc::new(supervisor), capacity, call_max, is_pipelined }
    }

    /// Divides the jobs of a claim into calls, and starts one task for all of them.
    fn dispatch_together(&self, jobs: Vec<JobWithSlot>) {
        let mut calls = VecDeque::with_capacity(jobs.len());
        let mut slots = Vec::new();
        let mut batch = Vec::new();
        let mut successors = Successors::default();

        for JobWithSlot { job, slot, unsettled, .. } in jobs {
            slots.extend(slot);
            let is_alone = job.runs_alone || self.call_max == 1;
            let job = self.supervisor.accept(job, &unsettled, None);
            if is_alone {
                calls.extend(successors.admit(job).map(|job| vec![job]));
            } else {
                batch.push(job);
            }
        }
        if !batch.is_empty() {
            calls.push_front(batch);
        }

        let supervisor = Arc::clone(&self.supervisor);
        let capacity = Arc::clone(&self.capacity);
        tokio::spawn(together::run(supervisor, capacity, calls, successors, slots));
    }
}

impl Dispatcher for ConcurrentDispatcher {
    fn capacity(&self) -> &Arc<Capacity> {
        &self.capacity
    }

    fn room(&self) -> Room {
        if !self.supervisor.takes_jobs() {
            Room::NoneFor(RESERVATION_POLL)
        } else if self.call_max > 1 {
            Room::OneSlot(self.call_max)
        } else {
            Room::FreeSlots
        }
    }

    fn needs_row_per_job(&self) -> bool {
        self.supervisor.needs_row_per_job()
    }

    /// The engine does not learn whether a handler's own transaction has committed.
    fn may_pipeline(&self) -> bool {
        self.is_pipelined && !self.needs_row_per_job()
    }

    fn dispatch(&self, jobs: Vec<JobWithSlot>) {
        if self.call_max > 1 || jobs.iter().any(|claimed| claimed.job.is_batched) {
            return self.dispatch_together(jobs);
        }

        for JobWithSlot { job, prefetched, slot, unsettled } in jobs {
            let accept = |job, slot| self.supervisor.accept(job, &unsettled, slot);
            let prefetched = prefetched.into_iter().map(|job| accept(job, None)).collect();

            let supervisor = Arc::clone(&self.supervisor);
            let capacity = Arc::clone(&self.capacity);
            tokio::spawn(run(supervisor, capacity, accept(job, slot), prefetched));
        }
    }
}

/// Runs a job, and then its lane's `prefetched` jobs in the same slot.
async fn run(
    supervisor: Arc<Supervisor>,
    capacity: Arc<Capacity>,
    mut job: SupervisedJob,
    mut prefetched: Vec<SupervisedJob>,
) {
    loop {
        // An isolated job waits until all other jobs have left the process, including these.
        if job.is_isolated() {
            supervisor.send_to_settler(prefetched.drain(..));
        }

        let took = tokio::select! {
            biased;
            took = supervisor.run(std::slice::from_mut(&mut job)) => took,
            never = return_unwanted(&supervisor, &mut prefetched) => match never {},
        };

        let is_quick = capacity.prefetch().note(took, job.result.may_be_settled);
        let is_done = matches!(job.result.end, AttemptEnd::Outcome(Outcome::Done(_)));
        if prefetched.is_empty() || !is_quick || !is_done {
            return supervisor.send_to_settler(std::iter::once(job).chain(prefetched));
        }

        let committed = pass_slot_on(&mut job, &mut prefetched[0]);
        supervisor.send_to_settler([job]);
        if !may_start_next(&supervisor, &prefetched[0], committed).await {
            return supervisor.send_to_settler(prefetched);
        }
        job = prefetched.remove(0);
    }
}

/// Moves the slot of a completed job to the `next` of its lane. The result resolves when the
/// settler has written the completion, or with an error if the lease was lost.
fn pass_slot_on(completed: &mut SupervisedJob, next: &mut SupervisedJob) -> oneshot::Receiver<()> {
    let (sender, committed) = oneshot::channel();
    next.result.resources.slot =
        std::mem::replace(&mut completed.result.resources.slot, SlotAction::PassOn(sender));
    committed
}

/// Waits until the predecessor of `next` is `committed`, and returns whether `next` may start.
async fn may_start_next(
    supervisor: &Supervisor,
    next: &SupervisedJob,
    committed: oneshot::Receiver<()>,
) -> bool {
    let status = &supervisor.session.status;

    // A shutdown ends the wait, because the database may be down.
    let is_committed = tokio::select! {
        committed = committed => committed.is_ok(),
        () = status.until(|status| status.phase != Phase::Working) => false,
    };

    is_committed
        && status.read(|status| status.phase == Phase::Working && !next.must_not_start(status))
}

/// Returns prefetched jobs as soon as they are cancelled or the session drains. Never resolves.
async fn return_unwanted(supervisor: &Supervisor, prefetched: &mut Vec<SupervisedJob>) -> ! {
    let status = &supervisor.session.status;
    let is_unwanted = |job: &SupervisedJob, status: &Status| {
        status.phase != Phase::Working || job.is_cancelled(status)
    };

    while !prefetched.is_empty() {
        status.until(|status| prefetched.iter().any(|job| is_unwanted(job, status))).await;
        let unwanted =
            prefetched.extract_if(.., |job| status.read(|status| is_unwanted(job, status)));
        supervisor.send_to_settler(unwanted);
    }
    std::future::pending().await
}
