//! Table `endpoint`: counting failures, and disabling endpoints.
//!
//! The statement that changes an endpoint also records the event that reports the change.

use std::time::Instant;

use time::OffsetDateTime;
use tokio_postgres::Row;

use super::Store;
use super::endpoint::one;
use crate::sql;
use crate::webhook::health::{Failing, Step};
use crate::{EndReason, Error};

/// The maximum number of failing endpoints evaluated per round of housekeeping.
const JUDGED_MAX: i64 = 1_000;
/// The maximum number of deliveries discarded per statement.
const DISCARD_CHUNK: i64 = 1_000;
/// Housekeeping skips endpoints that have been failing for less than this, in microseconds.
const JUDGED_AFTER_US: i64 = 60 * 60 * 60 * 1_000_000;

/// An endpoint that fails.
#[derive(Debug, Clone)]
pub(crate) struct EndpointFailures {
    pub(crate) id: i64,
    /// The number of consecutive failures.
    pub(crate) count: i32,
    pub(crate) failing: Failing,
    /// The database's time.
    pub(crate) now: OffsetDateTime,
}

impl Store {
    /// Notes a failed attempt; `None` when the endpoint is deleted or disabled meanwhile.
    pub(crate) async fn endpoint_failed(
        &self,
        id: i64,
        error: &str,
    ) -> Result<Option<EndpointFailures>, Error> {
        let rows = self.query(sql::EndpointFailed { id: &id, error: &error }).await?;
        rows.first().map(failures).transpose()
    }

    /// Warns about or disables an endpoint that has failed long enough. Returns whether it is
    /// disabled.
    pub(crate) async fn judge_endpoint(&self, failures: &EndpointFailures) -> Result<bool, Error> {
        let mut failing = failures.failing;
        if failing.step(failures.now) != Step::Wait {
            // Time in which no engine ran does not count, because no delivery could succeed.
            let first_at = failing.first_at;
            let downtime = self.engine_downtime(std::iter::once(first_at)).await?;
            failing.first_at += downtime.get(&first_at).copied().unwrap_or_default();
        }

        match failing.step(failures.now) {
            Step::Wait => {}
            Step::Warn(percent) => {
                let query = sql::EndpointWarn { id: &failures.id, percent: &percent };
                if !self.query(query).await?.is_empty() {
                    tracing::warn!(endpoint = failures.id, percent, "an endpoint will be disabled");
                    self.notify("owed").await?;
                }
            }
            Step::Disable => {
                let reason = "it failed for five days without a success";
                return self.give_endpoint_up(failures.id, reason).await;
            }
        }
        Ok(false)
    }

    /// Evaluates long-failing endpoints, including those that no longer get deliveries.
    pub(crate) async fn judge_endpoints(&self) -> Result<(), Error> {
        let query = sql::EndpointFailing { failing_for_us: &JUDGED_AFTER_US, limit: &JUDGED_MAX };
        for row in self.query(query).await? {
            self.judge_endpoint(&failures(&row)?).await?;
        }
        Ok(())
    }

    /// Disables an endpoint because of its failures, which raises an alert.
    pub(crate) async fn give_endpoint_up(&self, id: i64, reason: &str) -> Result<bool, Error> {
        self.end_endpoint(id, reason, None, true).await
    }

    /// Disables an endpoint on request. Returns whether it was enabled.
    pub(crate) async fn disable_endpoint(
        &self,
        id: i64,
        reason: &str,
        tenant: Option<&str>,
    ) -> Result<bool, Error> {
        self.end_endpoint(id, reason, tenant, false).await
    }

    /// Disables an endpoint and discards its pending deliveries.
    async fn end_endpoint(
        &self,
        id: i64,
        reason: &str,
        tenant: Option<&str>,
        is_given_up: bool,
    ) -> Result<bool, Error> {
        let query = sql::EndpointDisable {
            id: &id,
            reason: &reason,
            tenant: &tenant,
            is_given_up: &is_given_up,
        };
        let rows = self.query(query).await?;
        let Some(row) = rows.first() else { return Ok(false) };

        tracing::warn!(endpoint = id, reason, "an endpoint is disabled");
        self.notify("owed").await?;

        let tenant: String = row.try_get("tenant")?;
        let error = format!("the endpoint is disabled: {reason}");
        self.discard_deliveries(id, &tenant, EndReason::Disabled, &error).await?;
        Ok(true)
    }

    /// Discards an endpoint's pending deliveries.
    pub(crate) async fn discard_deliveries(
        &self,
        id: i64,
        tenant: &str,
        reason: EndReason,
        error: &str,
    ) -> Result<(), Error> {
        let started = Instant::now();
        // Any remaining delivery is discarded when its attempt finds the endpoint unavailable.
        while started.elapsed().as_secs() < 5 {
            let query = sql::EndpointJobsEnd {
                endpoint_id: &id,
                tenant: &tenant,
                reason: &reason.as_str(),
                error: &error,
                limit: &DISCARD_CHUNK,
            };
            let rows = self.query(query).await?;
            if one(&rows)?.try_get::<_, i64>("ended")? < DISCARD_CHUNK {
                break;
            }
        }
        Ok(())
    }
}

fn failures(row: &Row) -> Result<EndpointFailures, Error> {
    Ok(EndpointFailures {
        id: row.try_get("id")?,
        count: row.try_get("failures")?,
        failing: Failing {
            first_at: row.try_get("failing_since")?,
            last_at: row.try_get("last_failure_at")?,
            warned: row.try_get("warned_percent")?,
        },
        now: row.try_get("now")?,
    })
}
