//! Limits of single lanes, and lanes that are held.
//!
//! How it fails: the database's error. Invariants: a held lane starts nothing, and what runs in it
//! goes on; it is kept with the names that it was made of until it is released.

use time::OffsetDateTime;

use super::{Param, Store};
use crate::Error;
use crate::model::count::COUNT_MAX;

/// Which lane: a subscription by its id, with the tenant and the key of the jobs that are meant.
/// What the lanes of the subscription are not by is ignored.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LaneName<'a> {
    pub(crate) subscription_id: i32,
    pub(crate) tenant: &'a str,
    pub(crate) key: &'a str,
}

/// A lane that is held, for people.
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
    /// `None` until somebody releases it.
    pub(crate) until: Option<OffsetDateTime>,
    /// Pending jobs, at most one over [`COUNT_MAX`].
    pub(crate) waiting: i64,
}

/// A lane that was released.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Released {
    /// Why it was held: `paused`, `failing`, `blocked` or `parked`.
    pub(crate) was: String,
    /// The job that failed, if one did.
    pub(crate) job_id: Option<i64>,
}

impl Store {
    /// Gives a lane limits of its own: how many jobs run at once, and how many start within how
    /// many milliseconds; without them the subscription says. Returns whether there are lanes.
    pub(crate) async fn put_lane(
        &self,
        lane: LaneName<'_>,
        running_max: Option<i32>,
        rate: Option<postrider_core::Rate>,
    ) -> Result<bool, Error> {
        let (jobs, per_ms) = (rate.map(|rate| rate.jobs), rate.map(|rate| rate.per_ms));
        let params: &[Param<'_>] =
            &[&lane.subscription_id, &lane.tenant, &lane.key, &running_max, &jobs, &per_ms];
        Ok(!self.query(&self.statements.lane_put, params).await?.is_empty())
    }

    /// Holds a lane until a time, or until it is released. `why` is `paused` or `failing`. Returns
    /// whether it is held for that now.
    pub(crate) async fn hold_lane(
        &self,
        lane: LaneName<'_>,
        why: &str,
        reason: &str,
        until: Option<OffsetDateTime>,
    ) -> Result<bool, Error> {
        let params: &[Param<'_>] =
            &[&lane.subscription_id, &lane.tenant, &lane.key, &why, &reason, &until];
        Ok(!self.query(&self.statements.lane_hold, params).await?.is_empty())
    }

    /// The held lanes of a subscription, or of all, held longest first; `after` is since when the
    /// last one before them is held, and its id.
    pub(crate) async fn held_lanes(
        &self,
        subscription: Option<&str>,
        after: Option<(OffsetDateTime, i64)>,
        most: i64,
    ) -> Result<Vec<HeldLane>, Error> {
        let (since, id) = after.unzip();
        let params: &[Param<'_>] = &[&subscription, &most, &COUNT_MAX, &since, &id];
        let rows = self.query(&self.statements.lane_list, params).await?;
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

    /// Why a lane is held, if it is.
    pub(crate) async fn held_lane(&self, lane: LaneName<'_>) -> Result<Option<Released>, Error> {
        let params: &[Param<'_>] = &[&lane.subscription_id, &lane.tenant, &lane.key];
        let rows = self.query(&self.statements.lane_held, params).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(Released { was: row.try_get("held")?, job_id: row.try_get("held_job_id")? }))
    }

    /// Lets a held lane go on, only if it is held for `why` when that is given.
    pub(crate) async fn release_lane(
        &self,
        lane: LaneName<'_>,
        why: Option<&str>,
    ) -> Result<Option<Released>, Error> {
        let shift = self.clock.shift();
        let params: &[Param<'_>] = &[&lane.subscription_id, &lane.tenant, &lane.key, &why, &shift];
        let rows = self.query(&self.statements.lane_release, params).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(Released { was: row.try_get("held")?, job_id: row.try_get("held_job_id")? }))
    }
}
