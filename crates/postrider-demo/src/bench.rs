//! `postrider bench`: performance relative to hand-written SQL on the same server.
//!
//! Each benchmark alternates between the two sides for several rounds and reports the median ratio.
//! Absolute figures are printed too, but are not comparable across machines or days.
//!
//! The exit code is 1 if a target is missed. Without a database URL, benchmarks run on a private
//! server with fsync on.

mod adopt;
mod db;
mod endurance;
mod fleet;
mod incoming;
mod lanes;
mod latency;
mod load;
mod memory;
mod panel;
mod replay;
mod report;
mod retention;
mod rounds;
mod sink;
mod snapshot;
mod steps;
mod telemetry;
mod wake;
mod watch;
mod web;
mod webhook;

use std::fmt;
use std::process::ExitCode;

use postrider_embedded::BrokerKind;
use postrider_http::Pages;
use postrider_system::StopSignals;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::{Layer, Registry};

use self::db::BenchDb;
use crate::broker::Broker;

/// The text that `--help` prints below the options.
const MORE_HELP: &str = "\
In a given database, creates and later drops the schemas postrider_bench and
ceiling. It never touches a schema that it did not create. Exits with code 1 if
a target is missed.

Examples:
  postrider bench write
  postrider bench sink --sink nats --batch 200
  postrider bench drain --rounds 9 --json | tail -1 | jq .metrics";

/// A tracing layer that exports spans.
pub type Exporter = Box<dyn Layer<Registry> + Send + Sync>;

/// The parts of the surrounding program whose cost the panel benchmark measures.
#[derive(Debug, Clone, Copy)]
pub struct Program {
    /// The panel's pages.
    pub pages: Pages,
    /// Creates the layer that posts spans to a URL.
    pub export_spans: fn(&str) -> Result<Exporter, String>,
    /// Returns the filter that selects the exported spans.
    pub span_filter: fn() -> Targets,
    /// Sends the remaining spans.
    pub flush_spans: fn(),
}

/// What to measure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Kind {
    /// `record` against a hand-written outbox insert.
    Write,
    /// The relay against a hand-written fan-out.
    Fanout,
    /// A replay against the fan-out of the same events.
    Replay,
    /// No-op handlers against a hand-written drain.
    Drain,
    /// Time from a commit to the start of its handler.
    Latency,
    /// Fan-out rate, settle rate and restart time while vacuum is blocked (see --holder).
    Held,
    /// Fan-out with a backlog of five million events.
    Backlog,
    /// Panel response times with five million jobs, and the overhead of panel and telemetry.
    Panel,
    /// Delivery to a broker (see --sink) against the bare broker client; see also --batch.
    Sink,
    /// Throughput of other keys while one key has 200,000 waiting jobs.
    Hotkey,
    /// An ordered drain against an unordered one.
    Ordered,
    /// Delay of a small tenant's job behind another tenant's 100,000 jobs.
    Tenants,
    /// Dropping a day of ten million events (see --events), and the cost of 365 partitions.
    Retention,
    /// Signed deliveries against the bare HTTP client.
    Webhook,
    /// Watched tables against a hand-written trigger and no trigger; a timer against `enqueue`.
    Watch,
    /// An insert into an adopted outbox table against `record`.
    Adopt,
    /// Fan-out and drain beside a million waiting jobs (ten times --events), and a large group.
    Steps,
    /// Time from an update of a watched table until `wait_until` returns, against a job's start.
    Wake,
    /// Verified and recorded webhooks against `POST /v1/events`.
    Incoming,
    /// The snapshot of a million rows (see --events): its memory, and the delay of a writer.
    Snapshot,
    /// Three processes and 200 databases, always on two private servers: the cost of an idle
    /// database, a takeover, the overview, and a drain over 20 databases against one.
    Fleet,
}

/// Benchmark options.
#[derive(Debug, clap::Args)]
#[command(after_help = MORE_HELP)]
pub struct Args {
    /// What to measure.
    kind: Kind,
    /// Number of rounds; each runs both sides [default: 5; 3 for `steps`; 1 for `held` and
    /// `backlog`].
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1000))]
    rounds: Option<u16>,
    /// Seconds per side and round, for fixed-duration benchmarks.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    /// Events or jobs per round, for fixed-size benchmarks.
    #[arg(long, value_parser = clap::value_parser!(i64).range(1_000..=10_000_000))]
    events: Option<i64>,
    /// The kind of transaction that blocks vacuum in `held`.
    #[arg(long, value_enum, default_value_t = Holder::Reader)]
    holder: Holder,
    /// How many jobs run at once in `drain`, `steps` and each process of `fleet`.
    #[arg(long, default_value_t = 2000, value_parser = clap::value_parser!(u16).range(1..=10_000))]
    concurrency: u16,
    /// The broker for `sink`: kafka, mqtt, nats, rabbitmq or redis.
    #[arg(long, value_name = "NAME", value_parser = crate::broker::parse)]
    #[arg(required_if_eq("kind", "sink"))]
    sink: Option<BrokerKind>,
    /// The broker's URL. By default a private broker is started from locally installed binaries.
    #[arg(long, value_name = "URL", requires = "sink")]
    sink_url: Option<String>,
    /// For `sink`: compare batches of up to N events with single jobs, both in order by key.
    #[arg(long, value_name = "N", requires = "sink")]
    #[arg(value_parser = clap::value_parser!(i32).range(2..=i64::from(postrider::BATCH_MAX)))]
    batch: Option<i32>,
    /// For `fleet`: the number of databases.
    #[arg(long, value_name = "N", default_value_t = 200)]
    #[arg(value_parser = clap::value_parser!(u16).range(2..=1000))]
    databases: u16,
    /// Run as one of the processes of `fleet`.
    #[arg(long, hide = true)]
    worker: bool,
}

/// The kind of transaction that blocks vacuum.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Holder {
    /// A transaction that holds an old snapshot.
    Reader,
    /// An idle transaction that has a transaction id.
    Writer,
}

/// The resolved options passed to each benchmark.
struct Settings {
    rounds: usize,
    seconds: u64,
    events: Option<i64>,
    holder: Holder,
    concurrency: usize,
    program: Program,
}

/// Runs one benchmark, on a private server if `url` is `None`.
pub fn main(args: &Args, url: Option<&str>, json: bool, program: Program) -> ExitCode {
    let runtime = tokio::runtime::Runtime::new();
    let outcome = match runtime {
        Ok(runtime) => runtime.block_on(run(args, url, program)),
        Err(error) => Err(BenchError::from_display(error)),
    };

    match outcome {
        Ok(report) => {
            report.print(json);
            if report.met() { ExitCode::SUCCESS } else { ExitCode::from(1) }
        }
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::from(1)
        }
    }
}

async fn run(
    args: &Args,
    url: Option<&str>,
    program: Program,
) -> Result<report::Report, BenchError> {
    // These report memory at their end, so find out now whether this system can.
    if matches!(args.kind, Kind::Backlog | Kind::Fleet | Kind::Snapshot | Kind::Webhook) {
        memory::peak_mb()?;
    }

    let usual = match args.kind {
        Kind::Held | Kind::Backlog => 1,
        Kind::Steps => 3,
        _ => 5,
    };
    let settings = Settings {
        rounds: args.rounds.unwrap_or(usual).into(),
        seconds: args.seconds,
        events: args.events,
        holder: args.holder,
        concurrency: args.concurrency.into(),
        program,
    };

    let mut signals = StopSignals::with_hangup().map_err(BenchError::from_display)?;
    if args.kind == Kind::Fleet {
        return run_fleet(args, url, &settings, &mut signals).await;
    }

    let mut db = tokio::select! {
        db = BenchDb::open(url) => db?,
        () = signals.next() => return Err(interrupted()),
    };

    let mut broker = None;
    let report = tokio::select! {
        report = Box::pin(measure(args, &settings, &mut db, &mut broker)) => report,
        () = signals.next() => Err(interrupted()),
    };

    let close = async {
        if let Some(broker) = broker {
            broker.close().await;
        }
        db.close().await
    };
    let closed = tokio::select! {
        closed = close => closed,
        () = signals.next() => Err(interrupted()),
    };
    if let Err(error) = closed {
        eprintln!("warning: could not clean up after the benchmark: {error}");
    }
    report
}

/// Runs the fleet benchmark, which has servers of its own, or one of its workers.
async fn run_fleet(
    args: &Args,
    url: Option<&str>,
    settings: &Settings,
    signals: &mut StopSignals,
) -> Result<report::Report, BenchError> {
    let measure = async {
        match url.filter(|_| args.worker) {
            Some(url) => fleet::work(url, settings).await,
            None => fleet::fleet(args.databases.into(), settings).await,
        }
    };

    tokio::select! {
        report = Box::pin(measure) => report,
        () = signals.next() => Err(interrupted()),
    }
}

fn interrupted() -> BenchError {
    BenchError::new("interrupted")
}

/// Runs the chosen benchmark. Leaves its broker in `broker`, so that the caller can clean up even
/// after cancelling this future.
async fn measure(
    args: &Args,
    settings: &Settings,
    db: &mut BenchDb,
    broker: &mut Option<Broker>,
) -> Result<report::Report, BenchError> {
    db.create_tables().await?;
    match args.kind {
        Kind::Write => rounds::write(db, settings).await,
        Kind::Fanout => rounds::fanout(db, settings).await,
        Kind::Replay => Box::pin(replay::replay(db, settings)).await,
        Kind::Drain => rounds::drain(db, settings).await,
        Kind::Latency => latency::latency(db, settings).await,
        Kind::Held => Box::pin(endurance::held(db, settings)).await,
        Kind::Backlog => endurance::backlog(db, settings).await,
        Kind::Panel => Box::pin(panel::panel(db, settings)).await,
        Kind::Sink => {
            let kind =
                args.sink.ok_or_else(|| BenchError::new("this benchmark requires --sink"))?;
            let found = Broker::find(kind, args.sink_url.as_deref()).await;
            let broker = broker.insert(found.map_err(BenchError::new)?);
            match args.batch {
                Some(batch) => Box::pin(sink::batched(db, settings, broker, batch)).await,
                None => Box::pin(sink::sink(db, settings, broker)).await,
            }
        }
        Kind::Hotkey => lanes::hotkey(db, settings).await,
        Kind::Ordered => lanes::ordered(db, settings).await,
        Kind::Tenants => Box::pin(lanes::tenants(db, settings)).await,
        Kind::Retention => Box::pin(retention::retention(db, settings)).await,
        Kind::Webhook => webhook::webhook(db, settings).await,
        Kind::Incoming => Box::pin(incoming::incoming(db, settings)).await,
        Kind::Snapshot => Box::pin(snapshot::snapshot(db, settings)).await,
        Kind::Fleet => unreachable!("it has servers of its own"),
        Kind::Watch => watch::watch(db, settings).await,
        Kind::Adopt => Box::pin(adopt::adopt(db, settings)).await,
        Kind::Steps => Box::pin(steps::steps(db, settings)).await,
        Kind::Wake => Box::pin(wake::wake(db, settings)).await,
    }
}

/// Why a bench could not run.
#[derive(Debug)]
pub(crate) struct BenchError(String);

impl BenchError {
    fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    fn from_display(error: impl fmt::Display) -> Self {
        Self(error.to_string())
    }
}

impl fmt::Display for BenchError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl From<postrider::Error> for BenchError {
    fn from(error: postrider::Error) -> Self {
        Self(error.to_string())
    }
}

impl From<postrider::Invalid> for BenchError {
    fn from(error: postrider::Invalid) -> Self {
        Self(error.to_string())
    }
}

impl From<tokio_postgres::Error> for BenchError {
    fn from(error: tokio_postgres::Error) -> Self {
        match error.as_db_error() {
            Some(report) => Self(format!("PostgreSQL: {}", report.message())),
            None => Self(error.to_string()),
        }
    }
}
