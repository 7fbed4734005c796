//! `postrider retention`: how long events are kept by type, and the storage that they need.
//!
//! A retention out of range exits with code 2, an unknown rule with code 1.

use std::process::ExitCode;
use std::time::Duration;

use postrider::Glob;
use postrider::admin::{Retention, RetentionSet, format_bytes};
use postrider::fields::{format_millis, parse_duration};
use serde::Serialize;
use serde_json::json;

use super::context::{Context, glob};
use super::failure::Failure;
use super::output::{Output, Table};

const LIST_HELP: &str = "\
Estimates assume that the traffic since the start of yesterday (UTC) continues.

Example:
  postrider retention list";

const SET_HELP: &str = "\
A type follows the rule that names it exactly, else the matching rule with the
longest retention, else the default. Rules also apply to stored events: a
shorter retention deletes the older ones within minutes.

Examples:
  postrider retention set 'order.**' 180d --dry-run    show the storage it would need
  postrider retention set 'order.**' 180d
  postrider retention set order.viewed 1d
  postrider retention set '**' 14d                     change the default";

const DELETE_HELP: &str = "\
The rule's types then follow another rule or the default. Events that are older
than that retention are deleted within minutes.

Examples:
  postrider retention delete 'order.**' --dry-run    show which types would expire sooner
  postrider retention delete 'order.**'";

const DRY_RUN: &str = "dry run: nothing was changed";

/// Subcommands of `retention`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List the rules with estimates of their storage.
    #[command(after_help = LIST_HELP)]
    List,
    /// Set how long the events of some types are kept.
    #[command(after_help = SET_HELP)]
    Set {
        /// A type or a glob; '**' is the default.
        #[arg(value_parser = glob)]
        glob: Glob,
        /// How long to keep the events, from 1d to 3650d.
        #[arg(value_parser = parse_duration)]
        retention: Duration,
        /// Show the resulting rules and storage without changing anything.
        #[arg(long)]
        dry_run: bool,
    },
    /// Delete a rule.
    #[command(after_help = DELETE_HELP)]
    Delete {
        /// The rule's type or glob.
        #[arg(value_parser = glob)]
        glob: Glob,
        /// Show which types would be kept for a shorter time, without changing anything.
        #[arg(long)]
        dry_run: bool,
    },
}

/// The output of `set`.
#[derive(Serialize)]
struct Outcome {
    /// `None` for a dry run.
    result: Option<RetentionSet>,
    retention: Retention,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let output = context.output;
    match command {
        Command::List => output.print(&admin.retention().await?, |all| render(all, output))?,
        Command::Set { glob, retention: time, dry_run } => {
            let retention = admin.estimate_retention(&[(glob.clone(), time)]).await?;
            let result = if dry_run { None } else { Some(admin.set_retention(&glob, time).await?) };
            let done = match result {
                None => DRY_RUN.to_owned(),
                Some(RetentionSet::Created) => format!("created {glob}"),
                Some(RetentionSet::Unchanged) => format!("unchanged {glob}"),
                Some(_) => format!("updated {glob}"),
            };

            output.print(&Outcome { result, retention }, |outcome| {
                format!("{done}\n\n{}", render(&outcome.retention, output))
            })?;
        }
        Command::Delete { glob, dry_run } => {
            let warnings = admin.retention_losses(&[], std::slice::from_ref(&glob)).await?;
            let (result, done) = if dry_run {
                (None, DRY_RUN.to_owned())
            } else {
                admin.delete_retention(&glob).await?;
                (Some("deleted"), format!("deleted {glob}"))
            };

            for warning in &warnings {
                eprintln!("warning: {warning}");
            }
            let outcome = json!({ "glob": glob.as_str(), "result": result, "warnings": warnings });
            output.print(&outcome, |_| done)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn render(retention: &Retention, output: Output) -> String {
    let head = ["RULE", "RETENTION", "TYPES", "EVENTS/DAY", "SIZE/DAY", "PROJECTED"];
    let mut table = Table::new(output, &head);

    for rule in &retention.rules {
        table.row([
            format!("{}{}", rule.glob, if rule.is_default() { " (default)" } else { "" }),
            format_millis(rule.retention_ms),
            rule.types.to_string(),
            rule.events_per_day.to_string(),
            format_bytes(rule.bytes_per_day),
            format_bytes(rule.projected_bytes),
        ]);
    }

    let mut text = table.render("");
    text.push_str(&format!("\nevents take {}", format_bytes(retention.stored_bytes)));
    text.push_str(&match retention.projected_bytes {
        0 => "; there are no recent events to estimate from\n".to_owned(),
        bytes => format!(", and will take about {} at the current rate\n", format_bytes(bytes)),
    });

    for warning in &retention.warnings {
        text.push_str(&format!("{}: {warning}\n", output.word("warning")));
    }
    text
}
