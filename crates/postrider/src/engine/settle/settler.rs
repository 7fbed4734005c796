//! The settler, which writes the outcomes of a session's attempts in batches.
//!
//! A stale outcome is logged and dropped. A failed write is retried until it succeeds or the
//! session ends, however long an outage lasts. An outcome that the database rejects is deferred so
//! that it blocks no others. Like a claim, a write never waits for a fuller batch, because waiting
//! does not raise the rate.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use postrider_core::Outcome;
use tokio::sync::{mpsc, oneshot};
use uuid::Uuid;

use super::decisions::Decisions;
use super::end::{End, Ending};
use super::rule::Outage;
use super::write::write;
use crate::engine::claim::{Occupant, Reserved};
use crate::engine::signals::{Part, Signals};
use crate::store::Store;
use crate::{Error, ErrorKind};

/// A batch takes no further outcomes once it has this many.
const SETTLE_MAX: usize = 500;
/// The bounds of the backoff after a failed write.
const AGAIN_MIN: Duration = Duration::from_millis(100);
const AGAIN_MAX: Duration = Duration::from_secs(5);

/// An attempt that awaits settling.
pub(crate) struct Finished {
    pub(crate) ending: Ending,
    pub(crate) started: Instant,
    /// The count of unsettled jobs of the lease.
    pub(crate) unsettled: Arc<AtomicUsize>,
    pub(crate) then: Then,
    /// Keeps a job that must run alone waiting until this one no longer counts as running.
    pub(crate) occupant: Option<Occupant>,
}

/// What becomes of a job's slot once the job is settled or known to be stale.
pub(crate) enum Then {
    /// It is released. A prefetched job that never started has none.
    Release(Option<Reserved>),
    /// The next prefetched job gets it, and the slot in the lane too. The sender is dropped unused
    /// if the job was stale.
    PassOn(oneshot::Sender<()>),
}

/// Settles the attempts of one session.
pub(crate) struct Settler {
    store: Store,
    session: Uuid,
    signals: Arc<Signals>,
    /// Outcomes that the database rejected, and when to retry them.
    aside: Vec<Finished>,
    aside_again_at: Instant,
}

/// The jobs of a batch that could not be settled.
struct Unsettled {
    /// The jobs that this process no longer held.
    stale: Vec<i64>,
    /// The jobs whose outcome the database refuses.
    refused: Vec<i64>,
}

impl Settler {
    pub(crate) fn new(store: Store, session: Uuid, signals: Arc<Signals>) -> Self {
        Self { store, session, signals, aside: Vec::new(), aside_again_at: Instant::now() }
    }

    /// Settles until the last sender is gone. Attempts that arrive together are written together.
    pub(crate) async fn run(mut self, mut finished: mpsc::UnboundedReceiver<Vec<Finished>>) {
        loop {
            let again = tokio::time::sleep_until(self.aside_again_at.into());
            let attempts = tokio::select! {
                first = finished.recv() => {
                    let Some(mut attempts) = first else { break };
                    while attempts.len() < SETTLE_MAX && let Ok(more) = finished.try_recv() {
                        attempts.extend(more);
                    }
                    attempts
                }
                () = again, if !self.aside.is_empty() => std::mem::take(&mut self.aside),
            };
            self.settle_all(attempts).await;
        }
        if !self.aside.is_empty() {
            let attempts = std::mem::take(&mut self.aside);
            self.settle_all(attempts).await;
        }
        for attempt in &self.aside {
            let job = attempt.ending.lease.job_id;
            tracing::error!(job, "could not write the outcome; the job will run again");
        }
    }

    /// Settles attempts, lets go of their slots, and defers rejected outcomes.
    async fn settle_all(&mut self, attempts: Vec<Finished>) {
        let Unsettled { stale, refused } = self.settle(&attempts).await;
        let mut has_freed = false;
        for mut attempt in attempts {
            // Also if the outcome was rejected, which may go on for long.
            drop(attempt.occupant.take());
            let job = attempt.ending.lease.job_id;
            if refused.contains(&job) {
                self.aside.push(attempt);
                continue;
            }
            match attempt.then {
                Then::PassOn(next) if !stale.contains(&job) => _ = next.send(()),
                _ => has_freed = true,
            }
        }
        if self.aside.is_empty() {
            self.signals.health.set_ok(Part::Settles);
        } else if !refused.is_empty() {
            self.aside_again_at = Instant::now() + AGAIN_MAX;
        }
        self.signals.wakes.settled();
        if has_freed {
            self.signals.wakes.work.notify_one();
        }
    }

    /// Writes outcomes, retrying until that succeeds or the session has ended.
    async fn settle(&self, attempts: &[Finished]) -> Unsettled {
        let job_of = |attempt: &Finished| attempt.ending.lease.job_id;
        // Jobs that leave a lane are written separately, so other jobs do not pay for freeing lane
        // slots. A lease with jobs in both batches is released with the one written last.
        let mut loose = Decisions::default();
        let mut in_lanes = Decisions::default();
        let mut tokens = HashSet::new();
        let outages = self.outages(attempts).await;
        for (Finished { ending, then, .. }, outage) in attempts.iter().zip(outages) {
            if ending.terms.lane.is_some() && matches!(then, Then::Release(_)) {
                tokens.insert(ending.lease.token);
                in_lanes.add(ending, outage);
            } else {
                loose.decide(ending, outage);
            }
        }
        (in_lanes.over, loose.over) =
            leases_that_end(attempts).into_iter().partition(|token| tokens.contains(token));
        let mut batches = [loose, in_lanes];
        let mut wait = AGAIN_MIN;
        while let Err(error) = self.write_both(&mut batches).await {
            if matches!(self.store.session_is_live(self.session).await, Ok(false)) {
                let jobs = attempts.len();
                tracing::warn!(jobs, "the lease was lost before the outcomes were written");
                return Unsettled {
                    stale: attempts.iter().map(job_of).collect(),
                    refused: Vec::new(),
                };
            }
            tracing::warn!(
                error = &error as &dyn std::error::Error,
                "outcomes could not be written yet"
            );
            self.signals.health.failed(Part::Settles, &error);
            tokio::time::sleep(wait).await;
            wait = (wait * 2).min(AGAIN_MAX);
            if error.kind() == ErrorKind::Unreachable {
                // The outage may also be the reason that attempts failed.
                let outages = self.outages(attempts).await;
                for batch in &mut batches {
                    let left = batch.undecide();
                    let all = attempts.iter().zip(&outages);
                    all.filter(|(attempt, _)| left.contains(&job_of(attempt)))
                        .for_each(|(attempt, outage)| batch.decide(&attempt.ending, *outage));
                }
            }
        }
        let mut stale = Vec::new();
        let mut refused = Vec::new();
        let mut over = Vec::new();
        for batch in batches {
            stale.extend(batch.stale);
            over.extend(batch.over);
            for (job, error) in batch.refused {
                self.signals.health.failed(Part::Settles, &error);
                refused.push(job);
            }
        }
        for attempt in attempts.iter().filter(|attempt| !refused.contains(&job_of(attempt))) {
            attempt.unsettled.fetch_sub(1, Ordering::AcqRel);
        }
        if !over.is_empty()
            && let Err(error) = self.store.release_leases(&over).await
        {
            // The lease rows stay until the session ends; the rescue removes them then.
            tracing::debug!(%error, "leases could not be released");
        }
        Unsettled { stale, refused }
    }

    async fn write_both(&self, [loose, in_lanes]: &mut [Decisions; 2]) -> Result<(), Error> {
        write(&self.store, self.session, loose).await?;
        write(&self.store, self.session, in_lanes).await
    }

    /// Determines for each attempt whether an outage affected it, and for how long.
    async fn outages(&self, attempts: &[Finished]) -> Vec<Outage> {
        let without_database = |attempt: &Finished| {
            let Ending { end, may_be_settled, .. } = &attempt.ending;
            (*may_be_settled
                || matches!(end, End::Outcome(Outcome::Retry(_)) | End::Crashed { .. }))
                && self.signals.health.was_away_since(attempt.started)
        };
        let affected = attempts.iter().filter(|attempt| {
            matches!(attempt.ending.end, End::Unreached(_)) || without_database(attempt)
        });
        let jobs: Vec<i64> = affected.map(|attempt| attempt.ending.lease.job_id).collect();
        let mut lasted = HashMap::new();
        if !jobs.is_empty() {
            match self.store.unreached_for(&jobs).await {
                Ok(known) => lasted = known,
                // Use the first backoff step; the next attempt queries again.
                Err(error) => tracing::debug!(%error, "could not read the duration of the outage"),
            }
        }
        let outage = |attempt: &Finished| Outage {
            of_database: without_database(attempt),
            so_far: lasted.get(&attempt.ending.lease.job_id).copied().unwrap_or_default(),
        };
        attempts.iter().map(outage).collect()
    }
}

/// The leases whose last unsettled jobs are among these. Only the settler decrements the counts.
fn leases_that_end(attempts: &[Finished]) -> Vec<i64> {
    let mut here: HashMap<i64, (usize, usize)> = HashMap::new();
    for attempt in attempts {
        let left = || (attempt.unsettled.load(Ordering::Acquire), 0);
        here.entry(attempt.ending.lease.token).or_insert_with(left).1 += 1;
    }
    here.into_iter().filter(|(_, (left, here))| left == here).map(|(token, _)| token).collect()
}
