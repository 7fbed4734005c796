//! Tables `queue` and `queue_share`: global limits and paused queues.
//!
//! A global limit is divided into per-session shares every few seconds, so claims never touch a
//! shared counter. Shares change only under the lock of the queue's row, taken in an earlier
//! statement, so their sum never exceeds the limit. Leftover slots rotate among services; with
//! fewer slots than sessions, a fixed assignment would starve a service.

use std::collections::HashMap;
use std::sync::Arc;

use time::OffsetDateTime;
use uuid::Uuid;

use super::Store;
use crate::Error;
use crate::model::count::{COUNT_MAX, Count};
use crate::sql;

/// A session's share of a limited or paused queue.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Share {
    /// How many jobs may run from now on.
    pub(crate) slots: usize,
    pub(crate) has_limit: bool,
}

/// A queue, as shown to operators.
#[derive(Debug, Clone)]
pub(crate) struct StoredQueue {
    pub(crate) name: String,
    pub(crate) running_max: Option<i32>,
    pub(crate) paused_at: Option<OffsetDateTime>,
    pub(crate) subscriptions: i64,
    pub(crate) sessions: i64,
}

impl Store {
    /// The number of running jobs in each queue that a subscription names.
    pub(crate) async fn running_by_queue(&self) -> Result<HashMap<String, Count>, Error> {
        let rows = self.query(sql::QueueRunning { count_max: &COUNT_MAX }).await?;
        rows.iter()
            .map(|row| {
                let jobs = Count::scanned(row.try_get("jobs")?, row.try_get("is_cut")?);
                Ok((row.try_get("queue")?, jobs))
            })
            .collect()
    }

    /// Records that a session serves the `open` sink subscriptions, if their sink is custom or
    /// their queue is `limited`.
    pub(crate) async fn register_sinks(
        &self,
        session: Uuid,
        open: &[i32],
        limited: &[&str],
    ) -> Result<(), Error> {
        let query =
            sql::RegistrationSinks { session: &session, subscription_ids: &open, queues: &limited };
        self.query(query).await?;
        Ok(())
    }

    /// Updates and returns a session's shares of the limited or paused `queues`. `taken` is the
    /// number of jobs that the session runs in each queue, or that a pull wants. `sinks` lists the
    /// subscriptions with open sinks, if the session serves any kind of sink.
    pub(crate) async fn queue_shares(
        &self,
        session: Uuid,
        queues: &[Arc<str>],
        taken: &[i32],
        sinks: Option<&[i32]>,
    ) -> Result<HashMap<String, Share>, Error> {
        let names: Vec<&str> = queues.iter().map(|name| &**name).collect();
        let known = self.query(sql::QueuesKnown { queues: &names }).await?;
        if known.is_empty() {
            return Ok(HashMap::new());
        }

        if let Some(sinks) = sinks {
            let limited: Vec<&str> =
                known.iter().map(|row| row.try_get("name")).collect::<Result<_, _>>()?;
            self.register_sinks(session, sinks, &limited).await?;
        }

        let lock = sql::QueuesLock { queues: &names };
        let share = sql::QueuesShare {
            session: &session,
            queues: &names,
            wanted: &taken,
            pull_version: &super::PULL_VERSION,
        };
        let answers = self.together(&[lock.into(), share.into()]).await?;
        let rows = answers.into_iter().nth(1).unwrap_or_default();

        rows.iter()
            .map(|row| {
                let slots: i32 = row.try_get("slots")?;
                let slots = usize::try_from(slots).unwrap_or(0);
                Ok((row.try_get("name")?, Share { slots, has_limit: row.try_get("has_limit")? }))
            })
            .collect()
    }

    /// Releases a session's shares of `queues` that it no longer serves.
    pub(crate) async fn leave_queues(
        &self,
        session: Uuid,
        queues: &[Arc<str>],
    ) -> Result<(), Error> {
        let names: Vec<&str> = queues.iter().map(|name| &**name).collect();
        self.query(sql::QueueLeave { session: &session, queues: &names }).await?;
        Ok(())
    }

    /// Sets a queue's limit and paused state, where given.
    pub(crate) async fn put_queue(
        &self,
        name: &str,
        running_max: Option<Option<i32>>,
        pause: Option<bool>,
    ) -> Result<(), Error> {
        let changes = running_max.is_some();
        let limit = running_max.flatten();

        let query = sql::QueuePut {
            name: &name,
            changes_limit: &changes,
            running_max: &limit,
            pause: &pause,
        };
        self.query(query).await?;
        self.notify("changed").await
    }

    /// The queues, by name.
    pub(crate) async fn queues(&self) -> Result<Vec<StoredQueue>, Error> {
        let rows = self.query(sql::QueueList).await?;
        let queue = rows.iter().map(|row| {
            Ok(StoredQueue {
                name: row.try_get("name")?,
                running_max: row.try_get("running_max")?,
                paused_at: row.try_get("paused_at")?,
                subscriptions: row.try_get("subscriptions")?,
                sessions: row.try_get("sessions")?,
            })
        });
        queue.collect()
    }

    /// Capped counts of the unfinished events up to `seq` and jobs up to `job`.
    pub(crate) async fn left_of(
        &self,
        subscription: Option<&str>,
        queue: Option<&str>,
        seq: i64,
        job: i64,
        most: i64,
    ) -> Result<(i64, i64), Error> {
        let query = sql::DrainLeft {
            subscription: &subscription,
            queue: &queue,
            last_seq: &seq,
            last_job_id: &job,
            count_max: &most,
        };
        let rows = self.query(query).await?;

        let Some(row) = rows.first() else { return Ok((0, 0)) };
        Ok((row.try_get("events")?, row.try_get("jobs")?))
    }
}
