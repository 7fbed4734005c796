//! The commands on a fleet, and `postrider fleet status`.

mod joining;
mod report;
mod runner;
mod scope;

use std::process::ExitCode;

use postrider::FleetList;
use postrider::admin::{Admin, DatabaseState, DatabaseStatus, FleetOverview, FleetProcess};
use serde::Serialize;

pub(super) use self::joining::Joining;
pub(super) use self::report::{Entry, Outcome, Part};
pub(super) use self::runner::{Work, across, each, list, note};
pub(super) use self::scope::{Scope, id};
use super::context::Context;
use super::failure::Failure;
use super::output::{Output, Table, counted, name_list, safe, span};

const STATUS_HELP: &str = "\
Reads what the fleet's processes have reported to the main database, so it waits
for no other database. Exits with code 1 if a database is failing or unserved,
or an entry of the list is invalid.

Examples:
  postrider fleet status --fleet fleet.txt
  postrider fleet status --json | jq -r '.databases[] | select(.alerts > 0) | .name'";

/// How many databases the table has without `--all`.
const ROWS_MAX: usize = 20;

/// Rejects an option that makes sense only for one database, if the command concerns a fleet.
pub(super) fn require_one(option: &str, context: &Context) -> Result<(), Failure> {
    let message = format!("{option} works on one database, not on a whole fleet");
    match context.fleet() {
        Some(_) => {
            Err(Failure::usage(message).hint("choose one with --in NAME, such as --in main"))
        }
        None => Ok(()),
    }
}

/// Fails if the command would omit databases that the fleet's processes serve. Commands such as
/// `erase` call this, because users take their success to mean that nothing is left anywhere.
pub(super) async fn require_whole(context: &Context) -> Result<(), Failure> {
    if context.is_in_fleet() && context.fleet().is_none() {
        return Ok(());
    }

    let main = context.database()?;
    // The command itself reports a main database that fails.
    let Ok(admin) = Admin::connect(&main, &context.schema).await else { return Ok(()) };

    let served = admin.fleet_overview().await.unwrap_or_default().databases;
    let mut omitted = Vec::from_iter(served.into_iter().map(|database| database.name));
    if let Some(fleet) = context.fleet() {
        let listed = fleet.list(&main).await?.databases;
        omitted.retain(|name| listed.iter().all(|database| database.name() != name));
    }

    if omitted.is_empty() {
        return Ok(());
    }
    Err(Failure::usage(format!("this would omit databases of the fleet: {}", name_list(&omitted)))
        .hint("pass the fleet's list with --fleet or --fleet-query; --in NAME then chooses one"))
}

/// Subcommands of `fleet`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Show how each database is served, the worst first.
    #[command(after_help = STATUS_HELP)]
    Status {
        /// Show every database, not only the worst 20. JSON always has all.
        #[arg(long)]
        all: bool,
    },
}

/// The overview, compared with the list as this command reads it.
#[derive(Serialize)]
struct Status {
    /// The listed databases that no process has reported on.
    unreported: Vec<String>,
    databases: Vec<DatabaseStatus>,
    processes: Vec<FleetProcess>,
    list_problems: Vec<String>,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let Command::Status { all } = command;
    let FleetOverview { databases, processes, .. } =
        context.admin().await?.fleet_overview().await?;
    let mut status = Status { unreported: vec![], databases, processes, list_problems: vec![] };

    if let Some(fleet) = context.fleet() {
        status.compare_with(&fleet.list(&context.database()?).await?);
    } else if status.databases.is_empty() && status.processes.is_empty() {
        return Err(scope::no_fleet());
    }
    status.add_list_problems_of_processes();

    let rows = if all { usize::MAX } else { ROWS_MAX };
    context.output.print(&status, |status| status.render(rows, context.output))?;
    Ok(ExitCode::from(u8::from(status.broken() > 0 || !status.list_problems.is_empty())))
}

impl Status {
    /// Drops the unserved databases that have left `list`, and notes the unreported ones.
    fn compare_with(&mut self, list: &FleetList) {
        let names = Vec::from_iter(list.databases.iter().map(|listed| listed.name().to_owned()));
        // A process that has ended may have reported databases that have left since.
        self.databases.retain(|one| {
            one.state != DatabaseState::Unserved || names.binary_search(&one.name).is_ok()
        });

        let is_unreported = |name: &String| !self.databases.iter().any(|one| one.name == *name);
        self.unreported = names.into_iter().filter(is_unreported).collect();
        self.list_problems = list.problems.iter().map(ToString::to_string).collect();
    }

    /// Adds the problems that the processes found in their lists, unless they are known already.
    fn add_list_problems_of_processes(&mut self) {
        for problem in self.processes.iter().filter_map(|process| process.list_problem.as_ref()) {
            if !self.list_problems.iter().any(|known| problem.starts_with(known)) {
                self.list_problems.push(problem.clone());
            }
        }
    }

    fn broken(&self) -> usize {
        let broken = self.databases.iter().filter(|one| one.state >= DatabaseState::Unserved);
        broken.count() + self.unreported.len()
    }

    fn render(&self, rows: usize, output: Output) -> String {
        let head = ["DATABASE", "STATE", "OWED", "DUE", "LAG", "ALERTS", "PROCESSES", "PROBLEM"];
        let unreported = self.unreported.iter().map(|name| {
            let problem = "no process has reported on it";
            [name, "unserved", "", "", "", "", "", problem].map(str::to_owned)
        });
        let reported = self.databases.iter().map(|one| {
            [
                one.name.clone(),
                one.state.as_str().to_owned(),
                one.owed.to_string(),
                one.due.to_string(),
                if one.lag_ms > 0 { span(one.lag_ms) } else { String::new() },
                if one.alerts > 0 { one.alerts.to_string() } else { String::new() },
                name_list(&one.processes),
                one.problem.clone().unwrap_or_default(),
            ]
        });

        let mut table = Table::new(output, &head);
        unreported.chain(reported).take(rows).for_each(|row| table.row(row));
        let mut text = table.fit_terminal().render("the list has no databases");

        let total = self.unreported.len() + self.databases.len();
        if total > rows {
            text.push_str(&format!("and {} more; see --all\n", total - rows));
        }

        let processes = match self.processes.len() {
            0 => "no process runs; start one: postrider serve".to_owned(),
            1 => "1 process".to_owned(),
            count => format!("{count} processes"),
        };
        let total = counted(total, "listed database");
        let broken = self.broken();
        text.push_str(&format!("\n{total}, {broken} failing or unserved; {processes}\n"));

        for problem in &self.list_problems {
            text.push_str(&format!("{}: {}\n", output.word("problem"), safe(problem)));
        }
        text
    }
}
