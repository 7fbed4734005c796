//! The lanes of endpoints: their limits, and the hold on a failing endpoint.
//!
//! A lane changes only while its endpoint's row is locked, so the two always agree. A failing
//! endpoint's lane has one slot, so after a hold a single request probes whether it has recovered.

use postrider_core::Rate;
use time::OffsetDateTime;
use tokio_postgres::Row;

use super::{PooledTransaction, Store};
use crate::Error;
use crate::sql::{self, Query};
use crate::webhook::{EndpointSettings, allowed_rate};

/// The hold reason used here. An operator's hold takes precedence.
pub(super) const FAILING: &str = "failing";

/// The endpoint settings that determine its lane.
#[derive(Debug, Clone)]
pub(super) struct EndpointLane {
    tenant: String,
    key: String,
    is_failing: bool,
    running_max: i32,
    /// The endpoint's rate, capped by the rate that its receiver allows.
    rate: Option<Rate>,
}

impl EndpointLane {
    /// The lane of a new endpoint whose receiver allows `per_minute` requests, or any number.
    pub(super) fn new(
        id: i64,
        tenant: &str,
        settings: &EndpointSettings,
        per_minute: Option<i32>,
    ) -> Self {
        Self {
            tenant: tenant.to_owned(),
            key: id.to_string(),
            is_failing: false,
            running_max: settings.running_max,
            rate: allowed_rate(settings.rate, per_minute),
        }
    }

    /// Reads a row of `endpoint_lock`, `endpoint_recovered` or `endpoint_enable`.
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

    /// Replaces the limits.
    pub(super) fn with(&self, settings: &EndpointSettings, per_minute: Option<i32>) -> Self {
        let rate = allowed_rate(settings.rate, per_minute);
        Self { running_max: settings.running_max, rate, ..self.clone() }
    }

    /// Whether the limits are the defaults, which the lane need not store.
    pub(super) fn is_plain(&self) -> bool {
        self.running_max == 1 && self.rate.is_none()
    }
}

impl Store {
    /// Copies a locked endpoint's limits to its lane. `kind` is the id of the delivery job kind,
    /// whose limit of one request applies while the endpoint is failing.
    pub(super) async fn put_endpoint_lane(
        &self,
        transaction: &PooledTransaction<'_>,
        kind: i32,
        lane: &EndpointLane,
    ) -> Result<(), Error> {
        let running = (lane.running_max != 1 && !lane.is_failing).then_some(lane.running_max);
        let jobs = lane.rate.map(|rate| rate.jobs);
        let per_ms = lane.rate.map(|rate| rate.per_ms);
        let query = sql::LanePut {
            subscription_id: &kind,
            tenant: &lane.tenant,
            key: &lane.key,
            running_max: &running,
            rate_jobs: &jobs,
            rate_per_ms: &per_ms,
        };
        self.query_on(transaction, query).await?;
        Ok(())
    }

    /// Holds a failing endpoint until the given time, with a readable `reason`. Does nothing if the
    /// endpoint has recovered meanwhile.
    pub(crate) async fn hold_endpoint(
        &self,
        kind: i32,
        id: i64,
        reason: &str,
        is_requested: bool,
        until: OffsetDateTime,
    ) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        let rows = self.query_on(&transaction, sql::EndpointLock { id: &id }).await?;
        let lane = rows.first().map(EndpointLane::of).transpose()?;
        let Some(lane) = lane.filter(|lane| lane.is_failing) else { return Ok(()) };

        if lane.running_max != 1 {
            self.put_endpoint_lane(&transaction, kind, &lane).await?;
        }

        let until = Some(until);
        let query = sql::LaneHold {
            subscription_id: &kind,
            tenant: &lane.tenant,
            key: &lane.key,
            cause: &FAILING,
            reason: &reason,
            is_requested: &is_requested,
            until: &until,
        };
        self.query_on(&transaction, query).await?;
        transaction.commit().await
    }

    /// Records that an endpoint has recovered, and resumes its deliveries immediately.
    pub(crate) async fn endpoint_recovered(&self, kind: i32, id: i64) -> Result<(), Error> {
        let query = sql::EndpointRecovered { id: &id, kind_id: &kind };
        self.free_endpoint(kind, query.into()).await
    }

    /// Enables an endpoint, if it exists.
    pub(crate) async fn enable_endpoint(
        &self,
        kind: i32,
        id: i64,
        tenant: Option<&str>,
    ) -> Result<(), Error> {
        self.free_endpoint(kind, sql::EndpointEnable { id: &id, tenant: &tenant }.into()).await
    }

    /// Deletes an endpoint and clears its lane's limits and hold. Returns whether it existed.
    pub(crate) async fn delete_endpoint(
        &self,
        id: i64,
        tenant: Option<&str>,
    ) -> Result<bool, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        // Lock in a separate statement, so that the next sees the previous holder's changes.
        self.query_on(&transaction, sql::EndpointLock { id: &id }).await?;
        let query = sql::EndpointDelete { id: &id, tenant: &tenant };
        let gone = self.query_on(&transaction, query).await?;
        transaction.commit().await?;
        Ok(!gone.is_empty())
    }

    /// Runs a statement that clears an endpoint's failures, then restores its lane.
    async fn free_endpoint(&self, kind: i32, query: Query<'_>) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        let rows = self.query_on(&transaction, query).await?;
        let Some(lane) = rows.first().map(EndpointLane::of).transpose()? else { return Ok(()) };
        if lane.running_max != 1 {
            self.put_endpoint_lane(&transaction, kind, &lane).await?;
        }

        let why = Some(FAILING);
        let query = sql::LaneRelease {
            subscription_id: &kind,
            tenant: &lane.tenant,
            key: &lane.key,
            cause: &why,
        };
        self.query_on(&transaction, query).await?;
        transaction.commit().await
    }
}
