//! Makes the calls of a sink or a SQL function, one at a time, and notices when its receiver is
//! down.
//!
//! While the receiver accepts nothing, claims pause. The fault of one key or one destination says
//! nothing about the receiver, and pauses nothing.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use postrider_core::Outcome;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::consumer::Consumer;
use super::sink_threads;
use super::supervisor::{CallMode, SupervisedJob, Supervisor, SupervisorContext};
use crate::engine::lease::Status;
use crate::engine::settle::{AttemptEnd, Unreached};

/// The first and the longest cooldown after a call of which the sink accepted nothing.
const COOLDOWN_MIN: Duration = Duration::from_millis(100);
const COOLDOWN_MAX: Duration = Duration::from_secs(2);
/// After this many consecutive unreached calls, another engine may have better luck.
const OUTAGES_BEFORE_DOWN: u32 = 3;
/// After this many (about two minutes), the sink is probed with one job at a time, because every
/// attempt adds a row to the log.
const OUTAGES_BEFORE_PROBING: u32 = 60;

/// How many jobs a serial consumer takes.
#[derive(Clone)]
pub(super) struct SerialLimits {
    pub(super) per_claim: usize,
    pub(super) per_call: usize,
    /// Permits that are shared with other consumers. A call and its timeout start only with one.
    pub(super) permits: Option<Arc<Semaphore>>,
}

/// Calls one subscription's sink. Its user must not begin a call before the last has ended.
pub(super) struct Caller {
    pub(super) supervisor: Supervisor,
    pub(super) limits: SerialLimits,
    engine_runtime: Handle,
    /// The thread of a portable sink, once a stream has asked for it.
    own_runtime: OnceLock<Handle>,
    consumer: Arc<dyn Consumer>,
    cooldown: Cooldown,
}

impl Caller {
    pub(super) fn new(
        name: &str,
        consumer: Arc<dyn Consumer>,
        limits: SerialLimits,
        session: SupervisorContext,
    ) -> Arc<Self> {
        let supervisor = Supervisor::new(name, Arc::clone(&consumer), session, CallMode::Serial);
        Arc::new(Self {
            supervisor,
            limits,
            engine_runtime: Handle::current(),
            own_runtime: OnceLock::new(),
            consumer,
            cooldown: Cooldown::default(),
        })
    }

    /// Where a stream makes its calls.
    pub(super) fn stream_runtime(&self) -> Handle {
        if self.consumer.is_portable() {
            self.own_runtime.get_or_init(sink_threads::next).clone()
        } else {
            self.engine_runtime.clone()
        }
    }

    /// The most jobs in one call of a stream.
    pub(super) fn per_stream_call(&self) -> usize {
        self.consumer.series_batch_max().unwrap_or(self.limits.per_call)
    }

    /// The time until the sink should get jobs again.
    pub(super) fn cooldown_left(&self) -> Duration {
        self.cooldown.left()
    }

    /// Whether the sink should get one job at a time, each after the last has been settled.
    pub(super) fn is_probing(&self) -> bool {
        self.cooldown.outages.load(Ordering::Relaxed) >= OUTAGES_BEFORE_PROBING
    }

    /// Whether the latest calls have not reached the receiver.
    pub(super) fn is_down(&self) -> bool {
        self.cooldown.outages.load(Ordering::Relaxed) >= OUTAGES_BEFORE_DOWN
    }

    /// Ends an outage if the receiver answers a check, which needs no job.
    pub(super) async fn check(&self) {
        if self.consumer.is_reachable().await {
            self.cooldown.note_outage(false);
        }
    }

    /// Makes one call, once it has a permit. Jobs that become unwanted before that stay unstarted.
    pub(super) async fn call(&self, jobs: &mut [SupervisedJob]) {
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

        let is_outage =
            |end: &AttemptEnd| matches!(end, AttemptEnd::Unreached(why) if why.is_outage());
        let has_failed = |end: &AttemptEnd| {
            is_outage(end) || matches!(end, AttemptEnd::Outcome(Outcome::Retry(_)))
        };
        // A key of a batched subscription blocks only itself. So the refusal of a single key says
        // nothing about the receiver, nor does that of keys which have failed before.
        let is_keys_fault = || {
            jobs[0].result.terms.is_batched
                && jobs[0].result.terms.lane.is_some()
                && !ends.clone().any(is_outage)
                && ends.clone().count().min(jobs.iter().filter(|job| job.attempt == 1).count()) < 2
        };
        self.cooldown.note(!ends.clone().all(has_failed) || is_keys_fault());

        let is_down = ends.clone().all(is_outage);
        if !self.cooldown.note_outage(is_down) {
            return;
        }
        let subscription = &*self.supervisor.name;
        if is_down && let AttemptEnd::Unreached(Unreached { error, .. }) = first {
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
