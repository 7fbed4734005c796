//! Starting and stopping the engine's tasks.
//!
//! Shutdown stops the relay first, then the worker, and renews the lease until the last handler has
//! finished. Each step may wait for the database, so one limit covers them all. A panic in a task
//! is a bug: it is logged and stops the engine, so that the process does not continue half working.

use std::fmt;
use std::future::Future;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::SinkKind;
use postrider_system::StopSignals;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinHandle;
use tracing::{Instrument as _, Span};

use super::claim::Handover;
use super::consume::LocalOwner;
use super::lease::{Connectivity, LEASE, rescue};
use super::loops::Loop;
use super::observer::Observer;
use super::poll::Poll;
use super::relay::{Relay, RelayConfig};
use super::session::{Config, Sessions};
use super::signals::{Counters, Signals, listener};
use super::upkeep::{alerts, backpressure, housekeeping, periodic, replay, waits};
use crate::store::Store;
use crate::{Database, Error, ErrorKind};

/// How often the engine checks that its tasks are still running.
const TASKS_CHECK_EVERY: Duration = Duration::from_secs(1);
/// How long a shutdown lets the fan-outs finish their passes before the worker begins to drain.
const RELAY_WAIT: Duration = Duration::from_secs(5);

/// The validated configuration from the builder.
#[derive(Clone)]
pub(super) struct EngineParts {
    pub(super) store: Store,
    /// The database used for `LISTEN` and session locks.
    pub(super) direct: Database,
    pub(super) config: Config,
    pub(super) relay: Option<RelayConfig>,
    pub(super) maintains: bool,
    pub(super) listens: bool,
    pub(super) lease: Duration,
    pub(super) waiters_max: usize,
    pub(super) counters: Arc<Counters>,
    /// The id of the delivery job kind, if this process turns events into deliveries to endpoints.
    pub(super) delivery_kind: Option<i32>,
}

impl EngineParts {
    /// Shares the limits and the counters of the engine of a fleet's main database.
    pub(super) fn share_process_with(&mut self, main: &Self) {
        self.config.process_limits.clone_from(&main.config.process_limits);
        self.config.isolation.clone_from(&main.config.isolation);
        self.counters = Arc::clone(&main.counters);
    }

    /// The names of the sinks whose jobs the engine takes without a handler.
    pub(super) fn sinks(&self) -> Vec<&'static str> {
        let sinks = self.config.sinks.iter().map(|sink| sink.kind);
        sinks.chain(self.delivery_kind.map(|_| SinkKind::Webhook)).map(SinkKind::as_str).collect()
    }
}

/// A running engine, from [`EngineBuilder::start`](crate::EngineBuilder::start). End it with
/// [`Handle::run_until`] or [`Handle::shutdown`].
///
/// **Dropping the handle aborts the engine**, and logs a warning. Other processes then rescue its
/// running jobs when the lease expires.
///
/// It dereferences to an [`Observer`], which reports the engine's health and waits for jobs.
/// [`Handle::observer`] returns one that other tasks can keep.
pub struct Handle {
    observer: Observer,
    connectivity: Arc<Connectivity>,
    drain_limit: Duration,
    stages: Stages,
}

/// The engine's tasks, in the order in which they stop.
#[derive(Default)]
struct Stages {
    fan_outs: Stage,
    worker: Stage,
    background: Stage,
    /// Whether the application has the handle, and has not asked for its end.
    warns_if_dropped: bool,
}

impl Drop for Stages {
    fn drop(&mut self) {
        if self.warns_if_dropped && !std::thread::panicking() {
            tracing::warn!(
                "the engine is aborted, because its `Handle` was dropped; keep the handle, and end \
                 it with `run_until` or `shutdown`"
            );
        }
    }
}

impl Stages {
    fn tasks(&self) -> impl Iterator<Item = &(Loop, JoinHandle<()>)> {
        [&self.fan_outs, &self.worker, &self.background].into_iter().flat_map(|stage| &stage.tasks)
    }
}

/// Tasks that are stopped together, and aborted when this is dropped.
#[derive(Default)]
struct Stage {
    stop: watch::Sender<bool>,
    tasks: Vec<(Loop, JoinHandle<()>)>,
    /// Names a database of a fleet in the tasks' logs.
    span: Option<Span>,
}

impl Stage {
    fn new(span: Option<Span>) -> Self {
        Self { stop: watch::Sender::new(false), tasks: Vec::new(), span }
    }

    /// Starts a loop. Its name is a [`Loop`], so that it must say what wakes a sleeping database.
    fn spawn<F>(&mut self, name: Loop, task: impl FnOnce(watch::Receiver<bool>) -> F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let span = self.span.clone().unwrap_or_else(Span::none);
        self.tasks.push((name, tokio::spawn(task(self.stop.subscribe()).instrument(span))));
    }

    /// Tells the tasks to stop, and waits for them. Cancel-safe.
    async fn stop(&mut self) {
        self.stop.send_replace(true);
        while let Some((name, task)) = self.tasks.last_mut() {
            if task.await.is_err_and(|error| error.is_panic()) {
                tracing::error!(task = name.as_str(), "an engine task panicked; please report it");
            }
            self.tasks.pop();
        }
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        self.tasks.iter().for_each(|(_, task)| task.abort());
    }
}

/// Opens the session and starts every task.
pub(super) async fn start(parts: EngineParts) -> Result<Handle, Error> {
    let sinks = parts.sinks();
    let signals = Arc::new(Signals { counters: parts.counters, ..Signals::default() });
    let handover = Arc::new(Handover::default());
    let local_owner = LocalOwner::default();
    let connectivity = Arc::new(Connectivity::new(parts.lease));
    let store = || parts.store.clone();
    let in_background = || parts.store.in_background();
    let drain_limit = parts.config.drain_limit;

    let sessions = Sessions {
        config: parts.config,
        store: store(),
        _reservation: parts.store.reserve_for_renewals(),
        connectivity: Arc::clone(&connectivity),
        signals: Arc::clone(&signals),
        handover: Arc::clone(&handover),
        local_owner: local_owner.clone(),
    };
    let session = sessions.open().await?;

    let span = parts.store.listed().map(|_| Span::current());
    let mut fan_outs = Stage::new(span.clone());
    let mut worker = Stage::new(span.clone());
    let mut background = Stage::new(span);

    let interval = sessions.config.poll;
    let poll = Poll::new(in_background(), signals.clone(), handover.clone(), sinks, interval);
    background.spawn(Loop::Poll, |stop| poll.run(stop));
    background.spawn(Loop::Rescue, |stop| {
        rescue::run(store(), connectivity.clone(), signals.clone(), stop)
    });
    background.spawn(Loop::Waits, |stop| waits::run(store(), signals.clone(), stop));

    if parts.maintains {
        background.spawn(Loop::Housekeeping, |stop| {
            housekeeping::run(in_background(), signals.clone(), stop)
        });
        background.spawn(Loop::Backpressure, |stop| {
            backpressure::run(in_background(), signals.clone(), stop)
        });
        background.spawn(Loop::Alerts, |stop| alerts::run(in_background(), signals.clone(), stop));
    }

    #[cfg(feature = "webhook")]
    if let Some(kind) = parts.delivery_kind {
        use super::relay::endpoints::Expander;
        let expander = Expander::new(store(), signals.clone(), handover.clone(), kind);
        fan_outs.spawn(Loop::Endpoints, |stop| expander.run(stop));
    }

    if parts.listens {
        let direct = parts.direct.clone();
        background
            .spawn(Loop::Listener, |stop| listener::run(direct, store(), signals.clone(), stop));
    }

    if let Some(config) = parts.relay {
        background.spawn(Loop::Periodic, |stop| periodic::run(store(), signals.clone(), stop));
        background.spawn(Loop::Replay, |stop| replay::run(store(), signals.clone(), stop));
        let relay =
            Relay::new(store(), config, signals.clone(), handover, local_owner, parts.direct);
        fan_outs.spawn(Loop::Relay, |stop| relay.run(session.id, parts.lease, stop));
    }

    worker.spawn(Loop::Worker, |stop| sessions.run(session, stop));

    let waiters = Arc::new(Semaphore::new(parts.waiters_max));
    let observer = Observer { store: store(), signals, waiters };
    let stages = Stages { fan_outs, worker, background, warns_if_dropped: false };
    Ok(Handle { observer, connectivity, drain_limit, stages })
}

impl Handle {
    /// Runs until `shutdown` resolves, then [shuts down gracefully](Handle::shutdown). Also shuts
    /// down if an engine task exits unexpectedly, which indicates a bug. A database outage does not
    /// stop the engine; [`Observer::health`] reports outages.
    ///
    /// The engine listens for no signal itself, so pass [`stop_signal`].
    ///
    /// # Errors
    /// [`ErrorKind::Bug`] if a task exited unexpectedly. Exit with a failure code in that case, so
    /// that the process is restarted.
    pub async fn run_until(self, shutdown: impl Future<Output = ()> + Send) -> Result<(), Error> {
        self.run_while(shutdown).await
    }

    /// Runs beside a `server` until that has ended, then [shuts down gracefully](Handle::shutdown)
    /// and returns the server's result. The server's last requests can therefore still wait for
    /// their jobs.
    ///
    /// With axum, pass `axum::serve(listener, app).with_graceful_shutdown(stop_signal())`.
    ///
    /// # Errors
    /// As for [`Handle::run_until`]. The server is then dropped.
    pub async fn run_while<S: IntoFuture>(mut self, server: S) -> Result<S::Output, Error> {
        self.stages.warns_if_dropped = false;
        let ended = tokio::select! {
            result = server => Ok(result),
            name = self.task_ended() => {
                tracing::error!(task = name, "an engine task exited unexpectedly; stopping");
                Err(Error::new(ErrorKind::Bug, format!("an engine task exited: {name}"))
                    .with_hint("restart the process, and please report this with its log"))
            }
        };

        self.shutdown().await;
        ended
    }

    /// Returns a view of this engine that can be cloned and moved to other tasks, for example for a
    /// health check. Take it before [`Handle::run_until`] consumes the handle.
    #[must_use]
    pub fn observer(&self) -> Observer {
        self.observer.clone()
    }

    /// Makes dropping the handle log a warning, unless its end is asked for first.
    pub(super) fn warn_if_dropped(&mut self) {
        self.stages.warns_if_dropped = true;
    }

    /// Adds a task that stops together with the worker.
    pub(super) fn spawn<F>(&mut self, name: Loop, task: impl FnOnce(watch::Receiver<bool>) -> F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        self.stages.worker.spawn(name, task);
    }

    /// Stops everything but the running attempts and their lease.
    pub(super) async fn retire(&mut self) {
        self.observer.signals.is_retiring.send_replace(true);

        let Stages { fan_outs, worker, background, .. } = &mut self.stages;
        let _ = tokio::time::timeout(RELAY_WAIT, std::mem::take(fan_outs).stop()).await;
        worker.stop.send_replace(true);
        let _ = tokio::time::timeout(RELAY_WAIT, std::mem::take(background).stop()).await;
    }

    /// Waits for the attempts of a retired engine. The drain limit begins only with `shutdown`.
    pub(super) async fn finish(mut self, shutdown: impl Future<Output = ()> + Send) {
        tokio::select! {
            () = self.stages.worker.stop() => return,
            () = shutdown => {}
        }

        self.signals.is_retiring.send_replace(false);
        self.shutdown().await;
    }

    /// Returns the name of a task that exited unexpectedly.
    pub(super) fn ended_task(&self) -> Option<&'static str> {
        self.stages.tasks().find(|(_, task)| task.is_finished()).map(|(name, _)| name.as_str())
    }

    /// Returns the names of the tasks, and the store that they share.
    pub(crate) fn tasks(&self) -> (Vec<&'static str>, &Store) {
        (self.stages.tasks().map(|(name, _)| name.as_str()).collect(), &self.observer.store)
    }

    /// Makes every loop look for work.
    pub(crate) fn wake_loops(&self) {
        Loop::VARIANTS.into_iter().for_each(|one| self.signals.wakes.wake(one));
    }

    /// Resolves with the name of a task that exited unexpectedly.
    async fn task_ended(&mut self) -> &'static str {
        loop {
            if let Some(name) = self.ended_task() {
                return name;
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
        self.stages.warns_if_dropped = false;
        let limit = self.drain_limit.saturating_add(self.connectivity.lease().max(LEASE));
        if tokio::time::timeout(limit, self.stop_tasks()).await.is_err() {
            tracing::warn!(?limit, "stopping took too long; unsettled jobs will be rescued");
        }
    }

    /// Stops the tasks in order. They stay in the handle, which aborts any that are left.
    async fn stop_tasks(&mut self) {
        let Stages { fan_outs, worker, background, .. } = &mut self.stages;
        let _ = tokio::time::timeout(RELAY_WAIT, fan_outs.stop()).await;
        worker.stop().await;
        fan_outs.stop().await;
        background.stop().await;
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
        rescue::rescue(&self.store, &self.connectivity, rescue::EVER).await?;
        periodic::check(&self.store, &self.signals).await?;
        self.store.write_tally().await;

        // Housekeeping skips a table that stays locked for 50 ms. These locks pause the engine's
        // own housekeeping and alerts, whose table locks could make this round skip one.
        let _housekeeping = self.signals.housekeeping.lock().await;
        let _checking = self.signals.checking.lock().await;
        self.store.housekeeping().await?;
        alerts::Checks::new().run(&self.store, true).await
    }

    /// Enqueues the jobs of periodic jobs and schedules that are due now, and discards expired
    /// jobs, with the engine's clock. Every process that runs a relay does so once a second; tests
    /// call it after [`Handle::advance_clock`].
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn enqueue_ticks(&self) -> Result<(), Error> {
        periodic::check(&self.store, &self.signals).await
    }

    /// Runs one chunk of a replay now, by the engine's clock, and returns whether one was due.
    /// Every process with a relay does so by itself; tests call this to go step by step.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn advance_replay(&self) -> Result<bool, Error> {
        Ok(replay::advance(&self.store, &self.signals, false).await?.is_zero())
    }

    /// How far the engine's clock was moved forward, for tests.
    #[must_use]
    pub fn clock_is_ahead(&self) -> Duration {
        Duration::from_micros(u64::try_from(self.store.clock.shift()).unwrap_or(0))
    }

    /// Advances this engine's clock so that future work becomes due, for tests. It returns before
    /// that work has run; wait for it with [`Observer::await_job`] or [`Observer::await_handled`].
    pub fn advance_clock(&self, by: Duration) {
        self.store.clock.advance(by);
        self.signals.wakes.everything();
    }

    /// Counts one lease as time in which the engine reached the database, and returns that time.
    pub(crate) fn advance_connected_time(&self) -> Duration {
        let lease = self.connectivity.lease();
        self.connectivity.advance(lease);
        lease
    }
}

/// Resolves at Ctrl-C, or at the signal with which a container or a service is stopped. Pass it to
/// [`Handle::run_until`], or to your server.
///
/// It catches the signals from this call on, so call it before a start that must not be cut off.
///
/// # Panics
/// Outside a Tokio runtime with an I/O driver, or if the signals cannot be caught.
pub fn stop_signal() -> impl Future<Output = ()> + Send + 'static {
    let mut signals = StopSignals::new().expect("the signals to stop can be caught");
    async move {
        signals.next().await;
    }
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle").field("observer", &self.observer).finish_non_exhaustive()
    }
}

impl Deref for Handle {
    type Target = Observer;

    fn deref(&self) -> &Observer {
        &self.observer
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Schema;

    /// Returns an engine without tasks.
    fn handle() -> Handle {
        let database = Database::new("postgres://nobody@127.0.0.1:1/none").expect("a URL");
        let store = Store::new(&database, &Schema::default());
        let signals = Arc::default();
        let waiters = Arc::new(Semaphore::new(1));
        Handle {
            observer: Observer { store, signals, waiters },
            connectivity: Arc::new(Connectivity::new(LEASE)),
            drain_limit: Duration::from_secs(20),
            stages: Stages::default(),
        }
    }

    #[tokio::test]
    async fn an_engine_one_of_whose_tasks_ended_unasked_ends_with_an_error_that_names_it() {
        let mut handle = handle();
        handle.stages.fan_outs.spawn(Loop::Relay, |_| async {});
        let ended = handle.run_until(std::future::pending()).await.expect_err("a task ended");
        assert_eq!(ended.kind(), ErrorKind::Bug);
        assert!(ended.to_string().contains("relay"), "{ended}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_shutdown_ends_at_its_limit_and_aborts_the_tasks_that_hang() {
        for hanging in 0..3 {
            let (alive, mut ended) = tokio::sync::mpsc::channel::<()>(1);
            let mut handle = handle();
            let Stages { fan_outs, worker, background, .. } = &mut handle.stages;
            let stages = [fan_outs, worker, background];
            stages[hanging].spawn(Loop::Worker, |_| async move { alive.closed().await });

            let began = tokio::time::Instant::now();
            handle.shutdown().await;
            assert_eq!(began.elapsed().as_secs(), 35);
            assert_eq!(tokio::time::timeout(LEASE, ended.recv()).await, Ok(None));
        }
    }
}
