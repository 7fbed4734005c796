//! The worker's claims for sinks.
//!
//! Jobs are claimed only while their dispatcher has capacity, so a slow sink cannot starve others.
//! Every claimed job is either submitted to its dispatcher or settled immediately.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::Duration;

use postrider_core::{Outcome, Outgoing};
use tokio::sync::oneshot;

use super::Worker;
use crate::Error;
use crate::engine::attempt::{End, Finished};
use crate::engine::dispatcher::Submission;
use crate::engine::trace;
use crate::store::{Claimed, Found};

impl Worker {
    /// Runs one round of claims for every sink kind. Returns whether more jobs may be due.
    pub(super) async fn fill_dispatchers(
        &mut self,
        next_scan: &mut Duration,
    ) -> Result<bool, Error> {
        if self.dispatchers.kinds.is_empty() {
            return Ok(false);
        }
        let changed = self.wakes.has_changed();
        let every = self.config.poll;
        self.dispatchers.follow(&self.store, self.session, &mut self.slots, changed, every).await?;
        if !self.slots.is_known {
            self.refresh_shares().await?;
        }
        let mut more = false;
        for index in 0..self.dispatchers.kinds.len() {
            let open = self.dispatchers.kinds[index].open();
            *next_scan = (*next_scan).min(open.ready_in);
            if !open.with_lanes.is_empty() {
                let mut bounds = self.dispatchers.kinds[index].lane_bounds.of(&open.with_lanes);
                let (claimed, jobs) = self
                    .claim_lanes(&open.with_lanes, &mut bounds, (open.most, 1), next_scan)
                    .await?;
                self.dispatchers.kinds[index].lane_bounds.keep(&open.with_lanes, &bounds);
                more |= claimed.lanes > 0;
                self.take_slots(&jobs);
                self.submit_all(jobs);
            }
            // The jobs from lanes may have used up the capacity.
            let open = self.dispatchers.kinds[index].open();
            if !open.subscriptions.is_empty() {
                let claimed = self
                    .claim_for_dispatchers(index, &open.subscriptions, open.most, next_scan)
                    .await?;
                more |= !claimed.is_empty();
                self.take_slots(&claimed);
                self.submit_all(claimed);
            }
            for (subscriptions, most) in self.dispatchers.kinds[index].apart() {
                more |= self.claim_apart(index, &subscriptions, most, next_scan).await?;
            }
        }
        Ok(more)
    }

    /// Claims up to `most` jobs from one of several subscriptions that share a queue. Reserves the
    /// slots first, because the queue's other users compete for them. Returns whether more may be
    /// due.
    async fn claim_apart(
        &mut self,
        index: usize,
        subscriptions: &[i32],
        most: usize,
        next_scan: &mut Duration,
    ) -> Result<bool, Error> {
        let first = subscriptions.first().and_then(|first| self.dispatchers.find(*first));
        let Some(first) = first else { return Ok(false) };
        let (capacity, has_lanes) = (Arc::clone(&first.capacity), first.has_lanes);
        let slots = capacity.take(most);
        if slots == 0 {
            return Ok(false);
        }
        let claimed = match has_lanes {
            true => {
                let mut bounds = self.dispatchers.kinds[index].lane_bounds.of(subscriptions);
                let claimed =
                    self.claim_lanes(subscriptions, &mut bounds, (slots, 1), next_scan).await;
                self.dispatchers.kinds[index].lane_bounds.keep(subscriptions, &bounds);
                claimed.map(|(claimed, jobs)| (claimed.lanes > 0, jobs))
            }
            false => {
                let claimed =
                    self.claim_for_dispatchers(index, subscriptions, slots, next_scan).await;
                claimed.map(|jobs| (!jobs.is_empty(), jobs))
            }
        };
        let taken = claimed.as_ref().map_or(0, |(_, jobs)| jobs.len()).min(slots);
        capacity.release(slots - taken);
        self.turns.took(&capacity, taken);
        let (more, jobs) = claimed?;
        // All jobs of a claim belong to one subscription.
        let one = jobs.first().and_then(|job| self.dispatchers.find(job.subscription_id));
        if let Some(one) = one {
            capacity.hand_to(&one.capacity, taken);
        }
        self.submit_all(jobs);
        Ok(more)
    }

    /// Claims jobs without lanes for one dispatcher of a sink kind.
    async fn claim_for_dispatchers(
        &mut self,
        index: usize,
        subscriptions: &[i32],
        most: usize,
        next_scan: &mut Duration,
    ) -> Result<Vec<Claimed>, Error> {
        let mut bounds = self.dispatchers.kinds[index].bounds.of(subscriptions);
        let claimed = self.claim(subscriptions, &mut bounds, most, next_scan).await?;
        self.dispatchers.kinds[index].bounds.keep(subscriptions, &bounds);
        Ok(claimed)
    }

    /// Takes slots for jobs whose capacity was checked before the claim.
    fn take_slots(&self, claimed: &[Claimed]) {
        for job in claimed {
            if let Some(dispatcher) = self.dispatchers.find(job.subscription_id) {
                dispatcher.capacity.take(1);
            }
        }
    }

    /// Submits claimed jobs, whose slots are already taken.
    fn submit_all(&mut self, claimed: Vec<Claimed>) {
        let lease_jobs = self.leased(&claimed);
        claimed.into_iter().for_each(|job| self.submit(job, &lease_jobs));
    }

    /// Submits a claimed job to its subscription's dispatcher.
    fn submit(&mut self, mut job: Claimed, lease_jobs: &Arc<AtomicUsize>) {
        let Some(dispatcher) = self.dispatchers.find(job.subscription_id) else {
            // Claims name only subscriptions that have a dispatcher.
            tracing::error!(job = job.lease.job_id, "claimed a job without a dispatcher");
            return;
        };
        let capacity = Arc::clone(&dispatcher.capacity);
        let problem = match &job.found {
            Ok(Found::Event(_)) => String::new(),
            Ok(Found::Enqueued(_)) => "an enqueued job has no event to send".to_owned(),
            Err(error) => crate::engine::chain(error),
        };
        let end = End::Outcome(Outcome::Discard(problem));
        let mut unsettled = Finished::of(&job, end, capacity, lease_jobs);
        unsettled.span = trace::enter(&mut job, &dispatcher.name);
        job.add_replay_header();
        let (lease, attempt, is_replay) = (job.lease, job.attempt, job.is_replay());
        let Ok(Found::Event(event)) = job.found else {
            // The settler lives as long as the worker.
            let _ = self.finished.send(unsettled);
            return;
        };
        let subscription = Arc::clone(&dispatcher.name);
        let outgoing = Outgoing { event, subscription, attempt, is_replay };
        let (stop, stopped) = oneshot::channel();
        dispatcher.submit(Submission { outgoing, unsettled, stopped });
        self.running.insert(lease.job_id, (lease, stop));
    }
}
