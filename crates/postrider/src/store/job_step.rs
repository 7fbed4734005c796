//! Table `job_step`: the steps, waits and progress of running jobs.
//!
//! A call with a lease fails with [`ErrorKind::Stale`] once that lease is lost.

use std::time::Duration;

use serde_json::value::RawValue;
use tokio_postgres::types::Json;

use super::{Store, check_time, micros};
use crate::model::duration::bounded;
use crate::model::wait::Wait;
use crate::sql;
use crate::{Error, ErrorKind, JobLease};

/// The state of a sleep or wait.
pub(crate) enum Waited {
    /// The wait has ended. The value is its event, or null.
    Over(Box<RawValue>),
    /// The job should be snoozed for this long.
    Lasts(Duration),
}

/// When waits and groups need their next round, from the least to the most urgent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NextRound {
    Unused,
    /// After a fan-out or a settle.
    AfterActivity,
    Soon,
    Now,
}

/// The result of a round of waits.
pub(crate) struct Woken {
    pub(crate) jobs: i32,
    pub(crate) next: NextRound,
    /// Whether a group needs a check, which spares an idle engine a second statement.
    pub(crate) has_groups: bool,
}

impl Store {
    /// The results of a job's finished steps with their names, in the order of their ends.
    pub(crate) async fn load_steps(
        &self,
        job: JobLease,
    ) -> Result<Vec<(String, Box<RawValue>)>, Error> {
        let rows = self.query(sql::StepLoad { job_id: &job.job_id, token: &job.token }).await?;

        let mut steps = Vec::new();
        for row in rows {
            let output = RawValue::from_string(row.try_get("output")?).map_err(|error| {
                Error::new(ErrorKind::Database, "a stored result is not JSON").with_source(error)
            })?;
            steps.push((row.try_get("name")?, output));
        }
        Ok(steps)
    }

    pub(crate) async fn save_step(
        &self,
        job: JobLease,
        name: &str,
        output: &RawValue,
        took: Duration,
    ) -> Result<(), Error> {
        let query = sql::StepSave {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            output: &output.get(),
            duration_us: &micros(took),
        };
        self.query(query).await.map(drop)
    }

    pub(crate) async fn report_progress(
        &self,
        job: JobLease,
        progress: &RawValue,
    ) -> Result<(), Error> {
        let query =
            sql::StepProgress { job_id: &job.job_id, token: &job.token, progress: &Json(progress) };
        self.query(query).await.map(drop)
    }

    /// Begins a sleep or wait, or continues the one with this name.
    pub(crate) async fn begin_wait(
        &self,
        job: JobLease,
        name: &str,
        wait: Wait,
    ) -> Result<Waited, Error> {
        check_time("since", wait.since)?;
        let (event_type, subject) = wait.event.unzip();
        let timeout = micros(bounded(wait.timeout));

        let query = sql::WaitBegin {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            duration_us: &timeout,
            event_type: &event_type,
            subject: &subject,
            since: &wait.since,
        };
        let row = self.only_row(query).await?;

        if let Some(Json(result)) = row.try_get("result")? {
            return Ok(Waited::Over(result));
        }
        let delay: i64 = row.try_get("delay_us")?;
        Ok(Waited::Lasts(Duration::from_micros(delay.unsigned_abs())))
    }

    /// Makes some jobs due whose event has come.
    pub(crate) async fn wake_waits(&self) -> Result<Woken, Error> {
        let row = self.only_row(sql::WaitsWake).await?;
        let next = match row.try_get("next")? {
            Some("now") => NextRound::Now,
            Some("soon") => NextRound::Soon,
            Some(_) => NextRound::AfterActivity,
            None => NextRound::Unused,
        };
        Ok(Woken { jobs: row.try_get("woken")?, next, has_groups: row.try_get("has_groups")? })
    }
}
