//! Wakes a database that this process owns when it has work, and lets it sleep again.
//!
//! An engine *retires* when it has been idle for long. While other databases wait for connections,
//! it also retires as soon as it is idle or has had its turn. A retired engine claims nothing, and
//! its running jobs finish undisturbed, on fewer connections.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::FutureExt as _;
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::budget::{Budget, Reservation};
use super::service::Service;
use crate::Error;
use crate::engine::lifecycle::{self, EngineParts, Handle};
use crate::engine::signals::{Part, Signals};
use crate::jitter::jittered;
use crate::model::fleet::DatabaseState;
use crate::store::fleet::Visit;

/// The connections that an engine has outside its pool: one for notifications and locks.
const DEDICATED: usize = 1;
/// The pooled connections that a retired engine gives up: those of relay, claims and maintenance.
const GIVEN_UP: usize = 3;
/// The least time between a visit and the next one that a hint causes. Every insert into the
/// application's own tables gives a hint too, so a busy database would be visited without pause.
const HINTS_APART: Duration = Duration::from_secs(1);
/// How long an engine must be idle before it gives its connections to another database.
const IDLE_MIN: Duration = Duration::from_millis(100);

/// The engines of one owned database: at most one that is awake, and any number of retired ones.
pub(super) struct DatabaseEngines<'a> {
    service: &'a Arc<Service>,
    budget: &'a Budget,
    parts: &'a EngineParts,
    /// The tasks that wait for retired engines to finish their jobs.
    retired: &'a mut JoinSet<()>,
    /// The request for the connections of the next engine, while the database waits for them.
    request: Option<Reservation>,
    awake: Option<AwakeEngine>,
    /// The signals of the retired engines, which show whether those can settle their jobs.
    retired_signals: Vec<Weak<Signals>>,
    /// The part that failed in the last engine. It is reported until a new engine works, or the
    /// database has no work left.
    last_trouble: Option<Part>,
}

struct AwakeEngine {
    engine: Handle,
    reservation: Reservation,
    started_at: Instant,
    /// When the engine was last seen to work, or to have work.
    busy_at: Instant,
    /// The counters of the engine's fan-outs and settles.
    activity: [watch::Receiver<u64>; 2],
}

impl AwakeEngine {
    /// Whether the engine has seen a fan-out or settled a job since the last call.
    fn has_worked(&mut self) -> bool {
        let changes = self.activity.each_mut().map(|seen| seen.borrow_and_update().has_changed());
        let has_worked = changes.contains(&true);
        if has_worked {
            self.busy_at = Instant::now();
        }
        has_worked
    }
}

impl<'a> DatabaseEngines<'a> {
    pub(super) fn new(
        service: &'a Arc<Service>,
        budget: &'a Budget,
        parts: &'a EngineParts,
        retired: &'a mut JoinSet<()>,
    ) -> Self {
        Self {
            service,
            budget,
            parts,
            retired,
            request: None,
            awake: None,
            retired_signals: Vec::new(),
            last_trouble: None,
        }
    }

    /// Whether the budget has granted connections to an engine of this database.
    pub(super) fn has_connections(&self) -> bool {
        let is_granted = self.request.as_ref().is_some_and(Reservation::is_granted);
        is_granted || self.awake.is_some() || !self.retired.is_empty()
    }

    /// Returns the database's state, and why its engine fails, if it does.
    pub(super) fn state(&self) -> (DatabaseState, Option<String>) {
        let mut retired = self.retired_signals.iter().filter_map(Weak::upgrade);
        let cannot_settle =
            retired.any(|signals| signals.health.snapshot().is_in_trouble(Part::Settles));
        if let Some(part) = self.last_trouble.or(cannot_settle.then_some(Part::Settles)) {
            // The engine's error may quote a payload, so the report only points to the log.
            let process = &self.parts.config.name;
            let problem = format!("its engine fails at {part}; see the log of {process}");
            return (DatabaseState::Failing, Some(problem));
        }

        if self.request.is_some() {
            (DatabaseState::Waiting, None)
        } else if self.has_connections() {
            (DatabaseState::Awake, None)
        } else {
            (DatabaseState::Asleep, None)
        }
    }

    /// Starts or retires an engine, by what a visit has found.
    pub(super) async fn act_on(&mut self, visit: &Visit) -> Result<(), Error> {
        let has_work = visit.work_in.is_zero();
        self.last_trouble = match &self.awake {
            Some(AwakeEngine { engine, .. }) => {
                // An engine whose listener fails still finds its work, by polling.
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

        self.try_to_wake(visit).await
    }

    /// Starts an engine if the budget grants its connections, and otherwise stays in line for them.
    async fn try_to_wake(&mut self, visit: &Visit) -> Result<(), Error> {
        let mut reservation = self.request.take().unwrap_or_else(|| self.budget.request());
        if !reservation.try_take(self.service.pool_size + DEDICATED) {
            self.request = Some(reservation);
            return Ok(());
        }

        tracing::debug!(condition = visit.condition.as_deref(), "waking a database");

        // `pool_size` counts the heartbeat's connection, which is reserved beyond the pool's limit.
        self.parts.store.resize(self.service.pool_size - 1);
        let engine = Box::pin(lifecycle::start(self.parts.clone())).await?;

        let activity = [engine.signals.wakes.on_fanned(), engine.signals.wakes.on_settled()];
        let now = Instant::now();
        self.awake =
            Some(AwakeEngine { engine, reservation, started_at: now, busy_at: now, activity });
        Ok(())
    }

    fn must_retire(&mut self, visit: &Visit) -> bool {
        let Some(awake) = &mut self.awake else { return false };
        if let Some(task) = awake.engine.ended_task() {
            tracing::error!(task, "an engine task exited unexpectedly; please report it");
            return true;
        }

        let has_work = visit.work_in.is_zero();
        if awake.has_worked() || has_work {
            awake.busy_at = Instant::now();
        }

        let Service { fleet, timing, .. } = &**self.service;
        if !self.budget.is_short() {
            return awake.busy_at.elapsed() >= fleet.sleep_after.max(IDLE_MIN);
        }

        let turn = if visit.needs_rescue {
            // An engine may expire a dead session only after it has been connected for a whole
            // lease, so a shorter turn would never rescue that session's jobs.
            timing.lease
        } else if has_work {
            timing.turn
        } else {
            timing.beat / 2
        };
        awake.busy_at.elapsed() >= IDLE_MIN || awake.started_at.elapsed() >= turn
    }

    /// Leaves the connections to the databases that wait for them, after a visit or a start failed.
    pub(super) async fn give_way(&mut self) {
        self.request = None;
        if self.budget.is_short() {
            self.retire().await;
        }
    }

    /// Retires the engine that is awake, if any. A task in `retired` waits for its running jobs.
    pub(super) async fn retire(&mut self) {
        let Some(AwakeEngine { mut engine, mut reservation, .. }) = self.awake.take() else {
            return;
        };
        engine.retire().await;
        self.retired_signals.retain(|signals| signals.strong_count() > 0);
        self.retired_signals.push(Arc::downgrade(&engine.signals));

        // One of the kept connections is the heartbeat's, which is beyond the pool's limit.
        let kept = self.service.pool_size - GIVEN_UP;
        reservation.retire(self.parts.store.resize(kept - 1) + 1);

        let service = Arc::clone(self.service);
        let store = self.parts.store.clone();
        self.retired.spawn(async move {
            engine.finish(service.stopping()).await;
            store.close_idle();
            drop(reservation);
        });
    }

    /// Waits until the next visit is due. `work_in` is the time until the database has work, as the
    /// last visit found it.
    pub(super) async fn until_visit(&mut self, work_in: Duration, hints: &Notify) {
        let Service { timing, pool_size, .. } = &**self.service;
        let every = if self.has_connections() { timing.beat } else { timing.visit };
        let is_awake = self.awake.is_some();

        let closing_connections = async {
            while self.retired.join_next().await.is_some() {}
            if !is_awake {
                self.parts.store.close_idle();
            }
            std::future::pending::<()>().await;
        };

        let reason_to_visit_early = async {
            match (&mut self.awake, &mut self.request) {
                // The engine may have to retire, once it is idle while the budget is short.
                (Some(awake), _) => loop {
                    self.budget.until_short().await;
                    sleep(IDLE_MIN).await;
                    if !awake.has_worked() {
                        break;
                    }
                },
                // An engine can start, once its connections are granted.
                (None, Some(request)) => request.take(pool_size + DEDICATED).await,
                // A sleeping database may have to wake, once its work is due or rows are inserted.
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
            () = closing_connections => {}
            () = reason_to_visit_early => {}
            () = sleep(jittered(every)) => {}
        }

        // Discards a pending hint, because the coming visit finds the rows that caused it.
        hints.notified().now_or_never();
    }
}
