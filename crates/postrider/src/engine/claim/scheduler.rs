//! Decides which claims a session makes, in which order and of which size.
//!
//! Subscriptions that want a claim of the same shape share one, so idle subscriptions need no
//! claims of their own. The shared claim that got jobs longest ago goes first, so handlers, sinks
//! and lanes that compete for a queue's slots take turns. Jobs are claimed only for free slots, so
//! a slow consumer starves no other.
//!
//! A wake-up does not say whose jobs are due. If trying would take several claims, or one in lanes,
//! a single check first tells which of them would come back empty.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use postrider_core::BATCH_MAX;
use tokio::time::Instant;

use super::capacity::{Booking, Capacity, Queues, ReservedSlots};
use super::claimer::{Claim, claim};
use super::dispatcher::{Dispatchers, Room};
use super::leases::SessionLeases;
use super::prefetch::ClaimStats;
use super::settings::LiveSettings;
use crate::Error;
use crate::model::scan_bounds::Scope;
use crate::store::{ClaimRequest, ClaimedJob, IdleCheck, IdleSubscriptions, RecentEvents};

/// The maximum number of jobs per claim, which keeps the lease row and the transaction small.
const CLAIM_MAX: usize = 500;
/// How long to let free slots accumulate after a claim in lanes that used them all. A small claim
/// costs nearly as much as a large claim.
const GATHER: Duration = Duration::from_millis(5);
/// A claim in lanes is limited to half of the slots, so that one half runs and settles while the
/// other is claimed. The limit is never lower than this, because small claims are expensive.
const HALF_CLAIM_MIN: usize = 64;
/// The number of polls between checks for lost claims that no error prompted. A claim on a broken
/// connection may commit late, and a restore or failover may bring back a lease that was settled.
const POLLS_PER_CHECK: u32 = 60;
/// Longer poll intervals count as this one, so that checks for lost claims are at most a minute
/// apart.
const POLL_MAX: Duration = Duration::from_secs(1);

/// Schedules the claims of one session.
pub(crate) struct Scheduler {
    leases: Arc<SessionLeases>,
    settings: LiveSettings,
    recent: RecentEvents,
    idle_check: IdleCheck,
    last_turns: BTreeMap<ClaimShape, LastTurn>,
    /// The interval between checks for lost claims.
    check_every: Duration,
    checked_at: Instant,
    /// Whether some subscription had no room in the last round.
    lacks_slots: bool,
    /// The next slots of the limited queues that had none in the last round.
    bookings: Vec<Booking>,
}

/// What subscriptions must have in common to share a claim.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ClaimShape {
    /// Identifies the slots for which the subscriptions compete; zero if they do not compete.
    slots_id: usize,
    room: Room,
    in_lanes: bool,
    /// Whether the lanes are those of batched subscriptions.
    is_batched: bool,
}

/// Subscriptions that share a claim, which takes jobs from one of them.
struct SharedClaim {
    /// The capacity of the first subscription. Slots that it can reserve are free for any of them.
    capacity: Arc<Capacity>,
    subscriptions: Vec<i32>,
}

/// The last time that a shared claim got jobs or failed.
#[derive(Clone, Copy)]
struct LastTurn {
    at: Instant,
    /// Whether the most recent claim used all the slots that it had reserved.
    filled_slots: bool,
    /// Whether the most recent claim got several jobs, so that the next will hardly be empty.
    is_busy: bool,
}

impl LastTurn {
    fn without_jobs(at: Instant) -> Self {
        Self { at, filled_slots: false, is_busy: false }
    }
}

/// What the turns of one round share.
struct Round<'a> {
    dispatchers: &'a Dispatchers,
    /// Whether the idle check costs less than the claims that it may spare.
    checks_first: bool,
    /// The result of that check, once a turn has needed it.
    idle: Option<IdleSubscriptions>,
    /// In a fleet, unused permits are kept until the round ends. If each claim gave them back,
    /// another database's engine would get them before this one's second claim.
    spare_permits: Vec<ReservedSlots>,
    /// The capacities whose turn found no slot.
    without_slots: Vec<Arc<Capacity>>,
}

impl Scheduler {
    pub(crate) fn new(leases: Arc<SessionLeases>, poll: Duration) -> Self {
        Self {
            leases,
            settings: LiveSettings::default(),
            recent: RecentEvents::default(),
            idle_check: IdleCheck::default(),
            last_turns: BTreeMap::new(),
            check_every: poll.min(POLL_MAX) * POLLS_PER_CHECK,
            checked_at: Instant::now(),
            lacks_slots: false,
            bookings: Vec::new(),
        }
    }

    /// The queues from which dispatchers draw their slots.
    pub(crate) fn queues(&mut self) -> &mut Queues {
        &mut self.settings.queues
    }

    /// Notes the streams that the session owns, which take slots of their queues too.
    pub(crate) fn set_streams(&mut self, subscriptions: Vec<i32>) {
        self.settings.streams = subscriptions;
    }

    /// Makes the next round reload the settings of subscriptions and queues.
    pub(crate) fn invalidate(&mut self) {
        self.settings.refresh_at = None;
        self.leases.bounds.forget();
    }

    /// Whether a freed slot is a reason for another round.
    pub(crate) fn lacks_slots(&self) -> bool {
        self.lacks_slots
    }

    /// The time until a round is needed even without a job: for the settings, or for lost claims.
    pub(crate) fn until_upkeep(&self) -> Duration {
        if self.leases.may_have_lost_claim() {
            return Duration::ZERO;
        }
        self.check_every
            .saturating_sub(self.checked_at.elapsed())
            .min(self.settings.until_refresh())
    }

    /// Makes each shared claim once, if it has room. Returns when more jobs may be due. With
    /// `is_polled`, the caller reports every change of the settings by [`Scheduler::invalidate`].
    pub(crate) async fn round(
        &mut self,
        dispatchers: &Dispatchers,
        is_polled: bool,
    ) -> Result<Duration, Error> {
        if self.checked_at.elapsed() >= self.check_every {
            self.checked_at = Instant::now();
            self.leases.suspect_lost_claim();
        }
        self.recent.trim();
        self.bookings.clear();
        self.leases.return_lost().await?;
        self.settings.refresh(&self.leases, dispatchers, is_polled).await?;

        let (claims, mut again_in) = shared_claims(dispatchers, &self.settings.with_lanes);
        let with_room: usize = claims.values().map(|shared| shared.subscriptions.len()).sum();
        self.lacks_slots = with_room < dispatchers.len();
        self.last_turns.retain(|shape, _| claims.contains_key(shape));
        let mut claims = Vec::from_iter(claims);
        claims.sort_by_key(|(shape, _)| self.last_turns.get(shape).map(|turn| turn.at));

        // Without the poll, only a claim shows that the server has become read-only.
        let checks_first =
            is_polled && (claims.len() > 1 || claims.iter().any(|(shape, _)| shape.in_lanes));
        let mut round = Round {
            dispatchers,
            checks_first,
            idle: None,
            spare_permits: Vec::new(),
            without_slots: Vec::new(),
        };
        for (shape, shared) in &claims {
            let wait = self.take_turn(*shape, shared, &mut round).await?;
            again_in = again_in.min(wait);
        }

        // Only streams compete with these turns.
        if !self.settings.streams.is_empty() {
            self.book_slots(&round);
        }
        Ok(again_in)
    }

    /// Books the next slot of each queue in which a turn found none, and the worker has none.
    fn book_slots(&mut self, round: &Round<'_>) {
        let capacities = round.dispatchers.values().map(|dispatcher| dispatcher.capacity());
        let busy = capacities.filter(|capacity| capacity.in_use() > 0);
        let served: HashSet<usize> = busy.filter_map(|capacity| capacity.bounded_queue()).collect();

        for capacity in &round.without_slots {
            if capacity.bounded_queue().is_some_and(|queue| !served.contains(&queue)) {
                self.bookings.extend(capacity.book());
            }
        }
    }

    /// Reserves slots, claims jobs for them and hands those out. Returns when more may be due.
    async fn take_turn(
        &mut self,
        shape: ClaimShape,
        shared: &SharedClaim,
        round: &mut Round<'_>,
    ) -> Result<Duration, Error> {
        let dispatchers = round.dispatchers;
        let capacity = &shared.capacity;
        if let Some(wait) = self.wait_for_more_slots(shape, capacity) {
            return Ok(wait);
        }

        let mut reserved = capacity.reserve(shape.slots_wanted(capacity));
        round.spare_permits.extend(reserved.spare_permits());
        let slots = reserved.count();
        if slots == 0 {
            // Older jobs may be waiting, and a handover must not overtake them.
            capacity.set_drained(false);
            self.lacks_slots = true;
            round.without_slots.push(Arc::clone(capacity));
            return Ok(Duration::MAX);
        }

        if let Some(idle_for) = self.idle_for(shape, shared, round).await {
            // A lane's rate needs its turn on time. Other jobs that become due wait for the poll.
            let claim = Claim::empty(if shape.in_lanes { idle_for } else { Duration::MAX });
            self.note_claim(shape, capacity, &claim, slots);
            return Ok(claim.again_in);
        }

        let request = self.request(shape, shared, slots, dispatchers);
        let claim = match self.claim_and_split(&request, dispatchers).await {
            Ok(claim) => claim,
            Err(error) => {
                self.leases.suspect_lost_claim();
                capacity.prefetch().forget();
                // The other claims go first in the next round, in case this one keeps failing.
                self.last_turns.insert(shape, LastTurn::without_jobs(Instant::now()));
                return Err(error);
            }
        };

        self.note_claim(shape, capacity, &claim, slots);
        self.leases.hand_out(claim.jobs, dispatchers, vec![reserved]);
        Ok(claim.again_in)
    }

    /// Returns how long a claim would come back empty, or `None` if it should be made.
    async fn idle_for(
        &mut self,
        shape: ClaimShape,
        shared: &SharedClaim,
        round: &mut Round<'_>,
    ) -> Option<Duration> {
        if !round.checks_first || self.last_turns.get(&shape).is_some_and(|turn| turn.is_busy) {
            return None;
        }

        if round.idle.is_none() {
            let all = Vec::from_iter(round.dispatchers.keys().copied());
            round.idle = Some(self.idle_check.run(&self.leases.store, &all).await);
        }

        let idle = round.idle.as_ref()?;
        let mut subscriptions = shared.subscriptions.iter();
        subscriptions.try_fold(Duration::MAX, |least, id| Some(least.min(*idle.get(id)?)))
    }

    /// Returns how long a claim in lanes should still wait for more free slots; see [`GATHER`].
    fn wait_for_more_slots(&self, shape: ClaimShape, capacity: &Capacity) -> Option<Duration> {
        if !shape.in_lanes || shape.room != Room::FreeSlots {
            return None;
        }

        let last_turn = self.last_turns.get(&shape).filter(|turn| turn.filled_slots)?;
        let wait = GATHER.saturating_sub(last_turn.at.elapsed());
        (!wait.is_zero() && !capacity.is_half_free()).then_some(wait)
    }

    /// Describes the claim that fills `slots`.
    fn request<'a>(
        &'a self,
        shape: ClaimShape,
        shared: &'a SharedClaim,
        slots: usize,
        dispatchers: &Dispatchers,
    ) -> ClaimRequest<'a> {
        let scope = Scope { subscriptions: &shared.subscriptions, in_lanes: shape.in_lanes };
        let mut request = ClaimRequest::new(self.leases.session, scope, slots);
        request.recent = Some(&self.recent);

        if shape.is_batched {
            let keeps_order = |id: &i32| dispatchers[id].may_pipeline();
            request.is_batched = true;
            request.may_pipeline =
                shared.subscriptions.iter().copied().filter(keeps_order).collect();
        } else if shape.in_lanes {
            let (jobs_per_lane, lanes) = shared.capacity.prefetch().limits(slots);
            request.depth = jobs_per_lane;
            request.most = lanes;
        }

        match shape.room {
            Room::OneSlot(jobs) => {
                request.depth = 1;
                request.most = jobs;
            }
            // The rest of a batch comes along and waits for slots, so that its row stays whole.
            Room::FreeSlots => request.surplus = BATCH_MAX.unsigned_abs() as usize,
            Room::OwnSlots(_) | Room::NoneFor(_) => {}
        }
        request
    }

    /// Claims jobs, and splits their batches if their consumer needs a row for each job.
    async fn claim_and_split(
        &self,
        request: &ClaimRequest<'_>,
        dispatchers: &Dispatchers,
    ) -> Result<Claim, Error> {
        let SessionLeases { store, bounds, .. } = &*self.leases;
        let claim = claim(store, bounds, request).await?;

        if let [first, _, ..] = &claim.jobs[..]
            && first.is_batched
            && dispatchers[&first.subscription_id].needs_row_per_job()
        {
            store.split_claimed(&claim.jobs).await?;
        }
        Ok(claim)
    }

    /// Notes what a claim for `slots` brought, for the prefetch, the handover and the next turns.
    fn note_claim(&mut self, shape: ClaimShape, capacity: &Capacity, claim: &Claim, slots: usize) {
        let stats = prefetch_stats(&claim.jobs, claim.lanes_with_more);
        if let Some(stats) = stats {
            capacity.prefetch().claimed(stats);
        }
        if !shape.in_lanes {
            capacity.set_drained(claim.is_drained);
        }

        if claim.jobs.is_empty() {
            self.last_turns.entry(shape).and_modify(|turn| *turn = LastTurn::without_jobs(turn.at));
        } else {
            let slots_used = stats.map_or(claim.jobs.len(), |stats| stats.keys);
            let turn = LastTurn {
                at: Instant::now(),
                filled_slots: slots_used >= slots,
                is_busy: claim.jobs.len() > 1,
            };
            self.last_turns.insert(shape, turn);
        }
    }
}

impl ClaimShape {
    /// The most slots that one claim fills.
    fn slots_wanted(self, capacity: &Capacity) -> usize {
        match self.room {
            Room::OwnSlots(jobs) => jobs.min(CLAIM_MAX),
            Room::OneSlot(_) => 1,
            Room::FreeSlots if self.in_lanes => {
                (capacity.limit() / 2).clamp(HALF_CLAIM_MIN, CLAIM_MAX)
            }
            Room::FreeSlots | Room::NoneFor(_) => CLAIM_MAX,
        }
    }
}

/// Sorts the subscriptions that have room into shared claims. Also returns when the first of the
/// other subscriptions may have room.
fn shared_claims(
    dispatchers: &Dispatchers,
    with_lanes: &HashMap<i32, bool>,
) -> (BTreeMap<ClaimShape, SharedClaim>, Duration) {
    let mut claims = BTreeMap::new();
    let mut again_in = Duration::MAX;

    for (id, dispatcher) in dispatchers {
        let capacity = dispatcher.capacity();
        let room = dispatcher.room();
        let slots_id = match room {
            Room::FreeSlots | Room::OneSlot(_) => Arc::as_ptr(capacity).addr(),
            Room::OwnSlots(_) => capacity.bounded_queue().unwrap_or(0),
            Room::NoneFor(wait) => {
                again_in = again_in.min(wait);
                continue;
            }
        };

        let in_lanes = with_lanes.contains_key(id);
        let is_batched = with_lanes.get(id) == Some(&true);
        let shape = ClaimShape { slots_id, room, in_lanes, is_batched };
        let new = || SharedClaim { capacity: Arc::clone(capacity), subscriptions: Vec::new() };
        claims.entry(shape).or_insert_with(new).subscriptions.push(*id);
    }
    (claims, again_in)
}

/// Measures a claim in ordered lanes without batches, the only one that prefetches.
fn prefetch_stats(jobs: &[ClaimedJob], lanes_with_more: usize) -> Option<ClaimStats> {
    let first = jobs.first()?;
    let is_ordered = first.lane.is_some_and(|lane| lane.on_failure.is_some());
    if first.is_batched || !is_ordered {
        return None;
    }

    let lanes: HashSet<i64> = jobs.iter().filter_map(|job| Some(job.lane?.id)).collect();
    let bytes = jobs.iter().map(ClaimedJob::payload_bytes).sum();
    Some(ClaimStats { jobs: jobs.len(), keys: lanes.len(), more: lanes_with_more, bytes })
}
