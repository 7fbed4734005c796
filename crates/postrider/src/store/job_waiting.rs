//! Table `job`: what keeps pending jobs from starting.

use std::collections::HashMap;

use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use super::job_step_record::difference;
use crate::Error;
use crate::model::unwatched::UnwatchedCondition;
use crate::model::waiting::{OtherStep, PendingJob, Waiting};
use crate::sql;

impl Store {
    /// The conditions of some jobs, or of a sample of all, that no known source of events will
    /// wake.
    pub(crate) async fn unwatched_conditions(
        &self,
        job_ids: Option<&[i64]>,
    ) -> Result<Vec<UnwatchedCondition>, Error> {
        let read = |row: &tokio_postgres::Row| {
            Ok(UnwatchedCondition {
                job_id: row.try_get("job_id")?,
                step: row.try_get("step")?,
                types: row.try_get("types")?,
                template: row.try_get("template")?,
            })
        };
        self.query(sql::ConditionsUnwatched { job_ids: &job_ids }).await?.iter().map(read).collect()
    }

    /// The jobs, among a sample of the waiting ones, whose awaited event has no tenant.
    pub(crate) async fn jobs_missing_tenant(&self) -> Result<Vec<i64>, Error> {
        let rows = self.query(sql::WaitsMissingTenant).await?;
        rows.iter().map(|row| Ok(row.try_get("id")?)).collect()
    }

    /// What each of these jobs is waiting for. Omits jobs that are not pending.
    pub(crate) async fn waiting(&self, jobs: &[i64]) -> Result<HashMap<i64, Waiting>, Error> {
        let rows = self.query(sql::JobWaiting { ids: &jobs }).await?;
        let read = |row: &Row| {
            let difference = difference(row, "difference");
            let others: Option<Json<Vec<OtherStep>>> = row.try_get("other_steps")?;
            let other_steps = &others.map(|Json(others)| others).unwrap_or_default();

            let job = PendingJob { difference: difference.as_ref(), other_steps, ..pending(row)? };
            Ok((row.try_get("id")?, job.waiting()))
        };
        rows.iter().map(read).collect()
    }
}

fn pending(row: &Row) -> Result<PendingJob<'_>, Error> {
    Ok(PendingJob {
        now: row.try_get("now")?,
        due_at: row.try_get("due_at")?,
        was_tried: row.try_get("was_tried")?,
        is_unreached: row.try_get("is_unreached")?,
        subscription: row.try_get("subscription")?,
        sink: row.try_get("sink")?,
        queue: row.try_get("queue")?,
        lane_by: row.try_get("lane_by")?,
        is_deleted: row.try_get("is_deleted")?,
        is_paused: row.try_get("is_paused")?,
        backfill: row.try_get("backfill")?,
        moves_to: row.try_get("moves_to")?,
        is_queue_paused: row.try_get("is_queue_paused")?,
        is_handled: row.try_get("is_handled")?,
        full_queue: row.try_get("full_queue")?,
        full_lane: row.try_get("full_lane")?,
        held: row.try_get("held")?,
        held_until: row.try_get("held_until")?,
        held_by: row.try_get("held_by")?,
        token_at: row.try_get("token_at")?,
        predecessor: row.try_get("predecessor")?,
        is_unjudged: row.try_get("is_unjudged")?,
        is_in_shared_lane: row.try_get("is_in_shared_lane")?,
        head: row.try_get("head")?,
        step: row.try_get("step")?,
        step_kind: row.try_get("step_kind")?,
        awaited_type: row.try_get("awaited_type")?,
        deadline: row.try_get("deadline")?,
        other_steps: &[],
        difference: None,
    })
}
