//! The heartbeat, which renews a session's lease while the process lives.
//!
//! Only the session row is renewed. Updating job rows would block behind handlers that settle in
//! their own transactions; jobs are fenced by their tokens instead.
//!
//! The pool reserves a connection for renewals, and gives a second when a response is late. So
//! neither busy work nor a half-open socket costs the lease. If the reserved connection is lost,
//! the server has no other, and work keeps all of the pool's, the listener's connection stands in.
//! It does not for a pool without any connection: that engine cannot work, so others should.
//!
//! A session is lost only when the database reports that it has ended, and is never renewed after
//! that. During an outage the heartbeat retries indefinitely. Handlers keep running and their
//! outcomes wait, because other processes may be cut off too and stopping would waste the work.
//! Jobs in lanes or globally limited queues must not run twice at once, and nothing is sent without
//! a lease. Those jobs stop when the lease expires, without using up an attempt.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::time::Instant;
use uuid::Uuid;

use super::connectivity::Connectivity;
use super::status::{Phase, SessionStatus, Status};
use crate::Error;
use crate::engine::loops::Loop;
use crate::engine::signals::{Part, Signals};
use crate::store::{Renewed, Store};

/// How long a session lives without renewal. A killed process's jobs are rescued within this time
/// plus the rescue interval.
pub(crate) const LEASE: Duration = Duration::from_secs(15);
/// The maximum number of renewals in flight through the pool, each on its own connection.
const IN_FLIGHT_MAX: usize = 2;
/// The retry delay after an error.
const AGAIN: Duration = Duration::from_secs(1);
/// The minimum response timeout, however short the lease is.
const ANSWER_MIN: Duration = Duration::from_secs(5);

/// When a renewal was sent, and its result.
type Answered = (Instant, Result<Option<Renewed>, Error>);

/// Renews the lease of one session.
pub(crate) struct Heartbeat {
    /// A store from [`Heartbeat::store`].
    pub(crate) store: Store,
    pub(crate) session: Uuid,
    /// An instant no later than the start of the lease.
    pub(crate) opened_at: Instant,
    pub(crate) connectivity: Arc<Connectivity>,
    pub(crate) signals: Arc<Signals>,
    pub(crate) status: SessionStatus,
}

impl Heartbeat {
    /// Returns a store whose response timeout suits `lease`.
    pub(crate) fn store(store: &Store, lease: Duration) -> Store {
        store.with_answer_limit((lease * 2 / 3).max(ANSWER_MIN))
    }

    /// Renews until the database says that the session has ended.
    pub(crate) async fn run(self: Arc<Self>) {
        let lease = self.connectivity.lease();
        // The session gets three renewals within a lease, so that two may fail.
        let every = lease / 3;
        let mut renewed_at = self.opened_at;
        let mut next = self.opened_at + every;
        let mut is_expiry_announced = false;
        let mut in_flight = FuturesUnordered::new();
        let mut on_listener = FuturesUnordered::new();

        loop {
            let (sent_at, answer) = tokio::select! {
                biased;
                Some(answered) = in_flight.next() => answered,
                Some(answered) = on_listener.next() => match answered {
                    Some(answered) => answered,
                    None => continue,
                },
                () = tokio::time::sleep_until(next) => {
                    next = Instant::now() + every;
                    if !in_flight.is_empty() {
                        crate::log_rarely!(warn, cause = "slow", "renewing the session is slow");
                        let error = "the database is not responding".to_owned();
                        self.signals.health.set_failing(Part::Lease, error);
                    }
                    if in_flight.len() < IN_FLIGHT_MAX {
                        in_flight.push(self.renew(lease));
                    }
                    if on_listener.is_empty() {
                        on_listener.push(self.renew_if_crowded_out(every / 5, lease));
                    }
                    continue;
                }
                () = tokio::time::sleep_until(renewed_at + lease), if !is_expiry_announced => {
                    renewed_at = self.renewed_at();
                    if renewed_at.elapsed() < lease {
                        continue;
                    }
                    tracing::warn!("the lease expired; stopping jobs in lanes and limited queues");
                    self.status.announce_expiry();
                    is_expiry_announced = true;
                    continue;
                }
            };

            renewed_at = self.renewed_at();
            match answer {
                Ok(Some(renewed)) => {
                    renewed_at = renewed_at.max(sent_at);
                    is_expiry_announced &= renewed_at.elapsed() >= lease;
                    self.renewed(renewed, renewed_at + lease);
                    self.signals.wakes.note_commit(sent_at.elapsed());
                }
                Ok(None) => {
                    tracing::warn!("the session was expired; opening a new session");
                    return;
                }
                // A later renewal has already succeeded.
                Err(_) if sent_at < renewed_at => {}
                Err(error) => {
                    crate::log_rarely!(
                        warn, cause = error,
                        %error, "the session could not be renewed"
                    );
                    self.signals.health.failed(Part::Lease, &error);
                    self.connectivity.broke();
                    next = next.min(Instant::now() + AGAIN.min(every));
                }
            }
        }
    }

    /// Returns when the last successful renewal was sent, which may have been the watchdog's.
    fn renewed_at(&self) -> Instant {
        self.status.read(Status::expires_at) - self.connectivity.lease()
    }

    /// Whether a renewal is overdue, although the session goes on.
    pub(super) fn is_late(&self) -> bool {
        let is_overdue = self.renewed_at().elapsed() > self.connectivity.lease() * 2 / 5;
        is_overdue && self.status.read(|status| status.phase != Phase::Lost)
    }

    /// Renews once for a heartbeat whose runtime is blocked. That runtime drives the pool's
    /// connections, so this opens its own.
    pub(super) async fn stand_in(&self) {
        let lease = self.connectivity.lease();
        let renewing = async {
            let client = self.store.database().connect().await?;
            let sent_at = Instant::now();
            let renewed = self.store.renew_session_on(&client, self.session, lease).await?;
            Ok::<_, Error>(renewed.map(|renewed| self.renewed(renewed, sent_at + lease)))
        };

        // The other sessions of the round must not expire while this one waits.
        if !matches!(tokio::time::timeout(lease / 3, renewing).await, Ok(Ok(Some(())))) {
            // The heartbeat will find the reason and report it, once it runs again.
            tokio::time::sleep(AGAIN.min(lease / 10)).await;
        }
    }

    async fn renew(&self, lease: Duration) -> Answered {
        let sent_at = Instant::now();
        (sent_at, self.store.renew_session(self.session, lease).await)
    }

    /// Renews on the listener's connection, if work keeps a renewal waiting after `patience`.
    async fn renew_if_crowded_out(&self, patience: Duration, lease: Duration) -> Option<Answered> {
        tokio::time::sleep(patience).await;
        if !self.store.is_renewal_crowded_out() {
            return None;
        }

        let listening = self.signals.connection.borrow().upgrade()?;
        let sent_at = Instant::now();
        Some((sent_at, self.store.renew_session_on(&listening.client, self.session, lease).await))
    }

    /// Publishes the results of a successful renewal.
    fn renewed(&self, renewed: Renewed, expires_at: Instant) {
        self.connectivity.renewed(renewed.renewal);
        self.signals.health.set_ok(Part::Lease);

        let was_expired = self.status.read(Status::is_expired);
        self.status.renew(expires_at, renewed.cancelled);
        if was_expired && !self.status.read(Status::is_expired) {
            tracing::info!("the lease was renewed; resuming jobs");
            self.signals.wakes.wake(Loop::Worker);
        }
    }
}
