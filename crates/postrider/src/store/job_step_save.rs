//! Table `job_step`: storing the results of steps.
//!
//! When many jobs save at once, their steps gather and share a statement and its commit. Nothing
//! waits for a fuller chunk. If the database refuses a chunk, each step is saved alone, so that a
//! lost lease or a locked job affects no other.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde_json::value::RawValue;
use tokio::sync::{Semaphore, oneshot};

use super::{Store, micros};
use crate::{Error, JobLease, sql};

/// Steps gather once this many are being saved alone.
const ALONE_MAX: usize = 3;
/// The most steps in one statement.
const CHUNK_MAX: usize = 100;
/// How long a chunk waits for the one before it, whose connection may have gone silent.
const CHUNK_WAIT: Duration = Duration::from_millis(500);
/// A larger result is always saved alone.
const OUTPUT_BYTES_MAX: usize = 8 * 1024;

/// The saves of a store and its clones.
pub(super) struct StepSaves {
    alone: Semaphore,
    /// `Some` while a task saves chunks.
    gathered: Mutex<Option<Vec<GatheredStep>>>,
}

struct GatheredStep {
    job: JobLease,
    name: String,
    output: String,
    took: Duration,
    /// Is dropped without an answer if the step must be saved alone.
    answer: oneshot::Sender<Result<Saved, Error>>,
}

/// What the database says about a job when it stores a step.
#[derive(Debug)]
pub(crate) struct Saved {
    pub(crate) is_job_cancelled: bool,
}

impl Default for StepSaves {
    fn default() -> Self {
        Self { alone: Semaphore::new(ALONE_MAX), gathered: Mutex::default() }
    }
}

impl StepSaves {
    fn gathered(&self) -> MutexGuard<'_, Option<Vec<GatheredStep>>> {
        // A panic cannot leave the list inconsistent.
        self.gathered.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes the oldest steps whose callers still wait. `None` ends the gathering.
    fn next_chunk(&self) -> Option<Vec<GatheredStep>> {
        let mut gathered = self.gathered();
        gathered.as_mut()?.retain(|step| !step.answer.is_closed());
        gathered.take_if(|steps| steps.is_empty());

        let steps = gathered.as_mut()?;
        Some(steps.drain(..steps.len().min(CHUNK_MAX)).collect())
    }
}

impl Store {
    /// Stores a step's result durably. Fails with [`crate::ErrorKind::Stale`] if the lease is lost.
    pub(crate) async fn save_step(
        &self,
        job: JobLease,
        name: &str,
        output: &RawValue,
        took: Duration,
    ) -> Result<Saved, Error> {
        let output = output.get();
        let saves = &self.step_saves;
        let permit = saves.alone.try_acquire().ok().filter(|_| saves.gathered().is_none());

        if permit.is_none() && output.len() <= OUTPUT_BYTES_MAX {
            let (answer, answered) = oneshot::channel();
            self.gather(GatheredStep {
                job,
                name: name.into(),
                output: output.into(),
                took,
                answer,
            });
            if let Ok(saved) = answered.await {
                return saved;
            }
        }

        let query = sql::StepSave {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            output: &output,
            duration_us: &micros(took),
        };
        Ok(Saved { is_job_cancelled: self.only_row(query).await?.try_get("is_cancelled")? })
    }

    /// Queues a step. A task saves the chunks, because any caller may be cancelled.
    fn gather(&self, step: GatheredStep) {
        let mut gathered = self.step_saves.gathered();
        if let Some(steps) = gathered.as_mut() {
            return steps.push(step);
        }

        *gathered = Some(vec![step]);
        let store = self.clone();
        tokio::spawn(async move {
            while let Some(chunk) = store.step_saves.next_chunk() {
                let store = store.clone();
                let saving = tokio::spawn(async move { store.save_chunk(chunk).await });
                let _ = tokio::time::timeout(CHUNK_WAIT, saving).await;
            }
        });
    }

    async fn save_chunk(&self, steps: Vec<GatheredStep>) {
        let query = sql::StepsSave {
            job_ids: &Vec::from_iter(steps.iter().map(|step| step.job.job_id)),
            tokens: &Vec::from_iter(steps.iter().map(|step| step.job.token)),
            names: &Vec::from_iter(steps.iter().map(|step| step.name.as_str())),
            outputs: &Vec::from_iter(steps.iter().map(|step| step.output.as_str())),
            durations_us: &Vec::from_iter(steps.iter().map(|step| micros(step.took))),
        };

        let cancelled: Result<Vec<i64>, Error> = match self.only_row(query).await {
            Err(error) if error.sqlstate().is_some() && !error.is_server_outage() => return,
            // After any other error the chunk may have committed, so it is not repeated.
            answer => answer.and_then(|row| Ok(row.try_get("cancelled")?)),
        };
        for step in steps {
            let _ = step.answer.send(match &cancelled {
                Ok(jobs) => Ok(Saved { is_job_cancelled: jobs.contains(&step.job.job_id) }),
                Err(error) => Err(Error::new(error.kind(), error.chain())),
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;

    use super::*;
    use crate::ErrorKind;
    use crate::store::stopped_clock::StoppedClock;

    /// Returns a database in which the jobs 1 to 20 run under the token 7.
    async fn running_jobs() -> StoppedClock {
        let test = StoppedClock::new().await;
        tokio::time::resume();
        test.sql(
            // tidy: sql — the data of a test.
            "insert into job (id, due_at, created_at, started_at, subscription_id, origin, priority,
              tenant, state, attempt, lease_token)
            select n, now(), now(), now(), 1, 'enqueue', 2, '', 'running', 1, 7
            from generate_series(1, 20) n",
        )
        .await;
        test
    }

    /// Saves the job's id as its result.
    async fn save(test: &StoppedClock, job_id: i64, token: i64) -> Result<Saved, Error> {
        let output = serde_json::value::to_raw_value(&job_id).unwrap();
        test.store.save_step(JobLease { job_id, token }, "step", &output, Duration::ZERO).await
    }

    #[tokio::test]
    async fn steps_that_are_saved_at_once_share_a_commit() {
        let test = running_jobs().await;
        test.store.step_saves.alone.forget_permits(ALONE_MAX);
        assert!(join_all((1..=20).map(|job| save(&test, job, 7))).await.iter().all(Result::is_ok));

        assert_eq!(test.count("job_step where output = to_jsonb(job_id)").await, 20);
        // tidy: sql — the check of a test.
        assert_eq!(test.count("(select distinct xmin::text from job_step) commits").await, 1);
    }

    #[tokio::test]
    async fn each_save_tells_whether_its_own_job_is_cancelled() {
        let test = running_jobs().await;
        // tidy: sql — the data of a test.
        test.sql("update job set cancel_requested_at = now() where id % 2 = 0").await;

        for (job, saved) in (1..).zip(join_all((1..=20).map(|job| save(&test, job, 7))).await) {
            assert_eq!(saved.unwrap().is_job_cancelled, job % 2 == 0, "job {job}");
        }
    }

    #[tokio::test]
    async fn a_lost_lease_fails_only_its_own_step() {
        let test = running_jobs().await;

        let saves = (1..=20).map(|job| save(&test, job, if job == 11 { 8 } else { 7 }));
        let mut results = join_all(saves).await;
        assert_eq!(results.remove(10).unwrap_err().kind(), ErrorKind::Stale);
        assert!(results.iter().all(Result::is_ok));
        assert_eq!(test.count("job_step").await, 19);
    }

    #[tokio::test]
    async fn a_locked_job_delays_no_other_step() {
        let test = running_jobs().await;
        // tidy: sql — the data of a test.
        test.sql("begin; select from job where id = 20 for update").await;

        let others = async {
            assert!(
                join_all((1..20).map(|job| save(&test, job, 7))).await.iter().all(Result::is_ok)
            );
            test.sql("commit").await;
        };
        futures_util::join!(others, save(&test, 20, 7)).1.unwrap();
    }
}
