//! Tables `job` and `job_history`: bulk actions.
//!
//! Each batch scans a bounded number of rows in its own transaction, so an error leaves earlier
//! batches committed. Locked jobs and unique keys are skipped rather than waited for.

use super::{Param, Store, check_time};
use crate::Error;
use crate::model::bulk::{BulkAction, JobSelection};
use crate::sql::Statement;

/// The maximum number of rows scanned per batch.
const BATCH: i64 = 1_000;

/// The result of one batch.
#[derive(Debug, Clone)]
pub(crate) struct Batch {
    /// The last id scanned, if any.
    pub(crate) last_id: Option<i64>,
    /// The number of jobs that were changed, or would be in a dry run.
    pub(crate) changed: i64,
    /// Matching jobs that were skipped because they are locked.
    pub(crate) left: Vec<i64>,
    /// Whether no batch follows.
    pub(crate) is_last: bool,
}

/// The table that a batch scans.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Jobs {
    Unfinished,
    Finished,
}

impl Store {
    /// The highest job id so far, used to exclude jobs enqueued during an action.
    pub(crate) async fn last_job_id(&self) -> Result<i64, Error> {
        let rows = self.query(&self.statements.job_last_id, &[]).await?;
        rows.first().map_or(Ok(0), |row| Ok(row.try_get("id")?))
    }

    /// Applies an action to the selected jobs in `states` within the batch after id `after`, or
    /// only counts the jobs that it would change.
    pub(crate) async fn bulk(
        &self,
        jobs: Jobs,
        (action, only_counts): (BulkAction, bool),
        selection: &JobSelection,
        states: &[&str],
        (after, up_to): (i64, i64),
    ) -> Result<Batch, Error> {
        let run_at = match action {
            BulkAction::Move { run_at } => Some(run_at),
            _ => None,
        };
        check_time("run_at", run_at)?;
        check_time("created_before", selection.created_before)?;
        let params: &[Param<'_>] = &[
            &after,
            &up_to,
            &BATCH,
            &self.clock.shift(),
            &selection.subscription,
            &selection.tenant,
            &selection.error,
            &selection.created_before,
            &states,
            &run_at,
        ];
        let statement = self.bulk_statement(jobs, action, only_counts);
        match (jobs, action) {
            // The jobs of a batch are due or completed, so a retry has nothing to change.
            _ if only_counts || matches!(action, BulkAction::Retry) => {}
            (Jobs::Unfinished, _) => drop(self.query(&self.statements.bulk_split, params).await?),
            (Jobs::Finished, _) => {
                self.query(&self.statements.bulk_split_completed, params).await?;
            }
        }
        let rows = match (jobs, action) {
            (Jobs::Finished, BulkAction::Retry) | (Jobs::Unfinished, BulkAction::Cancel)
                if !only_counts =>
            {
                let mut connection = self.connection().await?;
                let transaction = connection.begin().await?;
                self.admit(&transaction, statement).await?;
                if jobs == Jobs::Finished {
                    self.query_on(&transaction, &self.statements.routing_share, &[&true]).await?;
                }
                let rows = self.query_on(&transaction, statement, params).await?;
                let lanes: Vec<i64> =
                    rows.first().map_or(Ok(Vec::new()), |row| row.try_get("lanes"))?;
                self.recheck_lanes(&transaction, &lanes).await?;
                transaction.commit().await?;
                rows
            }
            _ => self.query(statement, params).await?,
        };
        let Some(row) = rows.first() else {
            return Ok(Batch { last_id: None, changed: 0, left: Vec::new(), is_last: true });
        };
        let looked_at: i64 = row.try_get("looked_at")?;
        let is_purge = matches!(action, BulkAction::Purge);
        let waits_for_nobody = !only_counts && (jobs == Jobs::Unfinished || is_purge);
        Ok(Batch {
            last_id: row.try_get("last_id")?,
            changed: row.try_get("changed")?,
            left: if waits_for_nobody { row.try_get("held_by_others")? } else { Vec::new() },
            is_last: looked_at < BATCH,
        })
    }

    fn bulk_statement(&self, jobs: Jobs, action: BulkAction, only_counts: bool) -> &Statement {
        let all = &self.statements;
        match (jobs, action, only_counts) {
            (Jobs::Unfinished, BulkAction::Retry, false) => &all.bulk_run_now,
            (Jobs::Unfinished, BulkAction::Move { .. }, false) => &all.bulk_move,
            (Jobs::Unfinished, BulkAction::Cancel, false) => &all.bulk_cancel,
            (Jobs::Finished, BulkAction::Retry, false) => &all.bulk_retry,
            (Jobs::Finished, BulkAction::Retry, true) => &all.bulk_count_retryable,
            (Jobs::Finished, BulkAction::Purge, false) => &all.bulk_purge,
            (Jobs::Unfinished, ..) => &all.bulk_count_unfinished,
            (Jobs::Finished, ..) => &all.bulk_count_finished,
        }
    }
}
