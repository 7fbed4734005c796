//! Claims and acknowledgements of pull clients.
//!
//! Each pull holds its jobs under its own session. If the client stops renewing, the jobs are
//! rescued and their lane slots freed. An empty pull leaves no rows behind, and a response is
//! limited in both jobs and bytes.
//!
//! Job ids, tokens and lane ids are predictable, so they authorize nothing. A client can affect
//! only jobs held under the random session id in its receipt, and only if that is a pull session.
//! Everything else, such as the lane to free, is read from the job.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use time::OffsetDateTime;
use tokio::time::Instant;
use uuid::Uuid;

use super::job_claim::{AttemptBudget, policy};
use super::lane::in_lane;
use super::scan_bounds::{Bounds, Since};
use super::{ClaimPolicy, Claimed, InLane, Param, Store, Taken, micros, scan_bounds};
use crate::{Error, JobLease};

/// The `version` that distinguishes pull sessions from engine sessions.
pub(super) const PULL_VERSION: &str = "pull";
/// A pull stops adding jobs once their payloads reach this size.
const PULL_BYTES_MAX: usize = 8 * 1024 * 1024;
/// How long after an enqueued job's timeout its client still has to report the outcome.
const TIMEOUT_GRACE: Duration = Duration::from_secs(5);

/// The state of a subscription at the start of a pull.
#[derive(Debug)]
pub(crate) struct Pullable {
    pub(crate) id: i32,
    pub(crate) sink: String,
    /// The timeout per attempt, if this is a job kind. Only their lease limits pulled events.
    pub(crate) job_timeout: Option<Duration>,
    /// The subscription's queue, if that queue has a limit.
    limited_queue: Option<Arc<str>>,
    /// Whether the subscription has lanes.
    has_lanes: bool,
    /// The last job that may still be in a lane of an earlier declaration.
    pub(crate) lanes_change_up_to: Option<i64>,
    pub(crate) has_due: bool,
    /// The bounds and duration of the scan for due jobs.
    scan: (Since, Duration),
}

/// The scan bounds of pulls, by subscription name.
#[derive(Debug, Default)]
pub(super) struct PullBounds(Mutex<HashMap<String, Bounds>>);

impl PullBounds {
    fn lock(&self) -> MutexGuard<'_, HashMap<String, Bounds>> {
        // A panic cannot leave the bounds inconsistent.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn next(&self, name: &str) -> Since {
        self.lock().get(name).map_or(scan_bounds::FROM_THE_BEGINNING, Bounds::next)
    }

    /// Records a scan and the new bounds that it found.
    fn record_scan(
        &self,
        name: &str,
        (from, took): (Since, Duration),
        reached: [Option<(i16, OffsetDateTime)>; 2],
    ) {
        let mut known = self.lock();
        let bounds = known.entry(name.to_owned()).or_default();
        for reached in reached {
            bounds.record_scan(
                from,
                took,
                reached.map(|(index, at)| (index, at - scan_bounds::SLACK)),
            );
        }
    }
}

/// The information needed to settle a pulled job that failed.
#[derive(Debug)]
pub(crate) struct RetryState {
    pub(crate) budget: AttemptBudget,
    pub(crate) policy: ClaimPolicy,
    /// The job's lane, if any.
    pub(crate) lane: Option<InLane>,
    /// Whether this is an enqueued job that was asked to stop.
    pub(crate) is_cancelled: bool,
    /// Whether this is an enqueued job that has exceeded its timeout.
    pub(crate) has_timed_out: bool,
}

impl Store {
    /// Finds a subscription and checks whether it has due jobs.
    pub(crate) async fn find_pullable(&self, name: &str) -> Result<Option<Pullable>, Error> {
        let (from, sent_at) = (self.pulls.next(name), Instant::now());
        let params: &[Param<'_>] = &[&name, &self.clock.shift(), &from.as_slice()];
        let rows = self.query(&self.statements.pull_check, params).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        let (queue, has_limit): (&str, bool) = (row.try_get("queue")?, row.try_get("has_limit")?);
        let timeout_ms: Option<i64> = row.try_get("job_timeout_ms")?;
        let found = Pullable {
            id: row.try_get("id")?,
            sink: row.try_get("sink")?,
            job_timeout: timeout_ms.map(|ms| Duration::from_millis(ms.unsigned_abs())),
            limited_queue: has_limit.then(|| queue.into()),
            has_lanes: row.try_get("has_lanes")?,
            lanes_change_up_to: row.try_get("lanes_change_up_to")?,
            has_due: row.try_get("has_due")?,
            scan: (from, sent_at.elapsed()),
        };
        if !found.has_due {
            self.pulls.record_scan(name, found.scan, [None; 2]);
        }
        Ok(Some(found))
    }

    /// Claims up to `most` jobs of a subscription under a new session that lives for `lease`.
    pub(crate) async fn claim_for_pull(
        &self,
        found: &Pullable,
        name: &str,
        most: usize,
        lease: Duration,
    ) -> Result<(Uuid, Vec<Claimed>), Error> {
        let lease = found.job_timeout.map_or(lease, |timeout| lease.min(timeout + TIMEOUT_GRACE));
        let (session, title) = (Uuid::new_v4(), title(name));
        let open: &[Param<'_>] =
            &[&session, &title, &PULL_VERSION, &false, &micros(lease), &None::<&[String]>];
        let (statements, is_plain) =
            (&self.statements, found.limited_queue.is_none() && !found.has_lanes);
        if !is_plain {
            self.query(&statements.session_open, open).await?;
        }
        let slots = match &found.limited_queue {
            Some(queue) => self.slots_for_pull(session, queue, most).await?,
            None => most,
        };
        let (taken, mut reached) = match slots {
            0 => (None, [None; 2]),
            _ if is_plain => {
                // One transaction, to pay for only one synchronous commit.
                let (only, from) = ([found.id], found.scan.0.as_slice());
                let (only, most) = (only.as_slice(), i64::try_from(most).unwrap_or(i64::MAX));
                let claim: &[Param<'_>] = &[&session, &only, &most, &self.clock.shift(), &from];
                let batch = [(&statements.session_open, open), (&statements.claim_jobs, claim)];
                let answers = self.together(&batch).await?;
                (Taken::of(answers.last().and_then(|rows| rows.first()))?, [None; 2])
            }
            _ if found.has_lanes => self.claim_lanes_for_pull(session, found, slots).await?,
            _ => (self.claim_jobs(session, &[found.id], slots, &found.scan.0).await?, [None; 2]),
        };
        let (jobs, is_all) = self.read_pulled(session, taken).await?;
        if !found.has_lanes && is_all {
            let head = jobs.iter().min_by_key(|job| job.due_at);
            reached[0] = head.map(|job| (job.priority, job.due_at));
        }
        self.pulls.record_scan(name, found.scan, reached);
        if jobs.is_empty() || found.limited_queue.is_some() && jobs.len() < slots {
            // Release the unused slots.
            self.end_pulls(&[session], &[]).await?;
        }
        Ok((session, jobs))
    }

    /// The number of slots that a pull may use in a limited queue.
    async fn slots_for_pull(
        &self,
        session: Uuid,
        queue: &Arc<str>,
        most: usize,
    ) -> Result<usize, Error> {
        let (names, wanted) = ([Arc::clone(queue)], [i32::try_from(most).unwrap_or(i32::MAX)]);
        let shares = self.queue_shares(session, &names, &wanted, None).await?;
        // The limit may have been removed meanwhile.
        Ok(shares.get(&**queue).map_or(most, |share| share.slots))
    }

    /// Claims in lanes like a worker: one job per ordered lane, and otherwise as many as limits and
    /// rates allow. Also returns the new scan bounds.
    async fn claim_lanes_for_pull(
        &self,
        session: Uuid,
        found: &Pullable,
        most: usize,
    ) -> Result<(Option<Taken>, [Option<(i16, OffsetDateTime)>; 2]), Error> {
        let ([turn, call, ..], most) = (found.scan.0, i64::try_from(most).unwrap_or(i64::MAX));
        let claimed = self.claim_lanes(session, &[found.id], (most, 1), (turn, call)).await?;
        let reached =
            [(scan_bounds::TURN, claimed.turn_at), (scan_bounds::CALL, claimed.first_call_at)];
        Ok((claimed.taken, reached.map(|(index, at)| at.map(|at| (index, at)))))
    }

    /// Reads as many claimed jobs as fit in a response, and returns the rest to pending. Also
    /// reports whether all jobs fitted.
    async fn read_pulled(
        &self,
        session: Uuid,
        taken: Option<Taken>,
    ) -> Result<(Vec<Claimed>, bool), Error> {
        let read = self.read_up_to(taken, PULL_BYTES_MAX).await;
        if read.is_err()
            && let Err(error) = self.return_claims(session, &[]).await
        {
            tracing::debug!(%error, "the pulled jobs return when their lease expires");
        }
        let (jobs, left) = read?;
        let is_all = left.jobs.is_empty();
        if !is_all {
            self.settle_pending(session, &left.jobs, &left.lanes).await?;
        }
        Ok((jobs, is_all))
    }

    /// The retry state of the jobs that a pull still holds under the given session and token.
    pub(crate) async fn held_by_clients(
        &self,
        named: &[(Uuid, JobLease)],
    ) -> Result<Vec<((Uuid, JobLease), RetryState)>, Error> {
        let ids: Vec<i64> = named.iter().map(|(_, lease)| lease.job_id).collect();
        let tokens: Vec<i64> = named.iter().map(|(_, lease)| lease.token).collect();
        let sessions: Vec<Uuid> = named.iter().map(|(session, _)| *session).collect();
        let params: &[Param<'_>] = &[&ids, &tokens, &sessions, &PULL_VERSION];
        let rows = self.query(&self.statements.pull_held, params).await?;
        rows.iter()
            .map(|row| {
                let policy = policy(row)?;
                let budget = AttemptBudget::of(row, &policy)?;
                let lane: Option<i64> = row.try_get("lane_id")?;
                let lane = lane.map(|_| in_lane(row)).transpose()?;
                let lease = JobLease { job_id: row.try_get("id")?, token: row.try_get("token")? };
                let is_cancelled = row.try_get("is_cancelled")?;
                let has_timed_out = row.try_get("has_timed_out")?;
                let left = RetryState { budget, policy, lane, is_cancelled, has_timed_out };
                Ok(((row.try_get("session_id")?, lease), left))
            })
            .collect()
    }

    /// Extends a pull's session to `lease` from now. Returns whether the session is alive.
    pub(crate) async fn renew_pull(&self, session: Uuid, lease: Duration) -> Result<bool, Error> {
        let params: &[Param<'_>] =
            &[&session, &PULL_VERSION, &micros(lease), &micros(TIMEOUT_GRACE)];
        Ok(!self.query(&self.statements.pull_renew, params).await?.is_empty())
    }

    /// Releases the leases and sessions of settled pulls.
    pub(crate) async fn end_pulls(&self, sessions: &[Uuid], tokens: &[i64]) -> Result<(), Error> {
        self.release_leases(tokens).await?;
        self.query(&self.statements.pull_end, &[&sessions]).await?;
        Ok(())
    }
}

/// The name of a pull's session.
fn title(subscription: &str) -> String {
    format!("pull {subscription}")
}
