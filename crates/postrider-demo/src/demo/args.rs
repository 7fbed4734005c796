//! The demo's options and help text. Options used only by the demo itself or its tests are hidden.

use postrider_embedded::BrokerKind;

/// The text that `--help` prints below the options.
const MORE_HELP: &str = "\
A small shop records order.* events in the same transactions as its rows. Three subscribers handle
them in two worker processes, one of which is killed halfway through. Three partners receive
webhooks, and one of them fails at first. Finally the demo compares table rows, not counters, to
check that nothing was lost, invented or done twice.

Without a database URL, the demo starts a private PostgreSQL and removes it afterwards. With a URL,
it creates and later drops the schemas postrider_demo and postrider_demo_shop. It never touches a
schema that it did not create.

Examples:
  postrider demo
  postrider demo --events 5000 --chaos --json
  postrider demo --sink nats
  postrider demo --keep --database-url postgres://localhost/scratch

Exit codes: 0 success, 1 a guarantee was violated or the demo could not finish, 2 PostgreSQL was
not found or the configuration is invalid, 3 the database is unreachable.";

/// Options of the demo.
#[derive(Debug, clap::Args)]
#[command(after_help = MORE_HELP)]
pub struct Args {
    /// Events to record; the demo ends when all are handled [default: 2000, at a slow rate].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100_000_000))]
    pub(super) events: Option<u32>,
    /// Maximum events recorded per second [default: adjusted to take about 10 seconds].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) rate: Option<u32>,
    /// Kill a worker at up to three points in the run, with extra kills if one interrupts no job.
    /// Fail unless running jobs were interrupted and rescued.
    #[arg(long)]
    pub(super) chaos: bool,
    /// Number of connections that record events.
    #[arg(long, value_name = "N", default_value_t = 4,
          value_parser = clap::value_parser!(u32).range(1..=32))]
    pub(super) producers: u32,
    /// Random seed for the orders, the rollbacks and the failing attempts.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(super) seed: u64,
    /// Also send every event to a broker and check what arrived: kafka, mqtt, nats, rabbitmq or
    /// redis. A temporary broker is started from the binaries installed on this machine.
    #[arg(long, value_name = "NAME", value_parser = crate::broker::parse)]
    pub(super) sink: Option<BrokerKind>,
    /// Use the broker at this URL instead of starting one. The topic, stream or queue that the demo
    /// creates there is deleted afterwards.
    #[arg(long, value_name = "URL", requires = "sink")]
    pub(super) sink_url: Option<String>,
    /// Keep the schemas for inspection, or keep the private server running until Ctrl-C.
    #[arg(long)]
    pub(super) keep: bool,
    /// Print the verdict as one line of JSON.
    #[arg(long)]
    pub(super) json: bool,
    /// Timeout for the run [default: a minute without progress].
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) give_up_after: Option<u32>,
    /// Recompute the verdict from the data left by a run with --keep.
    #[arg(long, hide = true)]
    pub(super) verdict_only: bool,
    /// Run as the named worker. The demo uses this to start its workers.
    #[arg(long, hide = true, value_name = "NAME")]
    pub(super) worker: Option<String>,
}
