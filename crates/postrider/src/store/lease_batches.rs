//! Table `lease`: reading the jobs that a claim took from a batched subscription.
//!
//! The rows are read first, and then only the events that are needed: not those of jobs beyond the
//! claim's limit, and not those that this process has just read for another subscription.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use postrider_core::Event;
use time::{Date, OffsetDateTime};
use tokio_postgres::Row;

use super::event::{event_gone, event_with};
use super::job_settle::Whereabouts;
use super::lease::{ClaimedLease, as_it_was, claimed_with, has};
use super::{BatchRow, ClaimRequest, ClaimedJob, InLane, JobPayload, JobToReschedule, Store};
use crate::Error;
use crate::sql;

/// The most events that are kept for other subscriptions. Their payloads are small.
const RECENT_MAX: usize = 8_000;
/// How long events are kept, so that erased ones do not linger in memory.
const RECENT_FOR: Duration = Duration::from_secs(2);

/// The most bytes of large payloads that are read for jobs which have no slot yet.
const SURPLUS_BYTES: usize = 4 * 1024 * 1024;

/// An event's seq and time. The seq alone may be drawn again after a restore.
type EventKey = (i64, OffsetDateTime);

/// The events that a session has just read. They cannot be stale: only an erasure changes an event,
/// and it first ends all of the event's jobs.
#[derive(Debug, Default)]
pub(crate) struct RecentEvents(Mutex<Option<(Instant, HashMap<EventKey, Event>)>>);

impl RecentEvents {
    /// Forgets the events once they are too many or too old.
    pub(crate) fn trim(&self) {
        self.lock()
            .take_if(|(since, kept)| kept.len() > RECENT_MAX || since.elapsed() > RECENT_FOR);
    }

    fn get(&self, key: &EventKey) -> Option<Event> {
        self.lock().as_ref()?.1.get(key).cloned()
    }

    fn keep(&self, key: EventKey, event: &Event) {
        let new = || (Instant::now(), HashMap::new());
        self.lock().get_or_insert_with(new).1.insert(key, event.clone());
    }

    fn lock(&self) -> MutexGuard<'_, Option<(Instant, HashMap<EventKey, Event>)>> {
        // A panic cannot leave the map inconsistent.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// One job of a lease.
struct Member {
    id: i64,
    /// The position of its row.
    row: usize,
    key: EventKey,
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
        let rows = self.query(sql::LeaseBatches { token: &claimed.token }).await?;
        if rows.is_empty() {
            self.release_leases(&[claimed.token]).await?;
        }

        let mut members = members(&rows)?;
        let wanted = members.len().min(request.most + request.surplus);
        self.read_events(claimed.token, &mut members[..wanted], request).await?;

        let mut jobs = Vec::with_capacity(wanted);
        let mut left = Vec::new();
        let mut lanes = Vec::new();
        let mut jobs_per_lane: HashMap<i64, usize> = HashMap::new();
        for of_row in members.chunk_by_mut(|one, next| one.row == next.row) {
            let row = &rows[of_row[0].row];
            let first = first_of(row, claimed)?;
            let unread = as_it_was(row)?;
            let batch = batch_of(of_row, first.lease.job_id, claimed.token);

            for member in of_row {
                let lease = crate::JobLease { job_id: member.id, ..first.lease };
                let lane = first.lane;
                let Some(event) = member.event.take() else {
                    left.push(JobToReschedule { lease, ..unread.clone() });
                    lanes.extend(lane.map(|lane| lane.id));
                    continue;
                };
                lane.inspect(|lane| *jobs_per_lane.entry(lane.id).or_default() += 1);
                let origin = first.origin.clone();
                let policy = Arc::clone(&first.policy);
                let payload = event.map(JobPayload::Event);
                jobs.push(ClaimedJob { lease, origin, policy, payload, batch, key: None, ..first });
            }
        }

        for lane in jobs.iter_mut().filter_map(|job| job.lane.as_mut()) {
            lane.is_crowded = jobs_per_lane[&lane.id] > 1;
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
    ) -> Result<(), Error> {
        for member in members.iter_mut() {
            member.event = request.recent.and_then(|recent| recent.get(&member.key)).map(Ok);
        }
        let rows = self.event_rows(members).await?;

        // The jobs with large payloads, which are read separately.
        let mut apart = Vec::new();
        let mut in_slots = Vec::new();
        let mut surplus = Vec::new();
        for (at, member) in members.iter_mut().enumerate().filter(|(_, it)| it.event.is_none()) {
            match rows.get(&member.key.0) {
                None => member.event = Some(Err(event_gone())),
                Some(row) if has(row, "data")? || has(row, "body")? => {
                    let event = member.event.insert(event_with(row, row));
                    if let (Some(recent), Ok(event)) = (request.recent, event) {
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

    /// Reads the events that the members lack, by sequence number. One statement reads each day,
    /// so that it touches a single partition.
    async fn event_rows(&self, members: &[Member]) -> Result<HashMap<i64, Row>, Error> {
        let mut days: BTreeMap<Date, Vec<EventKey>> = BTreeMap::new();
        for member in members.iter().filter(|member| member.event.is_none()) {
            days.entry(member.key.1.date()).or_default().push(member.key);
        }

        let mut rows = HashMap::new();
        for keys in days.into_values() {
            let (seqs, times): (Vec<i64>, Vec<OffsetDateTime>) = keys.into_iter().unzip();
            let query = sql::LeaseEvents {
                seqs: &seqs,
                earliest: &times.iter().min(),
                latest: &times.iter().max(),
            };

            rows.reserve(seqs.len());
            for row in self.query(query).await? {
                rows.insert(row.try_get("seq")?, row);
            }
        }
        Ok(rows)
    }
}

/// Lists the jobs of the rows.
fn members(rows: &[Row]) -> Result<Vec<Member>, Error> {
    let mut members = Vec::new();
    for (at, row) in rows.iter().enumerate() {
        let ids: Vec<i64> = row.try_get("ids")?;
        let seqs: Vec<Option<i64>> = row.try_get("seqs")?;
        let times: Vec<Option<OffsetDateTime>> = row.try_get("times")?;
        for ((id, seq), time) in ids.into_iter().zip(seqs).zip(times) {
            // Only a manual edit leaves a job without an event. This key matches no event, so the
            // job fails.
            let key = seq.zip(time).unwrap_or((0, OffsetDateTime::UNIX_EPOCH));
            members.push(Member { id, row: at, key, event: None });
        }
    }
    Ok(members)
}

/// The batch that a row is once its unread jobs have returned to pending. Returns `None` unless
/// the jobs that were read are its first ones, and more than one.
fn batch_of(members: &[Member], id: i64, token: i64) -> Option<BatchRow> {
    let read = members.iter().take_while(|member| member.event.is_some()).count();
    let is_prefix = members[read..].iter().all(|member| member.event.is_none());

    let size = i16::try_from(read).ok().filter(|size| is_prefix && *size > 1)?;
    Some(BatchRow { id, token, size })
}

/// Reads what the jobs of a row have in common.
fn first_of(row: &Row, claimed: &ClaimedLease) -> Result<ClaimedJob, Error> {
    let lane = row.try_get::<_, Option<i64>>("lane_id")?.filter(|_| claimed.is_in_lanes);
    Ok(ClaimedJob {
        lane: lane.map(|id| InLane { id, on_failure: claimed.on_failure, is_crowded: false }),
        is_batched: true,
        runs_alone: row.try_get("has_failed")?,
        ..claimed_with(row, &claimed.policy, Err(event_gone()))?
    })
}
