//! Handlers and the values passed to them.
//!
//! A handler's error, panic or timeout ends the attempt, never the process. Each attempt runs under
//! exactly one lease. Writes committed together with [`Delivery::complete`] happen exactly once.

use std::future::Future;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures_util::FutureExt as _;
use postrider_core::{Event, HandlerError, IntoOutcome, Outcome};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use tokio::sync::watch;
use tokio_postgres::Transaction as PgTransaction;

use super::job::Job;
use crate::store::{AttemptBudget, ClaimPolicy};
use crate::{Error, JobLease, Recorder, Transaction};

/// A boxed future.
pub(crate) type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The input of a handler.
#[derive(Debug, Clone)]
pub(crate) enum Work {
    /// An event for a subscription.
    Delivery(Delivery),
    /// A job that an application enqueued.
    Job(Job<Box<RawValue>>),
}

impl Work {
    /// The job's lease and signals.
    pub(crate) fn held(&self) -> (JobLease, Arc<Signals>) {
        match self {
            Self::Delivery(delivery) => (delivery.lease, Arc::clone(&delivery.signals)),
            Self::Job(job) => (job.lease, Arc::clone(&job.signals)),
        }
    }

    /// The job context, if this is a delivery.
    pub(crate) fn context(&self) -> Option<Arc<JobContext>> {
        match self {
            Self::Delivery(delivery) => Some(Arc::clone(&delivery.context)),
            Self::Job(_) => None,
        }
    }

    /// Settles the job inside `transaction`.
    pub(crate) async fn complete_with<T: Transaction>(
        &self,
        transaction: &mut T,
        output: Option<&RawValue>,
    ) -> Result<(), Error> {
        match self {
            Self::Delivery(delivery) => delivery.complete_with(transaction, output).await,
            Self::Job(job) => job.complete_with(transaction, output).await,
        }
    }
}

/// Signals between a running handler and the engine.
#[derive(Debug, Default)]
pub(crate) struct Signals {
    completed: AtomicBool,
    stops: watch::Sender<bool>,
}

impl Signals {
    /// Notes that the handler settled its job in its own transaction.
    pub(crate) fn complete(&self) {
        self.completed.store(true, Ordering::Release);
    }

    /// Whether the handler settled its job in its own transaction.
    pub(crate) fn is_completed(&self) -> bool {
        self.completed.load(Ordering::Acquire)
    }

    /// Signals the handler to stop. Returns whether the handler is awaiting the signal.
    pub(crate) fn ask_to_stop(&self) -> bool {
        self.stops.send_replace(true);
        self.stops.receiver_count() > 0
    }

    /// Resolves when the handler should stop.
    pub(crate) async fn stop_requested(&self) {
        // The sender lives as long as `self`, so only the signal ends the wait.
        let _ = self.stops.subscribe().wait_for(|stops| *stops).await;
    }
}

/// Job details that the built-in handlers need in addition to the event.
#[derive(Debug)]
#[cfg_attr(not(feature = "webhook"), allow(dead_code, reason = "only webhooks read every field"))]
pub(crate) struct JobContext {
    pub(crate) subscription_id: i32,
    /// The job's own key, such as the endpoint of a webhook delivery.
    pub(crate) key: Option<String>,
    pub(crate) replay_id: Option<i64>,
    pub(crate) budget: AttemptBudget,
    pub(crate) policy: Arc<ClaimPolicy>,
    /// The report to store with an attempt that did not complete the job.
    pub(crate) report: OnceLock<Box<RawValue>>,
    /// Set if the receiver was unreachable: the minimum delay before the next attempt.
    pub(crate) unreached: OnceLock<Duration>,
}

/// A type-erased handler.
#[derive(Clone)]
pub(crate) enum Handler {
    /// Takes the work and returns an outcome.
    Plain(Arc<dyn Fn(Work) -> BoxFuture<'static, Outcome> + Send + Sync>),
    /// Works in a transaction of the engine, which settles the job and commits.
    InTransaction(Arc<TransactionHandler>),
}

/// The result of a transactional handler: an optional output, or an error.
pub(crate) type InTransactionEnd = Result<Option<Box<RawValue>>, HandlerError>;

/// The function of a handler that works in a transaction of the engine.
pub(crate) type TransactionHandler =
    dyn for<'a> Fn(Work, &'a PgTransaction<'a>) -> BoxFuture<'a, InTransactionEnd> + Send + Sync;

/// The permanent error for a delivery passed to a job handler, or the reverse.
fn misplaced(what: &str) -> HandlerError {
    HandlerError::permanent(format!("wrong type of job for this handler; expected: {what}"))
}

impl Handler {
    /// Wraps an async function.
    pub(crate) fn plain<F, Fut>(function: F) -> Self
    where
        F: Fn(Delivery) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        Self::Plain(Arc::new(move |work| match work {
            Work::Delivery(delivery) => boxed(function(delivery)),
            Work::Job(_) => Box::pin(async { Err::<(), _>(misplaced("delivery")).into_outcome() }),
        }))
    }

    /// Wraps a function that works in a transaction of the engine.
    pub(crate) fn in_transaction<F>(function: F) -> Self
    where
        F: for<'a> Fn(Delivery, &'a PgTransaction<'a>) -> BoxFuture<'a, InTransactionEnd>
            + Send
            + Sync
            + 'static,
    {
        Self::InTransaction(Arc::new(move |work, transaction| match work {
            Work::Delivery(delivery) => function(delivery, transaction),
            Work::Job(_) => Box::pin(async { Err(misplaced("delivery")) }),
        }))
    }

    /// Wraps an async function over typed jobs.
    pub(crate) fn job<A, F, Fut>(function: F) -> Self
    where
        A: DeserializeOwned,
        F: Fn(Job<A>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        Self::Plain(Arc::new(move |work| match typed(work) {
            Ok(job) => boxed(function(job)),
            Err(error) => Box::pin(async { Err::<(), _>(error).into_outcome() }),
        }))
    }

    /// Wraps a function over typed jobs that works in a transaction of the engine.
    pub(crate) fn job_in_transaction<A, F>(function: F) -> Self
    where
        A: DeserializeOwned,
        F: for<'a> Fn(Job<A>, &'a PgTransaction<'a>) -> BoxFuture<'a, InTransactionEnd>
            + Send
            + Sync
            + 'static,
    {
        Self::InTransaction(Arc::new(move |work, transaction| match typed(work) {
            Ok(job) => function(job, transaction),
            Err(error) => Box::pin(async { Err(error) }),
        }))
    }

    /// Whether the handler holds a pooled connection while it runs.
    pub(crate) fn holds_connection(&self) -> bool {
        matches!(self, Self::InTransaction(_))
    }
}

/// Boxes a handler's future. An `async` block around it would store it twice.
fn boxed(future: impl Future<Output: IntoOutcome> + Send + 'static) -> BoxFuture<'static, Outcome> {
    Box::pin(future.map(IntoOutcome::into_outcome))
}

/// Deserializes the job's arguments. A mismatch is retryable, because during a deployment another
/// process may understand them.
fn typed<A: DeserializeOwned>(work: Work) -> Result<Job<A>, HandlerError> {
    let Work::Job(job) = work else { return Err(misplaced("enqueued job")) };
    let arguments = serde_json::from_str(job.arguments.get()).map_err(|error| {
        HandlerError::retry(format!("invalid arguments for `{}`: {error}", job.kind))
    })?;
    Ok(job.with(arguments))
}

/// An event delivered to a subscription's handler.
#[derive(Debug, Clone)]
pub struct Delivery {
    /// The event.
    pub event: Event,
    /// The name of the subscription.
    pub subscription: Arc<str>,
    /// The number of this attempt, 1 for the first.
    pub attempt: i32,
    /// Whether this is a replay or a manual redelivery.
    pub is_replay: bool,
    /// The job and the token under which it is held.
    pub lease: JobLease,
    pub(crate) context: Arc<JobContext>,
    recorder: Arc<Recorder>,
    signals: Arc<Signals>,
}

impl Delivery {
    pub(crate) fn new(
        event: Event,
        subscription: Arc<str>,
        attempt: i32,
        is_replay: bool,
        lease: JobLease,
        context: Arc<JobContext>,
        recorder: Arc<Recorder>,
    ) -> Self {
        let signals = Arc::default();
        Self { event, subscription, attempt, is_replay, lease, context, recorder, signals }
    }

    /// Returns the id of the replay that this delivery belongs to. Pass it to
    /// [`crate::Received::replay_id`] to apply an event once more in each replay.
    #[must_use]
    pub fn replay_id(&self) -> Option<i64> {
        self.context.replay_id
    }

    /// Resolves when the attempt should end early, because the job was cancelled or the drain limit
    /// of a shutdown has passed. A handler that awaits this signal has 5 s to clean up and return,
    /// and a success still counts. Other handlers are aborted at their next `await`.
    ///
    /// ```no_run
    /// # async fn work() {}
    /// # async fn clean_up() {}
    /// async fn handle(delivery: postrider::Delivery) {
    ///     tokio::select! {
    ///         () = work() => {}
    ///         () = delivery.stop_requested() => clean_up().await,
    ///     }
    /// }
    /// ```
    pub async fn stop_requested(&self) {
        self.signals.stop_requested().await;
    }

    /// Settles this delivery inside the handler's `transaction`, so that the work and the
    /// completion commit atomically. Call this last, then commit and return; the returned outcome
    /// no longer matters.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Stale`] if the lease was lost. The transaction is then aborted and
    /// cannot commit; return the error.
    ///
    /// ```no_run
    /// # async fn example(delivery: postrider::Delivery, client: &mut tokio_postgres::Client)
    /// # -> Result<(), postrider::HandlerError> {
    /// let mut transaction = client.transaction().await?;
    /// let statement = "insert into ledger (event_id) values ($1)";
    /// transaction.execute(statement, &[&delivery.event.id]).await?;
    /// delivery.complete(&mut transaction).await?;
    /// transaction.commit().await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn complete<T: Transaction>(&self, transaction: &mut T) -> Result<(), Error> {
        self.complete_with(transaction, None).await
    }

    /// Settles this delivery like [`Delivery::complete`] and stores `output` with the job.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Stale`] if the lease was lost.
    pub async fn complete_with<T: Transaction>(
        &self,
        transaction: &mut T,
        output: Option<&RawValue>,
    ) -> Result<(), Error> {
        self.recorder.complete(transaction, self.lease, output).await?;
        self.signals.complete();
        Ok(())
    }
}
