//! Jobs: list, look at, retry, cancel.
//!
//! How it fails: decisions answer with a word, also for a job that is not there. Invariants: a job
//! keeps its id through every retry; a retried job has all attempts of its policy again; no job
//! appears for an event whose row is gone.

use std::collections::HashMap;
use std::time::Duration;

use serde_json::value::RawValue;
use tokio::time::Instant;

use super::Admin;
use crate::model::event::EventRef;
use crate::model::job::{
    Cancelled, JobAttempt, JobDetail, JobFilter, JobSummary, JobView, Retried,
};
use crate::model::page::{Page, check_limit};
use crate::store::FoundJob;
use crate::{Awaited, Error, JobEnd, JobState};

/// How often it is looked whether a job has ended.
const END_LOOK: Duration = Duration::from_millis(200);

/// The longest payload that a list looks into, in bytes as it is stored: a page may have many.
const PAYLOAD_BYTES_MAX: i32 = 16 * 1024;

impl Admin {
    /// A page of jobs, newest first.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn jobs(&self, filter: &JobFilter) -> Result<Page<JobSummary>, Error> {
        check_limit(filter.limit)?;
        let (items, looked_to) = self.store.jobs(filter).await?;
        Ok(Page::new(items, filter.limit, |job| job.id).or_from(looked_to))
    }

    /// Everything about one job, or `None` when there is no such job.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job(&self, id: i64) -> Result<Option<JobDetail>, Error> {
        let Some(found) = self.store.find_job(id).await? else { return Ok(None) };
        let FoundJob { summary, output, arguments, key, tick_at } = found;
        let mut attempts = self.store.job_attempts(id).await?;
        attempts.extend(last_attempt(&summary));
        let event = match summary.event_seq {
            Some(seq) => match self.store.find_event(EventRef::Seq(seq)).await? {
                Some(found) => self.store.read_event(&found).await?,
                None => None,
            },
            None => None,
        };
        Ok(Some(JobDetail { summary, arguments, key, tick_at, output, attempts, event }))
    }

    /// The JSON that jobs work on, by job: its arguments, or the data and headers of its event.
    /// Those are left out whose payload is no JSON, is over its retention, or is long.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_payloads(
        &self,
        jobs: &[i64],
    ) -> Result<HashMap<i64, Vec<Box<RawValue>>>, Error> {
        self.store.job_payloads(jobs, PAYLOAD_BYTES_MAX).await
    }

    /// Waits until a job has ended, `timeout` at most, by looking five times a second. Where an
    /// engine runs, [`crate::Observer::await_job`] hears of it sooner and asks less.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] when the job is not there: its transaction was not committed,
    /// or it is over its retention.
    pub async fn await_job(&self, id: i64, timeout: Duration) -> Result<Awaited<JobEnd>, Error> {
        let until = Instant::now() + timeout;
        loop {
            if let Some(end) = self.store.job_end(id).await? {
                return Ok(Awaited::Done(end));
            }
            if Instant::now() >= until {
                return Ok(Awaited::TimedOut);
            }
            tokio::time::sleep_until(until.min(Instant::now() + END_LOOK)).await;
        }
    }

    /// Makes a waiting job due now, or brings a discarded or cancelled one back with at least one
    /// attempt left.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn retry_job(&self, id: i64) -> Result<Retried, Error> {
        let store = self.store.acting("job.retry", format_args!("job/{id}"));
        store.retry_job(id).await
    }

    /// Calls a job off: a waiting one at once, a running one by asking its worker.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn cancel_job(&self, id: i64) -> Result<Cancelled, Error> {
        let store = self.store.acting("job.cancel", format_args!("job/{id}"));
        match store.cancel_job(id, "cancelled by a person").await? {
            Some(JobState::Pending) => return Ok(Cancelled::Cancelled),
            Some(_) => return Ok(Cancelled::AskedToStop),
            None => {}
        }
        let found = self.store.find_job(id).await?;
        Ok(found.map_or(Cancelled::NotFound, |found| {
            Cancelled::AlreadyFinished(found.summary.state.stored())
        }))
    }
}

/// The attempt that the log of failed ones does not have: it runs, or completed the job.
fn last_attempt(job: &JobSummary) -> Option<JobAttempt> {
    if !matches!(job.state, JobView::Running | JobView::Completed) {
        return None;
    }
    Some(JobAttempt {
        attempt: job.attempt,
        started_at: job.started_at,
        finished_at: job.finished_at,
        worker: job.worker.clone(),
        outcome: job.state.as_str().to_owned(),
        error: None,
        report: None,
    })
}
