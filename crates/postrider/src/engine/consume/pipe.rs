//! The consumer that passes each job to a worker in another process.
//!
//! The engine cannot end a handler there. It asks for a stop, and keeps the job leased until the
//! worker answers, so that the job starts nowhere else meanwhile. A handler that never answers ends
//! the worker. When a worker ends with several jobs, any may be the cause, so none uses an attempt.

mod link;
mod message;
mod origin;
mod requests;

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{BoxFuture, DATA_BYTES_MAX, Outcome};

pub(crate) use self::link::{CloseReason, Link, read_line};
use self::link::{SendRefusal, WorkerLines};
use self::message::{FromWorker, MessageType, StepFields};
pub(crate) use self::message::{ToWorker, WaitingJobs};
use self::origin::{Origin, PipeJobId};
use super::call::{CallContext, CallExit, CallResult, StopReason};
use super::checkpoints::{Checkpoints, StepTerms};
use super::consumer::{Consumer, JobInput};
use super::overlaps::Overlaps;
use super::task::STOP_GRACE;
use crate::engine::settle::{AttemptEnd, not_stored};

/// The time that a stuck worker needs to end, besides the drain.
const EXIT_WITHIN: Duration = STOP_GRACE.saturating_mul(6);

/// A worker's handler.
#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "these are independent settings")]
pub(crate) struct PipedHandler {
    pub(crate) link: Arc<Link>,
    /// How long a handler may go on after it was asked to stop.
    pub(crate) stuck_after: Duration,
    /// How long handlers may go on when the worker stops.
    pub(crate) drain_limit: Duration,
    pub(crate) takes_batches: bool,
    pub(crate) is_in_fleet: bool,
    pub(crate) answers_probes: bool,
    /// Whether the worker knows the jobs that a rehearsal sends only to be read.
    pub(crate) reads: bool,
    pub(crate) on_difference: Option<OnDifference>,
}

/// What a worker wants after a run has differed from its job's record.
#[derive(Clone, Copy, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum OnDifference {
    Stop,
    Warn,
}

/// A worker's handler, with the terms of its steps.
struct PipeConsumer {
    handler: PipedHandler,
    completes_in_transaction: bool,
    terms: StepTerms,
    overlaps: Overlaps,
    /// `None` without a fleet.
    origin: Option<Origin>,
}

impl Consumer for PipeConsumer {
    fn consume(
        self: Arc<Self>,
        jobs: Vec<JobInput>,
        context: Arc<CallContext>,
    ) -> BoxFuture<'static, CallResult> {
        Box::pin(async move {
            let Some(first) = jobs.first() else { return CallResult::default() };
            if let Some(held) =
                first.checkpoints(&self.terms, &context).refuse_start(&first.payload).await
            {
                return CallResult::of(held);
            }
            if let Some(warning) = self.overlaps.check(&self.terms, first).await {
                self.warn(&warning);
            }

            match self.send(&jobs, &context).await {
                Some(lines) => self.await_answer(&jobs, lines, &context).await,
                None => CallResult::of(AttemptEnd::Stopped(None)),
            }
        })
    }

    fn completes_in_transaction(&self) -> bool {
        self.completes_in_transaction
    }

    fn takes_batches(&self) -> bool {
        self.handler.takes_batches
    }

    fn can_read(&self) -> bool {
        self.handler.reads
    }

    fn is_quiet(&self) -> bool {
        self.handler.link.is_quiet()
    }

    fn outlives_its_future(&self) -> bool {
        true
    }

    fn warn(&self, message: &str) {
        // Workers from before the probes do not know this line either.
        if self.handler.answers_probes {
            self.handler.link.send(&ToWorker::Warning { message });
        } else {
            tracing::warn!("{message}");
        }
    }
}

impl PipedHandler {
    pub(super) fn consumer(
        self,
        terms: StepTerms,
        completes_in_transaction: bool,
    ) -> Arc<dyn Consumer> {
        let origin = self.is_in_fleet.then(|| Origin::of(terms.store.listed().as_ref()));
        let overlaps = Overlaps::default();
        Arc::new(PipeConsumer { handler: self, completes_in_transaction, terms, overlaps, origin })
    }
}

impl PipeConsumer {
    /// Sends jobs to the worker. If it still runs one of them for a session that was lost, this
    /// waits for that call to end. Returns `None` if the worker is gone, the call is stopped, or
    /// its lease has ended.
    async fn send(&self, jobs: &[JobInput], context: &CallContext) -> Option<WorkerLines> {
        let first = jobs.first()?;
        let origin = self.origin.as_ref();
        let run = first.checkpoints(&self.terms, context);
        let line = if self.takes_batches() {
            ToWorker::batch(first, jobs, origin)
        } else {
            ToWorker::single(first, origin, StepFields::of(run))
        };

        loop {
            if context.has_lease_ended() {
                return None;
            }
            match self.handler.link.send_jobs(jobs, origin, &line, run) {
                Ok(lines) => return Some(lines),
                Err(SendRefusal::Gone) => return None,
                Err(SendRefusal::StillRunning(ended)) => tokio::select! {
                    _ = ended => {}
                    _ = context.stop_requested() => return None,
                },
            }
        }
    }

    /// Serves the worker's requests for steps until it answers, and passes on a request to stop.
    async fn await_answer(
        &self,
        jobs: &[JobInput],
        lines: WorkerLines,
        context: &CallContext,
    ) -> CallResult {
        let PipedHandler { link, stuck_after, .. } = &self.handler;
        let first = &jobs[0];
        let steps = first.checkpoints(&self.terms, context);
        let mut answer = std::pin::pin!(requests::serve(lines, link, steps));

        let reason = tokio::select! {
            biased;
            answer = &mut answer => return self.result_of(answer, jobs, steps, None),
            reason = context.stop_requested() => reason,
        };

        let lines_read = link.lines_read();
        link.send(&ToWorker::Interrupt { id: PipeJobId::of(first, self.origin.as_ref()), reason });
        let limit = steps.open.timed_out().map_or(first.policy.timeout, |(_, of_step)| of_step);
        let timeout =
            (reason == StopReason::Timeout).then(|| self.explain(&CallExit::TimedOut(limit)));
        if let Ok(answer) = tokio::time::timeout(*stuck_after, answer).await {
            return self.result_of(answer, jobs, steps, timeout.as_deref());
        }

        let is_silent = link.lines_read() == lines_read;
        match self.end_stuck_worker(jobs, timeout.as_deref(), is_silent) {
            Some(end) => CallResult::of(end),
            // Only a timeout is a failure. After any other interruption, the jobs return to pending
            // with all others when the engine shuts down.
            None => std::future::pending().await,
        }
    }

    /// Converts the worker's answer, which is `None` if the worker has gone. `timeout` describes
    /// the call's timeout, if that came before the answer.
    fn result_of(
        &self,
        answer: Option<FromWorker>,
        jobs: &[JobInput],
        steps: &Checkpoints,
        timeout: Option<&str>,
    ) -> CallResult {
        let may_know = answer.as_ref().is_none_or(|answer| !answer.renew);
        steps.tell_last_attempt(jobs[0].is_last_attempt && may_know);

        if let Some(end) = steps.suspended_end() {
            return CallResult::of(end);
        }
        let Some(mut answer) = answer else {
            return CallResult::of(self.unanswered(jobs, timeout));
        };

        let mut result = CallResult::default();
        if answer.in_transaction {
            // From the last index down, so that the list of completed jobs grows only once.
            (0..jobs.len()).rev().for_each(|index| result.set_completed(index));
        }
        for exception in std::mem::take(&mut answer.except) {
            let number = exception.id.as_ref().map(|id| id.number);
            if let Some(index) = jobs.iter().position(|job| Some(job.lease.job_id) == number) {
                result.set_own_end(index, end_of(exception, None));
            }
        }

        result.end = Some(steps.overrule(end_of(answer, timeout)));
        result
    }

    /// Ends the worker because the handler of `jobs` ignores its interruption. `is_silent` says
    /// that the worker has sent nothing since. Returns the end of the jobs if they had timed out.
    fn end_stuck_worker(
        &self,
        jobs: &[JobInput],
        timeout: Option<&str>,
        is_silent: bool,
    ) -> Option<AttemptEnd> {
        let PipedHandler { link, stuck_after, .. } = &self.handler;
        let name = &*jobs[0].subscription;
        let id = PipeJobId::of(&jobs[0], self.origin.as_ref());
        let stuck = format!("did not stop within {} ms", stuck_after.as_millis());
        let reason = CloseReason::Stuck(format!(
            "the handler of `{name}` was interrupted in job {id}, and {stuck}"
        ));

        // A silent worker may be blocked by any of its calls, so all of them end at once. Otherwise
        // the other calls may finish during the drain.
        let is_blocked = is_silent && link.has_several_calls();
        if is_blocked {
            link.hang_up(reason);
        } else {
            link.close(reason);
        }

        let error = format!("{}, and {stuck}; its worker was ended", timeout?);
        Some(crashed(jobs, &error, Some(self.until_worker_is_gone()), is_blocked))
    }

    /// Returns the end of jobs whose worker will answer no more.
    fn unanswered(&self, jobs: &[JobInput], timeout: Option<&str>) -> AttemptEnd {
        let link = &self.handler.link;
        let is_alive = matches!(link.closed(), Some(CloseReason::Stuck(_)));
        let error = if is_alive {
            "the worker was stuck, and was ended during this attempt"
        } else {
            "the worker exited during this attempt"
        };

        let delay = is_alive.then(|| self.until_worker_is_gone());
        crashed(jobs, &explained(timeout, error), delay, link.has_several_calls())
    }

    /// How long the jobs of a stuck worker must not start elsewhere.
    fn until_worker_is_gone(&self) -> Duration {
        self.handler.drain_limit + EXIT_WITHIN
    }
}

/// Returns the end of one call's jobs whose worker exited or hung, with what is known of the cause.
fn crashed(
    jobs: &[JobInput],
    error: &str,
    delay: Option<Duration>,
    had_other_calls: bool,
) -> AttemptEnd {
    let had_neighbours = had_other_calls || jobs.len() > 1;
    let cause = if had_neighbours {
        "; other jobs were running too, so the attempt does not count"
    } else if jobs[0].is_isolated {
        "; the job ran alone, so it is the likely cause"
    } else {
        ""
    };
    AttemptEnd::Crashed { error: format!("{error}{cause}"), delay, had_neighbours }
}

/// Puts the description of a timeout, if there was one, before an error.
fn explained(timeout: Option<&str>, error: &str) -> String {
    match timeout {
        Some(timeout) => format!("{timeout}\n{error}").trim_end().to_owned(),
        None => error.to_owned(),
    }
}

/// Returns the end that an answer states. The description of a `timeout` goes before its error.
fn end_of(answer: FromWorker, timeout: Option<&str>) -> AttemptEnd {
    let delay = answer.delay_ms.map(Duration::from_millis);
    AttemptEnd::Outcome(match (answer.r#type, delay) {
        (MessageType::Done, _) => Outcome::Done(match answer.output {
            Some(output) if output.get().len() > DATA_BYTES_MAX => {
                let why = format!("it is longer than {DATA_BYTES_MAX} bytes");
                let job = answer.id.as_ref().map(|id| id.number);
                tracing::warn!(job, "the output is not stored: {why}");
                not_stored(&why)
            }
            output => output,
        }),
        (MessageType::Snoozed, delay) => Outcome::Snooze(delay.unwrap_or_default()),
        (_, Some(delay)) => {
            let error = explained(timeout, &answer.error);
            return AttemptEnd::Failed { error, delay, is_permanent: answer.permanent };
        }
        _ if answer.permanent => Outcome::Discard(explained(timeout, &answer.error)),
        _ => Outcome::Retry(explained(timeout, &answer.error)),
    })
}
