//! Tables `job` and `job_history`: bulk actions.
//!
//! Each chunk scans a bounded number of rows in its own transaction, so an error leaves earlier
//! chunks committed. Locked jobs and unique keys are skipped rather than waited for.

use tokio_postgres::Row;

use super::job_timeline::retry_risks;
use super::{Store, check_time};
use crate::Error;
use crate::model::bulk::{BulkAction, JobSelection};
use crate::model::count::COUNT_MAX;
use crate::model::retry_preview::RetryRisks;
use crate::sql::{self, Query};

/// The maximum number of rows scanned per chunk.
const CHUNK: i64 = 1_000;

/// The result of one chunk.
#[derive(Debug, Clone)]
pub(crate) struct BulkChunk {
    /// The last id scanned, if any.
    pub(crate) last_id: Option<i64>,
    /// The number of jobs that were changed, or would be in a dry run.
    pub(crate) changed: i64,
    /// Matching jobs that were skipped because they are locked.
    pub(crate) left: Vec<i64>,
    /// Whether no chunk follows.
    pub(crate) is_last: bool,
}

/// The table that a chunk scans.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Jobs {
    Unfinished,
    Finished,
}

/// The ids that a chunk may scan.
#[derive(Debug, Clone, Copy)]
pub(crate) struct IdRange {
    pub(crate) after: i64,
    pub(crate) up_to: i64,
    /// Whether the operator has named the job, instead of selecting it by filters.
    pub(crate) is_by_id: bool,
}

impl IdRange {
    /// The range that contains only `id`.
    pub(crate) fn only(id: i64) -> Self {
        Self { after: id.saturating_sub(1), up_to: id, is_by_id: false }
    }
}

impl Store {
    /// The highest job id so far, used to exclude jobs enqueued during an action.
    pub(crate) async fn last_job_id(&self) -> Result<i64, Error> {
        let rows = self.query(sql::JobLastId).await?;
        rows.first().map_or(Ok(0), |row| Ok(row.try_get("id")?))
    }

    /// Applies an action to the selected jobs of one chunk, or only counts the jobs that it would
    /// change.
    pub(crate) async fn bulk(
        &self,
        jobs: Jobs,
        action: BulkAction,
        only_counts: bool,
        selection: &JobSelection,
        states: &[&str],
        ids: IdRange,
    ) -> Result<BulkChunk, Error> {
        let run_at = match action {
            BulkAction::Move { run_at } => Some(run_at),
            _ => None,
        };
        check_time("run_at", run_at)?;
        check_time("created_before", selection.created_before)?;

        let job_selection = sql::JobSelection {
            after_id: &ids.after,
            up_to_id: &ids.up_to,
            jobs_max: &CHUNK,
            subscription: &selection.subscription,
            tenant: &selection.tenant,
            error: &selection.error,
            created_before: &selection.created_before,
            states: &states,
        };
        let rows = if only_counts {
            self.query(counting(jobs, action, job_selection, &ids.is_by_id)).await?
        } else {
            self.change_chunk(jobs, &action, job_selection, ids.is_by_id).await?
        };

        let Some(row) = rows.first() else {
            return Ok(BulkChunk { last_id: None, changed: 0, left: Vec::new(), is_last: true });
        };
        let looked_at: i64 = row.try_get("looked_at")?;
        let is_purge = matches!(action, BulkAction::Purge);
        let skips_locked = !only_counts && (jobs == Jobs::Unfinished || is_purge);

        Ok(BulkChunk {
            last_id: row.try_get("last_id")?,
            changed: row.try_get("changed")?,
            left: if skips_locked { row.try_get("locked_by_others")? } else { Vec::new() },
            is_last: looked_at < CHUNK,
        })
    }

    pub(crate) async fn retry_risks_in(
        &self,
        selection: &JobSelection,
    ) -> Result<RetryRisks, Error> {
        check_time("created_before", selection.created_before)?;
        let states = Vec::from_iter(selection.states.iter().map(|state| state.as_str()));
        let job_selection = sql::JobSelection {
            after_id: &0_i64,
            up_to_id: &i64::MAX,
            jobs_max: &COUNT_MAX,
            subscription: &selection.subscription,
            tenant: &selection.tenant,
            error: &selection.error,
            created_before: &selection.created_before,
            states: &Some(states).filter(|states| !states.is_empty()),
        };

        retry_risks(&self.only_row(sql::BulkRetryRisks { job_selection }).await?)
    }

    async fn change_chunk(
        &self,
        jobs: Jobs,
        action: &BulkAction,
        job_selection: sql::JobSelection<'_>,
        is_by_id: bool,
    ) -> Result<Vec<Row>, Error> {
        match (jobs, action) {
            // The jobs of a batch are due or completed, so a retry has nothing to change in one.
            (_, BulkAction::Retry) => {}
            (Jobs::Unfinished, _) => drop(self.query(sql::BulkSplit { job_selection }).await?),
            (Jobs::Finished, _) => {
                drop(self.query(sql::BulkSplitCompleted { job_selection }).await?);
            }
        }

        match (jobs, action) {
            (Jobs::Unfinished, BulkAction::Retry) => {
                self.query(sql::BulkRunNow { job_selection }).await
            }
            (Jobs::Unfinished, BulkAction::Move { run_at }) => {
                self.query(sql::BulkMove { job_selection, run_at }).await
            }
            (Jobs::Unfinished, BulkAction::Cancel) => {
                self.change_with_lanes(jobs, sql::BulkCancel { job_selection }.into()).await
            }
            (Jobs::Finished, BulkAction::Retry) => {
                let retry = sql::BulkRetry { job_selection, is_by_id: &is_by_id };
                self.change_with_lanes(jobs, retry.into()).await
            }
            (Jobs::Finished, BulkAction::Purge) => {
                self.query(sql::BulkPurge { job_selection }).await
            }
            _ => self.query(counting(jobs, *action, job_selection, &is_by_id)).await,
        }
    }

    /// Runs a statement that adds jobs to lanes or takes them out, and rechecks those lanes.
    async fn change_with_lanes(&self, jobs: Jobs, query: Query<'_>) -> Result<Vec<Row>, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.admit(&transaction, query.statement).await?;
        if jobs == Jobs::Finished {
            self.query_on(&transaction, sql::RoutingShare { is_durable: &true }).await?;
        }

        let rows = self.query_on(&transaction, query).await?;
        let lanes: Vec<i64> = rows.first().map_or(Ok(Vec::new()), |row| row.try_get("lanes"))?;
        self.recheck_lanes(&transaction, &lanes).await?;
        transaction.commit().await?;
        Ok(rows)
    }
}

/// Returns the statement that counts the jobs which an action would change.
fn counting<'a>(
    jobs: Jobs,
    action: BulkAction,
    job_selection: sql::JobSelection<'a>,
    is_by_id: &'a bool,
) -> Query<'a> {
    match (jobs, action) {
        (Jobs::Finished, BulkAction::Retry) => {
            sql::BulkCountRetryable { job_selection, is_by_id }.into()
        }
        (Jobs::Finished, _) => sql::BulkCountFinished { job_selection }.into(),
        (Jobs::Unfinished, _) => sql::BulkCountUnfinished { job_selection }.into(),
    }
}
