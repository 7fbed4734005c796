//! The line of jobs in front of a sink: which of them make its next call, and when their ends go to
//! the settler.

use std::collections::{HashMap, VecDeque};
use std::time::Duration;

use tokio::time::Instant;

use super::runs::Followers;
use super::supervisor::SupervisedJob;

/// How long the ends of a run's first jobs wait for the others, to be settled together.
const GATHER: Duration = Duration::from_millis(100);
/// How long a claim's runs go on while followers take up all the slots that they may. They then
/// return to pending, so that other keys get their turn.
const CROWDED_MAX: Duration = Duration::from_secs(1);

/// The jobs that a serial consumer has taken and not yet passed to the settler.
#[derive(Default)]
pub(super) struct Line {
    /// The jobs that may start, oldest first.
    ready: VecDeque<SupervisedJob>,
    followers: Followers,
    /// The jobs of runs, by their lease and lane. Settling only some would split their rows.
    gathering: HashMap<(i64, i64), Gathered>,
    /// The sum of their `followed`.
    followed: usize,
}

/// The jobs of runs that one claim has taken from one lane.
struct Gathered {
    ended: Vec<SupervisedJob>,
    unfinished: usize,
    /// How many of them came after another of their run.
    followed: usize,
    claimed_at: Instant,
    settled_at: Instant,
}

impl Line {
    pub(super) fn is_empty(&self) -> bool {
        self.ready.is_empty()
    }

    /// Returns how many of the jobs came after another of their run.
    pub(super) fn followed(&self) -> usize {
        self.followed
    }

    pub(super) fn add(&mut self, jobs: Vec<SupervisedJob>) {
        let now = Instant::now();
        let new = || Gathered {
            ended: Vec::new(),
            unfinished: 0,
            followed: 0,
            claimed_at: now,
            settled_at: now,
        };

        for job in jobs {
            let group = group_of(&job);
            let first = self.followers.admit(job);
            if let Some(group) = group {
                let gathered = self.gathering.entry(group).or_insert_with(new);
                gathered.unfinished += 1;
                gathered.followed += usize::from(first.is_none());
                self.followed += usize::from(first.is_none());
            }
            self.ready.extend(first);
        }
    }

    /// Takes up to `most` jobs. With `takes_runs`, each is followed by the rest of its run.
    pub(super) fn next_call(&mut self, most: usize, takes_runs: bool) -> Vec<SupervisedJob> {
        let mut jobs: Vec<SupervisedJob> = Vec::new();
        while jobs.len() < most {
            let last = jobs.last().filter(|_| takes_runs);
            let next = last.and_then(|last| self.followers.take_after(last));
            let Some(next) = next.or_else(|| self.ready.pop_front()) else { break };
            jobs.push(next);
        }
        jobs
    }

    /// Lets the runs of a call go on, but no old ones if the line `is_crowded`. Returns the jobs
    /// that are to be settled now.
    pub(super) fn end_call(
        &mut self,
        mut jobs: Vec<SupervisedJob>,
        is_crowded: bool,
    ) -> Vec<SupervisedJob> {
        let now = Instant::now();
        let mut unstarted = Vec::new();

        for of_run in jobs.chunk_by(|one, next| one.result.run() == next.result.run()) {
            let last = &of_run[of_run.len() - 1];
            let gathered = group_of(last).and_then(|group| self.gathering.get(&group));
            let must_yield =
                is_crowded && gathered.is_some_and(|it| now >= it.claimed_at + CROWDED_MAX);

            let goes_on = last.result.end.is_done() && !must_yield;
            self.ready.extend(self.followers.follow(last, goes_on, &mut unstarted));
        }
        jobs.append(&mut unstarted);

        let mut to_settle = Vec::new();
        for job in jobs {
            match group_of(&job).and_then(|group| self.gathering.get_mut(&group)) {
                Some(gathered) => {
                    gathered.unfinished -= 1;
                    gathered.ended.push(job);
                }
                None => to_settle.push(job),
            }
        }

        self.gathering.retain(|_, gathered| {
            if gathered.unfinished == 0 || now >= gathered.settled_at + GATHER {
                to_settle.append(&mut gathered.ended);
                gathered.settled_at = now;
            }
            if gathered.unfinished == 0 {
                self.followed -= gathered.followed;
            }
            gathered.unfinished > 0
        });
        to_settle
    }
}

/// Returns the lease and the lane of a job that is part of a run.
fn group_of(job: &SupervisedJob) -> Option<(i64, i64)> {
    let lane = job.result.terms.lane.filter(|lane| lane.run.is_some())?;
    Some((job.result.lease.token, lane.id))
}
