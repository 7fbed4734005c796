//! Which outcomes the settler writes together.
//!
//! Jobs that were claimed together often end together, so a write waits a moment for the rest of
//! their claim. It does not while other jobs wait for their slots or lanes, because that would
//! lower the rate.

use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::Instant;

use super::end::{AttemptResult, SlotAction};

/// A chunk takes no further outcomes once it has this many.
const SETTLE_MAX: usize = 500;
/// How long outcomes wait for the other jobs of their claim, and how often they look for them.
const GATHER: Duration = Duration::from_millis(5);
const GATHER_STEP: Duration = Duration::from_millis(1);

/// Adds further results to `attempts`: those that are there, and those that are worth a wait.
pub(super) async fn gather(
    mut attempts: Vec<AttemptResult>,
    results: &mut mpsc::UnboundedReceiver<Vec<AttemptResult>>,
) -> Vec<AttemptResult> {
    let began = Instant::now();
    loop {
        while attempts.len() < SETTLE_MAX
            && let Ok(more) = results.try_recv()
        {
            attempts.extend(more);
        }

        let waits = attempts.len() < SETTLE_MAX
            && began.elapsed() < GATHER
            && attempts.iter().all(delays_no_job)
            && jobs_left(&attempts).values().any(|left| *left > 0);
        if !waits {
            return attempts;
        }
        tokio::time::sleep(GATHER_STEP).await;
    }
}

/// Whether no job is known to wait for the slot or the lane of this one.
fn delays_no_job(attempt: &AttemptResult) -> bool {
    attempt.terms.lane.is_none()
        && matches!(&attempt.resources.slot, SlotAction::Release(Some(slot)) if !slot.is_wanted())
}

/// Lists the leases whose last unsettled jobs are among `attempts`.
pub(super) fn emptied_leases(attempts: &[AttemptResult]) -> impl Iterator<Item = i64> {
    jobs_left(attempts).into_iter().filter(|(_, left)| *left == 0).map(|(token, _)| token)
}

/// Counts for each lease of `attempts` its unsettled jobs that are not among them. The counts
/// cannot change meanwhile, because only the settler decrements them.
fn jobs_left(attempts: &[AttemptResult]) -> HashMap<i64, usize> {
    let mut jobs_left: HashMap<i64, usize> = HashMap::new();
    for attempt in attempts {
        let Some(unsettled) = &attempt.resources.unsettled else { continue };
        let left = jobs_left
            .entry(attempt.lease.token)
            .or_insert_with(|| unsettled.load(Ordering::Acquire));
        *left = left.saturating_sub(1);
    }
    jobs_left
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::AtomicUsize;

    use postrider_core::{Backoff, Outcome};

    use super::super::end::{AttemptEnd, ClaimTerms};
    use super::*;
    use crate::JobLease;
    use crate::engine::claim::Capacity;
    use crate::store::{AttemptBudget, ClaimPolicy, InLane};

    /// Returns the results of a claim of `jobs`, which left no due job if it `is_drained`.
    fn claim(jobs: usize, is_drained: bool, lane: Option<InLane>) -> Vec<AttemptResult> {
        let capacity = Capacity::new(jobs, Arc::default());
        capacity.set_drained(is_drained);
        let unsettled = Arc::new(AtomicUsize::new(jobs));

        let policy = ClaimPolicy {
            max_attempts: 1,
            backoff: Backoff::default(),
            timeout: GATHER,
            first_name: None,
        };
        let budget = AttemptBudget { step: 1, left: 0 };
        let terms = ClaimTerms {
            subscription_id: 1,
            budget,
            policy: policy.into(),
            lane,
            is_batched: false,
        };

        let result = |job_id| {
            let end = AttemptEnd::Outcome(Outcome::Done(None));
            let mut result = AttemptResult::new(JobLease { job_id, token: 1 }, terms.clone(), end);
            result.resources.slot = SlotAction::Release(Some(capacity.reserve(1)));
            result.resources.unsettled = Some(Arc::clone(&unsettled));
            result
        };
        (1..).map(result).take(jobs).collect()
    }

    /// Gathers the first result with the others, which come 3 ms apart. Returns the size of the
    /// chunk, and the milliseconds that it waited.
    async fn gathered(mut first: Vec<AttemptResult>) -> (usize, u128) {
        let (sender, mut results) = mpsc::unbounded_channel();
        let others = first.split_off(1);
        let began = Instant::now();
        tokio::spawn(async move {
            for (nth, result) in (1..).zip(others) {
                tokio::time::sleep_until(began + Duration::from_millis(3) * nth).await;
                let _ = sender.send(vec![result]);
            }
        });

        let chunk = gather(first, &mut results).await;
        (chunk.len(), began.elapsed().as_millis())
    }

    #[tokio::test(start_paused = true)]
    async fn a_chunk_waits_a_limited_time_for_the_rest_of_its_claim() {
        assert_eq!(gathered(claim(1, true, None)).await, (1, 0));
        assert!(matches!(gathered(claim(2, true, None)).await, (2, 3..=4)));
        assert_eq!(gathered(claim(9, true, None)).await, (2, 5));
    }

    #[tokio::test(start_paused = true)]
    async fn a_chunk_does_not_wait_while_it_delays_other_jobs() {
        let lane = InLane::new(1, None);
        assert_eq!(gathered(claim(2, false, None)).await, (1, 0));
        assert_eq!(gathered(claim(2, true, Some(lane))).await, (1, 0));
    }
}
