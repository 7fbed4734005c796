//! Keeps a handler that blocks its thread from costing the process its leases.
//!
//! Handlers share the application's runtime with the heartbeats. A blocked thread may be the one
//! that was to poll all sockets and timers, or the runtime's only one. So a thread outside the
//! runtime looks at the handlers' polls. While one lasts, it does three things:
//!
//! 1. It wakes another thread of the runtime, which then takes over the sockets and timers.
//! 2. It renews the sessions whose heartbeat is late all the same, on a connection of its own.
//! 3. It names the handler in the log.
//!
//! It renews only until the handler has blocked for as long as its job's timeout. A process that
//! hangs for good must lose its jobs.

use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError, Weak};
use std::time::{Duration, Instant};

use futures_util::StreamExt as _;
use tokio::runtime::{self, Handle};
use tracing::Dispatch;

use super::Heartbeat;

const LOOK_EVERY: Duration = Duration::from_millis(100);
/// A poll that lasts this long is logged. A busy machine can make a shorter one of any handler.
const WARN_AFTER: Duration = Duration::from_secs(2);
/// How many sessions of a fleet are renewed at once.
const RENEWALS_MAX: usize = 8;

/// The threads that have polled a handler.
static THREADS: Mutex<Vec<Weak<Current>>> = Mutex::new(Vec::new());
static HEARTBEATS: Mutex<Vec<(runtime::Id, Weak<Heartbeat>)>> = Mutex::new(Vec::new());

/// The poll in which a thread is.
type Current = Mutex<Option<Poll>>;

thread_local! {
    static CURRENT: Arc<Current> = {
        let current = Arc::default();
        lock(&THREADS).push(Arc::downgrade(&current));
        current
    };
}

#[derive(Clone)]
struct Poll {
    call: Arc<WatchedCall>,
    began: Instant,
    is_logged: bool,
}

/// A call of an application's handler.
struct WatchedCall {
    kind: Arc<str>,
    job_id: i64,
    timeout: Duration,
    runtime: Handle,
    log: Dispatch,
}

/// Runs a heartbeat on the current runtime, and lets the watchdog stand in for it.
pub(crate) async fn run_guarded(heartbeat: Heartbeat) {
    let heartbeat = Arc::new(heartbeat);
    guard(&heartbeat);
    heartbeat.run().await;
}

fn guard(heartbeat: &Arc<Heartbeat>) {
    let mut heartbeats = lock(&HEARTBEATS);
    heartbeats.retain(|(_, heartbeat)| heartbeat.strong_count() > 0);
    heartbeats.push((Handle::current().id(), Arc::downgrade(heartbeat)));
}

/// Shows the watchdog each poll of a handler's `work`.
pub(crate) async fn watch<F: Future>(
    kind: Arc<str>,
    job_id: i64,
    timeout: Duration,
    work: F,
) -> F::Output {
    /// Ends the poll, also after a panic. A test's handler may run an engine of its own, so there
    /// can be an outer poll.
    struct Polling(Option<Poll>);

    impl Drop for Polling {
        fn drop(&mut self) {
            CURRENT.with(|current| *lock(current) = self.0.take());
        }
    }

    start();
    let log = tracing::dispatcher::get_default(Dispatch::clone);
    let call = Arc::new(WatchedCall { kind, job_id, timeout, runtime: Handle::current(), log });

    let mut work = pin!(work);
    std::future::poll_fn(|context| {
        let poll = Poll { call: Arc::clone(&call), began: Instant::now(), is_logged: false };
        let _polling = Polling(CURRENT.with(|current| lock(current).replace(poll)));
        work.as_mut().poll(context)
    })
    .await
}

/// Starts the process's watchdog, unless it runs.
fn start() {
    static STARTED: Once = Once::new();
    STARTED.call_once(|| {
        let thread = std::thread::Builder::new().name("postrider-watchdog".to_owned());
        if let Err(error) = thread.spawn(run) {
            tracing::warn!(%error, "a handler that blocks its thread will not be noticed");
        }
    });
}

fn run() {
    loop {
        std::thread::sleep(LOOK_EVERY);
        let blocking = blocking_polls();

        for Poll { call, .. } in &blocking {
            drop(call.runtime.spawn(async {}));
        }

        let late = late_heartbeats(&blocking);
        if late.is_empty() {
            continue;
        }
        // The end of this runtime closes the connections of the round.
        let Ok(own) = runtime::Builder::new_current_thread().enable_all().build() else { continue };

        let renew = async |heartbeat: Arc<Heartbeat>| heartbeat.stand_in().await;
        let renewing = futures_util::stream::iter(late).for_each_concurrent(RENEWALS_MAX, renew);
        tracing::dispatcher::with_default(&blocking[0].call.log, || own.block_on(renewing));
    }
}

/// Returns the polls that have lasted since the last look, and logs each long one once.
fn blocking_polls() -> Vec<Poll> {
    let mut blocking = Vec::new();
    let mut to_log = Vec::new();

    lock(&THREADS).retain(|thread| {
        let Some(current) = thread.upgrade() else { return false };
        if let Some(poll) = lock(&current).as_mut().filter(|it| it.began.elapsed() >= LOOK_EVERY) {
            if !poll.is_logged && poll.began.elapsed() >= WARN_AFTER {
                poll.is_logged = true;
                to_log.push(Arc::clone(&poll.call));
            }
            blocking.push(poll.clone());
        }
        true
    });

    for call in to_log {
        tracing::dispatcher::with_default(&call.log, || {
            tracing::warn!(
                kind = %call.kind,
                job = call.job_id,
                "a handler has blocked its thread for {WARN_AFTER:?}, and may hold up other tasks; \
                 move that work to `tokio::task::spawn_blocking`"
            );
        });
    }
    blocking
}

/// Returns the late heartbeats of the runtimes in which a handler blocks within its timeout.
fn late_heartbeats(blocking: &[Poll]) -> Vec<Arc<Heartbeat>> {
    let is_blocked = |id: &runtime::Id| {
        let in_time = blocking.iter().filter(|poll| poll.began.elapsed() < poll.call.timeout);
        in_time.map(|poll| poll.call.runtime.id()).any(|blocked| blocked == *id)
    };

    let heartbeats = lock(&HEARTBEATS);
    let blocked = heartbeats.iter().filter(|(runtime, _)| is_blocked(runtime));
    blocked.filter_map(|(_, heartbeat)| heartbeat.upgrade()).filter(|it| it.is_late()).collect()
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // A panic cannot leave these values inconsistent.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
