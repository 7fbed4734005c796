//! What pending jobs are waiting for: the one explanation behind all job, event and delivery views.

use std::collections::HashMap;

use super::Admin;
use crate::Error;
use crate::model::near_miss::NearMiss;
use crate::model::waiting::{WaitReason, Waiting};

/// The maximum number of jobs per statement.
const CHUNK_JOBS: usize = 1_000;

impl Admin {
    /// Returns what each of these jobs is waiting for and until when, by job id. Running, finished
    /// and unknown jobs are omitted. Costs a few index probes per job, whatever the backlog, and a
    /// look at the newest events if one waits for a condition without a watch.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn waiting(&self, jobs: &[i64]) -> Result<HashMap<i64, Waiting>, Error> {
        let mut waiting = HashMap::new();
        for chunk in jobs.chunks(CHUNK_JOBS) {
            waiting.extend(self.store.waiting(chunk).await?);
        }

        self.note_unwatched(&mut waiting).await?;
        Ok(waiting)
    }

    /// Adds to the sentence of each condition that nothing is known to wake.
    async fn note_unwatched(&self, waiting: &mut HashMap<i64, Waiting>) -> Result<(), Error> {
        let in_condition = waiting.iter().filter(|(_, why)| why.reason == WaitReason::Condition);
        let ids = Vec::from_iter(in_condition.map(|(id, _)| *id));
        if ids.is_empty() {
            return Ok(());
        }

        for condition in self.store.unwatched_conditions(Some(&ids)).await? {
            if let Some(why) = waiting.get_mut(&condition.job_id)
                && why.step.as_ref() == Some(&condition.step)
            {
                why.sentence += &format!("; {}", condition.problem());
            }
        }
        Ok(())
    }

    /// Returns the events that nearly ended a job's latest wait that is open or has timed out, one
    /// for each reason. Events of other tenants and types are searched among the newest 10,000.
    ///
    /// The result names other tenants and their events, so show it only to operators.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn near_misses(&self, job: i64) -> Result<Vec<NearMiss>, Error> {
        self.store.near_misses(job).await
    }
}
