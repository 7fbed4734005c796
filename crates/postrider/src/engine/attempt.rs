//! One attempt at a job: the handler runs in its own task, supervised by a second task.
//!
//! Every started attempt sends exactly one [`Finished`], even if the handler panics, times out or
//! is stopped.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::{Duration, Instant};

use postrider_core::{HandlerError, IntoOutcome, Outcome};
use serde_json::value::RawValue;
use tokio::sync::{mpsc, oneshot};
use tokio::task::{JoinError, JoinHandle};
use tracing::{Instrument as _, Span};

use super::capacity::Capacity;
use super::handler::{Handler, Signals, TransactionHandler, Work};
use super::heartbeat::LeaseStatus;
use super::prefetch::Prefetch;
use super::unreached::Unreached;
use crate::JobLease;
use crate::model::attempt::AttemptOutcome;
use crate::store::{AttemptBudget, ClaimPolicy, Claimed, InLane, Store};

/// How long to wait for a stopped handler to exit. The wait applies if the handler awaits the stop
/// signal (so it can clean up), if its lane is ordered (so the key's next job does not overlap), or
/// if the lease was lost (so the job does not run twice at once).
pub(super) const STOP_GRACE: Duration = Duration::from_secs(5);

/// The inputs of one attempt.
pub(crate) struct Attempt {
    pub(crate) handler: Handler,
    pub(crate) work: Work,
    /// The policy in force when the job was claimed.
    pub(crate) policy: Arc<ClaimPolicy>,
    /// The job's lane, if any.
    pub(crate) lane: Option<InLane>,
    pub(crate) budget: AttemptBudget,
    /// The capacity that holds the job's slot until the job is settled.
    pub(crate) capacity: Arc<Capacity>,
    /// The count of unsettled jobs of the lease.
    pub(crate) lease_jobs: Arc<AtomicUsize>,
    /// The prefetched jobs that follow this job.
    pub(crate) prefetch: Option<Arc<Prefetch>>,
    /// The attempt's span in the event's trace.
    pub(crate) span: Span,
    /// The lease of the session.
    pub(crate) lease_status: LeaseStatus,
}

/// How an attempt ended.
#[derive(Debug, Clone)]
pub(crate) enum End {
    /// The handler returned an outcome.
    Outcome(Outcome),
    /// The receiver already had the event, from an attempt whose acknowledgement was lost.
    Duplicate,
    /// The receiver was unreachable, which is not the job's fault.
    Unreached(Unreached),
    /// The job was cancelled, the process is stopping, or another process may have taken the job.
    Stopped,
    /// The job was prefetched but never started, so no attempt is counted.
    Unstarted,
}

impl End {
    /// Adjusts the result of a handler that settled its job in its own transaction. Success becomes
    /// a retry: if the transaction committed, the job is gone and the retry has no effect.
    pub(crate) fn after_settle(self) -> Self {
        match self {
            Self::Outcome(Outcome::Done(_)) => {
                Self::Outcome(Outcome::Retry("the handler's transaction did not commit".into()))
            }
            end => end,
        }
    }

    /// Reclassifies a failure as unreached if the handler reported that by setting `wait_min`.
    fn unless_reached(self, wait_min: Option<Duration>) -> Self {
        match (self, wait_min) {
            (Self::Outcome(Outcome::Retry(error)), Some(wait_min)) => {
                Self::Unreached(Unreached::by_policy(error, wait_min))
            }
            (end, _) => end,
        }
    }

    /// Returns the outcome without its data.
    pub(crate) fn outcome(&self) -> AttemptOutcome {
        match self {
            Self::Outcome(Outcome::Done(_)) | Self::Duplicate => AttemptOutcome::Completed,
            Self::Outcome(Outcome::Retry(_)) => AttemptOutcome::Retry,
            Self::Outcome(Outcome::Discard(_)) => AttemptOutcome::Discarded,
            Self::Outcome(Outcome::Snooze(_)) => AttemptOutcome::Snoozed,
            Self::Unreached(_) => AttemptOutcome::Unreached,
            Self::Stopped => AttemptOutcome::Released,
            Self::Unstarted => AttemptOutcome::Unstarted,
        }
    }
}

/// A finished attempt that awaits settling.
pub(crate) struct Finished {
    pub(crate) lease: JobLease,
    pub(crate) budget: AttemptBudget,
    pub(crate) policy: Arc<ClaimPolicy>,
    pub(crate) lane: Option<InLane>,
    pub(crate) end: End,
    /// When the attempt started.
    pub(crate) started: Instant,
    /// The attempt's duration.
    pub(crate) took: Duration,
    /// The prefetched jobs that follow this job, if they may still start.
    pub(crate) prefetch: Option<Arc<Prefetch>>,
    /// The attempt's span in the event's trace.
    pub(crate) span: Span,
    /// Whether the handler settled the job in its own transaction. If that transaction committed,
    /// the settler will not find the job.
    pub(crate) may_be_settled: bool,
    /// The handler's report on an attempt that did not complete the job.
    pub(crate) report: Option<Box<RawValue>>,
    pub(crate) capacity: Arc<Capacity>,
    pub(crate) lease_jobs: Arc<AtomicUsize>,
}

impl Finished {
    /// Builds the result for a claimed job that is not passed to a handler.
    pub(crate) fn of(
        job: &Claimed,
        end: End,
        capacity: Arc<Capacity>,
        jobs: &Arc<AtomicUsize>,
    ) -> Self {
        Self {
            lease: job.lease,
            budget: job.budget,
            policy: Arc::clone(&job.policy),
            lane: job.lane,
            end,
            started: Instant::now(),
            took: Duration::ZERO,
            prefetch: None,
            span: Span::none(),
            may_be_settled: false,
            report: None,
            capacity,
            lease_jobs: Arc::clone(jobs),
        }
    }

    /// Whether the job must not outlive the lease: it is in a lane or in a queue with a global
    /// limit.
    pub(crate) fn is_exclusive(&self) -> bool {
        self.lane.is_some() || self.capacity.is_shared()
    }

    /// Releases the job's slot. An unstarted job never had a slot.
    pub(crate) fn release_slot(&self) {
        if !matches!(self.end, End::Unstarted) {
            self.capacity.release(1);
        }
    }
}

/// Starts the attempt. Sending on the returned channel stops the handler gracefully; dropping the
/// sender aborts the handler. Either ends the attempt, even if the handler does not react.
pub(crate) fn start(
    attempt: Attempt,
    store: Store,
    finished: mpsc::UnboundedSender<Finished>,
    ended: mpsc::UnboundedSender<JobLease>,
) -> oneshot::Sender<()> {
    let Attempt { handler, work, policy, lane, budget, capacity, lease_jobs, prefetch, .. } =
        attempt;
    let (span, mut lease_status) = (attempt.span, attempt.lease_status);
    let (lease, signals) = work.held();
    let (timeout, context) = (policy.timeout, work.context());
    let started = Instant::now();
    let mut running = run_handler(handler, work, (store, timeout), span.clone());
    let (stop, stopped) = oneshot::channel();
    tokio::spawn(async move {
        // The handler must not overlap with the key's next job, or with a rerun of this job.
        let mut is_waited_for = lane.is_some_and(|lane| lane.on_failure.is_some());
        let end = tokio::select! {
            biased;
            joined = &mut running => end_of(joined),
            request = stopped => match request {
                Ok(()) => stop_handler(&mut running, &signals).await,
                // The session is lost: another process may already be running the job.
                Err(_) => {
                    is_waited_for = true;
                    End::Stopped
                }
            },
            () = others_may_run(&mut lease_status, lane, &capacity) => {
                is_waited_for = true;
                End::Stopped
            }
            () = tokio::time::sleep(timeout) => {
                let text = format!("the handler took longer than {} ms", timeout.as_millis());
                End::Outcome(Outcome::Retry(text))
            }
        };
        running.abort();
        if is_waited_for && !running.is_finished() {
            // A handler that blocks its thread beyond the grace period is abandoned.
            let _ = tokio::time::timeout(STOP_GRACE, &mut running).await;
        }
        let may_be_settled = signals.is_completed();
        let report = context.as_ref().and_then(|context| context.report.get().cloned());
        let unreached = context.and_then(|context| context.unreached.get().copied());
        let end = if may_be_settled { end.after_settle() } else { end.unless_reached(unreached) };
        let done = Finished {
            lease,
            budget,
            policy,
            lane,
            end,
            started,
            took: started.elapsed(),
            prefetch,
            span,
            may_be_settled,
            report,
            capacity,
            lease_jobs,
        };
        // Both channels outlive every attempt unless the process is exiting.
        let _ = finished.send(done);
        let _ = ended.send(lease);
    });
    stop
}

/// Resolves when the lease expires, if the job is in a lane or in a queue with a global limit: only
/// the lease enforces those limits. Other jobs keep running, so that a database outage does not
/// waste their work.
async fn others_may_run(lease_status: &mut LeaseStatus, lane: Option<InLane>, capacity: &Capacity) {
    loop {
        lease_status.over().await;
        if lane.is_some() || capacity.is_shared() {
            return;
        }
        lease_status.renewed().await;
    }
}

/// Spawns the handler. `longest` limits the transaction of a transactional handler.
fn run_handler(
    handler: Handler,
    work: Work,
    (store, longest): (Store, Duration),
    span: Span,
) -> JoinHandle<Outcome> {
    match handler {
        Handler::Plain(function) => {
            tokio::spawn(async move { function(work).await }.instrument(span))
        }
        Handler::InTransaction(function) => {
            let done = async move {
                let done = in_transaction(&store, longest, async |transaction| {
                    complete_in(transaction, work, &*function).await
                });
                done.await.into_outcome()
            };
            tokio::spawn(done.instrument(span))
        }
    }
}

/// Stops a handler. A handler that awaits the stop signal gets a grace period to return.
async fn stop_handler(running: &mut JoinHandle<Outcome>, signals: &Signals) -> End {
    if signals.ask_to_stop()
        && let Ok(Ok(done @ Outcome::Done(_))) = tokio::time::timeout(STOP_GRACE, running).await
    {
        return End::Outcome(done);
    }
    End::Stopped
}

/// Converts the result of the handler's task.
fn end_of(joined: Result<Outcome, JoinError>) -> End {
    match joined {
        Ok(outcome) => End::Outcome(outcome),
        Err(stopped) if stopped.is_cancelled() => End::Stopped,
        Err(panic) => End::Outcome(Outcome::Retry(panic_text(panic))),
    }
}

/// Runs `work` in an engine transaction and commits on success. The server aborts a transaction
/// that stays idle for longer than the work may take, as happens when the process is frozen.
pub(crate) async fn in_transaction(
    store: &Store,
    longest: Duration,
    work: impl AsyncFnOnce(&tokio_postgres::Transaction<'_>) -> Result<(), HandlerError>,
) -> Result<(), HandlerError> {
    let mut connection = store.connection().await?;
    // The connection returns to the pool only after a confirmed commit or rollback.
    let transaction = connection.lend(longest + STOP_GRACE).await?;
    let done = work(&transaction).await;
    match done {
        Ok(()) => transaction.commit().await?,
        Err(error) => {
            if transaction.rollback().await.is_ok() {
                connection.mark_reusable();
            }
            return Err(error);
        }
    }
    connection.mark_reusable();
    Ok(())
}

/// Runs a handler and settles its job in the transaction.
async fn complete_in(
    transaction: &tokio_postgres::Transaction<'_>,
    work: Work,
    function: &TransactionHandler,
) -> Result<(), HandlerError> {
    let output = function(work.clone(), transaction).await?;
    work.complete_with(&mut &*transaction, output.as_deref()).await?;
    Ok(())
}

/// Extracts the message of a panic.
fn panic_text(panic: JoinError) -> String {
    let payload = panic.into_panic();
    let message = payload
        .downcast_ref::<&str>()
        .map(ToString::to_string)
        .or_else(|| payload.downcast_ref::<String>().cloned());
    format!("the handler panicked: {}", message.as_deref().unwrap_or("no message"))
}
