//! Tables `lane` and `lane_call`: claims in lanes, their limits, and holds.
//!
//! Invariants: a job leaves its lane in the transaction of its settle, or the rescue finds it
//! there; lanes are locked in the order of their ids before slots are freed; a held lane starts no
//! job, lets running jobs finish, and keeps its tenant and key until it is released.

use time::OffsetDateTime;
use tokio_postgres::Row;
use uuid::Uuid;

use super::{LinkTransaction, Param, Store, Taken};
use crate::Error;
use crate::model::count::COUNT_MAX;

/// How many jobs one statement looks at when lanes change.
const CHANGE_BATCH: i64 = 2_000;

/// What a claim in lanes brought.
#[derive(Debug, Default)]
pub(crate) struct LaneClaim {
    /// What it took, which is still to be read.
    pub(crate) taken: Option<Taken>,
    /// How many lanes had their turn.
    pub(crate) lanes: i64,
    /// How many of them had more jobs that were due than they gave.
    pub(crate) more: usize,
    /// When none had: how long until one has, in microseconds, if that is known.
    pub(crate) next_turn_us: Option<i64>,
    /// How many calls are still to be heard, because somebody else was at their lanes.
    pub(crate) left_alone: i64,
    /// Since when the first of these lanes had its turn.
    pub(crate) turn_at: Option<OffsetDateTime>,
    /// When the first call that was found is due.
    pub(crate) first_call_at: Option<OffsetDateTime>,
}

/// The lane of a claimed job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct InLane {
    pub(crate) id: i64,
    /// What becomes of the lane when the job fails for good, if it is in order.
    pub(crate) on_failure: Option<postrider_core::OnFailure>,
}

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
    /// Which of `subscriptions` have lanes, each with the last job that may still be in one of an
    /// earlier declaration.
    pub(crate) async fn with_lanes(
        &self,
        subscriptions: &[i32],
    ) -> Result<Vec<(i32, Option<i64>)>, Error> {
        let rows = self.query(&self.statements.lanes_known, &[&subscriptions]).await?;
        rows.iter()
            .map(|row| Ok((row.try_get("id")?, row.try_get("lanes_change_up_to")?)))
            .collect()
    }

    /// Puts the jobs of a subscription up to `up_to` into the lanes that it gives them now. Returns
    /// whether all are there: those that run are not, until they end. A later call need not look
    /// behind the last of these again.
    pub(crate) async fn change_lanes(&self, subscription: i32, up_to: i64) -> Result<bool, Error> {
        // Behind `left` all are in place.
        let (mut after, mut left) = (0_i64, None::<i64>);
        loop {
            let params: &[Param<'_>] = &[&subscription, &after, &CHANGE_BATCH];
            let rows = self.query(&self.statements.lanes_change, params).await?;
            let Some(row) = rows.first() else { break };
            let last: Option<i64> = row.try_get("last_id")?;
            if row.try_get::<_, i64>("left_over")? > 0 {
                left = last;
            }
            match last {
                Some(last) if row.try_get::<_, i64>("looked_at")? == CHANGE_BATCH => after = last,
                _ => break,
            }
        }
        match left {
            None => {
                self.query(&self.statements.lanes_changed, &[&subscription, &up_to]).await?;
            }
            Some(left) if left < up_to => {
                let params: &[Param<'_>] = &[&subscription, &up_to, &left];
                self.query(&self.statements.subscription_lanes_left, params).await?;
            }
            Some(_) => {}
        }
        Ok(left.is_none())
    }

    /// Claims up to `most` due jobs in the lanes of one of `subscriptions`, of those whose turn
    /// came since `turn`, and hears the calls that are due since `call`. Of lanes in order that is
    /// up to `run` jobs of each of `most` lanes.
    pub(crate) async fn claim_lanes(
        &self,
        session: Uuid,
        subscriptions: &[i32],
        (most, run): (i64, i32),
        (turn, call): (OffsetDateTime, OffsetDateTime),
    ) -> Result<LaneClaim, Error> {
        let shift = self.clock.shift();
        let hear: &[Param<'_>] = &[&subscriptions, &shift, &call, &turn];
        let claim: &[Param<'_>] = &[&session, &subscriptions, &most, &shift, &turn, &run];
        let asked = [(&self.statements.lanes_hear, hear), (&self.statements.claim_lanes, claim)];
        let answers = self.together(&asked).await?;
        let [heard, rows] = answers.as_slice() else { return Ok(LaneClaim::default()) };
        let left_alone = heard.first().map_or(Ok(0), |row| row.try_get("left_alone"))?;
        let lanes = rows.first().map_or(Ok(0), |row| row.try_get("looked_at"))?;
        let next_turn_us = rows.first().map_or(Ok(None), |row| row.try_get("next_turn_us"))?;
        let first_call_at = heard.first().map_or(Ok(None), |row| row.try_get("first_call_at"))?;
        let turn_at = rows.first().map_or(Ok(None), |row| row.try_get("turn_at"))?;
        let more = rows.first().map_or(Ok(0), |row| row.try_get::<_, i64>("more"))?;
        let more = usize::try_from(more).unwrap_or(0);
        let taken = Taken::in_lanes(rows.first())?;
        Ok(LaneClaim { taken, lanes, more, next_turn_us, left_alone, turn_at, first_call_at })
    }

    /// Frees the places of jobs that run no more. May be done twice.
    pub(crate) async fn free_lanes(&self, lanes: &[i64]) -> Result<(), Error> {
        if lanes.is_empty() {
            return Ok(());
        }
        let (lock, free) = (&self.statements.lanes_lock, &self.statements.lanes_free);
        self.together(&[(lock, &[&lanes]), (free, &[&lanes, &self.clock.shift()])]).await?;
        Ok(())
    }

    /// Looks in the caller's transaction whether lanes still have to wait for the jobs that failed
    /// in them, after these were tried again or called off.
    pub(super) async fn look_at_lanes(
        &self,
        transaction: &LinkTransaction<'_>,
        lanes: &[i64],
    ) -> Result<(), Error> {
        if !lanes.is_empty() {
            self.query_on(transaction, &self.statements.lanes_lock, &[&lanes]).await?;
            let params: &[Param<'_>] = &[&lanes, &self.clock.shift()];
            self.query_on(transaction, &self.statements.lanes_free, params).await?;
        }
        Ok(())
    }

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

/// The lane of a row that names it, and what becomes of it when its job fails for good.
pub(super) fn in_lane(row: &Row) -> Result<InLane, Error> {
    let on_failure: Option<&str> = row.try_get("lane_on_failure")?;
    let on_failure = on_failure.map(str::parse).transpose()?;
    Ok(InLane { id: row.try_get("lane_id")?, on_failure })
}
