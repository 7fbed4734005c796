//! What clients say about their leased jobs: an outcome, or that they need more time.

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
use crate::engine::settle::{
    AttemptEnd, AttemptResult, ClaimTerms, Decisions, Outage, neighbours_report, write,
};
use crate::store::RetryState;
use crate::{Error, ErrorKind, JobLease};

/// What a receipt names: the session of the pull, and the job with its token.
type PulledLease = (Uuid, JobLease);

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
        self.answer(receipts, |_, _| AttemptEnd::Outcome(Outcome::Done(None))).await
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

        self.answer(receipts, |index, _| AttemptEnd::Outcome(Outcome::Done(outputs[index].clone())))
            .await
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
        let end = |_, job: &RetryState| match (refusal.error.clone(), refusal.delay) {
            (error, _) if job.is_cancelled => AttemptEnd::Stopped(Some(error)),
            (error, Some(delay)) => {
                AttemptEnd::Failed { error, delay, is_permanent: refusal.permanent }
            }
            (error, None) if refusal.permanent => AttemptEnd::Outcome(Outcome::Discard(error)),
            (error, None) => AttemptEnd::Outcome(Outcome::Retry(error)),
        };
        self.answer(receipts, end).await
    }

    /// Gives back unprocessed events: they are due immediately, and the attempt does not count.
    /// Returns one result per receipt.
    ///
    /// # Errors
    /// See [`Admin::acknowledge`].
    pub async fn return_unseen(&self, receipts: &[Receipt]) -> Result<Vec<ReceiptStatus>, Error> {
        self.answer(receipts, |_, _| AttemptEnd::Unstarted).await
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
        self.answer(receipts, |_, _| AttemptEnd::Outcome(Outcome::Snooze(delay))).await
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
        let leases = leases_of(receipts)?;

        let mut live = HashSet::new();
        for session in BTreeSet::from_iter(leases.iter().map(|(session, _)| *session)) {
            if self.store.renew_pull(session, lease).await? {
                live.insert(session);
            }
        }

        // The jobs are read after the renewal, because only then can no rescue take them.
        let leased = self.store.leased_to_clients(&leases).await?.into_iter();
        let running = leased.filter(|((session, _), job)| {
            live.contains(session) && !job.is_cancelled && !job.has_timed_out
        });
        Ok(statuses(&leases, &running.map(|(lease, _)| lease).collect()))
    }

    /// Returns the tenants of the jobs that receipts name, each once. A job that no longer exists
    /// has none.
    ///
    /// # Errors
    /// See [`Admin::acknowledge`].
    pub async fn receipt_tenants(&self, receipts: &[Receipt]) -> Result<Vec<String>, Error> {
        let job_ids = Vec::from_iter(leases_of(receipts)?.iter().map(|(_, lease)| lease.job_id));
        self.store.tenants_of_pulled(&job_ids).await
    }

    /// Returns the report that names the jobs whose data a refusal could quote: those of its
    /// receipts, and for a batched subscription all that were pulled with them.
    async fn neighbours(
        &self,
        leases: &[PulledLease],
        leased: &[(PulledLease, RetryState)],
    ) -> Result<Option<Box<RawValue>>, Error> {
        let of_batches = leased.iter().filter(|(_, job)| job.takes_batches);
        let tokens = Vec::from_iter(of_batches.map(|((_, lease), _)| lease.token));
        let mut jobs = Vec::from_iter(leases.iter().map(|(_, lease)| lease.job_id));
        if tokens.is_empty() {
            return Ok((jobs.len() > 1).then(|| neighbours_report(jobs)));
        }

        jobs.extend(self.store.pulled_together(&tokens).await?);
        Ok(Some(neighbours_report(jobs)))
    }

    /// Ends as unstarted the jobs that come after an unfinished one of `leased` in their series.
    /// Adds those that the client has not named, so that it cannot acknowledge them later.
    async fn return_rest_of_series(
        &self,
        leased: &mut Vec<(PulledLease, RetryState)>,
        ends: &mut Vec<AttemptEnd>,
    ) -> Result<(), Error> {
        let unfinished = leased
            .iter()
            .zip(&*ends)
            .filter(|((_, job), end)| job.takes_batches && job.lane.is_some() && !end.is_done());
        let unfinished = Vec::from_iter(unfinished.map(|(((_, lease), _), _)| *lease));
        if unfinished.is_empty() {
            return Ok(());
        }

        let mut behind: HashSet<PulledLease> =
            self.store.pulled_behind(&unfinished).await?.into_iter().collect();
        for ((lease, _), end) in leased.iter().zip(&mut *ends) {
            if behind.remove(lease) {
                *end = AttemptEnd::Unstarted;
            }
        }

        if !behind.is_empty() {
            leased.extend(self.store.leased_to_clients(&Vec::from_iter(behind)).await?);
            ends.resize(leased.len(), AttemptEnd::Unstarted);
        }
        Ok(())
    }

    /// Settles the jobs that are still leased under `receipts`. `end` gets the index of each job's
    /// receipt.
    async fn answer(
        &self,
        receipts: &[Receipt],
        end: impl Fn(usize, &RetryState) -> AttemptEnd,
    ) -> Result<Vec<ReceiptStatus>, Error> {
        let leases = leases_of(receipts)?;
        let indexes: HashMap<&PulledLease, usize> = leases.iter().zip(0..).collect();
        let mut leased = self.store.leased_to_clients(&leases).await?;
        let mut ends = Vec::from_iter(leased.iter().map(|(lease, job)| end(indexes[lease], job)));
        self.return_rest_of_series(&mut leased, &mut ends).await?;

        // The receipts of one request get the same error, which may quote any of their jobs.
        let has_error = |end: &AttemptEnd| {
            end.failure().is_some() || matches!(end, AttemptEnd::Stopped(Some(_)))
        };
        let report = if ends.iter().any(has_error) {
            self.neighbours(&leases, &leased).await?
        } else {
            None
        };

        let mut by_session = BTreeMap::<Uuid, Decisions>::new();
        let mut accepted = HashSet::new();
        let mut may_free_others = false;
        for (((session, lease), job), end) in leased.into_iter().zip(ends) {
            may_free_others |= job.lane.is_some() || matches!(end, AttemptEnd::Unstarted);
            let result = AttemptResult { report: report.clone(), ..result_of(lease, job, end) };
            by_session.entry(session).or_default().add(&result, Outage::default());
            accepted.insert((session, lease));
        }

        self.write_answers(by_session, &mut accepted).await?;
        if may_free_others {
            self.pulls.wake();
        }
        Ok(statuses(&leases, &accepted))
    }

    /// Writes the outcomes of each session's jobs, and ends the pulls that have none left. Removes
    /// from `accepted` the jobs whose lease was lost meanwhile.
    async fn write_answers(
        &self,
        mut by_session: BTreeMap<Uuid, Decisions>,
        accepted: &mut HashSet<PulledLease>,
    ) -> Result<(), Error> {
        for (session, decisions) in &mut by_session {
            write(&self.store, *session, decisions).await?;
            if let Some((_, refusal)) = decisions.refused.pop() {
                return Err(refusal);
            }
            accepted
                .retain(|(of, lease)| of != session || !decisions.stale.contains(&lease.job_id));
        }

        let tokens = BTreeSet::from_iter(accepted.iter().map(|(_, lease)| lease.token));
        let tokens = Vec::from_iter(tokens);
        let sessions = Vec::from_iter(by_session.into_keys());
        if !accepted.is_empty()
            && let Err(error) = self.store.end_pulls(&sessions, &tokens).await
        {
            // The outcomes are stored. Rescue cleans up the rest when the lease expires.
            tracing::debug!(%error, "the leases of a pull could not be released");
        }
        Ok(())
    }
}

fn result_of(lease: JobLease, job: RetryState, end: AttemptEnd) -> AttemptResult {
    let terms = ClaimTerms {
        subscription_id: job.subscription_id,
        budget: job.budget,
        policy: Arc::new(job.policy),
        lane: job.lane,
        is_batched: job.is_batched,
    };
    AttemptResult { took: job.leased_for, ..AttemptResult::new(lease, terms, end) }
}

/// Returns the jobs that receipts name, unless there are too many.
fn leases_of(receipts: &[Receipt]) -> Result<Vec<PulledLease>, Error> {
    if receipts.len() > PULL_MAX {
        let message =
            format!("receipts: must be at most {PULL_MAX} per request, got {}", receipts.len());
        return Err(Error::new(ErrorKind::Invalid, message).with_field("receipts"));
    }
    Ok(receipts.iter().map(|receipt| (receipt.session, receipt.lease)).collect())
}

fn statuses(leases: &[PulledLease], accepted: &HashSet<PulledLease>) -> Vec<ReceiptStatus> {
    let status = |lease: &PulledLease| {
        if accepted.contains(lease) { ReceiptStatus::Taken } else { ReceiptStatus::Stale }
    };
    leases.iter().map(status).collect()
}
