//! The SQL sink: passes a subscription's events to a database function.
//!
//! The function runs in the transaction that settles the job, so each event takes effect once.
//! Settling needs the lease, which sinks never see, so the engine makes the call itself instead of
//! using `Sink::deliver`. A subscription's jobs run one at a time, each with its full timeout, and
//! calls use only the connections that the pool check left spare.
//!
//! An exception rolls the function's work back and fails the attempt. If the function could not be
//! called at all, the attempt is not counted.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use postrider_core::{HandlerError, Outcome, Outgoing, SqlFunction};
use serde_json::value::RawValue;
use tokio::sync::{Semaphore, mpsc};

use super::attempt::{End, Finished, in_transaction};
use super::dispatcher::{Cooldown, Ends, Submission};
use super::unreached::Unreached;
use crate::store::{Callable, Store};
use crate::{Error, JobLease, Recorder};

/// State shared by all SQL sinks of a process.
pub(crate) struct Calls {
    pub(crate) store: Store,
    pub(crate) recorder: Arc<Recorder>,
    /// The connections that functions may hold at once.
    pub(crate) slots: Semaphore,
}

/// The dispatcher task of a SQL sink.
pub(crate) struct Caller {
    pub(crate) function: SqlFunction,
    pub(crate) calls: Arc<Calls>,
    pub(crate) ends: Ends,
}

impl Caller {
    pub(crate) async fn run(
        self,
        mut submitted: mpsc::UnboundedReceiver<Submission>,
        cooldown: Arc<Cooldown>,
    ) {
        // Cached, and resolved again after a failure in case the function was replaced.
        let mut known = None;
        while let Some(mut submission) = submitted.recv().await {
            // The attempt's timeout starts only once it has a slot.
            let slot = tokio::select! {
                biased;
                _ = &mut submission.stopped => None,
                slot = self.calls.slots.acquire() => slot.ok(),
            };
            let mut lease_status = self.ends.lease_status.clone();
            let Some(_slot) = slot.filter(|_| !lease_status.is_over()) else {
                self.ends.end(submission.unsettled, End::Stopped);
                continue;
            };
            let Submission { outgoing, unsettled, stopped } = submission;
            let (timeout, is_settled) = (unsettled.policy.timeout, AtomicBool::new(false));
            let is_called = AtomicBool::new(false);
            let failed = |error: String| match is_called.load(Ordering::Acquire) {
                true => End::Outcome(Outcome::Retry(error)),
                false => End::Unreached(Unreached::outage(error)),
            };
            let (held, flags) = ((unsettled.lease, timeout), (&is_called, &is_settled));
            let end = tokio::select! {
                biased;
                called = self.call(&outgoing, held, &mut known, flags) => match called {
                    Ok(()) => End::Outcome(Outcome::Done(None)),
                    Err(error) => failed(error.to_string()),
                },
                _ = stopped => End::Stopped,
                () = lease_status.over_for(unsettled.is_exclusive()) => End::Stopped,
                () = tokio::time::sleep(timeout) => {
                    failed(format!("the function took longer than {} ms", timeout.as_millis()))
                }
            };
            let succeeded = matches!(end, End::Outcome(Outcome::Done(_)));
            if !succeeded {
                known = None;
            }
            cooldown.note(succeeded);
            let may_be_settled = is_settled.load(Ordering::Acquire);
            let end = if may_be_settled { end.after_settle() } else { end };
            self.ends.end(Finished { may_be_settled, ..unsettled }, end);
        }
    }

    /// Calls the function and settles the job in one transaction, limited by `longest`. The two
    /// flags record how far the attempt got.
    async fn call(
        &self,
        outgoing: &Outgoing,
        (lease, longest): (JobLease, Duration),
        known: &mut Option<Callable>,
        (is_called, is_settled): (&AtomicBool, &AtomicBool),
    ) -> Result<(), HandlerError> {
        let message = self.function.envelope.message(&outgoing.event, outgoing.is_replay);
        let event = String::from_utf8(message.body)?;
        let callable = match known {
            Some(callable) => callable,
            None => known.insert(self.calls.store.find_function(&self.function.name).await?),
        };
        in_transaction(&self.calls.store, longest, async |transaction| {
            is_called.store(true, Ordering::Release);
            let output = callable.call(transaction, &event).await.map_err(handler_error)?;
            let output = output.map(RawValue::from_string).transpose()?;
            let recorder = &self.calls.recorder;
            recorder.complete(&mut &*transaction, lease, output.as_deref()).await?;
            is_settled.store(true, Ordering::Release);
            Ok(())
        })
        .await
    }
}

/// Converts the function's error into a retryable handler error.
fn handler_error(error: Error) -> HandlerError {
    HandlerError::retry(super::chain(&error))
}
