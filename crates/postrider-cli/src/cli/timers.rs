//! `postrider timers`: jobs that track a column of a table.
//!
//! An invalid timer exits with code 2 and a hint, and `delete` with code 1 if there is none.

use std::process::ExitCode;
use std::time::Duration;

use postrider::admin::{Timer, TimerReport};
use postrider::fields::parse_duration;
use serde_json::json;

use super::context::Context;
use super::failure::Failure;
use super::output::{Output, Table, counted};
use super::watch::{print_statements, snapshot};

const SET_HELP: &str = "\
An insert then sets the row's job, an update of the column moves it, and a
delete or a null cancels it, whichever client makes them. The job's arguments
are the row's primary key. The command ends when the existing rows have their
jobs; after an interruption, repeat it.

Examples:
  postrider timers set appointment.remind appointments starts_at --before 1d
  postrider timers set cart.expire carts expires_at --key 'cart:{id}' --include-past";

const LIST_HELP: &str = "\
STATE is as in `postrider watch list`. For the reason and the fix, run:
postrider doctor

Example:
  postrider timers list";

const DELETE_HELP: &str = "\
Jobs that are running or have steps go on. After an interruption, repeat it.

Example:
  postrider timers delete appointment.remind";

/// Subcommands of `timers`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Give each row of a table a job at the time in one of its columns.
    #[command(after_help = SET_HELP)]
    Set(SetArgs),
    /// List the timers and their state.
    #[command(after_help = LIST_HELP)]
    List,
    /// Delete a timer, and cancel its waiting jobs.
    #[command(after_help = DELETE_HELP)]
    Delete {
        /// The job kind of the timer.
        kind: String,
    },
}

/// Arguments of `timers set`.
#[derive(Debug, clap::Args)]
pub(super) struct SetArgs {
    /// The declared kind of the jobs. A timer that it has is replaced.
    kind: String,
    /// The table name, as written in SQL.
    table: String,
    /// The column with the time: a timestamptz, timestamp or date.
    column: String,
    /// How long before that time the job is due, such as 1d.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    before: Option<Duration>,
    /// How long after that time the job is due.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, conflicts_with = "before")]
    after: Option<Duration>,
    /// A template for the jobs' key. Defaults to the table and its primary key.
    #[arg(long)]
    key: Option<String>,
    /// A template for the tenant.
    #[arg(long, default_value = "", hide_default_value = true)]
    tenant: String,
    /// The time zone of a timestamp or date column.
    #[arg(long, value_name = "ZONE", default_value = "UTC")]
    time_zone: String,
    /// Also give a job to existing rows whose time has passed. Those run at once.
    #[arg(long)]
    include_past: bool,
    /// Skip a time that has passed longer ago than this, such as 1d.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    expires_after: Option<Duration>,
    /// Print the SQL of the triggers without running it.
    #[arg(long)]
    dry_run: bool,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let output = context.output;
    match command {
        Command::Set(args) => set(args, context).await?,
        Command::List => {
            let timers = context.admin().await?.timers().await?;
            output.print(&timers, |timers| table(timers, output))?;
        }
        Command::Delete { kind } => {
            let cancelled = context.admin().await?.delete_timer(&kind).await?;
            let deleted = json!({ "kind": kind, "result": "deleted", "cancelled": cancelled });
            let jobs = counted(cancelled, "job");
            output.print(&deleted, |_| format!("deleted the timer of {kind}; cancelled {jobs}"))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn set(args: SetArgs, context: &Context) -> Result<(), Failure> {
    let mut timer = Timer::new(args.kind, args.table, args.column)
        .tenant(args.tenant)
        .time_zone(args.time_zone);
    timer.before = args.before;
    timer.after = args.after;
    timer.key = args.key;
    timer.include_past = args.include_past;
    timer.expires_after = args.expires_after;

    let admin = context.admin().await?;
    if args.dry_run {
        return print_statements(&admin.timer_preview(&timer).await?, context.output);
    }

    let report = admin.set_timer(&timer, snapshot::progress("existing rows")).await?;
    let Timer { kind, table, .. } = &report.declared;
    let text = format!(
        "{kind} is due {} for each row of {table}; existing rows: {}",
        timer.when(),
        existing_rows(&report)
    );
    Ok(context.output.print(&report, |_| text.clone())?)
}

fn table(timers: &[TimerReport], output: Output) -> String {
    let head = ["KIND", "TABLE", "DUE", "KEY", "TENANT", "STATE", "EXISTING"];
    let mut table = Table::new(output, &head);
    for report in timers {
        let timer = &report.declared;
        table.row([
            timer.kind.clone(),
            timer.table.clone(),
            timer.when(),
            timer.key.clone().unwrap_or_default(),
            timer.tenant.clone(),
            report.state.as_str().to_owned(),
            existing_rows(report),
        ]);
    }
    table.render("no timers yet; see: postrider timers set --help")
}

fn existing_rows(report: &TimerReport) -> String {
    report.snapshot.as_ref().map_or_else(|| "not begun".to_owned(), snapshot::describe)
}
