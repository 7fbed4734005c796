//! The next states of jobs, in a list for each statement that writes them.
//!
//! Each job stays in exactly one list until it is written.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde_json::value::RawValue;

use super::end::{AttemptEnd, AttemptResult};
use super::rule::{self, NextState, Outage, not_stored};
use crate::jitter::chance;
use crate::model::attempt::AttemptOutcome;
use crate::store::{BatchRow, CountedAttempt, JobToEnd, JobToReschedule, Whereabouts, micros};
use crate::{EndReason, Error, JobLease};

/// Outcomes grouped by the statement that writes them.
#[derive(Default)]
pub(crate) struct Decisions {
    pub(super) completed: Vec<(JobLease, Option<Box<RawValue>>)>,
    /// The jobs that completed without an output, by their batch.
    pub(super) completed_by_batch: BTreeMap<BatchRow, Vec<JobLease>>,
    pub(super) pending: Vec<JobToReschedule>,
    pub(super) ended: Vec<JobToEnd>,
    /// The lanes in which these jobs free a slot.
    pub(super) lanes: Vec<i64>,
    /// Whether any of these jobs may be in a batch.
    pub(super) in_batches: bool,
    /// Whether any of these jobs is part of a series.
    pub(super) has_series: bool,
    /// Whether the lanes' slots still need freeing, because the jobs were written singly.
    pub(super) must_free_lanes: bool,
    /// Whether a write has found that one of the lanes may have a job for the next claim.
    pub(super) lanes_expect_job: bool,
    /// The tokens of the leases that have no job left once these outcomes are written.
    pub(super) emptied_leases: Vec<i64>,
    /// The attempts to count once their outcomes are written, each with its job.
    attempts: Vec<(i64, CountedAttempt)>,
    /// The jobs that their consumer's transaction had completed already.
    pub(super) committed: Vec<i64>,
    /// The jobs whose handler has called `complete` and then failed, each with its error.
    late_failures: Vec<(i64, String)>,
    /// The jobs whose lease was lost.
    pub(crate) stale: Vec<i64>,
    /// The jobs whose outcome the database rejects even without the consumer's data.
    pub(crate) refused: Vec<(i64, Error)>,
}

impl Decisions {
    /// Adds a job that frees its slot in its lane, if it has one.
    pub(crate) fn add(&mut self, result: &AttemptResult, outage: Outage) {
        // A failure may have to hold a key, also if its lane does not list the job.
        let lane = result.terms.lane.filter(|lane| lane.is_listed || !result.end.is_done());
        self.lanes.extend(lane.map(|lane| lane.id));
        self.add_without_freeing_lane(result, outage);
    }

    /// Adds a job that has no lane, passes its slot there on, or whose lane is listed already.
    pub(super) fn add_without_freeing_lane(&mut self, result: &AttemptResult, outage: Outage) {
        self.in_batches |= result.terms.is_batched;
        self.has_series |= result.series().is_some();

        // A completion needs no jitter, whose random number would cost a system call.
        let has_no_delay =
            result.end.outcome() == AttemptOutcome::Completed && !result.may_be_settled;
        let next = rule::next(result, outage, if has_no_delay { 0.0 } else { chance() });

        let outcome = match next {
            // The charts go by the reason: a crash has failed even if it uses no attempt.
            _ if matches!(result.end, AttemptEnd::Unwanted { .. }) => AttemptOutcome::Released,
            NextState::Pending { .. } if matches!(result.end, AttemptEnd::Crashed { .. }) => {
                AttemptOutcome::Retry
            }
            NextState::Completed(_) => AttemptOutcome::Completed,
            NextState::Pending { outcome, .. } => outcome,
            NextState::Discarded { .. } => AttemptOutcome::Discarded,
        };
        let subscription_id = result.terms.subscription_id;
        let counted = CountedAttempt { subscription_id, outcome, took: result.took };
        self.attempts.push((result.lease.job_id, counted));

        if result.may_be_settled
            && let Some(error) = result.end.failure()
        {
            self.late_failures.push((result.lease.job_id, error.to_owned()));
        }

        self.push(result, next);
    }

    /// Puts a job into the list of the statement that writes its `next` state.
    fn push(&mut self, result: &AttemptResult, next: NextState) {
        let AttemptResult { lease, may_be_settled, .. } = *result;
        let lane = result.terms.lane.map(|lane| lane.id);

        let reason = match next {
            // A failure while the database was down is no fault of the job.
            NextState::Pending { outcome: AttemptOutcome::Unreached, .. } => EndReason::Unreachable,
            // A consumer that is done has failed if its transaction did not commit.
            _ => result.reason().unwrap_or(EndReason::Failed),
        };

        match next {
            NextState::Completed(output) => match result.batch.filter(|_| output.is_none()) {
                Some(batch) => self.completed_by_batch.entry(batch).or_default().push(lease),
                None => self.completed.push((lease, output)),
            },
            NextState::Pending { delay, outcome, error, blocks_lane } => {
                self.pending.push(JobToReschedule {
                    lease,
                    delay_us: micros(delay),
                    outcome,
                    reason,
                    error,
                    may_be_settled,
                    report: result.report.clone(),
                    blocks: lane.filter(|_| blocks_lane),
                });
            }
            NextState::Discarded { error, parks_lane } => self.ended.push(JobToEnd {
                lease,
                outcome: AttemptOutcome::Discarded,
                reason,
                error: Some(error),
                may_be_settled,
                report: result.report.clone(),
                parks: lane.filter(|_| parks_lane),
            }),
        }
    }

    /// The lanes to free, and whether batches may need splitting, as the store takes them.
    pub(super) fn whereabouts(&self) -> Whereabouts<'_> {
        Whereabouts { lanes: &self.lanes, in_batches: self.in_batches }
    }

    /// Takes the attempts whose outcomes the database has accepted. Call it when none is unwritten.
    pub(super) fn take_settled(&mut self) -> impl Iterator<Item = CountedAttempt> {
        let refused = self.refused.iter().map(|(job, _)| job);
        let unsettled: BTreeSet<i64> = self.stale.iter().chain(refused).copied().collect();
        let committed: BTreeSet<i64> = self.committed.drain(..).collect();

        // A completed job has no place for an error, so only the log can keep it.
        for (job, error) in self.late_failures.drain(..).filter(|it| committed.contains(&it.0)) {
            tracing::warn!(
                job,
                error,
                "a handler failed after its `complete` had committed, so nothing retries that; do \
                 the work before the commit"
            );
        }

        self.attempts.drain(..).filter_map(move |(job, mut attempt)| {
            // A job that its consumer's transaction completed counts as completed. A stopped job
            // does not, because a rescue may be why it is gone.
            if committed.contains(&job) && attempt.outcome != AttemptOutcome::Released {
                attempt.outcome = AttemptOutcome::Completed;
            }
            (!unsettled.contains(&job)).then_some(attempt)
        })
    }

    /// Takes back the decisions that are not written yet, and returns their jobs.
    pub(super) fn undecide(&mut self) -> Vec<i64> {
        let jobs: Vec<i64> = self.jobs().collect();
        self.attempts.retain(|(job, _)| !jobs.contains(job));
        self.late_failures.retain(|(job, _)| !jobs.contains(job));

        self.completed = Default::default();
        self.completed_by_batch = Default::default();
        self.pending = Default::default();
        self.ended = Default::default();
        jobs
    }

    /// Takes the outcomes, each on its own, in the order of writing. Lanes are freed together
    /// afterwards, except that a lane to be blocked or parked is updated with its job.
    pub(super) fn singles(&mut self) -> VecDeque<Self> {
        self.must_free_lanes = !self.lanes.is_empty();

        // The jobs of a series complete in their order.
        self.completed.sort_by_key(|(lease, _)| lease.job_id);
        let completed = self.completed.drain(..);
        let completed = completed.map(|job| Self { completed: vec![job], ..Self::default() });
        let pending = self.pending.drain(..).map(|job| {
            let lanes = job.blocks.into_iter().collect();
            Self { pending: vec![job], lanes, ..Self::default() }
        });
        let ended = self.ended.drain(..).map(|job| {
            let lanes = job.parks.into_iter().collect();
            Self { ended: vec![job], lanes, ..Self::default() }
        });

        let in_batches = self.in_batches;
        completed.chain(pending).chain(ended).map(|single| Self { in_batches, ..single }).collect()
    }

    /// Restores an outcome that [`Self::singles`] split off.
    pub(super) fn take_back(&mut self, single: Self) {
        self.completed.extend(single.completed);
        self.pending.extend(single.pending);
        self.ended.extend(single.ended);
    }

    /// The jobs that are not written yet.
    pub(super) fn jobs(&self) -> impl Iterator<Item = i64> {
        let completed = self.completed.iter().map(|(lease, _)| lease);
        let completed =
            completed.chain(self.completed_by_batch.values().flatten()).map(|lease| lease.job_id);
        let pending = self.pending.iter().map(|job| job.lease.job_id);
        completed.chain(pending).chain(self.ended.iter().map(|job| job.lease.job_id))
    }

    /// Returns a copy in which a note replaces the outputs and errors that the database rejected.
    pub(super) fn noted(&self, refusal: &Error) -> Self {
        let note = not_stored(&refusal.to_string());
        let replaced = |error: &Option<String>| {
            error.as_ref().map(|_| format!("the handler's result cannot be stored: {refusal}"))
        };

        let completed = self.completed.iter().map(|(lease, output)| {
            let note = output.as_ref().and_then(|_| note.clone());
            (*lease, note)
        });
        let pending = self.pending.iter().map(|job| JobToReschedule {
            error: replaced(&job.error),
            report: None,
            ..job.clone()
        });
        let ended = self.ended.iter().map(|job| JobToEnd {
            error: replaced(&job.error),
            report: None,
            ..job.clone()
        });

        Self {
            completed: completed.collect(),
            pending: pending.collect(),
            ended: ended.collect(),
            lanes: self.lanes.clone(),
            in_batches: self.in_batches,
            ..Self::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_decisions_for_a_batch_are_taken_back_like_any_other() {
        let row = BatchRow { id: 1, token: 7, size: 2 };
        let job = JobLease { job_id: 2, token: 7 };
        let completed_by_batch = BTreeMap::from([(row, vec![job])]);
        let mut decisions = Decisions { completed_by_batch, ..Decisions::default() };
        assert_eq!(decisions.undecide(), [2]);
        assert!(decisions.completed_by_batch.is_empty());
    }
}
