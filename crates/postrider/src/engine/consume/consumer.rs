//! The interface between the engine and whatever does the work of a job.

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use postrider_core::{BoxFuture, Event, Outgoing, REPLAY_ID_HEADER};
use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio::sync::watch;
use uuid::Uuid;

use crate::JobLease;
use crate::engine::settle::End;
use crate::store::{ClaimPolicy, Found};

/// Does the work of a subscription's jobs.
pub(crate) trait Consumer: Send + Sync {
    /// Works on jobs, and reports how each one ends as soon as that is known. The future is dropped
    /// when the attempt times out or is stopped.
    fn consume(self: Arc<Self>, jobs: Vec<Input>, attempt: Arc<Attempt>) -> BoxFuture<'static, ()>;

    /// Whether the work goes on when its future is dropped. If so, the supervisor only asks the
    /// consumer to stop, and the job stays held until the future ends or the process stops.
    fn outlives_its_future(&self) -> bool {
        false
    }

    /// Whether it only finishes the jobs that it has.
    fn is_quiet(&self) -> bool {
        false
    }

    /// Whether it is a batch handler, which gets several jobs in one call.
    fn takes_batches(&self) -> bool {
        false
    }

    /// Whether it always completes its jobs in a transaction.
    fn is_transactional(&self) -> bool {
        false
    }

    /// The error of a job for which nothing was reported.
    fn explain(&self, silence: &Silence) -> String {
        match silence {
            Silence::Timeout(limit) => {
                format!("the handler took longer than {} ms", limit.as_millis())
            }
            Silence::Panic(message) => format!("the handler panicked: {message}"),
            Silence::Return => "the handler returned no result".to_owned(),
        }
    }
}

/// Why an attempt ended without a result.
pub(crate) enum Silence {
    Timeout(Duration),
    Panic(String),
    Return,
}

/// Why a consumer should stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Stop {
    Timeout,
    Cancelled,
    Shutdown,
    /// Another process may be running the jobs.
    LeaseLost,
}

/// One job, as its consumer sees it.
#[cfg_attr(not(feature = "webhook"), allow(dead_code, reason = "only webhooks read every field"))]
pub(crate) struct Input {
    pub(crate) found: Found,
    pub(crate) subscription: Arc<str>,
    pub(crate) subscription_id: i32,
    /// The number of this attempt, 1 for the first.
    pub(crate) attempt: i32,
    /// Whether a failure would discard the job.
    pub(crate) is_last_attempt: bool,
    /// Whether the job runs with no other in its process, after repeated crashes.
    pub(crate) is_isolated: bool,
    /// The step of the backoff that follows a failure.
    pub(crate) step: i32,
    pub(crate) policy: Arc<ClaimPolicy>,
    pub(crate) is_replay: bool,
    pub(crate) replay_id: Option<i64>,
    /// The job's own key, such as the endpoint of a webhook delivery.
    pub(crate) key: Option<String>,
    /// See [`crate::store::Claimed::own_key`].
    pub(crate) own_key: Option<Uuid>,
    /// When a fan-out created the job, unless its first attempt was postponed.
    pub(crate) made_at: Option<OffsetDateTime>,
    /// Lets a consumer complete the job in its own transaction.
    pub(crate) lease: JobLease,
}

impl Input {
    /// Returns the key that a handler passes to other systems.
    pub(crate) fn idempotency_key(&self) -> Uuid {
        self.found.idempotency_key(&self.subscription, self.own_key)
    }

    /// The event as it leaves the process, with the id of its replay in a header.
    ///
    /// # Errors
    /// The reason to discard a job that has no event.
    pub(crate) fn into_outgoing(self) -> Result<Outgoing, String> {
        let Self { found: Found::Event(mut event), subscription, attempt, is_replay, .. } = self
        else {
            return Err("an enqueued job has no event to send".to_owned());
        };
        mark_replay(&mut event, self.replay_id);
        Ok(Outgoing { event, subscription, attempt, is_replay })
    }
}

/// Adds the id of a replay to an event's headers, which is how sinks and pull clients get it.
pub(super) fn mark_replay(event: &mut Event, replay_id: Option<i64>) {
    event.headers.extend(replay_id.map(|id| (REPLAY_ID_HEADER.to_owned(), id.to_string())));
}

/// What a consumer has reported about one job.
#[derive(Debug, Default)]
pub(super) struct Reported {
    pub(super) end: Option<End>,
    /// To be stored with an attempt that did not complete the job.
    pub(super) report: Option<Box<RawValue>>,
}

/// What a consumer and its supervisor share during one attempt.
#[derive(Debug)]
pub(crate) struct Attempt {
    /// Each with whether the consumer settled it in its own transaction.
    jobs: Mutex<Vec<(Reported, bool)>>,
    stops: watch::Sender<Option<Stop>>,
    /// The error of a call with several jobs that failed as a whole, which none of them keeps.
    pub(super) shared_error: OnceLock<String>,
}

impl Attempt {
    pub(super) fn new(jobs: usize) -> Arc<Self> {
        let jobs = Mutex::new((0..jobs).map(|_| Default::default()).collect());
        Arc::new(Self { jobs, stops: watch::Sender::new(None), shared_error: OnceLock::new() })
    }

    /// Says how the job at `index` ends unless a later call says otherwise. `None` withdraws that.
    pub(super) fn set(&self, index: usize, end: impl Into<Option<End>>) {
        self.report(index, Reported { end: end.into(), report: None });
    }

    /// Like [`Attempt::set`], with a report.
    pub(super) fn report(&self, index: usize, reported: Reported) {
        if let Some((job, _)) = self.jobs().get_mut(index) {
            *job = reported;
        }
    }

    /// Says how a batch handler's call ended, for the jobs that have no end of their own.
    pub(super) fn set_rest(&self, end: End) {
        let mut jobs = self.jobs();
        if jobs.iter().all(|(job, _)| job.end.is_some()) {
            return;
        }
        if let Some(error) = end.failure().filter(|_| jobs.len() > 1) {
            let _ = self.shared_error.set(error.to_owned());
        }
        let end = end.shared_by(jobs.len());
        for (job, _) in jobs.iter_mut() {
            job.end.get_or_insert_with(|| end.clone());
        }
    }

    /// The indexes of the jobs that have neither ended nor been settled; `None` once it is closed.
    pub(super) fn rest(&self) -> Option<Vec<usize>> {
        let jobs = self.jobs();
        let is_open = |index: &usize| matches!(&jobs[*index], (Reported { end: None, .. }, false));
        (!jobs.is_empty()).then(|| (0..jobs.len()).filter(is_open).collect())
    }

    /// Takes what was reported. Later reports are ignored.
    pub(super) fn close(&self) -> Vec<(Reported, bool)> {
        std::mem::take(&mut self.jobs())
    }

    /// Notes that the consumer settled the job at `index` in its own transaction.
    pub(super) fn note_settled(&self, index: usize) {
        if let Some((_, is_settled)) = self.jobs().get_mut(index) {
            *is_settled = true;
        }
    }

    /// Asks the consumer to stop. Returns whether it is awaiting that request.
    pub(super) fn ask_to_stop(&self, reason: Stop) -> bool {
        // A consumer that gets the request stops awaiting it, perhaps before the next line.
        let is_awaiting = self.stops.receiver_count() > 0;
        self.stops.send_replace(Some(reason));
        is_awaiting || self.stops.receiver_count() > 0
    }

    /// Resolves when the consumer should stop.
    pub(super) async fn stop_requested(&self) -> Stop {
        // The sender lives as long as `self`, so only the request ends the wait.
        let reason = self.stops.subscribe().wait_for(Option::is_some).await.map(|stop| *stop);
        reason.ok().flatten().unwrap_or(Stop::Shutdown)
    }

    fn jobs(&self) -> MutexGuard<'_, Vec<(Reported, bool)>> {
        // A panic cannot leave the list inconsistent.
        self.jobs.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
