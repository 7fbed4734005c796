//! `postrider schedules`: lists and deletes the schedules that applications have set.
//!
//! `delete` exits with code 1 if there is no such schedule.

use std::process::ExitCode;

use postrider::ScheduleInfo;
use postrider::admin::{Page, ScheduleFilter};
use serde_json::json;

use super::context::Context;
use super::failure::Failure;
use super::output::{Output, Table, time_or_none};

const LIST_HELP: &str = "\
An application sets a schedule in its own transaction, with its library or with
the SQL function set_schedule.

Examples:
  postrider schedules list --tenant acme
  postrider schedules list --problems";

const DELETE_HELP: &str = "\
Jobs that were already enqueued are kept.

Example:
  postrider schedules delete 42";

/// Subcommands of `schedules`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List schedules, newest first.
    #[command(after_help = LIST_HELP)]
    List(ListArgs),
    /// Delete a schedule.
    #[command(after_help = DELETE_HELP)]
    Delete {
        /// The schedule's id.
        #[arg(value_name = "ID", value_parser = parse_id)]
        id: i64,
    },
}

/// Arguments of `schedules list`.
#[derive(Debug, clap::Args)]
pub(super) struct ListArgs {
    /// Only this tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// Only this job kind.
    #[arg(long)]
    kind: Option<String>,
    /// Only this key.
    #[arg(long)]
    key: Option<String>,
    /// Only the schedules whose ticks get no job.
    #[arg(long)]
    problems: bool,
    /// Only schedules below this id, for paging.
    #[arg(long, value_name = "ID")]
    before: Option<i64>,
    /// Maximum number of results, 1 to 1000.
    #[arg(long, value_name = "N", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(i64).range(1..=1000))]
    limit: i64,
}

fn parse_id(text: &str) -> Result<i64, &'static str> {
    super::fleet::id(text).map_err(|_| "a schedule's id must be a number")
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let output = context.output;

    match command {
        Command::List(ListArgs { tenant, kind, key, problems, before, limit }) => {
            let mut filter = ScheduleFilter::default();
            filter.tenant = tenant;
            filter.kind = kind;
            filter.key = key;
            filter.only_problems = problems;
            filter.before = before;
            filter.limit = limit;
            output.print(&admin.schedules(&filter).await?, |page| table(page, output))?;
        }
        Command::Delete { id } => {
            admin.delete_schedule(id).await?;
            let deleted = json!({ "id": id, "result": "deleted" });
            output.print(&deleted, |_| format!("deleted schedule {id}"))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn table(page: &Page<ScheduleInfo>, output: Output) -> String {
    let head = ["ID", "TENANT", "KIND", "KEY", "CRON", "ZONE", "NEXT", "JOB", "PROBLEM"];
    let mut table = Table::new(output, &head);
    for schedule in &page.items {
        table.row([
            schedule.id.to_string(),
            schedule.tenant.clone(),
            schedule.kind.clone(),
            schedule.key.clone(),
            schedule.cron.clone(),
            schedule.time_zone.clone(),
            time_or_none(schedule.next_tick_at),
            schedule.last_job_id.map(|id| id.to_string()).unwrap_or_default(),
            schedule.problem.clone().unwrap_or_default(),
        ]);
    }

    let more = page.next.map(|next| format!("\nmore: --before {next}\n"));
    table.render("no schedules found") + &more.unwrap_or_default()
}
