//! What becomes of the jobs of a batch of attempts, sorted by how it is written.
//!
//! How it fails: it does not. Invariant: each attempt has one place here until it is written.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use postrider_core::text::storable;
use postrider_core::{OnFailure, Outcome, has_large_exponents};
use serde_json::value::RawValue;

use super::SNOOZE_MAX;
use crate::engine::attempt::{End, Finished};
use crate::engine::unreached::Unreached;
use crate::jitter::chance;
use crate::store::{Ended, PendingAgain, micros};
use crate::{Error, JobLease};

/// What is known of outages that attempts met.
#[derive(Debug, Default)]
pub(super) struct Outage {
    /// For how long jobs have reached nobody.
    pub(super) unreached_for: HashMap<i64, Duration>,
    /// The jobs whose handlers failed in a time in which the database was away.
    pub(super) without_database: HashSet<i64>,
}

/// Outcomes sorted by what is done with them.
#[derive(Default)]
pub(super) struct Sorted {
    pub(super) completed: Vec<(JobLease, Option<Box<RawValue>>)>,
    pub(super) pending: Vec<PendingAgain>,
    pub(super) ended: Vec<Ended>,
    /// The lanes that all of them are in.
    pub(super) lanes: Vec<i64>,
    /// Whether the places in these lanes are still to be freed: the jobs were written without.
    pub(super) frees_lanes: bool,
    /// Tokens of the leases of which nothing is left after this.
    pub(super) over: Vec<i64>,
    /// The jobs of which the lease was lost.
    pub(super) stale: Vec<i64>,
    /// The jobs whose outcome the database refuses, whatever stands in it.
    pub(super) refused: Vec<i64>,
}

impl Sorted {
    /// Decides for each attempt what becomes of its job.
    pub(super) fn of(batch: &[&Finished], outage: &Outage) -> Self {
        let leaves = batch.iter().filter(|attempt| attempt.run.is_none());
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
                    sorted.pending.push(again(attempt, delay_us, "snoozed", None));
                }
                End::Stopped => sorted.pending.push(again(attempt, 0, "released", None)),
                End::Unstarted => sorted.pending.push(again(attempt, 0, "unstarted", None)),
            }
        }
        sorted
    }

    /// Decides anew about what is not written yet.
    pub(super) fn sort_again(&mut self, batch: &[Finished], outage: &Outage) {
        let left: HashSet<i64> = self.jobs().collect();
        let left = batch.iter().filter(|attempt| left.contains(&attempt.lease.job_id));
        let anew = Self::of(&left.collect::<Vec<_>>(), outage);
        (self.completed, self.pending, self.ended) = (anew.completed, anew.pending, anew.ended);
    }

    /// Takes out each outcome by itself. Their lanes are freed together, afterwards; those that are
    /// held from now on go with their job.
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

    /// Puts an outcome back that was taken out.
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

    /// The same with a note in the place of all that a handler said, which the database refused.
    pub(super) fn noted(&self, refusal: &Error) -> Self {
        let note = not_stored(&refusal.to_string());
        let said = |error: &Option<String>| {
            error.as_ref().map(|_| format!("what the handler said cannot be stored: {refusal}"))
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

/// What takes the place of an output that cannot be stored.
fn not_stored(why: &str) -> Option<Box<RawValue>> {
    serde_json::value::to_raw_value(&serde_json::json!({ "output_not_stored": why })).ok()
}

/// A failed attempt: again later, or discarded when it was the last.
fn sort_retry(attempt: &Finished, error: &str, sorted: &mut Sorted) {
    if attempt.tries.left <= 0 {
        return sort_failed(attempt, storable(error), sorted);
    }
    let delay = attempt.terms.backoff.delay(attempt.tries.step, chance());
    sorted.pending.push(again(attempt, micros(delay), "retry", Some(storable(error))));
}

/// An attempt that reached nobody: again later, until that has gone on for too long.
fn sort_unreached(attempt: &Finished, reason: &Unreached, so_far: Duration, sorted: &mut Sorted) {
    let wait = reason.wait(&attempt.terms.backoff, attempt.tries.step, so_far, chance());
    let Some(wait) = wait else {
        let error = format!("it reached nobody for five days: {}", reason.error);
        return sort_failed(attempt, storable(&error), sorted);
    };
    sorted.pending.push(again(attempt, micros(wait), "unreached", Some(storable(&reason.error))));
}

/// An attempt that failed for good: discarded, unless a lane in order is to wait behind it.
fn sort_failed(attempt: &Finished, error: String, sorted: &mut Sorted) {
    let (lease, may_be_settled) = (attempt.lease, attempt.may_be_settled);
    let then = attempt.lane.and_then(|lane| Some((lane.on_failure?, lane.id)));
    let parks = match then {
        Some((OnFailure::Block, lane)) => {
            let longest = attempt.terms.backoff.delay(i32::MAX, chance());
            let again = again(attempt, micros(longest), "retry", Some(error));
            sorted.pending.push(PendingAgain { blocks: Some(lane), ..again });
            return;
        }
        Some((OnFailure::Park, lane)) => Some(lane),
        Some((OnFailure::Skip, _)) | None => None,
    };
    let error = Some(error);
    let report = attempt.report.clone();
    sorted.ended.push(Ended { lease, state: "discarded", error, may_be_settled, report, parks });
}

fn again(
    attempt: &Finished,
    delay_us: i64,
    outcome: &'static str,
    error: Option<String>,
) -> PendingAgain {
    let (lease, may_be_settled) = (attempt.lease, attempt.may_be_settled);
    let report = attempt.report.clone();
    PendingAgain { lease, delay_us, outcome, error, may_be_settled, report, blocks: None }
}
