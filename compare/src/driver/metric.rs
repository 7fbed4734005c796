//! What the workloads measure, and the value of one run.

use std::fmt;

use crate::case::Case;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Metric {
    WriteRatio,
    WriteRate,
    Batches,
    Drain,
    Stream,
    Snapshot,
    Steps,
    Children,
    LatencyP50,
    LatencyP99,
    // The fan-out, with its number of subscribers.
    Deliveries(u32),
    ServerTime(u32),
    Wal(u32),
    FurtherWal,
    Everyday(Load, Usage),
    Listener(Figure),
    Kafka(Case, Figure),
    SoakRate,
    Soak(Gauge, Stage),
}

/// What the workload `soak` watches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gauge {
    Lag,
    Memory,
    Tables,
}

/// A part of that workload, named after its place beside the old snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    Before,
    Snapshot,
    Recovery,
    After,
}

/// A result of the workloads `listener` and `kafka`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Figure {
    SingleRate,
    BatchRate,
    P50,
    P99,
    // Only in `kafka`.
    BacklogRate,
    SteadyServerTime,
    SteadyP50,
    SteadyP99,
}

/// A phase of the workload `everyday`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Load {
    Idle,
    JobsPerSecond(u32),
}

/// What a system takes from the server in such a phase.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Usage {
    ServerTime,
    ProducerTime,
    Statements,
    Connections,
}

/// A table of the report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Table {
    Speed,
    Fanout,
    Everyday(Load),
    Listener,
    Kafka(Case),
    Soak,
}

impl Figure {
    fn title(self) -> &'static str {
        match self {
            Self::SingleRate => "single events/s",
            Self::BatchRate => "events/s in batches",
            Self::P50 => "p50, ms",
            Self::P99 => "p99, ms",
            Self::BacklogRate => "backlog, events/s",
            Self::SteadyServerTime => "steady, server µs/event",
            Self::SteadyP50 => "steady p50, ms",
            Self::SteadyP99 => "steady p99, ms",
        }
    }

    fn is_latency(self) -> bool {
        matches!(self, Self::P50 | Self::P99 | Self::SteadyP50 | Self::SteadyP99)
    }
}

impl Gauge {
    fn title(self) -> &'static str {
        match self {
            Self::Lag => "p99, ms",
            Self::Memory => "engine, MB",
            Self::Tables => "queue tables, MB",
        }
    }
}

impl Usage {
    fn title(self, unit: &str) -> String {
        match self {
            Self::ServerTime => format!("server µs/{unit}"),
            Self::ProducerTime => format!("producer's µs/{unit}"),
            Self::Statements => format!("statements/{unit}"),
            Self::Connections => "connections".to_owned(),
        }
    }
}

impl Metric {
    pub fn title(self) -> String {
        match self {
            Self::WriteRatio => "write ÷ bare insert".to_owned(),
            Self::WriteRate => "writes/s".to_owned(),
            Self::Batches => "batches, jobs/s".to_owned(),
            Self::Drain => "drain, jobs/s".to_owned(),
            Self::Stream => "stream, jobs/s".to_owned(),
            Self::Snapshot => "snapshot, jobs/s".to_owned(),
            Self::Steps => "three steps, jobs/s".to_owned(),
            Self::Children => "ten children, parents/s".to_owned(),
            Self::LatencyP50 => "p50, ms".to_owned(),
            Self::LatencyP99 => "p99, ms".to_owned(),
            Self::Deliveries(subscribers) => format!("to {subscribers}, deliveries/s"),
            Self::ServerTime(subscribers) => format!("to {subscribers}, server µs/event"),
            Self::Wal(subscribers) => format!("to {subscribers}, WAL bytes/event"),
            Self::FurtherWal => "further subscriber, WAL bytes/event".to_owned(),
            Self::Everyday(Load::Idle, usage) => format!("idle, {}", usage.title("s")),
            Self::Everyday(Load::JobsPerSecond(rate), usage) => {
                format!("{rate}/s, {}", usage.title("job"))
            }
            Self::Listener(figure) => format!("listener, {}", figure.title()),
            Self::Kafka(case, figure) => format!("Kafka {case}, {}", figure.title()),
            Self::SoakRate => "soak, events/s".to_owned(),
            Self::Soak(gauge, stage) => format!("{stage:?}: {}", gauge.title()),
        }
    }

    pub fn is_latency(self) -> bool {
        match self {
            Self::Listener(figure) | Self::Kafka(_, figure) => figure.is_latency(),
            Self::Soak(gauge, _) => gauge == Gauge::Lag,
            _ => matches!(self, Self::LatencyP50 | Self::LatencyP99),
        }
    }

    pub fn is_cost(self) -> bool {
        match self {
            Self::Kafka(_, figure) => figure == Figure::SteadyServerTime,
            Self::Soak(gauge, _) => gauge != Gauge::Lag,
            Self::ServerTime(_) | Self::Wal(_) | Self::FurtherWal | Self::Everyday(..) => true,
            _ => false,
        }
    }

    /// Whether a value is too small to divide by, such as a cost below one byte or microsecond.
    pub fn is_noise(self, value: f64) -> bool {
        match self {
            Self::Everyday(..) | Self::Listener(_) | Self::Kafka(..) => value <= 0.0,
            _ => self.is_cost() && value < 1.0,
        }
    }

    pub fn table(self) -> Table {
        match self {
            Self::Everyday(load, _) => Table::Everyday(load),
            Self::Listener(_) => Table::Listener,
            Self::Kafka(case, _) => Table::Kafka(case),
            Self::SoakRate | Self::Soak(..) => Table::Soak,
            Self::Deliveries(_) | Self::ServerTime(_) | Self::Wal(_) | Self::FurtherWal => {
                Table::Fanout
            }
            _ => Table::Speed,
        }
    }

    pub fn sample(self, value: f64) -> Sample {
        Sample { metric: self, value, is_cut: false, is_behind: false }
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Sample {
    pub metric: Metric,
    pub value: f64,
    /// The time limit ended the run early.
    pub is_cut: bool,
    /// The system did not keep up with a fixed pace.
    pub is_behind: bool,
}

impl Sample {
    pub fn cut(self, is_cut: bool) -> Self {
        Self { is_cut, ..self }
    }

    pub fn behind(self, is_behind: bool) -> Self {
        Self { is_behind, ..self }
    }
}

impl fmt::Display for Sample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}{}", self.metric.title(), number(self.value), dagger(self.is_behind))
    }
}

/// Returns the mark of a system that did not keep up.
pub fn dagger(is_behind: bool) -> &'static str {
    if is_behind { "†" } else { "" }
}

/// Rounds to two or three digits, since the noise is larger than that.
pub fn number(value: f64) -> String {
    match value {
        ..0.995 => format!("{value:.2}"),
        ..9.95 => format!("{value:.1}"),
        ..999.5 => format!("{value:.0}"),
        _ => format!("{:.1}k", value / 1000.0),
    }
}
