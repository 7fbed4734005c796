//! Wakes a held database when it has work, and lets it sleep again.
//!
//! An engine retires when it has been idle for long, or when others wait for its connections and it
//! is idle or has had its turn. Its running jobs finish undisturbed, on fewer connections.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::FutureExt as _;
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::budget::{Budget, Reservation};
use super::service::Service;
use crate::Error;
use crate::engine::lifecycle::{self, Handle, Parts};
use crate::engine::signals::{Part, Signals};
use crate::jitter::jittered;
use crate::model::fleet::DatabaseState;
use crate::store::fleet::Visit;

/// The connections that an engine has outside its pool: for notifications and locks.
const DEDICATED: usize = 2;
/// The pooled connections that a retired engine gives up: of relay, claims and maintenance.
const GIVEN_UP: usize = 3;
/// The least time between visits on a hint. The application's own inserts give hints too.
const HINTS_APART: Duration = Duration::from_secs(1);
/// How long an engine must be idle before it makes room for another.
const QUIET: Duration = Duration::from_millis(100);

/// The engines of one held database.
pub(super) struct Engines<'a> {
    service: &'a Arc<Service>,
    budget: &'a Budget,
    parts: &'a Parts,
    /// The tasks that wait for retired engines.
    retired: &'a mut JoinSet<()>,
    request: Option<Reservation>,
    awake: Option<Awake>,
    /// The signals of the retired engines.
    finishing: Vec<Weak<Signals>>,
    /// The part that failed in the last engine. A new engine has yet to show that it works.
    last_trouble: Option<Part>,
}

struct Awake {
    engine: Handle,
    reservation: Reservation,
    since: Instant,
    busy_at: Instant,
    /// Its fan-outs and settles.
    activity: [watch::Receiver<u64>; 2],
}

impl Awake {
    /// Whether it has done something since the last call.
    fn has_worked(&mut self) -> bool {
        let changes = self.activity.each_mut().map(|seen| seen.borrow_and_update().has_changed());
        if changes.contains(&true) {
            self.busy_at = Instant::now();
        }
        changes.contains(&true)
    }
}

impl<'a> Engines<'a> {
    pub(super) fn new(
        service: &'a Arc<Service>,
        budget: &'a Budget,
        parts: &'a Parts,
        retired: &'a mut JoinSet<()>,
    ) -> Self {
        Self {
            service,
            budget,
            parts,
            retired,
            request: Default::default(),
            awake: Default::default(),
            finishing: Default::default(),
            last_trouble: Default::default(),
        }
    }

    /// Whether the database has connections of its own.
    pub(super) fn has_connections(&self) -> bool {
        let is_granted = self.request.as_ref().is_some_and(Reservation::is_granted);
        is_granted || self.awake.is_some() || !self.retired.is_empty()
    }

    /// Returns the database's state, and why its engine fails.
    pub(super) fn state(&self) -> (DatabaseState, Option<String>) {
        let mut finishing = self.finishing.iter().filter_map(Weak::upgrade);
        let cannot_settle = finishing.any(|of| of.health.snapshot().is_in_trouble(Part::Settles));
        if let Some(part) = self.last_trouble.or(cannot_settle.then_some(Part::Settles)) {
            // The error may quote a payload, so it stays in the log.
            let process = &self.parts.config.name;
            let problem = format!("its engine fails at {part}; see the log of {process}");
            return (DatabaseState::Failing, Some(problem));
        }
        match (&self.request, self.has_connections()) {
            (Some(_), _) => (DatabaseState::Waiting, None),
            (None, true) => (DatabaseState::Awake, None),
            (None, false) => (DatabaseState::Asleep, None),
        }
    }

    /// Starts or retires an engine, by what a visit has found.
    pub(super) async fn follow(&mut self, visit: &Visit) -> Result<(), Error> {
        let has_work = visit.work_in.is_zero();
        self.last_trouble = match &self.awake {
            Some(Awake { engine, .. }) => {
                let mut parts = engine.health().troubles.into_iter().map(|trouble| trouble.part);
                parts.find(|part| *part != Part::Listener)
            }
            None => self.last_trouble.filter(|_| has_work),
        };
        if self.must_retire(visit) {
            self.retire().await;
        }
        if self.awake.is_some() || !has_work {
            self.request = None;
            return Ok(());
        }
        let mut reservation = self.request.take().unwrap_or_else(|| self.budget.request());
        if !reservation.try_take(self.service.pool_size + DEDICATED) {
            self.request = Some(reservation);
            return Ok(());
        }
        self.parts.store.resize(self.service.pool_size - 1);
        let engine = Box::pin(lifecycle::start(self.parts.clone())).await?;
        let activity = [engine.signals.wakes.on_fanned(), engine.signals.wakes.on_settled()];
        let since = Instant::now();
        self.awake = Some(Awake { engine, reservation, since, busy_at: since, activity });
        Ok(())
    }

    fn must_retire(&mut self, visit: &Visit) -> bool {
        let Some(awake) = &mut self.awake else { return false };
        if let Some(task) = awake.engine.ended_task() {
            tracing::error!(task, "an engine task exited unexpectedly; please report it");
            return true;
        }
        let Service { fleet, timing, .. } = &**self.service;
        if awake.has_worked() || visit.work_in.is_zero() {
            awake.busy_at = Instant::now();
        }
        let turn = match (visit.needs_rescue, visit.work_in.is_zero()) {
            // Only an engine that has run for a whole lease may expire a session.
            (true, _) => timing.lease,
            (false, true) => timing.turn,
            (false, false) => timing.beat / 2,
        };
        match self.budget.is_short() {
            true => awake.busy_at.elapsed() >= QUIET || awake.since.elapsed() >= turn,
            false => awake.busy_at.elapsed() >= fleet.sleep_after.max(QUIET),
        }
    }

    /// Makes room for other databases, because this one does not respond.
    pub(super) async fn give_way(&mut self) {
        self.request = None;
        if self.budget.is_short() {
            self.retire().await;
        }
    }

    pub(super) async fn retire(&mut self) {
        let Some(Awake { mut engine, mut reservation, .. }) = self.awake.take() else { return };
        let service = Arc::clone(self.service);
        let kept = self.service.pool_size - GIVEN_UP;
        engine.retire().await;
        self.finishing.retain(|signals| signals.strong_count() > 0);
        self.finishing.push(Arc::downgrade(&engine.signals));
        // The heartbeat's connection is outside the shared pool.
        reservation.retire(self.parts.store.resize(kept - 1) + 1);
        let store = self.parts.store.clone();
        self.retired.spawn(async move {
            engine.finish(service.stopping()).await;
            store.close_idle();
            drop(reservation);
        });
    }

    /// Waits until it is time for the next visit. `work_in` is from the last one.
    pub(super) async fn until_visit(&mut self, work_in: Duration, hints: &Notify) {
        let Service { timing, pool_size, .. } = &**self.service;
        let every = if self.has_connections() { timing.beat } else { timing.visit };
        let is_awake = self.awake.is_some();
        let tidying = async {
            while self.retired.join_next().await.is_some() {}
            if !is_awake {
                self.parts.store.close_idle();
            }
            std::future::pending::<()>().await;
        };
        let news = async {
            match (&mut self.awake, &mut self.request) {
                (Some(awake), _) => loop {
                    self.budget.until_short().await;
                    sleep(QUIET).await;
                    if !awake.has_worked() {
                        break;
                    }
                },
                (None, Some(request)) => request.take(pool_size + DEDICATED).await,
                (None, None) => {
                    let hint = async {
                        sleep(HINTS_APART).await;
                        hints.notified().await;
                    };
                    let _ = tokio::time::timeout(work_in, hint).await;
                }
            }
        };
        tokio::select! {
            biased;
            () = tidying => {}
            () = news => {}
            () = sleep(jittered(every)) => {}
        }
        // The visit finds all that was hinted at so far.
        hints.notified().now_or_never();
    }
}
