//! Queues: global concurrency limits, pause, resume and drain.
//!
//! No change interrupts a running job.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use serde::Serialize;
use time::OffsetDateTime;

use super::reserved::is_reserved;
use super::{Admin, ProcessState, SubscriptionInfo};
use crate::SinkKind;
use crate::model::count::{COUNT_MAX, Count};
use crate::model::duration::bounded;
use crate::model::job_search::DueJobs;
use crate::{Error, ErrorKind, Policy};

/// How often a drain checks the remaining work.
const DRAIN_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A queue that a subscription uses, or that has a limit.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct QueueInfo {
    /// The name.
    pub name: String,
    /// The concurrency limit across all processes; `None` when only per-process limits apply.
    pub running_max: Option<i32>,
    /// When it was paused, if it is paused.
    #[serde(with = "time::serde::rfc3339::option")]
    pub paused_at: Option<OffsetDateTime>,
    /// How many live subscriptions and job kinds use the queue.
    pub subscriptions: i64,
    /// How many live processes share its limit.
    pub processes: i64,
}

/// A queue with its jobs and workers.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct QueueStatus {
    /// The queue's name, limit and pause.
    #[serde(flatten)]
    pub queue: QueueInfo,
    /// The subscriptions and job kinds that use it, sorted.
    pub subscription_names: Vec<String>,
    /// Pending jobs, whether due or not.
    pub waiting: Count,
    /// Those of them that are due.
    pub due: Count,
    /// Running jobs.
    pub running: Count,
    /// How long the oldest job has been due, in milliseconds; `None` when none is due.
    pub oldest_age_ms: Option<i64>,
    /// How many live workers serve it.
    pub workers: i64,
}

/// The unfinished part of the work that existed when a drain began.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Left {
    /// Events that are not fanned out yet, excluding poisoned events.
    pub events: Count,
    /// Unfinished jobs.
    pub jobs: Count,
}

impl Left {
    /// Returns whether no work remains.
    #[must_use]
    pub fn is_nothing(&self) -> bool {
        self.events.at_least == 0 && self.jobs.at_least == 0
    }
}

impl Admin {
    /// Returns the queues, sorted by name.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn queues(&self) -> Result<Vec<QueueInfo>, Error> {
        let queues = self.store.queues().await?.into_iter();
        let info = queues.map(|queue| QueueInfo {
            name: queue.name,
            running_max: queue.running_max,
            paused_at: queue.paused_at,
            subscriptions: queue.subscriptions,
            processes: queue.sessions,
        });
        Ok(info.collect())
    }

    /// Returns the queues with their jobs and workers, sorted by name.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn queue_statuses(&self) -> Result<Vec<QueueStatus>, Error> {
        let mut users = HashMap::<String, Vec<SubscriptionInfo>>::new();
        for info in self.subscriptions_at_a_glance().await? {
            users.entry(info.declared.policy.queue.clone()).or_default().push(info);
        }

        let mut workers = HashMap::<String, i64>::new();
        let alive =
            self.workers().await?.into_iter().filter(|one| one.state == ProcessState::Alive);
        for queue in alive.flat_map(|one| one.work.queues) {
            *workers.entry(queue).or_default() += 1;
        }

        let due = self.due_jobs().await?;
        let running = self.store.running_by_queue().await?;
        let statuses = self.queues().await?.into_iter().map(|queue| {
            let users = users.remove(&queue.name).unwrap_or_default();
            QueueStatus {
                waiting: users.iter().map(|info| info.lag.waiting).sum(),
                due: due.iter().filter(|due| due.queue == queue.name).map(|due| due.jobs).sum(),
                running: running.get(&queue.name).copied().unwrap_or(Count::of(0)),
                oldest_age_ms: users.iter().filter_map(|info| info.lag.oldest_age_ms).max(),
                workers: workers.get(&queue.name).copied().unwrap_or(0),
                subscription_names: users.into_iter().map(|info| info.declared.name).collect(),
                queue,
            }
        });
        Ok(statuses.collect())
    }

    /// Counts the due jobs of each subscription and job kind, sorted by name. Unlike a backlog,
    /// they include no job that sleeps, waits or is scheduled for later.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn due_jobs(&self) -> Result<Vec<DueJobs>, Error> {
        let stored = self.store.subscriptions().await?;
        let counts = self.store.due_jobs(stored.iter().map(|one| one.id).collect()).await?;
        let queues = self.queues().await?;
        let paused = queues.iter().filter(|queue| queue.paused_at.is_some());
        let paused: HashSet<&str> = paused.map(|queue| queue.name.as_str()).collect();

        let due = stored.into_iter().map(|one| {
            let declared = one.declared;
            let has_handler = declared.sink == SinkKind::Handler && !is_reserved(&declared.name);
            let is_paused = one.paused_at.is_some() || paused.contains(&*declared.policy.queue);
            DueJobs {
                subscription: declared.name,
                queue: declared.policy.queue,
                jobs: counts.get(&one.id).copied().unwrap_or(Count::of(0)),
                is_for_workers: has_handler && !is_paused,
            }
        });
        Ok(due.collect())
    }

    /// Sets a queue's concurrency limit across all processes, 1 to 100,000; `None` removes it. The
    /// processes that serve the queue share the limit evenly. Leftover slots rotate every 30
    /// seconds among the processes with waiting jobs. Takes effect within a few seconds.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a name or limit out of range.
    pub async fn limit_queue(&self, name: &str, running_max: Option<i32>) -> Result<(), Error> {
        check_queue(name)?;
        if running_max.is_some_and(|limit| !(1..=100_000).contains(&limit)) {
            let message = "running_max: must be between 1 and 100,000";
            return Err(Error::new(ErrorKind::Invalid, message).with_field("running_max"));
        }

        let store = self.store.acting("queue.limit", format!("queue/{name}"));
        store.put_queue(name, Some(running_max), None).await
    }

    /// Pauses or resumes a queue in all processes. While it is paused, running jobs finish and the
    /// rest wait. Takes effect within a few seconds.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an invalid name.
    pub async fn pause_queue(&self, name: &str, pause: bool) -> Result<(), Error> {
        check_queue(name)?;
        let action = if pause { "queue.pause" } else { "queue.resume" };
        self.store.acting(action, format!("queue/{name}")).put_queue(name, None, Some(pause)).await
    }

    /// Waits until all existing events are fanned out and all existing jobs are finished,
    /// optionally for one subscription or queue. Later work is ignored. Returns the work that
    /// remains after `timeout`.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an invalid name of a queue; [`ErrorKind::Database`] or
    /// [`ErrorKind::Unreachable`].
    pub async fn drain(
        &self,
        subscription: Option<&str>,
        queue: Option<&str>,
        timeout: Duration,
    ) -> Result<Left, Error> {
        queue.map(check_queue).transpose()?;
        let deadline = tokio::time::Instant::now() + bounded(timeout);
        let newest = self.store.newest_seq().await?;
        // The last job to wait for is known only once all these events have been fanned out.
        let mut last_job = None;

        loop {
            let up_to_job = last_job.unwrap_or(i64::MAX);
            let (events, jobs) =
                self.store.left_of(subscription, queue, newest, up_to_job, COUNT_MAX).await?;
            let left = Left { events: Count::of(events), jobs: Count::of(jobs) };

            if left.is_nothing() || tokio::time::Instant::now() >= deadline {
                return Ok(left);
            }

            if events == 0 && last_job.is_none() {
                last_job = Some(self.store.last_job_id().await?);
            }
            tokio::time::sleep(DRAIN_POLL_INTERVAL).await;
        }
    }
}

fn check_queue(name: &str) -> Result<(), Error> {
    let policy = Policy { queue: name.to_owned(), ..Policy::default() };
    Ok(policy.check()?)
}
