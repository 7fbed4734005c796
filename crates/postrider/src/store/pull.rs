//! The sessions of pull clients, and the jobs that are leased to them.
//!
//! A pull leases its jobs under its worker's session, or else under its own. If the client stops
//! renewing, the jobs are rescued and their lane slots freed. An empty pull leaves no rows behind.
//!
//! Job ids, tokens and lane ids are predictable, so they authorize nothing. A client can affect
//! only jobs leased under the random session id in its receipt, and only if that is a pull session.
//! Everything else, such as the lane to free, is read from the job.

use std::sync::Arc;
use std::time::Duration;

use uuid::Uuid;

use super::claimed_job::{AttemptBudget, policy};
use super::lane::in_lane;
use super::{ClaimPolicy, InLane, Store, micros};
use crate::model::scan_bounds::Since;
use crate::sql::{self, Query};
use crate::{Error, JobLease};

/// The `version` that distinguishes pull sessions from engine sessions.
pub(super) const PULL_VERSION: &str = "pull";
/// How long after an enqueued job's timeout its client still has to report the outcome.
const TIMEOUT_GRACE: Duration = Duration::from_secs(5);

/// The state of a subscription at the start of a pull.
#[derive(Debug)]
pub(crate) struct Pullable {
    pub(crate) id: i32,
    /// The current name, which a client may not know yet.
    pub(crate) name: String,
    pub(crate) sink: String,
    /// The timeout per attempt, if this is a job kind. Pulled events have no limit but their lease.
    pub(crate) job_timeout: Option<Duration>,
    /// The subscription's queue, if that queue has a limit.
    pub(crate) limited_queue: Option<Arc<str>>,
    /// Whether the subscription has lanes.
    pub(crate) has_lanes: bool,
    pub(crate) is_batched: bool,
    /// The last job that may still be in a lane of an earlier declaration.
    pub(crate) lanes_change_up_to: Option<i64>,
    pub(crate) has_due: bool,
    /// The name of the worker that pulls, unless there is none or its session has ended.
    pub(crate) worker_name: Option<String>,
}

/// The jobs of one claim that are still leased to a worker.
#[derive(Debug)]
pub(crate) struct WorkerLease {
    pub(crate) session: Uuid,
    pub(crate) token: i64,
    pub(crate) job_ids: Vec<i64>,
    /// The jobs among them that were asked to stop.
    pub(crate) cancelled_ids: Vec<i64>,
    /// Whether the claim is older than the given age.
    pub(crate) is_old: bool,
}

/// The information needed to settle a pulled job that failed.
#[derive(Debug)]
pub(crate) struct RetryState {
    pub(crate) subscription_id: i32,
    /// The time since the job was pulled.
    pub(crate) leased_for: Option<Duration>,
    pub(crate) budget: AttemptBudget,
    pub(crate) policy: ClaimPolicy,
    /// The job's lane, if any.
    pub(crate) lane: Option<InLane>,
    /// Whether the job was asked to stop.
    pub(crate) is_cancelled: bool,
    /// Whether this is an enqueued job that has exceeded its timeout.
    pub(crate) has_timed_out: bool,
    /// Whether the job is in a batch.
    pub(crate) is_batched: bool,
    /// Whether its subscription is batched, so that a client may give one handler a whole pull.
    pub(crate) takes_batches: bool,
}

/// The session of one pull, before it is opened.
pub(crate) struct PullOpening {
    session: Uuid,
    name: String,
    lease_us: i64,
    worker: Option<Uuid>,
}

impl PullOpening {
    /// Describes a session for a subscription. Without a worker, the lease ends soon after
    /// the jobs' timeout at the latest.
    pub(crate) fn new(
        session: Uuid,
        found: &Pullable,
        worker: Option<Uuid>,
        lease: Duration,
    ) -> Self {
        let timeout = found.job_timeout.filter(|_| worker.is_none());
        let lease = timeout.map_or(lease, |timeout| lease.min(timeout + TIMEOUT_GRACE));
        let name = found.worker_name.clone().unwrap_or_else(|| format!("pull {}", found.name));

        Self { session, name, lease_us: micros(lease), worker }
    }

    /// Returns the statement that opens the session.
    pub(crate) fn query(&self) -> Query<'_> {
        const NO_SUBSCRIPTIONS: &[i32] = &[];

        Query::from(sql::PullOpen {
            id: &self.session,
            name: &self.name,
            pull_version: &PULL_VERSION,
            lease_us: &self.lease_us,
            worker: &self.worker,
            client: &None::<&str>,
            subscription_ids: &NO_SUBSCRIPTIONS,
        })
    }
}

impl Store {
    /// Finds a subscription and checks whether it has due jobs, scanning from the bounds `from`.
    pub(crate) async fn find_pullable(
        &self,
        name: &str,
        from: &Since,
        worker: Option<Uuid>,
    ) -> Result<Option<Pullable>, Error> {
        let query = sql::PullCheck { name: &name, scan_bounds: &from.as_slice(), worker: &worker };
        let rows = self.query(query).await?;
        let Some(row) = rows.first() else { return Ok(None) };

        let queue: &str = row.try_get("queue")?;
        let has_limit: bool = row.try_get("has_limit")?;
        let timeout_ms: Option<i64> = row.try_get("job_timeout_ms")?;
        Ok(Some(Pullable {
            id: row.try_get("id")?,
            name: row.try_get("name")?,
            sink: row.try_get("sink")?,
            job_timeout: timeout_ms.map(|ms| Duration::from_millis(ms.unsigned_abs())),
            limited_queue: has_limit.then(|| queue.into()),
            has_lanes: row.try_get("has_lanes")?,
            is_batched: row.try_get("is_batched")?,
            lanes_change_up_to: row.try_get("lanes_change_up_to")?,
            has_due: row.try_get("has_due")?,
            worker_name: row.try_get("worker_name")?,
        }))
    }

    /// Opens the session of a worker that handles these subscriptions.
    pub(crate) async fn open_worker(
        &self,
        id: Uuid,
        name: &str,
        client: &str,
        lease: Duration,
        handled: &[i32],
    ) -> Result<(), Error> {
        let query = sql::PullOpen {
            id: &id,
            name: &name,
            pull_version: &PULL_VERSION,
            lease_us: &micros(lease),
            worker: &id,
            client: &client,
            subscription_ids: &handled,
        };
        self.query(query).await.map(drop)
    }

    /// Extends a worker's sessions to `lease` from now. Returns whether its own is alive.
    pub(crate) async fn renew_worker(&self, id: Uuid, lease: Duration) -> Result<bool, Error> {
        let query = sql::WorkerRenew { worker: &id, lease_us: &micros(lease) };
        Ok(!self.for_renewals().query(query).await?.is_empty())
    }

    /// The leases of a worker. A lease counts as old once it has reached the age `old`.
    pub(crate) async fn worker_leases(
        &self,
        id: Uuid,
        old: Duration,
    ) -> Result<Vec<WorkerLease>, Error> {
        let query = sql::WorkerLeases { worker: &id, old_after_us: &micros(old) };
        let rows = self.query(query).await?;

        rows.iter()
            .map(|row| {
                Ok(WorkerLease {
                    session: row.try_get("session_id")?,
                    token: row.try_get("token")?,
                    job_ids: row.try_get("job_ids")?,
                    cancelled_ids: row.try_get("cancelled_ids")?,
                    is_old: row.try_get("is_old")?,
                })
            })
            .collect()
    }

    /// The retry state of the jobs that are still leased to a pull under the given session and
    /// token.
    pub(crate) async fn leased_to_clients(
        &self,
        named: &[(Uuid, JobLease)],
    ) -> Result<Vec<((Uuid, JobLease), RetryState)>, Error> {
        let ids: Vec<i64> = named.iter().map(|(_, lease)| lease.job_id).collect();
        let tokens: Vec<i64> = named.iter().map(|(_, lease)| lease.token).collect();
        let sessions: Vec<Uuid> = named.iter().map(|(session, _)| *session).collect();
        let query = sql::PullLeased {
            job_ids: &ids,
            tokens: &tokens,
            sessions: &sessions,
            pull_version: &PULL_VERSION,
        };
        let rows = self.query(query).await?;

        rows.iter()
            .map(|row| {
                let policy = policy(row)?;
                let budget = AttemptBudget::of(row, &policy)?;
                let lane: Option<i64> = row.try_get("lane_id")?;
                let lane = lane.map(|_| in_lane(row)).transpose()?;
                let lease = JobLease { job_id: row.try_get("id")?, token: row.try_get("token")? };
                let state = RetryState {
                    subscription_id: row.try_get("subscription_id")?,
                    leased_for: Duration::try_from_secs_f64(row.try_get("leased_s")?).ok(),
                    budget,
                    policy,
                    lane,
                    is_cancelled: row.try_get("is_cancelled")?,
                    has_timed_out: row.try_get("has_timed_out")?,
                    is_batched: row.try_get("is_batched")?,
                    takes_batches: row.try_get("takes_batches")?,
                };
                Ok(((row.try_get("session_id")?, lease), state))
            })
            .collect()
    }

    /// The tenants of those of the jobs that still exist.
    pub(crate) async fn tenants_of_pulled(&self, job_ids: &[i64]) -> Result<Vec<String>, Error> {
        let rows = self.query(sql::PullTenants { job_ids: &job_ids }).await?;
        rows.iter().map(|row| Ok(row.try_get("tenant")?)).collect()
    }

    /// The jobs that were pulled together with some of `jobs`, and come after one of them in its
    /// key.
    pub(crate) async fn pulled_behind(
        &self,
        jobs: &[JobLease],
    ) -> Result<Vec<(Uuid, JobLease)>, Error> {
        let (job_ids, tokens): (Vec<i64>, Vec<i64>) =
            jobs.iter().map(|job| (job.job_id, job.token)).unzip();
        let rows = self.query(sql::PullBehind { job_ids: &job_ids, tokens: &tokens }).await?;

        let read = |row: &tokio_postgres::Row| {
            let lease = JobLease { job_id: row.try_get("id")?, token: row.try_get("token")? };
            Ok((row.try_get("session_id")?, lease))
        };
        rows.iter().map(read).collect()
    }

    /// The ids of all jobs that were pulled under these tokens.
    pub(crate) async fn pulled_together(&self, tokens: &[i64]) -> Result<Vec<i64>, Error> {
        let mut jobs = Vec::new();
        for row in self.query(sql::PullJobsTogether { tokens: &tokens }).await? {
            jobs.append(&mut row.try_get("job_ids")?);
        }
        Ok(jobs)
    }

    /// Extends a pull's session to `lease` from now. Returns whether the session is alive.
    pub(crate) async fn renew_pull(&self, session: Uuid, lease: Duration) -> Result<bool, Error> {
        let query = sql::PullRenew {
            session: &session,
            pull_version: &PULL_VERSION,
            lease_us: &micros(lease),
            grace_us: &micros(TIMEOUT_GRACE),
        };
        Ok(!self.for_renewals().query(query).await?.is_empty())
    }

    /// Releases the leases and sessions of settled pulls.
    pub(crate) async fn end_pulls(&self, sessions: &[Uuid], tokens: &[i64]) -> Result<(), Error> {
        self.release_leases(tokens).await?;
        self.query(sql::PullEnd { sessions: &sessions }).await?;
        Ok(())
    }
}
