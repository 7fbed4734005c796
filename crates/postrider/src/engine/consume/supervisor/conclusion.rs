//! How the jobs of a call have ended, which the supervisor concludes when the call is over.
//!
//! | The call | Its jobs |
//! |---|---|
//! | returns | End as the consumer says |
//! | panics or times out | Fail, unless they had ended; see also [`Supervisor::end_batch`] |
//! | is stopped | Return to pending without using an attempt; [`end_after_stop`] has exceptions |

use std::collections::HashSet;
use std::sync::Arc;

use postrider_core::Outcome;

use super::{EndedCall, SupervisedJob, Supervisor};
use crate::engine::consume::call::{CallContext, CallExit};
use crate::engine::consume::failure::FailedAttempt;
use crate::engine::settle::{AttemptEnd, AttemptResult, neighbours_report};

impl Supervisor {
    /// Sets the end of each job of a call that is over. Returns the failures for the application.
    pub(super) fn conclude(
        &self,
        jobs: &mut [&mut SupervisedJob],
        call: &mut EndedCall,
    ) -> Vec<FailedAttempt> {
        let job_count = jobs.len();
        let mut failures = Vec::new();
        let mut interrupted = HashSet::new();

        if self.consumer.takes_batches() {
            let batch_error = self.end_batch(call, job_count);
            // The error of a handler that was asked to stop is an effect of that request.
            if let Some(error) = batch_error.filter(|_| !call.was_asked_to_stop) {
                failures.push(self.failure(jobs[0], error));
            }
        }

        for (index, job) in jobs.iter_mut().enumerate() {
            let reported = call.result.take_end(index, job_count);
            job.result.end = match &call.exit {
                CallExit::Stopped(_) => end_after_stop(reported, call.was_asked_to_stop),
                exit => reported.unwrap_or_else(|| self.end_without_result(exit)),
            };
            job.result.has_timed_out =
                call.result.has_timed_out || matches!(call.exit, CallExit::TimedOut(_));
            // Only a webhook's call has a report, and it has one job.
            job.result.report = call.result.report.take();

            let has_returned = matches!(job.result.end, AttemptEnd::Outcome(Outcome::Done(_)));
            if has_returned && call.result.has_failed_to_complete(index) {
                let error = "the handler returned, but its `complete` had not succeeded";
                job.result.end = AttemptEnd::Outcome(Outcome::Retry(error.to_owned()));
            }

            // Whatever the consumer says, no job ends before an earlier one of its series. One that
            // was stopped keeps its error, with which it next runs alone.
            if let Some(series) = job.result.series() {
                let is_stopped = matches!(job.result.end, AttemptEnd::Stopped(_));
                if interrupted.contains(&series) && !is_stopped {
                    job.result.end = AttemptEnd::Unstarted;
                } else if !job.result.end.is_done() {
                    interrupted.insert(series);
                }
            }

            // A handler that called `complete` has settled the job if its transaction committed.
            job.result.may_be_settled = call.result.is_completed(index);
            if job.result.may_be_settled {
                self.note_transaction(&job.result);
            }

            if let Some(error) = job.result.end.failure() {
                failures.push(self.failure(job, error.to_owned()));
            }
        }

        note_neighbours(jobs);
        failures
    }

    /// Notes that a handler has called `complete`, and warns once if it had to declare that.
    fn note_transaction(&self, result: &AttemptResult) {
        let is_first = self.undeclared_transactions.note();
        let is_covered = self.consumer.completes_in_transaction() || self.consumer.takes_batches();

        if is_first && result.terms.is_batched && !is_covered {
            self.consumer.warn(&format!(
                "`{}` is stored in batches, and its handler calls `complete`, so its first \
                 transactions after each start can deadlock; declare `completes_in_transaction`",
                self.name
            ));
        }
    }

    /// Sets the end of those jobs of a batch handler's call that have none of their own.
    ///
    /// If a call with several jobs failed as a whole, any of them may be the cause. So none uses an
    /// attempt or keeps the error, and `shared_by` makes each run again alone. Returns that error,
    /// for the failure hooks.
    fn end_batch(&self, call: &mut EndedCall, job_count: usize) -> Option<String> {
        if (0..job_count).all(|index| call.result.has_own_end(index)) {
            return None;
        }

        let end = match (call.result.end.take(), &call.exit) {
            (Some(end), _) => end,
            (None, CallExit::TimedOut(_) | CallExit::Panicked(_)) => {
                self.end_without_result(&call.exit)
            }
            (None, _) => return None,
        };

        let batch_error = end.failure().filter(|_| job_count > 1).map(str::to_owned);
        call.result.end = Some(end.shared_by(job_count));
        batch_error
    }

    /// Returns the failure of a job about which its consumer said nothing.
    fn end_without_result(&self, exit: &CallExit) -> AttemptEnd {
        AttemptEnd::Outcome(Outcome::Retry(self.consumer.explain(exit)))
    }

    fn failure(&self, job: &SupervisedJob, error: String) -> FailedAttempt {
        FailedAttempt {
            subscription: Arc::clone(&self.name),
            job_id: job.result.lease.job_id,
            attempt: job.attempt,
            error,
        }
    }

    /// Warns if a handler has returned a value after it had completed its job in a transaction.
    pub(super) async fn report_dropped_output(
        &self,
        context: &CallContext,
        result: &AttemptResult,
        is_enqueued: bool,
    ) {
        let Some(returned) = self.dropped_outputs.suspect(result, is_enqueued) else { return };
        let Some(store) = context.handler_store() else { return };

        let job_id = result.lease.job_id;
        let check = self.dropped_outputs.check(store, &self.name, job_id, returned);
        if let Some(warning) = Box::pin(check).await {
            self.consumer.warn(&warning);
        }
    }
}

/// Returns the end of a job whose call the engine stopped, given what its consumer `reported`.
///
/// A success always counts. No other end counts if the consumer was asked to stop, because the
/// request may have caused it, nor does a sink or endpoint that was not reached. Such a job ends as
/// stopped, which uses no attempt. But the jobs of a blocked worker keep their delay, because their
/// handlers may still run. That worker's end is what stops the engine.
fn end_after_stop(reported: Option<AttemptEnd>, was_asked_to_stop: bool) -> AttemptEnd {
    match reported {
        Some(done @ AttemptEnd::Outcome(Outcome::Done(_))) => done,
        Some(blocked @ AttemptEnd::Crashed { delay: Some(_), had_neighbours: true, .. }) => blocked,
        Some(end) if !was_asked_to_stop && !matches!(end, AttemptEnd::Unreached(_)) => end,
        _ => AttemptEnd::Stopped(None),
    }
}

/// Stores the ids of a call's jobs with each that failed. The failed job's error may quote their
/// payloads, so redaction and erasure need the list. A job of a batched subscription gets it even
/// if it ran alone, because redaction takes a missing list for unknown neighbours.
fn note_neighbours(jobs: &mut [&mut SupervisedJob]) {
    let needs_list = jobs.len() > 1 || jobs.iter().any(|job| job.result.terms.is_batched);
    let has_failed =
        |result: &AttemptResult| result.end.failure().is_some() && result.report.is_none();
    if !needs_list || !jobs.iter().any(|job| has_failed(&job.result)) {
        return;
    }

    let report = neighbours_report(jobs.iter().map(|job| job.result.lease.job_id));
    for job in jobs.iter_mut().filter(|job| has_failed(&job.result)) {
        job.result.report = Some(report.clone());
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_stop_keeps_only_the_crash_of_a_worker_that_may_still_run_the_job() {
        let is_kept = |delay| {
            let crash = AttemptEnd::Crashed { error: "gone".into(), delay, had_neighbours: true };
            matches!(end_after_stop(Some(crash), true), AttemptEnd::Crashed { .. })
        };
        assert_eq!([Some(Duration::from_secs(30)), None].map(is_kept), [true, false]);
    }
}
