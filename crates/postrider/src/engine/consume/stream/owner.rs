//! The task that keeps the streams of one session going whenever no fan-out does.
//!
//! A round writes the ends that are due, and then claims for each stream that has room and may have
//! jobs. Its claims bring a backlog, the rows of other engines' fan-outs, and the series of keys
//! that have left the stream. Rounds take turns with those of the relay.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use uuid::Uuid;

use super::super::caller::Caller;
use super::super::supervisor::SupervisorContext;
use super::standing::Rank;
use super::{Intake, SLOTS_AGAIN, Stream};
use crate::Error;
use crate::engine::claim::{QueueSlots, SessionLeases, claimer};
use crate::engine::lease::{Phase, SessionStatus, Status};
use crate::engine::settle::{AttemptResult, Settler};
use crate::engine::signals::{Part, Signals};
use crate::model::scan_bounds::Scope;
use crate::store::{ClaimRequest, ClaimedJob, IdleCheck, OwnerClaim, RecentEvents, Store};

/// How long to wait after a round that failed.
const ROUND_AGAIN: Duration = Duration::from_millis(500);
/// How long to wait while the worker returns the jobs of a lost claim.
const RECOVERY_WAIT: Duration = Duration::from_millis(5);

/// Where the relay of a process finds the owner of its current session.
pub(crate) type LocalOwner = watch::Sender<Weak<Owner>>;

/// The streams that one session owns, or could.
pub(crate) struct Owner {
    pub(super) store: Store,
    pub(super) leases: Arc<SessionLeases>,
    pub(super) status: SessionStatus,
    pub(super) signals: Arc<Signals>,
    /// The rank of a session whose sinks work, and whose relay does not lead.
    pub(super) engine_rank: Rank,
    /// By subscription.
    streams: Mutex<BTreeMap<i32, Arc<Stream>>>,
    /// Locked during a round.
    pub(super) turn: Arc<tokio::sync::Mutex<Turn>>,
    /// Whether the session has gained or lost a stream since the worker last asked.
    has_new_owners: AtomicBool,
}

/// What one round hands to the next.
pub(super) struct Turn {
    pub(super) settler: Settler,
    /// The ends that a fan-out took along, until they are known to be written.
    pub(super) riders: Vec<AttemptResult>,
    /// How many jobs fan-outs have leased since the floors of the shared lanes were raised.
    pub(super) leased_above_floors: usize,
    recent: RecentEvents,
    idle_check: IdleCheck,
}

impl Owner {
    pub(crate) fn new(
        store: Store,
        leases: Arc<SessionLeases>,
        context: &SupervisorContext,
        runs_relay: bool,
        is_single_run: bool,
    ) -> Arc<Self> {
        let signals = Arc::clone(&context.signals);
        let turn = Turn {
            settler: Settler::new(store.clone(), leases.session(), Arc::clone(&signals)),
            riders: Vec::new(),
            leased_above_floors: 0,
            recent: RecentEvents::default(),
            idle_check: IdleCheck::default(),
        };
        let engine_rank = match (is_single_run, runs_relay) {
            (true, _) => Rank::SingleRun,
            (false, false) => Rank::WithoutRelay,
            (false, true) => Rank::WithRelay,
        };

        Arc::new(Self {
            store,
            leases,
            status: context.status.clone(),
            signals,
            engine_rank,
            streams: Mutex::default(),
            turn: Arc::new(turn.into()),
            has_new_owners: AtomicBool::new(false),
        })
    }

    /// Serves a stream through `caller`. While the session owns it, its slots come from `queue`.
    pub(in crate::engine::consume) fn serve(
        &self,
        id: i32,
        caller: Arc<Caller>,
        queue: impl FnOnce() -> Arc<QueueSlots>,
    ) {
        let mut streams = self.locked_streams();
        // Once the session ends, nobody would close a further stream.
        if self.status.read(|status| status.phase != Phase::Working) {
            return;
        }
        let stream = streams.entry(id).or_insert_with(|| Stream::start(id, Arc::clone(&caller)));

        let mut state = stream.state();
        let queue = state.standing.owned_since.map(|_| queue());
        state.serve(caller, queue);
        // The task that makes the calls still has the previous sink, which should close.
        stream.has_work.notify_one();
    }

    /// Gives up the streams that are not among those to `keep`.
    pub(crate) fn close_others(&self, keep: impl Fn(i32) -> bool) {
        for stream in self.streams().iter().filter(|stream| !keep(stream.id)) {
            let mut state = stream.state();
            state.is_closed = true;
            state.capacity = None;
        }
    }

    /// Bids again for all streams, because their owners or settings may have changed.
    pub(crate) fn reconsider(&self) {
        let streams = self.streams();
        for stream in &streams {
            stream.state().standing.doubt();
        }
        if !streams.is_empty() {
            self.signals.wakes.streams.notify_one();
        }
    }

    /// The subscriptions whose streams the session owns.
    pub(crate) fn owned(&self) -> Vec<i32> {
        let is_owned = |stream: &&Arc<Stream>| stream.state().standing.owned_since.is_some();
        self.locked_streams().values().filter(is_owned).map(|stream| stream.id).collect()
    }

    /// Whether the session owns no stream, and leaves one to an engine with a relay of its own.
    pub(crate) fn stands_by(&self) -> bool {
        let is_with_other = |stream: &Arc<Stream>| stream.state().standing.is_with_other_relay;
        self.streams().iter().any(is_with_other) && self.owned().is_empty()
    }

    /// Returns whether the session has gained or lost a stream, and clears that note.
    pub(crate) fn take_new_owners(&self) -> bool {
        self.has_new_owners.swap(false, Ordering::AcqRel)
    }

    pub(super) fn note_new_owners(&self) {
        self.has_new_owners.store(true, Ordering::Release);
        self.signals.wakes.work.notify_one();
    }

    /// Makes rounds until the session ends. The jobs in the lines then still get their calls, or
    /// are stopped, and their ends are written.
    pub(crate) async fn run(self: Arc<Self>) {
        let wakes = &self.signals.wakes;
        loop {
            let is_working = self.status.read(|status| status.phase == Phase::Working);
            if !is_working {
                self.close_others(|_| false);
            }

            let next_at = self.round().await;
            if !is_working && self.streams().is_empty() {
                return self.turn.lock().await.settler.finish().await;
            }

            tokio::select! {
                () = wakes.streams.notified() => self.guess_jobs(),
                () = wakes.stream_ends.notified() => {}
                () = sleep_until(next_at.unwrap_or_else(Instant::now)), if next_at.is_some() => {}
                () = self.status.until(|status| status.phase != Phase::Working), if is_working => {}
            }
        }
    }

    /// Notes that any of the streams may have due jobs.
    fn guess_jobs(&self) {
        let now = Instant::now();
        for stream in self.streams() {
            let mut state = stream.state();
            if state.claim_at.is_none_or(|at| at > now) {
                state.claim_at = Some(now);
                state.is_guess = true;
            }
        }
    }

    /// Makes one round. Returns when the next is due without a wake-up.
    async fn round(&self) -> Option<Instant> {
        let mut turn = self.turn.lock().await;
        let streams = self.streams();
        let keys_stopped = self.write_ends(&mut turn, &streams).await;

        let mut next_at = turn.settler.retry_at();
        let mut note = |at: Option<Instant>| next_at = next_at.into_iter().chain(at).min();
        let mut failure = None;

        for stream in &streams {
            note(self.tend(stream).await.unwrap_or_else(|error| {
                failure = Some(error);
                Some(Instant::now() + ROUND_AGAIN)
            }));
        }
        self.forget_closed();
        self.check_guesses(&mut turn, &streams).await;

        turn.recent.trim();
        for stream in &streams {
            note(self.claim_if_due(&turn, stream, &keys_stopped).await.unwrap_or_else(|error| {
                failure = Some(error);
                Some(Instant::now() + ROUND_AGAIN)
            }));
            note(stream.state().line.ends_due_at(Instant::now()));
        }

        if let Some(error) = failure {
            crate::log_rarely!(
                warn,
                cause = error,
                error = &error as &dyn std::error::Error,
                "a claim failed"
            );
            self.signals.health.failed(Part::Claims, &error);
        }
        // A refused outcome keeps its key stopped, which is no reason to hurry.
        let rests_until = turn.settler.retry_at().map(|_| Instant::now() + SLOTS_AGAIN);
        next_at.map(|at| at.max(rests_until.unwrap_or(at)))
    }

    /// Writes the ends that are due or whose slots are needed, and lets their stopped keys go on.
    /// Returns those keys.
    async fn write_ends(&self, turn: &mut Turn, streams: &[Arc<Stream>]) -> Vec<i64> {
        let now = Instant::now();
        let mut ends = std::mem::take(&mut turn.riders);
        let mut stopped = Vec::new();

        for stream in streams {
            let mut state = stream.state();
            let is_due = |at: Option<Instant>| at.is_some_and(|at| at <= now);
            let needs_slots = is_due(state.claim_at) && !state.is_guess;
            if !(is_due(state.line.ends_due_at(now)) || needs_slots || state.is_closed) {
                continue;
            }

            let mut taken = state.line.take_ends(now);
            let frees_lane = |end: &AttemptResult| {
                !end.end.is_done() || end.terms.lane.is_some_and(|lane| lane.is_listed)
            };
            if taken.ends.iter().any(frees_lane) {
                state.expect_jobs(now);
            }
            ends.append(&mut taken.ends);
            stopped.push((stream, taken.stopped));
        }

        turn.settler.settle_with_deferred(ends).await;
        if turn.settler.retry_at().is_none() {
            for (stream, keys) in &stopped {
                stream.state().line.resume(keys);
            }
        }
        stopped.into_iter().flat_map(|(_, keys)| keys).collect()
    }

    /// Forgets the streams that are closed, released as far as possible, and have no job left.
    fn forget_closed(&self) {
        let is_leaving = self.status.read(|status| status.phase != Phase::Working);
        self.locked_streams().retain(|_, stream| {
            let mut state = stream.state();
            // The end of the session releases its streams too.
            let is_released = is_leaving || state.standing.owned_since.is_none();
            state.standing.is_forgotten = state.is_closed && is_released && state.line.is_empty();
            if state.standing.is_forgotten {
                stream.has_work.notify_one();
            }
            !state.standing.is_forgotten
        });
    }

    /// Finds out with one statement which of the streams that were woken have no due job.
    async fn check_guesses(&self, turn: &mut Turn, streams: &[Arc<Stream>]) {
        let is_guess = |stream: &&Arc<Stream>| {
            let state = stream.state();
            state.is_guess && state.standing.last_token.is_some()
        };
        let guessed = Vec::from_iter(streams.iter().filter(is_guess));
        // Without the poll, only a claim shows that the server has become read-only.
        if guessed.is_empty() || !self.signals.wakes.is_polled() {
            return;
        }

        let ids = Vec::from_iter(guessed.iter().map(|stream| stream.id));
        let idle = turn.idle_check.run(&self.store, &ids).await;
        for stream in guessed {
            let mut state = stream.state();
            if std::mem::take(&mut state.is_guess) {
                let idle_for = idle.get(&stream.id).copied().unwrap_or_default();
                state.claim_at = Instant::now().checked_add(idle_for);
            }
        }
    }

    /// Claims for a stream that has room and may have due jobs. Returns when to try next.
    /// `keys_stopped` have just returned their jobs, which belong in their lanes.
    async fn claim_if_due(
        &self,
        turn: &Turn,
        stream: &Arc<Stream>,
        keys_stopped: &[i64],
    ) -> Result<Option<Instant>, Error> {
        let now = Instant::now();
        stream.state().booking = None;
        let claim_at = stream.state().claim_at;
        if claim_at.is_none_or(|at| at > now) {
            return Ok(claim_at);
        }
        if self.status.read(Status::is_expired) {
            // The heartbeat wakes the streams when it has renewed the lease.
            return Ok(None);
        }

        let intake = match stream.intake_or_book() {
            Ok(intake) => intake,
            Err(wait) => return Ok(now.checked_add(wait)),
        };
        let Some(_admitted) = self.leases.admit_starts() else {
            self.signals.wakes.work.notify_one();
            return Ok(Some(now + RECOVERY_WAIT));
        };
        if self.leases.may_have_lost_claim() {
            return Ok(Some(now + SLOTS_AGAIN));
        }

        let keys_away = {
            let mut state = stream.state();
            state.claim_at = None;
            state.is_guess = false;
            [&state.line.keys_away(), keys_stopped].concat()
        };
        let scope = Scope { subscriptions: &[stream.id], in_lanes: true };
        let request = ClaimRequest {
            is_batched: true,
            may_pipeline: vec![stream.id],
            as_owner: Some(OwnerClaim { last_token: intake.last_token, keys_away: &keys_away }),
            recent: Some(&turn.recent),
            ..ClaimRequest::new(self.session(), scope, intake.slots.count())
        };

        let is_in_limited_queue = intake.slots.has_global_limit();
        let again_in = match claimer::claim(&self.store, self.leases.bounds(), &request).await {
            Ok(claim) => {
                self.receive(intake, claim.jobs).await?;
                claim.again_in
            }
            Err(error) => {
                self.suspect_lost_jobs();
                stream.state().expect_jobs(now + ROUND_AGAIN);
                return Err(error);
            }
        };

        if is_in_limited_queue {
            self.offer_unused_slots();
        }

        let mut state = stream.state();
        if let Some(at) = Instant::now().checked_add(again_in) {
            state.expect_jobs(at);
        }
        Ok(state.claim_at)
    }

    /// Puts the jobs of one lease into their line.
    pub(super) async fn receive(&self, intake: Intake, jobs: Vec<ClaimedJob>) -> Result<(), Error> {
        let Some(first) = jobs.first() else { return Ok(()) };
        if intake.stream.state().caller.supervisor.needs_row_per_job() {
            self.store.split_claimed(&jobs).await.inspect_err(|_| self.suspect_lost_jobs())?;
        }

        let unsettled = self.leases.receive(first.lease.token, jobs.len());
        intake.fill(jobs, &unsettled);
        Ok(())
    }

    /// Has the worker return the jobs that may have been leased without reaching a line.
    pub(super) fn suspect_lost_jobs(&self) {
        self.leases.suspect_lost_claim();
        self.signals.wakes.work.notify_one();
    }

    /// Wakes the worker if it waits for the slots that an intake has not used.
    pub(super) fn offer_unused_slots(&self) {
        self.signals.wakes.slots.notify_one();
    }

    pub(super) fn session(&self) -> Uuid {
        self.leases.session()
    }

    pub(super) fn streams(&self) -> Vec<Arc<Stream>> {
        self.locked_streams().values().cloned().collect()
    }

    fn locked_streams(&self) -> MutexGuard<'_, BTreeMap<i32, Arc<Stream>>> {
        // A panic cannot leave the map inconsistent.
        self.streams.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Owner {
    /// Ends the calls if the engine's runtime is dropped, which a stream's thread would outlive.
    fn drop(&mut self) {
        for stream in self.streams() {
            stream.state().standing.is_forgotten = true;
            stream.has_work.notify_one();
        }
    }
}
