//! The line: the jobs of a stream that its owner has in memory, in the order of each key.
//!
//! It knows no database and reads no clock. Two rules keep the order:
//!
//! - A key has one queue. Only its first job is in a call, or a series from its front if the sink
//!   keeps the order within a call.
//! - When a job is not delivered, its key is *stopped*. The rest of its queue ends unstarted, and
//!   so does every job of the key that arrives later. The stop lasts until those ends are written.
//!   The database then has the key's jobs pending again, and hands them out from the first.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet, VecDeque};
use std::time::Duration;

use tokio::time::Instant;

use super::policy::{self, COUNTED_MAX, KeyFacts, LineFacts, Place};

/// How long the ends of a lease's first jobs wait for the others. Writing only some splits a row.
const GATHER: Duration = Duration::from_millis(100);
/// How long the ends of a whole lease wait for a fan-out to take them along.
const RIDE_WAIT: Duration = Duration::from_millis(50);
/// A line has more than `LIMIT_SAFE` jobs only as far as their payloads fit into `BYTES_MAX`.
const LIMIT_SAFE: usize = 2_000;
const BYTES_MAX: usize = 32 * 1024 * 1024;
/// A call takes no further job once it has payloads of this size, so that it fits into a timeout.
const CALL_BYTES: usize = 8 * 1024 * 1024;

/// What the line needs to know of a job.
pub(super) trait Job {
    /// What is left of the job once it has ended.
    type End;

    /// The id of the lane that its key has.
    fn key(&self) -> i64;

    fn lease(&self) -> i64;

    /// The size of its payload.
    fn bytes(&self) -> usize;

    /// Whether a call has delivered it.
    fn is_delivered(&self) -> bool;

    /// Makes it return to the database as it came, because it gets no call.
    fn unstarted(self) -> Self;

    /// Whether its row can be completed as a whole, and without a change to a lane.
    fn may_ride(&self) -> bool;

    fn end(self) -> Self::End;
}

/// The jobs of one stream, from their claim until their ends are taken to be written.
pub(super) struct Line<J: Job> {
    /// The most jobs that claims bring into the line, if their payloads are small.
    pub(super) jobs_max: usize,
    /// The most slots that the stream can have now. A queue's limit may leave it fewer than that.
    pub(super) slots: usize,
    /// The mean size of the payloads in the line, when jobs last came.
    mean_bytes: usize,
    /// The first job of each key, unless that is in a call. Oldest first.
    ready: VecDeque<J>,
    /// Has an entry for each key with a job that is ready or in a call: the jobs behind that one,
    /// each with the time on `clock` at which it came.
    queues: HashMap<i64, VecDeque<(Duration, J)>>,
    /// The number of jobs in `queues`.
    waiting: usize,
    stopped: HashSet<i64>,
    /// Oldest first.
    leases: VecDeque<Lease<J::End>>,
    /// The time that calls have taken.
    clock: Duration,
}

/// The progress of one lease.
struct Lease<E> {
    token: i64,
    /// The number of jobs that it brought, and the size of their payloads.
    jobs: usize,
    bytes: usize,
    /// The number of its jobs that have not ended.
    unfinished: usize,
    ends: Vec<E>,
    /// Whether [`Job::may_ride`] holds for all ends so far, and none has been taken.
    may_ride: bool,
    /// When its ends should be written.
    due_at: Instant,
}

/// Ends to write, and the keys that may go on afterwards.
pub(super) struct Ends<E> {
    pub(super) ends: Vec<E>,
    pub(super) stopped: Vec<i64>,
}

impl<J: Job> Line<J> {
    pub(super) fn new(jobs_max: usize) -> Self {
        Self {
            jobs_max,
            slots: jobs_max,
            mean_bytes: 0,
            ready: VecDeque::new(),
            queues: HashMap::new(),
            waiting: 0,
            stopped: HashSet::new(),
            leases: VecDeque::new(),
            clock: Duration::ZERO,
        }
    }

    /// The most jobs that claims bring into the line now.
    pub(super) fn limit_now(&self) -> usize {
        let fitting = BYTES_MAX.checked_div(self.mean_bytes).unwrap_or(usize::MAX);
        self.jobs_max.min(self.slots).min(fitting.max(LIMIT_SAFE))
    }

    /// Whether every job has ended, and every end has been taken.
    pub(super) fn is_empty(&self) -> bool {
        self.leases.is_empty()
    }

    /// Adds the jobs of one lease, which must be in the order of their events.
    pub(super) fn add(&mut self, jobs: Vec<J>, now: Instant) {
        let Some(first) = jobs.first() else { return };
        self.leases.push_back(Lease {
            token: first.lease(),
            jobs: jobs.len(),
            bytes: jobs.iter().map(J::bytes).sum(),
            unfinished: jobs.len(),
            ends: Vec::with_capacity(jobs.len()),
            may_ride: true,
            due_at: now + GATHER,
        });

        let bytes: usize = self.leases.iter().map(|lease| lease.bytes).sum();
        self.mean_bytes = bytes / self.leases.iter().map(|lease| lease.jobs).sum::<usize>();

        for job in jobs {
            if self.stopped.contains(&job.key()) {
                self.end(job.unstarted(), now);
                continue;
            }

            match self.queues.entry(job.key()) {
                Entry::Occupied(mut queue) => {
                    queue.get_mut().push_back((self.clock, job));
                    self.waiting += 1;
                }
                Entry::Vacant(queue) => {
                    queue.insert(VecDeque::new());
                    self.ready.push_back(job);
                }
            }
        }
    }

    /// Takes up to `most` jobs for a call. With `takes_series`, each comes with the rest of its
    /// queue. New jobs join the next call, so a long queue delays no other key.
    pub(super) fn next_call(&mut self, most: usize, takes_series: bool) -> Vec<J> {
        let mut jobs: Vec<J> = Vec::with_capacity(most.min(self.ready.len()));
        let mut bytes = 0;
        while jobs.len() < most && bytes < CALL_BYTES {
            let last = jobs.last().filter(|_| takes_series);
            let next = last.and_then(|last| self.next_of(last.key()));
            let Some(next) = next.or_else(|| self.ready.pop_front()) else { break };
            bytes += next.bytes();
            jobs.push(next);
        }
        jobs
    }

    /// Ends the jobs of a call. Each of their keys goes on, or is stopped.
    pub(super) fn end_call(&mut self, jobs: Vec<J>, took: Duration, now: Instant) {
        self.clock += took.min(COUNTED_MAX);

        let mut jobs = jobs.into_iter().peekable();
        let mut has_failed = false;
        while let Some(job) = jobs.next() {
            let key = job.key();
            has_failed |= !job.is_delivered();
            self.end(job, now);

            if jobs.peek().is_none_or(|next| next.key() != key) {
                self.go_on_or_stop(key, std::mem::take(&mut has_failed), now);
            }
        }
    }

    fn go_on_or_stop(&mut self, key: i64, has_failed: bool, now: Instant) {
        let Some(queue) = self.queues.get(&key) else { return };

        if self.place(queue, has_failed) == Place::LaneForAll {
            self.stopped.insert(key);
            while let Some(job) = self.next_of(key) {
                self.end(job.unstarted(), now);
            }
        }
        match self.next_of(key) {
            Some(next) => self.ready.push_back(next),
            None => _ = self.queues.remove(&key),
        }
    }

    /// Returns the keys of which no further job should come now.
    pub(super) fn keys_away(&self) -> Vec<i64> {
        let is_away =
            |queue: &VecDeque<_>| !queue.is_empty() && self.place(queue, false) != Place::Stream;
        let away = self.queues.iter().filter(|(_, queue)| is_away(queue)).map(|(key, _)| key);
        away.chain(&self.stopped).copied().collect()
    }

    /// When ends should next be written, even if no fan-out takes them along.
    pub(super) fn ends_due_at(&self, now: Instant) -> Option<Instant> {
        if self.stopped.is_empty() { Some(self.leases.front()?.due_at) } else { Some(now) }
    }

    /// Whether the oldest lease has ended, or a key is stopped.
    pub(super) fn has_news(&self) -> bool {
        !self.stopped.is_empty() || self.leases.front().is_some_and(|lease| lease.unfinished == 0)
    }

    /// Takes the ends of the leases that are over or have waited long enough, and all ends if a key
    /// is stopped. Call [`Line::resume`] when they are written.
    ///
    /// A key's jobs may be in several leases. If a later one were settled first, a crash would
    /// repeat the earlier jobs without the later ones. So ends leave in the order of their leases.
    pub(super) fn take_ends(&mut self, now: Instant) -> Ends<J::End> {
        let stopped = Vec::from_iter(self.stopped.iter().copied());
        let is_due = |lease: &&mut Lease<_>| {
            lease.unfinished == 0 || lease.due_at <= now || !stopped.is_empty()
        };

        let mut ends = Vec::new();
        for lease in self.leases.iter_mut().take_while(is_due) {
            lease.may_ride &= lease.ends.is_empty();
            lease.due_at = now + GATHER;
            ends.append(&mut lease.ends);
        }
        self.leases.retain(|lease| lease.unfinished > 0 || !lease.ends.is_empty());
        Ends { ends, stopped }
    }

    /// Takes the ends of the first leases whose rows a fan-out can complete.
    pub(super) fn take_riders(&mut self, ends: &mut Vec<J::End>) {
        while self.leases.front().is_some_and(|lease| lease.unfinished == 0 && lease.may_ride) {
            ends.extend(self.leases.pop_front().into_iter().flat_map(|lease| lease.ends));
        }
    }

    /// Lets stopped keys go on. No claim may be under way, and their ends must be written.
    pub(super) fn resume(&mut self, keys: &[i64]) {
        for key in keys {
            self.stopped.remove(key);
        }
    }

    fn place(&self, queue: &VecDeque<(Duration, J)>, has_failed: bool) -> Place {
        let waited = queue.front().map_or(Duration::ZERO, |(came_at, _)| self.clock - *came_at);
        policy::place(
            KeyFacts { has_failed, waiting: queue.len(), waited },
            LineFacts { waiting: self.waiting, limit: self.limit_now() },
        )
    }

    fn next_of(&mut self, key: i64) -> Option<J> {
        let (_, job) = self.queues.get_mut(&key)?.pop_front()?;
        self.waiting -= 1;
        Some(job)
    }

    fn end(&mut self, job: J, now: Instant) {
        let Some(lease) = self.leases.iter_mut().find(|lease| lease.token == job.lease()) else {
            return;
        };

        if lease.unfinished == lease.jobs {
            lease.due_at = now + GATHER;
        }
        lease.may_ride &= job.may_ride();
        lease.ends.push(job.end());
        lease.unfinished -= 1;
        if lease.unfinished == 0 {
            lease.due_at = if lease.may_ride { now + RIDE_WAIT } else { now };
        }
    }
}
