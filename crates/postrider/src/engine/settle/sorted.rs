//! Decides the next state of each attempt's job, and groups the jobs by settle statement.
//!
//! Each attempt stays in exactly one group until it is written.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use postrider_core::text::storable;
use postrider_core::{OnFailure, Outcome, has_large_exponents};
use serde_json::value::RawValue;

use super::SNOOZE_MAX;
use crate::engine::attempt::{End, Finished};
use crate::engine::unreached::Unreached;
use crate::jitter::chance;
use crate::model::attempt::AttemptOutcome;
use crate::store::{Ended, PendingAgain, micros};
use crate::{Error, JobLease};

/// The outages that affected a batch.
#[derive(Debug, Default)]
pub(super) struct Outage {
    /// How long each job's receiver has been unreachable.
    pub(super) unreached_for: HashMap<i64, Duration>,
    /// The jobs whose handlers failed during a database outage.
    pub(super) without_database: HashSet<i64>,
}

/// Outcomes grouped by the statement that writes them.
#[derive(Default)]
pub(super) struct Sorted {
    pub(super) completed: Vec<(JobLease, Option<Box<RawValue>>)>,
    pub(super) pending: Vec<PendingAgain>,
    pub(super) ended: Vec<Ended>,
    /// The lanes of these jobs.
    pub(super) lanes: Vec<i64>,
    /// Whether the lanes' slots still need freeing, because the jobs were written singly.
    pub(super) frees_lanes: bool,
    /// The tokens of leases that this batch empties.
    pub(super) over: Vec<i64>,
    /// The jobs whose lease was lost.
    pub(super) stale: Vec<i64>,
    /// The jobs whose outcome the database rejects even without the handler's data.
    pub(super) refused: Vec<i64>,
}

impl Sorted {
    /// Decides the next state of each attempt's job.
    pub(super) fn of(batch: &[&Finished], outage: &Outage) -> Self {
        let leaves = batch.iter().filter(|attempt| attempt.prefetch.is_none());
        let lanes = leaves.filter_map(|attempt| attempt.lane).map(|lane| lane.id);
        let mut sorted = Self { lanes: lanes.collect(), ..Self::default() };
        for attempt in batch {
            let lease = attempt.lease;
            let so_far = outage.unreached_for.get(&lease.job_id).copied().unwrap_or_default();
            match &attempt.end {
                End::Outcome(Outcome::Done(output)) => {
                    let is_long = |json: &RawValue| has_large_exponents(json.get());
                    let output = match output.as_deref().is_some_and(is_long) {
                        true => not_stored("the exponents of its numbers make it too long"),
                        false => output.clone(),
                    };
                    sorted.completed.push((lease, output));
                }
                End::Duplicate => {
                    let note = serde_json::json!({ "duplicate": true });
                    sorted.completed.push((lease, serde_json::value::to_raw_value(&note).ok()));
                }
                End::Unreached(reason) => {
                    sort_unreached(attempt, reason, so_far, &mut sorted);
                }
                End::Outcome(Outcome::Retry(error))
                    if outage.without_database.contains(&lease.job_id) =>
                {
                    let reason = Unreached::by_policy(error.clone(), Duration::ZERO);
                    sort_unreached(attempt, &reason, so_far, &mut sorted);
                }
                End::Outcome(Outcome::Retry(error)) => sort_retry(attempt, error, &mut sorted),
                End::Outcome(Outcome::Discard(error)) => {
                    sort_failed(attempt, storable(error), &mut sorted);
                }
                End::Outcome(Outcome::Snooze(wait)) => {
                    let delay_us = micros((*wait).min(SNOOZE_MAX));
                    sorted.pending.push(again(attempt, delay_us, AttemptOutcome::Snoozed, None));
                }
                End::Stopped => {
                    sorted.pending.push(again(attempt, 0, AttemptOutcome::Released, None));
                }
                End::Unstarted => {
                    sorted.pending.push(again(attempt, 0, AttemptOutcome::Unstarted, None));
                }
            }
        }
        sorted
    }

    /// Regroups the unwritten outcomes with new outage information.
    pub(super) fn sort_again(&mut self, batch: &[Finished], outage: &Outage) {
        let left: HashSet<i64> = self.jobs().collect();
        let left = batch.iter().filter(|attempt| left.contains(&attempt.lease.job_id));
        let anew = Self::of(&left.collect::<Vec<_>>(), outage);
        (self.completed, self.pending, self.ended) = (anew.completed, anew.pending, anew.ended);
    }

    /// Splits the batch into single outcomes. Lanes are freed together afterwards, except that a
    /// lane to be blocked or parked is updated with its job.
    pub(super) fn singles(&mut self) -> Vec<Self> {
        self.frees_lanes = !self.lanes.is_empty();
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
        completed.chain(pending).chain(ended).collect()
    }

    /// Restores an outcome that [`Self::singles`] split off.
    pub(super) fn take_back(&mut self, single: Self) {
        self.completed.extend(single.completed);
        self.pending.extend(single.pending);
        self.ended.extend(single.ended);
    }

    /// The jobs that are not written yet.
    pub(super) fn jobs(&self) -> impl Iterator<Item = i64> {
        let completed = self.completed.iter().map(|(lease, _)| lease.job_id);
        let pending = self.pending.iter().map(|job| job.lease.job_id);
        completed.chain(pending).chain(self.ended.iter().map(|job| job.lease.job_id))
    }

    /// Returns a copy in which a note replaces the outputs and errors that the database rejected.
    pub(super) fn noted(&self, refusal: &Error) -> Self {
        let note = not_stored(&refusal.to_string());
        let said = |error: &Option<String>| {
            error.as_ref().map(|_| format!("the handler's result cannot be stored: {refusal}"))
        };
        let completed = self.completed.iter().map(|(lease, output)| {
            let note = output.as_ref().and_then(|_| note.clone());
            (*lease, note)
        });
        let pending = self.pending.iter().map(|job| PendingAgain {
            error: said(&job.error),
            report: None,
            ..job.clone()
        });
        let ended = self.ended.iter().map(|job| Ended {
            error: said(&job.error),
            report: None,
            ..job.clone()
        });
        Self {
            completed: completed.collect(),
            pending: pending.collect(),
            ended: ended.collect(),
            lanes: self.lanes.clone(),
            ..Self::default()
        }
    }
}

/// The placeholder for an output that cannot be stored.
fn not_stored(why: &str) -> Option<Box<RawValue>> {
    serde_json::value::to_raw_value(&serde_json::json!({ "output_not_stored": why })).ok()
}

/// Schedules a retry, or fails the job permanently after its last attempt.
fn sort_retry(attempt: &Finished, error: &str, sorted: &mut Sorted) {
    if attempt.budget.left <= 0 {
        return sort_failed(attempt, storable(error), sorted);
    }
    let delay = attempt.policy.backoff.delay(attempt.budget.step, chance());
    sorted.pending.push(again(
        attempt,
        micros(delay),
        AttemptOutcome::Retry,
        Some(storable(error)),
    ));
}

/// Reschedules an unreached job, or fails it permanently if the outage has lasted too long.
fn sort_unreached(attempt: &Finished, reason: &Unreached, so_far: Duration, sorted: &mut Sorted) {
    let wait = reason.wait(&attempt.policy.backoff, attempt.budget.step, so_far, chance());
    let Some(wait) = wait else {
        let error = format!("unreachable for five days: {}", reason.error);
        return sort_failed(attempt, storable(&error), sorted);
    };
    sorted.pending.push(again(
        attempt,
        micros(wait),
        AttemptOutcome::Unreached,
        Some(storable(&reason.error)),
    ));
}

/// Discards a permanently failed job, unless its ordered lane is set to block on failure.
fn sort_failed(attempt: &Finished, error: String, sorted: &mut Sorted) {
    let (lease, may_be_settled) = (attempt.lease, attempt.may_be_settled);
    let then = attempt.lane.and_then(|lane| Some((lane.on_failure?, lane.id)));
    let parks = match then {
        Some((OnFailure::Block, lane)) => {
            let longest = attempt.policy.backoff.delay(i32::MAX, chance());
            let again = again(attempt, micros(longest), AttemptOutcome::Retry, Some(error));
            sorted.pending.push(PendingAgain { blocks: Some(lane), ..again });
            return;
        }
        Some((OnFailure::Park, lane)) => Some(lane),
        Some((OnFailure::Skip, _)) | None => None,
    };
    let error = Some(error);
    let report = attempt.report.clone();
    sorted.ended.push(Ended {
        lease,
        outcome: AttemptOutcome::Discarded,
        error,
        may_be_settled,
        report,
        parks,
    });
}

fn again(
    attempt: &Finished,
    delay_us: i64,
    outcome: AttemptOutcome,
    error: Option<String>,
) -> PendingAgain {
    let (lease, may_be_settled) = (attempt.lease, attempt.may_be_settled);
    let report = attempt.report.clone();
    PendingAgain { lease, delay_us, outcome, error, may_be_settled, report, blocks: None }
}
