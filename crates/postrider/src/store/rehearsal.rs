//! What a rehearsal reads of unfinished jobs, schedules and declarations. It changes nothing.

use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::claimed_job::policy;
use super::job_step::stored_json;
use super::lease::{claimed_with, found};
use super::{ClaimedJob, EnqueuedJob, JobWithSteps, Store};
use crate::model::declarations::DeclarationName;
use crate::model::wait::{Awaited, OpenWait};
use crate::{Error, JobLease, sql};

/// A token that no lease has, so that every write under it is refused.
pub(crate) const NO_TOKEN: i64 = 0;

/// Where an unfinished job without steps is stored.
pub(crate) struct PlainJob {
    pub(crate) id: i64,
    row_id: i64,
    event_seq: Option<i64>,
    event_occurred_at: Option<OffsetDateTime>,
}

/// A declaration that a deployment would drop.
pub(crate) struct ToDrop {
    pub(crate) declaration: DeclarationName,
    pub(crate) id: i32,
    /// False if it may be another app's, because nothing tells which app the code is a version of.
    pub(crate) is_certain: bool,
}

impl Store {
    /// Reads a job as its next claim would, but without a lease. `None` if it has ended.
    pub(crate) async fn job_to_rehearse(
        &self,
        job: &JobWithSteps,
    ) -> Result<Option<ClaimedJob>, Error> {
        let rows = self.query(sql::JobRehearsed { id: &job.id }).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(ClaimedJob { versions: Some(job.versions), ..unleased(job.id, row)? }))
    }

    /// The open waits of a job, if it will not run before one of them ends.
    pub(crate) async fn waits_to_rehearse(&self, id: i64) -> Result<Vec<OpenWait>, Error> {
        let read = |row: &Row| {
            let awaited = match (row.try_get("kind")?, row.try_get("type")?) {
                (Some("children"), _) => Awaited::Children,
                (_, None) => Awaited::Time,
                (kind, Some(types)) => Awaited::Events {
                    types,
                    subject: row.try_get("subject")?,
                    selection: row.try_get("selection")?,
                    is_condition: kind.is_some(),
                },
            };
            Ok(OpenWait { name: row.try_get("name")?, awaited, is_due: row.try_get("is_due")? })
        };
        self.query(sql::RehearsalWaits { id: &id }).await?.iter().map(read).collect()
    }

    /// Makes up the event that would end an open wait, as the wait would return it.
    pub(crate) async fn made_up_event(&self, id: i64, name: &str) -> Result<Box<RawValue>, Error> {
        let rows = self.query(sql::RehearsalEvent { id: &id, name: &name }).await?;
        let Some(row) = rows.first() else { return Ok(Box::default()) };
        stored_json(row.try_get("event")?)
    }

    /// The first unfinished jobs without steps of a subscription.
    pub(crate) async fn plain_jobs(
        &self,
        subscription_id: i32,
        jobs_max: usize,
    ) -> Result<Vec<PlainJob>, Error> {
        let jobs_max = i64::try_from(jobs_max).unwrap_or(i64::MAX);
        let query =
            sql::RehearsalPlainJobs { subscription_id: &subscription_id, jobs_max: &jobs_max };

        let read = |row: &Row| {
            Ok(PlainJob {
                id: row.try_get("id")?,
                row_id: row.try_get("row_id")?,
                event_seq: row.try_get("event_seq")?,
                event_occurred_at: row.try_get("event_occurred_at")?,
            })
        };
        self.query(query).await?.iter().map(read).collect()
    }

    /// Reads those of some jobs that have not ended, with their payloads.
    pub(crate) async fn read_plain_jobs(
        &self,
        jobs: &[PlainJob],
    ) -> Result<Vec<ClaimedJob>, Error> {
        let query = sql::RehearsalPayloads {
            ids: &Vec::from_iter(jobs.iter().map(|job| job.id)),
            row_ids: &Vec::from_iter(jobs.iter().map(|job| job.row_id)),
            seqs: &Vec::from_iter(jobs.iter().map(|job| job.event_seq)),
            times: &Vec::from_iter(jobs.iter().map(|job| job.event_occurred_at)),
        };

        let read =
            |row: &Row| Ok(ClaimedJob { versions: None, ..unleased(row.try_get("own_id")?, row)? });
        self.query(query).await?.iter().map(read).collect()
    }

    /// The next schedules of the kind with these names, each as its id and a job of it.
    pub(crate) async fn schedules_to_rehearse(
        &self,
        names: &[String],
        after_id: i64,
    ) -> Result<Vec<(i64, EnqueuedJob)>, Error> {
        let now = OffsetDateTime::now_utc();
        let read = |row: &Row| {
            let job = EnqueuedJob {
                arguments: row.try_get::<_, Json<_>>("arguments")?.0,
                headers: crate::Headers::default(),
                idempotency_key: uuid::Uuid::nil(),
                tenant: row.try_get("tenant")?,
                key: row.try_get("key")?,
                tick_at: Some(now),
                enqueued_at: now,
                is_debounced: false,
            };
            Ok((row.try_get("id")?, job))
        };

        let query = sql::RehearsalSchedules { names: &names, after_id: &after_id };
        self.query(query).await?.iter().map(read).collect()
    }

    /// What earlier versions of an app declare besides these `objects`, and nobody else runs.
    pub(crate) async fn declarations_to_drop(
        &self,
        app_name: Option<&str>,
        objects: &[String],
    ) -> Result<Vec<ToDrop>, Error> {
        let read = |row: &Row| {
            let sort = row.try_get::<_, &str>("sort")?.parse()?;
            Ok(ToDrop {
                declaration: DeclarationName { sort, name: row.try_get("name")? },
                id: row.try_get("id")?,
                is_certain: row.try_get("is_certain")?,
            })
        };

        let query = sql::RehearsalDropped { name: &app_name, objects: &objects };
        self.query(query).await?.iter().map(read).collect()
    }
}

fn unleased(job_id: i64, row: &Row) -> Result<ClaimedJob, Error> {
    let mut claimed = claimed_with(row, &policy(row)?.into(), found(row, row))?;
    if row.try_get::<_, Option<i64>>("lease_token")?.is_none() {
        claimed.attempt = claimed.attempt.saturating_add(1);
        claimed.budget.left -= 1;
    }
    Ok(ClaimedJob { lease: JobLease { job_id, token: NO_TOKEN }, ..claimed })
}
