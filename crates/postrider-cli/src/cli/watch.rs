//! `postrider watch`, `unwatch` and `rewatch`: tables whose changes the database itself records.
//!
//! How it fails: exit code 2 for what cannot be watched, with what to do; 1 for a table that is not
//! watched. Invariant: `--dry-run` changes nothing.

use std::process::ExitCode;

use postrider::admin::{Include, Watch, WatchInfo};
use serde::Serialize;

use super::context::Context;
use super::fail::Failure;
use super::output::{Table, time};

const WATCH_HELP: &str = "\
Each insert, delete and change of a watched column becomes an event, whoever
writes. The subject is a template over columns that are never null. Watching
again for the same type replaces the watch.

Examples:
  postrider watch orders order.changed 'order:{id}'
  postrider watch orders order.changed 'order:{id}' --columns state,price --include new
  postrider watch orders order.changed 'order:{id}' --dry-run     print the SQL that would run
  postrider watch list";

const LIST_HELP: &str = "\
STATE is active, or: renamed (events call a column as before), nullable (a column
of the subject, key or tenant may be null by now), partial, disabled or lost
(changes are not recorded), gone (the table is).
Mend renamed, partial, disabled and lost with: postrider rewatch TABLE

Example:
  postrider watch list --json | jq '.[] | select(.state != \"active\")'";

const UNWATCH_HELP: &str = "Example:\n  postrider unwatch orders order.changed";

const REWATCH_HELP: &str = "\
It makes the triggers of a table anew, under what its columns are called now.
With --change it runs a statement in between that the triggers are in the way
of, all in one transaction.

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
    /// The table, as SQL names it.
    #[arg(required = true)]
    table: Option<String>,
    /// The declared type of the events.
    #[arg(value_name = "TYPE", required = true)]
    event_type: Option<String>,
    /// The subject of the events, such as 'order:{id}'.
    #[arg(required = true)]
    subject: Option<String>,
    /// The columns whose change is an event, separated by commas; without it all there are. The
    /// primary key is always watched.
    #[arg(long, value_delimiter = ',')]
    columns: Option<Vec<String>>,
    /// Which values of these columns an event carries; a deletion always has the old ones.
    #[arg(long, default_value = "none", value_parser = ["none", "new", "old", "both"])]
    #[arg(ignore_case = true)]
    include: String,
    /// The ordering key, a template; without it the subject is.
    #[arg(long)]
    key: Option<String>,
    /// The tenant, a template.
    #[arg(long, default_value = "", hide_default_value = true)]
    tenant: String,
    /// Look at an update only when its statement names a watched column: the others cost nothing
    /// more. Not for a table with triggers that change rows before they are written.
    #[arg(long)]
    named_only: bool,
    /// Print the SQL that would run, and run nothing.
    #[arg(long)]
    dry_run: bool,
}

/// What else to do about watches.
#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List the watched tables and how each watch does.
    #[command(after_help = LIST_HELP)]
    List,
}

/// The watch to end.
#[derive(Debug, clap::Args)]
#[command(after_help = UNWATCH_HELP)]
pub(super) struct UnwatchArgs {
    /// The table; it may be gone.
    table: String,
    /// The type of its events.
    #[arg(value_name = "TYPE")]
    event_type: String,
}

/// The table whose triggers to make anew.
#[derive(Debug, clap::Args)]
#[command(after_help = REWATCH_HELP)]
pub(super) struct RewatchArgs {
    /// The table.
    table: String,
    /// A statement to run while the triggers are off.
    #[arg(long, value_name = "SQL")]
    change: Option<String>,
}

/// What was done.
#[derive(Debug, Serialize)]
struct Done<'a> {
    table: &'a str,
    result: &'static str,
}

pub(super) async fn watch(args: WatchArgs, context: &Context) -> Result<ExitCode, Failure> {
    if let Some(Command::List) = args.command {
        return list(context).await;
    }
    let missing = || Failure::usage("a table, a type and a subject are needed");
    let watch = Watch {
        table: args.table.ok_or_else(missing)?,
        event_type: args.event_type.ok_or_else(missing)?,
        subject: args.subject.ok_or_else(missing)?,
        columns: args.columns,
        include: args.include.parse::<Include>().map_err(Failure::usage)?,
        key: args.key,
        tenant: args.tenant,
        named_only: args.named_only,
    };
    let admin = context.admin().await?;
    if args.dry_run {
        let statements = admin.watch_preview(&watch).await?;
        match context.output.json {
            true => context.output.print(&statements, |_| String::new())?,
            false => context.output.print_sql(&format!("{};", statements.join(";\n")))?,
        }
        return Ok(ExitCode::SUCCESS);
    }
    admin.watch(&watch).await?;
    done(context, &watch.table, "watched")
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
    let watches = context.admin().await?.watches().await?;
    context.output.print(&watches, |watches| {
        let head = ["TABLE", "TYPE", "SUBJECT", "STATE", "INCLUDE", "SINCE", "COLUMNS"];
        let mut table = Table::new(context.output, &head);
        watches.iter().for_each(|info| table.row(row(info)));
        table.render("no table is watched yet; see: postrider watch --help")
    })?;
    Ok(ExitCode::SUCCESS)
}

fn row(info: &WatchInfo) -> [String; 7] {
    let Watch { table, event_type, subject, columns, include, .. } = &info.declared;
    [
        table.clone(),
        event_type.clone(),
        subject.clone(),
        info.state.as_str().to_owned(),
        include.as_str().to_owned(),
        time(info.watched_at),
        columns.as_deref().unwrap_or_default().join(", "),
    ]
}
