//! Takes the lease on one database, and holds it by visits.
//!
//! The lease is a session that registers the process's subscriptions and never has jobs. So to
//! retention, alerts and the doctor, a sleeping database has a running engine. A holder keeps the
//! lease until another process takes it, so a database is not left unserved in between.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{OptionFuture, join};
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};
use tracing::Instrument as _;
use uuid::Uuid;

use super::assignment::Role;
use super::engines::Engines;
use super::server::{ANSWER_WITHIN, Server};
use super::service::{Reporting, Service, describe};
use super::upkeep::Upkeep;
use crate::engine::lease::neighbours::Presence;
use crate::engine::lifecycle::Parts;
use crate::jitter::jittered;
use crate::model::duration::pause_after;
use crate::model::fleet::{DatabaseState, Load};
use crate::store::Store;
use crate::store::fleet::Visit;
use crate::{Error, FleetDatabase};

/// How long one database may keep the others of its server from being taken.
const TAKE_WITHIN: Duration = Duration::from_secs(5);

/// The task of one listed database.
pub(super) struct Keeper {
    pub(super) service: Arc<Service>,
    pub(super) server: Arc<Server>,
    pub(super) listed: FleetDatabase,
    pub(super) reporting: Reporting,
}

/// The hold on a database.
struct Lease {
    session: Uuid,
    parts: Parts,
    hints: Arc<Notify>,
    _presence: Presence,
}

impl Keeper {
    /// Runs until the sender of `is_listed` is dropped, and the running jobs have ended.
    pub(super) async fn run(self, mut is_listed: watch::Receiver<()>) {
        let span = tracing::warn_span!("fleet", database = self.listed.name());
        let mut retired = JoinSet::new();
        let keeping = async {
            loop {
                let lease = tokio::select! {
                    biased;
                    _ = is_listed.changed() => break,
                    lease = self.until_taken() => lease,
                };
                self.hold(&lease, &mut retired, &mut is_listed).boxed().await;
                // Two processes may disagree for a moment about who is the owner.
                let _ = timeout(self.service.timing.beat, is_listed.changed()).await;
            }
        };
        keeping.instrument(span).await;
        while retired.join_next().await.is_some() {}
    }

    fn role(&self) -> Role {
        self.service.assignment.borrow().role(self.listed.name())
    }

    async fn until_owner(&self, is_owner: bool) {
        let mut changes = self.service.assignment.subscribe();
        while (self.role() == Role::Owner) != is_owner {
            let _ = changes.changed().await;
        }
    }

    async fn until_taken(&self) -> Box<Lease> {
        let retry = || jittered(self.service.timing.retry);
        loop {
            let before = self.role();
            let _ = timeout(retry(), self.until_owner(true)).await;
            // A standby acts only on what lasts.
            let taken = match (before, self.role()) {
                (_, Role::Owner) | (Role::Standby, Role::Standby) => self.take().boxed().await,
                _ => Ok(None),
            };
            match taken {
                Ok(Some(lease)) => return lease,
                Ok(None) => self.reporting.clear(),
                Err(error) => {
                    self.report((DatabaseState::Failing, Some(describe(&error))), None);
                    let _ = timeout(retry(), self.until_owner(false)).await;
                }
            }
        }
    }

    /// Returns `None` if another process has the lease, and is to keep it.
    async fn take(&self) -> Result<Option<Box<Lease>>, Error> {
        let store = Store::new(self.listed.database(), &self.service.main.store.schema)?;
        let asking = async { store.unnamed_statements().is_held(&self.service.id).await };
        let is_held = match self.briefly(asking).await {
            Err(error) if error.is_transient() => return Err(error),
            // A missing schema is installed or explained below.
            is_held => is_held.unwrap_or(false),
        };
        let permit = self.server.taking.acquire().await;
        if self.role() == Role::None || is_held && self.role() == Role::Standby {
            return Ok(None);
        }
        let mut opening = std::pin::pin!(self.open());
        if let Ok(opened) = timeout(TAKE_WITHIN, &mut opening).await {
            return opened;
        }
        // It waits for a lock, or for a long migration.
        drop(permit);
        opening.await
    }

    async fn open(&self) -> Result<Option<Box<Lease>>, Error> {
        let service = &*self.service;
        let database = self.listed.database();
        let mut parts = (service.prepare)(database.clone()).await?;
        parts.config.process_limits.clone_from(&service.main.config.process_limits);
        parts.config.isolation.clone_from(&service.main.config.isolation);
        parts.counters = Arc::clone(&service.main.counters);
        let store = &parts.store;
        let session = Uuid::new_v4();
        let lifetime = service.timing.lease;
        let presence = Presence::of(session);
        store.open_session(session, &parts.config.new_session(), lifetime).await?;
        parts.config.ids = Some(parts.config.register(store, session).await?);
        let is_owner = self.role() == Role::Owner;
        let Some(id) = store.take_database(&service.id, session, is_owner).await? else {
            return store.close_session(session).await.map(|()| None);
        };
        store.close_idle();
        tracing::info!("serving a database");
        let hints = self.server.hints(id, database.clone());
        Ok(Some(Box::new(Lease { session, parts, hints, _presence: presence })))
    }

    /// Serves the database until the lease is lost or the database leaves the list.
    async fn hold(
        &self,
        lease: &Lease,
        retired: &mut JoinSet<()>,
        is_listed: &mut watch::Receiver<()>,
    ) {
        let store = &lease.parts.store;
        let upkeep = Upkeep::default();
        let mut engines = Engines::new(&self.service, &self.server.budget, &lease.parts, retired);
        tokio::select! {
            () = self.serve(lease, &mut engines, &upkeep, is_listed) => {}
            never = upkeep.run(&self.service, &self.server, store) => match never {},
        }
        engines.retire().await;
        drop(engines);
        let leave = async {
            store.close_session(lease.session).await?;
            store.narrow_globs().await
        };
        // Otherwise the lease expires.
        let _ = timeout(ANSWER_WITHIN * 2, self.briefly(leave)).await;
        store.close_idle();
    }

    async fn serve(
        &self,
        lease: &Lease,
        engines: &mut Engines<'_>,
        upkeep: &Upkeep,
        is_listed: &mut watch::Receiver<()>,
    ) {
        loop {
            let was_owner = self.role() == Role::Owner;
            let awake_at = engines.has_connections().then(Instant::now);
            let visit = tokio::select! {
                biased;
                _ = is_listed.changed() => return,
                visit = self.visit(lease, awake_at.is_some()) => visit,
            };
            // A visit reads the jobs as a claim's full scan does, and is paced like that.
            let pause = awake_at.map_or(Duration::ZERO, |at| pause_after(at.elapsed(), 10));
            let paused = sleep(pause.min(self.service.timing.visit));

            let followed = match visit {
                Ok(Some(visit)) => engines.follow(&visit).await.map(|()| visit),
                Ok(None) => return self.reporting.clear(),
                Err(error) => Err(error),
            };
            let work_in = match followed {
                Ok(visit) => {
                    self.note(engines, upkeep, visit.load);
                    visit.work_in
                }
                Err(error) => {
                    self.report((DatabaseState::Failing, Some(describe(&error))), None);
                    if !error.is_transient() {
                        // It may have been dropped or restored, and must be checked anew.
                        return;
                    }
                    engines.give_way().await;
                    self.service.timing.retry
                }
            };
            let handed_over = async {
                self.until_owner(false).await;
                sleep(self.service.timing.beat).await;
            };
            tokio::select! {
                _ = is_listed.changed() => return,
                _ = join(paused, engines.until_visit(work_in, &lease.hints)) => {}
                () = handed_over, if was_owner => {}
                // The lease may have gone to a process that has died since.
                () = self.until_owner(true), if !was_owner => {}
            }
        }
    }

    async fn visit(&self, lease: &Lease, has_connections: bool) -> Result<Option<Visit>, Error> {
        let store = &lease.parts.store;
        let Service { timing, duties, main, .. } = &*self.service;
        let visit = store.visit((lease.session, timing.lease), duties, main.lease / 3);
        if has_connections { visit.await } else { self.briefly(visit).await }
    }

    /// Runs `work` on one of the connections that the server has set aside for visits. The caller
    /// closes it, or hands it to an engine.
    async fn briefly<T>(
        &self,
        work: impl Future<Output = Result<T, Error>> + Send,
    ) -> Result<T, Error> {
        let silent = || self.listed.database().silent();
        // If the server is silent, its databases must not queue for minutes to find that out.
        let patience = self.service.timing.visit.max(ANSWER_WITHIN * 2);
        let permits = async {
            let of_failing = self.reporting.is_failing().then(|| self.server.failing.acquire());
            (OptionFuture::from(of_failing).await, self.server.visits.acquire().await)
        };
        let _permits = timeout(patience, permits).await.map_err(|_| silent())?;
        timeout(ANSWER_WITHIN, work).await.unwrap_or_else(|_| Err(silent()))
    }

    fn note(&self, engines: &Engines<'_>, upkeep: &Upkeep, load: Load) {
        let mut state = engines.state();
        if state.0 != DatabaseState::Asleep || load != Load::default() {
            upkeep.is_eventful.send_replace(true);
        }
        if *upkeep.is_failing.borrow() {
            let process = &self.service.main.config.name;
            let problem = format!("its upkeep fails; see the log of {process}");
            state = (DatabaseState::Failing, Some(problem));
        }
        self.report(state, Some(load));
    }

    fn report(&self, (state, problem): (DatabaseState, Option<String>), load: Option<Load>) {
        if self.reporting.set(state, problem.clone(), load) {
            match problem {
                Some(problem) => tracing::warn!(problem, "cannot serve a database; will retry"),
                None => tracing::debug!(state = state.as_str(), "a database changed its state"),
            }
        }
    }
}
