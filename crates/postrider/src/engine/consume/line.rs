//! The line of jobs in front of a sink: which of them make its next call, and when their ends go to
//! the settler.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::chain::{ChainedLease, Link};
use super::runs::Followers;
use super::supervisor::SupervisedJob;

/// How long the ends of a run's first jobs wait for the others, to be settled together.
const GATHER: Duration = Duration::from_millis(100);
/// A lease is slow if some of its jobs are still in the line after calls of this total duration.
const SLOW: Duration = Duration::from_millis(250);
/// The most that one call counts towards that, because a stalled broker is no fault of a key.
const COUNTED_MAX: Duration = Duration::from_millis(25);
/// How long a claim's runs go on while followers take up all the slots that they may. They then
/// return to pending, so that other keys get their turn.
const CROWDED_MAX: Duration = Duration::from_secs(1);

/// The jobs that a serial consumer has taken and not yet passed to the settler.
#[derive(Default)]
pub(super) struct Line {
    /// The jobs that may start, oldest first.
    ready: VecDeque<SupervisedJob>,
    followers: Followers,
    /// The jobs of runs, oldest lease first. Settling only some would split their rows.
    groups: Vec<Group>,
    /// The jobs outside of runs that have ended.
    ended: Vec<SupervisedJob>,
}

/// The jobs of runs that one claim has taken from one lane.
struct Group {
    id: GroupId,
    lease: Arc<ChainedLease>,
    ended: Vec<SupervisedJob>,
    unfinished: usize,
    /// How many of them came after another of their run.
    followed: usize,
    /// The time of the calls since its claim, as it counts towards [`SLOW`].
    waited: Duration,
    claimed_at: Instant,
    settled_at: Instant,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct GroupId {
    token: i64,
    lane: i64,
}

impl Line {
    /// Whether no job may start.
    pub(super) fn is_empty(&self) -> bool {
        self.ready.is_empty()
    }

    /// Returns how many of the jobs came after another of their run.
    pub(super) fn followed(&self) -> usize {
        self.groups.iter().map(|group| group.followed).sum()
    }

    /// Adds the jobs of a claim. Those whose run was interrupted meanwhile end unstarted.
    pub(super) fn add(&mut self, jobs: Vec<SupervisedJob>, link: &Link) {
        let interrupted = link.interrupted_meanwhile();

        for job in jobs {
            let Some(id) = GroupId::of(&job) else {
                self.ready.push_back(job);
                continue;
            };
            let index = self.position(id).unwrap_or_else(|| {
                self.groups.push(Group::new(id, Arc::clone(&link.lease)));
                self.groups.len() - 1
            });

            self.groups[index].unfinished += 1;
            if job.result.run().is_some_and(|run| interrupted.contains(&run)) {
                self.groups[index].end(job);
            } else if let Some(first) = self.followers.admit(job) {
                self.ready.push_back(first);
            } else {
                self.groups[index].followed += 1;
            }
        }
    }

    /// Takes up to `most` jobs. With `takes_runs`, each is followed by the rest of its run.
    pub(super) fn next_call(&mut self, most: usize, takes_runs: bool) -> Vec<SupervisedJob> {
        let mut jobs: Vec<SupervisedJob> = Vec::with_capacity(most.min(self.ready.len()));
        while jobs.len() < most {
            let last = jobs.last().filter(|_| takes_runs);
            let next = last.and_then(|last| self.followers.take_after(last));
            let Some(next) = next.or_else(|| self.ready.pop_front()) else { break };
            jobs.push(next);
        }
        jobs
    }

    /// Lets the runs of a call go on, but no old ones if the line `is_crowded`.
    pub(super) fn end_call(&mut self, jobs: Vec<SupervisedJob>, took: Duration, is_crowded: bool) {
        let now = Instant::now();
        let mut unstarted = Vec::new();

        for of_run in jobs.chunk_by(|one, next| one.result.run() == next.result.run()) {
            let last = &of_run[of_run.len() - 1];
            let is_old = |index: usize| now >= self.groups[index].claimed_at + CROWDED_MAX;
            let must_yield = is_crowded && self.group_of(last).is_some_and(is_old);

            let goes_on = last.result.end.is_done() && !must_yield;
            self.ready.extend(self.followers.follow(last, goes_on, &mut unstarted));
        }

        for job in jobs.into_iter().chain(unstarted) {
            match self.group_of(&job) {
                Some(index) => self.groups[index].end(job),
                None => self.ended.push(job),
            }
        }

        for group in self.groups.iter_mut().filter(|group| group.unfinished > 0) {
            group.waited += took.min(COUNTED_MAX);
            if group.waited >= SLOW {
                group.lease.mark_slow();
            }
        }
    }

    /// Takes the jobs that are to be settled now.
    pub(super) fn take_ended(&mut self) -> Vec<SupervisedJob> {
        let now = Instant::now();
        let mut ended = std::mem::take(&mut self.ended);

        // A run may go on in a later group of its lane. If that were settled first, a crash would
        // repeat the run's earlier jobs without the later ones.
        let mut waiting_lanes = Vec::new();
        self.groups.retain_mut(|group| {
            let is_due = group.unfinished == 0 || now >= group.settled_at + GATHER;
            if !is_due || waiting_lanes.contains(&group.id.lane) {
                waiting_lanes.push(group.id.lane);
                return true;
            }

            ended.append(&mut group.ended);
            group.settled_at = now;
            group.unfinished > 0
        });
        ended
    }

    /// Returns the index of a job's group.
    fn group_of(&self, job: &SupervisedJob) -> Option<usize> {
        self.position(GroupId::of(job)?)
    }

    fn position(&self, id: GroupId) -> Option<usize> {
        self.groups.iter().rposition(|group| group.id == id)
    }
}

impl Group {
    fn new(id: GroupId, lease: Arc<ChainedLease>) -> Self {
        let now = Instant::now();
        Self {
            id,
            lease,
            ended: Vec::new(),
            unfinished: 0,
            followed: 0,
            waited: Duration::ZERO,
            claimed_at: now,
            settled_at: now,
        }
    }

    fn end(&mut self, job: SupervisedJob) {
        if let Some(run) = job.result.run().filter(|_| !job.result.end.is_done()) {
            self.lease.interrupt(run);
        }
        self.unfinished -= 1;
        self.ended.push(job);
    }
}

impl GroupId {
    /// Returns the group of a job that is part of a run.
    fn of(job: &SupervisedJob) -> Option<Self> {
        let lane = job.result.terms.lane.filter(|lane| lane.run.is_some())?;
        Some(Self { token: job.result.lease.token, lane: lane.id })
    }
}
