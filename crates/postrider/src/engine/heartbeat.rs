//! The heartbeat, which renews a session's lease while the process lives.
//!
//! Only the session row is renewed. Updating job rows would block behind handlers that settle in
//! their own transactions; jobs are fenced by their tokens instead. The heartbeat has two dedicated
//! connections and uses the second when a response is late, so neither a busy pool nor a half-open
//! socket costs the lease.
//!
//! A session is lost only when the database reports that it has ended, and is never renewed after
//! that. During an outage the heartbeat retries indefinitely. Handlers keep running and their
//! outcomes wait, because other processes may be cut off too and stopping would waste the work.
//! Jobs in lanes or globally limited queues must not run twice at once, so they stop when the lease
//! expires, without using up an attempt.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use uuid::Uuid;

use super::connectivity::Connectivity;
use super::health::Part;
use super::wake::Wakes;
use crate::Error;
use crate::store::{Renewed, Store};

/// How long a session lives without renewal. A killed process's jobs are rescued within this time
/// plus the rescue interval.
pub(crate) const LEASE: Duration = Duration::from_secs(15);
/// The maximum number of renewals in flight, each on its own connection.
const OPEN_MAX: usize = 2;
/// The retry delay after an error.
const AGAIN: Duration = Duration::from_secs(1);
/// The minimum response timeout, however short the lease is.
const ANSWER_MIN: Duration = Duration::from_secs(5);

/// Watches whether the session's lease is still valid.
#[derive(Debug, Clone)]
pub(crate) struct LeaseStatus(watch::Receiver<bool>);

impl LeaseStatus {
    pub(crate) fn new() -> (watch::Sender<bool>, Self) {
        let (sender, is_valid) = watch::channel(true);
        (sender, Self(is_valid))
    }

    /// Whether the lease has expired.
    pub(crate) fn is_over(&self) -> bool {
        !*self.0.borrow()
    }

    /// Resolves when the lease has expired.
    pub(crate) async fn over(&mut self) {
        if self.0.wait_for(|is_valid| !is_valid).await.is_err() {
            // The heartbeat has exited, and the end of the session is signalled separately.
            std::future::pending::<()>().await;
        }
    }

    /// Resolves when the lease has expired, but only for an exclusive job. Other jobs keep running,
    /// because running them twice breaks no guarantee.
    pub(crate) async fn over_for(&mut self, is_exclusive: bool) {
        match is_exclusive {
            true => self.over().await,
            false => std::future::pending().await,
        }
    }

    /// Resolves when the lease is valid again.
    pub(crate) async fn renewed(&mut self) {
        if self.0.wait_for(|is_valid| *is_valid).await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

/// Renews the lease of one session.
pub(crate) struct Heartbeat {
    store: Store,
    session: Uuid,
    /// An instant no later than the start of the lease.
    opened_at: Instant,
    connectivity: Arc<Connectivity>,
    wakes: Arc<Wakes>,
    /// Tells the worker which jobs were cancelled.
    cancelled: mpsc::UnboundedSender<Vec<i64>>,
    is_valid: watch::Sender<bool>,
}

impl Heartbeat {
    pub(crate) fn new(
        store: Store,
        (session, opened_at): (Uuid, Instant),
        connectivity: Arc<Connectivity>,
        wakes: Arc<Wakes>,
        cancelled: mpsc::UnboundedSender<Vec<i64>>,
        is_valid: watch::Sender<bool>,
    ) -> Self {
        Self { store, session, opened_at, connectivity, wakes, cancelled, is_valid }
    }

    /// Creates a store with connections dedicated to the heartbeat.
    pub(crate) fn store(store: &Store, lease: Duration) -> Result<Store, Error> {
        store.apart(OPEN_MAX, (lease * 2 / 3).max(ANSWER_MIN))
    }

    /// Renews until `stop` turns true or the database says that the session has ended.
    pub(crate) async fn run(self, mut stop: watch::Receiver<bool>) {
        let lease = self.connectivity.lease();
        // Three chances within a lease.
        let every = lease / 3;
        let (mut renewed_at, mut next) = (self.opened_at, self.opened_at + every);
        let mut open = FuturesUnordered::new();
        loop {
            let is_valid = *self.is_valid.borrow();
            tokio::select! {
                biased;
                _ = stop.wait_for(|stop| *stop) => return,
                Some((sent_at, answer)) = open.next() => match answer {
                    Ok(Some(renewed)) => {
                        renewed_at = renewed_at.max(sent_at);
                        self.renewed(renewed, renewed_at.elapsed() < lease);
                        // The second connection is needed only while the first is unresponsive.
                        self.store.drop_unused(every * 2);
                    }
                    Ok(None) => {
                        tracing::warn!("the session was expired; opening a new session");
                        return;
                    }
                    // A later renewal has already succeeded.
                    Err(_) if sent_at < renewed_at => {}
                    Err(error) => {
                        tracing::warn!(%error, "the session could not be renewed");
                        self.wakes.health.failed(Part::Lease, &error);
                        self.connectivity.broke();
                        next = next.min(Instant::now() + AGAIN.min(every));
                    }
                },
                () = tokio::time::sleep_until(next) => {
                    next = Instant::now() + every;
                    if !open.is_empty() {
                        tracing::warn!("renewing the session is slow");
                        let error = "the database is not responding".to_owned();
                        self.wakes.health.set_failing(Part::Lease, error);
                    }
                    if open.len() < OPEN_MAX {
                        open.push(self.renew(lease));
                    }
                }
                () = tokio::time::sleep_until(renewed_at + lease), if is_valid => {
                    tracing::warn!("the lease expired; stopping jobs in lanes and limited queues");
                    self.is_valid.send_replace(false);
                }
            }
        }
    }

    /// Sends a renewal. Returns the time of sending with the result.
    async fn renew(&self, lease: Duration) -> (Instant, Result<Option<Renewed>, Error>) {
        let sent_at = Instant::now();
        (sent_at, self.store.renew_session(self.session, lease).await)
    }

    /// Publishes the results of a successful renewal.
    fn renewed(&self, renewed: Renewed, is_valid: bool) {
        self.connectivity.renewed(renewed.renewal);
        self.wakes.health.set_ok(Part::Lease);
        if !renewed.cancelled.is_empty() {
            // The worker is gone only when the engine is stopping anyway.
            let _ = self.cancelled.send(renewed.cancelled);
        }
        let was_valid = self.is_valid.send_replace(is_valid);
        if is_valid && !was_valid {
            tracing::info!("the lease was renewed; resuming jobs");
            self.wakes.work.notify_one();
        }
    }
}
