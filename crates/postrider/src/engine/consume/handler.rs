//! The consumer that calls a function of the program. Only a batch handler's attempt has several
//! jobs.

use std::future::Future;
use std::sync::Arc;

use futures_util::FutureExt as _;
use postrider_core::{BoxFuture, HandlerError, IntoOutcome, Outcome};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use tokio_postgres::Transaction as PgTransaction;

use super::batch::{Batch, complete_rest};
use super::checkpoints::Checkpoints;
use super::consumer::{Attempt, Consumer, Input};
use super::delivery::Delivery;
use super::job::Job;
use super::pipe::Piped;
use super::steps::Steps;
use super::transaction::in_transaction;
use crate::Recorder;
use crate::engine::settle::End;
use crate::store::{Found, Store};

/// The input of a handler.
pub(crate) enum Work {
    /// An event for a subscription.
    Delivery(Delivery),
    /// A job that an application enqueued.
    Job(Job<Box<RawValue>>),
    /// The events for a batch handler.
    Batch(Batch),
}

/// A handler, with what it needs of the engine.
struct Handling {
    function: Function,
    takes_batches: bool,
    store: Arc<Store>,
    recorder: Arc<Recorder>,
}

impl Consumer for Handling {
    fn consume(self: Arc<Self>, jobs: Vec<Input>, attempt: Arc<Attempt>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let leases = Vec::from_iter(jobs.iter().map(|job| job.lease));
            let timeout = jobs.first().map(|job| job.policy.timeout);
            let alone = leases.first().copied().filter(|_| !self.takes_batches);
            let mut checkpoints = Checkpoints::new(&self.store, alone);
            checkpoints.is_in_transaction = matches!(self.function, Function::InTransaction(_));
            let checkpoints = Arc::new(checkpoints);
            let work = self.work_of(jobs, &attempt, &checkpoints);
            let Some((work, timeout)) = work.zip(timeout) else { return };
            let outcome = match &self.function {
                Function::Plain(function) => function(work).await,
                Function::InTransaction(function) => {
                    let done = in_transaction(&self.store, timeout, async |transaction| {
                        let output = function(work, transaction).await?;
                        let transaction = &mut &*transaction;
                        if self.takes_batches {
                            complete_rest(&self.recorder, transaction, &leases, &attempt).await?;
                        } else {
                            self.recorder
                                .complete(transaction, leases[0], output.as_deref())
                                .await?;
                            attempt.note_settled(0);
                        }
                        Ok(())
                    });
                    // Boxed, so that other handlers do not allocate room for a transaction.
                    Box::pin(done).await.into_outcome()
                }
            };
            let outcome = checkpoints.suspension().map_or(outcome, Outcome::Snooze);
            match self.takes_batches {
                true => attempt.set_rest(End::Outcome(outcome)),
                false => attempt.set(0, End::Outcome(outcome)),
            }
        })
    }

    fn takes_batches(&self) -> bool {
        self.takes_batches
    }

    fn is_transactional(&self) -> bool {
        matches!(self.function, Function::InTransaction(_))
    }
}

impl Handling {
    fn work_of(
        &self,
        jobs: Vec<Input>,
        attempt: &Arc<Attempt>,
        checkpoints: &Arc<Checkpoints>,
    ) -> Option<Work> {
        let mut each = (0..).zip(jobs).map(|(at, job)| {
            let steps = Steps {
                checkpoints: Arc::clone(checkpoints),
                recorder: Arc::clone(&self.recorder),
                job_key: job.idempotency_key(),
            };
            Self::work(job, at, Arc::clone(attempt), steps)
        });
        if !self.takes_batches {
            return each.next();
        }
        let deliveries = each.map(|work| match work {
            Work::Delivery(delivery) => Some(delivery),
            _ => None,
        });
        let recorder = Arc::clone(&self.recorder);
        let running = Arc::clone(attempt);
        Some(Work::Batch(Batch {
            deliveries: deliveries.collect::<Option<_>>()?,
            recorder,
            running,
        }))
    }

    fn work(job: Input, index: usize, running: Arc<Attempt>, steps: Steps) -> Work {
        let Input { found, subscription, attempt, is_replay, replay_id, lease, .. } = job;
        let is_last_attempt = job.is_last_attempt;
        match found {
            Found::Event(event) => Work::Delivery(Delivery {
                event,
                subscription,
                attempt,
                is_replay,
                lease,
                replay_id,
                is_last_attempt,
                steps,
                running,
                index,
            }),
            Found::Enqueued(job) => Work::Job(Job {
                arguments: job.arguments,
                kind: subscription,
                tenant: job.tenant,
                key: job.key,
                tick_at: job.tick_at,
                headers: job.headers,
                attempt,
                lease,
                is_last_attempt,
                steps,
                running,
            }),
        }
    }
}

/// What handles the jobs of a subscription that the program declares.
#[derive(Clone)]
pub(crate) enum Handler {
    /// A function of this program.
    Function(Function),
    /// One that takes a [`Batch`].
    OfBatches(Function),
    /// A handler in another process.
    Piped(Piped),
}

/// A type-erased function.
#[derive(Clone)]
pub(crate) enum Function {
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
        Self::Function(Function::Plain(Arc::new(move |work| match work {
            Work::Delivery(delivery) => boxed(function(delivery)),
            _ => Box::pin(async { Err::<(), _>(misplaced("delivery")).into_outcome() }),
        })))
    }

    /// Wraps a function that works in a transaction of the engine.
    pub(crate) fn in_transaction<F>(function: F) -> Self
    where
        F: for<'a> Fn(Delivery, &'a PgTransaction<'a>) -> BoxFuture<'a, InTransactionEnd>
            + Send
            + Sync
            + 'static,
    {
        Self::Function(Function::InTransaction(Arc::new(move |work, transaction| match work {
            Work::Delivery(delivery) => function(delivery, transaction),
            _ => Box::pin(async { Err(misplaced("delivery")) }),
        })))
    }

    /// Wraps an async function over batches.
    pub(crate) fn batch<F, Fut>(function: F) -> Self
    where
        F: Fn(Batch) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        Self::OfBatches(Function::Plain(Arc::new(move |work| match work {
            Work::Batch(batch) => boxed(function(batch)),
            _ => Box::pin(async { Err::<(), _>(misplaced("batch")).into_outcome() }),
        })))
    }

    /// Wraps a function over batches that works in a transaction of the engine.
    pub(crate) fn batch_in_transaction<F>(function: F) -> Self
    where
        F: for<'a> Fn(Batch, &'a PgTransaction<'a>) -> BoxFuture<'a, Result<(), HandlerError>>
            + Send
            + Sync
            + 'static,
    {
        Self::OfBatches(Function::InTransaction(Arc::new(move |work, transaction| match work {
            Work::Batch(batch) => {
                Box::pin(function(batch, transaction).map(|end| end.map(|()| None)))
            }
            _ => Box::pin(async { Err(misplaced("batch")) }),
        })))
    }

    /// Wraps an async function over typed jobs.
    pub(crate) fn job<A, F, Fut>(function: F) -> Self
    where
        A: DeserializeOwned,
        F: Fn(Job<A>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        Self::Function(Function::Plain(Arc::new(move |work| match typed(work) {
            Ok(job) => boxed(function(job)),
            Err(error) => Box::pin(async { Err::<(), _>(error).into_outcome() }),
        })))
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
        Self::Function(Function::InTransaction(Arc::new(move |work, transaction| {
            match typed(work) {
                Ok(job) => function(job, transaction),
                Err(error) => Box::pin(async { Err(error) }),
            }
        })))
    }

    /// Whether the handler holds a pooled connection while it runs.
    pub(crate) fn holds_connection(&self) -> bool {
        matches!(
            self,
            Self::Function(Function::InTransaction(_))
                | Self::OfBatches(Function::InTransaction(_))
        )
    }

    /// Whether it is a batch handler.
    pub(crate) fn takes_batches(&self) -> bool {
        match self {
            Self::Piped(piped) => piped.takes_batches,
            function => matches!(function, Self::OfBatches(_)),
        }
    }

    /// Makes the handler a consumer of the engine that has this store and recorder.
    pub(crate) fn consumer(self, store: &Store, recorder: &Arc<Recorder>) -> Arc<dyn Consumer> {
        let takes_batches = self.takes_batches();
        let store = Arc::new(store.clone());
        match self {
            Self::Function(function) | Self::OfBatches(function) => Arc::new(Handling {
                function,
                takes_batches,
                store,
                recorder: Arc::clone(recorder),
            }),
            Self::Piped(piped) => piped.consumer(store),
        }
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
