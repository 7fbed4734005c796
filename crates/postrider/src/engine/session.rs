//! Runs the successive sessions of a process.
//!
//! When the database reports that a session has ended, its attempts are stopped and their outcomes
//! rejected. A new session opens once those attempts have exited, as far as they can be stopped. An
//! outage alone never ends a session; see [`Heartbeat`].
//!
//! At shutdown the lease is renewed until the last outcome is written, unless the database is down.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::join;
use postrider_core::{SinkKind, SinkType, Subscription};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;
use tracing::Instrument as _;
use uuid::Uuid;

use super::claim::{
    Capacity, Dispatchers, Handover, Isolation, Permits, ProcessLimits, Queues, Scheduler,
    SessionLeases,
};
use super::consume::{
    ConcurrentDispatcher, Consumer, FailureHooks, LocalOwner, Owner, Sinks, SupervisorContext,
};
use super::lease::neighbours::Presence;
use super::lease::{Connectivity, Heartbeat, Phase, SessionStatus, Status, watchdog};
use super::settle::Settler;
use super::signals::{Part, Signals};
use super::worker::Worker;
use crate::Error;
use crate::admin::reserved;
use crate::model::app::AppVersion;
use crate::model::session::NewSession;
use crate::model::timer::Timer;
use crate::store::{HeldJobs, Reservation, Store};

/// The wait between attempts to open a new session.
const SESSION_AGAIN: Duration = Duration::from_secs(1);
/// The default number of jobs that a process runs concurrently per queue.
pub(super) const QUEUE_LIMIT_DEFAULT: usize = 50;

/// A subscription that this process declares and consumes.
#[derive(Clone)]
pub(super) struct Declared {
    pub(super) subscription: Subscription,
    pub(super) consumer: Arc<dyn Consumer>,
    /// Whether each attempt holds a pooled connection.
    pub(super) occupies_connection: bool,
}

impl Declared {
    /// Whether its jobs run the application's code, which may crash the process.
    fn runs_application_code(&self) -> bool {
        self.subscription.sink == SinkKind::Handler
            && !reserved::is_reserved(&self.subscription.name)
    }
}

/// What every session of an engine does.
#[derive(Clone)]
pub(super) struct Config {
    pub(super) declared: Vec<Declared>,
    /// All that its app declares, unless that is nothing or unknown.
    pub(super) app: Option<AppVersion>,
    /// The timers as it declares them, which the doctor compares with those that are stored.
    pub(super) timers: Vec<Timer>,
    /// The subscriptions with sinks that it declares.
    pub(super) forwards: Vec<Subscription>,
    /// The kinds of sinks whose subscriptions this process serves.
    pub(super) sinks: Vec<SinkType>,
    /// The maximum number of concurrent calls of SQL functions.
    pub(super) function_slots: usize,
    /// Limits by queue name.
    pub(super) queues: HashMap<String, usize>,
    pub(super) name: String,
    pub(super) host: String,
    /// The database's name in its fleet.
    pub(super) database: Option<Arc<str>>,
    /// Whether handlers run in another process.
    pub(super) is_piped: bool,
    pub(super) master_key_ids: Vec<String>,
    pub(super) runs_relay: bool,
    /// Whether the engine stops when the due work is done.
    pub(super) is_single_run: bool,
    /// How often to scan for due jobs without being notified.
    pub(super) poll: Duration,
    /// How long running attempts may take to finish at shutdown.
    pub(super) drain_limit: Duration,
    /// The ids of the declared subscriptions, if a session must not declare them again.
    pub(super) ids: Option<Vec<i32>>,
    /// The limits that queues share with the other databases of a fleet.
    pub(super) process_limits: ProcessLimits,
    /// Shared with the engines for the other databases of a fleet.
    pub(super) isolation: Arc<Isolation>,
    pub(super) failure_hooks: FailureHooks,
}

impl Config {
    pub(super) fn new_session(&self) -> NewSession<'_> {
        NewSession {
            name: &self.name,
            host: &self.host,
            runs_relay: self.runs_relay,
            is_piped: self.is_piped,
            sinks: self.sinks.iter().map(|sink| sink.kind.as_str()).collect(),
            master_key_ids: &self.master_key_ids,
        }
    }

    /// Keeps the app's declarations, and the globs of its forwards, in force while a session lasts.
    async fn register_app(&self, store: &Store, session: Uuid) -> Result<(), Error> {
        if let Some(app) = &self.app {
            store.register_app(session, app).await?;
        }
        if !self.timers.is_empty() {
            store.note_timers(session, &self.timers).await?;
        }
        if !self.forwards.is_empty() {
            store.declare(&[], &self.forwards, Some(session)).await?;
        }
        Ok(())
    }

    /// Registers the declared subscriptions under a session, and returns their ids.
    pub(super) async fn register(&self, store: &Store, session: Uuid) -> Result<Vec<i32>, Error> {
        // With `ids`, the session of the process's lease on the database stands for the app.
        if self.ids.is_none() {
            self.register_app(store, session).await?;
        }

        let own = Vec::from_iter(self.declared.iter().map(|own| own.subscription.clone()));
        match &self.ids {
            _ if own.is_empty() => Ok(Vec::new()),
            None => {
                let ids = store.declare(&[], &own, Some(session)).await?.subscription_ids;
                // This process may have the code that they are waiting for.
                store.release_held_jobs(HeldJobs::OfSubscriptions(&ids), false).await?;
                Ok(ids)
            }
            Some(ids) => {
                let registrations = Vec::from_iter(ids.iter().copied().zip(own));
                store.register(session, &registrations).await.map(|()| ids.clone())
            }
        }
    }
}

/// Opens and runs the sessions of an engine.
pub(super) struct Sessions {
    pub(super) config: Config,
    pub(super) store: Store,
    /// The heartbeat's connection, which the pool opens before those for work.
    pub(super) _reservation: Reservation,
    pub(super) connectivity: Arc<Connectivity>,
    pub(super) signals: Arc<Signals>,
    pub(super) handover: Arc<Handover>,
    pub(super) local_owner: LocalOwner,
}

/// An open session.
pub(super) struct Session {
    pub(super) id: Uuid,
    /// An instant no later than the start of the lease.
    opened_at: Instant,
    /// Shows other engines in this process that the session is alive.
    _presence: Presence,
    /// The id and the stored queue of each declared subscription.
    registered: Vec<(i32, String)>,
}

impl Sessions {
    /// Opens a session and registers the declared subscriptions under it.
    pub(super) async fn open(&self) -> Result<Session, Error> {
        let id = self.store.mark().session_id();
        let opened_at = Instant::now();
        let presence = Presence::of(id);

        let lease = self.connectivity.lease();
        let renewal = self.store.open_session(id, &self.config.new_session(), lease).await?;
        self.connectivity.renewed(renewal);
        self.signals.session.send_replace(id);
        self.signals.wakes.note_commit(opened_at.elapsed());

        let ids = self.config.register(&self.store, id).await?;
        let stored = self.store.subscriptions().await?;
        let register = |(id, own): (i32, &Subscription)| {
            // Newer code or an operator may have changed the queue.
            let stored = stored.iter().find(|stored| stored.id == id);
            (id, stored.map_or(own, |stored| &stored.declared).policy.queue.clone())
        };
        let own = self.config.declared.iter().map(|own| &own.subscription);
        let registered = ids.into_iter().zip(own).map(register).collect();
        Ok(Session { id, opened_at, _presence: presence, registered })
    }

    /// Runs one session after another until told to stop.
    pub(super) async fn run(self, mut session: Session, mut stop: watch::Receiver<bool>) {
        while self.run_one(&session, &mut stop).await == Phase::Lost {
            match self.reopen(&mut stop).await {
                Some(next) => session = next,
                None => return,
            }
        }

        if let Err(error) = self.close(&session).await {
            tracing::debug!(%error, "the session could not be closed; its lease will expire");
        }
    }

    /// Tries to open a session until that succeeds. Returns `None` if told to stop first.
    async fn reopen(&self, stop: &mut watch::Receiver<bool>) -> Option<Session> {
        loop {
            let opened = self.open().await;
            self.signals.health.note(Part::Lease, &opened);
            match opened {
                Ok(session) => return Some(session),
                Err(error) => {
                    crate::log_rarely!(
                        warn, cause = error,
                        %error, "no new session could be opened yet"
                    );
                }
            }

            tokio::select! {
                () = tokio::time::sleep(SESSION_AGAIN) => {}
                _ = stop.wait_for(|stop| *stop) => return None,
            }
        }
    }

    async fn close(&self, session: &Session) -> Result<(), Error> {
        self.store.close_session(session.id).await?;
        self.store.write_tally().await;
        if self.config.app.is_some() && self.config.ids.is_none() {
            self.store.pause_dropped().await?;
        }

        // Drop the globs that only this session still needed.
        self.store.narrow_globs().await
    }

    /// Claims until told to stop, then drains, renewing all along. Returns the session's last
    /// phase.
    async fn run_one(&self, session: &Session, stop: &mut watch::Receiver<bool>) -> Phase {
        let status = SessionStatus::new(session.opened_at + self.connectivity.lease());
        let (mut tasks, settler) = self.start_tasks(session, &status);

        let working = async {
            tokio::select! {
                _ = &mut tasks.worker => return Phase::Lost,
                _ = stop.wait_for(|stop| *stop) => status.enter(Phase::Draining),
            }
            let _ = (&mut tasks.worker).await;

            // The settler ends when the last outcome is written or known to be stale.
            tokio::select! {
                _ = settler => {}
                () = status.until(Status::is_expired) => tracing::warn!(
                    "stopping while the database is down; unsettled jobs will run again"
                ),
            }
            Phase::Stopping
        };
        // The heartbeat exits only if the session is lost.
        let phase = tokio::select! {
            phase = working => Some(phase),
            _ = &mut tasks.heartbeat => None,
        };

        status.enter(Phase::Lost);
        if phase == Some(Phase::Lost) {
            // The worker panicked. Its jobs must not stay under a lease that is still renewed.
            tracing::error!("the worker exited unexpectedly; opening a new session");
            if let Err(error) = self.store.close_session(session.id).await {
                tracing::warn!(%error, "the session could not be closed; its lease will expire");
            }
        } else if !tasks.worker.is_finished() {
            // The attempts must exit before the next session can start the same jobs.
            let _ = (&mut tasks.worker).await;
        }
        phase.unwrap_or(Phase::Lost)
    }

    /// Starts a session's heartbeat and worker, and the task of its settler and its streams, which
    /// is returned apart because it is never aborted.
    fn start_tasks<'a>(
        &'a self,
        session: &Session,
        status: &'a SessionStatus,
    ) -> (SessionTasks<'a>, JoinHandle<()>) {
        let (to_settler, results) = mpsc::unbounded_channel();
        let settler = Settler::new(self.store.clone(), session.id, Arc::clone(&self.signals));

        let heartbeat = Heartbeat {
            store: Heartbeat::store(&self.store, self.connectivity.lease()),
            session: session.id,
            opened_at: session.opened_at,
            connectivity: Arc::clone(&self.connectivity),
            signals: Arc::clone(&self.signals),
            status: status.clone(),
        };

        let context = SupervisorContext {
            status: status.clone(),
            signals: Arc::clone(&self.signals),
            database: self.config.database.clone(),
            settler: to_settler,
            running: watch::Sender::new(()),
            process_limit: None,
            isolation: None,
            failure_hooks: FailureHooks::default(),
            handler_queue: None,
        };
        let worker = self.worker(session, context);
        self.handover.open(Arc::clone(&worker.leases), worker.dispatchers.clone());
        self.local_owner.send_replace(Arc::downgrade(&worker.owner));
        let settling = join(settler.run(results), Arc::clone(&worker.owner).run());
        let settler = tokio::spawn(settling.map(drop).in_current_span());

        let Config { poll, drain_limit, .. } = self.config;
        let working = worker.run(Arc::clone(&self.handover), poll, drain_limit);

        let tasks = SessionTasks {
            heartbeat: tokio::spawn(watchdog::run_guarded(heartbeat).in_current_span()),
            worker: tokio::spawn(working.in_current_span()),
            status,
            handover: &self.handover,
        };
        (tasks, settler)
    }

    fn worker(&self, session: &Session, context: SupervisorContext) -> Worker {
        let config = &self.config;
        let leases = SessionLeases::new(self.store.clone(), session.id);
        let mut scheduler = Scheduler::new(Arc::clone(&leases), config.poll);
        let dispatchers = self.dispatchers(session, scheduler.queues(), &context);

        let owner = Owner::new(
            self.store.clone(),
            Arc::clone(&leases),
            &context,
            config.runs_relay,
            config.is_single_run,
        );
        let sinks = Sinks::new(
            self.store.clone(),
            session.id,
            context.clone(),
            Arc::clone(&owner),
            config.sinks.clone(),
            config.function_slots,
        );
        let isolation = Arc::clone(&config.isolation);
        let is_single_run = config.is_single_run;
        Worker { scheduler, leases, dispatchers, sinks, owner, context, isolation, is_single_run }
    }

    /// Creates a dispatcher for each declared subscription. Those of one queue share a capacity.
    fn dispatchers(
        &self,
        session: &Session,
        queues: &mut Queues,
        context: &SupervisorContext,
    ) -> Dispatchers {
        let config = &self.config;
        let mut capacities = HashMap::new();
        let mut dispatchers = Dispatchers::new();

        for ((id, queue), own) in session.registered.iter().zip(&config.declared) {
            let limit = config.queues.get(queue).copied().unwrap_or(QUEUE_LIMIT_DEFAULT);
            let process_limit = config.process_limits.of(queue, limit);
            let capacity = capacities.entry(queue).or_insert_with(|| {
                let permits = process_limit.as_ref().map(|of| Permits::new(of, &self.signals));
                let slots = if self.escaped_pool_check(session, queue) { 1 } else { limit };
                Capacity::with_permits(slots, queues.of(queue), permits)
            });

            let mut context = SupervisorContext { process_limit, ..context.clone() };
            if own.runs_application_code() {
                context.isolation = Some(Arc::clone(&config.isolation));
                context.failure_hooks = config.failure_hooks.clone();
                context.handler_queue = (!config.is_piped).then(|| queue.as_str().into());
            }

            let consumer = Arc::clone(&own.consumer);
            let capacity = Arc::clone(capacity);
            let dispatcher =
                ConcurrentDispatcher::new(&own.subscription, consumer, capacity, context);
            dispatchers.insert(*id, Arc::new(dispatcher));
        }
        dispatchers
    }

    /// Whether newer code or an operator has moved a handler that holds a connection to `queue`.
    /// The pool was not checked for that queue's limit, so its jobs must run one at a time.
    fn escaped_pool_check(&self, session: &Session, queue: &str) -> bool {
        session.registered.iter().zip(&self.config.declared).any(|((_, stored_queue), own)| {
            stored_queue == queue
                && own.occupies_connection
                && own.subscription.policy.queue != queue
        })
    }
}

/// The tasks of a session. They and the session's attempts are aborted when this is dropped.
struct SessionTasks<'a> {
    heartbeat: JoinHandle<()>,
    worker: JoinHandle<()>,
    status: &'a SessionStatus,
    handover: &'a Handover,
}

impl Drop for SessionTasks<'_> {
    fn drop(&mut self) {
        self.status.enter(Phase::Lost);
        self.handover.close();
        self.heartbeat.abort();
        self.worker.abort();
    }
}
