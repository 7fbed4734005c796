//! Runs one attempt of any consumer, in a task of its own, and ends it in time.
//!
//! Every job gets exactly one end, even if its consumer panics, hangs or blocks its thread. An
//! attempt is stopped at its timeout, when all of its jobs are cancelled, when the drain of a
//! shutdown is over, and when the session is lost. An expired lease stops only jobs in lanes and in
//! queues with a global limit, because only the lease enforces those. Other jobs keep running, so
//! that a database outage does not waste their work.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use postrider_core::{OnFailure, Outcome};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, watch};
use tokio::task::{JoinError, JoinHandle};
use tracing::{Instrument as _, Span};

use super::consumer::{Attempt, Consumer, Input, Silence, Stop};
use super::failure::{FailedAttempt, FailureHooks};
#[cfg(feature = "opentelemetry")]
use super::handler_span::HandlerSpan;
use super::timeout::Timeout;
use super::trace;
use crate::engine::claim::{CRASHES_TO_ISOLATE, Isolation, Occupant, PERMIT_WAIT, Reserved};
use crate::engine::lease::{Phase, SessionStatus, Status};
use crate::engine::settle::{End, Ending, Finished, Then, neighbours_report};
use crate::engine::signals::Signals;
use crate::store::Claimed;

/// How long to wait for a stopped consumer to exit. The wait applies if it awaits the request to
/// stop (so it can clean up), or if it must not overlap with the next attempt.
pub(crate) const STOP_GRACE: Duration = Duration::from_secs(5);

/// What the attempts of one session share.
#[derive(Clone)]
pub(crate) struct Supervision {
    pub(crate) status: SessionStatus,
    pub(crate) signals: Arc<Signals>,
    /// The way to the settler.
    pub(crate) finished: mpsc::UnboundedSender<Vec<Finished>>,
    /// Has a receiver for each job that is not on that way yet.
    pub(crate) running: watch::Sender<()>,
    /// The limit on attempts that a queue shares with the other databases of a fleet.
    pub(crate) process_limit: Option<Arc<Semaphore>>,
    /// `None` unless the attempts run the application's code.
    pub(crate) isolation: Option<Arc<Isolation>>,
    /// Empty unless the attempts run the application's code.
    pub(crate) failure_hooks: FailureHooks,
}

/// A claimed job in the supervisor's care, until [`Supervisor::settle`].
pub(super) struct Charge {
    /// Taken when the attempt starts.
    input: Option<Input>,
    /// The number of its attempt, 1 for the first.
    attempt: i32,
    pub(super) ending: Ending,
    started: Instant,
    span: Span,
    /// The count of the session's renewals when the job was claimed.
    claimed_at: u64,
    unsettled: Arc<AtomicUsize>,
    pub(super) then: Then,
    occupant: Option<Occupant>,
    _running: watch::Receiver<()>,
}

impl Charge {
    pub(super) fn is_cancelled(&self, status: &Status) -> bool {
        status.is_cancelled(self.ending.lease.job_id, self.claimed_at)
    }

    /// Whether the job must run with no other in its process.
    pub(super) fn is_isolated(&self) -> bool {
        self.input.as_ref().is_some_and(|input| input.is_isolated)
    }

    fn is_in_shared_queue(&self) -> bool {
        matches!(&self.then, Then::Release(Some(slot)) if slot.is_shared())
    }
}

/// Why an attempt is over.
enum Over {
    Silence(Silence),
    Stopped(Stop),
}

/// Supervises the attempts of one subscription.
pub(super) struct Supervisor {
    pub(super) name: Arc<str>,
    consumer: Arc<dyn Consumer>,
    pub(super) session: Supervision,
    /// Whether an attempt must have exited before the next begins.
    is_serial: bool,
    /// Whether the consumer is known to complete jobs in its transactions.
    is_transactional: AtomicBool,
}

impl Supervisor {
    pub(super) fn new(
        name: &str,
        consumer: Arc<dyn Consumer>,
        session: Supervision,
        is_serial: bool,
    ) -> Self {
        let is_transactional = consumer.is_transactional().into();
        Self { name: name.into(), consumer, session, is_serial, is_transactional }
    }

    /// Whether the consumer completes its jobs in a transaction each.
    pub(super) fn completes_singly(&self) -> bool {
        self.is_transactional.load(Ordering::Relaxed) && !self.consumer.takes_batches()
    }

    /// Takes charge of a job. It counts as unstarted until [`Supervisor::run`].
    pub(super) fn charge(
        &self,
        job: Claimed,
        unsettled: &Arc<AtomicUsize>,
        slot: Option<Reserved>,
    ) -> Charge {
        let mut ending = Ending::of(&job, End::Unstarted);
        let is_replay = job.is_replay();
        let subscription = Arc::clone(&self.name);
        let Claimed { found, subscription_id, attempt, policy, replay_id, key, lease, .. } = job;
        let blocks = job.lane.is_some_and(|lane| lane.on_failure == Some(OnFailure::Block));
        let unreadable = |error: crate::Error| {
            ending.end = End::Outcome(Outcome::Discard(error.chain()));
        };
        let input = found.map_err(unreadable).ok().map(|found| Input {
            found,
            subscription,
            subscription_id,
            attempt,
            is_last_attempt: job.budget.left <= 0 && !blocks,
            is_isolated: job.crashes >= CRASHES_TO_ISOLATE && self.session.isolation.is_some(),
            step: job.budget.step,
            policy,
            is_replay,
            replay_id,
            key,
            own_key: job.own_key,
            lease,
            made_at: (job.origin == "fanout").then_some(job.due_at),
        });
        Charge {
            input,
            attempt,
            ending,
            started: Instant::now(),
            span: Span::none(),
            claimed_at: self.session.status.read(|status| status.renewals),
            unsettled: Arc::clone(unsettled),
            then: Then::Release(slot),
            occupant: self.session.isolation.as_ref().map(Isolation::enter),
            _running: self.session.running.subscribe(),
        }
    }

    /// Whether a job must not start.
    pub(super) fn holds_back(job: &Charge, status: &Status) -> bool {
        status.is_expired || status.phase >= Phase::Stopping || job.is_cancelled(status)
    }

    /// Whether further jobs may start. A job that must run alone may have reserved the process.
    pub(super) fn takes_jobs(&self) -> bool {
        let isolation = self.session.isolation.as_deref();
        !self.consumer.is_quiet() && !isolation.is_some_and(Isolation::is_reserved)
    }

    /// Reserves the process for a job, and waits until it is alone there. Returns false if another
    /// job has the process, or this one must no longer start.
    async fn isolate(&self, job: &mut Charge) -> bool {
        if !job.occupant.as_mut().is_some_and(Occupant::reserve) {
            return false;
        }
        let id = job.ending.lease.job_id;
        tracing::warn!(job = id, subscription = &*self.name, "running a job alone after crashes");

        let job = &*job;
        let Some(occupant) = &job.occupant else { return false };
        let is_unwanted =
            |status: &Status| status.phase != Phase::Working || Self::holds_back(job, status);
        tokio::select! {
            () = occupant.until_alone() => true,
            () = self.session.status.until(is_unwanted) => false,
        }
    }

    /// Makes one attempt at those of `jobs` that may start, and sets the end of each. Returns how
    /// long that took.
    pub(super) async fn run(&self, jobs: &mut [Charge]) -> Duration {
        if !self.takes_jobs() {
            return Duration::ZERO;
        }
        if let [job] = jobs
            && job.is_isolated()
            && !Box::pin(self.isolate(job)).await
        {
            return Duration::ZERO;
        }

        let _permit = match &self.session.process_limit {
            Some(limit) => match Box::pin(permit_for(jobs, limit)).await {
                None => return Duration::ZERO,
                permit => permit,
            },
            None => None,
        };
        let mut started = Vec::new();
        let mut inputs = Vec::with_capacity(jobs.len());
        let began = Instant::now();
        let is_shared = jobs.iter().any(Charge::is_in_shared_queue);
        for job in jobs.iter_mut() {
            let Some(input) = job.input.take() else { continue };
            job.started = began;
            if self.session.status.read(|status| Self::holds_back(job, status)) {
                job.ending.end = End::Stopped(None);
                continue;
            }
            started.push(job);
            inputs.push(input);
        }
        if !started.is_empty() {
            self.attempt(&mut started, inputs, is_shared).await;
        }
        let took = began.elapsed();
        for job in jobs {
            job.ending.took = Some(took);
            let end = &job.ending.end;
            let span = std::mem::replace(&mut job.span, Span::none());
            span.record("outcome", end.outcome().trace_name());
            self.session.signals.counters.ended(end.outcome(), matches!(end, End::Duplicate), took);
        }
        took
    }

    async fn attempt(&self, jobs: &mut [&mut Charge], mut inputs: Vec<Input>, is_shared: bool) {
        // This span reads the producer's `traceparent`, which the engine's own may then replace.
        #[cfg(feature = "opentelemetry")]
        let handler_span = HandlerSpan::start(&inputs);
        for (job, input) in jobs.iter_mut().zip(&mut inputs) {
            job.span = trace::enter(input);
        }

        let attempt = Attempt::new(jobs.len());
        let terms = &jobs[0].ending.terms;
        let lane = terms.lane;
        let timeout = terms.policy.timeout;
        let span = if self.is_serial { Span::none() } else { jobs[0].span.clone() };
        let work = Arc::clone(&self.consumer).consume(inputs, Arc::clone(&attempt));
        #[cfg(feature = "opentelemetry")]
        let work = handler_span.around(work);
        let timer = Timeout::new(timeout);
        let mut task = tokio::spawn(timer.measure(work).instrument(span));

        let is_lost = |status: &Status| {
            status.phase == Phase::Lost || status.is_expired && (lane.is_some() || is_shared)
        };
        let must_stop = |status: &Status| match status {
            _ if is_lost(status) => Some(Stop::LeaseLost),
            _ if status.phase == Phase::Stopping => Some(Stop::Shutdown),
            _ => jobs.iter().all(|job| job.is_cancelled(status)).then_some(Stop::Cancelled),
        };
        let status = &self.session.status;
        let over = tokio::select! {
            biased;
            joined = &mut task => over(joined),
            () = status.until(|status| must_stop(status).is_some()) => {
                // The lease may have been renewed since.
                Over::Stopped(status.read(must_stop).unwrap_or(Stop::LeaseLost))
            }
            () = timer.elapsed() => Over::Silence(Silence::Timeout(timeout)),
        };
        let was_asked = self.stop(&over, &attempt, &mut task).await;
        task.abort();
        let is_ordered = lane.is_some_and(|lane| lane.on_failure.is_some());
        if self.is_serial || is_ordered || matches!(over, Over::Stopped(Stop::LeaseLost)) {
            exit_of(&mut task).await;
        }

        self.set_ends(jobs, &attempt, &over, was_asked);
        note_neighbours(jobs);
        let failures = failures(&self.name, jobs, &attempt, was_asked);
        #[cfg(feature = "opentelemetry")]
        handler_span.end(!failures.is_empty());
        for failure in &failures {
            self.session.failure_hooks.call(failure);
        }
    }

    /// Closes an attempt, and sets the end of each job. `was_asked` says whether the consumer got a
    /// request to stop.
    fn set_ends(&self, jobs: &mut [&mut Charge], attempt: &Attempt, over: &Over, was_asked: bool) {
        if let (Over::Silence(silence @ (Silence::Timeout(_) | Silence::Panic(_))), true) =
            (over, self.consumer.takes_batches())
        {
            attempt.set_rest(End::Outcome(Outcome::Retry(self.consumer.explain(silence))));
        }
        for (job, (reported, is_settled)) in jobs.iter_mut().zip(attempt.close()) {
            job.ending.report = reported.report;
            job.ending.may_be_settled = is_settled;
            if is_settled {
                self.is_transactional.store(true, Ordering::Relaxed);
            }
            job.ending.end = match (reported.end, over) {
                (None, Over::Silence(silence)) => {
                    End::Outcome(Outcome::Retry(self.consumer.explain(silence)))
                }
                (Some(end), Over::Silence(_)) | (Some(end @ End::Outcome(Outcome::Done(_))), _) => {
                    end
                }
                // What a consumer says of a job that it was made to give up is not about the job.
                (Some(end), _) if !was_asked && !matches!(end, End::Unreached(_)) => end,
                _ => End::Stopped(None),
            };
        }
    }

    /// Gives a consumer the chance to stop by itself. Returns whether it got the request.
    async fn stop(&self, over: &Over, attempt: &Attempt, task: &mut JoinHandle<()>) -> bool {
        let reason = match over {
            Over::Silence(Silence::Timeout(_)) => Stop::Timeout,
            Over::Silence(_) => return false,
            Over::Stopped(reason) => *reason,
        };
        let was_asked = if self.consumer.outlives_its_future() && !task.is_finished() {
            attempt.ask_to_stop(reason);
            tokio::select! {
                _ = &mut *task => {}
                () = self.session.status.until(|status| status.phase == Phase::Stopping) => {}
            }
            true
        } else {
            matches!(reason, Stop::Cancelled | Stop::Shutdown) && attempt.ask_to_stop(reason)
        };
        if was_asked {
            exit_of(task).await;
        }
        was_asked
    }

    /// Passes jobs to the settler, which writes them in one transaction if they end alike.
    pub(super) fn settle(&self, jobs: impl IntoIterator<Item = Charge>) {
        let finished = |Charge { ending, started, unsettled, then, occupant, .. }: Charge| {
            Finished { ending, started, unsettled, then, occupant }
        };
        let jobs: Vec<Finished> = jobs.into_iter().map(finished).collect();
        if !jobs.is_empty() {
            // The settler outlives every attempt unless the process is exiting.
            let _ = self.session.finished.send(jobs);
        }
    }
}

/// Lists the failures of a closed attempt. The error of a call that `was_asked` to stop is none.
fn failures(
    name: &Arc<str>,
    jobs: &[&mut Charge],
    attempt: &Attempt,
    was_asked: bool,
) -> Vec<FailedAttempt> {
    let shared =
        attempt.shared_error.get().filter(|_| !was_asked).map(|error| (&jobs[0], error.as_str()));
    let own = jobs.iter().filter_map(|job| Some((job, job.ending.end.failure()?)));
    let describe = |(job, error): (&&mut Charge, &str)| FailedAttempt {
        subscription: Arc::clone(name),
        job_id: job.ending.lease.job_id,
        attempt: job.attempt,
        error: error.to_owned(),
    };
    shared.into_iter().chain(own).map(describe).collect()
}

/// Returns the permit of an attempt. Jobs that follow others in their slot have to wait for one,
/// and return unstarted if none comes.
async fn permit_for(jobs: &mut [Charge], limit: &Arc<Semaphore>) -> Option<OwnedSemaphorePermit> {
    if let Then::Release(Some(slot)) = &mut jobs.first_mut()?.then
        && let Some(permit) = slot.take_permit()
    {
        return Some(permit);
    }
    tokio::time::timeout(PERMIT_WAIT, Arc::clone(limit).acquire_owned()).await.ok()?.ok()
}

/// Stores with each failure which jobs its call had. A job of a batched subscription gets that list
/// even if it ran alone, because an older program stores none.
fn note_neighbours(jobs: &mut [&mut Charge]) {
    let is_shared = jobs.len() > 1 || jobs.iter().any(|job| job.ending.terms.is_batched);
    let has_failed = |ending: &Ending| ending.end.failure().is_some() && ending.report.is_none();
    if !is_shared || !jobs.iter().any(|job| has_failed(&job.ending)) {
        return;
    }

    let report = neighbours_report(jobs.iter().map(|job| job.ending.lease.job_id));
    for job in jobs.iter_mut().filter(|job| has_failed(&job.ending)) {
        job.ending.report = Some(report.clone());
    }
}

/// Waits for a task to exit. One that blocks its thread beyond the grace period is abandoned.
async fn exit_of(task: &mut JoinHandle<()>) {
    if !task.is_finished() {
        let _ = tokio::time::timeout(STOP_GRACE, task).await;
    }
}

/// Converts the result of a consumer's task.
fn over(joined: Result<(), JoinError>) -> Over {
    let payload = match joined.map_err(JoinError::try_into_panic) {
        Ok(()) => return Over::Silence(Silence::Return),
        Err(Err(_cancelled)) => return Over::Stopped(Stop::Shutdown),
        Err(Ok(payload)) => payload,
    };
    let text = payload.downcast_ref::<String>().map(String::as_str);
    let message = text.or_else(|| payload.downcast_ref::<&str>().copied());
    Over::Silence(Silence::Panic(message.unwrap_or("no message").to_owned()))
}
