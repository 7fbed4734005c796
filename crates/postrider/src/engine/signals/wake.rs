//! The wake-ups of one engine.
//!
//! Notifications carry no data. An early wake-up is remembered, and polling makes up for a lost
//! one.

use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::{Notify, watch};

/// The wake-ups of one engine.
#[derive(Debug, Default)]
pub(crate) struct Wakes {
    /// Wakes the relay: events may be owed.
    pub(crate) relay: Notify,
    /// Wakes the worker: jobs may be due, or slots are free.
    pub(crate) work: Notify,
    /// Wakes the pulls that wait in this process.
    pub(crate) pulls: watch::Sender<()>,
    /// Wakes the replay loop: a replay was started or resumed.
    pub(crate) replay: Notify,
    /// Counts the fan-outs seen by this process; waiters check again on each.
    fanned: watch::Sender<u64>,
    /// Counts the settles of this process.
    settled: watch::Sender<u64>,
    /// Whether the listener is receiving notifications.
    listening: watch::Sender<bool>,
    /// Whether types, subscriptions or queues may have changed.
    changed: AtomicBool,
}

impl Wakes {
    /// Signals that jobs may be due.
    pub(crate) fn due(&self) {
        self.work.notify_one();
        self.pulls.send_replace(());
    }

    /// Signals that some process committed a fan-out.
    pub(crate) fn fanned(&self) {
        self.fanned_and_started();
        self.due();
    }

    /// Signals a fan-out whose jobs all started here, leaving nothing to claim.
    pub(crate) fn fanned_and_started(&self) {
        self.fanned.send_modify(|count| *count = count.wrapping_add(1));
    }

    /// Signals that this process settled jobs.
    pub(crate) fn settled(&self) {
        self.settled.send_modify(|count| *count = count.wrapping_add(1));
    }

    /// Returns and clears the flag that types, subscriptions or queues may have changed.
    pub(crate) fn has_changed(&self) -> bool {
        self.changed.swap(false, Ordering::AcqRel)
    }

    /// Wakes every loop and marks all cached settings as stale.
    pub(crate) fn everything(&self) {
        self.changed.store(true, Ordering::Release);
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
    }

    /// Whether the listening connection is up.
    pub(crate) fn is_listening(&self) -> bool {
        *self.listening.borrow()
    }
}
