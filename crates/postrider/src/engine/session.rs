//! Runs the successive sessions of a process.
//!
//! When the database reports that a session has ended, its handlers are stopped and their outcomes
//! rejected. A new session opens once those handlers have exited, as far as they can be stopped. An
//! outage alone never ends a session; see [`super::heartbeat`].
//!
//! At shutdown the lease is renewed until the last outcome is written, unless the database is down.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::{SinkType, Subscription};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::Instant;
use uuid::Uuid;

use super::connectivity::Connectivity;
use super::handler::Handler;
use super::health::Part;
use super::heartbeat::{Heartbeat, LeaseStatus};
use super::neighbours::Presence;
use super::wake::Wakes;
use super::worker::{Registered, Stop, Worker, WorkerConfig};
use crate::Error;
use crate::store::Store;

/// The wait between attempts to open a new session.
const SESSION_AGAIN: Duration = Duration::from_secs(1);

/// How a session ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ended {
    /// Shutdown was requested.
    Stopped,
    /// The database ended the session, or the worker exited.
    Lost,
}

/// State shared by all sessions of an engine.
pub(super) struct Sessions {
    pub(super) store: Store,
    /// The heartbeat's dedicated store.
    pub(super) renewals: Store,
    pub(super) subscriptions: Vec<Subscription>,
    pub(super) handlers: Vec<Handler>,
    pub(super) sinks: Vec<SinkType>,
    pub(super) function_slots: usize,
    pub(super) queues: HashMap<String, usize>,
    pub(super) name: String,
    pub(super) master_key_ids: Vec<String>,
    pub(super) runs_relay: bool,
    pub(super) poll: Duration,
    pub(super) drain_limit: Duration,
    pub(super) connectivity: Arc<Connectivity>,
    pub(super) wakes: Arc<Wakes>,
}

/// An open session with the handlers that it registered.
pub(super) struct Session {
    pub(super) id: Uuid,
    /// An instant no later than the start of the lease.
    opened_at: Instant,
    /// Shows other engines in this process that the session is alive.
    _presence: Presence,
    config: Arc<WorkerConfig>,
}

impl Sessions {
    /// Opens a session and registers the handlers under it.
    pub(super) async fn open(&self) -> Result<Session, Error> {
        let (id, opened_at) = (self.store.mark().session_id(), Instant::now());
        let presence = Presence::of(id);
        let lease = self.connectivity.lease();
        let renewal = self
            .store
            .open_session(id, &self.name, self.runs_relay, lease, &self.master_key_ids)
            .await?;
        self.connectivity.renewed(renewal);
        let declared = match self.subscriptions.is_empty() {
            true => Vec::new(),
            false => self.store.declare(&[], &self.subscriptions, Some(id)).await?.subscription_ids,
        };
        let stored = self.store.subscriptions().await?;
        let registered = declared
            .into_iter()
            .zip(self.subscriptions.iter().zip(&self.handlers))
            .map(|(id, (subscription, handler))| {
                // Newer code or an operator may have changed the queue.
                let queue = stored.iter().find(|known| known.id == id).map_or_else(
                    || subscription.policy.queue.clone(),
                    |known| known.declared.policy.queue.clone(),
                );
                let name = subscription.name.as_str().into();
                let queue_is_foreign = queue != subscription.policy.queue;
                (id, Registered { name, queue, queue_is_foreign, handler: handler.clone() })
            })
            .collect();
        let config = WorkerConfig {
            queues: self.queues.clone(),
            registered,
            sinks: self.sinks.clone(),
            function_slots: self.function_slots,
            poll: self.poll,
            drain_limit: self.drain_limit,
        };
        Ok(Session { id, opened_at, _presence: presence, config: Arc::new(config) })
    }

    /// Runs one session after another until told to stop.
    pub(super) async fn run(self, mut session: Session, mut stop: watch::Receiver<bool>) {
        loop {
            match self.run_one(&session, stop.clone()).await {
                Ended::Stopped => break,
                Ended::Lost => {}
            }
            session = loop {
                let opened = self.open().await;
                self.wakes.health.note(Part::Lease, &opened);
                match opened {
                    Ok(session) => break session,
                    Err(error) => tracing::warn!(%error, "no new session could be opened yet"),
                }
                tokio::select! {
                    () = tokio::time::sleep(SESSION_AGAIN) => {}
                    _ = stop.wait_for(|stop| *stop) => return,
                }
            };
        }
        let closed = self.store.close_session(session.id).await;
        // Drop the globs that only this session still needed.
        let narrowed = if closed.is_ok() { self.store.narrow_globs().await } else { closed };
        if let Err(error) = narrowed {
            tracing::debug!(%error, "the session could not be closed; its lease will expire");
        }
    }

    /// Ends a session whose worker is gone, so that its jobs are rescued.
    async fn end(&self, session: Uuid) {
        if let Err(error) = self.store.close_session(session).await {
            tracing::warn!(%error, "the session could not be closed; its lease will expire");
        }
    }

    /// Runs one session to its end: claims until told to stop, then drains, renewing all along.
    async fn run_one(&self, session: &Session, mut stop: watch::Receiver<bool>) -> Ended {
        let (cancelled, cancelled_jobs) = mpsc::unbounded_channel();
        let (stop_heartbeat, heartbeat_stops) = watch::channel(false);
        let (stop_this, this_stops) = watch::channel(Stop::Not);
        let (status_sender, mut lease_status) = LeaseStatus::new();
        let heartbeat = Heartbeat::new(
            self.renewals.clone(),
            (session.id, session.opened_at),
            Arc::clone(&self.connectivity),
            Arc::clone(&self.wakes),
            cancelled,
            status_sender,
        );
        let mut heartbeat = Owned(tokio::spawn(heartbeat.run(heartbeat_stops)));
        let (worker, settling) = Worker::new(
            self.store.clone(),
            session.id,
            Arc::clone(&session.config),
            Arc::clone(&self.wakes),
            lease_status.clone(),
        );
        let mut working = Owned(tokio::spawn(worker.run(this_stops, cancelled_jobs)));
        // Before shutdown, the heartbeat exits only if the session is lost.
        let (mut lost, mut worker_ended) = (false, false);
        tokio::select! {
            _ = &mut heartbeat.0 => lost = true,
            _ = &mut working.0 => worker_ended = true,
            _ = stop.wait_for(|stop| *stop) => {}
        }
        if worker_ended {
            // The worker panicked. Its jobs must not stay under a lease that is still renewed.
            tracing::error!("the worker exited unexpectedly; opening a new session");
            self.end(session.id).await;
            return Ended::Lost;
        }
        if !lost {
            stop_this.send_replace(Stop::Gracefully);
            tokio::select! {
                _ = &mut working.0 => {}
                _ = &mut heartbeat.0 => lost = true,
            }
        }
        if lost {
            stop_this.send_replace(Stop::SessionLost);
            // The handlers must exit before the next session can start the same jobs.
            let _ = (&mut working.0).await;
            return Ended::Lost;
        }
        // The settler ends when the last outcome is written or known to be stale.
        tokio::select! {
            _ = settling => {}
            _ = &mut heartbeat.0 => lost = true,
            () = lease_status.over() => tracing::warn!(
                "stopping while the database is down; unsettled jobs will run again"
            ),
        }
        stop_heartbeat.send_replace(true);
        if lost { Ended::Lost } else { Ended::Stopped }
    }
}

/// A task that is aborted when dropped.
struct Owned<T>(JoinHandle<T>);

impl<T> Drop for Owned<T> {
    fn drop(&mut self) {
        self.0.abort();
    }
}
