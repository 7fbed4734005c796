//! Takes the lease on one database of a fleet, and renews it by visits.
//!
//! The lease is a session that registers the process's subscriptions and never has jobs. So to
//! retention, alerts and the doctor, a sleeping database has a running engine. When a database is
//! assigned to another process, its owner keeps the lease until that process takes it, so that the
//! database is not left unserved in between.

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
use super::engines::DatabaseEngines;
use super::server::{ANSWER_WITHIN, Server};
use super::service::{LatestReport, Service, describe};
use super::upkeep::DatabaseUpkeep;
use crate::engine::lease::neighbours::Presence;
use crate::engine::lifecycle::EngineParts;
use crate::jitter::jittered;
use crate::model::duration::pause_after;
use crate::model::fleet::{DatabaseState, Load};
use crate::store::Store;
use crate::store::fleet::Visit;
use crate::{Error, FleetDatabase};

/// A process opens the databases of a server one at a time. After this long, it lets the next
/// begin.
const OPEN_ALONE_FOR: Duration = Duration::from_secs(5);

/// The task of one listed database.
pub(super) struct Keeper {
    pub(super) service: Arc<Service>,
    pub(super) server: Arc<Server>,
    pub(super) listed: FleetDatabase,
    pub(super) report: LatestReport,
}

/// The lease by which this process owns a database.
struct DatabaseLease {
    session: Uuid,
    /// What each engine of the database is started from.
    parts: EngineParts,
    /// Is notified when the server's statistics show inserts into the database.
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
                self.own(&lease, &mut retired, &mut is_listed).boxed().await;

                // Two processes may both count as the assignee for a moment. Without this pause,
                // they would take the lease from each other in a tight loop.
                let _ = timeout(self.service.timing.beat, is_listed.changed()).await;
            }
        };

        keeping.instrument(span).await;
        while retired.join_next().await.is_some() {}
    }

    fn role(&self) -> Role {
        self.service.assignment.borrow().role(self.listed.name())
    }

    /// Waits until the database is assigned to this process, or with `false` until it is not.
    async fn until_assigned(&self, is_assigned: bool) {
        let mut changes = self.service.assignment.subscribe();
        while (self.role() == Role::Assignee) != is_assigned {
            let _ = changes.changed().await;
        }
    }

    /// Tries to take the lease whenever this process's role allows it, until that works.
    async fn until_taken(&self) -> Box<DatabaseLease> {
        let retry = || jittered(self.service.timing.retry);
        loop {
            let role_before = self.role();
            let _ = timeout(retry(), self.until_assigned(true)).await;

            // A standby tries only if it was a standby before the wait too. The role also comes up
            // briefly, at the start and while the processes read a changed list one after another.
            let taken = match (role_before, self.role()) {
                (_, Role::Assignee) | (Role::Standby, Role::Standby) => self.take().boxed().await,
                _ => Ok(None),
            };

            match taken {
                Ok(Some(lease)) => return lease,
                Ok(None) => self.report.clear(),
                Err(error) => {
                    self.report_failure(&error);
                    let _ = timeout(retry(), self.until_assigned(false)).await;
                }
            }
        }
    }

    /// Takes the lease. Returns `None` if this process's role leaves the database to another.
    async fn take(&self) -> Result<Option<Box<DatabaseLease>>, Error> {
        let is_owned = self.has_owner().await?;
        let permit = self.server.opening.acquire().await;
        if self.role() == Role::Bystander || (is_owned && self.role() == Role::Standby) {
            return Ok(None);
        }

        let mut opening = std::pin::pin!(self.open());
        if let Ok(opened) = timeout(OPEN_ALONE_FOR, &mut opening).await {
            return opened;
        }

        // This database waits for a lock or a long migration, which must not delay the others.
        drop(permit);
        opening.await
    }

    /// Whether a process of this service has the lease.
    async fn has_owner(&self) -> Result<bool, Error> {
        let store = Store::new(self.listed.database(), &self.service.main.store.schema);
        let asking = async { store.unnamed_statements().is_owned(&self.service.id).await };
        match self.on_visit_connection(asking).await {
            Err(error) if error.is_transient() => Err(error),
            // Any other error, such as a missing schema, is left to `open` to mend or to explain.
            is_owned => Ok(is_owned.unwrap_or(false)),
        }
    }

    /// Prepares the database for engines, opens a session there, and makes that session the lease.
    /// Returns `None` if another process has the lease, and this one is not the assignee.
    async fn open(&self) -> Result<Option<Box<DatabaseLease>>, Error> {
        let service = &*self.service;
        let database = self.listed.database();
        let mut parts = (service.prepare)(database.clone()).await?;
        parts.share_process_with(&service.main);

        let store = &parts.store;
        let session = Uuid::new_v4();
        let lifetime = service.timing.lease;
        let presence = Presence::of(session);
        store.open_session(session, &parts.config.new_session(), lifetime).await?;
        parts.config.ids = Some(parts.config.register(store, session).await?);

        let is_assignee = self.role() == Role::Assignee;
        let Some(id) = store.take_database(&service.id, session, is_assignee).await? else {
            return store.close_session(session).await.map(|()| None);
        };

        // The first visit follows, and keeps this connection unless it has to wait for its turn.
        if self.server.visits.available_permits() == 0 || self.report.is_failing() {
            store.close_idle();
        }

        tracing::info!("serving a database");
        let hints = self.server.hints(id, database.clone());
        Ok(Some(Box::new(DatabaseLease { session, parts, hints, _presence: presence })))
    }

    /// Serves the database and runs its upkeep. When serving ends, gives up the lease.
    async fn own(
        &self,
        lease: &DatabaseLease,
        retired: &mut JoinSet<()>,
        is_listed: &mut watch::Receiver<()>,
    ) {
        let store = &lease.parts.store;
        let upkeep = DatabaseUpkeep::default();
        let mut engines =
            DatabaseEngines::new(&self.service, &self.server.budget, &lease.parts, retired);
        tokio::select! {
            () = self.serve(lease, &mut engines, &upkeep, is_listed) => {}
            never = upkeep.run(&self.service, &self.server, store) => match never {},
        }
        engines.retire().await;
        drop(engines);

        let leave = async {
            store.close_session(lease.session).await?;
            store.pause_dropped().await?;
            store.narrow_globs().await
        };
        // If closing the session fails, the lease expires by itself.
        let _ = timeout(ANSWER_WITHIN * 2, self.on_visit_connection(leave)).await;
        store.close_idle();
    }

    /// Visits the database again and again, and starts or retires its engine by what it finds.
    /// Returns when the lease is lost, the database leaves the list, or an error is not transient.
    async fn serve(
        &self,
        lease: &DatabaseLease,
        engines: &mut DatabaseEngines<'_>,
        upkeep: &DatabaseUpkeep,
        is_listed: &mut watch::Receiver<()>,
    ) {
        loop {
            let was_assignee = self.role() == Role::Assignee;
            let has_connections = engines.has_connections();
            let began = Instant::now();
            let visit = tokio::select! {
                biased;
                _ = is_listed.changed() => return,
                visit = self.visit(lease, has_connections) => visit,
            };

            // A visit reads the jobs as a claim's full scan does. So while an engine runs, a slow
            // visit is followed by a pause in proportion, as such a scan is.
            let pause =
                if has_connections { pause_after(began.elapsed(), 10) } else { Duration::ZERO };
            let paused = sleep(pause.min(self.service.timing.visit));

            let outcome = match visit {
                Ok(Some(visit)) => engines.act_on(&visit).await.map(|()| visit),
                Ok(None) => return self.report.clear(),
                Err(error) => Err(error),
            };
            let work_in = match outcome {
                Ok(visit) => {
                    self.report_visit(engines, upkeep, visit.load);
                    visit.work_in
                }
                Err(error) => {
                    self.report_failure(&error);
                    if !error.is_transient() {
                        // The database may have been dropped or restored. Taking the lease again
                        // checks its schema and stores the declarations anew.
                        return;
                    }
                    engines.give_way().await;
                    self.service.timing.retry
                }
            };

            let reassigned = async {
                self.until_assigned(false).await;
                sleep(self.service.timing.beat).await;
            };
            tokio::select! {
                _ = is_listed.changed() => return,
                _ = join(paused, engines.until_visit(work_in, &lease.hints)) => {}
                // The new assignee has had time to take the lease; a visit shows whether it did.
                () = reassigned, if was_assignee => {}
                // The previous assignee may have taken the lease and died. A visit finds that out.
                () = self.until_assigned(true), if !was_assignee => {}
            }
        }
    }

    /// Renews the lease and looks for work. Returns `None` if the lease is lost.
    async fn visit(
        &self,
        lease: &DatabaseLease,
        has_connections: bool,
    ) -> Result<Option<Visit>, Error> {
        let store = &lease.parts.store;
        let Service { timing, duties, main, .. } = &*self.service;
        let visit = store.visit(lease.session, timing.lease, duties, main.lease / 3);
        if has_connections { visit.await } else { self.on_visit_connection(visit).await }
    }

    /// Runs `work` on one of the connections that the server has set aside for visits. The caller
    /// closes that connection, or hands it to an engine.
    async fn on_visit_connection<T>(
        &self,
        work: impl Future<Output = Result<T, Error>> + Send,
    ) -> Result<T, Error> {
        let no_answer = || self.listed.database().silent();

        // The wait for a permit is limited too. On a server that does not answer, each database
        // would otherwise wait for the timeouts of all before it, and be reported minutes late.
        let patience = self.service.timing.visit.max(ANSWER_WITHIN * 2);
        let permits = async {
            let failing_permit =
                self.report.is_failing().then(|| self.server.failing_visits.acquire());
            (OptionFuture::from(failing_permit).await, self.server.visits.acquire().await)
        };
        let _permits = timeout(patience, permits).await.map_err(|_| no_answer())?;

        timeout(ANSWER_WITHIN, work).await.unwrap_or_else(|_| Err(no_answer()))
    }

    /// Reports the database after a visit that worked, and tells the upkeep of any activity.
    fn report_visit(&self, engines: &DatabaseEngines<'_>, upkeep: &DatabaseUpkeep, load: Load) {
        let (state, problem) = engines.state();
        if state != DatabaseState::Asleep || load != Load::default() {
            upkeep.has_activity.send_replace(true);
        }

        if *upkeep.is_failing.borrow() {
            let process = &self.service.main.config.name;
            let problem = format!("its upkeep fails; see the log of {process}");
            self.report_state(DatabaseState::Failing, Some(problem), Some(load));
        } else {
            self.report_state(state, problem, Some(load));
        }
    }

    fn report_failure(&self, error: &Error) {
        self.report_state(DatabaseState::Failing, Some(describe(error)), None);
    }

    /// Updates the report, and logs a change of state.
    fn report_state(&self, state: DatabaseState, problem: Option<String>, load: Option<Load>) {
        if self.report.set(state, problem.clone(), load) {
            match problem {
                Some(problem) => tracing::warn!(problem, "cannot serve a database; will retry"),
                None => tracing::debug!(state = state.as_str(), "a database changed its state"),
            }
        }
    }
}
