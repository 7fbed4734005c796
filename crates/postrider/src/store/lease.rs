//! Table `lease`: reading the jobs that a claim or a fan-out took, and releasing their lease.
//!
//! A client can stop reading in mid-response, as a lost host does, and no PostgreSQL timeout ends
//! such a statement. Statements that lock rows therefore return only what fits in any socket
//! buffer: a lease, and at most a few small jobs. Other jobs are read after the commit, without
//! locks. This costs a small claim one round trip. For 500 jobs it is faster than a combined
//! statement, whose rows are wider.
//!
//! If the read fails, the worker returns the jobs as it does after a lost claim. A damaged payload
//! fails only its own job. A response contains at most [`ANSWER_BYTES`] of large payloads, or a
//! single payload.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::{Headers, OnFailure};
use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::{FromSql, Json, Type};

use super::claimed_job::{AttemptBudget, EnqueuedJob, policy};
use super::event::event_with;
use super::job_settle::Whereabouts;
use super::job_step_record::versions;
use super::{
    ClaimPolicy, ClaimRequest, ClaimedJob, InLane, JobPayload, JobToReschedule, Store, micros,
};
use crate::model::attempt::AttemptOutcome;
use crate::sql;
use crate::{Error, JobLease};

/// The maximum bytes of large payloads per response, sized so a slow network beats the timeout.
const ANSWER_BYTES: i64 = 4 * 1024 * 1024;
/// The maximum number of large payloads requested at once, because each must be measured.
const ANSWER_JOBS: usize = 32;

/// The lease of one claim, with the policy of its subscription.
#[derive(Debug)]
pub(crate) struct ClaimedLease {
    pub(super) token: i64,
    pub(super) policy: Arc<ClaimPolicy>,
    pub(super) is_in_lanes: bool,
    /// Whether the jobs may be in batches.
    is_batched: bool,
    /// Whether a key may have several of the jobs.
    pub(super) has_series: bool,
    /// Whether the jobs are expected to have arguments, and no events.
    is_kind: bool,
    /// For ordered lanes, the reaction to a permanent failure.
    pub(super) on_failure: Option<OnFailure>,
    /// Without lanes: the earliest due time at the claim's priority, in any of its subscriptions.
    pub(crate) first_due_at: Option<OffsetDateTime>,
    /// Whether the claim may have left due jobs.
    pub(crate) has_more: bool,
    /// The only job, if it came with the lease.
    lone: Option<Box<ClaimedJob>>,
}

impl ClaimedLease {
    /// Reads the result of a claim; `None` if it took no jobs.
    pub(super) fn of(row: Option<&Row>) -> Result<Option<Self>, Error> {
        let (Some(row), Some(lease)) = (row, Self::lease_of(row)?) else { return Ok(None) };
        let first_due_at = row.try_get("first_due_at")?;
        let is_kind = row.try_get("is_kind")?;
        let has_more = row.try_get("has_more")?;

        let read = || claimed_with(row, &lease.policy, found(row, row)).map(Box::new);
        let lone = has(row, "id")?.then(read).transpose()?;
        Ok(Some(Self { first_due_at, is_kind, has_more, lone, ..lease }))
    }

    /// Reads the result of a claim in lanes; `None` if it took no jobs.
    pub(super) fn in_lanes(row: Option<&Row>) -> Result<Option<Self>, Error> {
        let (Some(row), Some(lease)) = (row, Self::lease_of(row)?) else { return Ok(None) };
        let has_series = row.try_get("has_series")?;
        let has_more = row.try_get("has_more")?;
        Ok(Some(Self {
            is_in_lanes: true,
            on_failure: on_failure(row)?,
            has_series,
            has_more,
            ..lease
        }))
    }

    /// Reads the lease of a row of `stream_jobs`.
    pub(super) fn of_stream(row: Option<&Row>) -> Result<Option<Self>, Error> {
        let (Some(row), Some(lease)) = (row, Self::lease_of(row)?) else { return Ok(None) };
        Ok(Some(Self {
            is_in_lanes: true,
            on_failure: on_failure(row)?,
            has_series: true,
            ..lease
        }))
    }

    fn lease_of(row: Option<&Row>) -> Result<Option<Self>, Error> {
        let Some(row) = row else { return Ok(None) };
        let Some(token) = row.try_get("lease_token")? else { return Ok(None) };
        let policy = Arc::new(policy(row)?);
        let is_batched = row.try_get("is_batched")?;

        Ok(Some(Self {
            token,
            policy,
            is_in_lanes: false,
            is_batched,
            has_series: false,
            is_kind: false,
            on_failure: None,
            first_due_at: None,
            has_more: true,
            lone: None,
        }))
    }
}

fn on_failure(row: &Row) -> Result<Option<OnFailure>, Error> {
    let on_failure: Option<&str> = row.try_get("lane_on_failure")?;
    Ok(on_failure.map(str::parse).transpose()?)
}

/// The raw rows of a lease's jobs.
#[derive(Default)]
struct Read {
    /// In execution order.
    rows: Vec<Row>,
    /// The separately read payloads, by job.
    large: HashMap<i64, Result<Row, Error>>,
    /// The jobs whose payloads were not read.
    unread: Vec<i64>,
}

/// Accepts and ignores a value of any SQL type.
struct Anything;

impl FromSql<'_> for Anything {
    fn from_sql(_: &Type, _: &[u8]) -> Result<Self, Box<dyn std::error::Error + Sync + Send>> {
        Ok(Self)
    }

    fn accepts(_: &Type) -> bool {
        true
    }
}

impl Store {
    /// Deletes the given leases unless a job still runs under them.
    pub(crate) async fn release_leases(&self, tokens: &[i64]) -> Result<(), Error> {
        self.query(sql::LeaseRelease { tokens: &tokens }).await?;
        Ok(())
    }

    /// Reads the jobs of a claim in execution order, until their payloads reach the request's
    /// limit. The rest return to pending, and those past their deadline are discarded from there.
    pub(crate) async fn read_claimed(
        &self,
        lease: Option<ClaimedLease>,
        request: &ClaimRequest<'_>,
    ) -> Result<Vec<ClaimedJob>, Error> {
        let Some(lease) = lease else { return Ok(Vec::new()) };
        if let Some(job) = lease.lone {
            return Ok(vec![*job]);
        }
        if lease.is_batched {
            return self.read_batches(&lease, request).await;
        }

        let Read { rows, mut large, unread } =
            self.read_lease(lease.token, lease.is_kind, false, request.bytes_max).await?;

        let mut jobs = Vec::with_capacity(rows.len());
        let mut left = Vec::new();
        let mut lanes = Vec::new();
        let mut has_expired = false;
        for row in &rows {
            // A prefetched job returns to pending too if an earlier job of its lane does, because
            // it must not overtake that job.
            let is_behind = request.depth > 1
                && !lanes.is_empty()
                && row.try_get::<_, Option<i64>>("lane_id")?.is_some_and(|id| lanes.contains(&id));
            let is_expired = row.try_get::<_, Option<bool>>("is_expired")? == Some(true);
            has_expired |= is_expired;

            if is_behind || is_expired || unread.contains(&row.try_get("id")?) {
                left.push(as_it_was(row)?);
                lanes.extend(row.try_get::<_, Option<i64>>("lane_id")?);
            } else if let Some(mut job) = claimed(row, &lease.policy, &mut large)? {
                if lease.is_in_lanes {
                    let id = row.try_get("lane_id")?;
                    job.lane = Some(InLane::new(id, lease.on_failure));
                    job.key = row.try_get("job_key")?;
                }
                jobs.push(job);
            }
        }

        self.add_replay_ids(&mut jobs).await?;
        if !left.is_empty() {
            self.settle_pending(
                request.session,
                &left,
                Whereabouts { lanes: &lanes, in_batches: false },
            )
            .await?;
        }
        if has_expired && let Err(error) = self.expire_jobs().await {
            crate::log_rarely!(
                warn, cause = error,
                %error, "cannot discard expired jobs; will retry"
            );
        }
        Ok(jobs)
    }

    /// Reads the jobs that a fan-out started, which may belong to several subscriptions.
    pub(crate) async fn read_started(&self, token: i64) -> Result<Vec<ClaimedJob>, Error> {
        let Read { rows, mut large, .. } = self.read_lease(token, false, true, usize::MAX).await?;
        let mut started = started(&rows, &mut large)?;
        started.sort_by_key(|job| (job.priority, job.lease.job_id));
        Ok(started)
    }

    /// Reads the jobs of a lease, optionally with a policy per job. If the usual statement misses
    /// an event, the jobs are read again by a slower one that finds events of any age.
    async fn read_lease(
        &self,
        token: i64,
        is_kind: bool,
        with_policies: bool,
        bytes_max: usize,
    ) -> Result<Read, Error> {
        let mut rows = if is_kind {
            self.query(sql::LeaseJobsEnqueued { token: &token }).await?
        } else {
            self.query(sql::LeaseJobs { token: &token, with_policies: &with_policies }).await?
        };
        if rows.iter().any(lacks_event) {
            let query = sql::LeaseJobsAnyAge { token: &token, with_policies: &with_policies };
            rows = self.query(query).await?;
        }

        if rows.is_empty() {
            // Every job changed during the claim, or the session has since ended.
            self.release_leases(&[token]).await?;
            return Ok(Read::default());
        }

        let mut placed: Vec<((Option<i64>, i64), Row)> = Vec::with_capacity(rows.len());
        for row in rows {
            placed.push(((row.try_get("place")?, row.try_get("id")?), row));
        }
        placed.sort_by_key(|(place, _)| *place);

        let mut apart = Vec::new();
        let mut bytes = 0;
        for ((_, id), row) in &placed {
            bytes += row.raw_size_bytes();
            if is_apart(row)? {
                apart.push(*id);
            }
        }

        let large = self.read_large(token, &mut apart, bytes_max.saturating_sub(bytes)).await?;
        let rows = placed.into_iter().map(|(_, row)| row).collect();
        Ok(Read { rows, large, unread: apart })
    }

    /// Reads the payloads of the jobs in `apart` until they reach `bytes_max`, and leaves the
    /// unread jobs there.
    pub(super) async fn read_large(
        &self,
        token: i64,
        apart: &mut Vec<i64>,
        bytes_max: usize,
    ) -> Result<HashMap<i64, Result<Row, Error>>, Error> {
        let mut large = HashMap::new();
        let mut at_once = ANSWER_JOBS;
        let mut bytes = 0;

        while !apart.is_empty() && bytes < bytes_max {
            let count = apart.len().min(at_once);
            let query = sql::LeasePayloads {
                token: &token,
                ids: &&apart[..count],
                bytes_max: &ANSWER_BYTES,
            };

            match self.query(query).await {
                Ok(found) if found.is_empty() => {
                    // The jobs were rescued meanwhile.
                    apart.drain(..count);
                }
                Ok(found) => {
                    for row in found {
                        bytes += row.raw_size_bytes();
                        large.insert(row.try_get("id")?, Ok(row));
                    }
                    apart.retain(|id| !large.contains_key(id));
                }
                Err(error) if !is_of_a_value(&error) => return Err(error),
                // Read the payloads singly to find the damaged payload.
                Err(_) if count > 1 => at_once = 1,
                Err(error) => {
                    large.insert(apart.remove(0), Err(error));
                    at_once = ANSWER_JOBS;
                }
            }
        }
        Ok(large)
    }
}

/// Whether a row is a delivery whose event was not found.
fn lacks_event(row: &Row) -> bool {
    matches!(row.try_get::<_, Option<i64>>("seq"), Ok(None))
        && !matches!(row.try_get::<_, &str>("origin"), Ok("enqueue"))
}

/// Reads started jobs from rows that include their policies.
pub(super) fn started(
    rows: &[Row],
    large: &mut HashMap<i64, Result<Row, Error>>,
) -> Result<Vec<ClaimedJob>, Error> {
    let mut by_subscription: HashMap<i32, Arc<ClaimPolicy>> = HashMap::new();
    let mut started = Vec::new();

    for row in rows {
        let subscription: i32 = row.try_get("subscription_id")?;
        let policy = match by_subscription.get(&subscription) {
            Some(policy) => Arc::clone(policy),
            None => Arc::new(policy(row)?),
        };
        started.extend(claimed(row, &policy, large)?);
        by_subscription.insert(subscription, policy);
    }
    Ok(started)
}

/// Reads a job; `None` when it was taken back before its payload was read.
fn claimed(
    row: &Row,
    policy: &Arc<ClaimPolicy>,
    large: &mut HashMap<i64, Result<Row, Error>>,
) -> Result<Option<ClaimedJob>, Error> {
    let job_id = row.try_get("id")?;
    let found = match large.remove(&job_id) {
        Some(payload) => payload.and_then(|payload| found(row, &payload)),
        None if is_apart(row)? => return Ok(None),
        None => found(row, row),
    };
    claimed_with(row, policy, found).map(Some)
}

/// Reads all of a job but its payload.
pub(super) fn claimed_with(
    row: &Row,
    policy: &Arc<ClaimPolicy>,
    payload: Result<JobPayload, Error>,
) -> Result<ClaimedJob, Error> {
    // Only a rehearsal reads a job without a lease.
    let token: Option<i64> = row.try_get("lease_token")?;

    Ok(ClaimedJob {
        lease: JobLease { job_id: row.try_get("id")?, token: token.unwrap_or_default() },
        subscription_id: row.try_get("subscription_id")?,
        attempt: row.try_get("attempt")?,
        budget: AttemptBudget::of(row, policy)?,
        origin: row.try_get("origin")?,
        replay_id: None,
        priority: row.try_get("priority")?,
        due_at: row.try_get("due_at")?,
        policy: Arc::clone(policy),
        lane: None,
        payload,
        key: None,
        is_batched: false,
        batch: None,
        runs_alone: true,
        crashes: row.try_get::<_, Option<i16>>("crashes")?.unwrap_or(0),
        own_key: row.try_get("idempotency_key")?,
        versions: versions(row)?,
    })
}

/// Reads a job's payload, which may come from a separate row.
pub(super) fn found(row: &Row, payload: &Row) -> Result<JobPayload, Error> {
    let arguments: Option<Json<Box<RawValue>>> = payload.try_get("arguments")?;
    let Some(Json(arguments)) = arguments else {
        return event_with(row, payload).map(JobPayload::Event);
    };

    let headers: Option<Json<Headers>> = row.try_get("headers")?;
    Ok(JobPayload::Enqueued(EnqueuedJob {
        arguments,
        headers: headers.map(|Json(headers)| headers).unwrap_or_default(),
        idempotency_key: row.try_get("idempotency_key")?,
        tenant: row.try_get("tenant")?,
        key: row.try_get("key")?,
        tick_at: row.try_get("tick_at")?,
        enqueued_at: row.try_get("created_at")?,
        is_debounced: row.try_get::<_, Option<OffsetDateTime>>("debounced_at")?.is_some(),
    }))
}

/// Describes how to return an unread job to pending without changing its position among the due
/// jobs.
pub(super) fn as_it_was(row: &Row) -> Result<JobToReschedule, Error> {
    let due_at: OffsetDateTime = row.try_get("due_at")?;
    let started_at: OffsetDateTime = row.try_get("started_at")?;
    let waited = Duration::try_from(started_at - due_at).unwrap_or_default();

    Ok(JobToReschedule {
        lease: JobLease { job_id: row.try_get("id")?, token: row.try_get("lease_token")? },
        delay_us: -micros(waited),
        outcome: AttemptOutcome::Unstarted,
        reason: crate::EndReason::Stopped,
        error: None,
        may_be_settled: false,
        report: None,
        blocks: None,
    })
}

/// Whether a stored value is damaged or too large to send, so a retry cannot help.
fn is_of_a_value(error: &Error) -> bool {
    let classes = ["XX001", "22", "54"];
    error.sqlstate().is_some_and(|state| classes.iter().any(|class| state.starts_with(class)))
}

/// Whether the job's payload must be read separately.
fn is_apart(row: &Row) -> Result<bool, Error> {
    let has = |name| has(row, name);
    if has("data")? || has("body")? || has("arguments")? {
        return Ok(false);
    }

    Ok(has("event_id")? || row.try_get::<_, &str>("origin")? == "enqueue")
}

/// Whether a column is not null.
pub(super) fn has(row: &Row, name: &str) -> Result<bool, Error> {
    Ok(row.try_get::<_, Option<Anything>>(name)?.is_some())
}
