//! Gives each job an attempt of its own, as soon as it is claimed. The jobs of a batched
//! subscription run [`together`] instead.
//!
//! The prefetched jobs of an ordered lane follow their head one by one, each after its
//! predecessor's completion has committed. Anything but a fast success returns them unstarted.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::{Outcome, Subscription};
use tokio::sync::oneshot;

use super::consumer::Consumer;
use super::supervisor::{Charge, Supervision, Supervisor};
use super::together;
use crate::engine::claim::{Capacity, Held, Room, Taker};
use crate::engine::lease::{Phase, Status};
use crate::engine::settle::{End, Then};

/// How often to look whether a job that runs alone has ended. It wakes only its own session, and a
/// process in a fleet has several.
const RESERVATION_POLL: Duration = Duration::from_millis(250);

/// Takes a subscription's jobs while its queue has free slots.
pub(crate) struct Concurrent {
    supervisor: Arc<Supervisor>,
    capacity: Arc<Capacity>,
    /// The most jobs in one attempt.
    call_max: usize,
}

impl Concurrent {
    pub(crate) fn new(
        declared: &Subscription,
        consumer: Arc<dyn Consumer>,
        capacity: Arc<Capacity>,
        session: Supervision,
    ) -> Self {
        let batch_max = declared.batch_max().filter(|_| consumer.takes_batches());
        let call_max = batch_max.and_then(|jobs| usize::try_from(jobs).ok()).unwrap_or(1);
        let supervisor = Supervisor::new(&declared.name, consumer, session, false);
        Self { supervisor: Arc::new(supervisor), capacity, call_max }
    }

    /// Divides the jobs of a claim into attempts, and starts them.
    fn take_together(&self, jobs: Vec<Held>) {
        let mut attempts = VecDeque::with_capacity(jobs.len());
        let mut slots = Vec::new();
        let mut call = Vec::new();
        for Held { job, slot, unsettled, .. } in jobs {
            slots.extend(slot);
            let is_alone = job.runs_alone || self.call_max == 1;
            let job = self.supervisor.charge(job, &unsettled, None);
            if is_alone { attempts.push_back(vec![job]) } else { call.push(job) }
        }
        if !call.is_empty() {
            attempts.push_front(call);
        }
        let supervisor = Arc::clone(&self.supervisor);
        let capacity = Arc::clone(&self.capacity);
        tokio::spawn(together::run(supervisor, capacity, attempts, slots));
    }
}

impl Taker for Concurrent {
    fn capacity(&self) -> &Arc<Capacity> {
        &self.capacity
    }

    fn room(&self) -> Room {
        if !self.supervisor.takes_jobs() {
            return Room::NoneFor(RESERVATION_POLL);
        }
        if self.call_max > 1 { Room::OneSlot(self.call_max) } else { Room::FreeSlots }
    }

    fn completes_singly(&self) -> bool {
        self.supervisor.completes_singly()
    }

    fn take(&self, jobs: Vec<Held>) {
        if self.call_max > 1 || jobs.iter().any(|held| held.job.is_batched) {
            return self.take_together(jobs);
        }
        for Held { job, prefetched, slot, unsettled } in jobs {
            let charge = |job, slot| self.supervisor.charge(job, &unsettled, slot);
            let rest = prefetched.into_iter().map(|job| charge(job, None)).collect();
            let supervisor = Arc::clone(&self.supervisor);
            let capacity = Arc::clone(&self.capacity);
            tokio::spawn(run(supervisor, capacity, charge(job, slot), rest));
        }
    }
}

/// Runs a job, and then the prefetched `rest` in its slot.
async fn run(
    supervisor: Arc<Supervisor>,
    capacity: Arc<Capacity>,
    mut job: Charge,
    mut rest: Vec<Charge>,
) {
    let status = &supervisor.session.status;
    loop {
        if job.is_isolated() {
            supervisor.settle(rest.drain(..));
        }
        let took = tokio::select! {
            biased;
            took = supervisor.run(std::slice::from_mut(&mut job)) => took,
            never = return_unwanted(&supervisor, &mut rest) => match never {},
        };
        let is_quick = capacity.prefetch().note(took, job.ending.may_be_settled);
        let is_done = matches!(job.ending.end, End::Outcome(Outcome::Done(_)));
        if rest.is_empty() || !is_quick || !is_done {
            return supervisor.settle(std::iter::once(job).chain(rest));
        }
        let (pass_on, passed) = oneshot::channel();
        rest[0].then = std::mem::replace(&mut job.then, Then::PassOn(pass_on));
        supervisor.settle([job]);
        let may_start = |status: &Status| {
            status.phase == Phase::Working && !Supervisor::holds_back(&rest[0], status)
        };
        // A stop does not wait for the database.
        let is_passed = tokio::select! {
            passed = passed => passed.is_ok(),
            () = status.until(|status| status.phase != Phase::Working) => false,
        };
        if !is_passed || !status.read(may_start) {
            return supervisor.settle(rest);
        }
        job = rest.remove(0);
    }
}

/// Returns prefetched jobs as soon as they are cancelled or the session drains. Never resolves.
async fn return_unwanted(
    supervisor: &Supervisor,
    rest: &mut Vec<Charge>,
) -> std::convert::Infallible {
    let status = &supervisor.session.status;
    let is_unwanted =
        |job: &Charge, status: &Status| status.phase != Phase::Working || job.is_cancelled(status);
    while !rest.is_empty() {
        status.until(|status| rest.iter().any(|job| is_unwanted(job, status))).await;
        supervisor
            .settle(rest.extract_if(.., |job| status.read(|status| is_unwanted(job, status))));
    }
    std::future::pending().await
}
