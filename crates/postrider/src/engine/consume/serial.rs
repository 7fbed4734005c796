//! The dispatcher for sinks and SQL functions, which makes one call at a time, in the jobs' order.
//!
//! The subscription has slots of its own, so a slow receiver starves no other: enough for the jobs
//! under way, and for the next claim. While the receiver accepts nothing, claims pause.
//!
//! Of a pipelined subscription, a call has the next job of each key, or whole runs if the sink
//! keeps their order. New claims join the next call, so a long run delays no other key. Runs that
//! wait count as one job each when the next claim is due, and have further slots.

use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use postrider_core::Outcome;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::Instant;

use super::chain::{Chain, Link};
use super::consumer::Consumer;
use super::line::Line;
use super::supervisor::{CallMode, SupervisedJob, Supervisor, SupervisorContext};
use crate::engine::claim::{Capacity, Dispatcher, JobWithSlot, QueueSlots, Room};
use crate::engine::lease::Status;
use crate::engine::settle::{AttemptEnd, Unreached};

/// The first and the longest cooldown after a call of which the sink accepted nothing.
const COOLDOWN_MIN: Duration = Duration::from_millis(100);
const COOLDOWN_MAX: Duration = Duration::from_secs(2);
/// After this many consecutive unreached calls (about two minutes), the sink is probed with one
/// job at a time, because every attempt adds a row to the log.
const OUTAGES_BEFORE_PROBING: u32 = 60;

/// The subscription's slots, in claims: two for the jobs that may start, and two for their
/// followers.
const CLAIMS_MAX: usize = 4;

/// How many jobs a serial consumer takes.
#[derive(Clone)]
pub(super) struct SerialLimits {
    pub(super) per_claim: usize,
    pub(super) per_call: usize,
    /// Permits that are shared with other consumers. A call and its timeout start only with one.
    pub(super) permits: Option<Arc<Semaphore>>,
}

impl SerialLimits {
    fn followers_max(&self) -> usize {
        self.per_claim * (CLAIMS_MAX - 2)
    }
}

/// Gathers a subscription's jobs into calls. Jobs that it has taken still run after it is dropped.
#[derive(Clone)]
pub(super) struct SerialDispatcher {
    runner: Arc<SerialRunner>,
    claims: mpsc::UnboundedSender<Claimed>,
    capacity: Arc<Capacity>,
}

/// The jobs of one claim.
struct Claimed {
    jobs: Vec<SupervisedJob>,
    link: Link,
}

/// What a [`SerialDispatcher`] shares with its task.
struct SerialRunner {
    supervisor: Supervisor,
    limits: SerialLimits,
    cooldown: Cooldown,
    /// The number of unsettled jobs that were not the first of their run.
    followers: AtomicUsize,
    chain: Mutex<Chain>,
}

impl SerialDispatcher {
    /// Starts the task that feeds `consumer`.
    pub(super) fn start(
        name: &str,
        consumer: Arc<dyn Consumer>,
        limits: SerialLimits,
        queue: Arc<QueueSlots>,
        session: SupervisorContext,
    ) -> Self {
        let supervisor = Supervisor::new(name, consumer, session, CallMode::Serial);
        let (claims, jobs) = mpsc::unbounded_channel();
        let capacity = Capacity::new(limits.per_claim * CLAIMS_MAX, queue);

        let runner = Arc::new(SerialRunner {
            supervisor,
            limits,
            cooldown: Cooldown::default(),
            followers: AtomicUsize::new(0),
            chain: Mutex::default(),
        });
        tokio::spawn(Arc::clone(&runner).run(jobs));
        Self { runner, claims, capacity }
    }

    /// Makes future jobs take their slots from `queue`.
    pub(super) fn move_to(&mut self, queue: Arc<QueueSlots>) {
        if !self.capacity.is_in(&queue) {
            self.capacity = Capacity::new(self.runner.limits.per_claim * CLAIMS_MAX, queue);
        }
    }
}

impl Dispatcher for SerialDispatcher {
    fn capacity(&self) -> &Arc<Capacity> {
        &self.capacity
    }

    fn room(&self) -> Room {
        let SerialRunner { limits, cooldown, followers, .. } = &*self.runner;
        let is_probing = cooldown.outages.load(Ordering::Relaxed) >= OUTAGES_BEFORE_PROBING;
        let jobs = if is_probing { 1 } else { limits.per_claim };
        // A probe waits for the previous one. Otherwise, one claim may be ahead of the sink.
        let followers = followers.load(Ordering::Relaxed).min(limits.followers_max());
        let in_use_max = if is_probing { 0 } else { limits.per_claim + followers };

        match cooldown.left() {
            Duration::ZERO if self.capacity.in_use() <= in_use_max => Room::OwnSlots(jobs),
            Duration::ZERO => Room::NoneFor(Duration::MAX),
            left => Room::NoneFor(left),
        }
    }

    fn needs_row_per_job(&self) -> bool {
        self.runner.supervisor.needs_row_per_job()
    }

    fn leases_to_follow(&self) -> Vec<i64> {
        self.runner.chain().offer()
    }

    fn has_room_for_run(&self) -> bool {
        self.runner.chain().unsettled() <= self.runner.limits.per_claim * 3 / 2
    }

    fn dispatch(&self, jobs: Vec<JobWithSlot>) {
        let Some(first) = jobs.first() else { return };
        let link = self.runner.chain().add(first);

        // Nothing is prefetched, because this dispatcher reports no call as fast.
        let accept = |JobWithSlot { job, slot, unsettled, .. }| {
            self.runner.supervisor.accept(job, &unsettled, slot)
        };
        // The task lives as long as this sender.
        let _ = self.claims.send(Claimed { jobs: jobs.into_iter().map(accept).collect(), link });
    }
}

impl SerialRunner {
    async fn run(self: Arc<Self>, mut claims: mpsc::UnboundedReceiver<Claimed>) {
        let mut line = Line::default();

        loop {
            if line.is_empty() {
                let Some(Claimed { jobs, link }) = claims.recv().await else { return };
                line.add(jobs, &link);
            }
            while let Ok(Claimed { jobs, link }) = claims.try_recv() {
                line.add(jobs, &link);
            }

            if self.followers.swap(line.followed(), Ordering::Relaxed) < line.followed() {
                self.supervisor.session.signals.wakes.slots.notify_one();
            }

            if !line.is_empty() {
                let mut jobs = line.next_call(self.limits.per_call, self.supervisor.takes_runs());
                let began = Instant::now();
                self.call(&mut jobs).await;
                line.end_call(jobs, began.elapsed(), line.followed() > self.limits.followers_max());
            }

            self.supervisor.send_to_settler(line.take_ended());
            self.followers.store(line.followed(), Ordering::Relaxed);
        }
    }

    fn chain(&self) -> MutexGuard<'_, Chain> {
        // A panic cannot leave the chain inconsistent.
        self.chain.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes one call, once it has a permit. Jobs that become unwanted before that stay unstarted.
    async fn call(&self, jobs: &mut [SupervisedJob]) {
        let are_unwanted = |status: &Status| jobs.iter().all(|job| job.must_not_start(status));
        let _permit = match &self.limits.permits {
            None => None,
            Some(permits) => tokio::select! {
                permit = permits.acquire() => permit.ok(),
                () = self.supervisor.session.status.until(are_unwanted) => return,
            },
        };

        self.supervisor.run(jobs).await;
        self.note_ends(jobs);
    }

    /// Records whether the receiver accepted anything, and logs the start and end of an outage.
    fn note_ends(&self, jobs: &[SupervisedJob]) {
        let ends = jobs.iter().map(|job| &job.result.end);
        let ends =
            ends.filter(|end| !matches!(end, AttemptEnd::Stopped(_) | AttemptEnd::Unstarted));
        let Some(first) = ends.clone().next() else { return };

        let is_unreached = |end: &AttemptEnd| matches!(end, AttemptEnd::Unreached(_));
        let has_failed = |end: &AttemptEnd| {
            is_unreached(end) || matches!(end, AttemptEnd::Outcome(Outcome::Retry(_)))
        };
        // A key of a batched subscription holds up only itself. So the refusal of a single key says
        // nothing about the receiver, nor does that of keys which have failed before.
        let is_keys_fault = jobs[0].result.terms.is_batched
            && jobs[0].result.terms.lane.is_some()
            && !ends.clone().any(is_unreached)
            && ends.clone().count().min(jobs.iter().filter(|job| job.attempt == 1).count()) < 2;
        self.cooldown.note(is_keys_fault || !ends.clone().all(has_failed));

        let is_outage = ends.clone().all(is_unreached);
        if !self.cooldown.note_outage(is_outage) {
            return;
        }
        let subscription = &*self.supervisor.name;
        if is_outage && let AttemptEnd::Unreached(Unreached { error, .. }) = first {
            tracing::warn!(subscription, error, "the sink is unreachable; events wait");
        } else {
            tracing::info!(subscription, "the sink is reachable again");
        }
    }
}

/// Backoff for a sink that accepts nothing, so that its backlog is not claimed in vain.
#[derive(Debug, Default)]
struct Cooldown {
    /// The number of consecutive calls of which the sink accepted nothing.
    in_a_row: AtomicU32,
    /// The number of consecutive unreached calls.
    outages: AtomicU32,
    until: Mutex<Option<Instant>>,
}

impl Cooldown {
    /// Records whether the sink accepted any event of a call.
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

    /// Records whether a call was unreached. Returns whether an outage began or ended.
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
    fn one_delivered_call_ends_the_probing() {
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
