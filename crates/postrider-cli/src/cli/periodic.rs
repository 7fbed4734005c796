//! `postrider periodic`: declare, list, show, pause, resume, run, delete.
//!
//! A lower version of a declaration never overwrites a higher one. An invalid expression or time
//! zone exits with code 2; an unknown name, an undeclared kind or an outdated version exits with
//! code 1.

use std::process::ExitCode;

use postrider::Periodic;
use postrider::admin::{PeriodicDeclared, PeriodicInfo, PeriodicRun};
use postrider_http::{DeclaredSchedule, Tick};
use serde::Serialize;
use time::macros::format_description;

use super::context::Context;
use super::events::print_outcome;
use super::failure::Failure;
use super::fields::{self, Flags};
use super::output::{Output, Table, error_line, error_lines, time_or_none};

const DECLARE_HELP: &str = "\
A cron expression has five fields (minute, hour, day of month, month, day of
week), or six with leading seconds. If its minute and hour are numbers or lists,
each time fires once per local day, even when the clocks change. Any other
expression fires whenever the local time matches.

Weekday 1 is Monday, 0 and 7 are Sunday; Quartz counts differently, so prefer
names. If both day fields are restricted, either may match; +MON requires both.
5/15 is every 15th from 5. L is a month's last day, and L-3 three days earlier.
@hourly, @daily, @midnight, @weekly, @monthly and @yearly work too. The next
three ticks (scheduled times) are printed.

Examples:
  postrider periodic declare report.nightly report.build '30 2 * * *' --time-zone Europe/Berlin
  postrider periodic declare sweep cache.sweep '*/15 * * * *' --catch-up skip";

const LIST_HELP: &str = "Examples:\n  postrider periodic list\n  postrider periodic list --json";
const SHOW_HELP: &str = "Example:\n  postrider periodic show report.nightly";
const PAUSE_HELP: &str = "\
Scheduled runs are skipped until the periodic job is resumed.

Example:
  postrider periodic pause report.nightly";
const RESUME_HELP: &str = "Example:\n  postrider periodic resume report.nightly";
const RUN_HELP: &str = "\
Enqueues an extra job outside the schedule, even if the periodic job is paused.

Example:
  postrider periodic run report.nightly";
const DELETE_HELP: &str = "\
Jobs that were already enqueued are kept.

Example:
  postrider periodic delete report.nightly";

/// Subcommands of `periodic`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Declare a job that is enqueued on a cron schedule.
    #[command(after_help = DECLARE_HELP)]
    Declare(Flags<Periodic>),
    /// List periodic jobs with their last and next scheduled times.
    #[command(after_help = LIST_HELP)]
    List,
    /// Show a periodic job.
    #[command(after_help = SHOW_HELP)]
    Show(NameArgs),
    /// Pause a periodic job.
    #[command(after_help = PAUSE_HELP)]
    Pause(NameArgs),
    /// Resume a periodic job from its next scheduled time.
    #[command(after_help = RESUME_HELP)]
    Resume(NameArgs),
    /// Run a periodic job now.
    #[command(after_help = RUN_HELP)]
    Run(NameArgs),
    /// Delete a periodic job.
    #[command(after_help = DELETE_HELP)]
    Delete(NameArgs),
}

/// Identifies a periodic job.
#[derive(Debug, clap::Args)]
pub(super) struct NameArgs {
    /// The name of the periodic job.
    name: String,
}

/// The result of changing a periodic job.
#[derive(Debug, Serialize)]
struct Changed<'a> {
    name: &'a str,
    result: &'static str,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let (name, result) = match command {
        Command::Declare(flags) => return declare(&flags, context).await,
        Command::List => return list(context).await,
        Command::Show(NameArgs { name }) => return show(&name, context).await,
        Command::Run(NameArgs { name }) => return run_now(&name, context).await,
        Command::Pause(NameArgs { name }) => {
            context.admin().await?.pause_periodic(&name).await?;
            (name, "paused")
        }
        Command::Resume(NameArgs { name }) => {
            context.admin().await?.resume_periodic(&name).await?;
            (name, "resumed")
        }
        Command::Delete(NameArgs { name }) => {
            context.admin().await?.delete_periodic(&name).await?;
            (name, "deleted")
        }
    };

    let changed = Changed { name: &name, result };
    context.output.print(&changed, |changed| format!("{} {}", changed.result, changed.name))?;
    Ok(ExitCode::SUCCESS)
}

async fn declare(flags: &Flags<Periodic>, context: &Context) -> Result<ExitCode, Failure> {
    let new = flags.values()?.into_periodic().map_err(Failure::usage)?;
    let name = &new.name;
    let declared = DeclaredSchedule::declare(&context.admin().await?, &new).await?;
    warn(&new);

    let ticks = next_ticks(&declared.next_ticks, &new.time_zone);
    let outcome = match declared.result {
        PeriodicDeclared::Declared => Ok(format!("declared {name}\n{ticks}")),
        PeriodicDeclared::Unchanged => Ok(format!("{name} is unchanged\n{ticks}")),
        PeriodicDeclared::NewerStands(version) => {
            Err(Failure::operation(format!("{name} is already at version {version}"))
                .hint(format!("to overwrite it, pass --version {version} or higher")))
        }
    };
    print_outcome(context, &declared, outcome)
}

/// Warns about an expression that other schedulers read differently.
pub(super) fn warn(periodic: &Periodic) {
    for warning in periodic.warnings() {
        super::fleet::note(&format!("warning: {}: {warning}", periodic.name));
    }
}

fn next_ticks(ticks: &[Tick], zone: &str) -> String {
    let format = format_description!(
        "  [weekday] [year]-[month]-[day] [hour]:[minute]:[second] \
         [offset_hour sign:mandatory]:[offset_minute]\n"
    );
    let lines: String = ticks.iter().filter_map(|tick| tick.0.format(format).ok()).collect();
    format!("next ticks in {zone}:\n{lines}")
}

async fn list(context: &Context) -> Result<ExitCode, Failure> {
    let all = context.admin().await?.periodic_jobs().await?;
    context.output.print(&all, |all| {
        let head = ["NAME", "KIND", "CRON", "ZONE", "NEXT", "LAST", "STATE", "JOB", "ERROR"];
        let mut table = Table::new(context.output, &head);
        for info in all {
            table.row([
                info.name.clone(),
                info.kind.clone(),
                info.cron.clone(),
                info.time_zone.clone(),
                next(info),
                time_or_none(info.last_tick_at),
                info.last_state.map(|state| state.as_str().to_owned()).unwrap_or_default(),
                info.last_job_id.map(|id| id.to_string()).unwrap_or_default(),
                error_line(info.last_error.as_deref().unwrap_or_default(), 60),
            ]);
        }
        table.render("no periodic jobs yet; see: postrider periodic declare --help")
    })?;
    Ok(ExitCode::SUCCESS)
}

fn next(info: &PeriodicInfo) -> String {
    if info.paused_at.is_some() { "paused".to_owned() } else { time_or_none(info.next_due_at) }
}

async fn show(name: &str, context: &Context) -> Result<ExitCode, Failure> {
    let info = context.admin().await?.periodic_job(name).await?.ok_or_else(|| not_found(name))?;
    context.output.print(&info, |info| render(info, context.output))?;
    Ok(ExitCode::SUCCESS)
}

fn render(info: &PeriodicInfo, output: Output) -> String {
    let warning =
        if info.kind_is_known { "" } else { "the kind is not declared: ticks are skipped" };
    let status = [
        ("warning", warning.to_owned()),
        ("paused", time_or_none(info.paused_at)),
        ("next", next(info)),
        ("last tick", time_or_none(info.last_tick_at)),
        ("last job", info.last_job_id.map(|id| id.to_string()).unwrap_or_default()),
        ("state", info.last_state.map(|state| output.word(state.as_str())).unwrap_or_default()),
        ("ended", time_or_none(info.last_finished_at)),
        ("error", error_lines(info.last_error.as_deref())),
    ];
    fields::render(output, &[("periodic", info.name.clone())], &info.values(), &status)
}

async fn run_now(name: &str, context: &Context) -> Result<ExitCode, Failure> {
    let result = context.admin().await?.run_periodic(name).await?;
    let outcome = match result {
        PeriodicRun::Enqueued(id) => Ok(format!("enqueued job {id}")),
        PeriodicRun::KindGone => {
            Err(Failure::operation(format!("the job kind of {name} was deleted"))
                .hint("see: postrider jobs kinds"))
        }
        PeriodicRun::NotFound => Err(not_found(name)),
    };
    print_outcome(context, &result, outcome)
}

fn not_found(name: &str) -> Failure {
    Failure::operation(format!("periodic job `{name}` does not exist"))
        .hint("see: postrider periodic list")
}
