//! A dispatcher feeds one subscription's jobs to its sink, one batch at a time and in order.
//!
//! Every submitted job produces exactly one [`Finished`], and no database connection is held during
//! delivery. Sinks answer per event, so a timeout or panic retries only the unacknowledged events.
//! An unreachable receiver uses up no attempts; see [`super::unreached`].

use std::panic::AssertUnwindSafe;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::join_all;
use postrider_core::{Answer, Answers, Outcome, Outgoing, Settings, Sink};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::attempt::{End, Finished};
use super::capacity::{Capacity, QueueSlots};
use super::functions::{Caller, Calls};
use super::heartbeat::LeaseStatus;
use super::unreached::Unreached;
use crate::JobLease;

/// The first and the longest cooldown after a batch of which the sink accepted nothing.
const COOLDOWN_MIN: Duration = Duration::from_millis(100);
const COOLDOWN_MAX: Duration = Duration::from_secs(2);
/// After this many consecutive unreached batches (about two minutes), the sink is probed with one
/// job at a time, because every attempt adds a row to the log.
const OUTAGES_BEFORE_PROBING: u32 = 60;

/// A claimed job submitted to a dispatcher.
pub(crate) struct Submission {
    pub(crate) outgoing: Outgoing,
    /// The record to settle; its `end` is filled in when the attempt finishes.
    pub(crate) unsettled: Finished,
    /// Resolves when the job is cancelled.
    pub(crate) stopped: oneshot::Receiver<()>,
}

/// The channels on which dispatchers report finished attempts.
#[derive(Clone)]
pub(crate) struct Ends {
    pub(crate) finished: mpsc::UnboundedSender<Finished>,
    pub(crate) ended: mpsc::UnboundedSender<JobLease>,
    /// No job starts while the session's lease is expired.
    pub(crate) lease_status: LeaseStatus,
}

impl Ends {
    pub(crate) fn new(
        finished: &mpsc::UnboundedSender<Finished>,
        ended: &mpsc::UnboundedSender<JobLease>,
        lease_status: &LeaseStatus,
    ) -> Self {
        Self {
            finished: finished.clone(),
            ended: ended.clone(),
            lease_status: lease_status.clone(),
        }
    }

    /// Reports a finished attempt.
    pub(crate) fn end(&self, unsettled: Finished, end: End) {
        let (lease, took) = (unsettled.lease, unsettled.started.elapsed());
        // Both channels outlive every attempt unless the process is exiting.
        let _ = self.finished.send(Finished { end, took, ..unsettled });
        let _ = self.ended.send(lease);
    }
}

/// The worker's handle to a dispatcher. Submitted jobs still finish after it is dropped.
pub(crate) struct Dispatcher {
    pub(crate) name: Arc<str>,
    pub(crate) settings: Settings,
    /// Whether the subscription has lanes.
    pub(crate) has_lanes: bool,
    /// The subscription's own capacity, so a slow sink cannot starve others. Slots are shared only
    /// in a queue with a global limit.
    pub(crate) capacity: Arc<Capacity>,
    submissions: mpsc::UnboundedSender<Submission>,
    cooldown: Arc<Cooldown>,
}

impl Dispatcher {
    /// Starts the task that feeds `sink`.
    pub(crate) fn open(
        (name, settings): (&str, &Settings),
        sink: Arc<dyn Sink>,
        batch_max: usize,
        queue: Arc<QueueSlots>,
        ends: Ends,
        calls: &Arc<Calls>,
    ) -> Self {
        let (submissions, submitted) = mpsc::unbounded_channel();
        let cooldown = Arc::new(Cooldown::default());
        if let Some(function) = sink.function().cloned() {
            let caller = Caller { function, calls: Arc::clone(calls), ends };
            tokio::spawn(caller.run(submitted, Arc::clone(&cooldown)));
        } else {
            let (name, settings) = (name.into(), settings.clone());
            let feeder = Feeder { name, sink, settings, batch_max, ends };
            tokio::spawn(feeder.run(submitted, Arc::clone(&cooldown)));
        }
        let (name, settings, capacity) =
            (name.into(), settings.clone(), capacity_for(batch_max, queue));
        Self { name, settings, has_lanes: false, capacity, submissions, cooldown }
    }

    /// Makes future jobs take their slots from `queue`.
    pub(crate) fn move_to(&mut self, queue: Arc<QueueSlots>, batch_max: usize) {
        if !self.capacity.is_in(&queue) {
            self.capacity = capacity_for(batch_max, queue);
        }
    }

    /// Queues a job for delivery.
    pub(crate) fn submit(&self, submission: Submission) {
        // The task lives as long as this handle.
        let _ = self.submissions.send(submission);
    }

    /// The time until jobs may be claimed for this sink again.
    pub(crate) fn cooldown_left(&self) -> Duration {
        self.cooldown.left()
    }

    /// Whether the outage has lasted long enough to probe with single jobs.
    pub(crate) fn is_probing(&self) -> bool {
        self.cooldown.outages.load(Ordering::Relaxed) >= OUTAGES_BEFORE_PROBING
    }
}

/// Capacity for two batches: one is in flight while the next is claimed.
fn capacity_for(batch_max: usize, queue: Arc<QueueSlots>) -> Arc<Capacity> {
    Arc::new(Capacity::new(batch_max * 2, queue))
}

/// Backoff for a sink that accepts nothing, so that its backlog is not claimed in vain.
#[derive(Debug, Default)]
pub(crate) struct Cooldown {
    in_a_row: AtomicU32,
    /// The number of consecutive unreached batches.
    outages: AtomicU32,
    until: Mutex<Option<Instant>>,
}

impl Cooldown {
    /// Records whether the sink accepted any event of a batch.
    pub(crate) fn note(&self, was_taken: bool) {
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

/// The task behind a dispatcher.
struct Feeder {
    /// The name of the subscription.
    name: Arc<str>,
    sink: Arc<dyn Sink>,
    settings: Settings,
    batch_max: usize,
    ends: Ends,
}

impl Feeder {
    async fn run(
        self,
        mut submitted: mpsc::UnboundedReceiver<Submission>,
        cooldown: Arc<Cooldown>,
    ) {
        let mut submissions = Vec::with_capacity(self.batch_max);
        while submitted.recv_many(&mut submissions, self.batch_max).await > 0 {
            let (mut batch, mut unsettled, mut stops) = (Vec::new(), Vec::new(), Vec::new());
            let may_start = !self.ends.lease_status.is_over();
            for mut submission in submissions.drain(..) {
                let is_cancelled =
                    submission.stopped.try_recv() != Err(oneshot::error::TryRecvError::Empty);
                if may_start && !is_cancelled {
                    batch.push(submission.outgoing);
                    unsettled.push(submission.unsettled);
                    stops.push(submission.stopped);
                } else {
                    self.ends.end(submission.unsettled, End::Stopped);
                }
            }
            let Some(first) = unsettled.first() else { continue };
            let (timeout, is_exclusive) = (first.policy.timeout, first.is_exclusive());
            let ends = self.deliver(&batch, stops, timeout, is_exclusive).await;
            let was_taken =
                |end: &End| !matches!(end, End::Outcome(Outcome::Retry(_)) | End::Unreached(_));
            cooldown.note(ends.iter().any(was_taken));
            self.note_outage(&ends, &cooldown);
            for (unsettled, end) in unsettled.into_iter().zip(ends) {
                self.ends.end(unsettled, end);
            }
        }
    }

    /// Records whether a batch was unreached, and logs the start and end of an outage.
    fn note_outage(&self, ends: &[End], cooldown: &Cooldown) {
        let error = |end: &End| match end {
            End::Unreached(reason) => Some(reason.error.clone()),
            _ => None,
        };
        let errors: Option<Vec<String>> = ends.iter().map(error).collect();
        let (name, is_outage) = (&*self.name, errors.is_some());
        match (cooldown.note_outage(is_outage), errors.into_iter().flatten().next()) {
            (true, Some(error)) => {
                tracing::warn!(subscription = name, error, "the sink is unreachable; events wait");
            }
            (true, None) => tracing::info!(subscription = name, "the sink is reachable again"),
            (false, _) => {}
        }
    }

    /// Delivers a batch and returns a result per event. Gives up on timeout, when every job is
    /// cancelled, or when the lease expires and the jobs are exclusive.
    async fn deliver(
        &self,
        batch: &[Outgoing],
        stops: Vec<oneshot::Receiver<()>>,
        timeout: Duration,
        is_exclusive: bool,
    ) -> Vec<End> {
        let mut lease_status = self.ends.lease_status.clone();
        let answers = Answers::new(batch.len());
        let delivering = AssertUnwindSafe(self.sink.deliver(batch, &answers)).catch_unwind();
        let silence = tokio::select! {
            biased;
            delivered = delivering => match delivered {
                Ok(()) => End::Outcome(Outcome::Retry("the sink returned no result".to_owned())),
                Err(_) => End::Outcome(Outcome::Retry("the sink panicked".to_owned())),
            },
            () = tokio::time::sleep(timeout) => {
                let text = format!("no response within {} ms", timeout.as_millis());
                End::Outcome(Outcome::Retry(text))
            }
            _ = join_all(stops) => End::Stopped,
            () = lease_status.over_for(is_exclusive) => End::Stopped,
        };
        let end = |answer: Option<Answer>| match answer {
            Some(Answer::Outcome(outcome)) => End::Outcome(match outcome {
                Outcome::Retry(error) => Outcome::Retry(self.settings.scrub(&error)),
                Outcome::Discard(error) => Outcome::Discard(self.settings.scrub(&error)),
                outcome => outcome,
            }),
            Some(Answer::Unreachable { .. }) if matches!(silence, End::Stopped) => End::Stopped,
            Some(Answer::Unreachable { error, is_outage, .. }) => {
                let error = self.settings.scrub(&error);
                End::Unreached(match is_outage {
                    true => Unreached::outage(error),
                    false => Unreached::by_policy(error, Duration::ZERO),
                })
            }
            Some(Answer::Duplicate) => End::Duplicate,
            // An answer variant from a later version counts as no answer.
            _ => silence.clone(),
        };
        answers.take_answers().into_iter().map(end).collect()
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
