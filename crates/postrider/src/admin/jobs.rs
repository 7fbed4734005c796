//! Jobs: list, inspect, retry, cancel.
//!
//! Actions return an outcome, even for a job that does not exist. A retried job keeps its id and
//! gets all the attempts of its policy again. A job whose event was deleted is never brought back.

use std::collections::HashMap;
use std::time::Duration;

use serde_json::value::RawValue;
use tokio::time::{Instant, sleep, timeout_at};

use super::{Admin, reserved};
use crate::model::duration::bounded;
use crate::model::event::EventRef;
use crate::model::job::{
    Cancelled, JobAttempt, JobDetail, JobFilter, JobSummary, JobView, Retried,
};
use crate::model::job_context::{JobContext, delivery_key};
use crate::model::job_documents::JobDocuments;
use crate::model::job_search::{ErrorGroups, JobSearch, JobTotals, StateCount};
use crate::model::page::{Page, check_limit};
use crate::model::step::{JobStep, JobSteps};
use crate::store::FoundJob;
use crate::{Awaited, EndReason, Error, Follower, JobEnd, JobRef, JobState, LogPage};

/// How often a wait reads its job if it gets no hint.
const READ_END_EVERY: Duration = Duration::from_secs(1);
/// How often it does so if its follower has failed.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The largest stored payload that a list loads, in bytes; one page may need many payloads.
const PAYLOAD_BYTES_MAX: i32 = 16 * 1024;

impl Admin {
    /// Returns a page of jobs, newest first.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn jobs(&self, filter: &JobFilter) -> Result<Page<JobSummary>, Error> {
        self.search_jobs(filter, &JobSearch::default()).await
    }

    /// Returns a page of the jobs that match both the filter and the search, newest first.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn search_jobs(
        &self,
        filter: &JobFilter,
        search: &JobSearch,
    ) -> Result<Page<JobSummary>, Error> {
        check_limit(filter.limit)?;
        let (items, scanned_to) = self.store.jobs(filter, search).await?;
        Ok(Page::new(items, filter.limit, |job| job.id).or_from(scanned_to))
    }

    /// Groups the errors of the newest 1,000 matching jobs, and returns up to `filter.limit`
    /// groups. The state defaults to discarded. Unless the search has a reason, it leaves out the
    /// discarded jobs that are [meant not to run](EndReason::rules_out_retry).
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn job_errors(
        &self,
        filter: &JobFilter,
        search: &JobSearch,
    ) -> Result<ErrorGroups, Error> {
        check_limit(filter.limit)?;
        let filter =
            JobFilter { state: filter.state.or(Some(JobView::Discarded)), ..filter.clone() };
        let mut search = search.clone();
        if filter.state == Some(JobView::Discarded) && search.reasons.is_empty() {
            search.reasons.extend(EndReason::ALL.iter().filter(|reason| !reason.rules_out_retry()));
        }

        let mut groups = self.store.job_errors(&filter, &search).await?;
        groups.items.truncate(usize::try_from(filter.limit).unwrap_or(usize::MAX));
        Ok(groups)
    }

    /// Groups the errors of up to 500 of a subscription's failed jobs, retryable or discarded,
    /// however many jobs the other subscriptions have. Other states have no groups.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn subscription_errors(
        &self,
        name: &str,
        state: JobView,
    ) -> Result<ErrorGroups, Error> {
        match state {
            JobView::Retryable => self.store.subscription_errors(name, false).await,
            JobView::Discarded => self.store.subscription_errors(name, true).await,
            _ => Ok(ErrorGroups::default()),
        }
    }

    /// Counts the jobs in each state, optionally of one subscription or queue. A count stops at
    /// 10,000 jobs, or after 2,000 rows in a state without an index, and is then a lower bound.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_counts(
        &self,
        subscription: Option<&str>,
        queue: Option<&str>,
    ) -> Result<Vec<StateCount>, Error> {
        self.store.job_counts(subscription, queue, false, None).await
    }

    /// Counts as [`Admin::job_counts`] does, but only the jobs that are for workers, which is what
    /// an autoscaler needs. It leaves out the jobs of sinks, webhooks and pull clients, and the
    /// pending jobs of a paused subscription or queue.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_counts_for_workers(
        &self,
        subscription: Option<&str>,
        queue: Option<&str>,
    ) -> Result<Vec<StateCount>, Error> {
        self.store.job_counts(subscription, queue, true, None).await
    }

    /// Counts the due, the running and the failed jobs as [`Admin::job_counts`] does.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_totals(&self, subscription: Option<&str>) -> Result<JobTotals, Error> {
        let states = [JobView::Pending, JobView::Running, JobView::Retryable, JobView::Discarded];
        let counts = self.store.job_counts(subscription, None, false, Some(&states)).await?;
        let total = |state| {
            let of_state = counts.iter().filter(|count| count.state == state);
            of_state.map(|count| count.failed.unwrap_or(count.jobs)).sum()
        };
        let [due, running, retryable, discarded] = states.map(total);
        Ok(JobTotals { due, running, retryable, discarded })
    }

    /// Returns why these jobs have ended, or how the last attempt of a pending one did, by job id.
    /// A job that is running, has completed or has not been tried is omitted.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_reasons(&self, jobs: &[i64]) -> Result<HashMap<i64, EndReason>, Error> {
        self.store.job_reasons(jobs).await
    }

    /// Counts the newest 10,000 discarded and cancelled jobs by the reason of their end.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn reason_counts(&self) -> Result<HashMap<EndReason, i64>, Error> {
        self.store.reason_counts().await
    }

    /// Returns the details of a job, or `None` if it does not exist.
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

    /// Returns a job's headers and idempotency key, and why it and its attempts have ended.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_context(&self, job: &JobDetail) -> Result<JobContext, Error> {
        let JobSummary { id, subscription, event_seq, .. } = &job.summary;
        let reason = self.store.job_reasons(&[*id]).await?.remove(id);
        let attempt_reasons = self.store.attempt_reasons(*id).await?;
        if reserved::is_reserved(subscription) {
            // Postrider's own jobs have no handler that would get a key.
            return Ok(JobContext { reason, attempt_reasons, ..JobContext::default() });
        }

        let stored = self.store.job_context(*id).await?;
        let mut context = JobContext { reason, attempt_reasons, ..stored };
        if event_seq.is_some() {
            let names = self.store.former_names().await?;
            let of_event =
                |event| delivery_key(event, names.first(subscription), context.idempotency_key);
            context.idempotency_key = job.event.as_ref().map(of_event);
        }
        Ok(context)
    }

    /// Returns a job's steps, progress and groups.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_steps(&self, id: i64) -> Result<JobSteps, Error> {
        self.store.job_steps(id).await
    }

    /// Returns one step of a job with its whole result, also if [`Admin::job_steps`] omits that.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] when the job has no such step.
    pub async fn job_step(&self, id: i64, name: &str) -> Result<JobStep, Error> {
        self.store.job_step(id, name).await?.ok_or_else(|| {
            Error::new(crate::ErrorKind::NotFound, format!("job {id} has no step `{name}`"))
                .with_hint("name one of the steps that are shown with the job")
        })
    }

    /// Returns the entries of a job's log that follow the number `after`, or `None` if there is no
    /// such job.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_log(&self, id: i64, after: i32) -> Result<Option<LogPage>, Error> {
        // The state is read first, so the log of a job that has ended is complete.
        let Some(job) = self.store.find_job(id).await? else { return Ok(None) };
        let entries = self.store.read_log(id, after).await?;

        let read_to = entries.last().map_or(after, |entry| entry.number);
        let is_last =
            job.summary.state.stored().is_final() && self.log_length(id).await? <= read_to;
        Ok(Some(LogPage { entries, is_last }))
    }

    /// Returns the number of the last entry of a job's log, or zero.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn log_length(&self, id: i64) -> Result<i32, Error> {
        self.store.log_length(id).await
    }

    /// Returns the JSON payloads by job id: the arguments and headers of a job or the data and
    /// headers of its event, and those of the events that it has waited for. A job is omitted if
    /// one of them is not JSON, has expired or is too large.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_payloads(
        &self,
        jobs: &[i64],
    ) -> Result<HashMap<i64, Vec<Box<RawValue>>>, Error> {
        let found = self.job_documents(jobs, PAYLOAD_BYTES_MAX).await?.into_iter();
        Ok(found
            .map(|(id, job)| (id, [job.payloads, job.headers, job.step_results].concat()))
            .collect())
    }

    /// Returns all that the errors and results of jobs could quote, by job id. A job is omitted if
    /// a payload is not JSON, has expired or has more than `bytes_max` bytes.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    #[doc(hidden)]
    pub async fn job_documents(
        &self,
        jobs: &[i64],
        bytes_max: i32,
    ) -> Result<HashMap<i64, JobDocuments>, Error> {
        self.store.job_documents(jobs, bytes_max).await
    }

    /// Returns the arguments of enqueued jobs by job id. Those over 8 KiB may be omitted.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn job_arguments(&self, jobs: &[i64]) -> Result<HashMap<i64, Box<RawValue>>, Error> {
        self.store.job_arguments(jobs, PAYLOAD_BYTES_MAX).await
    }

    /// Waits up to `timeout` for a job or a delivery to finish. The waits of this handle and its
    /// clones share one further connection, on which they are notified as a [`Follower`] is.
    ///
    /// # Errors
    /// [`crate::ErrorKind::NotFound`] when the job does not exist: its transaction has not
    /// committed, or it is past its retention.
    pub async fn await_job(&self, id: i64, timeout: Duration) -> Result<Awaited<JobEnd>, Error> {
        let deadline = Instant::now() + bounded(timeout);
        loop {
            if let Some(end) = self.store.job_end(id).await? {
                return Ok(Awaited::Done(end));
            }

            let now = Instant::now();
            if now >= deadline {
                return Ok(Awaited::TimedOut);
            }
            drop(timeout_at(deadline.min(now + READ_END_EVERY), self.hint_of_end(id)).await);
        }
    }

    /// Returns when a job may have ended. Without a working follower, that is after a short pause.
    async fn hint_of_end(&self, id: i64) {
        let start = || Follower::of_all_jobs(self.store.database(), &self.store.schema);
        let follower = self.follower.get_or_init(start);

        if follower.await_job(JobRef::new(id), READ_END_EVERY).await.is_err() {
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Runs a waiting job now, or retries a discarded or cancelled job with at least one attempt
    /// left.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn retry_job(&self, id: i64) -> Result<Retried, Error> {
        let store = self.store.acting("job.retry", format_args!("job/{id}"));
        store.retry_job(id).await
    }

    /// Cancels a waiting job immediately, or asks the worker of a running job to stop it.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn cancel_job(&self, id: i64) -> Result<Cancelled, Error> {
        let store = self.store.acting("job.cancel", format_args!("job/{id}"));
        match store.cancel_job(id, EndReason::Cancelled).await? {
            Some(JobState::Pending) => {
                self.store.measure_backlogs_unattended().await;
                return Ok(Cancelled::Cancelled);
            }
            Some(_) => return Ok(Cancelled::AskedToStop),
            None => {}
        }

        let found = self.store.find_job(id).await?;
        Ok(found.map_or(Cancelled::NotFound, |found| {
            Cancelled::AlreadyFinished(found.summary.state.stored())
        }))
    }
}

/// Builds the running or successful attempt, which is not in the log of failed attempts.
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
