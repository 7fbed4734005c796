//! Tables `job` and `job_history`: bulk actions.
//!
//! How it fails: the database's error; the batches before it stay done. Invariants: each batch
//! looks at a bounded number of rows and is a transaction of its own; it waits for no job or unique
//! key that somebody else holds.

use super::{Param, Store};
use crate::Error;
use crate::model::bulk::{BulkAction, JobSelection};
use crate::sql::Statement;

/// Most rows that one batch looks at.
const BATCH: i64 = 1_000;

/// One batch.
#[derive(Debug, Clone)]
pub(crate) struct Batch {
    /// The last id that was looked at; `None` when there was none.
    pub(crate) last_id: Option<i64>,
    /// How many were meant and changed, or would be.
    pub(crate) changed: i64,
    /// Those that were meant and left, since others hold them.
    pub(crate) left: Vec<i64>,
    /// Whether no batch follows.
    pub(crate) is_last: bool,
}

/// Of which table a batch is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Jobs {
    Unfinished,
    Finished,
}

impl Store {
    /// The largest id of a job so far: what is enqueued during an action is not meant by it.
    pub(crate) async fn last_job_id(&self) -> Result<i64, Error> {
        let rows = self.query(&self.statements.job_last_id, &[]).await?;
        rows.first().map_or(Ok(0), |row| Ok(row.try_get("id")?))
    }

    /// Acts on the jobs of `states` that are selected in the batch after the id `after`, or only
    /// counts those that the action would change.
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
        let rows = match (jobs, action) {
            (Jobs::Finished, BulkAction::Retry) | (Jobs::Unfinished, BulkAction::Cancel)
                if !only_counts =>
            {
                let mut connection = self.connection().await?;
                let transaction = connection.begin().await?;
                if jobs == Jobs::Finished {
                    self.query_on(&transaction, &self.statements.routing_share, &[&true]).await?;
                }
                let rows = self.query_on(&transaction, statement, params).await?;
                let lanes: Vec<i64> =
                    rows.first().map_or(Ok(Vec::new()), |row| row.try_get("lanes"))?;
                self.look_at_lanes(&transaction, &lanes).await?;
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
            (Jobs::Unfinished, BulkAction::Retry, false) => &all.bulk_hurry,
            (Jobs::Unfinished, BulkAction::Move { .. }, false) => &all.bulk_move,
            (Jobs::Unfinished, BulkAction::Cancel, false) => &all.bulk_cancel,
            (Jobs::Finished, BulkAction::Retry, false) => &all.bulk_revive,
            (Jobs::Finished, BulkAction::Retry, true) => &all.bulk_count_able,
            (Jobs::Finished, BulkAction::Purge, false) => &all.bulk_purge,
            (Jobs::Unfinished, ..) => &all.bulk_count_unfinished,
            (Jobs::Finished, ..) => &all.bulk_count_finished,
        }
    }
}
