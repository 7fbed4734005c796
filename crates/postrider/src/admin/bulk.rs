//! Bulk actions on jobs: retry, cancel, reschedule, purge.
//!
//! Each chunk of 1,000 jobs commits separately, so an interrupted action can resume. Jobs created
//! after the start are not affected. A chunk never waits for a locked job, so it cannot deadlock
//! with an application's transaction. Locked jobs are retried, and reported if they stay locked.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use serde::Serialize;

use super::Admin;
use crate::model::bulk::{BulkAction, JobSelection};
use crate::model::job::JobView;
use crate::store::{IdRange, Jobs, Store};
use crate::{Error, ErrorKind, Invalid};

/// The maximum number of jobs that can be selected by id.
const IDS_MAX: usize = 200;
/// How long to keep retrying jobs that other transactions have locked.
const LOCKED_TIMEOUT: Duration = Duration::from_secs(5);
/// The delay before the first retry of locked jobs; it doubles each time.
const LOCKED_RETRY_DELAY: Duration = Duration::from_millis(50);

/// The progress of a bulk action.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BulkProgress {
    /// How many jobs were changed so far, or would be.
    pub jobs: i64,
    /// Whether the scan has reached the finished jobs, which are processed last.
    pub of_finished: bool,
    /// The highest id scanned so far.
    pub looked_up_to: i64,
    /// The id at which the scan ends.
    pub last_id: i64,
}

impl BulkProgress {
    /// Returns the cursor to pass as [`JobSelection::after`] to resume from here.
    #[must_use]
    pub fn place(self) -> String {
        let table = if self.of_finished { "finished" } else { "unfinished" };
        format!("{table}.{}.{}", self.looked_up_to, self.last_id)
    }

    fn parse(cursor: &str) -> Result<Self, Invalid> {
        let parse = || {
            let (table, ids) = cursor.split_once('.')?;
            let (looked_up_to, last_id) = ids.split_once('.')?;
            let of_finished = match table {
                "finished" => true,
                "unfinished" => false,
                _ => return None,
            };
            let looked_up_to = looked_up_to.parse().ok()?;
            let last_id = last_id.parse().ok()?;
            Some(Self { jobs: 0, of_finished, looked_up_to, last_id })
        };

        parse().ok_or_else(|| Invalid::new("after", "is not a cursor from a bulk action"))
    }
}

/// The result of a bulk action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct BulkDone {
    /// How many jobs were changed.
    pub jobs: i64,
    /// How many selected jobs were skipped because open transactions had locked them.
    pub left: i64,
}

impl Admin {
    /// Counts the jobs that an action would change, reporting progress like [`Admin::act_on_jobs`].
    /// For [`BulkAction::Retry`], finished jobs that cannot be retried are not counted.
    ///
    /// # Errors
    /// See [`Admin::act_on_jobs`].
    pub async fn preview_jobs(
        &self,
        action: BulkAction,
        selection: &JobSelection,
        mut progress: impl FnMut(BulkProgress),
    ) -> Result<i64, Error> {
        Ok(self.in_chunks(action, true, selection, |at, _| progress(at)).await?.jobs)
    }

    /// Applies an action to the selected jobs, committing each chunk, and returns how many jobs
    /// changed. Reports progress at the start and after each chunk. Use [`Admin::change_jobs`] to
    /// also get the number of skipped jobs.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a state that the action does not apply to, or an invalid `after`
    /// cursor. After [`ErrorKind::Database`] or [`ErrorKind::Unreachable`], earlier chunks stay
    /// committed.
    pub async fn act_on_jobs(
        &self,
        action: BulkAction,
        selection: &JobSelection,
        mut progress: impl FnMut(BulkProgress),
    ) -> Result<i64, Error> {
        Ok(self.change_jobs(action, selection, |at, _| progress(at)).await?.jobs)
    }

    /// Applies an action like [`Admin::act_on_jobs`], and also reports how many jobs were skipped.
    /// A job locked by an open transaction is retried for five seconds and then skipped.
    ///
    /// # Errors
    /// See [`Admin::act_on_jobs`].
    pub async fn change_jobs(
        &self,
        action: BulkAction,
        selection: &JobSelection,
        progress: impl FnMut(BulkProgress, i64),
    ) -> Result<BulkDone, Error> {
        let done = self.in_chunks(action, false, selection, progress).await?;
        self.store.measure_backlogs_unattended().await;

        // A resumed action notifies even if it changed nothing, because the interrupted pass may
        // have made jobs due without notifying the workers.
        let may_be_due = done.jobs > 0 || selection.after.is_some();
        if may_be_due && matches!(action, BulkAction::Retry | BulkAction::Move { .. }) {
            self.store.notify("due").await?;
        }
        Ok(done)
    }

    /// Applies an action to up to 200 jobs, one at a time. Unknown jobs and jobs in a state that
    /// the action does not apply to are ignored; locked jobs are skipped and reported.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for too many ids. After [`ErrorKind::Database`] or
    /// [`ErrorKind::Unreachable`], earlier jobs stay changed.
    pub async fn change_jobs_by_id(
        &self,
        action: BulkAction,
        ids: &[i64],
    ) -> Result<BulkDone, Error> {
        let done = self.one_by_one(action, ids, false).await?;

        self.store.measure_backlogs_unattended().await;
        if done.jobs > 0 && matches!(action, BulkAction::Retry | BulkAction::Move { .. }) {
            self.store.notify("due").await?;
        }
        Ok(done)
    }

    /// Counts the jobs that [`Admin::change_jobs_by_id`] would change.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for too many ids.
    pub async fn preview_jobs_by_id(&self, action: BulkAction, ids: &[i64]) -> Result<i64, Error> {
        Ok(self.one_by_one(action, ids, true).await?.jobs)
    }

    /// Applies an action to each of these jobs, or with `dry_run` only counts.
    async fn one_by_one(
        &self,
        action: BulkAction,
        ids: &[i64],
        dry_run: bool,
    ) -> Result<BulkDone, Error> {
        if ids.len() > IDS_MAX {
            let message = format!("at most {IDS_MAX} jobs at a time; select more with a filter");
            return Err(Invalid::new("ids", message).into());
        }

        let ids: BTreeSet<i64> = ids.iter().copied().collect();
        let names: Vec<String> = ids.iter().map(i64::to_string).collect();
        let store = self.store.acting(action.name(), format!("jobs {}", names.join(", ")));

        let any = JobSelection::default();
        let mut done = BulkDone { jobs: 0, left: 0 };
        for (table, of_finished) in [(Jobs::Unfinished, false), (Jobs::Finished, true)] {
            let states = names_in_table(action.states(), of_finished);
            if states.is_empty() {
                continue;
            }
            for id in &ids {
                let range = IdRange { is_by_id: true, ..IdRange::only(*id) };
                let chunk = store.bulk(table, action, dry_run, &any, &states, range).await?;
                done.jobs += chunk.changed;
                done.left += i64::from(!chunk.left.is_empty());
            }
        }
        Ok(done)
    }

    /// Applies an action, or with `dry_run` only counts, first for the unfinished jobs and then for
    /// the finished ones. `progress` also gets the number of jobs that are skipped because of
    /// locks.
    async fn in_chunks(
        &self,
        action: BulkAction,
        dry_run: bool,
        selection: &JobSelection,
        mut progress: impl FnMut(BulkProgress, i64),
    ) -> Result<BulkDone, Error> {
        let states = states(action, selection)?;
        let mut left = 0;
        let count = |locked: &Vec<i64>| i64::try_from(locked.len()).unwrap_or(i64::MAX);

        let mut at = self.bulk_start(selection).await?;
        progress(at, 0);

        // One audit entry covers all chunks.
        let store = self.store.acting(action.name(), selection);

        for (table, of_finished) in [(Jobs::Unfinished, false), (Jobs::Finished, true)] {
            let state_names = names_in_table(&states, of_finished);
            if state_names.is_empty() || (at.of_finished && !of_finished) {
                continue;
            }
            if at.of_finished != of_finished {
                at = BulkProgress { of_finished, looked_up_to: 0, ..at };
            }

            let mut locked = Vec::new();
            loop {
                let range = IdRange { after: at.looked_up_to, up_to: at.last_id, is_by_id: false };
                let chunk =
                    store.bulk(table, action, dry_run, selection, &state_names, range).await?;
                at.jobs += chunk.changed;
                at.looked_up_to = chunk.last_id.unwrap_or(at.last_id);
                locked.extend(chunk.left);
                progress(at, left + count(&locked));
                if chunk.is_last {
                    break;
                }
            }

            if !locked.is_empty() {
                let retry =
                    retry_locked(&store, table, action, selection, &state_names, &mut locked);
                at.jobs += retry.await?;
                progress(at, left + count(&locked));
            }
            left += count(&locked);
        }

        Ok(BulkDone { jobs: at.jobs, left })
    }

    /// Returns the position at which an action starts or resumes.
    async fn bulk_start(&self, selection: &JobSelection) -> Result<BulkProgress, Error> {
        if let Some(cursor) = &selection.after {
            return Ok(BulkProgress::parse(cursor)?);
        }
        let last_id = self.store.last_job_id().await?;
        Ok(BulkProgress { jobs: 0, of_finished: false, looked_up_to: 0, last_id })
    }
}

/// Retries locked jobs one by one until none is left or time runs out. Returns how many changed.
async fn retry_locked(
    store: &Store,
    table: Jobs,
    action: BulkAction,
    selection: &JobSelection,
    state_names: &[&str],
    locked: &mut Vec<i64>,
) -> Result<i64, Error> {
    let started = Instant::now();
    let mut wait = LOCKED_RETRY_DELAY;
    let mut changed = 0;

    while !locked.is_empty() && started.elapsed() < LOCKED_TIMEOUT {
        tokio::time::sleep(wait).await;
        wait *= 2;

        let mut remaining = Vec::new();
        for (index, id) in locked.iter().enumerate() {
            if started.elapsed() >= LOCKED_TIMEOUT {
                remaining.extend_from_slice(&locked[index..]);
                break;
            }

            let range = IdRange::only(*id);
            let chunk = store.bulk(table, action, false, selection, state_names, range).await?;
            changed += chunk.changed;
            remaining.extend(chunk.left);
        }
        *locked = remaining;
    }
    Ok(changed)
}

/// Names the finished or the unfinished states among `states`.
fn names_in_table(states: &[JobView], of_finished: bool) -> Vec<&'static str> {
    let of_table = states.iter().filter(|view| view.stored().is_final() == of_finished);
    of_table.map(|view| view.as_str()).collect()
}

/// Returns the selected states, after checking that the action applies to them.
fn states(action: BulkAction, selection: &JobSelection) -> Result<Vec<JobView>, Error> {
    let possible = action.states();
    if selection.states.is_empty() {
        return Ok(possible.to_vec());
    }

    match selection.states.iter().find(|view| !possible.contains(view)) {
        None => Ok(selection.states.clone()),
        Some(invalid) => {
            let state_names: Vec<&str> = possible.iter().map(|view| view.as_str()).collect();
            let message = format!("state: this action does not apply to a job that is {invalid}");
            Err(Error::new(ErrorKind::Invalid, message)
                .with_field("state")
                .with_hint(format!("it applies to: {}", state_names.join(", "))))
        }
    }
}
