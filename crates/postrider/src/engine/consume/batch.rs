//! The value passed to a batch handler.

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{HandlerError, Outcome};

use super::call::CallContext;
use super::delivery::Delivery;
use crate::engine::settle::AttemptEnd;
use crate::{Error, JobLease, Recorder, Transaction};

/// The deliveries of one call of a batch handler; see
/// [`EngineBuilder::subscription_to`](crate::EngineBuilder::subscription_to).
///
/// The handler's result applies to every delivery that it has not [failed](Batch::fail) or
/// [snoozed](Batch::snooze). If it returns an error and the call had several deliveries, no attempt
/// is counted, and each then gets a call of its own. While your receiver is down, return
/// [`JobError::snooze`](crate::JobError::snooze) instead.
#[derive(Debug, Clone)]
pub struct Batch {
    pub(super) deliveries: Vec<Delivery>,
    /// For each delivery, a number that it shares with the others of its key, if there can be any.
    pub(super) series: Vec<Option<i64>>,
    pub(super) recorder: Arc<Recorder>,
    pub(super) context: Arc<CallContext>,
}

impl Batch {
    /// Returns the deliveries; there is at least one. With order by key, no two have the same key,
    /// unless the subscription is [pipelined](crate::Subscription::pipelined): a key's deliveries
    /// are then in order.
    #[must_use]
    pub fn deliveries(&self) -> &[Delivery] {
        &self.deliveries
    }

    /// Fails the delivery at `index`. It is retried alone, or discarded if the error is permanent.
    /// Convert any error with `into`, as in `JobError::permanent("no such product").into()`.
    ///
    /// # Panics
    /// If there is no such delivery.
    pub fn fail(&self, index: usize, error: HandlerError) {
        self.end_one(index, AttemptEnd::of(Err::<(), _>(error)));
    }

    /// Postpones the delivery at `index`, without using an attempt.
    ///
    /// # Panics
    /// If there is no such delivery.
    pub fn snooze(&self, index: usize, delay: Duration) {
        self.end_one(index, AttemptEnd::Outcome(Outcome::Snooze(delay)));
    }

    /// Returns whether the delivery at `index` must be left alone, because an earlier one of its
    /// key was failed or snoozed. It is not completed, and comes again after that one. This happens
    /// only in a [pipelined](crate::Subscription::pipelined) subscription.
    #[must_use]
    pub fn is_held_back(&self, index: usize) -> bool {
        let mut is_held_back = false;
        self.context.save(|saved| is_held_back = saved.is_unstarted(index));
        is_held_back
    }

    fn end_one(&self, index: usize, end: AttemptEnd) {
        let own = self.series[index];
        let behind =
            (index + 1..self.series.len()).filter(|at| own.is_some() && self.series[*at] == own);

        self.context.save(|saved| {
            if !saved.is_unstarted(index) {
                saved.set_own_end(index, end);
            }
            behind.for_each(|at| saved.set_own_end(at, AttemptEnd::Unstarted));
        });
    }

    /// Resolves when the call should end early; see [`Delivery::stop_requested`].
    pub async fn stop_requested(&self) {
        self.context.stop_requested().await;
    }

    /// Completes the deliveries that were not failed, snoozed or held back inside the handler's
    /// `transaction`, as [`Delivery::complete`] does for one. Call this last, then commit and
    /// return.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Stale`] if the lease was lost. The transaction is then aborted.
    pub async fn complete<T: Transaction>(&self, transaction: &mut T) -> Result<(), Error> {
        let leases: Vec<JobLease> = self.deliveries.iter().map(|delivery| delivery.lease).collect();
        self.context.save(|saved| (0..leases.len()).rev().for_each(|at| saved.set_completing(at)));
        complete_rest(&self.recorder, transaction, &leases, &self.context).await
    }
}

/// Completes those jobs of a call that have no result yet. All `leases` have the same token.
pub(super) async fn complete_rest<T: Transaction>(
    recorder: &Recorder,
    transaction: &mut T,
    leases: &[JobLease],
    context: &CallContext,
) -> Result<(), Error> {
    let over = || Error::new(crate::ErrorKind::Stale, "the batch's attempt is over");
    let rest = context.open_jobs(leases.len()).ok_or_else(over)?;
    let ids: Vec<i64> = rest.iter().map(|index| leases[*index].job_id).collect();

    recorder.complete_many(transaction, &ids, leases[0].token).await?;
    // From the last index down, so that the list of completed jobs grows only once.
    context.save(|saved| rest.into_iter().rev().for_each(|index| saved.set_completed(index)));
    Ok(())
}
