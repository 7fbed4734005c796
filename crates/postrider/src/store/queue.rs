//! Tables `queue` and `queue_share`: limits across all processes, and paused queues.
//!
//! How it fails: the database's error. Invariant: shares are changed under the lock of the queue's
//! row, taken in a statement before, so that their sum is never above the limit.

use std::collections::HashMap;
use std::sync::Arc;

use time::OffsetDateTime;
use uuid::Uuid;

use super::{Param, Store};
use crate::Error;

/// What a session may have of a queue that has a limit or is paused.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Share {
    /// How many jobs may run from now on.
    pub(crate) places: usize,
    pub(crate) has_limit: bool,
}

/// A queue, for people.
#[derive(Debug, Clone)]
pub(crate) struct StoredQueue {
    pub(crate) name: String,
    pub(crate) running_max: Option<i32>,
    pub(crate) paused_at: Option<OffsetDateTime>,
    pub(crate) subscriptions: i64,
    pub(crate) sessions: i64,
}

impl Store {
    /// Takes a session's shares of `queues`, of each of which `taken` jobs run in it. Returns what
    /// it may have from now on of those that have a limit or are paused. For the session of a pull,
    /// `taken` is how many it wants. `sinks` are the subscriptions whose sinks the session has
    /// open, if it serves any kind of sink.
    pub(crate) async fn queue_shares(
        &self,
        session: Uuid,
        queues: &[Arc<str>],
        taken: &[i32],
        sinks: Option<&[i32]>,
    ) -> Result<HashMap<String, Share>, Error> {
        let names: Vec<&str> = queues.iter().map(|name| &**name).collect();
        let asked = self.query(&self.statements.queues_known, &[&names]).await?;
        if asked.is_empty() {
            return Ok(HashMap::new());
        }
        if let Some(sinks) = sinks {
            let limited: Vec<&str> =
                asked.iter().map(|row| row.try_get("name")).collect::<Result<_, _>>()?;
            self.query(&self.statements.registration_sinks, &[&session, &sinks, &limited]).await?;
        }
        let (lock, share) = (&self.statements.queues_lock, &self.statements.queues_share);
        let params: &[Param<'_>] =
            &[&session, &names, &taken, &self.clock.shift(), &super::PULL_VERSION];
        let answers = self.together(&[(lock, &[&names]), (share, params)]).await?;
        let rows = answers.into_iter().nth(1).unwrap_or_default();
        rows.iter()
            .map(|row| {
                let places: i32 = row.try_get("places")?;
                let places = usize::try_from(places).unwrap_or(0);
                Ok((row.try_get("name")?, Share { places, has_limit: row.try_get("has_limit")? }))
            })
            .collect()
    }

    /// Gives up a session's shares of `queues`, which it serves no more.
    pub(crate) async fn leave_queues(
        &self,
        session: Uuid,
        queues: &[Arc<str>],
    ) -> Result<(), Error> {
        let names: Vec<&str> = queues.iter().map(|name| &**name).collect();
        self.query(&self.statements.queue_leave, &[&session, &names]).await?;
        Ok(())
    }

    /// Changes the limit of a queue when one is given, and whether it is paused.
    pub(crate) async fn put_queue(
        &self,
        name: &str,
        running_max: Option<Option<i32>>,
        pause: Option<bool>,
    ) -> Result<(), Error> {
        let (changes, limit) = (running_max.is_some(), running_max.flatten());
        let params: &[Param<'_>] = &[&name, &changes, &limit, &pause];
        self.query(&self.statements.queue_put, params).await?;
        self.ring("changed").await
    }

    /// The queues, by name.
    pub(crate) async fn queues(&self) -> Result<Vec<StoredQueue>, Error> {
        let rows = self.query(&self.statements.queue_list, &[]).await?;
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

    /// How many events and jobs are left of those up to `seq` and `job`, up to a count.
    pub(crate) async fn left_of(
        &self,
        (subscription, queue): (Option<&str>, Option<&str>),
        (seq, job): (i64, i64),
        most: i64,
    ) -> Result<(i64, i64), Error> {
        let params: &[Param<'_>] = &[&subscription, &queue, &seq, &job, &most];
        let rows = self.query(&self.statements.drain_left, params).await?;
        let Some(row) = rows.first() else { return Ok((0, 0)) };
        Ok((row.try_get("events")?, row.try_get("jobs")?))
    }
}
