//! The order within a *run*: the consecutive jobs of one key that a pipelined subscription's
//! handler has taken together.
//!
//! A job follows its predecessor as soon as that has completed, although the database does not know
//! that yet. After any other end, the rest of the run returns to pending unstarted.

use std::collections::{HashMap, VecDeque};

use super::supervisor::SupervisedJob;
use crate::engine::settle::RunId;

/// The jobs that wait for an earlier job of their run.
#[derive(Default)]
pub(super) struct Followers {
    /// Has an entry for each run of which a job was admitted and has not ended.
    by_run: HashMap<RunId, VecDeque<SupervisedJob>>,
}

impl Followers {
    /// Returns the job if it may start, and otherwise keeps it. Jobs must come in order.
    pub(super) fn admit(&mut self, job: SupervisedJob) -> Option<SupervisedJob> {
        let Some(run) = job.result.run() else { return Some(job) };
        if let Some(waiting) = self.by_run.get_mut(&run) {
            waiting.push_back(job);
            return None;
        }

        self.by_run.insert(run, VecDeque::new());
        Some(job)
    }

    fn take_after(&mut self, job: &SupervisedJob) -> Option<SupervisedJob> {
        self.by_run.get_mut(&job.result.run()?)?.pop_front()
    }

    /// Returns the job that may start now that `job` has ended. If the run does not `go_on`, its
    /// rest is added to `unstarted` instead.
    pub(super) fn follow(
        &mut self,
        job: &SupervisedJob,
        goes_on: bool,
        unstarted: &mut Vec<SupervisedJob>,
    ) -> Option<SupervisedJob> {
        let next = if goes_on { self.take_after(job) } else { None };
        if next.is_none() {
            unstarted.extend(self.by_run.remove(&job.result.run()?)?);
        }
        next
    }

    /// Takes all jobs that still wait.
    pub(super) fn into_rest(self) -> impl Iterator<Item = SupervisedJob> {
        self.by_run.into_values().flatten()
    }
}
