//! The wake-ups of one engine.
//!
//! Notifications carry no data. An early wake-up is remembered, and the poll makes up for a lost
//! one.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::{Notify, watch};

use crate::engine::loops::Loop;

/// The wake-ups of one engine.
#[derive(Debug, Default)]
pub(crate) struct Wakes {
    /// Wakes the relay for a whole scan.
    pub(crate) relay: Notify,
    /// Tells the leader that a writer has announced events.
    pub(crate) owed: Notify,
    /// Tells the leader that a writer has announced jobs. It only counts those.
    pub(crate) enqueued: Notify,
    /// Wakes the worker: jobs may be due.
    pub(crate) work: Notify,
    /// Wakes a worker that has run out of slots.
    pub(crate) slots: Notify,
    /// Tells the owner of streams that jobs may be due.
    pub(crate) streams: Notify,
    /// Tells that owner that a sink has finished jobs.
    pub(crate) stream_ends: Notify,
    /// Wakes the pulls that wait in this process.
    pub(crate) pulls: watch::Sender<()>,

    // Each of these wakes the loop of its name.
    pub(crate) backpressure: Notify,
    pub(crate) endpoints: Notify,
    pub(crate) periodic: Notify,
    pub(crate) replay: Notify,
    pub(crate) rescue: Notify,
    pub(crate) waits: Notify,

    /// Counts the fan-outs seen by this process; waiters check again on each.
    fanned: watch::Sender<u64>,
    /// Whether the next notification of a fan-out is left to this process's relay.
    awaits_echo: AtomicBool,
    /// Counts the settles of this process.
    settled: watch::Sender<u64>,
    /// Whether the listener is receiving notifications.
    listening: watch::Sender<bool>,
    /// Whether types, subscriptions or queues may have changed.
    changed: AtomicBool,
    /// Whether the last poll was answered in time.
    is_polled: AtomicBool,
    /// Whether some relay was the leader at that poll.
    has_leader: AtomicBool,
    /// Whether this process's relay is the leader.
    is_leader: AtomicBool,
    /// Whether jobs could wait for events at that poll.
    has_awaited_types: AtomicBool,
    /// How long the last two renewals of the lease took.
    commits: Mutex<[Duration; 2]>,
}

impl Wakes {
    /// Makes a loop look for work, unless it keeps its own time.
    pub(crate) fn wake(&self, one: Loop) {
        let signal = match one {
            Loop::Relay => &self.relay,
            Loop::Endpoints => &self.endpoints,
            Loop::Worker => return self.worker_and_streams(),
            Loop::Rescue => &self.rescue,
            Loop::Waits => &self.waits,
            Loop::Periodic => &self.periodic,
            Loop::Replay => &self.replay,
            Loop::Backpressure => &self.backpressure,
            Loop::Alerts | Loop::Housekeeping | Loop::Listener | Loop::Poll | Loop::Fleet => return,
        };
        signal.notify_one();
    }

    /// Signals that jobs may be due.
    pub(crate) fn due(&self) {
        self.worker_and_streams();
        self.pulls.send_replace(());
    }

    fn worker_and_streams(&self) {
        self.work.notify_one();
        self.streams.notify_one();
    }

    /// Signals that some process committed a fan-out.
    pub(crate) fn fanned(&self) {
        self.fanned_here(true);
    }

    /// Signals the notification of a fan-out, unless it is the echo of this process's own.
    ///
    /// Notifications come in the order of their commits. So if that of another process is taken for
    /// the echo, the signal for this process's fan-out serves it too.
    pub(crate) fn fan_out_notified(&self) {
        if !self.awaits_echo.swap(false, Ordering::AcqRel) {
            self.fanned();
        }
    }

    /// Notes that this process begins a fan-out, whose notification would only repeat its signal.
    /// Either [`Self::fanned_here`] or [`Self::fanned_nothing`] must follow.
    pub(crate) fn await_echo(&self) {
        self.awaits_echo.store(self.is_listening(), Ordering::Release);
    }

    /// Signals that this process committed a fan-out.
    pub(crate) fn fanned_here(&self, has_webhooks: bool) {
        self.fanned_and_started();
        if has_webhooks {
            self.endpoints.notify_one();
        }
        self.due();
    }

    /// Notes that a fan-out has found no event or has failed, and so may have no echo. A
    /// notification that was taken for it is signalled now.
    pub(crate) fn fanned_nothing(&self) {
        let was_taken = !self.awaits_echo.swap(false, Ordering::AcqRel);
        if was_taken && self.is_listening() {
            self.fanned();
        }
    }

    /// Signals a fan-out whose jobs have all started, leaving nothing to claim.
    pub(crate) fn fanned_and_started(&self) {
        self.fanned.send_modify(|count| *count = count.wrapping_add(1));
    }

    /// Signals that this process settled jobs.
    pub(crate) fn settled(&self) {
        self.settled.send_modify(|count| *count = count.wrapping_add(1));
    }

    /// Notes that types, subscriptions or queues may have changed.
    pub(crate) fn note_change(&self) {
        self.changed.store(true, Ordering::Release);
    }

    /// Whether a change is noted that the worker has not taken.
    pub(crate) fn has_change(&self) -> bool {
        self.changed.load(Ordering::Acquire)
    }

    /// Returns whether a change is noted, and clears the note.
    pub(crate) fn take_change(&self) -> bool {
        self.changed.swap(false, Ordering::AcqRel)
    }

    /// Wakes the loops that move events and jobs, and marks all cached settings as stale.
    pub(crate) fn everything(&self) {
        self.note_change();
        self.relay.notify_one();
        self.fanned();
        self.settled();
    }

    /// Subscribes to future fan-outs.
    pub(crate) fn on_fanned(&self) -> watch::Receiver<u64> {
        self.fanned.subscribe()
    }

    /// Subscribes to future settles.
    pub(crate) fn on_settled(&self) -> watch::Receiver<u64> {
        self.settled.subscribe()
    }

    /// Resolves when the listener reconnects, or never if the listener is already up.
    pub(crate) async fn listening_again(&self) {
        let mut listening = self.listening.subscribe();
        if *listening.borrow_and_update() {
            return std::future::pending().await;
        }
        // The sender lives as long as `self`.
        let _ = listening.wait_for(|listening| *listening).await;
    }

    /// Notes whether the listening connection is up.
    pub(crate) fn set_listening(&self, listening: bool) {
        self.listening.send_replace(listening);
        // No echo comes while nobody is listening.
        self.awaits_echo.store(false, Ordering::Release);
    }

    /// Whether the listening connection is up.
    pub(crate) fn is_listening(&self) -> bool {
        *self.listening.borrow()
    }

    pub(crate) fn set_polled(&self, is_polled: bool) {
        self.is_polled.store(is_polled, Ordering::Release);
    }

    /// Whether the poll works, and so notes every change of the settings.
    pub(crate) fn is_polled(&self) -> bool {
        self.is_polled.load(Ordering::Acquire)
    }

    /// Notes whether some relay leads. If none does, this process's relay tries.
    pub(crate) fn set_has_leader(&self, has_leader: bool) {
        self.has_leader.store(has_leader, Ordering::Release);
        if !has_leader && self.is_listening() {
            self.relay.notify_one();
        }
    }

    /// Notes whether this process's relay leads, which changes its bids for streams.
    pub(crate) fn set_is_leader(&self, is_leader: bool) {
        if self.is_leader.swap(is_leader, Ordering::AcqRel) != is_leader {
            self.streams.notify_one();
        }
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.is_leader.load(Ordering::Acquire)
    }

    pub(crate) fn has_leader(&self) -> bool {
        self.has_leader.load(Ordering::Acquire)
    }

    /// Whether this process hears of new jobs, from their writers or from the leader.
    pub(crate) fn are_jobs_announced(&self) -> bool {
        self.is_listening() && self.has_leader()
    }

    /// Notes whether jobs can wait for events. Their loop is woken when that changes.
    pub(crate) fn set_has_awaited_types(&self, has_any: bool) {
        if self.has_awaited_types.swap(has_any, Ordering::AcqRel) != has_any {
            self.waits.notify_one();
        }
    }

    /// Notes how long it took to open or renew the lease, which is mostly a durable commit.
    pub(crate) fn note_commit(&self, took: Duration) {
        let mut commits = self.commits.lock().unwrap_or_else(PoisonError::into_inner);
        let earlier = if commits[1].is_zero() { took } else { commits[1] };
        *commits = [earlier, took];
    }

    /// Estimates how long a durable commit takes. A single slow one does not count.
    pub(crate) fn commit_time(&self) -> Duration {
        let [earlier, later] = *self.commits.lock().unwrap_or_else(PoisonError::into_inner);
        earlier.min(later)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    fn is_woken(signal: &Notify) -> bool {
        signal.notified().now_or_never().is_some()
    }

    fn listening() -> Wakes {
        let wakes = Wakes::default();
        wakes.set_listening(true);
        wakes
    }

    #[test]
    fn a_fan_out_of_this_process_wakes_the_worker_once() {
        let wakes = listening();
        wakes.await_echo();
        wakes.fanned_here(false);
        assert!(is_woken(&wakes.work) && !is_woken(&wakes.endpoints));

        wakes.fan_out_notified();
        assert!(!is_woken(&wakes.work), "the echo");
        wakes.fan_out_notified();
        assert!(is_woken(&wakes.work) && is_woken(&wakes.endpoints), "another process");
    }

    #[test]
    fn an_empty_fan_out_hides_none_of_another_process() {
        let wakes = listening();
        wakes.await_echo();
        wakes.fan_out_notified();
        wakes.fanned_nothing();
        assert!(is_woken(&wakes.work), "one that came meanwhile");

        wakes.await_echo();
        wakes.fanned_nothing();
        assert!(!is_woken(&wakes.work));
        wakes.fan_out_notified();
        assert!(is_woken(&wakes.work), "one that came afterwards");
    }

    #[test]
    fn no_echo_is_awaited_while_the_listener_is_down() {
        let wakes = Wakes::default();
        wakes.await_echo();
        wakes.fanned_nothing();
        assert!(!is_woken(&wakes.work));

        wakes.await_echo();
        wakes.fan_out_notified();
        assert!(is_woken(&wakes.work));
    }
}
