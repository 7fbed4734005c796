//! Recovery from claims that committed but whose response was lost.
//!
//! Jobs that the session holds under a token unknown to the worker return to pending; known jobs
//! are never touched. A failed recovery is retried before the next claim, and any remaining jobs
//! are rescued when the session ends.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::Instant;

use super::Worker;

/// The number of polls between checks that no error prompted. A claim on a broken connection may
/// commit late, and a restore or failover may bring back a lease that the worker has settled.
const POLLS_PER_CHECK: u32 = 60;
/// The longest poll interval that counts towards this, so that checks are at most a minute apart.
const POLL_MAX: Duration = Duration::from_secs(1);

impl Worker {
    /// At shutdown, starts the jobs already handed over and returns any lost claims.
    pub(super) async fn take_last_handed(&mut self, lost: bool) {
        self.handed.close();
        if lost {
            // The jobs are rescued with the session.
            return;
        }
        while let Some(jobs) = self.handed.recv().await {
            self.start_handed(jobs);
        }
        if let Err(error) = self.return_lost_claims().await {
            tracing::debug!(%error, "jobs of a lost claim stay until the session ends");
        }
    }

    /// After the drain, returns the jobs of a fan-out that was still in progress when it began.
    pub(super) async fn return_late_handover(&mut self) {
        self.wakes.handover.offer_ended().await;
        self.answer_lost |= self.wakes.handover.answer_was_lost();
        if self.answer_lost {
            self.take_last_handed(false).await;
        }
    }

    /// Returns the jobs of possibly lost claims to pending.
    pub(super) async fn return_lost_claims(&mut self) -> Result<(), crate::Error> {
        self.leases.retain(|(_, jobs)| jobs.load(Ordering::Acquire) > 0);
        self.answer_lost |= self.wakes.handover.answer_was_lost();
        let interval = self.config.poll.min(POLL_MAX) * POLLS_PER_CHECK;
        if !self.answer_lost && self.lost_checked_at.elapsed() < interval {
            return Ok(());
        }
        // Block handovers and drain their channel, so that every valid token is known. If a fan-out
        // is in progress, try later: a hung fan-out must not block claims.
        let Some(_order) = self.wakes.handover.try_hold() else { return Ok(()) };
        while let Ok(jobs) = self.handed.try_recv() {
            self.start_handed(jobs);
        }
        let known: Vec<i64> = self.leases.iter().map(|(token, _)| *token).collect();
        let jobs = self.store.return_claims(self.session, &known).await?;
        self.lost_checked_at = Instant::now();
        self.answer_lost = false;
        if jobs > 0 {
            tracing::warn!(jobs, "a claim's response was lost; its jobs are pending again");
        }
        Ok(())
    }
}
