//! `postrider watch`, `unwatch` and `rewatch`: tables whose changes the database itself records.
//!
//! `--dry-run` changes nothing. An invalid watch exits with code 2 and a hint, a table that is not
//! watched with code 1.

pub(super) mod snapshot;

use std::process::ExitCode;

use postrider::admin::{Include, Watch, WatchDeclaration, WatchInfo, WatchReport};
use serde::Serialize;

use super::context::Context;
use super::failure::Failure;
use super::output::{Output, Table, time};

const WATCH_HELP: &str = "\
Every insert, delete, and update of a watched column records an event, whichever
client makes it. The subject is a template that uses NOT NULL columns. Watching
a table again with the same type replaces the watch.

Examples:
  postrider watch orders order.changed 'order:{id}'
  postrider watch orders order.changed 'order:{id}' --columns state,price --include new
  postrider watch orders order.changed 'order:{id}' --dry-run     print the SQL that would run
  postrider watch orders order.changed 'order:{id}' --include new --snapshot
  postrider watch orders order.changed --snapshot                 for a watch that exists
  postrider watch list";

const LIST_HELP: &str = "\
STATE is one of: active; renamed (events still use a column's old name);
nullable (a subject, key or tenant column now allows null); partial, disabled or
lost (changes are not recorded); gone (the table was dropped).
For the reason and the fix, run: postrider doctor

Example:
  postrider watch list --json | jq '.[] | select(.state != \"active\")'";

const UNWATCH_HELP: &str = "Example:\n  postrider unwatch orders order.changed";

const REWATCH_HELP: &str = "\
Recreates the table's triggers with the current column names. If the table has
replaced a watched one, the watches move to it. The table's timers then look at
every row again, and set the jobs that they have missed. They repeat no run.

The triggers of a watch with --named-only keep its columns from being dropped
or getting another type. Pass such a statement as --change: it runs after they
are dropped and before they are recreated, all in one transaction.

Examples:
  postrider rewatch orders
  postrider rewatch orders --change 'alter table orders alter price type numeric(12, 2)'";

/// The table to watch.
#[derive(Debug, clap::Args)]
#[command(after_help = WATCH_HELP)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub(super) struct WatchArgs {
    #[command(subcommand)]
    command: Option<Command>,
    /// The table name, as written in SQL.
    #[arg(required = true)]
    table: Option<String>,
    /// The declared type of the events.
    #[arg(value_name = "TYPE", required = true)]
    event_type: Option<String>,
    /// The subject of the events, such as 'order:{id}'. With --snapshot, omit it to keep the
    /// watch as it is.
    #[arg(required_unless_present = "snapshot")]
    subject: Option<String>,
    /// The columns to watch, separated by commas; by default all, including those that are added
    /// later. The primary key is always watched.
    #[arg(long, value_delimiter = ',', requires = "subject")]
    columns: Option<Vec<String>>,
    /// The column values to include in events. A delete always includes the old values.
    #[arg(long, default_value = "none", value_parser = ["none", "new", "old", "both"])]
    #[arg(ignore_case = true, requires = "subject")]
    include: String,
    /// A template for the ordering key. Defaults to the subject.
    #[arg(long, requires = "subject")]
    key: Option<String>,
    /// A template for the tenant.
    #[arg(long, default_value = "", hide_default_value = true, requires = "subject")]
    tenant: String,
    /// Only check updates whose statement names a watched column, so that other updates have no
    /// overhead. Do not use this if BEFORE triggers modify the table's rows. To change the type of
    /// a watched column, you then need `rewatch --change`.
    #[arg(long, requires = "subject")]
    named_only: bool,
    /// Mark deletions as tombstones for a compacted topic, and record one when a row's subject,
    /// key or tenant changes. This stays on until you give --tombstones=false.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "true", requires = "subject")]
    tombstones: Option<bool>,
    /// Print the SQL without running it.
    #[arg(long)]
    dry_run: bool,
    /// Also record an event for each row that the table already has.
    #[arg(long, value_name = "MODE", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "once", conflicts_with = "dry_run")]
    snapshot: Option<snapshot::Mode>,
}

/// Subcommands of `watch`.
#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List watched tables and the state of each watch.
    #[command(after_help = LIST_HELP)]
    List,
}

/// The watch to remove.
#[derive(Debug, clap::Args)]
#[command(after_help = UNWATCH_HELP)]
pub(super) struct UnwatchArgs {
    /// The table, even if it has been dropped.
    table: String,
    /// The event type of the watch.
    #[arg(value_name = "TYPE")]
    event_type: String,
}

/// Arguments of `rewatch`.
#[derive(Debug, clap::Args)]
#[command(after_help = REWATCH_HELP)]
pub(super) struct RewatchArgs {
    /// The table.
    table: String,
    /// A statement to run while the triggers are off.
    #[arg(long, value_name = "SQL")]
    change: Option<String>,
}

/// The result of changing a watch.
#[derive(Debug, Serialize)]
struct Done<'a> {
    table: &'a str,
    result: &'static str,
}

pub(super) async fn watch(args: WatchArgs, context: &Context) -> Result<ExitCode, Failure> {
    if let Some(Command::List) = args.command {
        return list(context).await;
    }

    let missing = || Failure::usage("a table, a type and a subject are required");
    let (table, event_type) = args.table.zip(args.event_type).ok_or_else(missing)?;
    if let (None, Some(mode)) = (&args.subject, args.snapshot) {
        return snapshot::run(mode, &table, &event_type, &context.admin().await?, context.output)
            .await;
    }

    let mut declared = WatchDeclaration::from(Watch {
        table,
        event_type,
        subject: args.subject.ok_or_else(missing)?,
        columns: args.columns,
        include: args.include.parse::<Include>().map_err(Failure::usage)?,
        key: args.key,
        tenant: args.tenant,
        named_only: args.named_only,
    });
    declared.tombstones = args.tombstones;
    let watch = &declared.watch;

    let admin = context.admin().await?;
    if args.dry_run {
        print_statements(&admin.declare_watch_preview(&declared).await?, context.output)?;
        return Ok(ExitCode::SUCCESS);
    }

    admin.declare_watch(&declared).await?;
    match args.snapshot {
        Some(mode) => {
            snapshot::run(mode, &watch.table, &watch.event_type, &admin, context.output).await
        }
        None => done(context, &watch.table, "watched"),
    }
}

/// Prints the statements of a dry run.
pub(super) fn print_statements(statements: &[String], output: Output) -> Result<(), Failure> {
    if output.json {
        output.print(&statements, |_| String::new())?;
    } else {
        output.print_sql(&format!("{};", statements.join(";\n")))?;
    }
    Ok(())
}

pub(super) async fn unwatch(args: UnwatchArgs, context: &Context) -> Result<ExitCode, Failure> {
    context.admin().await?.unwatch(&args.table, &args.event_type).await?;
    done(context, &args.table, "unwatched")
}

pub(super) async fn rewatch(args: RewatchArgs, context: &Context) -> Result<ExitCode, Failure> {
    let watches = context.admin().await?.rewatch(&args.table, args.change.as_deref()).await?;
    if watches == 0 {
        return Err(Failure::operation(format!("`{}` is not watched", args.table))
            .hint("see: postrider watch list"));
    }
    done(context, &args.table, "rewatched")
}

fn done(context: &Context, table: &str, result: &'static str) -> Result<ExitCode, Failure> {
    context
        .output
        .print(&Done { table, result }, |done| format!("{} {}", done.result, done.table))?;
    Ok(ExitCode::SUCCESS)
}

async fn list(context: &Context) -> Result<ExitCode, Failure> {
    let watches = context.admin().await?.watch_reports().await?;
    context.output.print(&watches, |watches| {
        let head = [
            "TABLE",
            "TYPE",
            "SUBJECT",
            "STATE",
            "INCLUDE",
            "SINCE",
            "COLUMNS",
            "SNAPSHOT",
            "TOMBSTONES",
        ];
        let mut table = Table::new(context.output, &head);
        watches.iter().for_each(|report| table.row(row(report)));
        table.render("no watched tables yet; see: postrider watch --help")
    })?;
    Ok(ExitCode::SUCCESS)
}

fn row(report: &WatchReport) -> [String; 9] {
    let WatchInfo { declared, state, watched_at, .. } = &report.info;
    let Watch { table, event_type, subject, columns, include, .. } = declared;
    let columns = columns.as_deref().unwrap_or_default().join(", ");
    [
        table.clone(),
        event_type.clone(),
        subject.clone(),
        state.as_str().to_owned(),
        include.as_str().to_owned(),
        time(*watched_at),
        if report.all_columns == Some(true) { format!("all: {columns}") } else { columns },
        report.snapshot.as_ref().map(snapshot::describe).unwrap_or_default(),
        if report.tombstones { "yes".to_owned() } else { String::new() },
    ]
}
