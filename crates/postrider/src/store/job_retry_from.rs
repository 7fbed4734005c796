//! Tables `job` and `job_step`: retries a job from one of its steps.

use uuid::Uuid;

use super::Store;
use crate::model::job::Retried;
use crate::sql::{self, Named as _};
use crate::{Error, ErrorKind, Event, JobState};

impl Store {
    /// Whether a later event has the tenant, type and subject of this one.
    pub(crate) async fn has_next_event(&self, event: &Event) -> Result<bool, Error> {
        let Event { seq, tenant, event_type, subject, .. } = event;
        let query = sql::StepHasNextEvent { seq, tenant, event_type, subject };
        Ok(self.only_row(query).await?.try_get("has_next")?)
    }

    /// Retries a job, and in the same transaction deletes `step` and the later ones. If that step
    /// has taken `passed_event`, the job does not get it again.
    pub(crate) async fn retry_job_from(
        &self,
        id: i64,
        step: &str,
        passed_event: Option<Uuid>,
    ) -> Result<Retried, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.admit(&transaction, sql::StepsReset::statement()).await?;

        self.query_on(&transaction, sql::StepsKeep).await?;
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

        if let Some(event_id) = &passed_event {
            let query = sql::StepPassOver { job_id: &id, name: &step, event_id };
            self.query_on(&transaction, query).await?;
        }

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
