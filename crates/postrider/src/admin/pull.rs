//! The server side of pull subscriptions, whose clients fetch events and report the outcome.
//! Enqueued jobs are pulled and settled in the same way.
//!
//! A pull leases events. Each comes with a receipt, which the client uses to acknowledge the event,
//! return it, or extend the lease. Events are redelivered when their lease expires. A late receipt
//! is reported as [`Told::Stale`], because another client may have the event by then.
//!
//! Access is checked once, when a client pulls (`fetch::pullable`). A receipt affects only the
//! events of its pull, because the session id in it cannot be guessed. The rules for workers apply
//! too: an attempt counts once it is handed out, an outcome is accepted only with the token of its
//! claim, and lanes keep their concurrency limits, rate limits and order.

mod fetch;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use postrider_core::text::storable;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

pub use self::fetch::PulledJob;
use super::Admin;
use crate::model::attempt::AttemptOutcome;
use crate::store::{Ended, PendingAgain, RetryState, micros};
use crate::{Error, ErrorKind, Event, Invalid, JobLease, OnFailure};

/// The maximum number of events per pull, and of receipts per call.
pub const PULL_MAX: usize = 500;
/// The minimum and maximum lease duration.
const LEASE_MIN: Duration = Duration::from_secs(1);
const LEASE_MAX: Duration = Duration::from_secs(12 * 60 * 60);
/// The longest snooze, as for handlers.
const SNOOZE_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// The maximum time that a pull waits for an event; proxies often time out after a minute.
const WAIT_MAX: Duration = Duration::from_secs(50);

/// The parameters of a pull.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PullRequest {
    /// The maximum number of events or jobs, from 1 to [`PULL_MAX`]. 10 by default.
    pub events_max: usize,
    /// How long the events are leased to this client, from 1 s to 12 h. 30 s by default.
    pub lease: Duration,
    /// How long to wait if no event is due, at most 50 s. Zero by default.
    pub wait: Duration,
}

impl Default for PullRequest {
    fn default() -> Self {
        Self { events_max: 10, lease: Duration::from_secs(30), wait: Duration::ZERO }
    }
}

/// An event leased to a client.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Pulled {
    /// The receipt for acknowledging or returning the event, or extending its lease.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub receipt: Receipt,
    /// The number of this attempt, 1 for the first.
    pub attempt: i32,
    /// Whether this is a replay or a manual redelivery.
    pub is_replay: bool,
    /// The event.
    pub event: Event,
}

impl Pulled {
    /// Returns the id of the replay that this delivery belongs to. The event carries it in the
    /// header `postrider-replay-id`.
    #[must_use]
    pub fn replay_id(&self) -> Option<i64> {
        self.event.headers.get(crate::REPLAY_ID_HEADER)?.parse().ok()
    }
}

/// Identifies one lease of one event. Clients receive it as a string and could alter it, so it
/// proves only that the sender knows the session id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Receipt {
    session: Uuid,
    lease: JobLease,
    /// The event's lane, which earlier versions of Postrider need.
    lane: Option<i64>,
}

impl Receipt {
    /// Returns the session and lease that the receipt identifies.
    fn hold(&self) -> Hold {
        (self.session, self.lease)
    }
}

/// An event that a client holds: the session of the pull, and the job with its token.
type Hold = (Uuid, JobLease);

/// The events that clients hold, with their retry state, grouped by pull session.
type Held = BTreeMap<Uuid, Vec<(JobLease, RetryState)>>;

impl fmt::Display for Receipt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.session.simple(), self.lease.token, self.lease.job_id)?;
        self.lane.map_or(Ok(()), |lane| write!(f, ".{lane}"))
    }
}

impl From<Receipt> for String {
    fn from(receipt: Receipt) -> Self {
        receipt.to_string()
    }
}

impl FromStr for Receipt {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        let parse = || {
            let mut parts = text.split('.');
            let session = Uuid::try_parse(parts.next()?).ok()?;
            let (token, job_id) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
            let lease = JobLease { job_id, token };
            let lane = parts.next().map(str::parse).transpose().ok()?;
            parts.next().is_none().then_some(Self { session, lease, lane })
        };
        parse().ok_or_else(|| Invalid::new("receipt", "is not a receipt from a pull"))
    }
}

impl TryFrom<String> for Receipt {
    type Error = Invalid;

    fn try_from(text: String) -> Result<Self, Invalid> {
        text.parse()
    }
}

/// The result of submitting a receipt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Told {
    /// The receipt was accepted.
    Taken,
    /// The receipt came too late: the event was already returned to the queue or settled.
    /// When extending, also a job that was cancelled or timed out: stop it, then refuse it.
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
    pub async fn acknowledge(&self, receipts: &[Receipt]) -> Result<Vec<Told>, Error> {
        let mut accepted = HashSet::new();
        for (session, held) in self.held(receipts).await? {
            let done: Vec<_> = held.iter().map(|(lease, _)| (*lease, None)).collect();
            let lanes = lanes_of(&held);
            let settled = self.store.settle_completed(session, &done, &[], &lanes).await?;
            accepted.extend(settled_holds(session, &held, &settled));
        }
        Ok(self.end(receipts, &accepted).await)
    }

    /// Reports that events could not be handled. Returns one result per receipt.
    ///
    /// # Errors
    /// See [`Admin::acknowledge`].
    pub async fn refuse(
        &self,
        receipts: &[Receipt],
        refusal: &Refusal,
    ) -> Result<Vec<Told>, Error> {
        self.give_back(receipts, |lease, retry| decide(lease, retry, refusal)).await
    }

    /// Gives back unprocessed events: they are due immediately, and the attempt does not count.
    /// Returns one result per receipt.
    ///
    /// # Errors
    /// See [`Admin::acknowledge`].
    pub async fn return_unseen(&self, receipts: &[Receipt]) -> Result<Vec<Told>, Error> {
        self.return_uncounted(receipts, Duration::ZERO, AttemptOutcome::Unstarted).await
    }

    /// Postpones events or jobs by `delay`, or by a year if it is longer. The attempt does not
    /// count. Returns one result per receipt.
    ///
    /// # Errors
    /// See [`Admin::acknowledge`].
    pub async fn snooze(&self, receipts: &[Receipt], delay: Duration) -> Result<Vec<Told>, Error> {
        self.return_uncounted(receipts, delay.min(SNOOZE_MAX), AttemptOutcome::Snoozed).await
    }

    /// Makes jobs pending again, with an outcome that uses no attempt.
    async fn return_uncounted(
        &self,
        receipts: &[Receipt],
        delay: Duration,
        outcome: AttemptOutcome,
    ) -> Result<Vec<Told>, Error> {
        let uncounted = |lease, _: &RetryState| {
            let (delay_us, may_be_settled) = (micros(delay), false);
            let (error, report, blocks) = (None, None, None);
            let pending =
                PendingAgain { lease, delay_us, outcome, error, may_be_settled, report, blocks };
            Returned::Retry(pending)
        };
        self.give_back(receipts, uncounted).await
    }

    /// Settles unsuccessful attempts, with the outcome that `decide` chooses for each.
    async fn give_back(
        &self,
        receipts: &[Receipt],
        decide: impl Fn(JobLease, &RetryState) -> Returned,
    ) -> Result<Vec<Told>, Error> {
        let mut accepted = HashSet::new();
        for (session, held) in self.held(receipts).await? {
            let (lanes, mut pending, mut ended) = (lanes_of(&held), Vec::new(), Vec::new());
            for (lease, retry) in &held {
                match decide(*lease, retry) {
                    Returned::Retry(job) => pending.push(job),
                    Returned::Ended(job) => ended.push(job),
                }
            }
            let mut settled = self.store.settle_pending(session, &pending, &lanes).await?;
            settled.extend(self.store.settle_ended(session, &ended, &lanes).await?);
            accepted.extend(settled_holds(session, &held, &settled));
        }
        Ok(self.end(receipts, &accepted).await)
    }

    /// Extends the lease to `lease` from now, for all events pulled together with these.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a lease out of range, and the errors of [`Admin::acknowledge`].
    pub async fn extend(&self, receipts: &[Receipt], lease: Duration) -> Result<Vec<Told>, Error> {
        check(&PullRequest { lease, ..PullRequest::default() })?;
        check_receipt_count(receipts)?;
        let sessions: BTreeSet<Uuid> = receipts.iter().map(|receipt| receipt.session).collect();
        let mut live = HashSet::new();
        for session in sessions {
            if self.store.renew_pull(session, lease).await? {
                live.insert(session);
            }
        }
        // After the renewal, events that are still held can no longer be rescued.
        let held = self.held(receipts).await?;
        let of_live = held.iter().filter(|(session, _)| live.contains(*session));
        let holds = of_live.flat_map(|(session, held)| {
            let running = held.iter().filter(|(_, job)| !job.is_cancelled && !job.has_timed_out);
            running.map(move |(lease, _)| (*session, *lease))
        });
        Ok(results(receipts, &holds.collect()))
    }

    /// Returns the events of these receipts that clients still hold.
    async fn held(&self, receipts: &[Receipt]) -> Result<Held, Error> {
        check_receipt_count(receipts)?;
        let holds: Vec<Hold> = receipts.iter().map(Receipt::hold).collect();
        let mut held = Held::new();
        for ((session, lease), retry) in self.store.held_by_clients(&holds).await? {
            held.entry(session).or_default().push((lease, retry));
        }
        Ok(held)
    }

    /// Releases leases that have no jobs left, and returns one result per receipt.
    async fn end(&self, receipts: &[Receipt], accepted: &HashSet<Hold>) -> Vec<Told> {
        let sessions: BTreeSet<Uuid> = accepted.iter().map(|(session, _)| *session).collect();
        let tokens: BTreeSet<i64> = accepted.iter().map(|(_, lease)| lease.token).collect();
        let (sessions, tokens) = (Vec::from_iter(sessions), Vec::from_iter(tokens));
        if !accepted.is_empty()
            && let Err(error) = self.store.end_pulls(&sessions, &tokens).await
        {
            // The outcomes are stored. Rescue cleans up the rest when the lease expires.
            tracing::debug!(%error, "the leases of a pull could not be released");
        }
        results(receipts, accepted)
    }
}

/// The outcome for an event that a client returns.
enum Returned {
    /// The event will be redelivered.
    Retry(PendingAgain),
    /// The event is discarded.
    Ended(Ended),
}

/// Decides the outcome for an event that a client could not handle, by the same rules as for a
/// worker. In an ordered lane, later events may have to wait.
fn decide(lease: JobLease, retry: &RetryState, refusal: &Refusal) -> Returned {
    let (error, may_be_settled, report) = (Some(storable(&refusal.error)), false, None);
    // The database ends a cancelled job instead of retrying it.
    let is_last = !retry.is_cancelled && (refusal.permanent || retry.budget.left <= 0);
    let in_order = retry.lane.and_then(|lane| Some((lane.on_failure?, lane.id)));
    let lane_if = |then: OnFailure| in_order.filter(|(wanted, _)| is_last && *wanted == then);
    let blocks = lane_if(OnFailure::Block).map(|(_, lane)| lane);
    if is_last && blocks.is_none() {
        let (outcome, parks) =
            (AttemptOutcome::Discarded, lane_if(OnFailure::Park).map(|(_, lane)| lane));
        return Returned::Ended(Ended { lease, outcome, error, may_be_settled, report, parks });
    }
    let step = if is_last { i32::MAX } else { retry.budget.step };
    let by_policy = || retry.policy.backoff.delay(step, crate::jitter::chance());
    let delay_us = micros(refusal.delay.unwrap_or_else(by_policy).min(LEASE_MAX));
    let outcome = AttemptOutcome::Retry;
    let pending = PendingAgain { lease, delay_us, outcome, error, may_be_settled, report, blocks };
    Returned::Retry(pending)
}

/// Returns the lanes in which settling these events frees a slot.
fn lanes_of(held: &[(JobLease, RetryState)]) -> Vec<i64> {
    held.iter().filter_map(|(_, retry)| Some(retry.lane?.id)).collect()
}

/// Returns the held events whose jobs were settled.
fn settled_holds(
    session: Uuid,
    held: &[(JobLease, RetryState)],
    settled: &HashSet<i64>,
) -> impl Iterator<Item = Hold> {
    let is_settled = |lease: &JobLease| settled.contains(&lease.job_id);
    let holds = held.iter().map(|(lease, _)| *lease).filter(is_settled);
    holds.map(move |lease| (session, lease))
}

/// Returns one result per receipt.
fn results(receipts: &[Receipt], accepted: &HashSet<Hold>) -> Vec<Told> {
    let result = |receipt: &Receipt| match accepted.contains(&receipt.hold()) {
        true => Told::Taken,
        false => Told::Stale,
    };
    receipts.iter().map(result).collect()
}

/// Rejects too many receipts in one call.
fn check_receipt_count(receipts: &[Receipt]) -> Result<(), Error> {
    if receipts.len() <= PULL_MAX {
        return Ok(());
    }
    let message =
        format!("receipts: must be at most {PULL_MAX} per request, got {}", receipts.len());
    Err(Error::new(ErrorKind::Invalid, message).with_field("receipts"))
}

/// Rejects values out of range.
fn check(request: &PullRequest) -> Result<(), Error> {
    let problem = match request {
        _ if !(1..=PULL_MAX).contains(&request.events_max) => {
            ("events_max", format!("must be between 1 and {PULL_MAX}, got {}", request.events_max))
        }
        _ if !(LEASE_MIN..=LEASE_MAX).contains(&request.lease) => {
            ("lease", format!("must be between 1 s and 12 h, got {:?}", request.lease))
        }
        _ if request.wait > WAIT_MAX => {
            ("wait", format!("must be at most 50 s, got {:?}", request.wait))
        }
        _ => return Ok(()),
    };
    Err(Invalid::new(problem.0, problem.1).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_receipt_round_trips_through_text() {
        let lease = JobLease { job_id: 7, token: 42 };
        for lane in [None, Some(-9)] {
            let receipt = Receipt { session: Uuid::from_u128(1), lease, lane };
            assert_eq!(receipt.to_string().parse(), Ok(receipt));
        }
        for text in ["", "7", "x.42.7", "00000000000000000000000000000001.42", "1.2.3.4"] {
            assert!(text.parse::<Receipt>().is_err(), "{text}");
        }
    }
}
