//! Table `backlog_limit`: the limits behind backpressure, and their measurements.

use tokio_postgres::Row;

use super::Store;
use crate::Error;
use crate::model::backpressure::{BacklogLimit, BacklogScope};
use crate::sql;

impl Store {
    /// All limits, by scope and name.
    pub(crate) async fn backlog_limits(&self) -> Result<Vec<BacklogLimit>, Error> {
        self.query(sql::BacklogLimitList).await?.iter().map(limit).collect()
    }

    /// Sets or removes a limit. Returns false if there was none to remove.
    pub(crate) async fn put_backlog_limit(
        &self,
        scope: BacklogScope,
        name: &str,
        backlog_max: Option<i32>,
    ) -> Result<bool, Error> {
        let query =
            sql::BacklogLimitPut { scope: &scope.as_str(), name: &name, backlog_max: &backlog_max };
        let row = self.only_row(query).await?;
        Ok(row.try_get::<_, &str>("result")? != "not_found")
    }

    /// Measures the backlogs if that is due or `always` is set. Returns whether there are limits.
    pub(crate) async fn measure_backlogs(&self, always: bool) -> Result<bool, Error> {
        let row = self.only_row(sql::BacklogMeasure { always: &always }).await?;
        Ok(row.try_get("has_limits")?)
    }

    /// Measures the backlogs if no engine runs, because writers then only add to the last count.
    /// Call it after a change that shortens a backlog or adds a type. That change has committed, so
    /// an error is only logged.
    pub(crate) async fn measure_backlogs_unattended(&self) {
        if let Err(error) = self.unaudited().query(sql::BacklogMeasureUnattended).await {
            let hint = "repeat `postrider backpressure set`";
            tracing::warn!(%error, hint, "cannot measure the backlogs");
        }
    }
}

fn limit(row: &Row) -> Result<BacklogLimit, Error> {
    Ok(BacklogLimit {
        scope: row.try_get::<_, &str>("scope")?.parse()?,
        name: row.try_get("name")?,
        backlog_max: row.try_get("backlog_max")?,
        backlog: row.try_get("backlog")?,
        state: row.try_get::<_, &str>("state")?.parse()?,
        measured_at: row.try_get("measured_at")?,
    })
}
