//! Pulling: clients that fetch the events of a subscription, and say what became of them.
//!
//! What it is: the server's half. A pull takes events for a while; each comes with a receipt, by
//! which the client acknowledges it, gives it back, or asks for more time. What it leaves unsaid
//! comes again.
//!
//! How it fails: a receipt that is too late is told as [`Told::Stale`], since somebody else may
//! have the event by then. Invariants: what clients may reach is decided once, where they pull
//! (`Admin::pullable`); an answer reaches what that pull holds and nothing else, since the session
//! in its receipt cannot be guessed. Beside that the same as for every worker: an attempt counts
//! when it is handed out, an end is taken only under the token of its claim, and lanes keep their
//! limits, rates and order.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use postrider_core::text::storable;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use uuid::Uuid;

use super::Admin;
use crate::store::{Claimed, Ended, Found, PendingAgain, Pullable, RetryState, micros};
use crate::{Error, ErrorKind, Event, Invalid, JobLease, OnFailure, SinkKind};

/// The most events of one pull, and the most receipts of one answer.
pub const PULL_MAX: usize = 500;
/// The shortest and the longest time for which events are handed out.
const LEASE_MIN: Duration = Duration::from_secs(1);
const LEASE_MAX: Duration = Duration::from_secs(12 * 60 * 60);
/// The longest time that a pull waits for an event: whatever is between ends a request of a minute.
const WAIT_MAX: Duration = Duration::from_secs(50);
/// How often a waiting pull looks.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// How often while events wait for others to end, before they can change their lanes: each look is
/// one at many jobs.
const LOOK_AT_LANES_EVERY: Duration = Duration::from_secs(2);

/// What a client asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PullRequest {
    /// The most events to hand out, from 1 to [`PULL_MAX`]. 10 by default.
    pub events_max: usize,
    /// For how long they are this client's, from 1 s to 12 h. 30 s by default.
    pub lease: Duration,
    /// How long to wait when there is none, 50 s at most. Not at all by default.
    pub wait: Duration,
}

impl Default for PullRequest {
    fn default() -> Self {
        Self { events_max: 10, lease: Duration::from_secs(30), wait: Duration::ZERO }
    }
}

/// An event that was handed out.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Pulled {
    /// What to answer with.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub receipt: Receipt,
    /// The number of this attempt, 1 for the first.
    pub attempt: i32,
    /// Whether this repeats the past: a replay or a person's redelivery.
    pub is_replay: bool,
    /// The event.
    pub event: Event,
}

/// Names one event as it was handed out once. A text to clients, which may change it: nothing in it
/// is believed but that somebody knows the session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Receipt {
    session: Uuid,
    lease: JobLease,
    /// The lane of the event, for programs of earlier versions.
    lane: Option<i64>,
}

impl Receipt {
    /// What it names.
    fn hold(&self) -> Hold {
        (self.session, self.lease)
    }
}

/// An event that a client holds: the session of the pull, and the job with its token.
type Hold = (Uuid, JobLease);

/// The events that clients hold, by the session of the pull, with what they have left.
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
        let read = || {
            let mut parts = text.split('.');
            let session = Uuid::try_parse(parts.next()?).ok()?;
            let (token, job_id) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
            let lease = JobLease { job_id, token };
            let lane = parts.next().map(str::parse).transpose().ok()?;
            parts.next().is_none().then_some(Self { session, lease, lane })
        };
        read().ok_or_else(|| Invalid::new("receipt", "is none that a pull gave out"))
    }
}

impl TryFrom<String> for Receipt {
    type Error = Invalid;

    fn try_from(text: String) -> Result<Self, Invalid> {
        text.parse()
    }
}

/// What a client's answer came to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Told {
    /// It was taken.
    Taken,
    /// It was too late: the event was given back meanwhile, or its end is known already.
    Stale,
}

/// What to do with an event that a client could not handle.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Refusal {
    /// Why, for a person to read.
    pub error: String,
    /// When to try again; as the subscription's policy says when it is not given.
    pub delay: Option<Duration>,
    /// Whether trying again is of no use, so that the event is discarded.
    pub permanent: bool,
}

impl Admin {
    /// Hands out due events of a subscription whose sink is `pull`.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when a value is out of range or the subscription has another sink,
    /// [`ErrorKind::NotFound`] when there is none of this name.
    pub async fn pull(&self, name: &str, request: &PullRequest) -> Result<Vec<Pulled>, Error> {
        check(request)?;
        let deadline = Instant::now() + request.wait;
        loop {
            let found = self.pullable(name).await?;
            let is_in_lanes = self.is_in_lanes(&found).await?;
            if is_in_lanes {
                let (session, claimed) =
                    self.claim(&found, name, request.events_max, request.lease).await?;
                let pulled = self.hand_out(session, claimed).await?;
                if !pulled.is_empty() {
                    return Ok(pulled);
                }
            }
            let now = Instant::now();
            if now >= deadline {
                return Ok(Vec::new());
            }
            let every = if is_in_lanes { LOOK_EVERY } else { LOOK_AT_LANES_EVERY };
            tokio::time::sleep_until(deadline.min(now + every)).await;
        }
    }

    /// The subscription of this name, if clients may have its events: those whose sink is `pull`.
    async fn pullable(&self, name: &str) -> Result<Pullable, Error> {
        let found = self.store.find_pullable(name).await?;
        let found = found.ok_or_else(|| super::subscriptions::missing(name))?;
        if found.sink == SinkKind::Pull.as_str() {
            return Ok(found);
        }
        let message = format!("the events of `{name}` go to its sink, `{}`", found.sink);
        Err(Error::new(ErrorKind::Invalid, message).with_field("subscription"))
    }

    /// Whether all events of a subscription are in the lanes that it gives them now. Workers see to
    /// that too, but there may be none.
    async fn is_in_lanes(&self, found: &Pullable) -> Result<bool, Error> {
        match found.lanes_change_up_to {
            Some(up_to) => self.store.change_lanes(found.id, up_to).await,
            None => Ok(true),
        }
    }

    /// Claims what is due, if anything is.
    async fn claim(
        &self,
        found: &Pullable,
        name: &str,
        most: usize,
        lease: Duration,
    ) -> Result<(Uuid, Vec<Claimed>), Error> {
        // What has just changed its lane was not seen there.
        if !found.has_due && found.lanes_change_up_to.is_none() {
            return Ok((Uuid::nil(), Vec::new()));
        }
        self.store.claim_for_pull(found, name, most, lease).await
    }

    /// Makes receipts. A job without an event, which only a change by hand can leave, is discarded.
    async fn hand_out(&self, session: Uuid, claimed: Vec<Claimed>) -> Result<Vec<Pulled>, Error> {
        let (mut pulled, mut broken) = (Vec::with_capacity(claimed.len()), Vec::new());
        let lanes: Vec<i64> = claimed.iter().filter_map(|job| Some(job.lane?.id)).collect();
        for job in claimed {
            let (lease, attempt, is_replay) = (job.lease, job.attempt, job.is_replay());
            let receipt = Receipt { session, lease, lane: job.lane.map(|lane| lane.id) };
            let error = match job.found {
                Ok(Found::Event(event)) => {
                    pulled.push(Pulled { receipt, attempt, is_replay, event });
                    continue;
                }
                Ok(Found::Enqueued(_)) => "an enqueued job has no event to hand out".to_owned(),
                Err(error) => error.to_string(),
            };
            let (state, error) = ("discarded", Some(error));
            broken.push(Ended {
                lease,
                state,
                error,
                may_be_settled: false,
                report: None,
                parks: None,
            });
        }
        if !broken.is_empty() {
            self.store.settle_ended(session, &broken, &lanes).await?;
        }
        Ok(pulled)
    }

    /// Acknowledges events: they are handled, and do not come again. Returns a word for each
    /// receipt.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for more than [`PULL_MAX`] receipts; [`ErrorKind::Database`] or
    /// [`ErrorKind::Unreachable`], after which the same call may be repeated.
    pub async fn acknowledge(&self, receipts: &[Receipt]) -> Result<Vec<Told>, Error> {
        let mut taken = HashSet::new();
        for (session, held) in self.held(receipts).await? {
            let done: Vec<_> = held.iter().map(|(lease, _)| (*lease, None)).collect();
            let lanes = lanes_of(&held);
            let settled = self.store.settle_completed(session, &done, &[], &lanes).await?;
            taken.extend(among(session, &held, &settled));
        }
        Ok(self.end(receipts, &taken).await)
    }

    /// Gives events back that could not be handled. Returns a word for each receipt.
    ///
    /// # Errors
    /// As [`Admin::acknowledge`].
    pub async fn refuse(
        &self,
        receipts: &[Receipt],
        refusal: &Refusal,
    ) -> Result<Vec<Told>, Error> {
        self.give_back(receipts, |lease, left| decide(lease, left, refusal)).await
    }

    /// Gives events back that nobody has looked at: they are due at once, and the attempt does not
    /// count. Returns a word for each receipt.
    ///
    /// # Errors
    /// As [`Admin::acknowledge`].
    pub async fn return_unseen(&self, receipts: &[Receipt]) -> Result<Vec<Told>, Error> {
        let unseen = |lease, _: &RetryState| {
            let (delay_us, outcome, may_be_settled) = (0, "unstarted", false);
            let (error, report, blocks) = (None, None, None);
            let back =
                PendingAgain { lease, delay_us, outcome, error, may_be_settled, report, blocks };
            Refused::Again(back)
        };
        self.give_back(receipts, unseen).await
    }

    /// Ends attempts without success, each as `decide` says.
    async fn give_back(
        &self,
        receipts: &[Receipt],
        decide: impl Fn(JobLease, &RetryState) -> Refused,
    ) -> Result<Vec<Told>, Error> {
        let mut taken = HashSet::new();
        for (session, held) in self.held(receipts).await? {
            let (lanes, mut back, mut ended) = (lanes_of(&held), Vec::new(), Vec::new());
            for (lease, left) in &held {
                match decide(*lease, left) {
                    Refused::Again(job) => back.push(job),
                    Refused::Ended(job) => ended.push(job),
                }
            }
            let mut settled = self.store.settle_pending(session, &back, &lanes).await?;
            settled.extend(self.store.settle_ended(session, &ended, &lanes).await?);
            taken.extend(among(session, &held, &settled));
        }
        Ok(self.end(receipts, &taken).await)
    }

    /// Asks for more time, from now on, for all that was handed out together with these events.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a time out of range, and as [`Admin::acknowledge`].
    pub async fn extend(&self, receipts: &[Receipt], lease: Duration) -> Result<Vec<Told>, Error> {
        check(&PullRequest { lease, ..PullRequest::default() })?;
        check_many(receipts)?;
        let sessions: BTreeSet<Uuid> = receipts.iter().map(|receipt| receipt.session).collect();
        let mut live = HashSet::new();
        for session in sessions {
            if self.store.renew_pull(session, lease).await? {
                live.insert(session);
            }
        }
        // From now on nobody takes back what is still held.
        let held = self.held(receipts).await?;
        let of_live = held.iter().filter(|(session, _)| live.contains(*session));
        let holds = of_live
            .flat_map(|(session, held)| held.iter().map(move |(lease, _)| (*session, *lease)));
        Ok(words(receipts, &holds.collect()))
    }

    /// Those of the events that clients still hold.
    async fn held(&self, receipts: &[Receipt]) -> Result<Held, Error> {
        check_many(receipts)?;
        let holds: Vec<Hold> = receipts.iter().map(Receipt::hold).collect();
        let mut held = Held::new();
        for ((session, lease), left) in self.store.held_by_clients(&holds).await? {
            held.entry(session).or_default().push((lease, left));
        }
        Ok(held)
    }

    /// Lets go of leases without jobs, and says which answers were taken.
    async fn end(&self, receipts: &[Receipt], taken: &HashSet<Hold>) -> Vec<Told> {
        let sessions: BTreeSet<Uuid> = taken.iter().map(|(session, _)| *session).collect();
        let tokens: BTreeSet<i64> = taken.iter().map(|(_, lease)| lease.token).collect();
        let (sessions, tokens) = (Vec::from_iter(sessions), Vec::from_iter(tokens));
        if !taken.is_empty()
            && let Err(error) = self.store.end_pulls(&sessions, &tokens).await
        {
            // The answers are written. The rescue lets go of the rest when the lease is over.
            tracing::debug!(%error, "the leases of a pull could not be released");
        }
        words(receipts, taken)
    }
}

/// What becomes of an event that a client gives back.
enum Refused {
    /// It comes again.
    Again(PendingAgain),
    /// It does not.
    Ended(Ended),
}

/// Decides what becomes of an event that a client could not handle, as for every worker: where it
/// is in order, those behind it may have to wait.
fn decide(lease: JobLease, left: &RetryState, refusal: &Refusal) -> Refused {
    let (error, may_be_settled, report) = (Some(storable(&refusal.error)), false, None);
    let is_last = refusal.permanent || left.budget.left <= 0;
    let in_order = left.lane.and_then(|lane| Some((lane.on_failure?, lane.id)));
    let lane_if = |then: OnFailure| in_order.filter(|(wanted, _)| is_last && *wanted == then);
    let blocks = lane_if(OnFailure::Block).map(|(_, lane)| lane);
    if is_last && blocks.is_none() {
        let (state, parks) = ("discarded", lane_if(OnFailure::Park).map(|(_, lane)| lane));
        return Refused::Ended(Ended { lease, state, error, may_be_settled, report, parks });
    }
    let step = if is_last { i32::MAX } else { left.budget.step };
    let by_policy = || left.policy.backoff.delay(step, crate::jitter::chance());
    let delay_us = micros(refusal.delay.unwrap_or_else(by_policy).min(LEASE_MAX));
    let outcome = "retry";
    let back = PendingAgain { lease, delay_us, outcome, error, may_be_settled, report, blocks };
    Refused::Again(back)
}

/// The lanes whose places are free when these events are answered for.
fn lanes_of(held: &[(JobLease, RetryState)]) -> Vec<i64> {
    held.iter().filter_map(|(_, left)| Some(left.lane?.id)).collect()
}

/// Those of the events whose jobs were settled.
fn among(
    session: Uuid,
    held: &[(JobLease, RetryState)],
    settled: &HashSet<i64>,
) -> impl Iterator<Item = Hold> {
    let is_settled = |lease: &JobLease| settled.contains(&lease.job_id);
    let holds = held.iter().map(|(lease, _)| *lease).filter(is_settled);
    holds.map(move |lease| (session, lease))
}

/// A word for each receipt.
fn words(receipts: &[Receipt], taken: &HashSet<Hold>) -> Vec<Told> {
    let word = |receipt: &Receipt| match taken.contains(&receipt.hold()) {
        true => Told::Taken,
        false => Told::Stale,
    };
    receipts.iter().map(word).collect()
}

/// Refuses too many receipts at once.
fn check_many(receipts: &[Receipt]) -> Result<(), Error> {
    if receipts.len() <= PULL_MAX {
        return Ok(());
    }
    let message = format!("receipts: {} at once, at most {PULL_MAX} fit", receipts.len());
    Err(Error::new(ErrorKind::Invalid, message).with_field("receipts"))
}

/// Refuses values out of range.
fn check(request: &PullRequest) -> Result<(), Error> {
    let problem = match request {
        _ if !(1..=PULL_MAX).contains(&request.events_max) => {
            ("events_max", format!("is {}, and 1 to {PULL_MAX} are possible", request.events_max))
        }
        _ if !(LEASE_MIN..=LEASE_MAX).contains(&request.lease) => {
            ("lease", format!("is {:?}, and 1 s to 12 h are possible", request.lease))
        }
        _ if request.wait > WAIT_MAX => {
            ("wait", format!("is {:?}, and at most 50 s are possible", request.wait))
        }
        _ => return Ok(()),
    };
    Err(Invalid::new(problem.0, problem.1).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_receipt_is_the_same_after_its_way_to_a_client() {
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
