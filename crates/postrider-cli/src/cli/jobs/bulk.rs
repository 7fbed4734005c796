//! `postrider jobs bulk`: retry, cancel, move or purge many jobs.
//!
//! Exits with code 2 if there is no filter, or a state that the action does not apply to. Chunks
//! committed before an outage stay committed. A dry run changes nothing.

use std::process::ExitCode;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use postrider::admin::{BulkAction, BulkProgress, JobSelection, JobView};
use postrider::fields::parse_duration;
use serde::Serialize;
use time::OffsetDateTime;

use crate::cli::context::Context;
use crate::cli::events::parse_since;
use crate::cli::failure::Failure;
use crate::cli::output::counted;

const RETRY_HELP: &str = "\
Jobs scheduled for later run now. Discarded and cancelled jobs become pending
again, with the same ids and a full set of attempts.

A job with the reason expired, skipped, replaced or obsolete is meant not to
run, and is left out. Select it with --id, or by giving the whole error that
Postrider has given it to --error.

Examples:
  postrider jobs bulk retry --state discarded --subscription mail --dry-run
  postrider jobs bulk retry --error timeout";

const CANCEL_HELP: &str = "\
Waiting jobs are cancelled; running jobs are asked to stop.

Example:
  postrider jobs bulk cancel --subscription mail --tenant acme --dry-run";

const MOVE_HELP: &str = "\
Changes when waiting jobs are due. They stay in the queue of their job kind or
subscription.

Example:
  postrider jobs bulk move --in 2h --subscription mail --state retryable";

const PURGE_HELP: &str = "\
Deletes finished jobs before their retention period ends.

Example:
  postrider jobs bulk purge --state completed --before 12h";

/// Subcommands of `jobs bulk`.
#[derive(Debug, clap::Subcommand)]
pub(in crate::cli) enum Command {
    /// Run waiting jobs now, and retry discarded and cancelled jobs.
    #[command(after_help = RETRY_HELP)]
    Retry(Selection),
    /// Cancel jobs.
    #[command(after_help = CANCEL_HELP)]
    Cancel(Selection),
    /// Reschedule waiting jobs.
    #[command(after_help = MOVE_HELP)]
    Move(MoveArgs),
    /// Delete finished jobs.
    #[command(after_help = PURGE_HELP)]
    Purge(Selection),
}

/// Arguments of `jobs bulk move`.
#[derive(Debug, clap::Args)]
// Replaces the global option, because `--in` is the delay here.
#[command(arg = clap::Arg::new("in_database").long("in-database").value_name("NAME")
    .help("Work on this database of the fleet only"))]
pub(in crate::cli) struct MoveArgs {
    /// The delay from now, such as 90s, 10m or 2h.
    #[arg(long = "in", value_name = "TIME", value_parser = parse_duration)]
    wait: Duration,
    #[command(flatten)]
    selection: Selection,
}

/// Filters that select jobs.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct Selection {
    /// Only this state; repeatable. [default: every state that the action applies to]
    #[arg(long = "state", value_name = "STATE")]
    states: Vec<JobView>,
    /// Only this job kind or subscription.
    #[arg(long, visible_alias = "kind", value_name = "NAME")]
    subscription: Option<String>,
    /// Only this tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// Only jobs whose last error contains this text (case-insensitive).
    #[arg(long, value_name = "TEXT")]
    error: Option<String>,
    /// Only jobs created before this time: a timestamp, or an age such as 12h.
    #[arg(long, value_name = "WHEN", value_parser = parse_since)]
    before: Option<OffsetDateTime>,
    /// Only these jobs, instead of filters: up to 200 ids, separated by commas.
    #[arg(long = "id", value_name = "ID", value_delimiter = ',', value_parser = super::parse_id)]
    #[arg(conflicts_with_all = ["states", "subscription", "tenant", "error", "before", "all"])]
    ids: Vec<i64>,
    /// Select all jobs. Required if no filter is given.
    #[arg(long)]
    all: bool,
    /// Count the jobs without changing them.
    #[arg(long)]
    dry_run: bool,
}

/// The result of a bulk action.
#[derive(Debug, Serialize)]
struct Summary {
    action: &'static str,
    dry_run: bool,
    jobs: i64,
    /// The number of jobs skipped because open transactions had locked them, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    left: Option<i64>,
}

impl Summary {
    fn describe(&self) -> String {
        let action = self.action;
        let jobs = counted(self.jobs, "job");

        match self.left {
            _ if self.dry_run => format!("{action} would change {jobs}"),
            None => format!("{action}: {jobs}"),
            Some(left) => format!(
                "{action}: {jobs}; {left} more are in use by open transactions: run it again later"
            ),
        }
    }
}

pub(in crate::cli) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let (name, action, selection) = match command {
        Command::Retry(selection) => ("retry", BulkAction::Retry, selection),
        Command::Cancel(selection) => ("cancel", BulkAction::Cancel, selection),
        Command::Purge(selection) => ("purge", BulkAction::Purge, selection),
        Command::Move(MoveArgs { wait, selection }) => {
            let run_at = OffsetDateTime::now_utc().checked_add(wait.try_into().unwrap_or_default());
            let run_at = run_at.ok_or_else(|| Failure::usage("--in is too large"))?;
            ("move", BulkAction::Move { run_at }, selection)
        }
    };

    let dry_run = selection.dry_run;
    let all = selection.all;
    let ids = selection.ids;
    let selection = JobSelection {
        subscription: selection.subscription,
        states: selection.states,
        tenant: selection.tenant,
        error: selection.error,
        created_before: selection.before,
        after: None,
    };

    let JobSelection { subscription, states, tenant, error, created_before, .. } = &selection;
    let has_filter = !states.is_empty()
        || created_before.is_some()
        || [subscription, tenant, error].into_iter().any(Option::is_some);
    if !has_filter && !all && ids.is_empty() {
        return Err(Failure::usage("no filter was given")
            .hint("pass --id, --state, --subscription, --tenant, --error or --before, or --all"));
    }

    let admin = context.admin().await?;
    let warning = match action {
        BulkAction::Retry if ids.is_empty() => admin.bulk_retry_warning(&selection).await?,
        BulkAction::Retry => admin.retry_warning(&ids).await?,
        _ => None,
    };
    if let Some(warning) = warning {
        eprintln!("warning: {warning}");
    }

    let bar = bar();
    let show = |progress: BulkProgress| {
        bar.set_length(u64::try_from(progress.last_id).unwrap_or(0));
        bar.set_position(u64::try_from(progress.looked_up_to).unwrap_or(0));
        bar.set_message(format!("{} jobs", progress.jobs));
    };
    let done = match (dry_run, ids.is_empty()) {
        (true, true) => admin.preview_jobs(action, &selection, show).await.map(|jobs| (jobs, 0)),
        (true, false) => admin.preview_jobs_by_id(action, &ids).await.map(|jobs| (jobs, 0)),
        (false, true) => {
            let done = admin.change_jobs(action, &selection, |at, _| show(at)).await;
            done.map(|done| (done.jobs, done.left))
        }
        (false, false) => {
            admin.change_jobs_by_id(action, &ids).await.map(|done| (done.jobs, done.left))
        }
    };
    bar.finish_and_clear();

    let (jobs, left) = done?;
    let done = Summary { action: name, dry_run, jobs, left: (left > 0).then_some(left) };
    context.output.print(&done, Summary::describe)?;
    Ok(ExitCode::SUCCESS)
}

/// Creates a progress bar over job ids, hidden unless standard error is a terminal.
fn bar() -> ProgressBar {
    let bar = ProgressBar::new(0);
    if let Ok(style) = ProgressStyle::with_template("{bar:32} {percent:>3} %  {msg}  {eta} left") {
        bar.set_style(style);
    }
    bar
}
