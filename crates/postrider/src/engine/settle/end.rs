//! How an attempt ended, in the words that all consumers share.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::time::{Duration, Instant};

use postrider_core::{IntoOutcome, Outcome};
use serde_json::value::RawValue;
use tokio::sync::oneshot;

use super::unreached::Unreached;
use crate::engine::claim::{Occupant, ReservedSlots};
use crate::model::attempt::AttemptOutcome;
use crate::store::{AttemptBudget, BatchRow, ClaimPolicy, ClaimedJob, InLane, JobPayload};
use crate::{EndReason, JobLease};

/// How an attempt ended.
#[derive(Debug, Clone)]
pub(crate) enum AttemptEnd {
    /// The consumer returned an outcome.
    Outcome(Outcome),
    /// The attempt failed, and the consumer chose the delay before the next, if there is one.
    Failed { error: String, delay: Duration, is_permanent: bool },
    /// The worker exited or hung before it answered. That uses an attempt only if it had no other
    /// job. `delay` replaces the backoff.
    Crashed { error: String, delay: Option<Duration>, had_neighbours: bool },
    /// A step sleeps or waits, or the job is held. Like a snooze, this uses no attempt.
    PutOff { delay: Duration, reason: EndReason },
    /// The delivery is discarded unsent, because its endpoint is disabled or deleted, or because
    /// its event is erased.
    Unwanted { error: String, reason: EndReason },
    /// The receiver already had the event, from an attempt whose acknowledgement was lost.
    Duplicate,
    /// The receiver was unreachable, which is not the job's fault.
    Unreached(Unreached),
    /// The job was cancelled, the process is stopping, or another process may have taken the job.
    /// The text comes from a pull client, or says that the job's batch failed as a whole.
    Stopped(Option<String>),
    /// The job was claimed but never started, so no attempt is logged.
    Unstarted,
}

impl AttemptEnd {
    /// Returns the end of an attempt whose Rust handler has returned this.
    pub(crate) fn of(returned: impl IntoOutcome) -> Self {
        match (returned.retry_delay(), returned.into_outcome()) {
            (Some(delay), Outcome::Retry(error)) => {
                Self::Failed { error, delay, is_permanent: false }
            }
            (_, outcome) => Self::Outcome(outcome),
        }
    }

    /// Returns the end of a job whose event an erasure has cleared, which no consumer may get. A
    /// retry or a replay during the erasure can create such a job.
    pub(crate) fn if_erased(job: &ClaimedJob) -> Option<Self> {
        let Ok(JobPayload::Event(event)) = &job.payload else { return None };
        event.headers.contains_key("postrider-erased").then(|| Self::Unwanted {
            error: "its event was erased".to_owned(),
            reason: EndReason::Erased,
        })
    }

    /// Returns the end of each of the `jobs` of a batch handler's call that ended like this. The
    /// failure of several jobs uses no attempt. It leaves an error in each, which makes the job run
    /// alone next time, and that shows whose fault it was.
    pub(crate) fn shared_by(self, jobs: usize) -> Self {
        match self {
            Self::Outcome(Outcome::Done(_)) => Self::Outcome(Outcome::Done(None)),
            Self::Outcome(Outcome::Retry(error) | Outcome::Discard(error))
            | Self::Failed { error, .. }
                if jobs > 1 =>
            {
                crate::log_rarely!(
                    warn,
                    cause = error,
                    jobs,
                    error,
                    "a batch handler failed; its events run again"
                );
                // The error may quote any event's payload, which must not stay with the others.
                Self::Stopped(Some(format!("its batch of {jobs} failed as a whole")))
            }
            end => end,
        }
    }

    /// Whether the consumer has done the job's work.
    pub(crate) fn is_done(&self) -> bool {
        self.outcome() == AttemptOutcome::Completed
    }

    /// Returns the error of an attempt that failed.
    pub(crate) fn failure(&self) -> Option<&str> {
        match self {
            Self::Outcome(Outcome::Retry(error) | Outcome::Discard(error))
            | Self::Failed { error, .. }
            | Self::Crashed { error, had_neighbours: false, .. } => Some(error),
            _ => None,
        }
    }

    /// Returns the outcome without its data.
    pub(crate) fn outcome(&self) -> AttemptOutcome {
        match self {
            Self::Outcome(Outcome::Done(_)) | Self::Duplicate => AttemptOutcome::Completed,
            Self::Outcome(Outcome::Retry(_))
            | Self::Failed { .. }
            | Self::Crashed { had_neighbours: false, .. } => AttemptOutcome::Retry,
            Self::Outcome(Outcome::Discard(_)) | Self::Unwanted { .. } => AttemptOutcome::Discarded,
            Self::Outcome(Outcome::Snooze(_)) | Self::PutOff { .. } => AttemptOutcome::Snoozed,
            Self::Unreached(_) => AttemptOutcome::Unreached,
            Self::Stopped(_) | Self::Crashed { .. } => AttemptOutcome::Released,
            Self::Unstarted => AttemptOutcome::Unstarted,
        }
    }
}

/// The settings that applied to a job when it was claimed.
#[derive(Debug, Clone)]
pub(crate) struct ClaimTerms {
    pub(crate) subscription_id: i32,
    pub(crate) budget: AttemptBudget,
    pub(crate) policy: Arc<ClaimPolicy>,
    pub(crate) lane: Option<InLane>,
    /// Whether the job may be in a batch.
    pub(crate) is_batched: bool,
}

/// Names the jobs of one key among those that a consumer has taken, by the id of the key's lane.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct SeriesId(i64);

/// An attempt, with all that is needed to settle its job.
#[derive(Debug)]
pub(crate) struct AttemptResult {
    pub(crate) lease: JobLease,
    pub(crate) terms: ClaimTerms,
    pub(crate) end: AttemptEnd,
    /// When a consumer of this process got the job, if one did.
    pub(crate) started_at: Option<Instant>,
    /// How long the consumer had the job, if it got it.
    pub(crate) took: Option<Duration>,
    /// Whether the call took longer than its timeout.
    pub(crate) has_timed_out: bool,
    /// Whether the consumer settled the job in its own transaction. If that transaction committed,
    /// the job is gone.
    pub(crate) may_be_settled: bool,
    /// Stored with an attempt that did not complete the job: the consumer's report, or else the
    /// list of the call's jobs.
    pub(crate) report: Option<Box<RawValue>>,
    /// The batch in which this process claimed the job.
    pub(crate) batch: Option<BatchRow>,
    pub(crate) resources: JobResources,
}

impl AttemptResult {
    pub(crate) fn new(lease: JobLease, terms: ClaimTerms, end: AttemptEnd) -> Self {
        Self {
            lease,
            terms,
            end,
            started_at: None,
            took: None,
            has_timed_out: false,
            may_be_settled: false,
            report: None,
            batch: None,
            resources: JobResources::default(),
        }
    }

    /// Returns the result of a job that this process has claimed.
    pub(crate) fn of(job: &ClaimedJob, end: AttemptEnd) -> Self {
        let terms = ClaimTerms {
            subscription_id: job.subscription_id,
            budget: job.budget,
            policy: Arc::clone(&job.policy),
            lane: job.lane,
            is_batched: job.is_batched,
        };
        Self { batch: job.batch, ..Self::new(job.lease, terms, end) }
    }

    /// Returns why the attempt has ended, unless its consumer has done the job's work.
    pub(crate) fn reason(&self) -> Option<EndReason> {
        Some(match &self.end {
            AttemptEnd::Outcome(Outcome::Done(_)) | AttemptEnd::Duplicate => return None,
            AttemptEnd::Outcome(Outcome::Retry(_) | Outcome::Discard(_))
            | AttemptEnd::Failed { .. } => {
                if self.has_timed_out {
                    EndReason::TimedOut
                } else {
                    EndReason::Failed
                }
            }
            AttemptEnd::Outcome(Outcome::Snooze(_)) => EndReason::Snoozed,
            AttemptEnd::PutOff { reason, .. } | AttemptEnd::Unwanted { reason, .. } => *reason,
            AttemptEnd::Crashed { .. } => EndReason::Crashed,
            AttemptEnd::Unreached(_) => EndReason::Unreachable,
            AttemptEnd::Stopped(_) | AttemptEnd::Unstarted => EndReason::Stopped,
        })
    }

    /// Returns the job's series, if its lease may have other jobs of its key.
    pub(crate) fn series(&self) -> Option<SeriesId> {
        self.terms.lane?.series.map(SeriesId)
    }
}

/// What a job uses in an engine until it is settled. A pulled job has none of it.
#[derive(Debug, Default)]
pub(crate) struct JobResources {
    pub(crate) slot: SlotAction,
    /// Counts the unsettled jobs of the job's lease, which is deleted after the last.
    pub(crate) unsettled: Option<Arc<AtomicUsize>>,
    /// Makes an isolated job wait for this one.
    pub(crate) occupant: Option<Occupant>,
}

/// What becomes of a job's slot once the job is settled or known to be stale.
#[derive(Debug)]
pub(crate) enum SlotAction {
    /// The slot is released. There is none if the job never started, or shared another's slot.
    Release(Option<ReservedSlots>),
    /// The lane's next prefetched job has taken over the slot, also that in the lane, and starts on
    /// this signal. The sender is dropped unused if the job was stale.
    PassOn(oneshot::Sender<()>),
}

impl Default for SlotAction {
    fn default() -> Self {
        Self::Release(None)
    }
}
