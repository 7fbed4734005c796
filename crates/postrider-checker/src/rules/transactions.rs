//! The rules about the write-ahead log: each committed transaction must be a legal step.
//!
//! No fault excuses anything here. Rows from before the witness started are unknown, and are judged
//! only from their first change on. The parts of one statement write in no defined order, so the
//! rules look at whole transactions.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::Tally;
use crate::id::{Id, id};
use crate::violation::Subject;
use crate::{Change, JobRow, Rule, Source};

/// The most jobs of a key that are examined on each side of a claimed one. The nearest suffice,
/// because each job of a longer claim is examined in turn.
const NEIGHBOURS_MAX: usize = 32;

/// The tables as the log has shown them so far.
#[derive(Default)]
pub(super) struct Tables {
    transactions: u64,
    jobs: HashMap<i64, Job>,
    /// The session of each lease.
    leases: HashMap<i64, String>,
    /// The highest limit that each subscription has had, since a claim may overlap a change.
    limits: HashMap<i64, i64>,
    /// The subscriptions that are or were batched.
    batched: HashSet<i64>,
    /// The subscriptions that are or were pipelined or without batches, so that one lease may have
    /// several jobs of a key.
    with_series: HashSet<i64>,
    /// The subscriptions that are or were pipelined to a sink, whose leases may be consecutive.
    following: HashSet<i64>,
    /// The sequence, position and id of ordered jobs.
    ordered: BTreeSet<(Id, i64, i64)>,
    /// The lane and id of running jobs.
    running: BTreeSet<(i64, i64)>,
    /// The events and recipients that have got a job.
    deliveries: HashSet<Id>,
}

struct Job {
    lane: Option<i64>,
    /// Its place in its lane, or its event's seq in a batched subscription.
    position: Option<i64>,
    key: Option<Id>,
    /// Names the jobs that must run in order: those of its lane, or of its key in a batched
    /// subscription, where they may be in two lanes.
    sequence: Option<Id>,
    token: Option<i64>,
    /// The transaction that inserted the job, if it was seen and was not a retry.
    inserted: Option<u64>,
    was_claimed: bool,
    is_fanout: bool,
}

/// What one transaction wrote.
#[derive(Default)]
struct Written {
    events: HashSet<i64>,
    /// Events that were fanned out or set aside.
    handled: HashSet<i64>,
    jobs: HashSet<i64>,
    finished: HashSet<i64>,
    retried: HashSet<i64>,
    lane_limits: HashMap<i64, i64>,
    /// The last lease of each known job that it changed, or `None` if the job was only pending.
    leases: HashMap<i64, Option<i64>>,
    /// The jobs that it updated and whose earlier state is unknown. Any session may have leased
    /// them.
    unknown: HashSet<i64>,
}

fn flag(tally: &mut Tally, rule: Rule, event: Option<i64>, jobs: &[i64], summary: String) {
    let subject =
        Subject { events: Vec::from_iter(event), jobs: jobs.to_vec(), ..Subject::default() };
    tally.flag(rule, Source::Wal, subject, summary);
}

impl Tables {
    pub(super) fn commit(&mut self, changes: &[Change], tally: &mut Tally) {
        self.transactions += 1;
        let mut written = self.index(changes);

        let mut claims = Vec::new();
        for change in changes {
            match change {
                Change::JobInserted(row) => {
                    let is_new = !written.retried.contains(&row.id);
                    if is_new {
                        self.check_unique(row, tally);
                    }
                    written.leases.insert(row.id, row.token);
                    self.put(row, is_new.then_some(self.transactions), false, row.key);
                }
                Change::JobUpdated(row) if self.update(row, &mut written, tally) => {
                    claims.push(row);
                }
                Change::JobDeleted(job) => {
                    if let Some(old) = self.remove(*job) {
                        written.leases.insert(*job, old.token);
                    }
                }
                _ => {}
            }
        }

        for row in claims {
            self.check_order(row, tally);
            self.check_one_lease(row, tally);
            self.check_limit(row, &written, tally);
        }

        for change in changes {
            check_whole(change, &written, tally);
            self.check_left(change, &written, tally);
            self.check_session(change, &written, tally);
        }

        for change in changes {
            if let Change::LeaseDeleted(token) = change {
                self.leases.remove(token);
            }
        }
    }

    fn index(&mut self, changes: &[Change]) -> Written {
        let mut written = Written::default();
        for change in changes {
            match change {
                Change::Start => *self = Self::default(),
                Change::Subscription { id, running_max, .. } => {
                    let limit = self.limits.entry(*id).or_default();
                    *limit = running_max.unwrap_or(i64::MAX).max(*limit);
                    if !changes.contains(&Change::Batched(*id)) {
                        self.with_series.insert(*id);
                    }
                }
                Change::Batched(id) => _ = self.batched.insert(*id),
                Change::Pipelined(id) => _ = self.with_series.insert(*id),
                Change::PipelinedSink(id) => _ = self.following.insert(*id),
                Change::LaneLimit { lane, running_max } => {
                    _ = written.lane_limits.insert(*lane, *running_max);
                }
                Change::Lease { token, session } => _ = self.leases.insert(*token, session.clone()),
                Change::Event { seq, .. } => _ = written.events.insert(*seq),
                Change::SetAside(seq) | Change::FannedOut { seq, .. } => {
                    _ = written.handled.insert(*seq);
                }
                Change::JobInserted(row) => _ = written.jobs.insert(row.id),
                Change::Finished { job, .. } => _ = written.finished.insert(*job),
                Change::HistoryDeleted(job) => _ = written.retried.insert(*job),
                _ => {}
            }
        }
        written
    }

    /// Returns a job's sequence and its position in it.
    fn locate(&self, row: &JobRow, key: Option<Id>) -> (Option<Id>, Option<i64>) {
        if self.batched.contains(&row.subscription) {
            let sequence = row.lane.and(key).map(|key| id(&(row.subscription, key)));
            (sequence, row.position.and(row.event))
        } else {
            (row.lane.map(i64::cast_unsigned), row.position)
        }
    }

    fn put(&mut self, row: &JobRow, inserted: Option<u64>, was_claimed: bool, key: Option<Id>) {
        let (sequence, position) = self.locate(row, key);

        let &JobRow { id, lane, token, is_fanout, .. } = row;
        self.remove(id);
        self.ordered
            .extend(sequence.zip(position).map(|(sequence, position)| (sequence, position, id)));
        self.running.extend(token.and(lane).map(|lane| (lane, id)));

        let was_claimed = was_claimed || token.is_some();
        self.jobs.insert(
            id,
            Job { lane, position, key, sequence, token, inserted, was_claimed, is_fanout },
        );
    }

    fn remove(&mut self, id: i64) -> Option<Job> {
        let job = self.jobs.remove(&id)?;
        if let Some(lane) = job.lane {
            self.running.remove(&(lane, id));
            self.ordered.remove(&(job.sequence.unwrap_or(0), job.position.unwrap_or(0), id));
        }
        Some(job)
    }

    /// Applies an update, and returns whether it is a claim.
    fn update(&mut self, row: &JobRow, written: &mut Written, tally: &mut Tally) -> bool {
        let Some(old) = self.remove(row.id) else {
            written.unknown.insert(row.id);
            self.put(row, None, false, row.key);
            return false;
        };

        let stays = (old.sequence, old.position) == self.locate(row, old.key);
        self.put(row, old.inserted.filter(|_| stays), old.was_claimed && stays, old.key);
        let lease = written.leases.entry(row.id).or_default();
        *lease = row.token.or(old.token).or(*lease);

        let Some(token) = row.token.filter(|_| row.token != old.token) else { return false };
        tally.case(Rule::Stale, Source::Wal);
        if let Some(earlier) = old.token {
            let summary =
                format!("lease {token} claimed job {} while lease {earlier} held it", row.id);
            flag(tally, Rule::Stale, None, &[row.id], summary);
        }
        true
    }

    fn check_unique(&mut self, row: &JobRow, tally: &mut Tally) {
        if self.jobs.contains_key(&row.id) {
            tally.case(Rule::Duplicate, Source::Wal);
            let summary = format!("job {} is stored in two rows", row.id);
            return flag(tally, Rule::Duplicate, None, &[row.id], summary);
        }

        let Some(seq) = row.event.filter(|_| row.is_fanout) else { return };
        tally.case(Rule::Duplicate, Source::Wal);
        if !self.deliveries.insert(id(&(seq, row.subscription, row.endpoint))) {
            let summary =
                format!("event {seq} got a second job for subscription {}", row.subscription);
            flag(tally, Rule::Duplicate, Some(seq), &[], summary);
        }
    }

    fn check_order(&self, row: &JobRow, tally: &mut Tally) {
        let Some(job @ &Job { sequence: Some(sequence), position: Some(position), .. }) =
            self.jobs.get(&row.id)
        else {
            return;
        };

        tally.case(Rule::Order, Source::Wal);
        // Concurrent commits may become visible in another order than the log's, so a predecessor
        // counts only if the claim must have seen it. Relays take turns on a key.
        let was_visible = |other: &Job| {
            other.was_claimed
                || other.inserted.zip(job.inserted).is_some_and(|(first, second)| {
                    first == second || (first < second && other.is_fanout && job.is_fanout)
                })
        };

        let takes_series = !self.batched.contains(&row.subscription)
            || self.with_series.contains(&row.subscription);
        let is_passed = |other: &Job| {
            if other.token == job.token {
                !takes_series
            } else {
                was_visible(other) && !self.may_come_after(row, other)
            }
        };

        let before =
            self.ordered.range((sequence, i64::MIN, i64::MIN)..(sequence, position, row.id));
        let mut before = before.rev().take(NEIGHBOURS_MAX).map(|&(_, _, id)| id);
        let passed = before.find(|id| self.jobs.get(id).is_some_and(is_passed));
        if let Some(passed) = passed {
            let summary =
                format!("job {} was claimed before job {passed} of its key had finished", row.id);
            flag(tally, Rule::Order, None, &[row.id, passed], summary);
        }
    }

    /// Checks that a job which came late does not start beside a later one of its key. In a batched
    /// subscription, no lane prevents that.
    fn check_one_lease(&self, row: &JobRow, tally: &mut Tally) {
        let job = self.jobs.get(&row.id).filter(|_| self.batched.contains(&row.subscription));
        let Some(job @ &Job { sequence: Some(sequence), position: Some(position), .. }) = job
        else {
            return;
        };

        let runs_elsewhere = |other: &Job| {
            other.token.is_some() && other.token != job.token && !self.may_come_after(row, other)
        };
        let rest =
            self.ordered.range((sequence, position, row.id)..=(sequence, i64::MAX, i64::MAX));
        let mut after = rest.skip(1).take(NEIGHBOURS_MAX).map(|&(_, _, id)| id);

        if let Some(later) = after.find(|id| self.jobs.get(id).is_some_and(runs_elsewhere)) {
            let summary = format!(
                "job {} was claimed while another lease had job {later} of its key",
                row.id
            );
            flag(tally, Rule::Order, None, &[row.id, later], summary);
        }
    }

    /// Whether a claimed job may run beside another of its key, because one session has both of a
    /// pipelined sink. A lease from before the witness started may be that session's.
    fn may_come_after(&self, row: &JobRow, other: &Job) -> bool {
        let (Some(token), Some(other_token)) = (row.token, other.token) else { return false };
        let Some(session) = self.leases.get(&token) else { return false };

        self.following.contains(&row.subscription)
            && self.leases.get(&other_token).is_none_or(|other| other == session)
    }

    fn check_limit(&self, row: &JobRow, written: &Written, tally: &mut Tally) {
        let Some(lane) = row.lane.filter(|_| row.position.is_none()) else { return };
        let Some(&most) = written.lane_limits.get(&lane).or(self.limits.get(&row.subscription))
        else {
            return;
        };

        tally.case(Rule::Limit, Source::Wal);
        let running = self.running.range((lane, i64::MIN)..=(lane, i64::MAX));
        let count = running.clone().count() as i64;
        if count > most {
            let jobs: Vec<i64> = running.rev().take(8).map(|&(_, id)| id).collect();
            let summary = format!(
                "the lane of job {} ran {count} jobs at once, with a limit of {most}",
                row.id
            );
            flag(tally, Rule::Limit, None, &jobs, summary);
        }
    }

    /// Checks that a finished job did not stay in its batch.
    fn check_left(&self, change: &Change, written: &Written, tally: &mut Tally) {
        let Change::Finished { job, state, .. } = change else { return };
        tally.case(Rule::Duplicate, Source::Wal);
        if self.jobs.contains_key(job) && !written.retried.contains(job) {
            let summary = format!("job {job} was {state}, but is still unfinished");
            flag(tally, Rule::Duplicate, None, &[*job], summary);
        }
    }

    /// Checks that a result comes from the session that had leased the job.
    fn check_session(&self, change: &Change, written: &Written, tally: &mut Tally) {
        let (Change::Finished { job, session: Some(session), .. }
        | Change::Attempt { job, session: Some(session), .. }) = change
        else {
            return;
        };

        let holder = match written.leases.get(job) {
            Some(None) if !written.unknown.contains(job) => "no session",
            Some(Some(token)) if self.leases.contains_key(token) => &self.leases[token],
            _ => return,
        };

        tally.case(Rule::Stale, Source::Wal);
        if holder != session {
            let summary = format!("session {session} settled job {job}, which {holder} held");
            flag(tally, Rule::Stale, None, &[*job], summary);
        }
    }
}

/// Checks that a change was committed together with its counterpart.
fn check_whole(change: &Change, written: &Written, tally: &mut Tally) {
    let (event, job, problem) = match *change {
        Change::Owed(seq) => {
            let problem = (!written.events.contains(&seq)).then_some("is owed, but was not stored");
            (Some(seq), None, problem)
        }
        Change::Taken(seq) => {
            let is_lost = !written.handled.contains(&seq);
            (Some(seq), None, is_lost.then_some("is no longer owed, but was not fanned out"))
        }
        Change::FannedOut { seq, ref jobs } => {
            let exists = |job| written.jobs.contains(job) || written.finished.contains(job);
            let is_lost = !jobs.iter().all(exists);
            (Some(seq), None, is_lost.then_some("was fanned out to a job that was not created"))
        }
        Change::JobDeleted(job) => {
            let is_lost = !written.finished.contains(&job);
            (None, Some(job), is_lost.then_some("was deleted without a result"))
        }
        _ => return,
    };

    tally.case(Rule::Lost, Source::Wal);
    if let (Some(problem), Some(number)) = (problem, event.or(job)) {
        let noun = if event.is_some() { "event" } else { "job" };
        flag(tally, Rule::Lost, event, job.as_slice(), format!("{noun} {number} {problem}"));
    }
}
