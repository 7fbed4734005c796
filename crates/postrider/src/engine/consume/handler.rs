//! The consumer that calls a function of the program, and the ways to register such a function.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use postrider_core::{BoxFuture, HandlerError, IntoOutcome};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use tokio_postgres::Transaction as PgTransaction;

use super::batch::{Batch, complete_rest};
use super::call::{CallContext, CallResult};
use super::checkpoints::{Host, StepTerms};
use super::consumer::{Consumer, JobInput};
use super::delivery::Delivery;
use super::job::Job;
use super::log_writer::logging_to;
use super::overlaps::Overlaps;
use super::pipe::{OnDifference, PipedHandler};
use super::step_calls::StepCalls;
use super::steps::Steps;
use super::transaction::{complete, in_transaction};
use crate::engine::settle::AttemptEnd;
use crate::store::{JobPayload, Store};
use crate::{JobLease, Recorder};

/// The input of a handler.
enum HandlerInput {
    /// An event for a subscription.
    Delivery(Delivery),
    /// A job that an application enqueued.
    Job(Job<Box<RawValue>>),
    /// The events for a batch handler.
    Batch(Batch),
}

/// A handler's function, with what it needs of the engine.
struct FunctionConsumer {
    function: Function,
    reader: Option<Reader>,
    takes_batches: bool,
    completes_in_transaction: bool,
    sends: bool,
    terms: StepTerms,
    overlaps: Overlaps,
    recorder: Arc<Recorder>,
}

impl Consumer for FunctionConsumer {
    fn consume(
        self: Arc<Self>,
        jobs: Vec<JobInput>,
        context: Arc<CallContext>,
    ) -> BoxFuture<'static, CallResult> {
        Box::pin(async move {
            let Some(first) = jobs.first() else { return CallResult::default() };
            if first.is_read_only() {
                return context.finish(AttemptEnd::of(self.read(first)));
            }

            let timeout = first.policy.timeout;
            let leases = Vec::from_iter(jobs.iter().map(|job| job.lease));
            let checkpoints = first.checkpoints(&self.terms, &context);
            if let Some(held) = checkpoints.refuse_start(&first.payload).await {
                return context.finish(held);
            }
            if let Some(warning) = self.overlaps.check(&self.terms, first).await {
                self.warn(&warning);
            }

            let calls = StepCalls::new(checkpoints);
            let Some(input) = self.input_of_call(jobs, &context, &calls) else {
                return CallResult::default();
            };

            let end = match &self.function {
                Function::Plain(function) => logging_to(checkpoints, function(input)).await,
                Function::InTransaction(function) => {
                    let work = async |transaction: &PgTransaction<'_>| {
                        let output = logging_to(checkpoints, function(input, transaction)).await?;
                        calls.check_completion(true).await?;
                        Ok(output)
                    };
                    let call = self.in_transaction(work, &leases, timeout, &context);
                    // Boxed, so that other handlers do not allocate room for a transaction.
                    AttemptEnd::of(Box::pin(call).await)
                }
            };

            if calls.are_used() {
                Box::pin(calls.end()).await;
            }
            if end.is_done() {
                // A refusal overrules the outcome.
                drop(calls.check_completion(false).await);
            }
            context.finish(checkpoints.overrule(end))
        })
    }

    fn sends(&self) -> bool {
        self.sends
    }

    fn can_read(&self) -> bool {
        self.reader.is_some()
    }

    fn takes_batches(&self) -> bool {
        self.takes_batches
    }

    fn completes_in_transaction(&self) -> bool {
        self.completes_in_transaction
    }
}

impl FunctionConsumer {
    fn read(&self, job: &JobInput) -> Result<(), HandlerError> {
        match (self.reader, &job.payload) {
            (Some(reader), JobPayload::Enqueued(enqueued)) => {
                reader(&job.subscription, &enqueued.arguments)
            }
            _ => Err(misplaced("enqueued job")),
        }
    }

    /// Calls `function` in a transaction of the engine, which then completes the jobs and commits.
    async fn in_transaction(
        &self,
        function: impl AsyncFnOnce(&PgTransaction<'_>) -> InTransactionEnd,
        leases: &[JobLease],
        timeout: Duration,
        context: &CallContext,
    ) -> Result<(), HandlerError> {
        let work = async |transaction: &PgTransaction<'_>| {
            let output = function(transaction).await?;
            if self.takes_batches {
                complete_rest(&self.recorder, &mut &*transaction, leases, context).await?;
            }
            Ok(output)
        };
        let finish = async |transaction: &PgTransaction<'_>, output: Option<Box<RawValue>>| {
            if !self.takes_batches {
                complete(&self.recorder, transaction, leases[0], output.as_deref(), context)
                    .await?;
            }
            Ok(())
        };

        in_transaction(&self.terms.store, timeout, work, finish).await
    }

    /// Returns the argument of the handler's function. `None` if a batch has an enqueued job.
    fn input_of_call(
        &self,
        jobs: Vec<JobInput>,
        context: &Arc<CallContext>,
        calls: &Arc<StepCalls>,
    ) -> Option<HandlerInput> {
        let runs = jobs.iter().filter(|_| self.takes_batches).map(|job| job.run).collect();
        let mut inputs = jobs.into_iter().enumerate().map(|(index, job)| {
            let steps = Steps {
                calls: Arc::clone(calls),
                recorder: Arc::clone(&self.recorder),
                job_key: job.idempotency_key(),
            };
            input_of_job(job, index, Arc::clone(context), steps)
        });
        if !self.takes_batches {
            return inputs.next();
        }

        let deliveries = inputs.map(|input| match input {
            HandlerInput::Delivery(delivery) => Some(delivery),
            _ => None,
        });
        Some(HandlerInput::Batch(Batch {
            deliveries: deliveries.collect::<Option<_>>()?,
            runs,
            recorder: Arc::clone(&self.recorder),
            context: Arc::clone(context),
        }))
    }
}

/// Converts the job at `index` of a call to its public type.
fn input_of_job(
    job: JobInput,
    index: usize,
    context: Arc<CallContext>,
    steps: Steps,
) -> HandlerInput {
    match job.payload {
        JobPayload::Event(event) => HandlerInput::Delivery(Delivery {
            event,
            subscription: job.subscription,
            attempt: job.attempt,
            is_replay: job.is_replay,
            lease: job.lease,
            replay_id: job.replay_id,
            is_last_attempt: job.is_last_attempt,
            steps,
            context,
            index,
        }),
        JobPayload::Enqueued(enqueued) => HandlerInput::Job(Job {
            arguments: enqueued.arguments,
            kind: job.subscription,
            tenant: enqueued.tenant,
            key: enqueued.key,
            tick_at: enqueued.tick_at,
            enqueued_at: enqueued.enqueued_at,
            headers: enqueued.headers,
            attempt: job.attempt,
            lease: job.lease,
            is_last_attempt: job.is_last_attempt,
            steps,
            context,
        }),
    }
}

/// What handles the jobs of a subscription that the program declares.
#[derive(Clone)]
pub(crate) struct Handler {
    code: HandlerCode,
    /// `None` if the function gets its payload as JSON, or is in another process.
    reader: Option<Reader>,
    /// Whether it is a batch handler.
    pub(crate) takes_batches: bool,
    /// Whether it completes its jobs in the transaction of their work: its own, or the engine's.
    pub(crate) completes_in_transaction: bool,
    /// See [`Consumer::sends`].
    sends: bool,
}

/// Tries to deserialize the arguments of a job of the named kind.
type Reader = fn(&str, &RawValue) -> Result<(), HandlerError>;

/// How a handler's steps are judged.
#[derive(Clone, Copy)]
pub(crate) struct HandlerMode {
    /// The version of its declaration.
    pub(crate) version: i32,
    pub(crate) is_strict: bool,
    pub(crate) continues_after_rollback: bool,
    pub(crate) is_rehearsal: bool,
}

#[derive(Clone)]
enum HandlerCode {
    /// A function of this program.
    Function(Function),
    /// A handler in another process.
    Piped(PipedHandler),
}

/// A type-erased function.
#[derive(Clone)]
enum Function {
    /// Returns an outcome.
    Plain(Arc<dyn Fn(HandlerInput) -> BoxFuture<'static, AttemptEnd> + Send + Sync>),
    /// Works in a transaction of the engine, which settles the job and commits.
    InTransaction(Arc<TransactionHandler>),
}

/// The result of a transactional handler: an optional output, or an error.
pub(crate) type InTransactionEnd = Result<Option<Box<RawValue>>, HandlerError>;

/// The function of a handler that works in a transaction of the engine.
type TransactionHandler = dyn Send
    + Sync
    + for<'a> Fn(HandlerInput, &'a PgTransaction<'a>) -> BoxFuture<'a, InTransactionEnd>;

/// The permanent error for a delivery passed to a job handler, or the reverse.
fn misplaced(what: &str) -> HandlerError {
    HandlerError::permanent(format!("wrong type of job for this handler; expected: {what}"))
}

impl Handler {
    fn of_function(function: Function) -> Self {
        let completes_in_transaction = matches!(function, Function::InTransaction(_));
        Self {
            code: HandlerCode::Function(function),
            reader: None,
            takes_batches: false,
            completes_in_transaction,
            sends: false,
        }
    }

    fn of_job_function<A: DeserializeOwned>(function: Function) -> Self {
        let reader: Reader = |kind, json| arguments_of::<A>(kind, json).map(drop);
        Self { reader: Some(reader), ..Self::of_function(function) }
    }

    /// Marks a handler of the engine's own whose work is to send a message.
    #[cfg(feature = "webhook")]
    pub(super) fn sending(self) -> Self {
        Self { sends: true, ..self }
    }

    fn of_batch_function(function: Function) -> Self {
        Self { takes_batches: true, ..Self::of_function(function) }
    }

    /// Wraps a handler of a worker in another process.
    pub(crate) fn piped(handler: PipedHandler) -> Self {
        Self {
            takes_batches: handler.takes_batches,
            completes_in_transaction: false,
            sends: false,
            reader: None,
            code: HandlerCode::Piped(handler),
        }
    }

    /// Wraps an async function.
    pub(crate) fn plain<F, Fut>(function: F) -> Self
    where
        F: Fn(Delivery) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        Self::of_function(Function::Plain(Arc::new(move |input| match input {
            HandlerInput::Delivery(delivery) => boxed(function(delivery)),
            _ => boxed(async { Err::<(), _>(misplaced("delivery")) }),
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
        Self::of_function(Function::InTransaction(Arc::new(
            move |input, transaction| match input {
                HandlerInput::Delivery(delivery) => function(delivery, transaction),
                _ => Box::pin(async { Err(misplaced("delivery")) }),
            },
        )))
    }

    /// Wraps an async function over batches.
    pub(crate) fn batch<F, Fut>(function: F) -> Self
    where
        F: Fn(Batch) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        Self::of_batch_function(Function::Plain(Arc::new(move |input| match input {
            HandlerInput::Batch(batch) => boxed(function(batch)),
            _ => boxed(async { Err::<(), _>(misplaced("batch")) }),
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
        Self::of_batch_function(Function::InTransaction(Arc::new(move |input, transaction| {
            match input {
                HandlerInput::Batch(batch) => {
                    Box::pin(function(batch, transaction).map(|end| end.map(|()| None)))
                }
                _ => Box::pin(async { Err(misplaced("batch")) }),
            }
        })))
    }

    /// Wraps an async function over typed jobs.
    pub(crate) fn job<A, F, Fut>(function: F) -> Self
    where
        A: DeserializeOwned,
        F: Fn(Job<A>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        Self::of_job_function::<A>(Function::Plain(Arc::new(move |input| match typed(input) {
            Ok(job) => boxed(function(job)),
            Err(error) => boxed(async { Err::<(), _>(error) }),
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
        Self::of_job_function::<A>(Function::InTransaction(Arc::new(move |input, transaction| {
            match typed(input) {
                Ok(job) => function(job, transaction),
                Err(error) => Box::pin(async { Err(error) }),
            }
        })))
    }

    /// Whether the handler holds a pooled connection while it runs.
    pub(crate) fn occupies_connection(&self) -> bool {
        matches!(self.code, HandlerCode::Function(Function::InTransaction(_)))
    }

    pub(crate) fn is_piped(&self) -> bool {
        matches!(self.code, HandlerCode::Piped(_))
    }

    /// Makes the handler a consumer of the engine that has this store and recorder.
    pub(crate) fn consumer(
        self,
        store: &Store,
        recorder: &Arc<Recorder>,
        mode: HandlerMode,
    ) -> Arc<dyn Consumer> {
        let HandlerMode { version, is_strict, continues_after_rollback, is_rehearsal } = mode;
        let Self { code, reader, takes_batches, completes_in_transaction, sends } = self;
        let host = match &code {
            HandlerCode::Function(Function::Plain(_)) => Host::Engine,
            HandlerCode::Function(Function::InTransaction(_)) => Host::EngineTransaction,
            HandlerCode::Piped(handler) if handler.answers_probes => Host::Worker,
            HandlerCode::Piped(_) => Host::WorkerWithoutProbes,
        };
        let on_difference = match &code {
            HandlerCode::Piped(PipedHandler { on_difference: Some(wanted), .. }) => *wanted,
            _ if is_strict => OnDifference::Stop,
            _ => OnDifference::Warn,
        };
        let stops_at_difference = on_difference == OnDifference::Stop;

        let store = Arc::new(store.clone());
        let terms = StepTerms {
            store,
            host,
            is_strict,
            stops_at_difference,
            continues_after_rollback,
            takes_batches,
            version,
            is_rehearsal,
        };

        match code {
            HandlerCode::Function(function) => Arc::new(FunctionConsumer {
                function,
                reader,
                takes_batches,
                completes_in_transaction,
                sends,
                terms,
                overlaps: Overlaps::default(),
                recorder: Arc::clone(recorder),
            }),
            HandlerCode::Piped(handler) => handler.consumer(terms, completes_in_transaction),
        }
    }
}

/// Boxes a handler's future. An `async` block around it would store it twice.
fn boxed(
    future: impl Future<Output: IntoOutcome> + Send + 'static,
) -> BoxFuture<'static, AttemptEnd> {
    Box::pin(future.map(AttemptEnd::of))
}

fn typed<A: DeserializeOwned>(input: HandlerInput) -> Result<Job<A>, HandlerError> {
    let HandlerInput::Job(job) = input else { return Err(misplaced("enqueued job")) };
    let arguments = arguments_of(&job.kind, &job.arguments)?;
    Ok(job.with(arguments))
}

/// Deserializes a job's arguments. A mismatch is retryable, because during a deployment another
/// process may understand them.
fn arguments_of<A: DeserializeOwned>(kind: &str, json: &RawValue) -> Result<A, HandlerError> {
    serde_json::from_str(json.get())
        .map_err(|error| HandlerError::retry(format!("invalid arguments for `{kind}`: {error}")))
}
