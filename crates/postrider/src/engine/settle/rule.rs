//! The rule that turns the end of an attempt into the job's next state, for every consumer.

use std::time::Duration;

use postrider_core::text::storable;
use postrider_core::{OnFailure, Outcome, has_large_exponents};
use serde_json::json;
use serde_json::value::{RawValue, to_raw_value};

use super::end::{End, Ending, Terms};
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
pub(super) enum Next {
    /// Completed, with this output.
    Completed(Option<Box<RawValue>>),
    /// Due again after `delay`. Only the outcome `Retry` uses an attempt.
    Pending { delay: Duration, outcome: AttemptOutcome, error: Option<String>, blocks_lane: bool },
    /// Discarded.
    Discarded { error: String, parks_lane: bool },
}

/// Decides the next state of a job. `chance`, from -1 to 1, jitters the delays of the backoff.
pub(super) fn next(ending: &Ending, outage: Outage, chance: f64) -> Next {
    let terms = &ending.terms;
    let unreached = |reason: &Unreached| match reason.wait(
        &terms.policy.backoff,
        terms.budget.step,
        outage.so_far,
        chance,
    ) {
        Some(wait) => pending(wait, AttemptOutcome::Unreached, Some(&reason.error)),
        None => {
            failed(terms, &format!("unreachable for five days: {}", reason.error), None, chance)
        }
    };
    let retry = |error: &str, delay: Option<Duration>| {
        if outage.of_database {
            unreached(&Unreached::by_policy(error.to_owned(), Duration::ZERO))
        } else if terms.budget.left <= 0 {
            failed(terms, error, delay, chance)
        } else {
            let by_policy = || terms.policy.backoff.delay(terms.budget.step, chance);
            pending(delay.unwrap_or_else(by_policy), AttemptOutcome::Retry, Some(error))
        }
    };
    match &ending.end {
        // If the consumer's transaction committed, the job is gone and the retry has no effect.
        End::Outcome(Outcome::Done(_)) if ending.may_be_settled => {
            retry("the handler's transaction did not commit", None)
        }
        End::Outcome(Outcome::Done(Some(output))) if has_large_exponents(output.get()) => {
            Next::Completed(not_stored("the exponents of its numbers make it too long"))
        }
        End::Outcome(Outcome::Done(output)) => Next::Completed(output.clone()),
        End::Duplicate => Next::Completed(to_raw_value(&json!({ "duplicate": true })).ok()),
        End::Outcome(Outcome::Retry(error)) => retry(error, None),
        End::Failed { error, delay, is_permanent } => match (is_permanent, DELAY_MAX.min(*delay)) {
            (true, delay) => failed(terms, error, Some(delay), chance),
            (false, delay) => retry(error, Some(delay)),
        },
        End::Crashed { error, delay, had_neighbours: false } => retry(error, *delay),
        End::Crashed { error, delay, .. } => {
            pending(delay.unwrap_or_default(), AttemptOutcome::Released, Some(error))
        }
        End::Outcome(Outcome::Discard(error)) => failed(terms, error, None, chance),
        End::Outcome(Outcome::Snooze(wait)) => {
            pending(DELAY_MAX.min(*wait), AttemptOutcome::Snoozed, None)
        }
        End::Unreached(reason) => unreached(reason),
        End::Stopped(error) => pending(Duration::ZERO, AttemptOutcome::Released, error.as_deref()),
        End::Unstarted => pending(Duration::ZERO, AttemptOutcome::Unstarted, None),
    }
}

fn pending(delay: Duration, outcome: AttemptOutcome, error: Option<&str>) -> Next {
    Next::Pending { delay, outcome, error: error.map(storable), blocks_lane: false }
}

/// Discards a permanently failed job, unless its ordered lane is set to block on failure. It then
/// waits for `delay`, or for the longest delay of its backoff.
fn failed(terms: &Terms, error: &str, delay: Option<Duration>, chance: f64) -> Next {
    let error = storable(error);
    let on_failure = terms.lane.and_then(|lane| lane.on_failure);
    // A lane is parked by one job, so those that failed side by side fail again, one at a time.
    if on_failure == Some(OnFailure::Park) && terms.lane.is_some_and(|lane| lane.is_crowded) {
        return pending(Duration::ZERO, AttemptOutcome::Released, Some(&error));
    }
    if on_failure != Some(OnFailure::Block) {
        return Next::Discarded { error, parks_lane: on_failure == Some(OnFailure::Park) };
    }
    let delay = delay.unwrap_or_else(|| terms.policy.backoff.delay(i32::MAX, chance));
    Next::Pending { delay, outcome: AttemptOutcome::Retry, error: Some(error), blocks_lane: true }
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
    fn after(end: End, attempt: i32, order: Option<OnFailure>, outage: Outage) -> String {
        let backoff = Backoff::list([DAY, DAY * 2, DAY * 3]).expect("valid");
        let terms = Terms {
            subscription_id: 1,
            budget: AttemptBudget { step: attempt, left: 3 - attempt },
            policy: Arc::new(ClaimPolicy { max_attempts: 3, backoff, timeout: DAY }),
            lane: order.map(|order| InLane { id: 1, on_failure: Some(order), is_crowded: false }),
            is_batched: false,
        };
        match next(&Ending::new(JobLease { job_id: 1, token: 1 }, terms, end), outage, 0.0) {
            Next::Completed(output) => format!("completed {}", output.unwrap_or_default()),
            Next::Pending { delay, outcome, blocks_lane, .. } => {
                let outcome = outcome.as_str();
                let hours = delay.as_secs() / 3600;
                format!("{outcome} in {hours} h{}", if blocks_lane { ", blocks" } else { "" })
            }
            Next::Discarded { error, parks_lane } => {
                format!("discarded: {error}{}", if parks_lane { ", parks" } else { "" })
            }
        }
    }

    fn plain(end: End, attempt: i32) -> String {
        after(end, attempt, None, Outage::default())
    }

    fn asked(delay: Duration, is_permanent: bool) -> End {
        End::Failed { error: "no".into(), delay, is_permanent }
    }

    fn retry() -> End {
        End::Outcome(Outcome::Retry("no".into()))
    }

    #[test]
    fn a_failure_waits_by_the_backoff_or_as_asked_until_no_attempt_is_left() {
        assert_eq!(plain(retry(), 1), "retry in 24 h");
        assert_eq!(plain(retry(), 2), "retry in 48 h");
        assert_eq!(plain(retry(), 3), "discarded: no");
        assert_eq!(plain(asked(DAY * 5, false), 1), "retry in 120 h");
        assert_eq!(plain(asked(Duration::MAX, false), 1), "retry in 8760 h");
        assert_eq!(plain(asked(DAY, false), 3), "discarded: no");
        assert_eq!(plain(End::Outcome(Outcome::Discard("never".into())), 1), "discarded: never");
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
        assert_eq!(plain(End::Outcome(Outcome::Snooze(Duration::MAX)), 3), "snoozed in 8760 h");
        assert_eq!(plain(End::Stopped(None), 3), "released in 0 h");
        assert_eq!(plain(End::Unstarted, 3), "unstarted in 0 h");
        let no_database = Outage { of_database: true, so_far: Duration::ZERO };
        assert_eq!(after(retry(), 3, None, no_database), "unreached in 72 h");
    }

    #[test]
    fn an_unreachable_receiver_is_given_up_after_five_days() {
        let away = |so_far| {
            let end = End::Unreached(Unreached::outage("down".into()));
            after(end, 1, Some(OnFailure::Park), Outage { of_database: false, so_far })
        };
        assert_eq!(away(DAY * 4), "unreached in 0 h");
        assert_eq!(away(DAY * 5), "discarded: unreachable for five days: down, parks");
    }

    #[test]
    fn an_output_is_kept_unless_the_database_would_expand_it() {
        let done = |json: &str| {
            plain(End::Outcome(Outcome::Done(RawValue::from_string(json.into()).ok())), 1)
        };
        assert_eq!(done("[1]"), "completed [1]");
        assert!(done(&format!("[{}0]", "1e100000,".repeat(99))).contains("output_not_stored"));
        assert_eq!(plain(End::Duplicate, 1), r#"completed {"duplicate":true}"#);
    }
}
