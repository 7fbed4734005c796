//! Table `job_step`, for operators: lists a job's steps, and retries it from one of them.

use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use crate::model::job::Retried;
use crate::model::step::{JobStep, JobSteps, StepState};
use crate::model::wait::CopiedEvent;
use crate::sql::{self, Named as _};
use crate::{Error, ErrorKind, JobState};

/// The total size of the results that are loaded for one job.
const RESULT_BYTES_MAX: i64 = 1 << 20;

impl Store {
    /// A job's steps, progress and groups.
    pub(crate) async fn job_steps(&self, id: i64) -> Result<JobSteps, Error> {
        let mut found = JobSteps { groups: self.groups_of_job(id).await?, ..JobSteps::default() };
        for row in &self.query(sql::StepList { job_id: &id, bytes_max: &RESULT_BYTES_MAX }).await? {
            let step = step(row)?;
            // The row with an empty name stores the job's progress.
            if step.name.is_empty() {
                found.progress = step.result;
                found.progress_at = step.finished_at;
            } else {
                found.steps.push(step);
            }
        }
        Ok(found)
    }

    /// Retries a job, and in the same transaction deletes `step` and the later ones.
    pub(crate) async fn retry_job_from(&self, id: i64, step: &str) -> Result<Retried, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.admit(&transaction, sql::StepsReset::statement()).await?;

        let retried = self.retry_job_in(&transaction, id).await?;
        let is_locked = match retried {
            Retried::DueNow | Retried::Revived => true,
            // A job that another caller has just retried is not locked yet, and may have started.
            Retried::WasDue => {
                let query = sql::JobRunNow { id: &id };
                !self.query_on(&transaction, query).await?.is_empty()
            }
            refused => return Ok(refused),
        };

        let query = sql::StepsReset { job_id: &id, name: &step };
        let reset = self.query_on(&transaction, query).await?;
        if reset.is_empty() {
            return Err(Error::new(ErrorKind::NotFound, format!("job {id} has no step `{step}`"))
                .with_hint(
                    "name a stored step; a plain retry continues with the one that failed",
                ));
        }

        if !is_locked {
            return Ok(Retried::Conflict(JobState::Running));
        }

        self.query_on(&transaction, sql::Notify { payload: &"changed" }).await?;
        transaction.commit().await?;
        Ok(retried)
    }
}

fn step(row: &Row) -> Result<JobStep, Error> {
    let started_at: OffsetDateTime = row.try_get("started_at")?;
    let finished_at: Option<OffsetDateTime> = row.try_get("finished_at")?;
    let deadline: Option<OffsetDateTime> = row.try_get("due_at")?;
    let event_type: Option<String> = row.try_get("type")?;
    let event_seq: Option<i64> = row.try_get("event_seq")?;
    let has_job_ended: bool = row.try_get("has_job_ended")?;

    let state = match (finished_at.is_some(), event_type.is_some()) {
        _ if deadline.is_none() => StepState::Completed,
        (false, _) if has_job_ended => StepState::Interrupted,
        (false, false) => StepState::Sleeping,
        (false, true) => StepState::Waiting,
        (true, false) => StepState::Slept,
        (true, true) if event_seq.is_some() => StepState::Received,
        (true, true) => StepState::TimedOut,
    };

    let mut result = None::<Json<Box<RawValue>>>;
    let mut event = None::<Json<CopiedEvent>>;
    match state {
        StepState::Received => event = row.try_get("output")?,
        _ => result = row.try_get("output")?,
    }

    let duration = finished_at.map(|end| (end - started_at).whole_milliseconds());
    Ok(JobStep {
        name: row.try_get("name")?,
        state,
        started_at,
        finished_at,
        duration_ms: duration.and_then(|ms| i64::try_from(ms).ok()),
        deadline,
        event_type,
        subject: row.try_get("subject")?,
        since: row.try_get("since")?,
        result: result.map(|Json(result)| result),
        event: event.map(|Json(copy)| copy.into()),
        omitted_bytes: row.try_get::<_, bool>("is_omitted")?.then_some(row.try_get("bytes")?),
    })
}
