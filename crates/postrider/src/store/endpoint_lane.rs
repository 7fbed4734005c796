//! The lanes of endpoints: their limits, and the time until which a failing endpoint is left alone.
//!
//! How it fails: the database's error; a change that failed has changed nothing. Invariants: the
//! lane is changed while the row of its endpoint is locked, so it says what the row says; after a
//! hold one request at a time finds out whether the endpoint is back.

use postrider_core::Rate;
use time::OffsetDateTime;
use tokio_postgres::Row;

use super::{LinkTransaction, Param, Store};
use crate::Error;
use crate::sql::Statement;
use crate::webhook::{EndpointSettings, allowed_rate};

/// Why a lane is held here. A person holds it for other reasons, which go before this one.
const FAILING: &str = "failing";

/// What the lane of an endpoint depends on.
#[derive(Debug, Clone)]
pub(super) struct EndpointLane {
    tenant: String,
    key: String,
    is_failing: bool,
    running_max: i32,
    /// What the endpoint asks for, as far as its receiver allows it.
    rate: Option<Rate>,
}

impl EndpointLane {
    /// That of a new endpoint, whose receiver allows `per_minute` requests a minute, or any number.
    pub(super) fn new(
        id: i64,
        tenant: &str,
        settings: &EndpointSettings,
        per_minute: Option<i32>,
    ) -> Self {
        let (tenant, key, is_failing) = (tenant.to_owned(), id.to_string(), false);
        let rate = allowed_rate(settings.rate, per_minute);
        Self { tenant, key, is_failing, running_max: settings.running_max, rate }
    }

    /// Reads it from a row of `endpoint_lock`, `endpoint_well` or `endpoint_enable`.
    pub(super) fn of(row: &Row) -> Result<Self, Error> {
        let own = row.try_get::<_, Option<i32>>("rate_jobs")?.zip(row.try_get("rate_per_ms")?);
        let own = own.map(|(jobs, per_ms)| Rate { jobs, per_ms });
        Ok(Self {
            tenant: row.try_get("tenant")?,
            key: row.try_get::<_, i64>("id")?.to_string(),
            is_failing: row.try_get("is_failing")?,
            running_max: row.try_get("running_max")?,
            rate: allowed_rate(own, row.try_get("allowed_per_minute")?),
        })
    }

    /// The same with other limits.
    pub(super) fn with(&self, settings: &EndpointSettings, per_minute: Option<i32>) -> Self {
        let rate = allowed_rate(settings.rate, per_minute);
        Self { running_max: settings.running_max, rate, ..self.clone() }
    }

    /// Whether the limits are those that every endpoint has: then its lane need not say so.
    pub(super) fn is_plain(&self) -> bool {
        self.running_max == 1 && self.rate.is_none()
    }
}

impl Store {
    /// Puts the limits of a locked endpoint into its lane. `kind` is the id of the kind of jobs
    /// that deliveries are. While the endpoint fails, the kind's own limit holds: one at a time.
    pub(super) async fn put_endpoint_lane(
        &self,
        transaction: &LinkTransaction<'_>,
        kind: i32,
        lane: &EndpointLane,
    ) -> Result<(), Error> {
        let running = (lane.running_max != 1 && !lane.is_failing).then_some(lane.running_max);
        let (jobs, per_ms) = (lane.rate.map(|rate| rate.jobs), lane.rate.map(|rate| rate.per_ms));
        let params: &[Param<'_>] = &[&kind, &lane.tenant, &lane.key, &running, &jobs, &per_ms];
        self.query_on(transaction, &self.statements.lane_put, params).await?;
        Ok(())
    }

    /// Leaves a failing endpoint alone until a time; `reason` is for people. Changes nothing when
    /// it works again by now.
    pub(crate) async fn hold_endpoint(
        &self,
        kind: i32,
        id: i64,
        reason: &str,
        until: OffsetDateTime,
    ) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        let rows = self.query_on(&transaction, &self.statements.endpoint_lock, &[&id]).await?;
        let lane = rows.first().map(EndpointLane::of).transpose()?;
        let Some(lane) = lane.filter(|lane| lane.is_failing) else { return Ok(()) };
        if lane.running_max != 1 {
            self.put_endpoint_lane(&transaction, kind, &lane).await?;
        }
        let until = Some(until);
        let params: &[Param<'_>] = &[&kind, &lane.tenant, &lane.key, &FAILING, &reason, &until];
        self.query_on(&transaction, &self.statements.lane_hold, params).await?;
        transaction.commit().await
    }

    /// Notes that an endpoint works again: what waits for it goes on at once.
    pub(crate) async fn endpoint_is_well(&self, kind: i32, id: i64) -> Result<(), Error> {
        let params: &[Param<'_>] = &[&id, &kind, &self.clock.shift()];
        self.free_endpoint(kind, &self.statements.endpoint_well, params).await
    }

    /// Enables an endpoint, if there is one.
    pub(crate) async fn enable_endpoint(
        &self,
        kind: i32,
        id: i64,
        tenant: Option<&str>,
    ) -> Result<(), Error> {
        self.free_endpoint(kind, &self.statements.endpoint_enable, &[&id, &tenant]).await
    }

    /// Deletes an endpoint, and takes the limits and the hold of its lane back. Returns whether
    /// there was one.
    pub(crate) async fn delete_endpoint(
        &self,
        id: i64,
        tenant: Option<&str>,
    ) -> Result<bool, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        // The statement after that of the lock sees what the lock waited for.
        self.query_on(&transaction, &self.statements.endpoint_lock, &[&id]).await?;
        let params: &[Param<'_>] = &[&id, &tenant, &self.clock.shift()];
        let gone = self.query_on(&transaction, &self.statements.endpoint_delete, params).await?;
        transaction.commit().await?;
        Ok(!gone.is_empty())
    }

    /// Runs a statement after which an endpoint fails no more, and gives its lane back what it had.
    async fn free_endpoint(
        &self,
        kind: i32,
        statement: &Statement,
        params: &[Param<'_>],
    ) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        let rows = self.query_on(&transaction, statement, params).await?;
        let Some(lane) = rows.first().map(EndpointLane::of).transpose()? else { return Ok(()) };
        if lane.running_max != 1 {
            self.put_endpoint_lane(&transaction, kind, &lane).await?;
        }
        let (why, shift) = (Some(FAILING), self.clock.shift());
        let params: &[Param<'_>] = &[&kind, &lane.tenant, &lane.key, &why, &shift];
        self.query_on(&transaction, &self.statements.lane_release, params).await?;
        transaction.commit().await
    }
}
