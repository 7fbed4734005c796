//! The engine's loops, and how each gets to its work in a database of a fleet that is asleep.
//!
//! A sleeping database has no engine. Its owner starts one only when `fleet_visit.sql` finds work,
//! so a loop whose work that statement does not know would never run there. Every loop is therefore
//! started under a [`Loop`], and a new one does not compile until [`Loop::while_asleep`] covers it.
//! `tests/it/fleet/visits.rs` creates work for each condition that is named there, and checks
//! that a visit finds it.

/// A task of the engine that runs until shutdown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loop {
    Relay,
    Endpoints,
    Worker,
    Rescue,
    Waits,
    Periodic,
    Replay,
    Backpressure,
    Alerts,
    Housekeeping,
    Listener,
    Fleet,
}

postrider_core::names!(pub(crate) Loop {
    Relay = "relay",
    Endpoints = "endpoints",
    Worker = "worker",
    Rescue = "rescue",
    Waits = "waits",
    Periodic = "periodic",
    Replay = "replay",
    Backpressure = "backpressure",
    Alerts = "alerts",
    Housekeeping = "housekeeping",
    Listener = "listener",
    Fleet = "fleet",
});

/// How the work of a loop gets done in a database that has no engine.
#[derive(Debug, Clone, Copy)]
pub(crate) enum WhileAsleep {
    /// A visit starts an engine on any of these conditions of `work` in `fleet_visit.sql`.
    WakesOn(&'static [&'static str]),
    /// The owner does the work without an engine, in the rounds of `fleet/upkeep.rs`.
    RunsInUpkeep,
    /// The loop has no work of its own in such a database.
    HasNoWork,
}

impl Loop {
    pub(crate) fn while_asleep(self) -> WhileAsleep {
        use WhileAsleep::{HasNoWork, RunsInUpkeep, WakesOn};

        match self {
            Self::Relay => WakesOn(&["owed_event", "failed_fanout", "unblocked_event"]),
            // The events for endpoints wait as jobs of the subscription `webhook.fanout`.
            Self::Endpoints | Self::Worker => WakesOn(&["due_job"]),
            Self::Rescue => WakesOn(&["late_session"]),
            Self::Waits => WakesOn(&["wait_feed", "wait_call", "group_call"]),
            Self::Periodic => WakesOn(&["periodic_tick"]),
            Self::Replay => WakesOn(&["replay"]),
            // The upkeep measures the limits too, but only once a minute. A limit that refuses
            // writers must be lifted sooner.
            Self::Backpressure => WakesOn(&["refusing_limit"]),
            Self::Alerts | Self::Housekeeping => RunsInUpkeep,
            // It only wakes the other loops of its engine.
            Self::Listener => HasNoWork,
            // It runs in the engine of the main database, which never sleeps.
            Self::Fleet => HasNoWork,
        }
    }
}
