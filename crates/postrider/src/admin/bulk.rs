//! Acting on many jobs: retry, cancel, move to another time, purge.
//!
//! How it fails: [`ErrorKind::Invalid`] for a state that the action cannot have; an outage in the
//! middle leaves the batches before it done, and the action may go on from there. Invariants: each
//! batch of 1,000 is a transaction of its own; jobs that are made after the start are not meant;
//! no transaction waits for a job that somebody else holds, so none can be in a deadlock with one
//! of a business: such jobs are tried again, and told of when they are held for longer.

use std::time::{Duration, Instant};

use serde::Serialize;

use super::Admin;
use crate::model::bulk::{BulkAction, JobSelection};
use crate::model::job::JobView;
use crate::store::{Jobs, Store};
use crate::{Error, ErrorKind, Invalid};

/// How long jobs that others hold are tried again.
const HELD_LIMIT: Duration = Duration::from_secs(5);
/// How long to wait before that; twice as long each time.
const HELD_AGAIN: Duration = Duration::from_millis(50);

/// How far an action has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BulkProgress {
    /// How many jobs were changed so far, or would be.
    pub jobs: i64,
    /// Whether finished jobs are looked at by now. They come after the others.
    pub of_finished: bool,
    /// The ids up to this one were looked at.
    pub looked_up_to: i64,
    /// The last id that is looked at.
    pub last_id: i64,
}

impl BulkProgress {
    /// What [`JobSelection::after`] takes to go on from here.
    #[must_use]
    pub fn place(self) -> String {
        let table = if self.of_finished { "finished" } else { "unfinished" };
        format!("{table}.{}.{}", self.looked_up_to, self.last_id)
    }

    fn read(place: &str) -> Result<Self, Invalid> {
        let read = || {
            let (table, ids) = place.split_once('.')?;
            let (looked_up_to, last_id) = ids.split_once('.')?;
            let of_finished = match table {
                "finished" => true,
                "unfinished" => false,
                _ => return None,
            };
            let (looked_up_to, last_id) = (looked_up_to.parse().ok()?, last_id.parse().ok()?);
            Some(Self { jobs: 0, of_finished, looked_up_to, last_id })
        };
        read().ok_or_else(|| Invalid::new("after", "is none that an action gave"))
    }
}

/// What an action came to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct BulkDone {
    /// How many jobs were changed.
    pub jobs: i64,
    /// How many were meant and left as they are, since open transactions held them.
    pub left: i64,
}

impl Admin {
    /// Counts the jobs that an action would change, in batches, and tells the progress as
    /// [`Admin::act_on_jobs`] does. Finished jobs that cannot come back are not counted for
    /// [`BulkAction::Retry`].
    ///
    /// # Errors
    /// As [`Admin::act_on_jobs`].
    pub async fn preview_jobs(
        &self,
        action: BulkAction,
        selection: &JobSelection,
        mut progress: impl FnMut(BulkProgress),
    ) -> Result<i64, Error> {
        Ok(self.in_batches(action, true, selection, |at, _| progress(at)).await?.jobs)
    }

    /// Acts on the selected jobs, in batches, each with its commit; tells the progress before the
    /// first and after each, and returns how many jobs were changed. [`Admin::change_jobs`] tells
    /// of those that were left too.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a state that the action cannot have, or an `after` that no action
    /// gave; [`ErrorKind::Database`] or [`ErrorKind::Unreachable`] in the middle: the batches
    /// before stay done.
    pub async fn act_on_jobs(
        &self,
        action: BulkAction,
        selection: &JobSelection,
        mut progress: impl FnMut(BulkProgress),
    ) -> Result<i64, Error> {
        Ok(self.change_jobs(action, selection, |at, _| progress(at)).await?.jobs)
    }

    /// As [`Admin::act_on_jobs`]. A job that an open transaction holds is tried again for five
    /// seconds, and then left; the progress tells how many were left so far, too.
    ///
    /// # Errors
    /// As [`Admin::act_on_jobs`].
    pub async fn change_jobs(
        &self,
        action: BulkAction,
        selection: &JobSelection,
        progress: impl FnMut(BulkProgress, i64),
    ) -> Result<BulkDone, Error> {
        let done = self.in_batches(action, false, selection, progress).await?;
        // Whoever was cut off before has told nobody.
        let may_wait = done.jobs > 0 || selection.after.is_some();
        if may_wait && matches!(action, BulkAction::Retry | BulkAction::Move { .. }) {
            self.store.notify("due").await?;
        }
        Ok(done)
    }

    async fn in_batches(
        &self,
        action: BulkAction,
        only_counts: bool,
        selection: &JobSelection,
        mut progress: impl FnMut(BulkProgress, i64),
    ) -> Result<BulkDone, Error> {
        let states = states(action, selection)?;
        let mut left = 0;
        let count = |held: &Vec<i64>| i64::try_from(held.len()).unwrap_or(i64::MAX);
        let mut at = self.bulk_start(selection).await?;
        progress(at, 0);
        // One line in the audit log for all batches.
        let store = self.store.acting(action.name(), selection);
        for (table, of_finished) in [(Jobs::Unfinished, false), (Jobs::Finished, true)] {
            let of_table = |view: &&JobView| view.stored().is_final() == of_finished;
            let words: Vec<&str> =
                states.iter().filter(of_table).map(|view| view.as_str()).collect();
            if words.is_empty() || (at.of_finished && !of_finished) {
                continue;
            }
            if at.of_finished != of_finished {
                at = BulkProgress { of_finished, looked_up_to: 0, ..at };
            }
            let mut held = Vec::new();
            loop {
                let (meant, range) = ((action, only_counts), (at.looked_up_to, at.last_id));
                let batch = store.bulk(table, meant, selection, &words, range).await?;
                at.jobs += batch.changed;
                at.looked_up_to = batch.last_id.unwrap_or(at.last_id);
                held.extend(batch.left);
                progress(at, left + count(&held));
                if batch.is_last {
                    break;
                }
            }
            if !held.is_empty() {
                at.jobs += try_held(&store, (table, action), selection, &words, &mut held).await?;
                progress(at, left + count(&held));
            }
            left += count(&held);
        }
        Ok(BulkDone { jobs: at.jobs, left })
    }

    /// Where an action begins, or goes on.
    async fn bulk_start(&self, selection: &JobSelection) -> Result<BulkProgress, Error> {
        if let Some(place) = &selection.after {
            return Ok(BulkProgress::read(place)?);
        }
        let last_id = self.store.last_job_id().await?;
        Ok(BulkProgress { jobs: 0, of_finished: false, looked_up_to: 0, last_id })
    }
}

/// Tries those again that others held, each by itself, until none is left or it takes too long.
/// Returns how many were changed.
async fn try_held(
    store: &Store,
    (table, action): (Jobs, BulkAction),
    selection: &JobSelection,
    words: &[&str],
    held: &mut Vec<i64>,
) -> Result<i64, Error> {
    let (started, mut wait, mut changed) = (Instant::now(), HELD_AGAIN, 0);
    while !held.is_empty() && started.elapsed() < HELD_LIMIT {
        tokio::time::sleep(wait).await;
        wait *= 2;
        let mut still = Vec::new();
        for (place, id) in held.iter().enumerate() {
            if started.elapsed() >= HELD_LIMIT {
                still.extend_from_slice(&held[place..]);
                break;
            }
            let range = (id - 1, *id);
            let batch = store.bulk(table, (action, false), selection, words, range).await?;
            changed += batch.changed;
            still.extend(batch.left);
        }
        *held = still;
    }
    Ok(changed)
}

/// The states that are asked for and possible.
fn states(action: BulkAction, selection: &JobSelection) -> Result<Vec<JobView>, Error> {
    let possible = action.states();
    if selection.states.is_empty() {
        return Ok(possible.to_vec());
    }
    match selection.states.iter().find(|view| !possible.contains(view)) {
        None => Ok(selection.states.clone()),
        Some(odd) => {
            let words: Vec<&str> = possible.iter().map(|view| view.as_str()).collect();
            let message = format!("state: this cannot be done to a job that is {odd}");
            Err(Error::new(ErrorKind::Invalid, message)
                .with_field("state")
                .with_hint(format!("it can be done to: {}", words.join(", "))))
        }
    }
}
