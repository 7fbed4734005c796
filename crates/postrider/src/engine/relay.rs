//! The relay: the loop that claims owed events and turns them into jobs.
//!
//! Work is found by scanning owed rows, never by a cursor. The bounds in [`watermark`] only save
//! time: the whole table is still read periodically, and the relay sleeps only after a full scan
//! that found nothing. [`sleep`] decides how it is woken, and [`pace`] how soon.
//!
//! A failed pass is retried after 2 s, doubling up to 60 s. The retry goes event by event, so that
//! one bad event blocks no others ([`recovery`]).

#[cfg(feature = "webhook")]
pub(super) mod endpoints;
mod pace;
mod recovery;
mod single;
mod sleep;
mod wake_lock;
mod watermark;

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use uuid::Uuid;

use self::pace::Pace;
use self::recovery::{Cause, RetrySearch};
use self::sleep::{Arrivals, Woken};
use self::wake_lock::WakeLock;
use self::watermark::{Claim, Watermark};
use super::claim::Handover;
use super::consume::{LocalOwner, Owner};
use super::lease::neighbours;
use super::signals::{Part, Signals};
use crate::jitter::jittered;
use crate::store::{Fanned, OwedScan, Store};
use crate::{Database, Error, EventType};

/// The interval for a helper that was not asked for help. The leader finds the events anyway, and
/// a helper's scans cost the writers just as much.
const PACE_HELPER: Duration = Duration::from_millis(200);
/// The most notifications that the relay answers without a scan, which also moves the watermark.
const UNSCANNED_MAX: u32 = 100;
/// The minimum interval between requests for help from other relays.
const HELP_EVERY: Duration = Duration::from_millis(50);
/// How long the relay fans out continuously before it attends to failed events.
const SCAN_MAX: Duration = Duration::from_secs(1);
/// A subscription is *special* if it filters, coalesces or has lanes. After an event for one, or
/// for a batched one, the relay expects more of them for this many passes.
const SPECIAL_FOR: u32 = 20;
/// How long the first owed event must stay before a relay that stands by fans it out.
const STUCK_AFTER: Duration = Duration::from_millis(500);
/// The bounds of the backoff after a failed pass.
const BACKOFF_MIN: Duration = Duration::from_secs(2);
const BACKOFF_MAX: Duration = Duration::from_secs(60);

/// The relay's settings.
#[derive(Debug, Clone)]
pub(crate) struct RelayConfig {
    /// The maximum number of events per fan-out transaction.
    pub(crate) events_max: i32,
    /// Replaces `events_max` while events go to a batched subscription, so that its batches fill.
    pub(crate) events_max_if_batched: i32,
    /// The poll interval. A sleeping relay scans this often while its watermark has to catch up.
    pub(crate) sweep: Duration,
    /// Whether `LISTEN` and session locks are available; otherwise the relay only polls.
    pub(crate) uses_sessions: bool,
    /// How often the fan-out of one event is tried before it is poisoned.
    pub(crate) attempts_max: i32,
    /// The delay after an event's first failed attempt, doubled for each further attempt.
    pub(crate) retry_wait: Duration,
}

/// One relay loop.
pub(crate) struct Relay {
    store: Store,
    config: RelayConfig,
    signals: Arc<Signals>,
    handover: Arc<Handover>,
    local_owner: LocalOwner,
    wake_lock: WakeLock,
    watermark: Watermark,
    /// The number of events still to fan out singly, because one of them may have crashed a relay.
    suspects: i32,
    /// Whether the last request for the wake lock failed and no event has arrived since.
    wake_lock_refused: bool,
    /// The error of the current outage; cleared when an event succeeds.
    outage: Option<Cause>,
    /// Events whose attempt has yet to be refunded, for example because the database is down.
    refunds: Vec<i64>,
    retry_search: RetrySearch,
    pace: Pace,
    /// Successful fan-outs since the last failed pass or round of retries. While some events
    /// succeed, a failure is blamed on its event.
    succeeded: usize,
    last_help: Instant,
    last_announcement: Instant,
    /// For how many more passes the relay expects events for a special subscription.
    special_for: u32,
    /// For how many more passes the relay expects events for a batched subscription.
    batched_for: u32,
    arrivals: Arrivals,
    /// The number of notifications answered since the last scan.
    unscanned: u32,
    /// While the relay stands by: the first owed event at its last look, and since when that is so.
    first_owed: Option<(i64, Instant)>,
}

impl Relay {
    pub(crate) fn new(
        store: Store,
        config: RelayConfig,
        signals: Arc<Signals>,
        handover: Arc<Handover>,
        local_owner: LocalOwner,
        database: Database,
    ) -> Self {
        let wake_lock = WakeLock::new(database, store.clone(), Arc::clone(&signals));
        Self {
            store,
            config,
            signals,
            handover,
            local_owner,
            wake_lock,
            watermark: Watermark::default(),
            suspects: 0,
            wake_lock_refused: false,
            outage: None,
            refunds: Vec::new(),
            retry_search: RetrySearch::new(),
            pace: Pace::default(),
            succeeded: 0,
            last_help: Instant::now(),
            last_announcement: Instant::now(),
            special_for: 0,
            batched_for: 0,
            arrivals: Arrivals::default(),
            unscanned: 0,
            first_owed: None,
        }
    }

    /// Runs until `stop` turns true; a transaction under way is finished first. `lease` is how long
    /// sessions live.
    pub(crate) async fn run(
        mut self,
        session: Uuid,
        lease: Duration,
        mut stop: watch::Receiver<bool>,
    ) {
        if self.others_may_have_died(session, lease).await.unwrap_or(true) {
            self.suspects = self.config.events_max;
        }

        let mut backoff = BACKOFF_MIN;
        let mut woken = Woken::ForScan;
        while !*stop.borrow() {
            let worked = match std::mem::replace(&mut woken, Woken::ForScan) {
                Woken::ForScan => self.scan(&stop).await,
                Woken::ByEvent => self.answer_notification().await,
            };

            match worked {
                Ok(has_more) => {
                    backoff = BACKOFF_MIN;
                    self.signals.health.set_ok(Part::Relay);

                    if !has_more {
                        tokio::select! {
                            cause = self.idle() => woken = cause,
                            _ = stop.wait_for(|stop| *stop) => {}
                        }
                    }
                }
                Err(error) => {
                    let wait = jittered(backoff);
                    self.reset_after(&error, wait).await;

                    tokio::select! {
                        () = tokio::time::sleep(wait) => {}
                        () = self.signals.wakes.listening_again() => {}
                        _ = stop.wait_for(|stop| *stop) => {}
                    }

                    backoff = (backoff * 2).min(BACKOFF_MAX);
                    self.suspects = self.suspects.max(self.events_max());
                }
            }
        }
    }

    /// Reports a failed pass, releases the wake lock, and forgets what the failure may have made
    /// untrue. `wait` is the time until the next try.
    async fn reset_after(&mut self, error: &Error, wait: Duration) {
        crate::log_rarely!(
            warn,
            cause = error,
            error = error as &dyn std::error::Error,
            wait_ms = wait.as_millis(),
            "a relay pass failed"
        );
        self.signals.health.failed(Part::Relay, error);

        if error.is_server_outage() {
            // After a failover, the locks may be on the old primary.
            self.wake_lock.give_up();
        }
        self.wake_lock.release().await;
        self.watermark.forget();
        self.succeeded = 0;
    }

    /// Whether another relay may have crashed recently, possibly because of an owed event.
    async fn others_may_have_died(&self, session: Uuid, lease: Duration) -> Result<bool, Error> {
        let (died, neighbours) = self.store.other_relays(session, lease).await?;
        Ok(died || neighbours::may_have_died(&neighbours))
    }

    /// Fans out what a writer has announced, and keeps the wake lock unless more is coming. Returns
    /// whether a scan must follow.
    async fn answer_notification(&mut self) -> Result<bool, Error> {
        self.watermark.force_full_scan();
        let claim = self.watermark.claim(1);
        let single = if claim.is_late { None } else { self.fan_out_single(claim.above).await? };
        let has_more = match single {
            Some(has_more) => has_more,
            None => self.pass().await? > 0 && self.store.is_owed(claim.above).await?,
        };

        if !has_more {
            self.watermark.reset_position();
        }

        // Releasing the lock only now avoids delaying the event that woke the relay.
        if has_more || self.arrivals.are_dense() {
            self.wake_lock.release().await;
        }

        self.unscanned += 1;
        Ok(has_more || self.watermark.has_exceptions() || self.unscanned >= UNSCANNED_MAX)
    }

    /// Fans out owed events for a limited time, then retries due failures, so that sustained load
    /// starves neither retries nor shutdown. Returns whether more events are owed.
    async fn scan(&mut self, stop: &watch::Receiver<bool>) -> Result<bool, Error> {
        self.unscanned = 0;
        self.signals.idle_watermark.send_replace(None);
        self.flush_refunds().await?;
        while self.suspects > 0 && !*stop.borrow() {
            self.try_suspects(stop).await?;
        }

        let until = Instant::now() + SCAN_MAX;
        let mut more = self.may_be_owed().await?;
        while more && Instant::now() < until && !*stop.borrow() {
            self.lead_if_nobody_does().await;
            self.keep_pace().await;
            more = !self.leaves_events_to_owner().await? && self.pass().await? > 0;
            if more {
                self.wake_lock.release().await;
            }
        }

        self.retry_if_due(stop).await?;
        Ok(more)
    }

    /// Tries for leadership in a backlog. Otherwise an engine that stands by would get it, and take
    /// the streams over in the middle of that backlog.
    async fn lead_if_nobody_does(&mut self) {
        if !self.signals.wakes.has_leader() {
            self.wake_lock.try_lead().await;
        }
    }

    /// Whether the engine that owns this one's streams is fanning out. A second relay would only
    /// slow it down, because the two would wait for each other's keys.
    async fn leaves_events_to_owner(&mut self) -> Result<bool, Error> {
        if self.signals.wakes.is_leader() || !self.owner().is_some_and(|owner| owner.stands_by()) {
            return Ok(false);
        }
        let Some(seq) = self.store.first_owed(self.watermark.claim(1).above).await? else {
            return Ok(false);
        };

        let since = self.first_owed.filter(|(first, _)| *first == seq).map(|(_, since)| since);
        self.first_owed = Some((seq, since.unwrap_or_else(Instant::now)));
        Ok(since.is_none_or(|since| since.elapsed() < STUCK_AFTER))
    }

    fn owner(&self) -> Option<Arc<Owner>> {
        self.local_owner.borrow().upgrade()
    }

    /// Lets events accumulate after a pass that was not full.
    async fn keep_pace(&mut self) {
        let Some(until) = self.pace.take_rest() else { return };
        tokio::time::sleep_until(until).await;
        if self.signals.wakes.is_listening() && !self.wake_lock.try_lead().await {
            let _ = tokio::time::timeout(PACE_HELPER, self.signals.wakes.relay.notified()).await;
        }
    }

    /// Makes a full scan without a fan-out. Returns whether a pass is needed, and otherwise moves
    /// the watermark as a pass would.
    async fn may_be_owed(&mut self) -> Result<bool, Error> {
        self.watermark.begin(&self.store).await?;
        if self.watermark.leaves_some() {
            return Ok(true);
        }
        if self.store.is_owed(self.watermark.claim(1).above).await? {
            return Ok(true);
        }

        self.pace.take_rest();
        self.watermark.advance(&self.store, self.handover.session(), self.special_for > 0).await?;
        Ok(self.watermark.leaves_some())
    }

    /// Runs one fan-out. Returns the number of events that were fanned out or deferred.
    async fn pass(&mut self) -> Result<i64, Error> {
        self.watermark.begin(&self.store).await?;
        if self.special_for > 0 && self.watermark.must_search() {
            // Search once now; otherwise every ordered claim would repeat the search.
            self.watermark.search(&self.store).await?;
            return Ok(1);
        }

        let claim = self.watermark.claim(self.events_max());
        let started = Instant::now();
        let mut fanned = self.fan_out_and_signal(claim).await?;
        while !fanned.undeclared.is_empty() {
            self.declare_unknown(std::mem::take(&mut fanned.undeclared)).await?;
            fanned = self.fan_out_and_signal(claim).await?;
        }
        self.update_expectations(&fanned);
        self.watermark.passed(claim, &fanned, started.elapsed());

        let session = self.handover.session();
        self.watermark.advance(&self.store, session, self.special_for > 0).await?;
        self.conclude_pass(&fanned, started).await?;

        // Events may still lie below the scan position, so run a full scan now.
        let found = fanned.events + fanned.deferred;
        if found == 0 && self.watermark.leaves_some() {
            self.watermark.reset_position();
            if self.may_be_owed().await? {
                return Box::pin(self.pass()).await;
            }
        }
        Ok(found)
    }

    /// Notes for how many more passes special and batched subscriptions are expected.
    fn update_expectations(&mut self, fanned: &Fanned) {
        if fanned.events == 0 {
            return;
        }

        let next = |has_met, left: u32| if has_met { SPECIAL_FOR } else { left.saturating_sub(1) };
        self.special_for = next(fanned.has_special, self.special_for);
        self.batched_for = next(fanned.has_batched, self.batched_for);
    }

    /// Paces the next pass and logs this one. After a full pass, wakes the helpers.
    async fn conclude_pass(&mut self, fanned: &Fanned, started: Instant) -> Result<(), Error> {
        let is_full = fanned.events >= i64::from(self.config.events_max);
        self.pace.note_pass(started, fanned.events + fanned.deferred, is_full);
        self.pace.note_fanned_jobs(fanned.jobs);

        if fanned.events > 0 {
            self.succeeded += 1;
            self.wake_lock_refused = false;
            tracing::debug!(events = fanned.events, jobs = fanned.jobs, "fanned out");
            if is_full {
                self.ask_for_help().await?;
            }
        }

        if fanned.filter_failed {
            crate::log_rarely!(
                warn,
                cause = "filter",
                "the filter of a subscription failed; see `postrider subscriptions list`"
            );
        }
        Ok(())
    }

    /// Fans out the events of a claim, and wakes those that wait for their jobs.
    async fn fan_out_and_signal(&mut self, claim: Claim) -> Result<Fanned, Error> {
        self.signals.wakes.await_echo();
        let result = self.fan_out(claim).await;

        match &result {
            Ok(fanned) if fanned.has_started_all => {
                // Its notification says so, and is no echo to pass over.
                self.signals.wakes.fanned_nothing();
                self.signals.wakes.fanned_and_started();
                self.signals.counters.fanned_out(fanned.events);
            }
            Ok(fanned) if fanned.events > 0 => {
                self.signals.wakes.fanned_here(fanned.has_webhooks);
                self.signals.counters.fanned_out(fanned.events);
            }
            _ => self.signals.wakes.fanned_nothing(),
        }
        result
    }

    /// Fans out the events of a claim. The streams of this engine get their jobs at once if they
    /// can.
    async fn fan_out(&mut self, claim: Claim) -> Result<Fanned, Error> {
        let checkpoint = &self.watermark.numbers();
        let scan = OwedScan { above: claim.above, events_max: claim.most, checkpoint };

        // A stream makes events special, so others do not pay for the offer.
        let may_have_stream = self.special_for > 0 || self.succeeded == 0;
        match self.owner().filter(|_| may_have_stream).and_then(Owner::offer) {
            Some(round) => round.fan_out(scan).await,
            None => self.store.fan_out_owed(scan).await,
        }
    }

    /// The most events that the next pass takes.
    fn events_max(&self) -> i32 {
        if self.batched_for > 1 {
            self.config.events_max_if_batched
        } else {
            self.config.events_max
        }
    }

    /// Declares types on first sight, before their events are claimed.
    async fn declare_unknown(&self, unknown: Vec<String>) -> Result<(), Error> {
        let types: Vec<EventType> =
            unknown.into_iter().map(EventType::new).collect::<Result<_, _>>()?;
        tracing::info!(count = types.len(), "auto-declared new event types");
        self.store.declare_missing(types).await
    }

    /// Wakes the helpers, so that they take a share of a backlog.
    async fn ask_for_help(&mut self) -> Result<(), Error> {
        if self.last_help.elapsed() < HELP_EVERY || !self.config.uses_sessions {
            return Ok(());
        }
        self.last_help = Instant::now();
        self.store.notify("help").await
    }
}
