//! The duration of receiver outages, excluding time in which no engine ran.
//!
//! Postrider's own downtime therefore never counts towards failing a job or disabling an endpoint.

use std::collections::HashMap;
use std::time::Duration;

use time::OffsetDateTime;
use uuid::Uuid;

use super::Store;
use crate::Error;
use crate::sql;

impl Store {
    /// How long the receivers of running jobs have been unreachable. Omits jobs on their first
    /// attempt and jobs whose last attempt reached the receiver.
    pub(crate) async fn unreached_for(
        &self,
        jobs: &[i64],
    ) -> Result<HashMap<i64, Duration>, Error> {
        let rows = self.query(sql::UnreachedSince { ids: &jobs }).await?;

        let read = |row: &tokio_postgres::Row| {
            Ok((row.try_get("id")?, row.try_get("unreached_since")?, row.try_get("now")?))
        };
        let found = rows.iter().map(read).collect::<Result<Vec<_>, Error>>()?;

        let rests = self.engine_downtime(found.iter().map(|(_, since, _)| *since)).await?;
        let lasted = |(id, since, now): &(i64, OffsetDateTime, OffsetDateTime)| {
            let rest = rests.get(since).copied().unwrap_or_default();
            (*id, Duration::try_from(*now - *since).unwrap_or_default().saturating_sub(rest))
        };
        Ok(found.iter().map(lasted).collect())
    }

    /// Notes that an ended session was a single run, so that the pause after it is no downtime.
    pub(crate) async fn mark_single_run(&self, session: Uuid) -> Result<(), Error> {
        self.query(sql::SessionMarkSingleRun { session: &session }).await.map(drop)
    }

    /// The total time without a running engine since each of these moments.
    pub(crate) async fn engine_downtime(
        &self,
        since: impl Iterator<Item = OffsetDateTime>,
    ) -> Result<HashMap<OffsetDateTime, Duration>, Error> {
        let mut since: Vec<OffsetDateTime> = since.collect();
        since.sort_unstable();
        since.dedup();
        if since.is_empty() {
            return Ok(HashMap::new());
        }

        let rows = self.query(sql::EngineDowntime { moments: &since }).await?;
        rows.iter()
            .map(|row| {
                let rest_us: i64 = row.try_get("rest_us")?;
                let rest = Duration::from_micros(u64::try_from(rest_us).unwrap_or(0));
                Ok((row.try_get("since")?, rest))
            })
            .collect()
    }
}
