//! What clients say about the jobs that they hold: an outcome, or that they need more time.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use postrider_core::{DATA_BYTES_MAX, Outcome};
use serde::Serialize;
use serde_json::value::RawValue;
use uuid::Uuid;

use super::receipt::Receipt;
use super::request::{PULL_MAX, PullRequest, check};
use crate::admin::Admin;
use crate::engine::settle::{Decisions, End, Ending, Outage, Terms, neighbours_report, write};
use crate::store::RetryState;
use crate::{Error, ErrorKind, JobLease};

/// A job that a client holds: the session of the pull, and the job with its token.
type Hold = (Uuid, JobLease);

/// The result of submitting a receipt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReceiptStatus {
    /// The receipt was accepted.
    Taken,
    /// The receipt came too late: the event was already returned to the queue or settled.
    /// When extending, also one that was cancelled or timed out: stop it, then refuse it.
    Stale,
}

/// What to do with an event that a client could not handle.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Refusal {
    /// A human-readable reason.
    pub error: String,
    /// The delay before the retry. Defaults to the subscription's backoff.
    pub delay: Option<Duration>,
    /// Whether to discard the event instead of retrying it.
    pub permanent: bool,
}

impl Admin {
    /// Acknowledges events as handled, so that they are not redelivered. Returns one result per
    /// receipt.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for more than [`PULL_MAX`] receipts; [`ErrorKind::Database`] or
    /// [`ErrorKind::Unreachable`], after which the same call may be repeated.
    pub async fn acknowledge(&self, receipts: &[Receipt]) -> Result<Vec<ReceiptStatus>, Error> {
        self.answer(receipts, |_, _| End::Outcome(Outcome::Done(None))).await
    }

    /// Acknowledges like [`Admin::acknowledge`], and stores an output with each job that has one.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] unless there are as many outputs as receipts,
    /// [`ErrorKind::TooLarge`] for one over 256 KiB, and the errors of [`Admin::acknowledge`].
    pub async fn acknowledge_with(
        &self,
        receipts: &[Receipt],
        outputs: &[Option<Box<RawValue>>],
    ) -> Result<Vec<ReceiptStatus>, Error> {
        if outputs.len() != receipts.len() {
            let expected = receipts.len();
            let got = outputs.len();
            let message = format!("outputs: must be one per receipt, so {expected}, got {got}");
            return Err(Error::new(ErrorKind::Invalid, message).with_field("outputs"));
        }
        if outputs.iter().flatten().any(|output| output.get().len() > DATA_BYTES_MAX) {
            let message = format!("outputs: each must be at most {DATA_BYTES_MAX} bytes");
            return Err(Error::new(ErrorKind::TooLarge, message).with_field("outputs"));
        }
        self.answer(receipts, |index, _| End::Outcome(Outcome::Done(outputs[index].clone()))).await
    }

    /// Reports that events could not be handled. Returns one result per receipt.
    ///
    /// # Errors
    /// See [`Admin::acknowledge`].
    pub async fn refuse(
        &self,
        receipts: &[Receipt],
        refusal: &Refusal,
    ) -> Result<Vec<ReceiptStatus>, Error> {
        let end = |_, held: &RetryState| match (refusal.error.clone(), refusal.delay) {
            (error, _) if held.is_cancelled => End::Stopped(Some(error)),
            (error, Some(delay)) => End::Failed { error, delay, is_permanent: refusal.permanent },
            (error, None) if refusal.permanent => End::Outcome(Outcome::Discard(error)),
            (error, None) => End::Outcome(Outcome::Retry(error)),
        };
        self.answer(receipts, end).await
    }

    /// Gives back unprocessed events: they are due immediately, and the attempt does not count.
    /// Returns one result per receipt.
    ///
    /// # Errors
    /// See [`Admin::acknowledge`].
    pub async fn return_unseen(&self, receipts: &[Receipt]) -> Result<Vec<ReceiptStatus>, Error> {
        self.answer(receipts, |_, _| End::Unstarted).await
    }

    /// Postpones events or jobs by `delay`, or by a year if it is longer. The attempt does not
    /// count. Returns one result per receipt.
    ///
    /// # Errors
    /// See [`Admin::acknowledge`].
    pub async fn snooze(
        &self,
        receipts: &[Receipt],
        delay: Duration,
    ) -> Result<Vec<ReceiptStatus>, Error> {
        self.answer(receipts, |_, _| End::Outcome(Outcome::Snooze(delay))).await
    }

    /// Extends the lease to `lease` from now, for all events pulled together with these.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a lease out of range, and the errors of [`Admin::acknowledge`].
    pub async fn extend(
        &self,
        receipts: &[Receipt],
        lease: Duration,
    ) -> Result<Vec<ReceiptStatus>, Error> {
        check(&PullRequest { lease, ..PullRequest::default() })?;
        let holds = holds(receipts)?;
        let mut live = HashSet::new();
        for session in BTreeSet::from_iter(holds.iter().map(|(session, _)| *session)) {
            if self.store.renew_pull(session, lease).await? {
                live.insert(session);
            }
        }
        // After the renewal, events that are still held can no longer be rescued.
        let held = self.store.held_by_clients(&holds).await?.into_iter();
        let running = held.filter(|((session, _), job)| {
            live.contains(session) && !job.is_cancelled && !job.has_timed_out
        });
        Ok(statuses(&holds, &running.map(|(hold, _)| hold).collect()))
    }

    /// Returns the report that names the jobs whose data a refusal could quote: those of its
    /// receipts, and for a batched subscription all that were pulled with them.
    async fn neighbours(
        &self,
        holds: &[Hold],
        held: &[(Hold, RetryState)],
    ) -> Result<Option<Box<RawValue>>, Error> {
        let of_batches = held.iter().filter(|(_, job)| job.takes_batches);
        let tokens = Vec::from_iter(of_batches.map(|((_, lease), _)| lease.token));
        let mut jobs = Vec::from_iter(holds.iter().map(|(_, lease)| lease.job_id));
        if tokens.is_empty() {
            return Ok((jobs.len() > 1).then(|| neighbours_report(jobs)));
        }

        jobs.extend(self.store.pulled_together(&tokens).await?);
        Ok(Some(neighbours_report(jobs)))
    }

    /// Settles the jobs that clients still hold. `end` gets the position of each one's receipt.
    async fn answer(
        &self,
        receipts: &[Receipt],
        end: impl Fn(usize, &RetryState) -> End,
    ) -> Result<Vec<ReceiptStatus>, Error> {
        let holds = holds(receipts)?;
        let positions: HashMap<&Hold, usize> = holds.iter().zip(0..).collect();
        let mut batches = BTreeMap::<Uuid, Decisions>::new();
        let mut accepted = HashSet::new();
        let mut may_free_others = false;
        let held = self.store.held_by_clients(&holds).await?;
        let ends = Vec::from_iter(held.iter().map(|(hold, job)| end(positions[hold], job)));
        // The receipts of one request get the same error.
        let has_error = |end: &End| end.failure().is_some() || matches!(end, End::Stopped(Some(_)));
        let report = match ends.iter().any(has_error) {
            true => self.neighbours(&holds, &held).await?,
            false => None,
        };

        for ((hold @ (session, lease), job), end) in held.into_iter().zip(ends) {
            may_free_others |= job.lane.is_some() || matches!(end, End::Unstarted);
            let terms = Terms {
                subscription_id: job.subscription_id,
                budget: job.budget,
                policy: Arc::new(job.policy),
                lane: job.lane,
                is_batched: job.is_batched,
            };
            let ending = Ending {
                took: job.held_for,
                report: report.clone(),
                ..Ending::new(lease, terms, end)
            };
            batches.entry(session).or_default().add(&ending, Outage::default());
            accepted.insert(hold);
        }
        for (session, batch) in &mut batches {
            write(&self.store, *session, batch).await?;
            if let Some((_, refusal)) = batch.refused.pop() {
                return Err(refusal);
            }
            accepted.retain(|(of, lease)| of != session || !batch.stale.contains(&lease.job_id));
        }
        let tokens = BTreeSet::from_iter(accepted.iter().map(|(_, lease)| lease.token));
        let sessions = Vec::from_iter(batches.into_keys());
        let tokens = Vec::from_iter(tokens);
        if !accepted.is_empty()
            && let Err(error) = self.store.end_pulls(&sessions, &tokens).await
        {
            // The outcomes are stored. Rescue cleans up the rest when the lease expires.
            tracing::debug!(%error, "the leases of a pull could not be released");
        }
        if may_free_others {
            self.pulls.wake();
        }
        Ok(statuses(&holds, &accepted))
    }
}

/// Returns the jobs that receipts name, unless there are too many.
fn holds(receipts: &[Receipt]) -> Result<Vec<Hold>, Error> {
    if receipts.len() <= PULL_MAX {
        return Ok(receipts.iter().map(|receipt| (receipt.session, receipt.lease)).collect());
    }
    let message =
        format!("receipts: must be at most {PULL_MAX} per request, got {}", receipts.len());
    Err(Error::new(ErrorKind::Invalid, message).with_field("receipts"))
}

fn statuses(holds: &[Hold], accepted: &HashSet<Hold>) -> Vec<ReceiptStatus> {
    let status = |hold: &Hold| match accepted.contains(hold) {
        true => ReceiptStatus::Taken,
        false => ReceiptStatus::Stale,
    };
    holds.iter().map(status).collect()
}
