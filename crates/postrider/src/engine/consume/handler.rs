//! The consumer that calls a function of the program, and the ways to register such a function.

mod function;
mod input;
mod state;
#[cfg(feature = "sqlx")]
mod transaction;

use std::future::{Future, ready};
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use postrider_core::{BoxFuture, HandlerError, IntoOutcome, Outcome};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use tokio_postgres::Transaction as PgTransaction;

use self::function::output_of;
pub use self::function::{AnyEvents, HandlerFn, HandlerResult, Parameters};
use self::input::{HandlerOutput, Input, RawInput, Reader, misplaced};
use self::state::{Need, States, Supply};
#[cfg(feature = "sqlx")]
pub use self::transaction::JobTransaction;
use super::around::{AroundHooks, Facts};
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
use super::workflow::Workflow;
use crate::engine::settle::AttemptEnd;
use crate::store::{JobPayload, Store};
use crate::{JobLease, Recorder};

/// What the application gives all handlers of an engine.
#[derive(Clone, Default)]
pub(crate) struct Surroundings {
    pub(crate) states: States,
    pub(crate) hooks: AroundHooks,
}

/// One call of a handler's function.
struct Call {
    input: RawInput,
    surroundings: Arc<Surroundings>,
    context: Arc<CallContext>,
    timeout: Duration,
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
    surroundings: Arc<Surroundings>,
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
            let hooks = &self.surroundings.hooks;
            let facts = (!hooks.is_empty()).then(|| Facts::of(first));
            let Some(input) = self.input_of_call(jobs, &context, &calls) else {
                return CallResult::default();
            };

            let surroundings = Arc::clone(&self.surroundings);
            let call = Call { input, surroundings, context: Arc::clone(&context), timeout };
            let work = Arc::clone(&self).call(call, leases, Arc::clone(&calls));
            let end = match facts {
                None => logging_to(checkpoints, work).await,
                Some(facts) => {
                    // A hook must not take a suspension for the handler's error.
                    let run = Arc::clone(checkpoints);
                    let work = Box::pin(work.map(move |end| run.overrule(end)));
                    logging_to(checkpoints, hooks.wrap(facts, work)).await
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
        let reader = self.reader.ok_or_else(|| misplaced("a payload with a type"))?;
        reader(&job.subscription, &job.payload)
    }

    async fn call(
        self: Arc<Self>,
        call: Call,
        leases: Vec<JobLease>,
        calls: Arc<StepCalls>,
    ) -> AttemptEnd {
        let function = match &self.function {
            Function::Plain(function) => return function(call).await,
            Function::InTransaction(function) => function,
        };

        let Call { input, context, timeout, .. } = call;
        let work = async |transaction: &PgTransaction<'_>| {
            let output = function(input, transaction).await?;
            calls.check_completion(true).await?;
            Ok(output)
        };
        // Boxed, so that other handlers do not allocate room for a transaction.
        AttemptEnd::of(Box::pin(self.in_transaction(work, &leases, timeout, &context)).await)
    }

    /// Calls `function` in a transaction of the engine, which then completes the jobs and commits.
    async fn in_transaction(
        &self,
        function: impl AsyncFnOnce(&PgTransaction<'_>) -> HandlerOutput,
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
    ) -> Option<RawInput> {
        let series = jobs.iter().filter(|_| self.takes_batches).map(|job| job.series).collect();
        let mut inputs = jobs.into_iter().enumerate().map(|(index, job)| {
            let steps = Steps(Workflow {
                calls: Arc::clone(calls),
                recorder: Arc::clone(&self.recorder),
                job_key: job.idempotency_key(),
            });
            input_of_job(job, index, Arc::clone(context), steps)
        });
        if !self.takes_batches {
            return inputs.next();
        }

        let deliveries = inputs.map(|input| match input {
            RawInput::Delivery(delivery) => Some(delivery),
            _ => None,
        });
        Some(RawInput::Batch(Batch {
            deliveries: deliveries.collect::<Option<_>>()?,
            series,
            recorder: Arc::clone(&self.recorder),
            context: Arc::clone(context),
        }))
    }
}

/// Converts the job at `index` of a call to its public type.
fn input_of_job(job: JobInput, index: usize, context: Arc<CallContext>, steps: Steps) -> RawInput {
    match job.payload {
        JobPayload::Event(event) => RawInput::Delivery(Delivery {
            data: (),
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
        JobPayload::Enqueued(enqueued) => RawInput::Job(Job {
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
    /// What the function's further parameters need.
    pub(crate) needs: Vec<Need>,
}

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
    Plain(Arc<dyn Fn(Call) -> BoxFuture<'static, AttemptEnd> + Send + Sync>),
    /// Works in a transaction of the engine, which settles the job and commits.
    InTransaction(Arc<TransactionHandler>),
}

/// A function with parameters, without its types.
type TypedWork = dyn Fn(RawInput, Supply<'_>) -> BoxFuture<'static, HandlerOutput> + Send + Sync;

/// The function of a handler that works in a transaction of the engine.
type TransactionHandler =
    dyn Send + Sync + for<'a> Fn(RawInput, &'a PgTransaction<'a>) -> BoxFuture<'a, HandlerOutput>;

impl Handler {
    fn of_function<I: Input>(function: Function) -> Self {
        Self {
            completes_in_transaction: matches!(function, Function::InTransaction(_)),
            code: HandlerCode::Function(function),
            reader: I::READER,
            takes_batches: I::IS_BATCH,
            sends: false,
            needs: Vec::new(),
        }
    }

    /// Marks a handler of the engine's own whose work is to send a message.
    #[cfg(feature = "webhook")]
    pub(super) fn sending(self) -> Self {
        Self { sends: true, ..self }
    }

    /// Wraps a handler of a worker in another process.
    pub(crate) fn piped(handler: PipedHandler) -> Self {
        Self {
            takes_batches: handler.takes_batches,
            completes_in_transaction: false,
            sends: false,
            reader: None,
            needs: Vec::new(),
            code: HandlerCode::Piped(handler),
        }
    }

    /// Wraps a function that takes its state as parameters, and returns its output.
    pub(crate) fn typed<I, H, P, O, F>(handler: H) -> Self
    where
        I: Input + Send + 'static,
        H: HandlerFn<I, P, Future: Send + 'static> + Clone + Send + Sync + 'static,
        <H::Future as Future>::Output: HandlerResult<O, F>,
        P: Parameters,
        O: Serialize + DeserializeOwned,
    {
        let work = move |input, mut supply: Supply<'_>| -> BoxFuture<'static, HandlerOutput> {
            // The start has checked that every parameter is there.
            let parameters = P::take(&mut supply).ok_or("the handler lacks its state");
            match I::read(input).and_then(|input| Ok((input, parameters?))) {
                Ok((input, parameters)) => {
                    let returned = handler.clone().call(input, parameters);
                    Box::pin(returned.map(|returned| output_of(&returned.into_result()?)))
                }
                Err(error) => Box::pin(ready(Err(error))),
            }
        };

        let needs = P::needs();
        let in_transaction = needs.iter().any(|need| need.is_transaction);
        let work: Arc<TypedWork> = Arc::new(work);
        let function = Function::Plain(Arc::new(move |call| {
            Box::pin(call.run(Arc::clone(&work), in_transaction).map(AttemptEnd::of))
        }));
        Self { needs, completes_in_transaction: in_transaction, ..Self::of_function::<I>(function) }
    }

    /// Wraps a function that returns an outcome.
    pub(crate) fn plain<I: Input, F, Fut>(function: F) -> Self
    where
        F: Fn(I) -> Fut + Send + Sync + 'static,
        Fut: Future<Output: IntoOutcome> + Send + 'static,
    {
        Self::of_function::<I>(Function::Plain(Arc::new(move |call| match I::read(call.input) {
            // An `async` block around the future would store it twice.
            Ok(input) => Box::pin(function(input).map(AttemptEnd::of)),
            Err(error) => Box::pin(ready(AttemptEnd::of(Err::<(), _>(error)))),
        })))
    }

    /// Wraps a function that works in a transaction of the engine.
    pub(crate) fn in_transaction<I: Input, F>(function: F) -> Self
    where
        F: for<'a> Fn(I, &'a PgTransaction<'a>) -> BoxFuture<'a, HandlerOutput>
            + Send
            + Sync
            + 'static,
    {
        Self::of_function::<I>(Function::InTransaction(Arc::new(move |input, transaction| {
            match I::read(input) {
                Ok(input) => function(input, transaction),
                Err(error) => Box::pin(ready(Err(error))),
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
        surroundings: &Surroundings,
    ) -> Arc<dyn Consumer> {
        let HandlerMode { version, is_strict, continues_after_rollback, is_rehearsal } = mode;
        let Self { code, reader, takes_batches, completes_in_transaction, sends, needs } = self;
        let host = match &code {
            _ if needs.iter().any(|need| need.is_transaction) => Host::JobTransaction,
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
                // The application's hooks are not for the engine's own handlers.
                surroundings: if sends { Arc::default() } else { Arc::new(surroundings.clone()) },
            }),
            HandlerCode::Piped(handler) => handler.consumer(terms, completes_in_transaction),
        }
    }
}

impl Call {
    /// Runs a function with parameters, perhaps in a transaction of the application's pool.
    #[cfg_attr(not(feature = "sqlx"), expect(unused_variables, reason = "only sqlx lends one"))]
    async fn run(
        self,
        work: Arc<TypedWork>,
        in_transaction: bool,
    ) -> Result<Outcome, HandlerError> {
        let Self { input, surroundings, context, timeout } = self;

        #[cfg(feature = "sqlx")]
        if let Some(lender) = surroundings.states.lender.as_ref().filter(|_| in_transaction) {
            let work = |input, transaction| {
                let mut supply = Supply::of(&surroundings.states);
                supply.transaction = Some(transaction);
                work(input, supply)
            };
            let completing = Box::pin(lender.complete_in(input, &context, timeout, work));
            return completing.await.map(Outcome::Done);
        }
        work(input, Supply::of(&surroundings.states)).await.map(Outcome::Done)
    }
}
