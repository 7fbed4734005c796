//! `postrider check`: runs the checker on an installation, without changing it.
//!
//! Exits with code 1 if a rule is violated or a check could not run.

use std::fs::{self};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use postrider::fields::parse_duration;
use postrider_checker::{
    Database, Error, Fact, History, Options, Report, Scope, Slot, Witness, Writer,
};
use tokio::time::{Instant, sleep_until};
use tokio_postgres::error::SqlState;

use super::context::Context;
use super::failure::{FAILED, Failure, UNREACHABLE};
use super::fleet::{self, Outcome, Work};
use super::signals::Signals;

const AFTER_HELP: &str = "\
Checks that nothing is lost, duplicated, out of order, over its limit or stuck,
and lists what it could not check. Changes no data, and can run under load.
Exits with code 1 if it finds a violation or a check could not run.

Examples:
  postrider check                             check the tables
  postrider check --wal 1m                    also check each commit for a minute
  postrider check --history run/ --at-rest    also check what your programs observed";

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Arguments of `check`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// Check this many of the latest events and finished jobs.
    #[arg(long, value_name = "N", default_value_t = Scope::default().latest)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..))]
    latest: u64,
    /// Report due work that has made no progress for this long.
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = parse_duration)]
    stuck_after: Duration,
    /// Follow the write-ahead log for this long, up to 1h, through a temporary replication slot.
    #[arg(long, value_name = "TIME", value_parser = parse_wal_time)]
    wal: Option<Duration>,
    /// A history of producers or receivers, or a directory of *.jsonl files. Repeatable.
    #[arg(long, value_name = "PATH")]
    history: Vec<PathBuf>,
    /// All work in the histories should be done, so report missing deliveries.
    #[arg(long, requires = "history")]
    at_rest: bool,
    /// The payload field by which the histories name events and jobs, instead of by id.
    #[arg(long, value_name = "NAME", requires = "history")]
    item_field: Option<String>,
    /// How far the clocks of the histories' writers may differ.
    #[arg(long, value_name = "TIME", default_value = "0s", value_parser = parse_duration)]
    clock_skew: Duration,
}

fn parse_wal_time(text: &str) -> Result<Duration, String> {
    let time = parse_duration(text)?;
    let is_valid = !time.is_zero() && time <= Duration::from_secs(3600);
    is_valid.then_some(time).ok_or_else(|| "must be between 1ms and 1h".to_owned())
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    if args.wal.is_some() {
        fleet::require_one("--wal", context)?;
    }
    if !args.history.is_empty() {
        fleet::require_one("--history", context)?;
    }

    validate(&args.history)?;
    fleet::each(context, Work::Long, async |context: &Context| check(&args, context).await).await
}

async fn check(args: &Args, context: &Context) -> Result<Outcome<Report>, Failure> {
    // Connects only to report a missing or incompatible schema as the other commands do.
    context.admin().await?;
    let client = context.database()?.connect().await?;
    let mut database = Database::new(&client, context.schema.name());
    if let Some(field) = &args.item_field {
        database = database.item_field(field);
    }

    let mut report = Report::default();
    if args.wal.is_some() || !args.history.is_empty() {
        report = check_histories(args, &database).await?;
    }
    let scope = Scope { latest: args.latest, stuck_after: args.stuck_after };
    report.merge(database.inspect(&scope).await?);
    report.not_checked.extend(gaps_of_omitted_options(args));

    let has_passed = report.is_clean() && report.failed_checks == 0;
    let mut parts = Vec::from_iter(report.findings.iter().map(ToString::to_string));
    parts.push(match (report.is_clean(), report.failed_checks) {
        (true, 0) => "no violations".to_owned(),
        (true, _) => "some checks could not run".to_owned(),
        (false, _) => "violations found; for the totals: postrider check --in NAME".to_owned(),
    });
    parts.extend(report.not_checked.iter().map(|gap| format!("not checked: {gap}")));
    Ok(Outcome::new(report, Report::to_string).in_fleet(parts).negative_if(!has_passed))
}

/// Describes what cannot be checked, because `--wal` or `--history` was not given.
fn gaps_of_omitted_options(args: &Args) -> Vec<String> {
    let mut gaps = Vec::new();
    if args.wal.is_none() {
        let gap = "order, limits and leases of each claim as it commits: needs --wal";
        gaps.push(gap.to_owned());
    }
    if args.history.is_empty() {
        let gap = "what receivers got, rollbacks, repeats, rates and queue limits: needs --history";
        gaps.push(gap.to_owned());
    }
    gaps
}

/// Rejects invalid histories before the wait for the WAL, and empty ones, which would pass.
fn validate(paths: &[PathBuf]) -> Result<(), Failure> {
    let mut is_empty = !paths.is_empty();
    let read = History::open(paths).and_then(|history| history.read(&mut |_| is_empty = false));
    read.map_err(Failure::usage)?;
    if is_empty {
        let failure = Failure::usage("--history: the files have no entries");
        return Err(failure.hint("in a directory, only files named *.jsonl are read"));
    }
    Ok(())
}

async fn check_histories(args: &Args, database: &Database<'_>) -> Result<Report, Failure> {
    let scratch = Scratch::create()?;
    let history =
        History::open(&[args.history.as_slice(), std::slice::from_ref(&scratch.0)].concat())?;

    let mut gaps = Vec::new();
    if let Some(time) = args.wal
        && !follow(database, scratch.writer("wal")?, time).await?
    {
        gaps.push("the last commits in the WAL, which came faster than they were read".to_owned());
    }

    let writer = scratch.writer("database")?;
    if args.at_rest {
        writer.write(Fact::AtRest {})?;
    }
    database.record_state(&History::open(&args.history)?, &writer).await?;

    let options = Options { clock_skew: args.clock_skew, ..Options::default() };
    let mut report = postrider_checker::check(&history, &options)?;
    report.not_checked.extend(gaps);
    Ok(report)
}

/// Reads the WAL until the time is up or a signal arrives. Returns whether it kept up.
async fn follow(database: &Database<'_>, writer: Writer, time: Duration) -> Result<bool, Failure> {
    let mut witness = Witness::start(database, Slot::Temporary, writer).await.map_err(no_slot)?;
    // Waits in a task that outlives this function, so that a second signal still ends the process.
    let mut signal = tokio::spawn(Signals::new().first());
    eprintln!("following the WAL; press Ctrl-C to stop early");

    let end = Instant::now() + time;
    let mut is_last = false;
    while !is_last {
        let pause = if witness.is_behind() { Duration::ZERO } else { POLL_INTERVAL };
        is_last = tokio::select! {
            _ = &mut signal => true,
            () = sleep_until(end.min(Instant::now() + pause)) => Instant::now() >= end,
        };
        // After an error, the slot ends with the connection.
        witness.poll(database).await?;
    }

    let kept_up = !witness.is_behind();
    witness.stop(database).await?;
    Ok(kept_up)
}

fn no_slot(error: Error) -> Failure {
    let hint = match &error {
        Error::Database(error) if error.code() == Some(&SqlState::QUERY_CANCELED) => {
            "a new slot waits for open transactions; `postrider doctor --held 0` lists them"
        }
        _ => {
            "--wal needs wal_level = logical, a free replication slot, a role with REPLICATION and \
             the test_decoding plugin; the other checks run without it"
        }
    };
    Failure::from(error).prefixed("cannot follow the WAL: ").hint(hint)
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let is_cut_off = matches!(&error, Error::Database(error) if error.is_closed());
        Self::operation(error).code(if is_cut_off { UNREACHABLE } else { FAILED })
    }
}

/// A private directory for the entries that the command adds to the user's histories.
struct Scratch(PathBuf);

impl Scratch {
    fn create() -> Result<Self, Failure> {
        let path = std::env::temp_dir().join(format!("postrider-check-{}", uuid::Uuid::new_v4()));
        postrider_system::create_private_directory(&path).map_err(|error| {
            Failure::operation(format!("cannot create {}: {error}", path.display())).hint(format!(
                "set {} to a writable directory",
                postrider_system::TEMPORARY_VARIABLE
            ))
        })?;
        Ok(Self(path))
    }

    fn writer(&self, name: &str) -> Result<Writer, Error> {
        Writer::open(&self.0.join(format!("{name}.jsonl")), name)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // A leftover temporary directory must not hide the result.
        _ = fs::remove_dir_all(&self.0);
    }
}
