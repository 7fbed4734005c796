//! Tables `job`, `job_history` and `job_attempt`: reading, retrying and cancelling jobs.
//!
//! Retrying a finished job holds the routing lock in share mode, which event retention relies on.

use std::collections::HashMap;

use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::{PooledTransaction, Store};
use crate::model::awaited::NO_JOB_HINT;
use crate::model::job::{JobAttempt, JobSummary, Retried};
use crate::model::job_context::JobContext;
use crate::model::job_documents::JobDocuments;
use crate::model::page::PAGE_MAX;
use crate::sql::{self, Named as _};
use crate::{EndReason, Error, ErrorKind, Headers, JobEnd, JobState};

/// The most neighbours that are listed for one job.
const NEIGHBOURS_MAX: i32 = 200;

/// A job with the details that lists omit.
#[derive(Debug)]
pub(crate) struct FoundJob {
    pub(crate) summary: JobSummary,
    pub(crate) output: Option<Box<RawValue>>,
    pub(crate) arguments: Option<Box<RawValue>>,
    pub(crate) key: Option<String>,
    pub(crate) tick_at: Option<OffsetDateTime>,
}

impl Store {
    /// The documents of jobs, omitting jobs with a payload larger than `bytes_max`.
    pub(crate) async fn job_documents(
        &self,
        jobs: &[i64],
        bytes_max: i32,
    ) -> Result<HashMap<i64, JobDocuments>, Error> {
        let query =
            sql::JobPayloads { ids: &jobs, bytes_max: &bytes_max, neighbours_max: &NEIGHBOURS_MAX };
        let rows = self.query(query).await?;
        rows.iter().map(|row| Ok((row.try_get("id")?, documents(row)?))).collect()
    }

    /// How long a claimed debounced job is put off for an earlier one, or `None` if it may run.
    pub(crate) async fn await_predecessors(
        &self,
        job: crate::JobLease,
    ) -> Result<Option<std::time::Duration>, Error> {
        let query = sql::JobPredecessors { job_id: &job.job_id, token: &job.token };
        let delay: Option<i64> = self.only_row(query).await?.try_get("delay_us")?;
        Ok(delay.map(|delay| std::time::Duration::from_micros(delay.unsigned_abs())))
    }

    /// Returns an unfinished job of a debounced job's key that has older arguments.
    pub(crate) async fn predecessor_of(&self, job_id: i64) -> Result<Option<i64>, Error> {
        Ok(self.only_row(sql::JobOverlap { job_id: &job_id }).await?.try_get("id")?)
    }

    /// The arguments of enqueued jobs, except larger ones.
    pub(crate) async fn job_arguments(
        &self,
        jobs: &[i64],
        bytes_max: i32,
    ) -> Result<HashMap<i64, Box<RawValue>>, Error> {
        let mut by_job = HashMap::new();
        for row in self.query(sql::JobArguments { ids: &jobs, bytes_max: &bytes_max }).await? {
            let Json(arguments): Json<Box<RawValue>> = row.try_get("arguments")?;
            by_job.insert(row.try_get("id")?, arguments);
        }
        Ok(by_job)
    }

    /// Finds a job and its result.
    pub(crate) async fn find_job(&self, id: i64) -> Result<Option<FoundJob>, Error> {
        let rows = self.query(sql::JobOne { id: &id }).await?;
        let Some(row) = rows.first() else { return Ok(None) };

        let output: Option<Json<Box<RawValue>>> = row.try_get("output")?;
        let arguments: Option<Json<Box<RawValue>>> = row.try_get("arguments")?;
        Ok(Some(FoundJob {
            summary: summary(row)?,
            output: output.map(|Json(output)| output),
            arguments: arguments.map(|Json(arguments)| arguments),
            key: row.try_get("key")?,
            tick_at: row.try_get("tick_at")?,
        }))
    }

    /// A job's headers and its own idempotency key. Both are empty if there is no such job.
    pub(crate) async fn job_context(&self, id: i64) -> Result<JobContext, Error> {
        let rows = self.query(sql::JobContext { id: &id }).await?;
        let Some(row) = rows.first() else { return Ok(JobContext::default()) };

        let headers: Option<Json<Headers>> = row.try_get("headers")?;
        Ok(JobContext {
            headers: headers.map(|Json(headers)| headers).unwrap_or_default(),
            idempotency_key: row.try_get("idempotency_key")?,
            expires_at: row.try_get("start_by")?,
            ..JobContext::default()
        })
    }

    /// Discards some jobs that have not started by their deadline. Returns whether more may be.
    pub(crate) async fn expire_jobs(&self) -> Result<bool, Error> {
        const JOBS_MAX: i32 = 1_000;
        let row = self.only_row(sql::JobsExpire { jobs_max: &JOBS_MAX }).await?;
        let looked_at: i32 = row.try_get("looked_at")?;

        if looked_at > 0 {
            // Their lanes have other jobs, and followers may be waiting for them.
            self.notify("due").await?;
            self.followers.note_news();
        }
        Ok(looked_at == JOBS_MAX)
    }

    /// A job's result, or `None` if the job is unfinished.
    pub(crate) async fn job_end(&self, id: i64) -> Result<Option<JobEnd>, Error> {
        let rows = self.query(sql::JobEnd { id: &id }).await?;
        let row = rows.first().ok_or_else(|| {
            Error::new(ErrorKind::NotFound, format!("there is no job {id}")).with_hint(NO_JOB_HINT)
        })?;

        let word: &str = row.try_get("state")?;
        let state = JobState::ALL.into_iter().find(|known| known.as_str() == word);
        let Some(state) = state.filter(|state| state.is_final()) else { return Ok(None) };

        let output: Option<Json<Box<RawValue>>> = row.try_get("output")?;
        let output = output.map(|Json(output)| output);
        Ok(Some(JobEnd { state, output, last_error: row.try_get("last_error")? }))
    }

    /// A job's most recent unsuccessful attempts, in order and limited to one page.
    pub(crate) async fn job_attempts(&self, id: i64) -> Result<Vec<JobAttempt>, Error> {
        let rows = self.query(sql::JobAttempts { id: &id, rows_max: &PAGE_MAX }).await?;
        rows.iter()
            .map(|row| {
                Ok(JobAttempt {
                    attempt: row.try_get("attempt")?,
                    started_at: row.try_get("started_at")?,
                    finished_at: row.try_get("finished_at")?,
                    worker: row.try_get("worker")?,
                    outcome: row.try_get("outcome")?,
                    error: row.try_get("error")?,
                    report: row.try_get::<_, Option<Json<_>>>("report")?.map(|Json(report)| report),
                })
            })
            .collect()
    }

    /// Makes a pending job due now, or retries a discarded or cancelled job.
    pub(crate) async fn retry_job(&self, id: i64) -> Result<Retried, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.admit(&transaction, sql::JobRetry::statement()).await?;

        let retried = self.retry_job_in(&transaction, id).await?;
        if matches!(retried, Retried::DueNow | Retried::WasDue | Retried::Revived) {
            self.query_on(&transaction, sql::Notify { payload: &"changed" }).await?;
            transaction.commit().await?;
        }
        Ok(retried)
    }

    /// Retries a job in the caller's transaction; the caller notifies and commits. Takes the
    /// routing lock in share mode unless the job was pending.
    pub(super) async fn retry_job_in(
        &self,
        transaction: &PooledTransaction<'_>,
        id: i64,
    ) -> Result<Retried, Error> {
        let made_due = self.query_on(transaction, sql::JobRunNow { id: &id }).await?;
        if let Some(row) = made_due.first() {
            let was_due: bool = row.try_get("was_due")?;
            return Ok(if was_due { Retried::WasDue } else { Retried::DueNow });
        }

        self.query_on(transaction, sql::RoutingShare { is_durable: &true }).await?;
        let retried = self.query_on(transaction, sql::JobRetry { id: &id }).await?;
        if let Some(row) = retried.first() {
            let lane: Option<i64> = row.try_get("lane_id")?;
            self.recheck_lanes(transaction, lane.as_slice()).await?;
            return Ok(Retried::Revived);
        }

        let rows = self.query_on(transaction, sql::JobOne { id: &id }).await?;
        let Some(row) = rows.first() else { return Ok(Retried::NotFound) };
        let job = summary(row)?;
        Ok(match job.state.stored() {
            JobState::Discarded | JobState::Cancelled if job.subscription_deleted => {
                Retried::SubscriptionDeleted
            }
            JobState::Cancelled if super::job_reasons::reason(row)? == Some(EndReason::Moved) => {
                let message = format!("job {id} has moved with its tenant; its error says where");
                return Err(Error::new(crate::ErrorKind::Conflict, message));
            }
            JobState::Discarded | JobState::Cancelled => Retried::EventGone,
            // The job is in a batch, or another caller retried it since the first statement.
            JobState::Pending => Retried::WasDue,
            state @ (JobState::Running | JobState::Completed) => Retried::Conflict(state),
        })
    }

    /// Cancels an unfinished job. Returns its previous state, or `None` if there is no such job.
    pub(crate) async fn cancel_job(
        &self,
        id: i64,
        reason: EndReason,
    ) -> Result<Option<JobState>, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        let split = sql::BatchSplit { ids: &vec![id], tokens: &None::<&[i64]>, together: &false };
        self.query_on(&transaction, split).await?;
        let cancel = sql::JobCancel { id: &id, reason: &reason.as_str() };
        let rows = self.query_on(&transaction, cancel).await?;

        let Some(row) = rows.first() else { return Ok(None) };
        let was: &str = row.try_get("was")?;
        let lane: Option<i64> = row.try_get("lane_id")?;
        self.recheck_lanes(&transaction, lane.as_slice()).await?;

        transaction.commit().await?;
        Ok(JobState::ALL.into_iter().find(|state| state.as_str() == was))
    }
}

pub(super) fn summary(row: &Row) -> Result<JobSummary, Error> {
    Ok(JobSummary {
        id: row.try_get("id")?,
        state: row.try_get::<_, &str>("shown")?.parse()?,
        subscription: row.try_get("subscription")?,
        subscription_deleted: row.try_get("subscription_deleted")?,
        queue: row.try_get("queue")?,
        origin: row.try_get("origin")?,
        tenant: row.try_get("tenant")?,
        priority: row.try_get("priority")?,
        attempt: row.try_get("attempt")?,
        attempts_max: row.try_get("attempts_max")?,
        created_at: row.try_get("created_at")?,
        due_at: row.try_get("due_at")?,
        started_at: row.try_get("started_at")?,
        finished_at: row.try_get("finished_at")?,
        cancel_requested_at: row.try_get("cancel_requested_at")?,
        worker: row.try_get("worker")?,
        event_seq: row.try_get("event_seq")?,
        event_id: row.try_get("event_id")?,
        event_type: row.try_get("event_type")?,
        subject: row.try_get("subject")?,
        last_error: row.try_get("last_error")?,
    })
}

fn documents(row: &Row) -> Result<JobDocuments, Error> {
    type Document = Option<Json<Box<RawValue>>>;
    let one = |column: &str| {
        row.try_get::<_, Document>(column).map(|document| document.map(|Json(json)| json))
    };
    let many = |column: &str| {
        let documents: Vec<Document> = row.try_get(column)?;
        Ok::<_, Error>(Vec::from_iter(documents.into_iter().flatten().map(|Json(json)| json)))
    };

    let own = [one("arguments")?, one("data")?];
    Ok(JobDocuments {
        payloads: own.into_iter().flatten().chain(many("data_of_waits")?).collect(),
        headers: one("headers")?.into_iter().chain(many("headers_of_waits")?).collect(),
        step_results: many("of_steps")?,
        progress: one("progress")?,
        output: one("output")?,
        neighbours: row.try_get("neighbours")?,
        descendants: row.try_get("descendants")?,
        is_complete: row.try_get("is_complete")?,
    })
}
