//! `postrider groups`: lists, shows, closes and cancels groups of jobs.
//!
//! `show` and `cancel` exit with code 1 if the tenant has no such group.

use std::process::ExitCode;

use postrider::GroupState;
use postrider::admin::{
    Admin, Count, GroupCancelled, GroupDetail, GroupFilter, GroupSummary, Page,
};

use super::context::Context;
use super::events::print_outcome;
use super::failure::Failure;
use super::jobs::parent;
use super::output::{Output, Table, counted, safe, time, time_or_none};

const LIST_HELP: &str = "\
Counting stops early to stay fast; `+` marks a lower bound. `postrider groups
show` counts further.

Example:
  postrider groups list --unfinished";

const SHOW_HELP: &str = "\
Reads up to 250000 jobs, and names the oldest 50 in each state but completed.
A job that is retried after the group has finished counts as it is now.

Example:
  postrider groups show import:42 --tenant acme";

const CLOSE_HELP: &str = "\
Once all jobs of a closed group have ended, an engine records one event with the
group's name as its subject and the counts as its data. An unknown name is a
group without jobs, which finishes at once. But if an open group has that name,
and --tenant seems forgotten here or for its jobs, it waits until that one is
closed. With POSTRIDER_STRICT=1, it is then refused.

Example:
  postrider jobs enqueue import.file --group import:42
  postrider groups close import:42 --event import.finished";

const CANCEL_HELP: &str = "\
Waiting jobs are cancelled and running jobs are asked to stop: 1000 at once, and
the rest by engines. The group then refuses new jobs. A unique job that existed
before it joined is left alone.

Example:
  postrider groups cancel import:42 --tenant acme";

/// Subcommands of `groups`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List groups, newest first.
    #[command(after_help = LIST_HELP)]
    List(ListArgs),
    /// Show a group's progress, and its unfinished and failed jobs.
    #[command(after_help = SHOW_HELP)]
    Show(GroupArgs),
    /// Let a group finish once its jobs have ended.
    #[command(after_help = CLOSE_HELP)]
    Close(CloseArgs),
    /// Cancel a group's unfinished jobs.
    #[command(after_help = CANCEL_HELP)]
    Cancel(GroupArgs),
}

/// Arguments of `groups list`.
#[derive(Debug, clap::Args)]
pub(super) struct ListArgs {
    /// Only this tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// Only open and closed groups.
    #[arg(long)]
    unfinished: bool,
    /// Also the groups of jobs' children.
    #[arg(long)]
    children: bool,
    /// Only groups below this id, for paging.
    #[arg(long, value_name = "ID")]
    before: Option<i64>,
    /// Maximum number of results, 1 to 1000.
    #[arg(long, value_name = "N", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(i64).range(1..=1000))]
    limit: i64,
}

/// Identifies a group.
#[derive(Debug, clap::Args)]
pub(super) struct GroupArgs {
    /// The group's name.
    name: String,
    /// The tenant of its jobs, if they have one.
    #[arg(long, default_value = "", hide_default_value = true)]
    tenant: String,
}

/// Arguments of `groups close`.
#[derive(Debug, clap::Args)]
pub(super) struct CloseArgs {
    #[command(flatten)]
    group: GroupArgs,
    /// The type of the event to record; it must be declared.
    #[arg(long, value_name = "TYPE")]
    event: String,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let output = context.output;
    match command {
        Command::List(ListArgs { tenant, unfinished, children, before, limit }) => {
            let mut filter = GroupFilter::of(tenant);
            filter.unfinished = unfinished;
            filter.children = children;
            filter.before = before;
            filter.limit = limit;
            output.print(&admin.groups(&filter).await?, |page| table(page, output))?;
        }
        Command::Show(group) => {
            output.print(&find(&admin, &group).await?, |found| render(found, output))?;
        }
        Command::Close(CloseArgs { group, event }) => {
            admin.close_group(&group.name, &event, &group.tenant).await?;
            output.print(&find(&admin, &group).await?, |found| closed(&found.summary, &event))?;
        }
        Command::Cancel(group) => return cancel(&admin, &group, context).await,
    }
    Ok(ExitCode::SUCCESS)
}

async fn cancel(admin: &Admin, args: &GroupArgs, context: &Context) -> Result<ExitCode, Failure> {
    let group = find(admin, args).await?.summary;
    let result = admin.cancel_group(group.id).await?;

    let name = safe(&group.name);
    let jobs = counted(count(&group, group.status.unfinished), "unfinished job");
    let outcome = match result {
        GroupCancelled::Cancelled => Ok(format!("cancelled {name} with {jobs}")),
        _ => Err(Failure::operation(format!("group `{name}` has already finished"))),
    };
    print_outcome(context, &result, outcome)
}

async fn find(
    admin: &Admin,
    GroupArgs { name, tenant }: &GroupArgs,
) -> Result<GroupDetail, Failure> {
    admin.group_named(name, tenant).await?.ok_or_else(|| {
        Failure::operation(format!("group `{}` does not exist", safe(name)))
            .hint("check --tenant; see: postrider groups list")
    })
}

fn count(group: &GroupSummary, jobs: i64) -> String {
    Count { at_least: jobs, exact: !group.is_partial }.to_string()
}

fn closed(group: &GroupSummary, event: &str) -> String {
    let name = safe(&group.name);
    let jobs = counted(count(group, group.status.total), "job");
    match group.status.state {
        GroupState::Finished => format!("{name} has finished with {jobs}"),
        _ => format!("closed {name} with {jobs}; {event} follows once none is unfinished"),
    }
}

fn table(page: &Page<GroupSummary>, output: Output) -> String {
    let head = [
        "ID",
        "NAME",
        "TENANT",
        "STATE",
        "JOBS",
        "UNFINISHED",
        "DISCARDED",
        "CANCELLED",
        "CREATED",
        "PARENT",
    ];
    let mut table = Table::new(output, &head);
    for group in &page.items {
        table.row([
            group.id.to_string(),
            group.name.clone(),
            group.tenant.clone(),
            group.status.state.as_str().to_owned(),
            count(group, group.status.total),
            count(group, group.status.unfinished),
            count(group, group.status.discarded),
            count(group, group.status.cancelled),
            time(group.created_at),
            group.parent.as_ref().map(parent).unwrap_or_default(),
        ]);
    }

    let more = page.next.map(|next| format!("\nmore: --before {next}\n"));
    table.render("no groups found") + &more.unwrap_or_default()
}

fn render(detail: &GroupDetail, output: Output) -> String {
    let group = &detail.summary;
    let status = &detail.summary.status;
    let ids = |ids: &[i64]| Vec::from_iter(ids.iter().map(ToString::to_string)).join(",");
    output.fields(&[
        ("group", safe(&group.name)),
        ("tenant", safe(&group.tenant)),
        ("state", output.word(status.state.as_str())),
        ("event", group.event_type.clone().unwrap_or_default()),
        ("parent", group.parent.as_ref().map(parent).unwrap_or_default()),
        ("jobs", count(group, status.total)),
        ("unfinished", count(group, status.unfinished)),
        ("completed", count(group, status.completed)),
        ("discarded", count(group, status.discarded)),
        ("cancelled", count(group, status.cancelled)),
        ("created", time(group.created_at)),
        ("closed", time_or_none(group.closed_at)),
        ("cancelled at", time_or_none(group.cancelled_at)),
        ("finished", time_or_none(group.finished_at)),
        ("unfinished ids", ids(&detail.unfinished_job_ids)),
        ("discarded ids", ids(&detail.discarded_job_ids)),
        ("cancelled ids", ids(&detail.cancelled_job_ids)),
    ])
}
