//! Wake-ups and status shared by the tasks of one engine.
//!
//! Notifications carry no data. An early wake-up is remembered, and polling makes up for a lost
//! one.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::{Notify, watch};

use super::counts::Counters;
use super::handover::Handover;
use super::health::HealthRegistry;

/// The wake-ups of one engine.
#[derive(Debug)]
pub(crate) struct Wakes {
    /// Wakes the relay: events may be owed.
    pub(crate) relay: Notify,
    /// Wakes the worker: jobs may be due.
    pub(crate) work: Notify,
    /// Wakes the replay loop: a replay was started or resumed.
    pub(crate) replay: Notify,
    /// Counts the fan-outs seen by this process; waiters check again on each.
    fanned: watch::Sender<u64>,
    /// Counts the settles of this process.
    settled: watch::Sender<u64>,
    /// Whether the listener is receiving notifications.
    listening: watch::Sender<bool>,
    /// Whether types or subscriptions may have changed.
    changed: AtomicBool,
    /// Whether subscriptions or queues may have changed since the worker last read them.
    rules_changed: AtomicBool,
    /// Passes jobs from a fan-out directly to the worker.
    pub(crate) handover: Arc<Handover>,
    /// The health of the loops.
    pub(crate) health: HealthRegistry,
    /// The engine's metrics.
    pub(crate) counters: Counters,
}

impl Wakes {
    pub(crate) fn new() -> Self {
        Self {
            relay: Notify::new(),
            work: Notify::new(),
            replay: Notify::new(),
            fanned: watch::Sender::new(0),
            settled: watch::Sender::new(0),
            listening: watch::Sender::new(false),
            changed: AtomicBool::new(false),
            rules_changed: AtomicBool::new(true),
            handover: Arc::default(),
            health: HealthRegistry::default(),
            counters: Counters::default(),
        }
    }

    /// Signals that some process committed a fan-out.
    pub(crate) fn fanned(&self) {
        self.fanned_and_started();
        self.work.notify_one();
    }

    /// Signals a fan-out whose jobs all started here, leaving nothing to claim.
    pub(crate) fn fanned_and_started(&self) {
        self.fanned.send_modify(|count| *count = count.wrapping_add(1));
    }

    /// Signals that this process settled jobs.
    pub(crate) fn settled(&self) {
        self.settled.send_modify(|count| *count = count.wrapping_add(1));
    }

    /// Returns and clears the flag that types or subscriptions may have changed.
    pub(crate) fn has_changed(&self) -> bool {
        self.changed.swap(false, Ordering::AcqRel)
    }

    /// Wakes every loop and marks all cached settings as stale.
    pub(crate) fn everything(&self) {
        self.changed.store(true, Ordering::Release);
        self.rules_changed.store(true, Ordering::Release);
        self.relay.notify_one();
        self.fanned();
        self.settled();
    }

    /// Returns and clears the flag that subscriptions or queues may have changed.
    pub(crate) fn rules_changed(&self) -> bool {
        self.rules_changed.swap(false, Ordering::AcqRel)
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

/// The payload of a notification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Notification {
    /// An event was recorded while a relay slept.
    Owed,
    /// A job was enqueued while a relay slept.
    Enqueued,
    /// Jobs may have been enqueued without a notification while the leader was awake.
    Due,
    /// A relay committed a fan-out.
    Fanned,
    /// A relay has a backlog and wants the followers to help.
    Help,
    /// Types, subscriptions or routes changed, or an operator requeued an event.
    Changed,
    /// A replay was started or resumed.
    Replay,
    /// A probe; receiving it proves that the listener works.
    Hello,
}

impl Notification {
    /// Parses a payload, ignoring unknown payloads from newer versions.
    pub(crate) fn parse(payload: &str) -> Option<Self> {
        match payload {
            "owed" => Some(Self::Owed),
            "enqueued" => Some(Self::Enqueued),
            "due" => Some(Self::Due),
            "fanned" => Some(Self::Fanned),
            "help" => Some(Self::Help),
            "changed" => Some(Self::Changed),
            "replay" => Some(Self::Replay),
            "hello" => Some(Self::Hello),
            _ => None,
        }
    }
}
