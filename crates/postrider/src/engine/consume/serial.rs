//! Gives a subscription's jobs to their consumer in order, one attempt at a time.
//!
//! The subscription has slots of its own, so a slow receiver starves no other: enough for the jobs
//! under way, and for the next claim. While the receiver accepts nothing, claims pause.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use postrider_core::Outcome;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::Instant;

use super::consumer::Consumer;
use super::supervisor::{Charge, Supervision, Supervisor};
use crate::engine::claim::{Capacity, Held, QueueSlots, Room, Taker};
use crate::engine::lease::Status;
use crate::engine::settle::End;

/// The first and the longest cooldown after a batch of which the sink accepted nothing.
const COOLDOWN_MIN: Duration = Duration::from_millis(100);
const COOLDOWN_MAX: Duration = Duration::from_secs(2);
/// After this many consecutive unreached batches (about two minutes), the sink is probed with one
/// job at a time, because every attempt adds a row to the log.
const OUTAGES_BEFORE_PROBING: u32 = 60;

/// How many jobs a serial consumer takes.
#[derive(Clone)]
pub(super) struct Intake {
    /// In one claim.
    pub(super) claim: usize,
    /// In one attempt.
    pub(super) attempt: usize,
    /// Permits that it shares with other consumers. An attempt, and its timeout, starts with one.
    pub(super) permits: Option<Arc<Semaphore>>,
}

/// Takes a subscription's jobs in batches. Jobs that it has taken still run after it is dropped.
#[derive(Clone)]
pub(super) struct Serial {
    line: Arc<Line>,
    waiting: mpsc::UnboundedSender<Charge>,
    capacity: Arc<Capacity>,
}

/// What a [`Serial`] shares with its task.
struct Line {
    supervisor: Supervisor,
    intake: Intake,
    cooldown: Cooldown,
}

impl Serial {
    /// Starts the task that feeds `consumer`.
    pub(super) fn start(
        name: &str,
        (consumer, intake): (Arc<dyn Consumer>, Intake),
        queue: Arc<QueueSlots>,
        session: Supervision,
    ) -> Self {
        let supervisor = Supervisor::new(name, consumer, session, true);
        let (waiting, jobs) = mpsc::unbounded_channel();
        let capacity = Capacity::new(intake.claim * 2, queue);
        let line = Arc::new(Line { supervisor, intake, cooldown: Cooldown::default() });
        tokio::spawn(Arc::clone(&line).run(jobs));
        Self { line, waiting, capacity }
    }

    /// Makes future jobs take their slots from `queue`.
    pub(super) fn move_to(&mut self, queue: Arc<QueueSlots>) {
        if !self.capacity.is_in(&queue) {
            self.capacity = Capacity::new(self.line.intake.claim * 2, queue);
        }
    }
}

impl Taker for Serial {
    fn capacity(&self) -> &Arc<Capacity> {
        &self.capacity
    }

    fn room(&self) -> Room {
        let Line { intake, cooldown, .. } = &*self.line;
        let is_probing = cooldown.outages.load(Ordering::Relaxed) >= OUTAGES_BEFORE_PROBING;
        let (jobs, in_use_max) = if is_probing { (1, 0) } else { (intake.claim, intake.claim) };
        match cooldown.left() {
            Duration::ZERO if self.capacity.in_use() <= in_use_max => Room::OwnSlots(jobs),
            Duration::ZERO => Room::NoneFor(Duration::MAX),
            left => Room::NoneFor(left),
        }
    }

    fn completes_singly(&self) -> bool {
        self.line.supervisor.completes_singly()
    }

    fn take(&self, jobs: Vec<Held>) {
        // Nothing is prefetched, because no attempt here counts as fast.
        for Held { job, slot, unsettled, .. } in jobs {
            // The task lives as long as this sender.
            let _ = self.waiting.send(self.line.supervisor.charge(job, &unsettled, slot));
        }
    }
}

impl Line {
    async fn run(self: Arc<Self>, mut waiting: mpsc::UnboundedReceiver<Charge>) {
        let supervisor = &self.supervisor;
        let mut jobs = Vec::new();
        while waiting.recv_many(&mut jobs, self.intake.attempt).await > 0 {
            let is_over =
                |status: &Status| jobs.iter().all(|job| Supervisor::holds_back(job, status));
            let permit = match &self.intake.permits {
                None => None,
                Some(permits) => tokio::select! {
                    permit = permits.acquire() => permit.ok(),
                    () = supervisor.session.status.until(is_over) => None,
                },
            };
            // Without a permit, the jobs go back unstarted.
            if permit.is_some() || self.intake.permits.is_none() {
                supervisor.run(&mut jobs).await;
                self.note(&jobs);
            }
            supervisor.settle(jobs.drain(..));
        }
    }

    /// Records whether the receiver accepted anything, and logs the start and end of an outage.
    fn note(&self, jobs: &[Charge]) {
        let ends =
            || jobs.iter().map(|job| &job.ending.end).filter(|end| !matches!(end, End::Stopped(_)));
        let Some(first) = ends().next() else { return };
        let is_unreached = |end: &End| matches!(end, End::Unreached(_));
        let has_failed =
            |end: &End| is_unreached(end) || matches!(end, End::Outcome(Outcome::Retry(_)));
        self.cooldown.note(!ends().all(has_failed));
        let subscription = &*self.supervisor.name;
        let is_outage = ends().all(is_unreached);
        match (self.cooldown.note_outage(is_outage), first) {
            (true, End::Unreached(reason)) if is_outage => {
                let error = &reason.error;
                tracing::warn!(subscription, error, "the sink is unreachable; events wait");
            }
            (true, _) => tracing::info!(subscription, "the sink is reachable again"),
            (false, _) => {}
        }
    }
}

/// Backoff for a sink that accepts nothing, so that its backlog is not claimed in vain.
#[derive(Debug, Default)]
struct Cooldown {
    in_a_row: AtomicU32,
    /// The number of consecutive unreached batches.
    outages: AtomicU32,
    until: Mutex<Option<Instant>>,
}

impl Cooldown {
    /// Records whether the sink accepted any event of a batch.
    fn note(&self, was_taken: bool) {
        let until = if was_taken {
            self.in_a_row.store(0, Ordering::Relaxed);
            None
        } else {
            let before = self.in_a_row.fetch_add(1, Ordering::Relaxed);
            Some(Instant::now() + (COOLDOWN_MIN * 2_u32.pow(before.min(8))).min(COOLDOWN_MAX))
        };
        *self.until.lock().unwrap_or_else(PoisonError::into_inner) = until;
    }

    /// Records whether a batch was unreached. Returns whether an outage began or ended.
    fn note_outage(&self, is_outage: bool) -> bool {
        let before = self.outages.load(Ordering::Relaxed);
        let outages = if is_outage { before.saturating_add(1) } else { 0 };
        self.outages.store(outages, Ordering::Relaxed);
        (before == 0) == is_outage
    }

    fn left(&self) -> Duration {
        let until = *self.until.lock().unwrap_or_else(PoisonError::into_inner);
        until.map_or(Duration::ZERO, |until| until.saturating_duration_since(Instant::now()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_cooldown_grows_until_the_sink_accepts_an_event() {
        let cooldown = Cooldown::default();
        let mut left = Vec::new();
        for _ in 0..6 {
            cooldown.note(false);
            left.push(cooldown.left().as_millis());
        }
        assert_eq!(left, [100, 200, 400, 800, 1600, 2000]);
        cooldown.note(true);
        assert_eq!(cooldown.left(), Duration::ZERO);
        cooldown.note(false);
        assert_eq!(cooldown.left(), COOLDOWN_MIN);
    }

    #[test]
    fn one_delivered_batch_ends_the_probing() {
        let cooldown = Cooldown::default();
        let changes = (0..OUTAGES_BEFORE_PROBING).filter(|_| cooldown.note_outage(true)).count();
        assert_eq!(
            (changes, cooldown.outages.load(Ordering::Relaxed)),
            (1, OUTAGES_BEFORE_PROBING)
        );
        assert!(cooldown.note_outage(false) && !cooldown.note_outage(false));
        assert_eq!(cooldown.outages.load(Ordering::Relaxed), 0);
    }
}
