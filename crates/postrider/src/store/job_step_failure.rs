//! The failures of steps, and the attempts that progress gives back to their job.

use std::time::Duration;

use super::{Store, micros};
use crate::{Error, JobLease, sql};

/// The attempts that a step has used.
pub(crate) struct StepAttempts {
    pub(crate) used: i32,
    /// Whether none is left, so that its failure is stored.
    pub(crate) is_final: bool,
}

/// Which of a job's attempts no longer count after a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Forgives {
    None,
    /// The earlier attempts, if the run has stored a step.
    IfProgress,
    Earlier,
    /// The earlier attempts, and that of this run.
    All,
}

/// What the database knows about a run that did not complete its job.
pub(crate) struct EndedRun {
    /// Some of the steps that began and have no result.
    pub(crate) unfinished: Vec<String>,
    /// How many attempts no longer count.
    pub(crate) forgiven: i32,
}

impl Store {
    /// Counts a failure of a step. Returns `None` if the step has finished.
    pub(crate) async fn fail_step(
        &self,
        job: JobLease,
        name: &str,
        error: &str,
        max_attempts: i32,
        took: Duration,
    ) -> Result<Option<StepAttempts>, Error> {
        let query = sql::StepFail {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            error: &error,
            max_attempts: &max_attempts,
            duration_us: &micros(took),
        };
        let row = self.only_row(query).await?;

        let Some(used) = row.try_get("attempts")? else { return Ok(None) };
        Ok(Some(StepAttempts { used, is_final: row.try_get("is_final")? }))
    }

    /// Notes when a step that has just failed is due for its next attempt.
    pub(crate) async fn delay_step(
        &self,
        job: JobLease,
        name: &str,
        delay: Duration,
    ) -> Result<(), Error> {
        let query = sql::StepDelay {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            delay_us: &micros(delay),
        };
        self.query(query).await.map(drop)
    }

    /// Notes that the handler has gone on after these steps failed, so a retry keeps the failures.
    pub(crate) async fn handle_failures(
        &self,
        job: JobLease,
        names: &[String],
    ) -> Result<(), Error> {
        let query = sql::StepsHandled { job_id: &job.job_id, token: &job.token, names: &names };
        self.query(query).await.map(drop)
    }

    pub(crate) async fn end_run(
        &self,
        job: JobLease,
        begun: &[String],
        forgives: Forgives,
        starts_over: bool,
    ) -> Result<EndedRun, Error> {
        let query = sql::RunEnd {
            job_id: &job.job_id,
            token: &job.token,
            begun: &begun,
            starts_over: &starts_over,
            forgives: &match forgives {
                Forgives::None => "none",
                Forgives::IfProgress => "if_progress",
                Forgives::Earlier => "earlier",
                Forgives::All => "all",
            },
        };
        let row = self.only_row(query).await?;

        let forgiven: i32 = row.try_get("forgiven")?;
        Ok(EndedRun { unfinished: row.try_get("unfinished")?, forgiven: forgiven.max(0) })
    }
}
