//! What jobs have completed without: steps that failed unseen, and values that came too late.

use serde_json::value::RawValue;

use super::Store;
use crate::{Error, JobLease, sql};

impl Store {
    pub(crate) async fn note_unseen_step(&self, job: JobLease, name: &str) -> Result<(), Error> {
        let query = sql::StepUnseen { job_id: &job.job_id, token: &job.token, name: &name };
        self.query(query).await.map(drop)
    }

    /// Returns whether a job has completed with another output than its handler has `returned`.
    pub(crate) async fn note_dropped_output(
        &self,
        job_id: i64,
        returned: &RawValue,
    ) -> Result<bool, Error> {
        let query = sql::OutputDropped { job_id: &job_id, returned: &returned.get() };
        Ok(self.only_row(query).await?.try_get("is_dropped")?)
    }

    /// The newest jobs that have completed although a step failed unseen.
    pub(crate) async fn jobs_with_unseen_steps(&self, jobs_max: i64) -> Result<Vec<i64>, Error> {
        let rows = self.query(sql::DoctorUnseenSteps { jobs_max: &jobs_max }).await?;
        rows.iter().map(|row| Ok(row.try_get("job_id")?)).collect()
    }
}
