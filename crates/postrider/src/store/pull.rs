//! What clients that pull ask of the database.
//!
//! How it fails: the database's error. Invariants: what a pull takes is held by a session of its
//! own, so it comes back when that is not renewed, and its places in lanes are free again; a pull
//! that finds nothing leaves nothing behind; one answer is bounded in bytes as well as in number;
//! no answer of a client reaches a job that no pull has.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use time::OffsetDateTime;
use tokio::time::Instant;
use uuid::Uuid;

use super::due::{Bounds, Since};
use super::job_claim::{Tries, terms};
use super::lane::in_lane;
use super::{Claimed, InLane, Param, Store, Taken, Terms, due, micros};
use crate::{Error, JobLease};

/// The version of sessions that no program has: they are those of pulls.
pub(super) const PULL_VERSION: &str = "pull";
/// Once payloads come to so many bytes, a pull hands out no more.
const PULL_BYTES_MAX: usize = 8 * 1024 * 1024;

/// A subscription as a pull finds it.
#[derive(Debug)]
pub(crate) struct Pullable {
    pub(crate) id: i32,
    pub(crate) sink: String,
    /// The queue of its jobs, if that has a limit.
    limited_queue: Option<Arc<str>>,
    /// Whether its jobs are in lanes, by which they have a limit, a rate or an order.
    has_lanes: bool,
    /// The last job that may still be in a lane of an earlier declaration.
    pub(crate) lanes_change_up_to: Option<i64>,
    pub(crate) has_due: bool,
    /// From when on it was looked for what is due, and how long that took.
    look: (Since, Duration),
}

/// From when on to look for what can be pulled, by subscription.
#[derive(Debug, Default)]
pub(super) struct PullBounds(Mutex<HashMap<String, Bounds>>);

impl PullBounds {
    fn lock(&self) -> MutexGuard<'_, HashMap<String, Bounds>> {
        // A bound is whole whoever panicked beside it.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn next(&self, name: &str) -> Since {
        self.lock().get(name).map_or(due::FROM_THE_BEGINNING, Bounds::next)
    }

    /// Takes note of a look, and of the places of the first that it found.
    fn looked(
        &self,
        name: &str,
        (from, took): (Since, Duration),
        reached: [Option<(i16, OffsetDateTime)>; 2],
    ) {
        let mut known = self.lock();
        let bounds = known.entry(name.to_owned()).or_default();
        for reached in reached {
            bounds.looked(from, took, reached.map(|(place, at)| (place, at - due::SLACK)));
        }
    }
}

/// What a failed job has left.
#[derive(Debug)]
pub(crate) struct Chances {
    pub(crate) tries: Tries,
    pub(crate) terms: Terms,
    /// The lane that it is in.
    pub(crate) lane: Option<InLane>,
}

impl Store {
    /// Looks for something to pull.
    pub(crate) async fn look_for_pull(&self, name: &str) -> Result<Option<Pullable>, Error> {
        let (from, asked_at) = (self.pulls.next(name), Instant::now());
        let params: &[Param<'_>] = &[&name, &self.clock.shift(), &from.as_slice()];
        let rows = self.query(&self.statements.pull_look, params).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        let (queue, has_limit): (&str, bool) = (row.try_get("queue")?, row.try_get("has_limit")?);
        let found = Pullable {
            id: row.try_get("id")?,
            sink: row.try_get("sink")?,
            limited_queue: has_limit.then(|| queue.into()),
            has_lanes: row.try_get("has_lanes")?,
            lanes_change_up_to: row.try_get("lanes_change_up_to")?,
            has_due: row.try_get("has_due")?,
            look: (from, asked_at.elapsed()),
        };
        if !found.has_due {
            self.pulls.looked(name, found.look, [None; 2]);
        }
        Ok(Some(found))
    }

    /// Claims up to `most` jobs of a subscription under a new session that lives for `lease`.
    pub(crate) async fn claim_for_pull(
        &self,
        found: &Pullable,
        name: &str,
        most: usize,
        lease: Duration,
    ) -> Result<(Uuid, Vec<Claimed>), Error> {
        let (session, title) = (Uuid::new_v4(), title(name));
        let open: &[Param<'_>] = &[&session, &title, &PULL_VERSION, &false, &micros(lease)];
        let (statements, is_plain) =
            (&self.statements, found.limited_queue.is_none() && !found.has_lanes);
        if !is_plain {
            self.query(&statements.session_open, open).await?;
        }
        let places = match &found.limited_queue {
            Some(queue) => self.places_for_pull(session, queue, most).await?,
            None => most,
        };
        let (taken, mut reached) = match places {
            0 => (None, [None; 2]),
            _ if is_plain => {
                // One wait for the disk.
                let (only, from) = ([found.id], found.look.0.as_slice());
                let (only, most) = (only.as_slice(), i64::try_from(most).unwrap_or(i64::MAX));
                let claim: &[Param<'_>] = &[&session, &only, &most, &self.clock.shift(), &from];
                let asked = [(&statements.session_open, open), (&statements.claim_jobs, claim)];
                let answers = self.together(&asked).await?;
                (Taken::of(answers.last().and_then(|rows| rows.first()))?, [None; 2])
            }
            _ if found.has_lanes => self.claim_lanes_for_pull(session, found, places).await?,
            _ => (self.claim_jobs(session, &[found.id], places, &found.look.0).await?, [None; 2]),
        };
        let (jobs, is_all) = self.read_pulled(session, taken).await?;
        if !found.has_lanes && is_all {
            let head = jobs.iter().min_by_key(|job| job.due_at);
            reached[0] = head.map(|job| (job.priority, job.due_at));
        }
        self.pulls.looked(name, found.look, reached);
        if jobs.is_empty() || found.limited_queue.is_some() && jobs.len() < places {
            // What it holds no job for is free for others.
            self.end_pulls(&[session], &[]).await?;
        }
        Ok((session, jobs))
    }

    /// How many of the places of a queue with a limit a pull may have.
    async fn places_for_pull(
        &self,
        session: Uuid,
        queue: &Arc<str>,
        most: usize,
    ) -> Result<usize, Error> {
        let (names, wanted) = ([Arc::clone(queue)], [i32::try_from(most).unwrap_or(i32::MAX)]);
        let shares = self.queue_shares(session, &names, &wanted, None).await?;
        // It may have no limit any more.
        Ok(shares.get(&**queue).map_or(most, |share| share.places))
    }

    /// Claims in lanes as workers do: one job of each lane in order, of other lanes as many as
    /// their limits and rates allow. Returns how far it came, too.
    async fn claim_lanes_for_pull(
        &self,
        session: Uuid,
        found: &Pullable,
        most: usize,
    ) -> Result<(Option<Taken>, [Option<(i16, OffsetDateTime)>; 2]), Error> {
        let ([turn, call, ..], most) = (found.look.0, i64::try_from(most).unwrap_or(i64::MAX));
        let claimed = self.claim_lanes(session, &[found.id], (most, 1), (turn, call)).await?;
        let reached = [(due::TURN, claimed.turn_at), (due::CALL, claimed.first_call_at)];
        Ok((claimed.taken, reached.map(|(place, at)| at.map(|at| (place, at)))))
    }

    /// Reads what a pull claimed, as much as one answer may hold; the rest goes back as it was.
    /// Returns whether that is all, too.
    async fn read_pulled(
        &self,
        session: Uuid,
        taken: Option<Taken>,
    ) -> Result<(Vec<Claimed>, bool), Error> {
        let read = self.read_up_to(taken, PULL_BYTES_MAX).await;
        if read.is_err()
            && let Err(error) = self.return_claims(session, &[]).await
        {
            tracing::debug!(%error, "what a pull took comes back when its time is over");
        }
        let (jobs, left) = read?;
        let is_all = left.jobs.is_empty();
        if !is_all {
            self.settle_pending(session, &left.jobs, &left.lanes).await?;
        }
        Ok((jobs, is_all))
    }

    /// Those of the jobs that a pull holds under the session and token that are named, with what
    /// they have left.
    pub(crate) async fn held_by_clients(
        &self,
        named: &[(Uuid, JobLease)],
    ) -> Result<Vec<((Uuid, JobLease), Chances)>, Error> {
        let ids: Vec<i64> = named.iter().map(|(_, lease)| lease.job_id).collect();
        let tokens: Vec<i64> = named.iter().map(|(_, lease)| lease.token).collect();
        let sessions: Vec<Uuid> = named.iter().map(|(session, _)| *session).collect();
        let params: &[Param<'_>] = &[&ids, &tokens, &sessions, &PULL_VERSION];
        let rows = self.query(&self.statements.pull_held, params).await?;
        rows.iter()
            .map(|row| {
                let terms = terms(row)?;
                let tries = Tries::of(row, &terms)?;
                let lane: Option<i64> = row.try_get("lane_id")?;
                let lane = lane.map(|_| in_lane(row)).transpose()?;
                let lease = JobLease { job_id: row.try_get("id")?, token: row.try_get("token")? };
                let left = Chances { tries, terms, lane };
                Ok(((row.try_get("session_id")?, lease), left))
            })
            .collect()
    }

    /// Gives the client that knows the session of a pull `lease` from now on. Returns whether the
    /// session lives.
    pub(crate) async fn renew_pull(&self, session: Uuid, lease: Duration) -> Result<bool, Error> {
        let params: &[Param<'_>] = &[&session, &PULL_VERSION, &micros(lease)];
        Ok(!self.query(&self.statements.pull_renew, params).await?.is_empty())
    }

    /// Lets go of what settled jobs were held by.
    pub(crate) async fn end_pulls(&self, sessions: &[Uuid], tokens: &[i64]) -> Result<(), Error> {
        self.release_leases(tokens).await?;
        self.query(&self.statements.pull_end, &[&sessions]).await?;
        Ok(())
    }
}

/// How the session of a pull is called.
fn title(subscription: &str) -> String {
    format!("pull {subscription}")
}
