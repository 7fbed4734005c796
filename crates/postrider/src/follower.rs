//! Lets an application wait for its jobs, in a process that runs no engine.
//!
//! One task has one connection for all waiters, and asks for all of them in one statement. It
//! announces itself with the notification `following`. For a minute after that, engines notify
//! `news` when they have ended jobs or stored log entries, so they pay nothing while nobody
//! follows. The task also polls, which finds what others have ended and makes up for lost
//! notifications.

mod checker;

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::Instant;

use self::checker::{Checker, News, Question, Reach, Waiter};
use crate::model::awaited::OutputError;
use crate::model::duration::bounded;
use crate::{
    Awaited, Database, Error, ErrorKind, JobEnd, JobHandle, JobRef, LogPage, Schema, TypedJob,
};

/// The most callers that may wait at once.
const WAITERS_MAX: usize = 10_000;
/// How long after its timeout a waiter gives up on a check that is under way.
const LAST_CHECK_WITHIN: Duration = Duration::from_secs(10);

/// Waits for the results and the logs of enqueued jobs, in a process that need not run an engine,
/// such as a web server. It needs only the privileges of a producer.
///
/// Create one and clone it. Clones share one connection, which is open only while it is in use.
/// Inside a handler, use [`Workflow::call`](crate::Workflow::call) instead, which frees the worker
/// meanwhile.
///
/// ```no_run
/// # async fn example(database: postrider::Database, id: i64) -> Result<(), postrider::Error> {
/// use std::time::Duration;
/// use postrider::{Awaited, Follower, JobRef, Schema};
///
/// let follower = Follower::new(&database, &Schema::default());
/// let job = JobRef::new(id).kind("report.build");
/// if let Awaited::Done(end) = follower.await_job(job, Duration::from_secs(30)).await? {
///     println!("the report is at {}", end.output::<String>()?);
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct Follower {
    waiters: mpsc::UnboundedSender<Waiter>,
    slots: Arc<Semaphore>,
}

impl Follower {
    /// Starts the follower's task, which ends when the last clone is dropped.
    ///
    /// # Panics
    /// Outside a Tokio runtime.
    #[must_use]
    pub fn new(database: &Database, schema: &Schema) -> Self {
        Self::start(Checker::new(database, schema, Reach::NamedJobs))
    }

    /// Starts a follower on the database of an sqlx pool, with connections of its own.
    ///
    /// # Errors
    /// If the pool's options cannot be used, as with TLS in a build without the feature `tls`.
    ///
    /// # Panics
    /// Outside a Tokio runtime.
    #[cfg(feature = "sqlx")]
    pub fn with_pool(pool: &sqlx::PgPool) -> Result<Self, Error> {
        Ok(Self::new(&Database::try_from(pool)?, &Schema::default()))
    }

    /// Starts a follower that finds any job by its id alone. It needs to read the tables, and
    /// learns only the state in which a job has ended.
    pub(crate) fn of_all_jobs(database: &Database, schema: &Schema) -> Self {
        Self::start(Checker::new(database, schema, Reach::AllJobs))
    }

    fn start(checker: Checker) -> Self {
        let (waiters, arrivals) = mpsc::unbounded_channel();
        tokio::spawn(checker.run(arrivals));
        Self { waiters, slots: Arc::new(Semaphore::new(WAITERS_MAX)) }
    }

    /// Waits for a job to end, and returns its output. Commit the job's transaction first.
    ///
    /// # Errors
    /// [`OutputError`] says whether the job has failed, the `timeout` has passed, or the call
    /// itself has failed. The job goes on after a timeout.
    pub async fn output<A: TypedJob>(
        &self,
        job: &JobHandle<A>,
        timeout: Duration,
    ) -> Result<A::Output, OutputError> {
        let (end, _) = self.await_end(job.as_job(), timeout).await?.ok_or(OutputError::TimedOut)?;
        end.into_output()
    }

    /// Waits up to `timeout` for a job to end, through any outage of the database. Commit the
    /// transaction that enqueued the job first.
    ///
    /// A job that was discarded or cancelled is [`Awaited::Done`] too, so check its
    /// [`JobEnd::state`]. [Its status](crate::Recorder::job_status) has the reason. A timeout does
    /// not stop the job.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] if there is no such job; [`ErrorKind::Busy`] if 10,000 callers are
    /// waiting; [`ErrorKind::Unreachable`] if an outage lasts until the timeout.
    pub async fn await_job(
        &self,
        job: JobRef<'_>,
        timeout: Duration,
    ) -> Result<Awaited<JobEnd>, Error> {
        let ended = self.await_end(job, timeout).await?;
        Ok(ended.map_or(Awaited::TimedOut, |(end, _)| Awaited::Done(end)))
    }

    /// Waits like [`Follower::await_job`], and also returns the name of the job's reason.
    pub(crate) async fn await_end(
        &self,
        job: JobRef<'_>,
        timeout: Duration,
    ) -> Result<Option<(JobEnd, Option<String>)>, Error> {
        let news = self.ask(job, None, timeout).await?;
        Ok(news.map(|News { state, output, error, reason, .. }| {
            (JobEnd { state, output, last_error: error }, reason)
        }))
    }

    /// Waits up to `timeout` until a job's log has entries after the number `after`, or the job has
    /// ended. Begin with 0, and go on from the last entry until a page `is_last`.
    ///
    /// # Errors
    /// See [`Follower::await_job`].
    pub async fn read_log(
        &self,
        job: JobRef<'_>,
        after: i32,
        timeout: Duration,
    ) -> Result<Awaited<LogPage>, Error> {
        Ok(match self.ask(job, Some(after), timeout).await? {
            // A page may have been cut, so only an empty one is known to be the last.
            Some(News { entries, .. }) => {
                Awaited::Done(LogPage { is_last: entries.is_empty(), entries })
            }
            None => Awaited::TimedOut,
        })
    }

    /// Returns the news of a job, or `None` after the timeout.
    async fn ask(
        &self,
        job: JobRef<'_>,
        after: Option<i32>,
        timeout: Duration,
    ) -> Result<Option<News>, Error> {
        let _slot = self.slots.try_acquire().map_err(|_| {
            Error::new(ErrorKind::Busy, format!("{WAITERS_MAX} callers are waiting already"))
                .with_hint("give waits a shorter timeout, or spread them over more processes")
        })?;

        let (reply, answer) = oneshot::channel();
        let began = Instant::now();
        let deadline = began + bounded(timeout);
        // If the task is gone, so is the sender of the answer.
        drop(self.waiters.send(Waiter {
            question: Question::new(job, after)?,
            began,
            deadline,
            reply,
        }));

        match tokio::time::timeout_at(deadline + LAST_CHECK_WITHIN, answer).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(_)) => Err(Error::new(ErrorKind::Bug, "the follower's runtime has shut down")),
            Err(_) => Err(Error::new(ErrorKind::Unreachable, "the database does not answer")),
        }
    }
}
