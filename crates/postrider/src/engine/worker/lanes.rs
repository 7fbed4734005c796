//! The worker's claims in lanes, including prefetching.
//!
//! Claims with and without lanes take turns going first, so neither starves.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::{CLAIM_MAX, Queue, SCAN_AGAIN, Worker};
use crate::Error;
use crate::engine::prefetch::{ClaimStats, Depth, Prefetch};
use crate::store::scan_bounds::Bounds;
use crate::store::{Claimed, LaneClaim};

/// How long to let free slots accumulate after a claim that used them all. A small claim costs
/// nearly as much as a large claim.
const GATHER: Duration = Duration::from_millis(5);
/// A claim is limited to half of the slots, so that one half runs and settles while the other is
/// claimed. The limit is never lower than this, because small claims are expensive.
const SPLIT_MIN: usize = 64;
/// The retry delay for lane calls that could not be drained yet.
const CALL_AGAIN: Duration = Duration::from_millis(5);

/// A queue's state for claims in lanes.
#[derive(Debug, Default)]
pub(super) struct LaneState {
    /// Whether some, or all, of the queue's subscriptions have lanes.
    pub(super) some: bool,
    pub(super) all: bool,
    /// The time of the last claim, if it used every free slot.
    filled_at: Option<Instant>,
    depth: Depth,
    pub(super) bounds: Bounds,
}

impl Queue {
    /// Resets the scan bounds and prefetch depth, which may be invalid after an error.
    pub(super) fn forget_bounds(&mut self) {
        self.bounds.forget();
        self.lanes.bounds.forget();
        self.lanes.depth = Depth::default();
    }
}

impl Worker {
    /// Claims jobs in lanes for one queue. Returns whether more may be due, and may shorten
    /// `next_scan` to the time until the next lane's turn.
    pub(super) async fn fill_from_lanes(
        &mut self,
        index: usize,
        next_scan: &mut Duration,
    ) -> Result<bool, Error> {
        if !self.queues[index].lanes.some {
            return Ok(false);
        }
        let capacity = Arc::clone(&self.queues[index].capacity);
        let gathering =
            self.queues[index].lanes.filled_at.map(|at| GATHER.saturating_sub(at.elapsed()));
        if let Some(rest) = gathering.filter(|rest| !rest.is_zero() && !capacity.is_half_free()) {
            *next_scan = (*next_scan).min(rest);
            return Ok(false);
        }
        let slots = capacity.take((capacity.limit() / 2).clamp(SPLIT_MIN, CLAIM_MAX));
        if slots == 0 {
            return Ok(false);
        }
        let subscriptions = self.queues[index].subscriptions.clone();
        let known = &mut self.queues[index].lanes;
        let (prefetch, lanes) = known.depth.of_claim(slots, capacity.pace.allows_prefetch());
        let mut bounds = std::mem::take(&mut known.bounds);
        let claimed =
            self.claim_lanes(&subscriptions, &mut bounds, (lanes, prefetch), next_scan).await;
        self.queues[index].lanes.bounds = bounds;
        let (claimed, jobs) = match claimed {
            Ok(claimed) => claimed,
            Err(error) => {
                capacity.release(slots);
                return Err(error);
            }
        };
        let taken = self.start_with_prefetch(index, jobs, claimed.more).min(slots);
        capacity.release(slots - taken);
        self.turns.took(&capacity, taken);
        self.queues[index].lanes.filled_at = (taken == slots).then(Instant::now);
        Ok(claimed.lanes > 0)
    }

    /// Starts the claimed jobs, but only the first of each ordered lane. Returns the slots used.
    /// `more` is the number of lanes that had further due jobs.
    fn start_with_prefetch(&mut self, index: usize, claimed: Vec<Claimed>, more: usize) -> usize {
        let (count, lease_jobs) = (claimed.len(), self.leased(&claimed));
        let is_in_order = |job: &Claimed| job.lane.is_some_and(|lane| lane.on_failure.is_some());
        // All jobs of a claim belong to one subscription.
        if !claimed.first().is_some_and(is_in_order) {
            claimed.into_iter().for_each(|job| self.start(index, job, &lease_jobs, None));
            return count;
        }
        let bytes = claimed.iter().map(Claimed::payload_bytes).sum();
        let mut by_lane: BTreeMap<i64, VecDeque<Claimed>> = BTreeMap::new();
        for job in claimed {
            let lane = job.lane.map_or(0, |lane| lane.id);
            by_lane.entry(lane).or_default().push_back(job);
        }
        self.prefetches.tidy();
        let lanes = by_lane.len();
        self.queues[index].lanes.depth.claimed(ClaimStats {
            jobs: count,
            keys: lanes,
            more,
            bytes,
        });
        for mut jobs in by_lane.into_values() {
            let Some(first) = jobs.pop_front() else { continue };
            let capacity = Arc::clone(&self.queues[index].capacity);
            let prefetch =
                (!jobs.is_empty()).then(|| Prefetch::new(jobs, index, capacity, &lease_jobs));
            prefetch.iter().for_each(|prefetch| self.prefetches.add(prefetch));
            self.start(index, first, &lease_jobs, prefetch);
        }
        lanes
    }

    /// Starts the next prefetched job in its predecessor's slot.
    pub(super) fn start_next(&mut self, prefetch: &Arc<Prefetch>) {
        match prefetch.next() {
            Some(job) => {
                self.start(prefetch.queue, job, &prefetch.lease_jobs, Some(Arc::clone(prefetch)));
            }
            // The remaining jobs were cancelled meanwhile.
            None => prefetch.capacity.release(1),
        }
    }

    /// Claims from up to `most` lanes of one of `subscriptions`, with up to `prefetch` jobs per
    /// ordered lane. May shorten `next_scan` to the time until the next lane's turn.
    pub(super) async fn claim_lanes(
        &mut self,
        subscriptions: &[i32],
        bounds: &mut Bounds,
        (most, prefetch): (usize, usize),
        next_scan: &mut Duration,
    ) -> Result<(LaneClaim, Vec<Claimed>), Error> {
        let most = i64::try_from(most).unwrap_or(i64::MAX);
        let most = (most, i32::try_from(prefetch).unwrap_or(1));
        // Stays set on error, because the claim may have committed anyway.
        let lost_before = std::mem::replace(&mut self.answer_lost, true);
        let (from, sent_at) = (bounds.next(), Instant::now());
        let (store, session) = (self.store.clone(), self.session);
        let claiming = async {
            let from = (from[0], from[1]);
            let mut claimed = store.claim_lanes(session, subscriptions, most, from).await?;
            let jobs = store.read_taken(claimed.taken.take()).await?;
            Ok::<_, Error>((claimed, jobs))
        };
        tokio::pin!(claiming);
        let (claimed, jobs) = loop {
            // Keep starting prefetched jobs: many can finish during one claim.
            tokio::select! {
                claimed = &mut claiming => break claimed?,
                Some(prefetch) = self.onward.recv() => self.start_next(&prefetch),
            }
        };
        self.answer_lost = lost_before;
        claimed.record_in(bounds, from, sent_at.elapsed());
        if claimed.lanes == 0 && !Bounds::was_full_scan(&from) {
            *next_scan = (*next_scan).min(bounds.until_full_scan().max(SCAN_AGAIN));
        }
        if claimed.left_alone > 0 {
            *next_scan = (*next_scan).min(CALL_AGAIN);
        }
        if let Some(wait) = claimed.next_turn_us {
            let wait = Duration::from_micros(u64::try_from(wait).unwrap_or(0));
            *next_scan = (*next_scan).min(wait.max(Duration::from_millis(1)));
        }
        Ok((claimed, jobs))
    }
}
