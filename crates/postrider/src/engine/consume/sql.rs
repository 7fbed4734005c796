//! The consumer that passes events to a database function.
//!
//! The function runs in the transaction that settles the job, so each event takes effect once.
//! Settling needs the lease, which sinks never see, so the engine makes the call itself instead of
//! using `Sink::deliver`. Each call has one job, and takes two round trips, or three if the
//! function has an output.
//!
//! An exception rolls the function's work back and fails the attempt. If the function could not be
//! called at all, or the database takes no writes, the attempt is not counted.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use postrider_core::{BoxFuture, HandlerError, Outcome, SqlFunction};
use serde_json::value::RawValue;
use tokio_postgres::Transaction;

use super::call::{CallContext, CallExit, CallResult};
use super::consumer::{Consumer, JobInput};
use super::transaction::{complete, in_one_round_trip, in_transaction};
use crate::engine::settle::{AttemptEnd, Unreached};
use crate::store::{Callable, Store};
use crate::{Error, Recorder};

/// The SQLSTATEs of a full disk and of a read-only server, with which every job would fail.
const NO_WRITES: [&str; 2] = ["53100", "25006"];

/// Calls one function.
pub(super) struct SqlConsumer {
    function: SqlFunction,
    store: Store,
    recorder: Recorder,
    /// The function as it was looked up. Only a success keeps it, because a failure may mean that
    /// the function was replaced.
    cached: Mutex<Option<Callable>>,
}

impl Consumer for SqlConsumer {
    fn consume(
        self: Arc<Self>,
        jobs: Vec<JobInput>,
        context: Arc<CallContext>,
    ) -> BoxFuture<'static, CallResult> {
        Box::pin(async move {
            let Some(job) = jobs.into_iter().next() else { return CallResult::default() };
            let outage = |error| AttemptEnd::Unreached(Unreached::outage(error));

            // A timeout before the function is called, as in the wait for a connection, is not the
            // job's fault. `call` withdraws this end when it gets that far.
            let limit = job.policy.timeout.as_millis();
            let too_late = outage(format!("the function was not called within {limit} ms"));
            context.save(|saved| saved.end = Some(too_late));

            let is_counted = AtomicBool::new(false);
            let called = self.call(job, &context, &is_counted).await;
            let is_counted = is_counted.into_inner();

            let end = match called {
                Ok(outcome) => AttemptEnd::Outcome(outcome),
                Err(error) if is_counted => AttemptEnd::Outcome(Outcome::Retry(error.to_string())),
                Err(error) => outage(error.to_string()),
            };
            context.finish(end)
        })
    }

    fn completes_in_transaction(&self) -> bool {
        true
    }

    fn explain(&self, exit: &CallExit) -> String {
        match exit {
            CallExit::TimedOut(limit) => {
                format!("the function took longer than {} ms", limit.as_millis())
            }
            _ => "the call of the function ended without a result".to_owned(),
        }
    }
}

impl SqlConsumer {
    pub(super) fn new(function: SqlFunction, store: Store) -> Self {
        Self { function, recorder: Recorder::new(&store.schema), store, cached: Mutex::default() }
    }

    /// Calls the function and settles the job in one transaction. Sets `is_counted` if a failure
    /// uses up an attempt.
    async fn call(
        &self,
        job: JobInput,
        context: &CallContext,
        is_counted: &AtomicBool,
    ) -> Result<Outcome, HandlerError> {
        let lease = job.lease;
        let timeout = job.policy.timeout;
        let outgoing = match job.into_outgoing() {
            Ok(outgoing) => outgoing,
            Err(error) => return Ok(Outcome::Discard(error)),
        };
        let message = self.function.envelope.message(&outgoing.event, outgoing.is_replay);
        let event = String::from_utf8(message.body)?;

        let cached = self.cached().take();
        let callable = match cached {
            Some(callable) => callable,
            None => self.store.find_function(&self.function.name).await?,
        };

        let failed = |error: Error| {
            let takes_writes = !error.sqlstate().is_some_and(|code| NO_WRITES.contains(&code));
            is_counted.store(takes_writes, Ordering::Relaxed);
            HandlerError::retry(error.chain())
        };

        // The completion must wait for the function only if it stores the function's output.
        let work = async |transaction: &Transaction<'_>| {
            is_counted.store(true, Ordering::Relaxed);
            context.save(|saved| saved.end = None);
            if !callable.gives_output {
                return Ok(None);
            }

            let output = callable.call(transaction, &event).await.map_err(failed)?;
            Ok(output.map(RawValue::from_string).transpose()?)
        };
        let finish = async |transaction: &Transaction<'_>, output: Option<Box<RawValue>>| {
            let completion =
                complete(&self.recorder, transaction, lease, output.as_deref(), context);
            let completed = if callable.gives_output {
                completion.await
            } else {
                in_one_round_trip(callable.call(transaction, &event), completion).await
            };
            completed.map_err(failed)
        };
        in_transaction(&self.store, timeout, work, finish).await?;

        *self.cached() = Some(callable);
        Ok(Outcome::Done(None))
    }

    fn cached(&self) -> MutexGuard<'_, Option<Callable>> {
        self.cached.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
