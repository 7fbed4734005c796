//! The settler, which writes the outcomes of attempts in batches.
//!
//! An outcome is written only under the token of its claim; a stale outcome is logged and dropped.
//! A failed write is retried until it succeeds or the session ends, however long an outage lasts.
//! An outcome that the database rejects is deferred so that it blocks no others.
//! Like a claim, a write never waits for a fuller batch, because waiting does not raise the rate.
//!
//! A handler that fails during a database outage uses up no attempt. A prefetched job starts only
//! after its predecessor is settled.

mod sorted;
mod write;

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use postrider_core::Outcome;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tracing::Span;
use uuid::Uuid;

use self::sorted::{Outage, Sorted};
use super::attempt::{End, Finished};
use super::health::Part;
use super::prefetch::{self, Prefetch};
use super::wake::Wakes;
use crate::store::Store;
use crate::{Error, ErrorKind};

/// The maximum number of outcomes per statement.
const SETTLE_MAX: usize = 500;
/// The bounds of the backoff after a failed write.
const AGAIN_MIN: Duration = Duration::from_millis(100);
const AGAIN_MAX: Duration = Duration::from_secs(5);
/// The longest snooze: a year, so that no time overflows.
const SNOOZE_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// Settles the attempts of one session.
pub(crate) struct Settler {
    store: Store,
    session: Uuid,
    wakes: Arc<Wakes>,
    /// Tells the worker which prefetches may start their next job.
    onward: mpsc::UnboundedSender<Arc<Prefetch>>,
    /// Outcomes that the database rejected, and when to retry them.
    aside: Vec<Finished>,
    aside_again_at: Instant,
}

/// The jobs of a batch that could not be settled.
#[derive(Default)]
struct Settled {
    /// The jobs that this process no longer held.
    stale: Vec<i64>,
    /// The jobs whose outcome the database refuses.
    refused: Vec<i64>,
}

impl Settler {
    pub(crate) fn new(
        store: Store,
        session: Uuid,
        wakes: Arc<Wakes>,
        onward: mpsc::UnboundedSender<Arc<Prefetch>>,
    ) -> Self {
        let (aside, aside_again_at) = (Vec::new(), Instant::now());
        Self { store, session, wakes, onward, aside, aside_again_at }
    }

    /// Settles until the last sender is gone.
    pub(crate) async fn run(mut self, mut finished: mpsc::UnboundedReceiver<Finished>) {
        let mut batch = Vec::with_capacity(SETTLE_MAX);
        loop {
            tokio::select! {
                count = finished.recv_many(&mut batch, SETTLE_MAX) => match count {
                    0 => break,
                    _ => self.note_ends(&mut batch),
                },
                () = tokio::time::sleep_until(self.aside_again_at), if !self.aside.is_empty() => {
                    batch.append(&mut self.aside);
                }
            }
            self.settle_all(&mut batch).await;
        }
        if !self.aside.is_empty() {
            batch.append(&mut self.aside);
            self.settle_all(&mut batch).await;
        }
        for attempt in &self.aside {
            let job = attempt.lease.job_id;
            tracing::error!(job, "could not write the outcome; the job will run again");
        }
    }

    /// Counts the finished attempts, and ends the prefetches that cannot continue.
    fn note_ends(&self, batch: &mut Vec<Finished>) {
        for attempt in batch.iter_mut() {
            if matches!(attempt.end, End::Unstarted) {
                continue;
            }
            self.wakes.counters.ended(&attempt.end, attempt.took);
            // Close the span now: settling is not part of the attempt.
            attempt.span.record("outcome", attempt.end.outcome().trace_name());
            attempt.span = Span::none();
        }
        prefetch::end_broken(batch);
    }

    /// Settles a batch, releases its slots, and defers rejected outcomes.
    async fn settle_all(&mut self, batch: &mut Vec<Finished>) {
        let settled = self.settle(batch).await;
        let (mut unstarted, mut freed_slot) = (Vec::new(), false);
        for mut attempt in batch.drain(..) {
            if settled.refused.contains(&attempt.lease.job_id) {
                self.aside.push(attempt);
                continue;
            }
            let prefetch = attempt.prefetch.take();
            if settled.stale.contains(&attempt.lease.job_id) {
                unstarted.extend(prefetch.iter().flat_map(|prefetch| prefetch.end()));
            } else if let Some(prefetch) = prefetch
                && self.onward.send(prefetch).is_ok()
            {
                // The next prefetched job inherits the slot.
                continue;
            }
            attempt.release_slot();
            freed_slot = true;
        }
        if !unstarted.is_empty() {
            self.settle(&unstarted).await;
        }
        if self.aside.is_empty() {
            self.wakes.health.set_ok(Part::Settles);
        } else if !settled.refused.is_empty() {
            self.aside_again_at = Instant::now() + AGAIN_MAX;
        }
        self.wakes.settled();
        if freed_slot {
            self.wakes.work.notify_one();
        }
    }

    /// Settles a batch, retrying until it succeeds or the session has ended.
    async fn settle(&self, batch: &[Finished]) -> Settled {
        // Jobs that leave a lane are written separately, so other jobs do not pay for freeing lane
        // slots. A job with a prefetched successor passes its lane slot on instead.
        let (in_lanes, loose): (Vec<_>, Vec<_>) =
            batch.iter().partition(|attempt| attempt.lane.is_some() && attempt.prefetch.is_none());
        // A lease with jobs in both groups is released with the group written last.
        let tokens: HashSet<i64> = in_lanes.iter().map(|attempt| attempt.lease.token).collect();
        let outage = self.outage(batch).await;
        let (mut loose, mut in_lanes) =
            (Sorted::of(&loose, &outage), Sorted::of(&in_lanes, &outage));
        (in_lanes.over, loose.over) =
            leases_that_end(batch).into_iter().partition(|token| tokens.contains(token));
        let mut wait = AGAIN_MIN;
        loop {
            let Err(error) = self.write_both(&mut loose, &mut in_lanes).await else { break };
            if matches!(self.store.session_is_live(self.session).await, Ok(false)) {
                tracing::warn!(
                    jobs = batch.len(),
                    "the lease was lost before the outcomes were written"
                );
                let stale = batch.iter().map(|attempt| attempt.lease.job_id).collect();
                return Settled { stale, refused: Vec::new() };
            }
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "outcomes could not be written yet"
            );
            self.wakes.health.failed(Part::Settles, &error);
            tokio::time::sleep(wait).await;
            wait = (wait * 2).min(AGAIN_MAX);
            if error.kind() == ErrorKind::Unreachable {
                // The outage may also be the reason that handlers failed.
                let outage = self.outage(batch).await;
                loose.sort_again(batch, &outage);
                in_lanes.sort_again(batch, &outage);
            }
        }
        let refused = [loose.refused, in_lanes.refused].concat();
        for attempt in batch.iter().filter(|attempt| !refused.contains(&attempt.lease.job_id)) {
            attempt.lease_jobs.fetch_sub(1, Ordering::AcqRel);
        }
        let over = [loose.over, in_lanes.over].concat();
        if !over.is_empty()
            && let Err(error) = self.store.release_leases(&over).await
        {
            // The lease rows stay until the session ends; the rescue removes them then.
            tracing::debug!(%error, "leases could not be released");
        }
        Settled { stale: loose.stale, refused }
    }

    async fn write_both(&self, loose: &mut Sorted, in_lanes: &mut Sorted) -> Result<(), Error> {
        self.write(loose).await?;
        self.write(in_lanes).await
    }

    /// Determines which attempts of the batch were affected by an outage, and for how long.
    async fn outage(&self, batch: &[Finished]) -> Outage {
        let mut outage = Outage::default();
        for attempt in batch {
            let job = attempt.lease.job_id;
            match attempt.end {
                End::Unreached(_) => _ = outage.unreached_for.insert(job, Duration::ZERO),
                End::Outcome(Outcome::Retry(_))
                    if self.wakes.health.was_away_since(attempt.started) =>
                {
                    outage.unreached_for.insert(job, Duration::ZERO);
                    outage.without_database.insert(job);
                }
                _ => {}
            }
        }
        let jobs: Vec<i64> = outage.unreached_for.keys().copied().collect();
        if !jobs.is_empty() {
            match self.store.unreached_for(&jobs).await {
                Ok(known) => outage.unreached_for.extend(known),
                // Use the first backoff step; the next attempt queries again.
                Err(error) => {
                    tracing::debug!(%error, "could not read the duration of the outage");
                }
            }
        }
        outage
    }
}

/// The leases whose last unsettled jobs are in `batch`. Only the settler decrements these counts.
fn leases_that_end(batch: &[Finished]) -> Vec<i64> {
    let mut here: HashMap<i64, (usize, usize)> = HashMap::new();
    for attempt in batch {
        let left = || (attempt.lease_jobs.load(Ordering::Acquire), 0);
        here.entry(attempt.lease.token).or_insert_with(left).1 += 1;
    }
    here.into_iter().filter(|(_, (left, here))| left == here).map(|(token, _)| token).collect()
}
