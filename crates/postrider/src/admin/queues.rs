//! Queues: limits across all processes, pause and resume; and waiting until work is done.
//!
//! How it fails: [`ErrorKind::Invalid`] for a name or limit out of range. Invariant: running jobs
//! finish, whatever is changed.

use std::time::Duration;

use serde::Serialize;
use time::OffsetDateTime;

use super::Admin;
use crate::model::count::{COUNT_MAX, Count};
use crate::{Error, ErrorKind, Policy};

/// How often it is looked at what is left.
const DRAIN_LOOK: Duration = Duration::from_millis(250);

/// A queue that subscriptions name, or that has a limit.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct QueueInfo {
    /// Its name.
    pub name: String,
    /// How many of its jobs run at once across all processes; `None` when each process has only its
    /// own limit.
    pub running_max: Option<i32>,
    /// Since when it is paused, if it is.
    #[serde(with = "time::serde::rfc3339::option")]
    pub paused_at: Option<OffsetDateTime>,
    /// How many live subscriptions and kinds name it.
    pub subscriptions: i64,
    /// How many live processes share its limit.
    pub processes: i64,
}

/// What is left of the work that there was when a drain began.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Left {
    /// Events that are not fanned out; a poisoned one is not waited for.
    pub events: Count,
    /// Unfinished jobs.
    pub jobs: Count,
}

impl Left {
    /// Whether nothing is.
    #[must_use]
    pub fn is_nothing(&self) -> bool {
        self.events.at_least == 0 && self.jobs.at_least == 0
    }
}

impl Admin {
    /// The queues, by name.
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

    /// Limits how many jobs of a queue run at once across all processes, 1 to 100,000; `None` takes
    /// the limit back. The processes that serve the queue share the limit evenly; what cannot be
    /// shared goes to those for which something waits, in turns of half a minute. A change is in
    /// force within some seconds.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a name or limit out of range.
    pub async fn limit_queue(&self, name: &str, running_max: Option<i32>) -> Result<(), Error> {
        check_queue(name)?;
        if running_max.is_some_and(|limit| !(1..=100_000).contains(&limit)) {
            let message = "running_max: is out of range; 1 to 100,000 are possible";
            return Err(Error::new(ErrorKind::Invalid, message).with_field("running_max"));
        }
        self.store.put_queue(name, Some(running_max), None).await
    }

    /// Pauses a queue in all processes, or lets it go on: its jobs wait, running ones finish. In
    /// force within some seconds.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a name out of range.
    pub async fn pause_queue(&self, name: &str, pause: bool) -> Result<(), Error> {
        check_queue(name)?;
        self.store.put_queue(name, None, Some(pause)).await
    }

    /// Waits until all work that there is now is done: events fanned out, jobs finished, of one
    /// subscription or queue or of all. Work that comes later is not waited for. Returns what was
    /// left after `timeout`.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn drain(
        &self,
        subscription: Option<&str>,
        queue: Option<&str>,
        timeout: Duration,
    ) -> Result<Left, Error> {
        let until = tokio::time::Instant::now() + timeout;
        let newest = self.store.newest_seq().await?;
        let mut last_job = self.store.last_job_id().await?;
        loop {
            let (events, jobs) =
                self.store.left_of((subscription, queue), (newest, last_job), COUNT_MAX).await?;
            let left = Left { events: Count::of(events), jobs: Count::of(jobs) };
            if left.is_nothing() || tokio::time::Instant::now() >= until {
                return Ok(left);
            }
            if events > 0 {
                // Their jobs are still to be made, and are waited for too.
                last_job = self.store.last_job_id().await?;
            }
            tokio::time::sleep(DRAIN_LOOK).await;
        }
    }
}

fn check_queue(name: &str) -> Result<(), Error> {
    let policy = Policy { queue: name.to_owned(), ..Policy::default() };
    Ok(policy.check()?)
}
