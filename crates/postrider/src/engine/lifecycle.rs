//! Starting and stopping the engine's tasks.
//!
//! Shutdown stops the relay first, then the worker, and renews the lease until the last handler has
//! finished. Each step may wait for the database, so one limit covers them all. A panic in a task
//! is a bug: it is logged and stops the engine, so that the process does not continue half working.

use std::collections::HashMap;
use std::fmt;
use std::future::Future;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use postrider_core::{SinkType, Subscription};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinHandle;

use super::connectivity::Connectivity;
use super::counts::Counts;
use super::handler::Handler;
use super::health::Health;
use super::heartbeat::{Heartbeat, LEASE};
use super::relay::{Relay, RelayConfig};
use super::session::Sessions;
use super::wake::Wakes;
use super::{alerts, listener, maintenance, periodic, replay};
use crate::store::Store;
use crate::{Database, Error, ErrorKind};

/// How often the engine checks that its tasks are still running.
const TASKS_CHECK_EVERY: Duration = Duration::from_secs(1);
/// How long a shutdown lets the fan-outs finish their passes before the worker begins to drain.
const RELAY_WAIT: Duration = Duration::from_secs(5);

/// The validated configuration from the builder.
pub(crate) struct Parts {
    pub(crate) store: Store,
    /// The database used for `LISTEN` and session locks.
    pub(crate) sessions: Database,
    pub(crate) subscriptions: Vec<Subscription>,
    pub(crate) handlers: Vec<Handler>,
    pub(crate) sinks: Vec<SinkType>,
    pub(crate) function_slots: usize,
    pub(crate) queues: HashMap<String, usize>,
    pub(crate) name: String,
    pub(crate) master_key_ids: Vec<String>,
    pub(crate) relay: Option<RelayConfig>,
    pub(crate) listens: bool,
    pub(crate) poll: Duration,
    pub(crate) lease: Duration,
    pub(crate) drain_limit: Duration,
    pub(crate) waiters_max: usize,
    /// The id of the delivery job kind, if this process turns events into deliveries to endpoints.
    #[cfg(feature = "webhook")]
    pub(crate) delivery_kind: Option<i32>,
}

/// A shareable view of a running engine, for checking its health and awaiting events and jobs.
/// Cheap to clone; [`Handle`] offers the same methods.
///
/// ```no_run
/// # async fn example(engine: postrider::Handle) -> Result<(), postrider::Error> {
/// let observer = engine.observer();
/// let running = engine.run_until(async move {
///     while observer.health().is_well() {
///         tokio::time::sleep(std::time::Duration::from_secs(60)).await;
///     }
/// });
/// running.await
/// # }
/// ```
#[derive(Clone)]
pub struct Observer {
    pub(super) store: Store,
    pub(super) wakes: Arc<Wakes>,
    pub(super) waiters: Arc<Semaphore>,
}

/// A running engine. Dropping the handle aborts the loops, and other processes rescue the running
/// jobs when the lease expires. Prefer [`Handle::shutdown`].
pub struct Handle {
    observer: Observer,
    connectivity: Arc<Connectivity>,
    drain_limit: Duration,
    stop_relay: watch::Sender<bool>,
    stop_worker: watch::Sender<bool>,
    stop_rest: watch::Sender<bool>,
    relay: Option<JoinHandle<()>>,
    worker: Option<JoinHandle<()>>,
    rest: Vec<JoinHandle<()>>,
}

/// Opens the session and starts every task.
pub(crate) async fn start(parts: Parts) -> Result<Handle, Error> {
    let wakes = Arc::new(Wakes::new());
    let is_leader = Arc::new(AtomicBool::new(false));
    let (stop_relay, relay_stops) = watch::channel(false);
    let (stop_worker, worker_stops) = watch::channel(false);
    let (stop_rest, rest_stops) = watch::channel(false);
    let store = parts.store.clone();
    let connectivity = Arc::new(Connectivity::new(parts.lease));
    let sessions = Sessions {
        renewals: Heartbeat::store(&store, parts.lease)?,
        store: parts.store,
        subscriptions: parts.subscriptions,
        handlers: parts.handlers,
        sinks: parts.sinks,
        function_slots: parts.function_slots,
        queues: parts.queues,
        name: parts.name,
        master_key_ids: parts.master_key_ids,
        runs_relay: parts.relay.is_some(),
        poll: parts.poll,
        drain_limit: parts.drain_limit,
        connectivity: Arc::clone(&connectivity),
        wakes: Arc::clone(&wakes),
    };
    let session = sessions.open().await?;
    let mut rest = start_maintenance(&store, &connectivity, &wakes, &rest_stops);
    if parts.relay.is_some() {
        rest.push(tokio::spawn(periodic::run(store.clone(), wakes.clone(), rest_stops.clone())));
        rest.push(tokio::spawn(replay::run(store.clone(), wakes.clone(), rest_stops.clone())));
    }
    #[cfg(feature = "webhook")]
    if let Some(kind) = parts.delivery_kind {
        let expander = super::webhooks::fanout::Expander::new(store.clone(), wakes.clone(), kind);
        rest.push(tokio::spawn(expander.run(parts.poll, relay_stops.clone())));
    }
    if parts.listens {
        rest.push(tokio::spawn(listener::run(
            parts.sessions.clone(),
            store.clone(),
            Arc::clone(&wakes),
            Arc::clone(&is_leader),
            rest_stops,
        )));
    }
    let relay = parts.relay.map(|config| {
        let relay =
            Relay::new(store.clone(), config, Arc::clone(&wakes), parts.sessions, is_leader);
        tokio::spawn(relay.run(session.id, parts.lease, relay_stops))
    });
    let worker = Some(tokio::spawn(sessions.run(session, worker_stops)));
    let waiters = Arc::new(Semaphore::new(parts.waiters_max));
    let observer = Observer { store, wakes, waiters };
    Ok(Handle {
        observer,
        connectivity,
        drain_limit: parts.drain_limit,
        stop_relay,
        stop_worker,
        stop_rest,
        relay,
        worker,
        rest,
    })
}

/// Starts the maintenance tasks that every engine runs.
fn start_maintenance(
    store: &Store,
    connectivity: &Arc<Connectivity>,
    wakes: &Wakes,
    stop: &watch::Receiver<bool>,
) -> Vec<JoinHandle<()>> {
    let (connectivity, health) = (Arc::clone(connectivity), &wakes.health);
    let rescue = maintenance::run_rescue(store.clone(), connectivity, health.clone(), stop.clone());
    vec![
        tokio::spawn(rescue),
        tokio::spawn(maintenance::run_housekeeping(store.clone(), health.clone(), stop.clone())),
        tokio::spawn(super::backpressure::run(store.clone(), stop.clone())),
        tokio::spawn(alerts::run(store.clone(), health.clone(), stop.clone())),
    ]
}

impl Handle {
    /// Runs until `shutdown` resolves, then shuts down gracefully. Also shuts down if an engine
    /// task exits unexpectedly, which indicates a bug. A database outage does not stop the engine;
    /// [`Observer::health`] reports outages.
    ///
    /// # Errors
    /// [`ErrorKind::Bug`] if a task exited unexpectedly. Exit with a failure code in that case, so
    /// that the process is restarted.
    pub async fn run_until(
        mut self,
        shutdown: impl Future<Output = ()> + Send,
    ) -> Result<(), Error> {
        let ended = tokio::select! {
            () = shutdown => Ok(()),
            name = self.task_ended() => {
                tracing::error!(task = name, "an engine task exited unexpectedly; stopping");
                Err(Error::new(ErrorKind::Bug, format!("an engine task exited: {name}"))
                    .with_hint("restart the process, and please report this with its log"))
            }
        };
        self.shutdown().await;
        ended
    }

    /// Returns a shareable view of this engine.
    #[must_use]
    pub fn observer(&self) -> Observer {
        self.observer.clone()
    }

    /// Resolves with the name of a task that exited unexpectedly.
    async fn task_ended(&mut self) -> &'static str {
        loop {
            let ended = |task: &JoinHandle<()>| task.is_finished();
            if self.relay.as_ref().is_some_and(ended) {
                return "relay";
            } else if self.worker.as_ref().is_some_and(ended) {
                return "worker";
            } else if self.rest.iter().any(ended) {
                return "maintenance";
            }
            tokio::time::sleep(TASKS_CHECK_EVERY).await;
        }
    }

    /// Shuts down gracefully. The relay finishes its pass, the worker stops claiming, and handlers
    /// get the drain limit (20 s by default) to finish. Unfinished jobs then return to pending
    /// without counting as failed. The lease is renewed throughout.
    ///
    /// If the database does not respond, this gives up after the drain limit plus one lease of at
    /// least 15 s, and aborts the handlers. Unsettled jobs are then rescued like those of a killed
    /// process, so their attempts count.
    pub async fn shutdown(mut self) {
        let limit = self.drain_limit.saturating_add(self.connectivity.lease().max(LEASE));
        if tokio::time::timeout(limit, self.stop_tasks()).await.is_err() {
            tracing::warn!(?limit, "stopping took too long; unsettled jobs will be rescued");
        }
    }

    /// Stops the tasks in order. They stay in the handle, which aborts any that are left.
    async fn stop_tasks(&mut self) {
        self.stop_relay.send_replace(true);
        let fan_outs = async {
            if let Some(relay) = &mut self.relay {
                joined(relay, "relay").await;
                self.relay = None;
            }
            // The fan-out to endpoints stops with the relay, and may be starting jobs.
            self.observer.wakes.handover.offer_ended().await;
        };
        let _ = tokio::time::timeout(RELAY_WAIT, fan_outs).await;
        self.stop_worker.send_replace(true);
        if let Some(worker) = &mut self.worker {
            joined(worker, "worker").await;
        }
        if let Some(relay) = &mut self.relay {
            joined(relay, "relay").await;
        }
        self.stop_rest.send_replace(true);
        for task in &mut self.rest {
            joined(task, "maintenance").await;
        }
    }

    /// Runs one round of maintenance now, by the engine's clock: rescues jobs, enqueues due
    /// periodic jobs, creates partitions, applies retention, cancels the jobs of deleted
    /// subscriptions, deletes expired ids, and updates alerts. The engine also does this
    /// periodically. Call it after [`Handle::advance_clock`] in tests, or after changing a
    /// retention.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`] if a step fails. Earlier
    /// steps stay committed, and the engine retries in its next round.
    pub async fn maintain(&self) -> Result<(), Error> {
        maintenance::rescue(&self.store, &self.connectivity, true).await?;
        periodic::check(&self.store, &self.wakes).await?;
        self.store.housekeeping().await?;
        alerts::check(&self.store, true).await
    }

    /// Enqueues the jobs of periodic jobs that are due now, with the engine's clock. Every process
    /// that runs a relay does so once a second; tests call it after [`Handle::advance_clock`].
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn enqueue_ticks(&self) -> Result<(), Error> {
        periodic::check(&self.store, &self.wakes).await
    }

    /// How far the engine's clock was moved forward, for tests.
    #[must_use]
    pub fn clock_is_ahead(&self) -> Duration {
        Duration::from_micros(u64::try_from(self.store.clock.shift()).unwrap_or(0))
    }

    /// Advances the engine's clock so that future work becomes due, for tests.
    pub fn advance_clock(&self, by: Duration) {
        self.store.clock.advance(by);
        self.wakes.everything();
    }

    /// Counts one lease as time in which the engine reached the database, and returns that time.
    pub(crate) fn advance_connected_time(&self) -> Duration {
        let lease = self.connectivity.lease();
        self.connectivity.advance(lease);
        lease
    }
}

impl Observer {
    /// Reports which loops are failing, since when, and why. Failing loops keep retrying; a failure
    /// that lasts more than a minute or two needs an operator.
    ///
    /// ```no_run
    /// # fn example(engine: &postrider::Handle) {
    /// for trouble in engine.health().troubles {
    ///     eprintln!("{} is in trouble: {}", trouble.part, trouble.error);
    /// }
    /// # }
    /// ```
    #[must_use]
    pub fn health(&self) -> Health {
        self.wakes.health.snapshot()
    }

    /// This engine's totals since it started.
    #[must_use]
    pub fn counts(&self) -> Counts {
        self.wakes.counters.snapshot()
    }
}

impl fmt::Debug for Observer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Observer").field("health", &self.health()).finish_non_exhaustive()
    }
}

impl Deref for Handle {
    type Target = Observer;

    fn deref(&self) -> &Observer {
        &self.observer
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        for task in self.relay.iter().chain(&self.worker).chain(&self.rest) {
            task.abort();
        }
    }
}

async fn joined(task: &mut JoinHandle<()>, name: &str) {
    if let Err(error) = task.await
        && error.is_panic()
    {
        tracing::error!(task = name, "an engine task panicked; please report it");
    }
}

/// The default name of this process: host and process id.
pub(crate) fn process_name() -> String {
    let host = std::env::var("HOSTNAME")
        .ok()
        .filter(|name| !name.trim().is_empty())
        .or_else(|| std::fs::read_to_string("/etc/hostname").ok())
        .map(|name| name.trim().to_owned())
        .filter(|name| !name.is_empty())
        .unwrap_or_else(|| "localhost".to_owned());
    format!("{host}:{}", std::process::id())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Schema;

    /// Returns an engine without tasks.
    fn handle() -> Handle {
        let database = Database::new("postgres://nobody@127.0.0.1:1/none").expect("a URL");
        let store = Store::new(&database, &Schema::default()).expect("nothing is connected yet");
        let stop = || watch::channel(false).0;
        let (wakes, waiters) = (Arc::new(Wakes::new()), Arc::new(Semaphore::new(1)));
        Handle {
            observer: Observer { store, wakes, waiters },
            connectivity: Arc::new(Connectivity::new(LEASE)),
            drain_limit: Duration::from_secs(20),
            stop_relay: stop(),
            stop_worker: stop(),
            stop_rest: stop(),
            relay: None,
            worker: None,
            rest: Vec::new(),
        }
    }

    #[tokio::test]
    async fn an_engine_one_of_whose_tasks_ended_unasked_ends_with_an_error_that_names_it() {
        let mut handle = handle();
        handle.relay = Some(tokio::spawn(async {}));
        let ended = handle.run_until(std::future::pending()).await.expect_err("a task ended");
        assert_eq!(ended.kind(), ErrorKind::Bug);
        assert!(ended.to_string().contains("relay"), "{ended}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_shutdown_ends_at_its_limit_and_aborts_the_tasks_that_hang() {
        for hanging in 0..3 {
            let (alive, mut ended) = tokio::sync::mpsc::channel::<()>(1);
            let task = tokio::spawn(async move { alive.closed().await });
            let mut handle = handle();
            match hanging {
                0 => handle.relay = Some(task),
                1 => handle.worker = Some(task),
                _ => handle.rest.push(task),
            }
            let began = tokio::time::Instant::now();
            handle.shutdown().await;
            assert_eq!(began.elapsed().as_secs(), 35);
            assert_eq!(tokio::time::timeout(LEASE, ended.recv()).await, Ok(None));
        }
    }
}
