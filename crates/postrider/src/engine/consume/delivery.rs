//! The value passed to the handler of a subscription.
//!
//! An error, panic or timeout ends one attempt. Writes committed together with
//! [`Delivery::complete`] happen exactly once.

use std::sync::Arc;

use postrider_core::Event;
use serde_json::value::RawValue;
use uuid::Uuid;

use super::call::CallContext;
use super::steps::Steps;
use super::workflow::Workflow;
use crate::{Error, FleetDatabase, JobLease, Transaction};

/// An event with a payload of the type `E`, as a handler receives it. Register the handler with
/// [`EngineBuilder::subscription`](crate::EngineBuilder::subscription).
///
/// A delivery is a job, so it has attempts, steps and a log. Its handler can run more than once.
/// For writes to the same database, call [`Delivery::complete`] in their transaction. For calls to
/// another system, pass [`Delivery::idempotency_key`].
#[derive(Debug, Clone)]
pub struct Delivery<E = ()> {
    /// The event's payload. A `Delivery` without a type has none here; call [`Event::data`] then.
    pub data: E,
    /// The event, with its id, subject, tenant and headers.
    pub event: Event,
    /// The name of the subscription.
    pub subscription: Arc<str>,
    /// The number of this attempt, 1 for the first.
    pub attempt: i32,
    /// Whether this is a replay or a manual redelivery.
    pub is_replay: bool,
    /// The job and the token under which it is leased.
    pub lease: JobLease,
    pub(super) replay_id: Option<i64>,
    pub(super) is_last_attempt: bool,
    pub(super) steps: Steps,
    pub(super) context: Arc<CallContext>,
    /// The delivery's index in its call.
    pub(super) index: usize,
}

impl<E> Delivery<E> {
    /// Returns the id of the replay that this delivery belongs to. Pass it to
    /// [`crate::Received::replay_id`] to apply an event once more in each replay.
    #[must_use]
    pub fn replay_id(&self) -> Option<i64> {
        self.replay_id
    }

    /// The key to pass to another system, which can then recognize a repetition. It is the same on
    /// every attempt.
    ///
    /// Each subscription's delivery of an event has its own key, and so has each replay. To act
    /// only once however often an event is replayed, pass the event's id instead.
    #[must_use]
    pub fn idempotency_key(&self) -> Uuid {
        self.workflow().job_key
    }

    /// The database of the fleet that stores this delivery; `None` for the engine's own database.
    #[must_use]
    pub fn database(&self) -> Option<FleetDatabase> {
        self.workflow().checkpoints().store.listed()
    }

    /// Appends to the delivery's log; see [`crate::Job::log`]. A batch handler has no log.
    pub fn log(&self, value: impl serde::Serialize) {
        self.workflow().log(&value);
    }

    /// The named steps, sleeps and waits of this delivery.
    #[must_use]
    pub fn workflow(&self) -> &Workflow {
        &self.steps.0
    }

    /// The older form of [`workflow`](Self::workflow).
    #[must_use]
    pub fn steps(&self) -> &Steps {
        &self.steps
    }

    /// Whether a failure of this attempt would discard the delivery; see
    /// [`crate::Job::is_last_attempt`].
    #[must_use]
    pub fn is_last_attempt(&self) -> bool {
        self.workflow().checkpoints().tell_last_attempt(self.is_last_attempt)
    }

    /// Resolves when the attempt should end early, because the job was cancelled or the drain limit
    /// of a shutdown has passed. A handler that awaits this signal has 5 s to clean up and return,
    /// and a success still counts. Other handlers are aborted at their next `await`.
    ///
    /// A timeout gives no such notice: it always drops the handler at its next `await`.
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
        self.context.stop_requested().await;
    }

    /// Completes this delivery inside the handler's `transaction`, so that the work and the
    /// completion commit together and the work happens exactly once. The transaction must be on the
    /// delivery's database, and its role needs the privileges of an `engine` or an `operator`.
    ///
    /// Call this last, then commit and return; the returned outcome no longer matters. If the
    /// subscription has batches, declare the handler with
    /// [`completes_in_transaction`](crate::EngineBuilder::completes_in_transaction).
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
    ///
    /// # Errors
    /// [`crate::ErrorKind::Stale`] (`PR005`) if the lease was lost. The transaction is then aborted
    /// and cannot commit. [`crate::ErrorKind::Conflict`] if the delivery is suspended, or this run
    /// differs from its stored steps and must not complete it. In both cases, return the error
    /// without committing.
    pub async fn complete<T: Transaction>(&self, transaction: &mut T) -> Result<(), Error> {
        self.complete_with(transaction, None).await
    }

    /// Completes this delivery like [`Delivery::complete`], and stores `output` with its job.
    ///
    /// # Errors
    /// Those of [`Delivery::complete`], and [`crate::ErrorKind::TooLarge`] (`PR003`) if the output
    /// exceeds `data_bytes_max`, which is 256 KiB by default.
    pub async fn complete_with<T: Transaction>(
        &self,
        transaction: &mut T,
        output: Option<&RawValue>,
    ) -> Result<(), Error> {
        self.workflow().check_completion().await?;
        self.context.save(|saved| saved.set_completing(self.index));
        self.workflow().recorder.complete(transaction, self.lease, output).await?;
        self.context.save(|saved| saved.set_completed(self.index));
        Ok(())
    }

    /// Replaces the payload.
    pub(super) fn with<D>(self, data: D) -> Delivery<D> {
        Delivery {
            data,
            event: self.event,
            subscription: self.subscription,
            attempt: self.attempt,
            is_replay: self.is_replay,
            lease: self.lease,
            replay_id: self.replay_id,
            is_last_attempt: self.is_last_attempt,
            steps: self.steps,
            context: self.context,
            index: self.index,
        }
    }
}
