//! Table `lease`: reading the jobs that a claim took from a batched subscription.
//!
//! The rows are read first, and then only the events that are needed: not those of jobs beyond the
//! claim's limit, and not those that this process has just read for another subscription.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use postrider_core::Event;
use time::OffsetDateTime;
use tokio_postgres::Row;

use super::event::{event_gone, event_with};
use super::job_settle::Whereabouts;
use super::lease::{ClaimedLease, as_it_was, claimed_with, has};
use super::recent_events::{EventKey, RecentEvents};
use super::{BatchRow, ClaimRequest, ClaimedJob, InLane, JobPayload, JobToReschedule, Store};
use crate::{Error, JobLease, sql};

/// The most bytes of large payloads that are read for jobs which have no slot yet.
const SURPLUS_BYTES: usize = 4 * 1024 * 1024;

/// One job of a lease.
struct Member {
    id: i64,
    /// The position of its row.
    row: usize,
    key: EventKey,
    /// The lane of its key, if the lease may have a series of its jobs.
    series: Option<i64>,
    /// `None` unless it has been read.
    event: Option<Result<Event, Error>>,
}

impl Store {
    /// Reads the jobs of a claim in execution order. Those beyond its limits return to pending.
    pub(super) async fn read_batches(
        &self,
        claimed: &ClaimedLease,
        request: &ClaimRequest<'_>,
    ) -> Result<Vec<ClaimedJob>, Error> {
        let query = sql::LeaseBatches { token: &claimed.token, with_keys: &claimed.has_series };
        let rows = self.query(query).await?;
        if rows.is_empty() {
            self.release_leases(&[claimed.token]).await?;
        }
        self.jobs_of_rows(claimed, request, &Vec::from_iter(&rows), &HashMap::new()).await
    }

    /// Returns the jobs of a lease's rows, like [`Store::read_batches`]. `events` have been read
    /// already, by seq.
    pub(super) async fn jobs_of_rows(
        &self,
        claimed: &ClaimedLease,
        request: &ClaimRequest<'_>,
        rows: &[&Row],
        events: &HashMap<i64, Row>,
    ) -> Result<Vec<ClaimedJob>, Error> {
        let is_owner = request.as_owner.is_some();
        let firsts: Vec<ClaimedJob> =
            rows.iter().map(|row| first_of(row, claimed, is_owner)).collect::<Result<_, _>>()?;
        let recent = request.recent.filter(|recent| {
            firsts.first().is_some_and(|first| recent.are_shared_with(first.subscription_id))
        });

        let mut members = members(rows)?;
        if claimed.has_series {
            // A key's jobs may be in several rows, whose ids do not order them.
            members.sort_by_key(|member| (member.key.0, member.id));
        }
        let wanted = members.len().min(request.most.saturating_add(request.surplus));
        self.read_events(claimed.token, &mut members[..wanted], request, recent, events).await?;
        forget_behind_unread(&mut members);

        let batches = batches_of(&members, &firsts);

        let mut jobs = Vec::with_capacity(wanted);
        let mut left = Vec::new();
        let mut lanes = Vec::new();
        for member in members {
            let first = &firsts[member.row];
            let lease = JobLease { job_id: member.id, ..first.lease };
            let Some(event) = member.event else {
                left.push(JobToReschedule { lease, ..as_it_was(rows[member.row])? });
                lanes.extend(first.lane.map(|lane| lane.id));
                continue;
            };

            jobs.push(ClaimedJob {
                lease,
                origin: first.origin.clone(),
                policy: Arc::clone(&first.policy),
                lane: first.lane.map(|lane| InLane { series: member.series, ..lane }),
                payload: event.map(JobPayload::Event),
                batch: batches[member.row],
                key: None,
                ..*first
            });
        }

        self.add_replay_ids(&mut jobs).await?;
        if !left.is_empty() {
            self.settle_pending(
                request.session,
                &left,
                Whereabouts { lanes: &lanes, in_batches: true },
            )
            .await?;
        }
        Ok(jobs)
    }

    /// Gives each of these claimed jobs a row of its own.
    pub(crate) async fn split_claimed(&self, jobs: &[ClaimedJob]) -> Result<(), Error> {
        let (ids, tokens): (Vec<i64>, Vec<i64>) =
            jobs.iter().map(|job| (job.lease.job_id, job.lease.token)).unzip();
        self.query(sql::BatchSplit { ids: &ids, tokens: &tokens, together: &false }).await.map(drop)
    }

    /// Gives the members their events, until the payloads reach the request's limit.
    async fn read_events(
        &self,
        token: i64,
        members: &mut [Member],
        request: &ClaimRequest<'_>,
        recent: Option<&RecentEvents>,
        known: &HashMap<i64, Row>,
    ) -> Result<(), Error> {
        for member in members.iter_mut() {
            member.event = recent.and_then(|recent| recent.get(&member.key)).map(Ok);
        }
        let rows = self.event_rows(members, known).await?;

        // The jobs with large payloads, which are read separately.
        let mut apart = Vec::new();
        let mut in_slots = Vec::new();
        let mut surplus = Vec::new();
        for (at, member) in members.iter_mut().enumerate().filter(|(_, it)| it.event.is_none()) {
            match known.get(&member.key.0).or_else(|| rows.get(&member.key.0)) {
                None => member.event = Some(Err(event_gone())),
                Some(row) if has(row, "data")? || has(row, "body")? => {
                    let event = member.event.insert(event_with(row, row));
                    if let (Some(recent), Ok(event)) = (recent, event) {
                        recent.keep(member.key, event);
                    }
                }
                Some(row) => {
                    let ids = if at < request.most { &mut in_slots } else { &mut surplus };
                    ids.push(member.id);
                    apart.push((member, row));
                }
            }
        }

        let room = request.bytes_max.saturating_sub(rows.values().map(Row::raw_size_bytes).sum());
        let mut large = self.read_large(token, &mut in_slots, room).await?;
        large.extend(self.read_large(token, &mut surplus, SURPLUS_BYTES).await?);

        for (member, row) in apart {
            let payload = large.remove(&member.id);
            member.event = payload.map(|payload| event_with(row, &payload?));
        }
        Ok(())
    }

    /// Reads the events that the members lack and that are not `known`, by seq.
    async fn event_rows(
        &self,
        members: &[Member],
        known: &HashMap<i64, Row>,
    ) -> Result<HashMap<i64, Row>, Error> {
        let is_lacking =
            |member: &&Member| member.event.is_none() && !known.contains_key(&member.key.0);
        let mut keys = Vec::from_iter(members.iter().filter(is_lacking).map(|member| member.key));
        if keys.is_empty() {
            return Ok(HashMap::new());
        }
        keys.sort_unstable();
        keys.dedup();

        let (seqs, times): (Vec<i64>, Vec<OffsetDateTime>) = keys.into_iter().unzip();
        let query = sql::LeaseEvents {
            seqs: &seqs,
            times: &times,
            earliest: &times.iter().min(),
            latest: &times.iter().max(),
        };
        by_seq(self.query(query).await?)
    }
}

/// Indexes the rows of events.
pub(super) fn by_seq(rows: Vec<Row>) -> Result<HashMap<i64, Row>, Error> {
    let mut by_seq = HashMap::with_capacity(rows.len());
    for row in rows {
        by_seq.insert(row.try_get("seq")?, row);
    }
    Ok(by_seq)
}

/// Lists the jobs of the rows.
fn members(rows: &[&Row]) -> Result<Vec<Member>, Error> {
    let mut members = Vec::new();
    for (at, row) in rows.iter().enumerate() {
        let ids: Vec<i64> = row.try_get("ids")?;
        let seqs: Vec<Option<i64>> = row.try_get("seqs")?;
        let times: Vec<Option<OffsetDateTime>> = row.try_get("times")?;
        let key_lanes: Option<Vec<i64>> = row.try_get("key_lanes")?;
        let mut key_lanes = key_lanes.into_iter().flatten();

        for ((id, seq), time) in ids.into_iter().zip(seqs).zip(times) {
            // Only a manual edit leaves a job without an event. This key matches no event, so the
            // job fails.
            let key = seq.zip(time).unwrap_or((0, OffsetDateTime::UNIX_EPOCH));
            members.push(Member { id, row: at, key, series: key_lanes.next(), event: None });
        }
    }
    Ok(members)
}

/// Drops the events of the jobs that come after an unread job of their series, which they must not
/// overtake.
fn forget_behind_unread(members: &mut [Member]) {
    let mut interrupted = HashSet::new();
    for member in members {
        let Some(series) = member.series else { continue };
        if member.event.is_none() {
            interrupted.insert(series);
        } else if interrupted.contains(&series) {
            member.event = None;
        }
    }
}

/// Returns what each row is once its unread jobs have returned to pending, given its first job.
/// That is unknown if the first job is among them, because the others then get a new row.
fn batches_of(members: &[Member], firsts: &[ClaimedJob]) -> Vec<Option<BatchRow>> {
    let empty = |first: &ClaimedJob| {
        Some(BatchRow { id: first.lease.job_id, token: first.lease.token, size: 0 })
    };
    let mut batches: Vec<Option<BatchRow>> = firsts.iter().map(empty).collect();

    for member in members {
        let batch = &mut batches[member.row];
        match batch {
            Some(row) if member.event.is_some() => row.size += 1,
            Some(row) if member.id == row.id => *batch = None,
            _ => {}
        }
    }
    batches
}

/// Reads what the jobs of a row have in common.
fn first_of(row: &Row, claimed: &ClaimedLease, is_owner: bool) -> Result<ClaimedJob, Error> {
    let lane = row.try_get::<_, Option<i64>>("lane_id")?.filter(|_| claimed.is_in_lanes);
    let is_shared: Option<bool> = row.try_get("is_in_shared_lane")?;
    let is_listed = !(is_owner && is_shared == Some(true));

    Ok(ClaimedJob {
        lane: lane.map(|id| InLane { is_listed, ..InLane::new(id, claimed.on_failure) }),
        is_batched: true,
        runs_alone: row.try_get("has_failed")?,
        ..claimed_with(row, &claimed.policy, Err(event_gone()))?
    })
}
