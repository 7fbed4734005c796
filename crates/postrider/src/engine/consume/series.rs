//! The order within a *series*: the consecutive jobs of one key that a pipelined subscription's
//! handler has taken together.
//!
//! A job starts as soon as its predecessor has completed, although the database does not know
//! that yet. After any other end, the rest of the series returns to pending unstarted.

use std::collections::{HashMap, VecDeque};

use super::supervisor::SupervisedJob;
use crate::engine::settle::SeriesId;

/// The jobs that wait for an earlier job of their series.
#[derive(Default)]
pub(super) struct Successors {
    /// Has an entry for each series of which a job was admitted and has not ended.
    by_series: HashMap<SeriesId, VecDeque<SupervisedJob>>,
}

impl Successors {
    /// Returns the job if it may start, and otherwise keeps it. Jobs must come in order.
    pub(super) fn admit(&mut self, job: SupervisedJob) -> Option<SupervisedJob> {
        let Some(series) = job.result.series() else { return Some(job) };
        if let Some(waiting) = self.by_series.get_mut(&series) {
            waiting.push_back(job);
            return None;
        }

        self.by_series.insert(series, VecDeque::new());
        Some(job)
    }

    fn take_after(&mut self, job: &SupervisedJob) -> Option<SupervisedJob> {
        self.by_series.get_mut(&job.result.series()?)?.pop_front()
    }

    /// Returns the job that may start now that `job` has ended. If the series does not `go_on`, its
    /// rest is added to `unstarted` instead.
    pub(super) fn next_after(
        &mut self,
        job: &SupervisedJob,
        goes_on: bool,
        unstarted: &mut Vec<SupervisedJob>,
    ) -> Option<SupervisedJob> {
        let next = if goes_on { self.take_after(job) } else { None };
        if next.is_none() {
            unstarted.extend(self.by_series.remove(&job.result.series()?)?);
        }
        next
    }

    /// Takes all jobs that still wait.
    pub(super) fn into_rest(self) -> impl Iterator<Item = SupervisedJob> {
        self.by_series.into_values().flatten()
    }
}
