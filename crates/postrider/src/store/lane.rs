//! Tables `lane` and `lane_call`: claims in lanes, their limits, and held lanes. A row of
//! `lane_call` is a *wake-up*, which announces a job of a lane.
//!
//! Invariants: a job leaves its lane in the transaction of its settle, or the rescue finds it
//! there; lanes are locked in the order of their ids before slots are freed; a held lane starts no
//! job, lets running jobs finish, and keeps its tenant and key until it is released.
//!
//! `sql/README.md` explains the design, and how to put a job into a lane.

use time::OffsetDateTime;
use tokio_postgres::Row;

use super::{PooledTransaction, Store};
use crate::Error;
use crate::model::count::COUNT_MAX;
use crate::sql;

/// The number of jobs scanned per statement when a lane definition changes.
const CHANGE_CHUNK: i64 = 2_000;

/// The result of a claim in lanes.
#[derive(Debug, Default)]
pub(crate) struct LaneClaim {
    /// Whether another claim may find jobs at once.
    pub(crate) has_more: bool,
    /// How many of the lanes had further due jobs.
    pub(crate) more: usize,
    /// Unless more is due: the microseconds until the next turn, if known.
    pub(crate) next_turn_us: Option<i64>,
    /// The number of wake-ups left undrained because their lanes were locked.
    pub(crate) left_alone: i64,
    /// The earliest turn among the lanes that were due.
    pub(crate) turn_at: Option<OffsetDateTime>,
    /// The due time of the earliest wake-up found.
    pub(crate) first_wake_up_at: Option<OffsetDateTime>,
}

impl LaneClaim {
    /// Reads the results of `lanes_drain_wake_ups`, and of `claim_lanes` or `claim_batches`.
    pub(super) fn of(drained: &[Row], rows: &[Row]) -> Result<Self, Error> {
        let drained = drained.first();
        let left_alone = drained.map_or(Ok(0), |row| row.try_get("left_alone"))?;
        let first_wake_up_at = drained.map_or(Ok(None), |row| row.try_get("first_wake_up_at"))?;

        let claimed = rows.first();
        let has_more = claimed.map_or(Ok(false), |row| row.try_get("has_more"))?;
        let next_turn_us = claimed.map_or(Ok(None), |row| row.try_get("next_turn_us"))?;
        let turn_at = claimed.map_or(Ok(None), |row| row.try_get("turn_at"))?;
        let more = claimed.map_or(Ok(0), |row| row.try_get::<_, i64>("more"))?;
        let more = usize::try_from(more).unwrap_or(0);

        Ok(Self { has_more, more, next_turn_us, left_alone, turn_at, first_wake_up_at })
    }
}

/// The lane of a claimed job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct InLane {
    pub(crate) id: i64,
    /// For an ordered lane, the reaction to a permanent failure.
    pub(crate) on_failure: Option<postrider_core::OnFailure>,
    /// The lane of the job's key, if its lease may have several jobs of that key: a *series*.
    pub(crate) series: Option<i64>,
    /// Whether the lane lists the job as running, which the shared lane of a stream does not.
    pub(crate) is_listed: bool,
}

impl InLane {
    pub(crate) fn new(id: i64, on_failure: Option<postrider_core::OnFailure>) -> Self {
        Self { id, on_failure, series: None, is_listed: true }
    }
}

/// A subscription that has lanes.
pub(crate) struct WithLanes {
    pub(crate) id: i32,
    pub(crate) is_batched: bool,
    /// The last job that may still be in a lane of an earlier definition.
    pub(crate) change_up_to: Option<i64>,
}

/// Identifies a lane by subscription, tenant and key. Parts that the subscription's `lane_by` does
/// not use are ignored.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LaneName<'a> {
    pub(crate) subscription_id: i32,
    pub(crate) tenant: &'a str,
    pub(crate) key: &'a str,
}

/// A held lane, as shown to operators.
#[derive(Debug, Clone)]
pub(crate) struct HeldLane {
    pub(crate) id: i64,
    pub(crate) subscription: String,
    pub(crate) tenant: String,
    pub(crate) key: String,
    pub(crate) held: String,
    pub(crate) reason: Option<String>,
    pub(crate) job_id: Option<i64>,
    pub(crate) since: OffsetDateTime,
    /// `None` if the lane is held until released.
    pub(crate) until: Option<OffsetDateTime>,
    /// Pending jobs, at most one over [`COUNT_MAX`].
    pub(crate) waiting: i64,
}

/// A lane that was released.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Released {
    /// The reason for the hold: `paused`, `failing`, `blocked` or `parked`.
    pub(crate) was: String,
    /// The job whose failure caused the hold, if any.
    pub(crate) job_id: Option<i64>,
}

impl Store {
    /// The `subscriptions` that have lanes.
    pub(crate) async fn with_lanes(&self, subscriptions: &[i32]) -> Result<Vec<WithLanes>, Error> {
        let rows = self.query(sql::LanesKnown { subscriptions: &subscriptions }).await?;
        let read = |row: &Row| {
            Ok(WithLanes {
                id: row.try_get("id")?,
                is_batched: row.try_get("is_batched")?,
                change_up_to: row.try_get("lanes_change_up_to")?,
            })
        };
        rows.iter().map(read).collect()
    }

    /// Moves a subscription's jobs up to id `up_to` into their newly defined lanes. Returns whether
    /// all have moved. Running jobs must finish first; a later call scans only up to the last of
    /// them.
    pub(crate) async fn change_lanes(&self, subscription: i32, up_to: i64) -> Result<bool, Error> {
        let mut after = 0_i64;
        // The end of the last chunk in which a job stayed behind. All later jobs have moved.
        let mut left = None::<i64>;

        loop {
            let query = sql::LanesChange {
                subscription_id: &subscription,
                after_id: &after,
                jobs_max: &CHANGE_CHUNK,
            };
            let rows = self.query(query).await?;
            let Some(row) = rows.first() else { break };

            let last: Option<i64> = row.try_get("last_id")?;
            if row.try_get::<_, i64>("left_over")? > 0 {
                left = last;
            }
            match last {
                Some(last) if row.try_get::<_, i64>("looked_at")? == CHANGE_CHUNK => after = last,
                _ => break,
            }
        }

        match left {
            None => {
                let query = sql::LanesChanged { subscription_id: &subscription, up_to_id: &up_to };
                self.query(query).await?;
            }
            Some(left) if left < up_to => {
                let query = sql::SubscriptionLanesLeft {
                    subscription_id: &subscription,
                    up_to_id: &up_to,
                    last_left_id: &left,
                };
                self.query(query).await?;
            }
            Some(_) => {}
        }
        Ok(left.is_none())
    }

    /// Frees the slots of jobs that are no longer running. Idempotent.
    pub(crate) async fn free_lanes(&self, lanes: &[i64]) -> Result<(), Error> {
        if lanes.is_empty() {
            return Ok(());
        }

        let lock = sql::LanesLock { lanes: &lanes };
        let free = sql::LanesFree { lanes: &lanes };
        self.together(&[lock.into(), free.into()]).await?;
        Ok(())
    }

    /// Rechecks, in the caller's transaction, whether lanes are still held by failed jobs that have
    /// just been retried or cancelled.
    pub(super) async fn recheck_lanes(
        &self,
        transaction: &PooledTransaction<'_>,
        lanes: &[i64],
    ) -> Result<(), Error> {
        if !lanes.is_empty() {
            self.query_on(transaction, sql::LanesLock { lanes: &lanes }).await?;
            self.query_on(transaction, sql::LanesFree { lanes: &lanes }).await?;
        }
        Ok(())
    }

    /// Overrides a lane's concurrency and rate; absent values fall back to the subscription's.
    /// Returns whether the subscription has lanes.
    pub(crate) async fn put_lane(
        &self,
        lane: LaneName<'_>,
        running_max: Option<i32>,
        rate: Option<postrider_core::Rate>,
    ) -> Result<bool, Error> {
        let jobs = rate.map(|rate| rate.jobs);
        let per_ms = rate.map(|rate| rate.per_ms);

        let query = sql::LanePut {
            subscription_id: &lane.subscription_id,
            tenant: &lane.tenant,
            key: &lane.key,
            running_max: &running_max,
            rate_jobs: &jobs,
            rate_per_ms: &per_ms,
        };
        Ok(!self.query(query).await?.is_empty())
    }

    /// Holds a lane until a time, or until released. `why` is `paused` or `failing`. Returns
    /// whether the hold was applied.
    pub(crate) async fn hold_lane(
        &self,
        lane: LaneName<'_>,
        why: &str,
        reason: &str,
        until: Option<OffsetDateTime>,
    ) -> Result<bool, Error> {
        let query = sql::LaneHold {
            subscription_id: &lane.subscription_id,
            tenant: &lane.tenant,
            key: &lane.key,
            cause: &why,
            reason: &reason,
            is_requested: &false,
            until: &until,
        };
        Ok(!self.query(query).await?.is_empty())
    }

    /// The held lanes of one or all subscriptions, oldest hold first. `after` is the hold time and
    /// id of the previous page's last lane.
    pub(crate) async fn held_lanes(
        &self,
        subscription: Option<&str>,
        after: Option<(OffsetDateTime, i64)>,
        most: i64,
    ) -> Result<Vec<HeldLane>, Error> {
        let (since, id) = after.unzip();
        let query = sql::LaneList {
            subscription: &subscription,
            rows_max: &most,
            count_max: &COUNT_MAX,
            after_held_at: &since,
            after_id: &id,
        };
        let rows = self.query(query).await?;

        let held = rows.iter().map(|row| {
            Ok(HeldLane {
                id: row.try_get("id")?,
                subscription: row.try_get("subscription")?,
                tenant: row.try_get("tenant")?,
                key: row.try_get("key")?,
                held: row.try_get("held")?,
                reason: row.try_get("held_reason")?,
                job_id: row.try_get("held_job_id")?,
                since: row.try_get("held_at")?,
                until: row.try_get("held_until")?,
                waiting: row.try_get("waiting")?,
            })
        });
        held.collect()
    }

    /// The reason for a lane's hold, if any.
    pub(crate) async fn held_lane(&self, lane: LaneName<'_>) -> Result<Option<Released>, Error> {
        let query = sql::LaneHeld {
            subscription_id: &lane.subscription_id,
            tenant: &lane.tenant,
            key: &lane.key,
        };
        let rows = self.query(query).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(Released { was: row.try_get("held")?, job_id: row.try_get("held_job_id")? }))
    }

    /// Releases a held lane. If `why` is given, releases only a hold with that reason.
    pub(crate) async fn release_lane(
        &self,
        lane: LaneName<'_>,
        why: Option<&str>,
    ) -> Result<Option<Released>, Error> {
        let query = sql::LaneRelease {
            subscription_id: &lane.subscription_id,
            tenant: &lane.tenant,
            key: &lane.key,
            cause: &why,
        };
        let rows = self.query(query).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(Released { was: row.try_get("held")?, job_id: row.try_get("held_job_id")? }))
    }
}

/// Reads a job's lane and failure policy from a row.
pub(super) fn in_lane(row: &Row) -> Result<InLane, Error> {
    let on_failure: Option<&str> = row.try_get("lane_on_failure")?;
    let on_failure = on_failure.map(str::parse).transpose()?;
    Ok(InLane::new(row.try_get("lane_id")?, on_failure))
}
