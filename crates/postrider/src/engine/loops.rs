//! The engine's loops, and the conditions on which each has work.
//!
//! An idle loop sleeps until `engine_poll.sql` finds its work. A sleeping database of a fleet has
//! no engine, until `fleet_visit.sql` finds work. Both include the part `due_work`, and a loop
//! whose work they do not know would never run. Every loop is therefore started under a [`Loop`],
//! and a new one compiles only once [`Loop::while_asleep`] covers it. `tests/it/fleet/visits.rs`
//! creates work for each condition that is named here, and checks that the statements find it.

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
    Poll,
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
    Poll = "poll",
    Fleet = "fleet",
});

/// How the work of a loop gets done in a database that has no engine.
#[derive(Debug, Clone, Copy)]
pub(crate) enum WhileAsleep {
    /// A visit starts an engine on any of these conditions.
    WakesOn(&'static [&'static str]),
    /// The owner does the work without an engine, in the rounds of `fleet/upkeep.rs`.
    RunsInUpkeep,
    /// The loop has no work of its own in such a database.
    HasNoWork,
}

impl Loop {
    /// The conditions on which the poll wakes this loop. They include work that is not worth an
    /// engine in a sleeping database.
    pub(crate) fn while_idle(self) -> impl Iterator<Item = &'static str> {
        let conditions = match (self, self.while_asleep()) {
            (Self::Rescue, _) => &["late_session", "silent_client"][..],
            (Self::Periodic, _) => {
                &["periodic_tick", "schedule_tick", "expired_job", "unnoted_job"]
            }
            (Self::Backpressure, _) => &["backlog_limit"],
            (_, WhileAsleep::WakesOn(conditions)) => conditions,
            (_, WhileAsleep::RunsInUpkeep | WhileAsleep::HasNoWork) => &[],
        };
        conditions.iter().copied()
    }

    pub(crate) fn while_asleep(self) -> WhileAsleep {
        use WhileAsleep::{HasNoWork, RunsInUpkeep, WakesOn};

        match self {
            Self::Relay => WakesOn(&["owed_event", "failed_fanout", "unblocked_event"]),
            // The events for endpoints wait as jobs of the subscription `webhook.fanout`.
            Self::Endpoints | Self::Worker => WakesOn(&["due_job"]),
            Self::Rescue => WakesOn(&["late_session"]),
            Self::Waits => WakesOn(&["wait_feed", "wait_call", "group_call"]),
            Self::Periodic => WakesOn(&["periodic_tick", "schedule_tick", "expired_job"]),
            Self::Replay => WakesOn(&["replay"]),
            // The upkeep measures the limits too, but only once a minute. A limit that refuses
            // writers must be lifted sooner.
            Self::Backpressure => WakesOn(&["refusing_limit"]),
            Self::Alerts | Self::Housekeeping => RunsInUpkeep,
            // They only wake the other loops of their engine.
            Self::Listener | Self::Poll => HasNoWork,
            // It runs in the engine of the main database, which never sleeps.
            Self::Fleet => HasNoWork,
        }
    }
}
