//! The worker of one session: it joins the claims to the consumers, and drains them at the end.
//!
//! # The way of a job
//!
//! | Step | Where | Result |
//! |---|---|---|
//! | 1. Claim due jobs for the free slots | `Scheduler::round`, `claimer::claim` | `ClaimedJob` |
//! | 2. Give each job a slot | `SessionLeases::hand_out` | `JobWithSlot` |
//! | 3. Arrange jobs into calls | `Dispatcher::dispatch`, `Supervisor::accept` | `SupervisedJob` |
//! | 4. Do the work of its `JobInput` | `Supervisor::run`, `Consumer::consume` | `CallResult` |
//! | 5. Set each job's `AttemptEnd` | `Supervisor::conclude` | `AttemptResult` |
//! | 6. Decide between done, retry and discard | `Settler::decide`, `rule::next` | `NextState` |
//! | 7. Write that, and free the slot | `settle::write`, `Settler::release_slots` | |
//!
//! Steps 1 and 2 are in `claim/`, and run in the worker's task. Steps 3 to 5 are in `consume/`: the
//! dispatcher starts a task for the supervisor, which starts one for the consumer. Steps 6 and 7
//! are in `settle/`, and run in the settler's task, for many jobs at once. The jobs of streams take
//! steps 1 to 3, 6 and 7 with their owner instead; see `consume/stream.rs`.
//!
//! # The end of a session
//!
//! At shutdown, attempts may finish within the drain limit; the rest are stopped, and their jobs
//! return to pending. After a lost session, the worker waits for its aborted attempts to exit,
//! because the process's next session may claim the same jobs.

use std::sync::Arc;
use std::time::Duration;

use super::claim::{Dispatchers, Handover, Isolation, Scheduler, SessionLeases};
use super::consume::{Owner, STOP_GRACE, Sinks, SupervisorContext};
use super::lease::{Phase, Status};
use super::signals::Part;
use crate::Error;

/// How long to wait after a claim that failed.
const CLAIM_AGAIN: Duration = Duration::from_millis(500);

/// The worker of one session.
pub(super) struct Worker {
    pub(super) scheduler: Scheduler,
    pub(super) leases: Arc<SessionLeases>,
    pub(super) dispatchers: Dispatchers,
    pub(super) sinks: Sinks,
    pub(super) owner: Arc<Owner>,
    pub(super) context: SupervisorContext,
    pub(super) isolation: Arc<Isolation>,
    pub(super) is_single_run: bool,
}

impl Worker {
    /// Claims until the session drains or is lost, and then ends its attempts.
    pub(super) async fn run(mut self, handover: Arc<Handover>, poll: Duration, drain: Duration) {
        self.claim_while_working(poll).await;
        handover.close();

        tokio::select! {
            biased;
            () = self.context.status.until(|status| status.phase == Phase::Lost) => {}
            () = self.drain(drain) => return,
        }

        // The session is lost, so the supervisors are aborting their calls.
        let exited = self.context.running.closed();
        if tokio::time::timeout(STOP_GRACE + Duration::from_secs(1), exited).await.is_err() {
            tracing::warn!("some handlers cannot be stopped; their jobs may run twice at once");
        }
    }

    /// Claims whenever the worker is woken, or expects a job. `poll` is the poll interval.
    async fn claim_while_working(&mut self, poll: Duration) {
        let status = self.context.status.clone();
        let signals = Arc::clone(&self.context.signals);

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

            // A handler may have enqueued the next job. If nothing announces that, its end is the
            // best time to look.
            let wakes_on_settle =
                self.scheduler.lacks_slots() || !signals.wakes.are_jobs_announced();
            tokio::select! {
                () = signals.wakes.work.notified() => {}
                () = signals.wakes.slots.notified(), if wakes_on_settle => {}
                () = tokio::time::sleep(wait) => {}
                () = status.until(|status| status.phase != Phase::Working) => {}
            }
        }
    }

    /// Makes one round of claims. Returns how long to wait for the next.
    async fn turn(&mut self, poll: Duration) -> Duration {
        if self.context.status.read(Status::is_expired) {
            // No job starts until the heartbeat renews the lease and wakes the worker.
            return poll;
        }

        let claimed = self.claim(poll).await;
        self.context.signals.health.note(Part::Claims, &claimed);
        match claimed {
            Ok(again_in) => {
                let upkeep_in = self.scheduler.until_upkeep().min(self.sinks.until_retry());
                again_in.min(upkeep_in.max(poll))
            }
            Err(error) => {
                crate::log_rarely!(
                    warn,
                    cause = error,
                    error = &error as &dyn std::error::Error,
                    "a claim failed"
                );
                CLAIM_AGAIN
            }
        }
    }

    /// Brings the sinks up to date, and claims. Returns when more jobs may be due.
    async fn claim(&mut self, poll: Duration) -> Result<Duration, Error> {
        let wakes = &self.context.signals.wakes;
        let is_polled = wakes.is_polled();
        let has_changed = wakes.take_change();
        let every = match (has_changed, is_polled) {
            (true, _) => Duration::ZERO,
            (false, true) => Duration::MAX,
            (false, false) => poll,
        };

        let refreshed =
            self.sinks.refresh(&mut self.dispatchers, self.scheduler.queues(), every).await;
        let may_differ = has_changed || !matches!(refreshed, Ok(false));
        if may_differ {
            self.scheduler.invalidate();
            self.scheduler.set_streams(self.owner.owned());
        }

        // The round counts as a job in the process, so that an isolated job also waits for the jobs
        // that the round is about to bring.
        let _round = (!self.isolation.is_reserved()).then(|| self.isolation.enter());
        // An error about the sinks is returned only after the round, so that it delays no handler.
        let again_in = self.scheduler.round(&self.dispatchers, is_polled).await;

        // This follows the round, which has fetched the slots of new streams.
        if may_differ {
            self.owner.reconsider();
        }
        refreshed.and(again_in)
    }

    /// Lets attempts finish within `limit`, and then asks the rest to stop.
    async fn drain(&self, limit: Duration) {
        let SupervisorContext { status, running, signals, .. } = &self.context;
        self.return_lost().await;

        // A fleet's retired engine may finish its jobs without a limit, until the process stops.
        tokio::select! {
            () = signals.until_not_retiring() => {}
            () = running.closed() => {}
        }
        if tokio::time::timeout(limit, running.closed()).await.is_err() {
            let jobs = running.receiver_count();
            if self.is_single_run {
                // No attempt is used, so a job that outlasts every single run would never be
                // noticed.
                tracing::warn!(
                    jobs,
                    "jobs had not finished at the end of this run, and start again in the next; \
                     if that repeats, raise the deadline, or divide them into steps"
                );
            } else {
                tracing::info!(jobs, "stopping unfinished handlers");
            }
        }

        status.enter(Phase::Stopping);
        // A fan-out that was under way when the drain began may still start jobs, or lose them.
        self.leases.until_fan_outs_end().await;
        self.return_lost().await;
    }

    async fn return_lost(&self) {
        if let Err(error) = self.leases.return_lost().await {
            tracing::debug!(%error, "jobs of a lost claim stay until the session ends");
        }
    }
}
