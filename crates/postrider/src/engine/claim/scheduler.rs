//! Decides which claims a session makes, in which order and of which size.
//!
//! Subscriptions that want the same kind of claim share one, so idle subscriptions need no claims
//! of their own. The group that got jobs longest ago goes first, so handlers, sinks and lanes that
//! compete for a queue's slots take turns. Jobs are claimed only for free slots, so a slow consumer
//! starves no other.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use postrider_core::BATCH_MAX;
use tokio::time::Instant;

use super::capacity::{Capacity, Queues, Reserved};
use super::claimer::{Claim, claim};
use super::holdings::Holdings;
use super::prefetch::ClaimStats;
use super::rules::Rules;
use super::taker::{Room, Takers};
use crate::Error;
use crate::model::scan_bounds::Scope;
use crate::store::{ClaimRequest, Claimed, RecentEvents};

/// The maximum number of jobs per claim, which keeps the lease row and the transaction small.
const CLAIM_MAX: usize = 500;
/// How long to let free slots accumulate after a claim in lanes that used them all. A small claim
/// costs nearly as much as a large claim.
const GATHER: Duration = Duration::from_millis(5);
/// A claim in lanes is limited to half of the slots, so that one half runs and settles while the
/// other is claimed. The limit is never lower than this, because small claims are expensive.
const SPLIT_MIN: usize = 64;
/// The number of polls between checks for lost claims that no error prompted. A claim on a broken
/// connection may commit late, and a restore or failover may bring back a lease that was settled.
const POLLS_PER_CHECK: u32 = 60;
/// The longest poll interval that counts towards this, so that checks are at most a minute apart.
const POLL_MAX: Duration = Duration::from_secs(1);

/// Schedules the claims of one session.
pub(crate) struct Scheduler {
    holdings: Arc<Holdings>,
    rules: Rules,
    recent: RecentEvents,
    /// When each group last got jobs or failed, and whether jobs filled its slots.
    turns: BTreeMap<Kind, (Instant, bool)>,
    check_every: Duration,
    checked_at: Instant,
}

/// What the subscriptions of a group have in common.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Kind {
    /// Identifies the slots for which they compete; zero if there are none.
    slots: usize,
    room: Room,
    in_lanes: bool,
}

/// Subscriptions that share a claim, which takes jobs from one of them.
struct Group {
    /// Any subscription has as many free slots as this capacity can reserve for a claim.
    capacity: Arc<Capacity>,
    subscriptions: Vec<i32>,
}

impl Scheduler {
    pub(crate) fn new(holdings: Arc<Holdings>, poll: Duration) -> Self {
        let check_every = poll.min(POLL_MAX) * POLLS_PER_CHECK;
        Self {
            holdings,
            rules: Default::default(),
            recent: Default::default(),
            turns: Default::default(),
            check_every,
            checked_at: Instant::now(),
        }
    }

    /// The queues from which takers draw their slots.
    pub(crate) fn queues(&mut self) -> &mut Queues {
        &mut self.rules.queues
    }

    /// Makes the next round reload the settings of subscriptions and queues.
    pub(crate) fn invalidate(&mut self) {
        self.rules.refresh_at = None;
        self.holdings.bounds.forget();
    }

    /// Claims once for each group that has room. Returns when more jobs may be due.
    pub(crate) async fn round(&mut self, takers: &Takers) -> Result<Duration, Error> {
        if self.checked_at.elapsed() >= self.check_every {
            self.checked_at = Instant::now();
            self.holdings.doubt();
        }
        self.recent.trim();
        self.holdings.return_lost().await?;
        self.rules.refresh(&self.holdings, takers).await?;
        let (groups, mut again_in) = groups(takers, &self.rules.with_lanes);
        self.turns.retain(|kind, _| groups.contains_key(kind));
        let mut groups = Vec::from_iter(groups);
        groups.sort_by_key(|(kind, _)| self.turns.get(kind).map(|(at, _)| *at));
        // If each claim passed its permits on, an engine's turn would end before its second group.
        let mut spare = Vec::new();
        for (kind, group) in &groups {
            again_in = again_in.min(self.claim(*kind, group, takers, &mut spare).await?);
        }
        Ok(again_in)
    }

    /// Claims for one group. Returns when it may have more jobs.
    async fn claim(
        &mut self,
        kind: Kind,
        group: &Group,
        takers: &Takers,
        spare: &mut Vec<Reserved>,
    ) -> Result<Duration, Error> {
        let capacity = &group.capacity;
        let mut most = match kind.room {
            Room::OwnSlots(jobs) => jobs.min(CLAIM_MAX),
            Room::OneSlot(_) => 1,
            _ => CLAIM_MAX,
        };
        if kind.in_lanes && kind.room == Room::FreeSlots {
            let filled_at = self.turns.get(&kind).filter(|(_, is_filled)| *is_filled);
            let gathering =
                filled_at.map_or(Duration::ZERO, |(at, _)| GATHER.saturating_sub(at.elapsed()));
            if !gathering.is_zero() && !capacity.is_half_free() {
                return Ok(gathering);
            }
            most = (capacity.limit() / 2).clamp(SPLIT_MIN, CLAIM_MAX);
        }
        let mut reserved = capacity.reserve(most);
        spare.extend(reserved.spare_permits());
        let slots = reserved.count();
        if slots == 0 {
            // Older jobs may be waiting, and a handover must not overtake them.
            capacity.set_drained(false);
            return Ok(Duration::MAX);
        }
        let scope = Scope { subscriptions: &group.subscriptions, in_lanes: kind.in_lanes };
        let mut request = ClaimRequest::new(self.holdings.session, scope, slots);
        if kind.in_lanes {
            (request.depth, request.most) = capacity.prefetch().limits(slots);
        }
        match kind.room {
            Room::OneSlot(jobs) => {
                request.depth = 1;
                request.most = jobs;
            }
            Room::FreeSlots => request.surplus = BATCH_MAX.unsigned_abs() as usize,
            _ => {}
        }
        request.recent = (takers.len() > 1).then_some(&self.recent);
        let claim = claim_for(takers, &self.holdings, &request).await.inspect_err(|_| {
            self.holdings.doubt();
            capacity.prefetch().forget();
            // The others go first from now on, in case this claim keeps failing.
            self.turns.insert(kind, (Instant::now(), false));
        })?;
        let stats = stats(&claim.jobs, claim.lanes_with_more);
        if let Some(stats) = stats {
            capacity.prefetch().claimed(stats);
        }
        if !kind.in_lanes {
            capacity.set_drained(claim.jobs.is_empty());
        }
        if claim.jobs.is_empty() {
            self.turns.entry(kind).and_modify(|(_, is_filled)| *is_filled = false);
        } else {
            let used = stats.map_or(claim.jobs.len(), |stats| stats.keys);
            self.turns.insert(kind, (Instant::now(), used >= slots));
        }
        self.holdings.hand_out(claim.jobs, takers, vec![reserved]);
        Ok(claim.again_in)
    }
}

/// Claims, and splits the batches of a taker that needs a row for each job.
async fn claim_for(
    takers: &Takers,
    of: &Holdings,
    request: &ClaimRequest<'_>,
) -> Result<Claim, Error> {
    let claim = claim(&of.store, &of.bounds, request).await?;
    if let [job @ Claimed { is_batched: true, .. }, _, ..] = &claim.jobs[..]
        && takers[&job.subscription_id].completes_singly()
    {
        of.store.split_claimed(&claim.jobs).await?;
    }
    Ok(claim)
}

/// Groups the takers that have room. Also returns when the first of the others may have some.
fn groups(takers: &Takers, with_lanes: &HashSet<i32>) -> (BTreeMap<Kind, Group>, Duration) {
    let mut groups = BTreeMap::new();
    let mut again_in = Duration::MAX;
    for (id, taker) in takers {
        let capacity = taker.capacity();
        let room = taker.room();
        let slots = match room {
            Room::FreeSlots | Room::OneSlot(_) => Arc::as_ptr(capacity).addr(),
            Room::OwnSlots(_) => capacity.bounded_queue().unwrap_or(0),
            Room::NoneFor(wait) => {
                again_in = again_in.min(wait);
                continue;
            }
        };
        let new = || Group { capacity: Arc::clone(capacity), subscriptions: Vec::new() };
        let kind = Kind { slots, room, in_lanes: with_lanes.contains(id) };
        groups.entry(kind).or_insert_with(new).subscriptions.push(*id);
    }
    (groups, again_in)
}

/// Measures a claim that may prefetch; `None` for any other.
fn stats(jobs: &[Claimed], more: usize) -> Option<ClaimStats> {
    jobs.first().filter(|job| !job.is_batched)?.lane?.on_failure?;
    let lanes: HashSet<i64> = jobs.iter().filter_map(|job| Some(job.lane?.id)).collect();
    let bytes = jobs.iter().map(Claimed::payload_bytes).sum();
    Some(ClaimStats { jobs: jobs.len(), keys: lanes.len(), more, bytes })
}
