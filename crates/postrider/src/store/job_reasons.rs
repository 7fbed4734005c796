//! Tables `job`, `job_history` and `job_attempt`: why jobs and attempts have ended.

use std::collections::HashMap;

use tokio_postgres::Row;

use super::Store;
use crate::model::count::COUNT_MAX;
use crate::model::job_context::AttemptTimes;
use crate::model::job_reasons::stored_reason;
use crate::model::page::PAGE_MAX;
use crate::{EndReason, Error, sql};

impl Store {
    /// The reasons of those jobs that have one, by job id.
    pub(crate) async fn job_reasons(&self, ids: &[i64]) -> Result<HashMap<i64, EndReason>, Error> {
        let mut reasons = HashMap::new();
        for row in self.query(sql::JobReasons { ids: &ids }).await? {
            let id: i64 = row.try_get("id")?;
            reasons.extend(reason(&row)?.map(|reason| (id, reason)));
        }
        Ok(reasons)
    }

    /// The reasons of a job's most recent logged attempts.
    pub(crate) async fn attempt_reasons(
        &self,
        id: i64,
    ) -> Result<HashMap<AttemptTimes, EndReason>, Error> {
        let mut reasons = HashMap::new();
        for row in self.query(sql::JobAttemptReasons { id: &id, rows_max: &PAGE_MAX }).await? {
            let times = (row.try_get("started_at")?, row.try_get("finished_at")?);
            reasons.extend(reason(&row)?.map(|reason| (times, reason)));
        }
        Ok(reasons)
    }

    /// How many of the newest discarded and cancelled jobs have each reason.
    pub(crate) async fn reason_counts(&self) -> Result<HashMap<EndReason, i64>, Error> {
        let mut counts = HashMap::new();
        for row in self.query(sql::JobReasonCounts { jobs_max: &COUNT_MAX }).await? {
            let jobs: i64 = row.try_get("jobs")?;
            counts.extend(reason(&row)?.map(|reason| (reason, jobs)));
        }
        Ok(counts)
    }

    /// Notes that a key has gone on without the discarded job for which it was parked.
    pub(crate) async fn skip_parked_job(&self, id: i64) -> Result<(), Error> {
        self.query(sql::JobSkipParked { id: &id }).await.map(drop)
    }
}

/// Reads a row's column `reason`.
pub(super) fn reason(row: &Row) -> Result<Option<EndReason>, Error> {
    Ok(stored_reason(row.try_get("reason")?))
}
