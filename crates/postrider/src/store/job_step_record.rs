//! Table `job_step`: the record against which a job's runs are checked, and the jobs that it holds.
//! `sql/functions/steps/step_record.sql` describes both.

use std::time::Duration;

use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use crate::model::count::{COUNT_MAX, Count};
use crate::model::difference::{Difference, Outline, RecordChanges, Versions};
use crate::sql;
use crate::{Error, JobLease};

/// What has become of the steps that a handler has saved in its transactions.
pub(crate) struct Uncommitted {
    pub(crate) missing: Vec<String>,
    /// Whether a transaction of the handler may still be open.
    pub(crate) may_commit: bool,
    pub(crate) is_job_cancelled: bool,
}

/// An unfinished job with steps.
pub(crate) struct JobWithSteps {
    pub(crate) id: i64,
    pub(crate) subscription_id: i32,
    pub(crate) versions: Versions,
    pub(crate) is_held: bool,
}

/// Which held jobs to release.
#[derive(Clone, Copy)]
pub(crate) enum HeldJobs<'a> {
    Ids(&'a [i64]),
    OfSubscriptions(&'a [i32]),
}

impl Store {
    pub(crate) async fn keep_record(
        &self,
        job: JobLease,
        version: i32,
        outline: &Outline,
        changes: &RecordChanges,
    ) -> Result<(), Error> {
        let query = sql::RecordKeep {
            job_id: &job.job_id,
            token: &job.token,
            version: &version,
            outline: &Json(outline),
            renamed: &Json(&changes.renamed),
            dropped: &changes.dropped,
            warnings: &(!changes.warnings.is_empty()).then_some(Json(&changes.warnings)),
        };
        self.query(query).await.map(drop)
    }

    /// Returns whether a live process handles a running job's subscription with at least `version`.
    pub(crate) async fn is_version_served(
        &self,
        job: JobLease,
        version: i32,
    ) -> Result<bool, Error> {
        let query = sql::VersionServed { job_id: &job.job_id, version: &version };
        Ok(self.only_row(query).await?.try_get("is_served")?)
    }

    /// Notes that a running job is held, and returns the time until its next check.
    pub(crate) async fn hold_job(
        &self,
        job: JobLease,
        difference: &Difference,
    ) -> Result<Duration, Error> {
        let query = sql::HoldBegin {
            job_id: &job.job_id,
            token: &job.token,
            difference: &Json(difference),
        };
        let delay: i64 = self.only_row(query).await?.try_get("delay_us")?;
        Ok(Duration::from_micros(delay.unsigned_abs()))
    }

    /// Makes held jobs due, and with `allows` accepts their differences. Returns how many they
    /// were.
    pub(crate) async fn release_held_jobs(
        &self,
        which: HeldJobs<'_>,
        allows: bool,
    ) -> Result<i64, Error> {
        let (ids, subscriptions) = match which {
            HeldJobs::Ids(ids) => (Some(ids), None),
            HeldJobs::OfSubscriptions(ids) => (None, Some(ids)),
        };

        let mut released = 0;
        let mut position = Some(0_i64);
        while let Some(after_id) = position {
            let query = sql::HoldsRelease {
                ids: &ids,
                subscriptions: &subscriptions,
                allows: &allows,
                after_id: &after_id,
            };
            let row = self.only_row(query).await?;
            released += row.try_get::<_, i64>("jobs")?;
            position = row.try_get("last")?;
        }

        if released > 0 {
            self.unaudited().notify("changed").await?;
        }
        Ok(released)
    }

    pub(crate) async fn uncommitted_steps(
        &self,
        job: JobLease,
        saved: &[String],
    ) -> Result<Uncommitted, Error> {
        let query = sql::StepsUncommitted { job_id: &job.job_id, token: &job.token, names: &saved };
        let row = self.only_row(query).await?;

        Ok(Uncommitted {
            missing: row.try_get("missing")?,
            may_commit: row.try_get("may_commit")?,
            is_job_cancelled: row.try_get("is_cancelled")?,
        })
    }

    /// Returns the next unfinished jobs with steps, and the id after which to go on.
    pub(crate) async fn jobs_with_steps(
        &self,
        subscriptions: Option<&[i32]>,
        after_id: i64,
    ) -> Result<(Vec<JobWithSteps>, Option<i64>), Error> {
        let query = sql::RecordScan { subscriptions: &subscriptions, after_id: &after_id };
        let mut jobs = Vec::new();
        let mut last_id = None;

        for row in &self.query(query).await? {
            last_id = row.try_get("last_id")?;
            let Some(versions) = versions(row)? else { break };
            jobs.push(JobWithSteps {
                id: row.try_get("id")?,
                subscription_id: row.try_get("subscription_id")?,
                versions,
                is_held: row.try_get("is_held")?,
            });
        }
        Ok((jobs, last_id))
    }

    /// Counts a subscription's discarded jobs that this workflow version or a lower one began.
    pub(crate) async fn discarded_of_version(
        &self,
        subscription_id: i32,
        version: i32,
    ) -> Result<Count, Error> {
        let query = sql::RecordCountDiscarded {
            subscription_id: &subscription_id,
            version: &version,
            jobs_max: &COUNT_MAX,
        };
        let row = self.only_row(query).await?;
        Ok(Count::scanned(row.try_get("jobs")?, row.try_get("is_cut")?))
    }

    /// Returns the id of a subscription, a workflow version, and how many running processes have
    /// that.
    pub(crate) async fn workers_by_version(&self) -> Result<Vec<(i32, i32, i64)>, Error> {
        let read = |row: &Row| {
            Ok((row.try_get("subscription_id")?, row.try_get("version")?, row.try_get("workers")?))
        };
        self.query(sql::RegistrationVersions).await?.iter().map(read).collect()
    }
}

pub(super) fn versions(row: &Row) -> Result<Option<Versions>, Error> {
    Ok(match row.try_get::<_, Option<Vec<i32>>>("versions")?.as_deref() {
        Some(&[first, highest]) => Some(Versions { first, highest }),
        _ => None,
    })
}

/// Reads a difference, unless it is of a kind that only a later release knows.
pub(super) fn difference(row: &Row, column: &str) -> Option<Difference> {
    row.try_get(column).ok().map(|Json(difference)| difference)
}

/// Reads the differences that were warned of or allowed.
pub(super) fn differences(row: &Row) -> Vec<Difference> {
    let all = row.try_get::<_, Json<Vec<serde_json::Value>>>("differences").map(|all| all.0);
    all.into_iter().flatten().filter_map(|one| serde_json::from_value(one).ok()).collect()
}
