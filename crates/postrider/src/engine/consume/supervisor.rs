//! The supervisor, which calls a subscription's consumer and gives each attempt an end.
//!
//! A *consumer* does the work of jobs: it is a handler, a worker in another process, a sink, a SQL
//! function or the sender of webhooks. One *call* attempts one job, or several for a batch handler
//! or a sink. A *dispatcher* decides which jobs share a call and when it starts. It uses the
//! supervisor in three steps:
//!
//! 1. [`Supervisor::accept`] takes over a claimed job.
//! 2. [`Supervisor::run`] makes one call, and notes in each job how its attempt ended, by the rules
//!    in [`conclusion`].
//! 3. [`Supervisor::send_to_settler`] passes the jobs to the *settler*, which writes their ends to
//!    the database.
//!
//! Every accepted job gets exactly one end. A call in this process that does not return is aborted,
//! and abandoned if it blocks its thread. A worker in another process cannot be aborted, so it is
//! awaited until it answers or the engine stops; an answer after its timeout counts. A job that
//! skips step 2 returns to pending as unstarted, but one with an unreadable payload is discarded.
//!
//! A call is stopped when all of its jobs are cancelled, when a shutdown has waited long enough,
//! and when the session is lost. The settler ends a stopped job as cancelled if that was asked for.
//!
//! An expired lease may yet be renewed, but another process may also start its jobs or their
//! successors. That would break a lane's order or limit, or a queue's global limit, so the jobs of
//! lanes and of such queues are stopped. So are those of sinks and webhooks, whose repeats would
//! arrive after newer events. The others keep running, so that a database outage does not waste
//! their work.

mod conclusion;

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::{Duration, Instant};

use postrider_core::{BoxFuture, Outcome, Payload};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, watch};
use tracing::{Instrument as _, Span};

use super::call::{CallContext, CallExit, CallResult, StopReason};
use super::consumer::{Consumer, JobInput};
use super::dropped_output::DroppedOutputs;
use super::failure::FailureHooks;
#[cfg(feature = "opentelemetry")]
use super::handler_span::HandlerSpan;
use super::lease_guard;
use super::task::CallTask;
use super::timeout::Timeout;
use super::trace;
use super::undeclared::UndeclaredTransactions;
use crate::engine::claim::{
    CRASHES_TO_ISOLATE, Isolation, Occupant, ReservedSlots, wait_for_permit,
};
use crate::engine::lease::watchdog;
use crate::engine::lease::{Phase, SessionStatus, Status};
use crate::engine::settle::{AttemptEnd, AttemptResult, JobResources, SlotAction};
use crate::engine::signals::Signals;
use crate::store::{ClaimedJob, JobPayload};

/// What a supervisor needs of its session.
#[derive(Clone)]
pub(crate) struct SupervisorContext {
    /// The session's phase, the state of its lease, and its cancelled jobs.
    pub(crate) status: SessionStatus,
    pub(crate) signals: Arc<Signals>,
    /// The database's name in its fleet.
    pub(crate) database: Option<Arc<str>>,
    /// The channel to the settler.
    pub(crate) settler: mpsc::UnboundedSender<Vec<AttemptResult>>,
    /// Counts the accepted jobs that were not sent to the settler yet: each keeps a receiver. A
    /// shutdown waits until none is left, and then for the settler, which outlives every sender.
    pub(crate) running: watch::Sender<()>,
    /// In a fleet, limits the queue's concurrent calls across all databases of the process.
    pub(crate) process_limit: Option<Arc<Semaphore>>,
    /// Lets a job that keeps crashing its process run alone. `None` unless the consumer runs the
    /// application's code.
    pub(crate) isolation: Option<Arc<Isolation>>,
    /// The application's functions that hear of failures. Empty unless the consumer runs its code.
    pub(crate) failure_hooks: FailureHooks,
    /// The consumer's queue, if it runs the application's code in this process.
    pub(crate) handler_queue: Option<Arc<str>>,
}

/// A job from [`Supervisor::accept`] to [`Supervisor::send_to_settler`].
pub(super) struct SupervisedJob {
    /// What the consumer gets. `None` once the call has begun, or if the payload is unusable.
    input: Option<JobInput>,
    /// What the settler gets.
    pub(super) result: AttemptResult,
    /// The number of the attempt, 1 for the first.
    pub(super) attempt: i32,
    span: Span,
    /// The session's count of renewals when the job was accepted. Each renewal reports cancelled
    /// jobs, but the reports up to this count are ignored: they may concern an earlier attempt.
    renewals_before: u64,
    _running: watch::Receiver<()>,
}

impl SupervisedJob {
    pub(super) fn is_cancelled(&self, status: &Status) -> bool {
        status.is_cancelled(self.result.lease.job_id, self.renewals_before)
    }

    pub(super) fn must_not_start(&self, status: &Status) -> bool {
        status.is_expired() || status.phase >= Phase::Stopping || self.is_cancelled(status)
    }

    /// Whether the job must run with no other in its process, because it was in repeated crashes.
    pub(super) fn is_isolated(&self) -> bool {
        self.input.as_ref().is_some_and(|input| input.is_isolated)
    }

    /// The size of its event's payload, until its call begins.
    pub(super) fn payload_bytes(&self) -> usize {
        match self.input.as_ref().map(|input| &input.payload) {
            Some(JobPayload::Event(event)) => match &event.payload {
                Payload::Json(json) => json.get().len(),
                Payload::Bytes { body, .. } => body.len(),
            },
            _ => 0,
        }
    }

    fn is_in_limited_queue(&self) -> bool {
        let slot = &self.result.resources.slot;
        matches!(slot, SlotAction::Release(Some(slot)) if slot.has_global_limit())
    }
}

/// Whether the calls of a consumer may overlap.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CallMode {
    Concurrent,
    /// The next call begins when this one has exited, or has had its grace after an abort.
    Serial,
}

/// A call that is over.
struct EndedCall {
    exit: CallExit,
    /// What the consumer returned or, if it did not return, what it had saved until then.
    result: CallResult,
    /// Whether the consumer received a request to stop.
    was_asked_to_stop: bool,
}

/// Supervises the calls of one subscription's consumer.
pub(super) struct Supervisor {
    /// The name of the subscription.
    pub(super) name: Arc<str>,
    consumer: Arc<dyn Consumer>,
    pub(super) session: SupervisorContext,
    mode: CallMode,
    /// Notices a consumer that completes jobs in its own transactions without declaring so.
    undeclared_transactions: UndeclaredTransactions,
    dropped_outputs: DroppedOutputs,
}

impl Supervisor {
    pub(super) fn new(
        name: &str,
        consumer: Arc<dyn Consumer>,
        session: SupervisorContext,
        mode: CallMode,
    ) -> Self {
        Self {
            name: name.into(),
            consumer,
            session,
            mode,
            undeclared_transactions: UndeclaredTransactions::default(),
            dropped_outputs: DroppedOutputs::default(),
        }
    }

    /// Whether claims must split the rows that batched jobs share. That is so if the consumer
    /// completes each job in a transaction of its own, because those would compete for the row.
    pub(super) fn needs_row_per_job(&self) -> bool {
        let completes_in_transaction =
            self.consumer.completes_in_transaction() || self.undeclared_transactions.were_seen();
        completes_in_transaction && !self.consumer.takes_batches()
    }

    /// Whether a call of the sink may have several jobs of a key.
    pub(super) fn takes_series(&self) -> bool {
        self.consumer.takes_series()
    }

    /// Whether further jobs may start. They may not if the consumer wants no more, or while an
    /// isolated job has reserved the process.
    pub(super) fn takes_jobs(&self) -> bool {
        let isolation = self.session.isolation.as_deref();
        !self.consumer.is_quiet() && !isolation.is_some_and(Isolation::is_reserved)
    }

    /// Takes over a claimed job. `unsettled` counts the unsettled jobs of its claim.
    pub(super) fn accept(
        &self,
        job: ClaimedJob,
        unsettled: &Arc<AtomicUsize>,
        slot: Option<ReservedSlots>,
    ) -> SupervisedJob {
        let mut result = AttemptResult::of(&job, AttemptEnd::Unstarted);
        result.resources = JobResources {
            slot: SlotAction::Release(slot),
            unsettled: Some(Arc::clone(unsettled)),
            occupant: self.session.isolation.as_ref().map(Isolation::enter),
        };

        let attempt = job.attempt;
        let is_isolated = job.crashes >= CRASHES_TO_ISOLATE && self.session.isolation.is_some();
        let database = self.session.database.clone();
        let input = match AttemptEnd::if_erased(&job) {
            Some(erased) => Err(erased),
            None => JobInput::of(job, &self.name)
                .map_err(|unreadable| AttemptEnd::Outcome(Outcome::Discard(unreadable.chain()))),
        };
        let input = match input {
            Ok(input) => Some(JobInput { is_isolated, database, ..input }),
            Err(end) => {
                result.end = end;
                None
            }
        };

        SupervisedJob {
            input,
            result,
            attempt,
            span: Span::none(),
            renewals_before: self.session.status.read(|status| status.renewals),
            _running: self.session.running.subscribe(),
        }
    }

    /// Makes one call with those of `jobs` that may start, and sets the end of each. Returns how
    /// long the call took. If the process has no room for the call, the jobs stay unstarted.
    pub(super) async fn run(&self, jobs: &mut [SupervisedJob]) -> Duration {
        if !self.takes_jobs() {
            return Duration::ZERO;
        }

        // The two rare waits are boxed, to keep the future of a usual call small. Dispatchers give
        // an isolated job a call of its own.
        if let [job] = jobs
            && job.is_isolated()
            && !Box::pin(self.wait_until_alone(job)).await
        {
            return Duration::ZERO;
        }
        let _permit = match &self.session.process_limit {
            Some(limit) => match Box::pin(permit_for_call(jobs, limit)).await {
                None => return Duration::ZERO,
                permit => permit,
            },
            None => None,
        };

        let began = Instant::now();
        let is_in_limited_queue = jobs.iter().any(SupervisedJob::is_in_limited_queue);
        let (mut started, inputs) = self.start(jobs, began);
        if !started.is_empty() {
            self.call(&mut started, inputs, is_in_limited_queue).await;
        }

        let took = began.elapsed();
        for job in jobs {
            self.record_attempt(job, took);
        }
        took
    }

    /// Reserves the process for an isolated job, and waits a limited time for the other jobs to
    /// leave it; after that time it runs beside them. Returns false if another job has the
    /// reservation, or this one must not start.
    async fn wait_until_alone(&self, job: &mut SupervisedJob) -> bool {
        if !job.result.resources.occupant.as_mut().is_some_and(Occupant::reserve) {
            return false;
        }
        let id = job.result.lease.job_id;
        tracing::warn!(job = id, subscription = &*self.name, "running a job alone after crashes");

        let job = &*job;
        let Some(occupant) = &job.result.resources.occupant else { return false };
        let is_unwanted =
            |status: &Status| status.phase != Phase::Working || job.must_not_start(status);
        tokio::select! {
            () = occupant.until_alone() => true,
            () = self.session.status.until(is_unwanted) => false,
        }
    }

    /// Returns the jobs that take part in a call, and their inputs. Those that must not start end
    /// as stopped, and the rest of their series stays unstarted.
    fn start<'a>(
        &self,
        jobs: &'a mut [SupervisedJob],
        now: Instant,
    ) -> (Vec<&'a mut SupervisedJob>, Vec<JobInput>) {
        let mut started = Vec::new();
        let mut inputs = Vec::with_capacity(jobs.len());
        let mut interrupted = HashSet::new();

        for job in jobs {
            let series = job.result.series();
            if series.is_some_and(|series| interrupted.contains(&series)) {
                job.result.end = AttemptEnd::Unstarted;
                continue;
            }

            let Some(input) = job.input.take() else {
                interrupted.extend(series);
                continue;
            };
            if self.session.status.read(|status| job.must_not_start(status)) {
                job.result.end = AttemptEnd::Stopped(None);
                interrupted.extend(series);
                continue;
            }

            job.result.started_at = Some(now);
            started.push(job);
            inputs.push(input);
        }
        (started, inputs)
    }

    /// Calls the consumer in a task of its own, waits until the call is over, sets the end of each
    /// job, and tells the application of failures.
    async fn call(
        &self,
        jobs: &mut [&mut SupervisedJob],
        mut inputs: Vec<JobInput>,
        is_in_limited_queue: bool,
    ) {
        // The handler's span comes first: it reads the producer's `traceparent` header, which
        // `trace::enter` may replace.
        #[cfg(feature = "opentelemetry")]
        let handler_span = HandlerSpan::start(&inputs);
        for (job, input) in jobs.iter_mut().zip(&mut inputs) {
            job.span = trace::enter(input);
        }
        let span = match self.mode {
            CallMode::Concurrent => jobs[0].span.clone(),
            CallMode::Serial => Span::none(),
        };

        let needs_valid_lease =
            jobs[0].result.terms.lane.is_some() || is_in_limited_queue || self.consumer.sends();
        // A worker in another process hears of a stop only through the call's future.
        let is_guarded_throughout = needs_valid_lease && !self.consumer.outlives_its_future();

        let is_enqueued = matches!(inputs[0].payload, JobPayload::Enqueued(_));
        let context = CallContext::new(Some(self.session.status.clone()));
        let timeout = Timeout::new(jobs[0].result.terms.policy.timeout);
        let work = self.consume(inputs, &context, &span);
        let work = lease_guard::guard(work, Arc::clone(&context), is_guarded_throughout);
        #[cfg(feature = "opentelemetry")]
        let work = handler_span.around(work);
        let mut task = CallTask::spawn(timeout.measure(work).instrument(span));

        let is_paused = || context.is_timeout_paused();
        let renewals = || context.timeout_renewals();

        // After a freeze, a timeout can fire before the heartbeat announces the lease's end.
        let timed_out = |limit| {
            if needs_valid_lease && context.has_lease_ended() {
                CallExit::Stopped(StopReason::LeaseLost)
            } else {
                CallExit::TimedOut(limit)
            }
        };

        let exit = tokio::select! {
            biased;
            // The judge of the call's steps and the guard of its lease make this request.
            reason = context.stop_requested() => CallExit::Stopped(reason),
            exit = task.exit() => exit,
            reason = self.until_stop(jobs, needs_valid_lease) => CallExit::Stopped(reason),
            limit = context.until_step_timeout() => timed_out(limit),
            () = timeout.elapsed(is_paused, renewals) => timed_out(timeout.limit()),
        };

        let was_asked_to_stop = self.ask_to_stop(&exit, &context, &mut task).await;
        task.abort();
        if self.must_await_exit(jobs[0], &exit) {
            task.exit_within_grace().await;
        }
        let result = task.take_result(&context).await;
        context.close_log().await;

        let mut call = EndedCall { exit, result, was_asked_to_stop };
        let failures = self.conclude(jobs, &mut call);
        context.conclude_steps(&call.exit, &mut jobs[0].result).await;
        self.report_dropped_output(&context, &jobs[0].result, is_enqueued).await;

        #[cfg(feature = "opentelemetry")]
        handler_span.end(!failures.is_empty());
        for failure in &failures {
            if self.session.handler_queue.is_some() {
                failure.log();
            }
            self.session.failure_hooks.call(failure);
        }
    }

    /// Returns the consumer's call. That of a Rust handler has a span, and is watched for blocking.
    fn consume(
        &self,
        inputs: Vec<JobInput>,
        context: &Arc<CallContext>,
        attempt_span: &Span,
    ) -> BoxFuture<'static, CallResult> {
        let consumer = Arc::clone(&self.consumer);
        let Some(queue) = &self.session.handler_queue else {
            return consumer.consume(inputs, Arc::clone(context));
        };

        let kind = Arc::clone(&self.name);
        let id = inputs[0].lease.job_id;
        let attempt = inputs[0].attempt;
        let timeout = inputs[0].policy.timeout;
        let span = attempt_span.in_scope(|| tracing::info_span!("job", id, %kind, %queue, attempt));

        let work = consumer.consume(inputs, Arc::clone(context));
        Box::pin(watchdog::watch(kind, id, timeout, work).instrument(span))
    }

    /// Resolves when the session's status requires that the call with these jobs is stopped.
    async fn until_stop(&self, jobs: &[&mut SupervisedJob], needs_valid_lease: bool) -> StopReason {
        let reason_to_stop = |status: &Status| {
            if status.phase == Phase::Lost || needs_valid_lease && status.is_expired() {
                Some(StopReason::LeaseLost)
            } else if status.phase == Phase::Stopping {
                Some(StopReason::Shutdown)
            } else {
                jobs.iter().all(|job| job.is_cancelled(status)).then_some(StopReason::Cancelled)
            }
        };

        let status = &self.session.status;
        status.until(|status| reason_to_stop(status).is_some()).await;
        // The reason is gone again if an expired lease has just been renewed. The call is stopped
        // all the same, which uses no attempt.
        status.read(reason_to_stop).unwrap_or(StopReason::LeaseLost)
    }

    /// Gives a call that timed out or was stopped the chance to return by itself. Returns whether
    /// its consumer received the request.
    async fn ask_to_stop(
        &self,
        exit: &CallExit,
        context: &CallContext,
        task: &mut CallTask,
    ) -> bool {
        let reason = match exit {
            CallExit::Returned | CallExit::Panicked(_) => return false,
            CallExit::TimedOut(_) => StopReason::Timeout,
            CallExit::Stopped(reason) => *reason,
        };

        let was_asked = if self.consumer.outlives_its_future() && !task.has_exited() {
            // Aborting the task would not end a handler in another process. Its jobs stay here
            // until it answers or the engine stops, so that they do not run twice at once. A lost
            // session never reaches `Stopping`, but nothing waits long for its calls.
            context.ask_to_stop(reason);
            tokio::select! {
                _ = task.exit() => {}
                () = self.session.status.until(|status| status.phase == Phase::Stopping) => {}
            }
            true
        } else {
            // A consumer in this process may clean up after a cancellation or at a shutdown, if it
            // listens for the request. After a timeout or a lost lease, it is aborted at once.
            matches!(reason, StopReason::Cancelled | StopReason::Shutdown)
                && (context.ask_to_stop(reason) || context.has_found_cancellation())
        };

        if was_asked {
            task.exit_within_grace().await;
        }
        was_asked
    }

    /// Whether to wait for an aborted call's task, because a later call must not overlap with it:
    ///
    /// - the next call of a serial consumer,
    /// - the call for the next job of an ordered lane, which is one with a policy for failures,
    /// - or a new session's attempt at the same job.
    ///
    /// The wait has a limit, so a handler that blocks its thread for longer does overlap.
    fn must_await_exit(&self, job: &SupervisedJob, exit: &CallExit) -> bool {
        let is_ordered = job.result.terms.lane.is_some_and(|lane| lane.on_failure.is_some());
        self.mode == CallMode::Serial
            || is_ordered
            || matches!(exit, CallExit::Stopped(StopReason::LeaseLost))
    }

    /// Notes how long a job's attempt took, closes its span, and counts it in the metrics.
    fn record_attempt(&self, job: &mut SupervisedJob, took: Duration) {
        job.result.took = Some(took);

        let outcome = job.result.end.outcome();
        let span = std::mem::replace(&mut job.span, Span::none());
        span.record("outcome", outcome.trace_name());

        let is_duplicate = matches!(job.result.end, AttemptEnd::Duplicate);
        self.session.signals.counters.ended(outcome, is_duplicate, took);
        if let Some(reason) = job.result.reason() {
            self.session.signals.counters.ended_because(reason);
        }
    }

    /// Passes jobs to the settler, which writes those that end alike in one transaction.
    pub(super) fn send_to_settler(&self, jobs: impl IntoIterator<Item = SupervisedJob>) {
        let results: Vec<AttemptResult> = jobs.into_iter().map(|job| job.result).collect();
        if !results.is_empty() {
            // The settler outlives every call unless the process is exiting.
            let _ = self.session.settler.send(results);
        }
    }
}

/// Returns a call's permit from a fleet's process limit, or `None` if none comes in time. A claim
/// brings one permit with each slot, so only the later calls in a slot have to wait.
async fn permit_for_call(
    jobs: &mut [SupervisedJob],
    limit: &Arc<Semaphore>,
) -> Option<OwnedSemaphorePermit> {
    if let SlotAction::Release(Some(slot)) = &mut jobs.first_mut()?.result.resources.slot
        && let Some(permit) = slot.take_permit()
    {
        return Some(permit);
    }

    wait_for_permit(limit).await
}
