//! `postrider queues`: limits, pauses, resumes and drains queues across all processes.
//!
//! Running jobs always finish. A value out of range exits with code 2, a drain timeout with code 1.

use std::process::ExitCode;
use std::time::Duration;

use postrider::fields::parse_duration;
use serde::Serialize;

use super::context::Context;
use super::failure::Failure;
use super::output::{Table, counted};

const LIST_HELP: &str = "Example:\n  postrider queues list";

const LIMIT_HELP: &str = "\
The processes that serve the queue share the limit evenly. With fewer slots than
processes, those with waiting jobs take turns of 30 seconds. A change takes
effect within a few seconds. Omit --running-max to remove the limit.

Examples:
  postrider queues limit reports --running-max 4
  postrider queues limit reports";

const PAUSE_HELP: &str = "\
The queue's jobs wait until it is resumed; running jobs finish.

Example:
  postrider queues pause reports";

const RESUME_HELP: &str = "Example:\n  postrider queues resume reports";

const DRAIN_HELP: &str = "\
Waits until all existing events and jobs are done, ignoring any that arrive
later. Exits with code 1 if work remains after the timeout.

Examples:
  postrider queues drain
  postrider queues drain reports --timeout 10m
  postrider queues drain --subscription mail && deploy";

/// Subcommands of `queues`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List the queues with their limits across all processes.
    #[command(after_help = LIST_HELP)]
    List,
    /// Set a queue's concurrency limit across all processes.
    #[command(after_help = LIMIT_HELP)]
    Limit {
        /// The queue.
        name: String,
        /// The concurrency limit, 1 to 100000 jobs.
        #[arg(long = "running-max", alias = "running", value_name = "N")]
        #[arg(value_parser = clap::value_parser!(i32).range(1..=100_000))]
        running: Option<i32>,
    },
    /// Pause a queue in all processes.
    #[command(after_help = PAUSE_HELP)]
    Pause {
        /// The queue.
        name: String,
    },
    /// Resume a paused queue.
    #[command(after_help = RESUME_HELP)]
    Resume {
        /// The queue.
        name: String,
    },
    /// Wait until all existing work is done.
    #[command(after_help = DRAIN_HELP)]
    Drain {
        /// Only the jobs of this queue.
        name: Option<String>,
        /// Only the jobs of this subscription or job kind.
        #[arg(long)]
        subscription: Option<String>,
        /// How long to wait. Units: ms, s, m, h, d.
        #[arg(long, value_name = "TIME", default_value = "1m", value_parser = parse_duration)]
        timeout: Duration,
    },
}

/// The result of changing a queue.
#[derive(Debug, Serialize)]
struct Changed<'a> {
    name: &'a str,
    result: &'static str,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    match command {
        Command::List => list(context).await,
        Command::Limit { name, running } => {
            admin.limit_queue(&name, running).await?;
            print_change(&name, if running.is_some() { "limited" } else { "unlimited" }, context)
        }
        Command::Pause { name } => {
            admin.pause_queue(&name, true).await?;
            print_change(&name, "paused", context)
        }
        Command::Resume { name } => {
            admin.pause_queue(&name, false).await?;
            print_change(&name, "resumed", context)
        }
        Command::Drain { name, subscription, timeout } => {
            super::fleet::require_one("`queues drain`", context)?;
            let left = admin.drain(subscription.as_deref(), name.as_deref(), timeout).await?;
            context.output.print(&left, |left| {
                if left.is_nothing() {
                    "nothing is left".to_owned()
                } else {
                    format!(
                        "{} and {} are left",
                        counted(left.events, "event"),
                        counted(left.jobs, "job")
                    )
                }
            })?;
            Ok(ExitCode::from(u8::from(!left.is_nothing())))
        }
    }
}

fn print_change(name: &str, result: &'static str, context: &Context) -> Result<ExitCode, Failure> {
    let changed = Changed { name, result };
    context.output.print(&changed, |changed| format!("{} {}", changed.result, changed.name))?;
    Ok(ExitCode::SUCCESS)
}

async fn list(context: &Context) -> Result<ExitCode, Failure> {
    let queues = context.admin().await?.queue_statuses().await?;
    context.output.print(&queues, |queues| {
        let head = ["NAME", "STATE", "LIMIT", "SUBSCRIPTIONS", "WAITING", "RUNNING", "WORKERS"];
        let mut table = Table::new(context.output, &head);
        for status in queues {
            let queue = &status.queue;
            table.row([
                queue.name.clone(),
                if queue.paused_at.is_some() { "paused" } else { "active" }.to_owned(),
                queue.running_max.map(|limit| limit.to_string()).unwrap_or_default(),
                queue.subscriptions.to_string(),
                status.waiting.to_string(),
                status.running.to_string(),
                status.workers.to_string(),
            ]);
        }
        table.render("no subscription uses a queue yet")
    })?;
    Ok(ExitCode::SUCCESS)
}
