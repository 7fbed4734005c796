//! Table `endpoint`: when a failing endpoint is tried next, and trying it sooner.

use std::collections::HashMap;

use super::Store;
use super::endpoint_lane::FAILING;
use crate::Error;
use crate::model::count::{COUNT_MAX, Count};
use crate::sql;
use crate::webhook::{Endpoint, EndpointHealth};

/// The maximum number of deliveries whose backoff is ended; the rest keep their schedule.
const RUN_NOW_MAX: i64 = 10_000;

impl Store {
    /// The failures and the backlog of an endpoint, if it exists.
    pub(crate) async fn endpoint_health(&self, id: i64) -> Result<Option<EndpointHealth>, Error> {
        let rows = self.query(sql::EndpointHealth { id: &id, count_max: &COUNT_MAX }).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(EndpointHealth {
            failures: row.try_get("failures")?,
            waiting: Count::of(row.try_get("waiting")?),
            next_attempt_at: row.try_get("next_attempt_at")?,
        }))
    }

    /// Ends the backoff of an endpoint's deliveries and lifts its hold. The failures still count,
    /// so one more failure restores the hold.
    pub(crate) async fn retry_endpoint(&self, kind: i32, endpoint: &Endpoint) -> Result<(), Error> {
        let tenant = &endpoint.tenant;
        let key = endpoint.id.to_string();

        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.query_on(&transaction, sql::EndpointLock { id: &endpoint.id }).await?;

        let query = sql::LaneRelease { subscription_id: &kind, tenant, key: &key, cause: &FAILING };
        self.query_on(&transaction, query).await?;
        let query = sql::EndpointRunNow { kind_id: &kind, tenant, key: &key, limit: &RUN_NOW_MAX };
        self.query_on(&transaction, query).await?;

        self.query_on(&transaction, sql::Notify { payload: &"changed" }).await?;
        transaction.commit().await
    }

    /// The URLs of endpoints, by id.
    pub(crate) async fn endpoint_urls(&self, ids: &[i64]) -> Result<HashMap<i64, String>, Error> {
        let rows = self.query(sql::EndpointUrls { ids: &ids }).await?;
        rows.iter().map(|row| Ok((row.try_get("id")?, row.try_get("url")?))).collect()
    }
}
