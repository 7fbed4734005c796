//! The settler, which writes the outcomes of a session's attempts in chunks.
//!
//! A stale outcome is logged and dropped. A failed write is retried until it succeeds or the
//! session ends, however long an outage lasts. An outcome that the database rejects is deferred so
//! that it blocks no others.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use postrider_core::Outcome;
use tokio::sync::mpsc;
use uuid::Uuid;

use super::chunk::{emptied_leases, gather};
use super::decisions::Decisions;
use super::end::{AttemptEnd, AttemptResult, SlotAction};
use super::rule::Outage;
use super::write::write;
use crate::engine::signals::{Part, Signals};
use crate::model::attempt::AttemptOutcome;
use crate::store::{CountedAttempt, Store};
use crate::{Error, ErrorKind};

/// The bounds of the backoff after a failed write.
const AGAIN_MIN: Duration = Duration::from_millis(100);
const AGAIN_MAX: Duration = Duration::from_secs(5);
/// How long a write may take before the settler looks for a lock that blocks it.
const SLOW_WRITE: Duration = Duration::from_secs(2);

/// Settles the attempts of one session.
pub(crate) struct Settler {
    store: Store,
    session: Uuid,
    signals: Arc<Signals>,
    /// The outcomes that the database rejected.
    deferred: Vec<AttemptResult>,
    retry_deferred_at: Instant,
}

/// The jobs of a chunk that could not be settled.
#[derive(Default)]
struct UnsettledJobs {
    /// The jobs whose lease this process had lost.
    stale: Vec<i64>,
    /// The jobs whose outcome the database refuses.
    refused: Vec<i64>,
}

impl Settler {
    pub(crate) fn new(store: Store, session: Uuid, signals: Arc<Signals>) -> Self {
        Self { store, session, signals, deferred: Vec::new(), retry_deferred_at: Instant::now() }
    }

    /// Settles until the last sender is gone. Attempts that arrive together are written together.
    pub(crate) async fn run(mut self, mut results: mpsc::UnboundedReceiver<Vec<AttemptResult>>) {
        loop {
            let retry = tokio::time::sleep_until(self.retry_deferred_at.into());
            let attempts = tokio::select! {
                first = results.recv() => {
                    let Some(first) = first else { break };
                    gather(first, &mut results).await
                }
                () = retry, if !self.deferred.is_empty() => std::mem::take(&mut self.deferred),
            };
            self.settle(attempts).await;
        }
        self.finish().await;
    }

    /// Settles attempts at once, for a caller that does not [`Settler::run`]. The deferred outcomes
    /// go first if their next try is due.
    pub(crate) async fn settle_with_deferred(&mut self, attempts: Vec<AttemptResult>) {
        if !self.deferred.is_empty() && self.retry_deferred_at <= Instant::now() {
            let deferred = std::mem::take(&mut self.deferred);
            self.settle(deferred).await;
        }
        if !attempts.is_empty() {
            self.settle(attempts).await;
        }
    }

    /// When the outcomes that the database has rejected are tried again, if there are any.
    pub(crate) fn retry_at(&self) -> Option<tokio::time::Instant> {
        (!self.deferred.is_empty()).then(|| self.retry_deferred_at.into())
    }

    /// Counts attempts whose jobs a fan-out has completed, and frees what they used.
    pub(crate) fn note_completed(&mut self, attempts: Vec<AttemptResult>) {
        if attempts.is_empty() {
            return;
        }

        self.store.count_attempts(attempts.iter().map(|attempt| CountedAttempt {
            subscription_id: attempt.terms.subscription_id,
            outcome: AttemptOutcome::Completed,
            took: attempt.took,
        }));
        for count in attempts.iter().filter_map(|attempt| attempt.resources.unsettled.as_ref()) {
            count.fetch_sub(1, Ordering::AcqRel);
        }
        // Such a round wakes the worker itself, if that may wait for the slots.
        self.release_slots(attempts, &UnsettledJobs::default());
    }

    /// Makes the last try for the deferred outcomes.
    pub(crate) async fn finish(&mut self) {
        if !self.deferred.is_empty() {
            let attempts = std::mem::take(&mut self.deferred);
            self.settle(attempts).await;
        }
        if !self.deferred.is_empty() {
            let jobs = Vec::from_iter(self.deferred.iter().map(|attempt| attempt.lease.job_id));
            tracing::error!(?jobs, "could not write the outcomes; the jobs will run again");
        }
    }

    /// Settles a chunk: decides the next state of each job, writes it, and frees what the job used.
    async fn settle(&mut self, attempts: Vec<AttemptResult>) {
        let mut decisions = self.decide(&attempts).await;

        let is_written = self.write_with_retries(&mut decisions, &attempts).await;
        let lanes_expect_job = decisions.iter().any(|part| part.lanes_expect_job);

        let unsettled = if is_written {
            self.release_leases(decisions, &attempts).await
        } else {
            let jobs = attempts.len();
            crate::log_rarely!(
                warn,
                cause = "lost",
                jobs,
                "the lease was lost before the outcomes were written"
            );
            let stale = attempts.iter().map(|attempt| attempt.lease.job_id).collect();
            UnsettledJobs { stale, refused: Vec::new() }
        };

        // A job that did not complete may be due again.
        let may_be_due = lanes_expect_job || attempts.iter().any(|attempt| !attempt.end.is_done());
        if self.release_slots(attempts, &unsettled) {
            let wakes = &self.signals.wakes;
            let wake = if may_be_due { &wakes.work } else { &wakes.slots };
            wake.notify_one();
        }
    }

    /// Decides the next states, in two parts that are written in order. Jobs that free a slot of a
    /// lane come second, so that the other jobs do not pay for locking lanes.
    async fn decide(&self, attempts: &[AttemptResult]) -> [Decisions; 2] {
        let mut others = Decisions::default();
        let mut in_lanes = Decisions::default();
        let mut leases_in_lanes = HashSet::new();

        for (attempt, outage) in attempts.iter().zip(self.outages(attempts).await) {
            let frees_slot = matches!(attempt.resources.slot, SlotAction::Release(_));
            if attempt.terms.lane.is_some() && frees_slot {
                leases_in_lanes.insert(attempt.lease.token);
                in_lanes.add(attempt, outage);
            } else {
                others.add_without_freeing_lane(attempt, outage);
            }
        }

        // A lease with jobs in both parts is empty only after the second.
        for token in emptied_leases(attempts) {
            let part = if leases_in_lanes.contains(&token) { &mut in_lanes } else { &mut others };
            part.emptied_leases.push(token);
        }
        [others, in_lanes]
    }

    /// Writes decisions until that succeeds. Returns false if the session ended first.
    async fn write_with_retries(
        &self,
        decisions: &mut [Decisions; 2],
        attempts: &[AttemptResult],
    ) -> bool {
        let mut wait = AGAIN_MIN;

        while let Err(error) = self.write_watched(decisions, attempts).await {
            if matches!(self.store.session_is_live(self.session).await, Ok(false)) {
                return false;
            }
            crate::log_rarely!(
                warn,
                cause = error,
                error = &error as &dyn std::error::Error,
                "outcomes could not be written yet"
            );
            self.signals.health.failed(Part::Settles, &error);

            tokio::time::sleep(wait).await;
            wait = (wait * 2).min(AGAIN_MAX);

            if error.kind() == ErrorKind::Unreachable {
                self.decide_again(decisions, attempts).await;
            }
        }
        true
    }

    /// Writes decisions, and warns if that waits long for a locked job. To skip such jobs instead,
    /// every settle would have to lock its rows before it changes them.
    async fn write_watched(
        &self,
        decisions: &mut [Decisions; 2],
        attempts: &[AttemptResult],
    ) -> Result<(), Error> {
        let watch = async {
            tokio::time::sleep(SLOW_WRITE).await;
            Box::pin(self.warn_of_lock(attempts)).await;
            std::future::pending().await
        };

        tokio::select! {
            biased;
            written = self.write_both(decisions) => written,
            never = watch => never,
        }
    }

    async fn warn_of_lock(&self, attempts: &[AttemptResult]) {
        let jobs = Vec::from_iter(attempts.iter().map(|attempt| attempt.lease.job_id));
        let Ok(Some((job, backend))) = self.store.contended_job(&jobs).await else { return };

        crate::log_rarely!(
            warn,
            cause = job,
            job,
            backend,
            "an open transaction has locked a job, which holds up the outcomes of this worker's \
             other jobs too; commit soon after a call such as `cancel_job`"
        );
    }

    async fn write_both(&self, [others, in_lanes]: &mut [Decisions; 2]) -> Result<(), Error> {
        write(&self.store, self.session, others).await?;
        write(&self.store, self.session, in_lanes).await
    }

    /// Decides the unwritten outcomes again after the database proved unreachable. The same outage
    /// may have made their attempts fail, which then do not count.
    async fn decide_again(&self, decisions: &mut [Decisions; 2], attempts: &[AttemptResult]) {
        let outages = self.outages(attempts).await;

        for part in decisions {
            let unwritten = part.undecide();
            for (attempt, outage) in attempts.iter().zip(&outages) {
                if unwritten.contains(&attempt.lease.job_id) {
                    // `undecide` has kept the job's lane.
                    part.add_without_freeing_lane(attempt, *outage);
                }
            }
        }
    }

    /// Counts written jobs off their leases, and deletes the emptied leases that the writes have
    /// left. Returns the jobs that were not settled.
    async fn release_leases(
        &self,
        decisions: [Decisions; 2],
        attempts: &[AttemptResult],
    ) -> UnsettledJobs {
        let mut unsettled = UnsettledJobs::default();
        let mut emptied_leases = Vec::new();
        for part in decisions {
            unsettled.stale.extend(part.stale);
            emptied_leases.extend(part.emptied_leases);
            for (job, error) in part.refused {
                self.signals.health.failed(Part::Settles, &error);
                unsettled.refused.push(job);
            }
        }

        for attempt in attempts {
            if let Some(count) = &attempt.resources.unsettled
                && !unsettled.refused.contains(&attempt.lease.job_id)
            {
                count.fetch_sub(1, Ordering::AcqRel);
            }
        }

        if !emptied_leases.is_empty()
            && let Err(error) = self.store.release_leases(&emptied_leases).await
        {
            // The lease rows stay until the session ends; the rescue removes them then.
            tracing::debug!(%error, "leases could not be released");
        }
        unsettled
    }

    /// Releases or passes on the slots of a chunk's jobs, and returns whether any is free now. A
    /// job whose outcome was rejected keeps its slot, and is deferred.
    fn release_slots(&mut self, attempts: Vec<AttemptResult>, unsettled: &UnsettledJobs) -> bool {
        let mut has_freed = false;
        for mut attempt in attempts {
            // An isolated job does not wait for a deferred outcome, which may be rejected for long.
            drop(attempt.resources.occupant.take());

            let job = attempt.lease.job_id;
            if unsettled.refused.contains(&job) {
                self.deferred.push(attempt);
                continue;
            }
            match attempt.resources.slot {
                SlotAction::PassOn(next) if !unsettled.stale.contains(&job) => _ = next.send(()),
                _ => has_freed = true,
            }
        }

        if self.deferred.is_empty() {
            self.signals.health.set_ok(Part::Settles);
        } else if !unsettled.refused.is_empty() {
            self.retry_deferred_at = Instant::now() + AGAIN_MAX;
        }

        self.signals.wakes.settled();
        self.store.followers.note_news();
        has_freed
    }

    /// Determines for each attempt whether an outage affected it, and for how long.
    async fn outages(&self, attempts: &[AttemptResult]) -> Vec<Outage> {
        let affected = attempts.iter().filter(|attempt| {
            matches!(attempt.end, AttemptEnd::Unreached(_)) || self.lacked_database(attempt)
        });
        let jobs: Vec<i64> = affected.map(|attempt| attempt.lease.job_id).collect();

        let mut durations = HashMap::new();
        if !jobs.is_empty() {
            match self.store.unreached_for(&jobs).await {
                Ok(known) => durations = known,
                // Without a duration, the job gets the first backoff step.
                Err(error) => tracing::debug!(%error, "could not read the duration of the outage"),
            }
        }

        let outage = |attempt: &AttemptResult| Outage {
            of_database: self.lacked_database(attempt),
            so_far: durations.get(&attempt.lease.job_id).copied().unwrap_or_default(),
        };
        attempts.iter().map(outage).collect()
    }

    /// Whether an attempt may have failed because the database was unreachable since its start.
    fn lacked_database(&self, attempt: &AttemptResult) -> bool {
        let may_have_failed = attempt.may_be_settled
            || matches!(
                attempt.end,
                AttemptEnd::Outcome(Outcome::Retry(_)) | AttemptEnd::Crashed { .. }
            );
        may_have_failed
            && attempt.started_at.is_some_and(|at| self.signals.health.was_away_since(at))
    }
}
