//! One call of a consumer, which attempts one job or several.
//!
//! A consumer returns a [`CallResult`]. A call that times out, panics or is stopped returns
//! nothing, but some of its jobs may have ended already: a sink has delivered some of its events,
//! or a handler has committed. A consumer saves such results in its [`CallContext`], and the
//! supervisor looks there only if the call did not return.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use serde_json::value::RawValue;
use tokio::sync::watch;

use super::checkpoints::{Checkpoints, OpenSteps};
pub(crate) use super::stop::StopReason;
use crate::engine::lease::{SessionStatus, Status};
use crate::engine::settle::AttemptEnd;

/// Why the supervisor's wait for a call ended.
pub(crate) enum CallExit {
    Returned,
    /// The consumer panicked with this message.
    Panicked(String),
    /// The call took longer than this limit.
    TimedOut(Duration),
    /// The engine stopped the call, through no fault of its jobs.
    Stopped(StopReason),
}

/// How the attempts of one call ended. Jobs are named by their index in the call.
///
/// The lists end after their last entry that says something, so the usual call allocates neither.
#[derive(Debug, Default)]
pub(crate) struct CallResult {
    /// The end of every job that has none of its own.
    pub(super) end: Option<AttemptEnd>,
    /// The ends of single jobs of the call.
    own_ends: Vec<Option<AttemptEnd>>,
    /// Whether the consumer completed each job in a transaction, which may not have committed.
    completed: Vec<bool>,
    /// By index, whether the handler has called `complete`, with or without success.
    completing: Vec<bool>,
    /// Details to store with the failed attempt of a call's only job, such as a webhook's response.
    pub(super) report: Option<Box<RawValue>>,
    /// Whether the consumer has given up waiting for its receiver, before the call's own timeout.
    pub(super) has_timed_out: bool,
}

impl CallResult {
    /// Returns the result of a call whose jobs all ended with `end`.
    pub(super) fn of(end: AttemptEnd) -> Self {
        Self { end: Some(end), ..Self::default() }
    }

    /// Returns a result with an end, or none, for each job.
    pub(super) fn of_each(own_ends: Vec<Option<AttemptEnd>>) -> Self {
        Self { own_ends, ..Self::default() }
    }

    #[cfg(feature = "webhook")]
    pub(super) fn with_report(self, report: Option<Box<RawValue>>) -> Self {
        Self { report, ..self }
    }

    /// Gives the job at `index` an end of its own.
    pub(super) fn set_own_end(&mut self, index: usize, end: AttemptEnd) {
        *entry(&mut self.own_ends, index) = Some(end);
    }

    pub(super) fn has_own_end(&self, index: usize) -> bool {
        self.own_ends.get(index).is_some_and(Option::is_some)
    }

    pub(super) fn is_unstarted(&self, index: usize) -> bool {
        matches!(self.own_ends.get(index), Some(Some(AttemptEnd::Unstarted)))
    }

    /// Notes that the handler is about to complete the job at `index` in a transaction.
    pub(super) fn set_completing(&mut self, index: usize) {
        *entry(&mut self.completing, index) = true;
    }

    pub(super) fn has_failed_to_complete(&self, index: usize) -> bool {
        self.completing.get(index) == Some(&true) && !self.is_completed(index)
    }

    /// Notes that the consumer completed the job at `index` in a transaction.
    pub(super) fn set_completed(&mut self, index: usize) {
        *entry(&mut self.completed, index) = true;
    }

    /// Notes that the server has refused to complete the job at `index`.
    pub(super) fn unset_completed(&mut self, index: usize) {
        *entry(&mut self.completed, index) = false;
    }

    pub(super) fn is_completed(&self, index: usize) -> bool {
        self.completed.get(index) == Some(&true)
    }

    /// Takes the end of the job at `index`. Ask in order, because the last of the call's
    /// `job_count` jobs takes the common end, which spares the usual call a copy of its output.
    pub(super) fn take_end(&mut self, index: usize, job_count: usize) -> Option<AttemptEnd> {
        let own_end = self.own_ends.get_mut(index).and_then(Option::take);
        let is_last = index + 1 == job_count;
        own_end.or_else(|| if is_last { self.end.take() } else { self.end.clone() })
    }
}

/// Returns an entry of `list`, which grows to have it.
fn entry<T: Default>(list: &mut Vec<T>, index: usize) -> &mut T {
    if list.len() <= index {
        list.resize_with(index + 1, T::default);
    }
    &mut list[index]
}

/// A running call's connection to its supervisor: the request to stop, the saved results, and the
/// steps. The methods that concern steps are in `step_seam.rs`.
pub(crate) struct CallContext {
    pub(super) stop_request: watch::Sender<Option<StopReason>>,
    /// `None` once the results were taken. Whatever is saved after that is ignored.
    saved: Mutex<Option<CallResult>>,
    pub(super) open_steps: Arc<OpenSteps>,
    /// Set by a consumer whose job can have steps.
    pub(super) steps: OnceLock<Arc<Checkpoints>>,
    /// Whether the call waits for its turn at a connection.
    is_queued: AtomicBool,
    /// `None` in a rehearsal, which has no session.
    session: Option<SessionStatus>,
}

impl fmt::Debug for CallContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CallContext").finish_non_exhaustive()
    }
}

impl CallContext {
    pub(super) fn new(session: Option<SessionStatus>) -> Arc<Self> {
        let saved = Mutex::new(Some(CallResult::default()));
        Arc::new(Self {
            stop_request: watch::Sender::new(None),
            saved,
            open_steps: Arc::default(),
            steps: OnceLock::new(),
            is_queued: AtomicBool::new(false),
            session,
        })
    }

    /// Awaits the call's turn at a connection, and pauses its timeout meanwhile.
    #[cfg(feature = "sqlx")]
    pub(super) async fn without_timeout<F: Future>(&self, turn: F) -> F::Output {
        self.is_queued.store(true, Ordering::Relaxed);
        let turn = turn.await;
        self.is_queued.store(false, Ordering::Relaxed);
        turn
    }

    /// Whether the call waits for its turn at a connection.
    pub(super) fn is_queued(&self) -> bool {
        self.is_queued.load(Ordering::Relaxed)
    }

    /// Whether other processes may have taken the call's jobs, judged by the clock at this moment.
    pub(super) fn has_lease_ended(&self) -> bool {
        self.session.as_ref().is_some_and(|session| session.read(Status::has_lease_ended))
    }

    /// Changes the results that count even if the call never returns.
    pub(super) fn save(&self, change: impl FnOnce(&mut CallResult)) {
        if let Some(saved) = self.saved().as_mut() {
            change(saved);
        }
    }

    /// Lists the indexes of those of the call's `job_count` jobs that have no saved result. Returns
    /// `None` if the call is over.
    pub(super) fn open_jobs(&self, job_count: usize) -> Option<Vec<usize>> {
        let saved = self.saved();
        let saved = saved.as_ref()?;
        let is_open = |index: &usize| !saved.has_own_end(*index) && !saved.is_completed(*index);
        Some((0..job_count).filter(is_open).collect())
    }

    /// Builds the value that a consumer returns: its saved results, and `end` for the other jobs.
    pub(super) fn finish(&self, end: AttemptEnd) -> CallResult {
        CallResult { end: Some(end), ..self.take_saved().unwrap_or_default() }
    }

    /// Takes the saved results. Returns `None` if they were taken before.
    pub(super) fn take_saved(&self) -> Option<CallResult> {
        self.saved().take()
    }

    /// Asks the consumer to stop. Returns whether it is awaiting that request.
    pub(super) fn ask_to_stop(&self, reason: StopReason) -> bool {
        // Receivers are counted before the request too, because the request ends their wait.
        let is_awaiting = self.stop_request.receiver_count() > 0;
        self.stop_request.send_replace(Some(reason));
        is_awaiting || self.stop_request.receiver_count() > 0
    }

    /// Resolves when the consumer should stop.
    pub(super) async fn stop_requested(&self) -> StopReason {
        // The sender lives as long as `self`, so only the request ends the wait.
        let mut requests = self.stop_request.subscribe();
        let reason = requests.wait_for(Option::is_some).await.map(|reason| *reason);
        reason.ok().flatten().unwrap_or(StopReason::Shutdown)
    }

    fn saved(&self) -> MutexGuard<'_, Option<CallResult>> {
        // A panic cannot leave the results inconsistent.
        self.saved.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
