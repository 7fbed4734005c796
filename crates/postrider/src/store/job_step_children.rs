//! The children of a step; `sql/functions/steps/children.sql` explains how they are stored.

use std::time::Duration;

use serde_json::value::RawValue;
use tokio_postgres::types::Json;

use super::Store;
use super::job_step::{Waited, stored_json};
use crate::model::children::NewChildren;
use crate::sql::{self, Named as _};
use crate::{Error, JobLease};

/// The deadline that `start_children` gives a step. The parent then only waits again.
const WAIT_FOR: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// The most results that `children_results` returns.
const PAGE: usize = 1_000;

impl Store {
    /// Starts the children of a step, or goes on waiting for those that an earlier run started.
    pub(crate) async fn await_children(
        &self,
        job: JobLease,
        name: &str,
        children: &NewChildren,
    ) -> Result<Waited, Error> {
        if self.start_children(job, name, children).await? {
            return Ok(Waited::Lasts(WAIT_FOR));
        }

        let go_on = |has_retried: &'static bool| sql::ChildrenContinue {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            has_retried,
        };
        let mut row = self.only_row(go_on(&false)).await?;
        if let Some(group) = row.try_get("group_to_retry")? {
            self.retry_children(group).await?;
            row = self.only_row(go_on(&true)).await?;
        }
        Waited::of(&row)
    }

    /// Stores a step and all its children in one transaction. Returns false if they exist.
    async fn start_children(
        &self,
        job: JobLease,
        name: &str,
        children: &NewChildren,
    ) -> Result<bool, Error> {
        let parts = children.parts();
        let first = sql::ChildrenStart {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            jobs: &Json(parts[0]),
            first_place: &0_i32,
            is_detached: &children.is_detached,
            digests: &children.digests,
        };
        if children.has_one_part() {
            return Ok(self.only_row(first).await?.try_get("are_new")?);
        }

        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        let mut started = 0;
        for part in &parts {
            let query =
                sql::ChildrenStart { jobs: &Json(part), first_place: &place(started), ..first };
            for row in self.query_on(&transaction, query).await? {
                if !row.try_get("are_new")? {
                    return Ok(false);
                }
            }
            started += part.len();
        }

        transaction.commit().await?;
        Ok(true)
    }

    /// Retries the discarded and cancelled members of a group, a chunk at a time.
    async fn retry_children(&self, group_id: i64) -> Result<(), Error> {
        let mut position = Some(0_i64);
        while let Some(after_id) = position.take() {
            let mut connection = self.connection().await?;
            let transaction = connection.begin().await?;
            self.admit(&transaction, sql::ChildrenRetry::statement()).await?;

            let query = sql::ChildrenRetry { group_id: &group_id, after_id: &after_id };
            for row in self.query_on(&transaction, query).await? {
                let lanes: Vec<i64> = row.try_get("lanes")?;
                self.recheck_lanes(&transaction, &lanes).await?;
                position = row.try_get("last_id")?;
            }
            transaction.commit().await?;
        }
        self.notify("due").await
    }

    /// Returns a JSON array with the results of some children, from an index on. `places` has
    /// the index under which each child was started, if that is another.
    pub(crate) async fn children_results(
        &self,
        job: JobLease,
        name: &str,
        from: usize,
        places: Option<&[i32]>,
    ) -> Result<Box<RawValue>, Error> {
        let page = places.and_then(|all| all.get(from..)?.chunks(PAGE).next());
        let query = sql::ChildrenResults {
            job_id: &job.job_id,
            name: &name,
            first_place: &place(from),
            places: &page,
        };
        stored_json(self.only_row(query).await?.try_get("results")?)
    }
}

/// Converts an index, so that the end of its page does not overflow.
fn place(index: usize) -> i32 {
    i32::try_from(index).unwrap_or(i32::MAX).min(i32::MAX / 2)
}
