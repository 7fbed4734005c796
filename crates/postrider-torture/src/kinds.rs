//! The loads, faults, points and processes that a plan can name.

use clap::ValueEnum;
use postrider_embedded::BrokerKind;
use serde::{Deserialize, Serialize};

/// Declares an enum whose values have the same names in flags, plan files and reports.
macro_rules! named {
    ($(#[$doc:meta])* $name:ident { $($variants:tt)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub(crate) enum $name { $($variants)* }

        impl std::fmt::Display for $name {
            fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                formatter.pad(self.to_possible_value().unwrap_or_default().get_name())
            }
        }
    };
}

named! {
    /// An optional part of the workload. Producers and two servers with relays always run.
    Load {
        /// Rust handlers: plain, ordered, limited, coalescing and transactional.
        Workers,
        /// Commands run by `tail --exec`, with a single attempt.
        Commands,
        /// Webhook endpoints.
        Webhooks,
        /// The brokers of --brokers.
        Brokers,
        /// Pull clients over HTTP.
        Pull,
        /// A SQL function as a sink.
        Sql,
        /// A watched table whose watch is replaced repeatedly.
        Watches,
        /// An adopted outbox table.
        Adoptions,
        /// Enqueued jobs: immediate, delayed and unique.
        Jobs,
        /// A periodic job.
        Schedules,
        /// Bulk cancels and retries, pauses and resumes.
        Bulk,
        /// Replays, and a subscription that starts with a backfill.
        Replays,
        /// Bursts of 200 kB events.
        Large,
        /// Migrations and graceful restarts, with any of the programs.
        Deploys,
        /// Processes have only the privileges of the database role `operator`.
        LeastPrivileges,
        /// Bursts for batched subscriptions: handlers, batch handlers and pulls, some in order.
        Batches,
        /// Processes with steps, sleeps and waits; groups; discard events.
        Steps,
        /// Random programs of steps, sleeps and waits, with random values. Runs only if named.
        Programs,
        /// Jobs that exit, abort, block, hang or throw, beside healthy ones. Runs only if named.
        Neighbours,
        /// Twin tenants, one of which is moved back and forth. Runs only if named.
        Moves,
        /// Three more databases, one of which joins late. Runs only if named.
        Fleet,
        /// Incoming webhooks: genuine, repeated and forged. Runs only if named.
        Sources,
        /// Endpoints whose OAuth tokens expire and are revoked. Runs only if named.
        Logins,
        /// Snapshots of watched tables beside writers. Runs only if named.
        Snapshots,
        /// A timer and schedules, beside writers, migrations and repairs. Runs only if named.
        Timers,
    }
}

named! {
    /// A kind of fault.
    Kind {
        /// SIGKILL for a process.
        Kill,
        /// SIGSTOP for a process, for longer than its lease.
        Freeze,
        /// A process's connections stay open but carry nothing.
        Silence,
        /// Connections are cut after a commit, before its answer arrives.
        CutCommit,
        /// The database is unreachable for 1 s to 5 min.
        Outage,
        /// Database traffic is delayed.
        Slow,
        /// Backends are terminated.
        Terminate,
        /// SIGKILL for PostgreSQL.
        ServerKill,
        /// PostgreSQL restarts cleanly.
        ServerRestart,
        /// A standby that lacks the last commits is promoted.
        Failover,
        /// An earlier dump is restored under the running processes.
        Restore,
        /// Like a restore, but without the sequences, as after a move to another server.
        Move,
        /// The watched and the adopted table are altered, and swapped for copies.
        SchemaChange,
        /// A burst of events meets statistics that say the queues are empty.
        StaleStatistics,
        /// A reader holds an old snapshot.
        Snapshot,
        /// A transaction records events and stays open.
        OpenWriter,
        /// A replication slot is not read.
        Slot,
        /// All tables are published.
        Publication,
        /// The role gets short timeouts, serializable isolation and other hostile defaults.
        Defaults,
        /// PostgreSQL's clock steps forwards or backwards, and later returns.
        ClockStep,
        /// PostgreSQL's files cannot grow.
        DiskFull,
        /// The notification queue is full.
        NotifyFull,
        /// Processes run behind PgBouncer in transaction mode, which is killed once.
        Pooler,
        /// Brokers and webhook receivers refuse connections.
        ReceiverOutage,
        /// A pull client acknowledges after its lease has expired, and for other sessions.
        LateAck,
        /// One step of the load `deploys`.
        #[value(hide = true)]
        Deploy,
    }
}

named! {
    /// A moment in a process's work at which a fault can begin.
    Point {
        BeforeFanOut,
        AfterFanOut,
        BeforeClaim,
        AfterClaim,
        MidPayload,
        InHandler,
        BeforeSettle,
        AfterSettle,
        BeforeCommit,
        AfterCommit,
        BeforeHeartbeat,
        AfterHeartbeat,
        AfterRescue,
        AfterTick,
    }
}

named! {
    /// A client of the database. Each role has two processes, so that one can take over.
    Target { ServeA, ServeB, WorkerA, WorkerB, TailA, TailB, Producers }
}

named! {
    /// A message broker.
    Broker { Kafka, Mqtt, Nats, Rabbitmq, Redis }
}

impl Load {
    /// Returns whether the load runs in the worker processes.
    pub(crate) fn needs_workers(self) -> bool {
        matches!(self, Self::Workers | Self::Jobs | Self::Schedules | Self::Bulk)
            || matches!(self, Self::Batches | Self::Steps)
            || self.tests_handlers()
            || self.needs_fleet()
    }

    /// Returns whether the load runs without being named.
    pub(crate) fn is_usual(self) -> bool {
        !self.tests_handlers()
            && !self.needs_fleet()
            && !matches!(self, Self::Sources | Self::Logins | Self::Snapshots | Self::Timers)
    }

    /// Returns whether the load works in databases besides the main one. Its jobs stay out of the
    /// history, which is that of the main database.
    pub(crate) fn needs_fleet(self) -> bool {
        matches!(self, Self::Moves | Self::Fleet)
    }

    /// Returns whether the load tests what happens around a handler. Not every `--worker` knows
    /// such a load, and its jobs stay out of the history.
    pub(crate) fn tests_handlers(self) -> bool {
        matches!(self, Self::Programs | Self::Neighbours)
    }
}

impl Kind {
    /// Returns the shortest and the longest duration in seconds.
    pub(crate) fn seconds(self) -> (u32, u32) {
        match self {
            Self::CutCommit | Self::Terminate | Self::ServerRestart | Self::Deploy => (0, 0),
            Self::Kill | Self::ServerKill => (0, 25),
            Self::Failover | Self::Restore | Self::Move => (2, 12),
            Self::Outage => (1, 300),
            Self::Slow | Self::ClockStep | Self::DiskFull | Self::ReceiverOutage => (5, 45),
            Self::SchemaChange | Self::StaleStatistics => (10, 30),
            Self::LateAck => (25, 35),
            _ => (20, 120),
        }
    }

    /// Returns whether deliveries must go on as if nothing had happened.
    pub(crate) fn is_harmless(self) -> bool {
        use Kind::{Deploy, NotifyFull, OpenWriter, Publication, Slot, Snapshot};
        matches!(self, Snapshot | OpenWriter | Slot | Publication | NotifyFull | Deploy)
            || matches!(self, Self::SchemaChange | Self::StaleStatistics)
    }

    /// Returns whether the fault changes the server, which one fault may do at a time.
    pub(crate) fn changes_server(self) -> bool {
        use Kind::{ClockStep, DiskFull, ServerKill, ServerRestart};
        self.rewinds() || matches!(self, ServerKill | ServerRestart | DiskFull | ClockStep)
    }

    /// Returns whether the fault undoes commits.
    pub(crate) fn rewinds(self) -> bool {
        matches!(self, Self::Failover | Self::Restore | Self::Move)
    }

    /// Returns whether the fault makes sense only for a single target.
    pub(crate) fn needs_target(self) -> bool {
        matches!(self, Self::Kill | Self::Freeze | Self::Silence | Self::CutCommit | Self::Deploy)
    }

    /// Returns whether the fault can be limited to a single target.
    pub(crate) fn takes_target(self) -> bool {
        self.needs_target()
            || matches!(self, Self::Outage | Self::Slow | Self::Terminate | Self::Pooler)
    }
}

impl Point {
    /// Returns whether a target ever passes this point.
    pub(crate) fn occurs_in(self, target: Target) -> bool {
        match self {
            Self::BeforeCommit | Self::AfterCommit => true,
            Self::InHandler => target != Target::Producers && !target.is_server(),
            _ => target != Target::Producers,
        }
    }
}

impl Target {
    pub(crate) fn is_server(self) -> bool {
        matches!(self, Self::ServeA | Self::ServeB)
    }

    pub(crate) fn is_worker(self) -> bool {
        matches!(self, Self::WorkerA | Self::WorkerB)
    }
}

pub(crate) fn kind_of(broker: Broker) -> BrokerKind {
    match broker {
        Broker::Kafka => BrokerKind::Kafka,
        Broker::Mqtt => BrokerKind::Mqtt,
        Broker::Nats => BrokerKind::Nats,
        Broker::Rabbitmq => BrokerKind::Rabbitmq,
        Broker::Redis => BrokerKind::Redis,
    }
}
