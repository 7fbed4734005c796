//! The consumer that passes events to a database function.
//!
//! The function runs in the transaction that settles the job, so each event takes effect once.
//! Settling needs the lease, which sinks never see, so the engine makes the call itself instead of
//! using `Sink::deliver`. Each attempt has one job.
//!
//! An exception rolls the function's work back and fails the attempt. If the function could not be
//! called at all, the attempt is not counted.

use std::sync::{Arc, Mutex, PoisonError};

use postrider_core::{BoxFuture, HandlerError, Outcome, SqlFunction};
use serde_json::value::RawValue;

use super::consumer::{Attempt, Consumer, Input, Silence};
use super::transaction::in_transaction;
use crate::Recorder;
use crate::engine::settle::{End, Unreached};
use crate::store::{Callable, Store};

/// Calls one function.
pub(super) struct Caller {
    function: SqlFunction,
    store: Store,
    recorder: Recorder,
    /// Kept after a success. A failure may mean that the function was replaced.
    known: Mutex<Option<Callable>>,
}

impl Consumer for Caller {
    fn consume(self: Arc<Self>, jobs: Vec<Input>, attempt: Arc<Attempt>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let Some(job) = jobs.into_iter().next() else { return };
            let waited = job.policy.timeout.as_millis();
            let uncalled = |error| End::Unreached(Unreached::outage(error));
            attempt.set(0, uncalled(format!("the function was not called within {waited} ms")));
            let mut is_called = false;
            let end = match self.call(job, &attempt, &mut is_called).await {
                Ok(outcome) => End::Outcome(outcome),
                Err(error) if is_called => End::Outcome(Outcome::Retry(error.to_string())),
                Err(error) => uncalled(error.to_string()),
            };
            attempt.set(0, end);
        })
    }

    fn is_transactional(&self) -> bool {
        true
    }

    fn explain(&self, silence: &Silence) -> String {
        match silence {
            Silence::Timeout(limit) => {
                format!("the function took longer than {} ms", limit.as_millis())
            }
            _ => "the call of the function ended without a result".to_owned(),
        }
    }
}

impl Caller {
    pub(super) fn new(function: SqlFunction, store: Store) -> Self {
        Self { function, recorder: Recorder::new(&store.schema), store, known: Mutex::default() }
    }

    /// Calls the function and settles the job in one transaction.
    async fn call(
        &self,
        job: Input,
        attempt: &Attempt,
        is_called: &mut bool,
    ) -> Result<Outcome, HandlerError> {
        let lease = job.lease;
        let timeout = job.policy.timeout;
        let outgoing = match job.into_outgoing() {
            Ok(outgoing) => outgoing,
            Err(error) => return Ok(Outcome::Discard(error)),
        };
        let message = self.function.envelope.message(&outgoing.event, outgoing.is_replay);
        let event = String::from_utf8(message.body)?;
        let known = || self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let cached = known().take();
        let callable = match cached {
            Some(callable) => callable,
            None => self.store.find_function(&self.function.name).await?,
        };
        in_transaction(&self.store, timeout, async |transaction| {
            *is_called = true;
            attempt.set(0, None);
            let output = callable.call(transaction, &event).await;
            let output = output.map_err(|error| HandlerError::retry(error.chain()))?;
            let output = output.map(RawValue::from_string).transpose()?;
            self.recorder.complete(&mut &*transaction, lease, output.as_deref()).await?;
            attempt.note_settled(0);
            Ok(())
        })
        .await?;
        *known() = Some(callable);
        Ok(Outcome::Done(None))
    }
}
