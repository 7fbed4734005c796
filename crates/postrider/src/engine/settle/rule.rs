//! The rule that turns the end of an attempt into the job's next state, for every consumer.

use std::time::Duration;

use postrider_core::text::storable;
use postrider_core::{EndReason, OnFailure, Outcome, has_large_exponents};
use serde_json::json;
use serde_json::value::{RawValue, to_raw_value};

use super::end::{AttemptEnd, AttemptResult, ClaimTerms};
use super::unreached::Unreached;
use crate::model::attempt::AttemptOutcome;

/// The longest delay that a consumer can ask for: a year, so that no time overflows.
const DELAY_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// What was out of reach during an attempt.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Outage {
    /// Whether the database was down, which makes a failure no fault of the job.
    pub(crate) of_database: bool,
    /// How long the job's attempts have not reached their receiver.
    pub(crate) so_far: Duration,
}

/// The next state of a job.
#[derive(Debug)]
pub(super) enum NextState {
    /// Completed, with this output.
    Completed(Option<Box<RawValue>>),
    /// Due again after `delay`. Only the outcome `Retry` uses an attempt.
    Pending { delay: Duration, outcome: AttemptOutcome, error: Option<String>, blocks_lane: bool },
    /// Discarded.
    Discarded { error: String, parks_lane: bool },
}

/// Decides the next state of a job. `chance`, from -1 to 1, jitters the delays of the backoff.
pub(super) fn next(result: &AttemptResult, outage: Outage, chance: f64) -> NextState {
    let terms = &result.terms;
    let retry = |error: &str, delay| retried(terms, error, delay, outage, chance);

    match &result.end {
        // If the consumer's transaction committed, the job is gone and the retry has no effect.
        AttemptEnd::Outcome(Outcome::Done(_)) if result.may_be_settled => {
            retry("the handler's transaction did not commit", None)
        }
        AttemptEnd::Outcome(Outcome::Done(Some(output))) if has_large_exponents(output.get()) => {
            let why = "the exponents of its numbers make it too long";
            tracing::warn!(job = result.lease.job_id, "the output is not stored: {why}");
            NextState::Completed(not_stored(why))
        }
        AttemptEnd::Outcome(Outcome::Done(output)) => NextState::Completed(output.clone()),
        AttemptEnd::Duplicate => {
            NextState::Completed(to_raw_value(&json!({ "duplicate": true })).ok())
        }

        // Nothing can deliver an erased event, so its job must not hold its key.
        AttemptEnd::Unwanted { error, reason: EndReason::Erased } => {
            NextState::Discarded { error: storable(error), parks_lane: false }
        }

        // Failures, which use an attempt.
        AttemptEnd::Outcome(Outcome::Retry(error)) => retry(error, None),
        AttemptEnd::Outcome(Outcome::Discard(error)) | AttemptEnd::Unwanted { error, .. } => {
            failed(terms, error, None, chance)
        }
        AttemptEnd::Failed { error, delay, is_permanent } => {
            let delay = Some(DELAY_MAX.min(*delay));
            if *is_permanent { failed(terms, error, delay, chance) } else { retry(error, delay) }
        }
        AttemptEnd::Crashed { error, delay, had_neighbours: false } => retry(error, *delay),

        // Ends that are not the job's fault, and use no attempt.
        AttemptEnd::Crashed { error, delay, had_neighbours: true } => {
            pending(delay.unwrap_or_default(), AttemptOutcome::Released, Some(error))
        }
        AttemptEnd::Outcome(Outcome::Snooze(wait)) | AttemptEnd::PutOff { delay: wait, .. } => {
            pending(DELAY_MAX.min(*wait), AttemptOutcome::Snoozed, None)
        }
        AttemptEnd::Unreached(reason) => unreached(terms, reason, outage, chance),
        AttemptEnd::Stopped(error) => {
            pending(Duration::ZERO, AttemptOutcome::Released, error.as_deref())
        }
        AttemptEnd::Unstarted => pending(Duration::ZERO, AttemptOutcome::Unstarted, None),
    }
}

/// Retries a failed job after `delay` or its backoff, unless it has no attempt left. A failure
/// while the database was down uses no attempt.
fn retried(
    terms: &ClaimTerms,
    error: &str,
    delay: Option<Duration>,
    outage: Outage,
    chance: f64,
) -> NextState {
    if outage.of_database {
        let reason = Unreached::by_policy(error.to_owned(), Duration::ZERO);
        return unreached(terms, &reason, outage, chance);
    }
    if terms.budget.left <= 0 {
        return failed(terms, error, delay, chance);
    }

    let delay = delay.unwrap_or_else(|| terms.policy.backoff.delay(terms.budget.step, chance));
    pending(delay, AttemptOutcome::Retry, Some(error))
}

/// Postpones a job whose receiver was unreachable, or fails it if the outage has lasted too long.
fn unreached(terms: &ClaimTerms, reason: &Unreached, outage: Outage, chance: f64) -> NextState {
    match reason.wait(&terms.policy.backoff, terms.budget.step, outage.so_far, chance) {
        Some(wait) => pending(wait, AttemptOutcome::Unreached, Some(&reason.error)),
        None => {
            failed(terms, &format!("unreachable for five days: {}", reason.error), None, chance)
        }
    }
}

fn pending(delay: Duration, outcome: AttemptOutcome, error: Option<&str>) -> NextState {
    NextState::Pending { delay, outcome, error: error.map(storable), blocks_lane: false }
}

/// Discards a permanently failed job, unless its ordered lane is set to block on failure. It then
/// waits for `delay`, or for the longest delay of its backoff.
fn failed(terms: &ClaimTerms, error: &str, delay: Option<Duration>, chance: f64) -> NextState {
    let error = storable(error);
    let on_failure = terms.lane.and_then(|lane| lane.on_failure);

    if on_failure != Some(OnFailure::Block) {
        return NextState::Discarded { error, parks_lane: on_failure == Some(OnFailure::Park) };
    }

    let delay = delay.unwrap_or_else(|| terms.policy.backoff.delay(i32::MAX, chance));
    NextState::Pending {
        delay,
        outcome: AttemptOutcome::Retry,
        error: Some(error),
        blocks_lane: true,
    }
}

/// The placeholder for an output that cannot be stored.
pub(crate) fn not_stored(why: &str) -> Option<Box<RawValue>> {
    to_raw_value(&json!({ "output_not_stored": why })).ok()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use postrider_core::Backoff;

    use super::*;
    use crate::JobLease;
    use crate::store::{AttemptBudget, ClaimPolicy, InLane};

    const DAY: Duration = Duration::from_secs(24 * 60 * 60);

    /// Describes what follows an attempt, of three that are one, two and three days apart.
    fn after(end: AttemptEnd, attempt: i32, order: Option<OnFailure>, outage: Outage) -> String {
        let backoff = Backoff::list([DAY, DAY * 2, DAY * 3]).expect("valid");
        let terms = ClaimTerms {
            subscription_id: 1,
            budget: AttemptBudget { step: attempt, left: 3 - attempt },
            policy: Arc::new(ClaimPolicy {
                max_attempts: 3,
                backoff,
                timeout: DAY,
                first_name: None,
            }),
            lane: order.map(|order| InLane::new(1, Some(order))),
            is_batched: false,
        };
        match next(&AttemptResult::new(JobLease { job_id: 1, token: 1 }, terms, end), outage, 0.0) {
            NextState::Completed(output) => format!("completed {}", output.unwrap_or_default()),
            NextState::Pending { delay, outcome, blocks_lane, .. } => {
                let outcome = outcome.as_str();
                let hours = delay.as_secs() / 3600;
                format!("{outcome} in {hours} h{}", if blocks_lane { ", blocks" } else { "" })
            }
            NextState::Discarded { error, parks_lane } => {
                format!("discarded: {error}{}", if parks_lane { ", parks" } else { "" })
            }
        }
    }

    fn plain(end: AttemptEnd, attempt: i32) -> String {
        after(end, attempt, None, Outage::default())
    }

    fn asked(delay: Duration, is_permanent: bool) -> AttemptEnd {
        AttemptEnd::Failed { error: "no".into(), delay, is_permanent }
    }

    fn retry() -> AttemptEnd {
        AttemptEnd::Outcome(Outcome::Retry("no".into()))
    }

    #[test]
    fn a_failure_waits_by_the_backoff_or_as_asked_until_no_attempt_is_left() {
        assert_eq!(plain(retry(), 1), "retry in 24 h");
        assert_eq!(plain(retry(), 2), "retry in 48 h");
        assert_eq!(plain(retry(), 3), "discarded: no");
        assert_eq!(plain(asked(DAY * 5, false), 1), "retry in 120 h");
        assert_eq!(plain(asked(Duration::MAX, false), 1), "retry in 8760 h");
        assert_eq!(plain(asked(DAY, false), 3), "discarded: no");
        assert_eq!(
            plain(AttemptEnd::Outcome(Outcome::Discard("never".into())), 1),
            "discarded: never"
        );
    }

    #[test]
    fn a_final_failure_in_an_ordered_lane_follows_its_setting() {
        let last = |order| after(retry(), 3, Some(order), Outage::default());
        assert_eq!(last(OnFailure::Skip), "discarded: no");
        assert_eq!(last(OnFailure::Park), "discarded: no, parks");
        assert_eq!(last(OnFailure::Block), "retry in 72 h, blocks");
        let asked = after(asked(DAY * 5, true), 1, Some(OnFailure::Block), Outage::default());
        assert_eq!(asked, "retry in 120 h, blocks");
        assert_eq!(after(retry(), 1, Some(OnFailure::Block), Outage::default()), "retry in 24 h");
    }

    #[test]
    fn what_is_no_fault_of_the_job_does_not_end_it_even_at_its_last_attempt() {
        assert_eq!(
            plain(AttemptEnd::Outcome(Outcome::Snooze(Duration::MAX)), 3),
            "snoozed in 8760 h"
        );
        assert_eq!(plain(AttemptEnd::Stopped(None), 3), "released in 0 h");
        assert_eq!(plain(AttemptEnd::Unstarted, 3), "unstarted in 0 h");
        let no_database = Outage { of_database: true, so_far: Duration::ZERO };
        assert_eq!(after(retry(), 3, None, no_database), "unreached in 72 h");
    }

    #[test]
    fn an_unreachable_receiver_is_given_up_after_five_days() {
        let away = |so_far| {
            let end = AttemptEnd::Unreached(Unreached::outage("down".into()));
            after(end, 1, Some(OnFailure::Park), Outage { of_database: false, so_far })
        };
        assert_eq!(away(DAY * 4), "unreached in 0 h");
        assert_eq!(away(DAY * 5), "discarded: unreachable for five days: down, parks");
    }

    #[test]
    fn an_output_is_kept_unless_the_database_would_expand_it() {
        let done = |json: &str| {
            plain(AttemptEnd::Outcome(Outcome::Done(RawValue::from_string(json.into()).ok())), 1)
        };
        assert_eq!(done("[1]"), "completed [1]");
        assert!(done(&format!("[{}0]", "1e100000,".repeat(99))).contains("output_not_stored"));
        assert_eq!(plain(AttemptEnd::Duplicate, 1), r#"completed {"duplicate":true}"#);
    }
}
