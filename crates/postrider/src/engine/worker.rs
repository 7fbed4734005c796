//! The worker of one session: it joins the claims to the consumers, and drains them at the end.
//!
//! At shutdown, attempts may finish within the drain limit; the rest are stopped, and their jobs
//! return to pending. After a lost session, the worker waits for its aborted attempts to exit,
//! because the process's next session may claim the same jobs.

use std::sync::Arc;
use std::time::Duration;

use super::claim::{Handover, Holdings, Isolation, Scheduler, Takers};
use super::consume::{STOP_GRACE, Sinks, Supervision};
use super::lease::Phase;
use super::signals::Part;
use crate::Error;
use crate::jitter::jittered;

/// How long to wait after a claim that failed.
const CLAIM_AGAIN: Duration = Duration::from_millis(500);

/// The worker of one session.
pub(super) struct Worker {
    pub(super) scheduler: Scheduler,
    pub(super) holdings: Arc<Holdings>,
    pub(super) takers: Takers,
    pub(super) sinks: Sinks,
    pub(super) supervision: Supervision,
    pub(super) isolation: Arc<Isolation>,
}

impl Worker {
    /// Claims, at least every `poll`, until the session drains or is lost.
    pub(super) async fn run(mut self, handover: Arc<Handover>, poll: Duration, drain: Duration) {
        let status = self.supervision.status.clone();
        let signals = self.supervision.signals.clone();
        while status.read(|status| status.phase == Phase::Working) {
            let wait = tokio::select! {
                // The jobs of an interrupted claim are rescued with the session.
                () = status.until(|status| status.phase == Phase::Lost) => break,
                wait = self.turn(poll) => wait,
            };
            if wait.is_zero() {
                tokio::task::yield_now().await;
                continue;
            }
            tokio::select! {
                () = signals.wakes.work.notified() => {}
                () = tokio::time::sleep(wait) => {}
                () = status.until(|status| status.phase != Phase::Working) => {}
            }
        }
        handover.close();
        tokio::select! {
            biased;
            () = status.until(|status| status.phase == Phase::Lost) => {}
            () = self.drain(drain) => return,
        }
        let gone = self.supervision.running.closed();
        if tokio::time::timeout(STOP_GRACE + Duration::from_secs(1), gone).await.is_err() {
            tracing::warn!("some handlers cannot be stopped; their jobs may run twice at once");
        }
    }

    /// Makes one round of claims. Returns how long to wait for the next.
    async fn turn(&mut self, poll: Duration) -> Duration {
        if self.supervision.status.read(|status| status.is_expired) {
            // No job starts until the heartbeat renews the lease and wakes the worker.
            return poll;
        }
        let claimed = self.claim(poll).await;
        self.supervision.signals.health.note(Part::Claims, &claimed);
        match claimed {
            Ok(again_in) => jittered(poll).min(again_in),
            Err(error) => {
                tracing::warn!(error = &error as &dyn std::error::Error, "a claim failed");
                CLAIM_AGAIN
            }
        }
    }

    async fn claim(&mut self, poll: Duration) -> Result<Duration, Error> {
        let has_changed = self.supervision.signals.wakes.has_changed();
        let every = if has_changed { Duration::ZERO } else { poll };
        let followed = self.sinks.follow(&mut self.takers, self.scheduler.queues(), every).await;
        if has_changed || !matches!(followed, Ok(false)) {
            self.scheduler.invalidate();
        }

        // A job that reserves the process during this round waits for the jobs that it brings.
        let _round = (!self.isolation.is_reserved()).then(|| self.isolation.enter());
        // Sinks that cannot be brought up to date hold up no handler.
        let again_in = self.scheduler.round(&self.takers).await?;
        followed.map(|_| again_in)
    }

    /// Lets attempts finish within `limit`, and then asks the rest to stop.
    async fn drain(&self, limit: Duration) {
        let Supervision { status, running, signals, .. } = &self.supervision;
        self.return_lost().await;
        tokio::select! {
            () = signals.until_not_retiring() => {}
            () = running.closed() => {}
        }
        if tokio::time::timeout(limit, running.closed()).await.is_err() {
            tracing::info!(jobs = running.receiver_count(), "stopping unfinished handlers");
        }
        status.enter(Phase::Stopping);
        // A fan-out may have been under way when the drain began.
        self.holdings.until_quiet().await;
        self.return_lost().await;
    }

    async fn return_lost(&self) {
        if let Err(error) = self.holdings.return_lost().await {
            tracing::debug!(%error, "jobs of a lost claim stay until the session ends");
        }
    }
}
