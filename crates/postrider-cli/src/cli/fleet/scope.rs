//! Decides which databases a command concerns, from its name, `--in` and ids such as `acme:42`.
//!
//! A command that works on the main database alone says so, unless it was asked to.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::str::FromStr;

use clap::ArgMatches;
use clap::parser::ValueSource;
use postrider::Fleet;
use postrider::admin::{Admin, EventRef};

use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::output::name_list;

/// Parses an id that may name its database. [`Scope::of`] finds that name again.
pub(in crate::cli) fn id<T: FromStr>(text: &str) -> Result<T, T::Err> {
    text.parse().or_else(|error| split(text).and_then(|(_, id)| id.parse().ok()).ok_or(error))
}

fn split(text: &str) -> Option<(&str, &str)> {
    // `urn:uuid:…` is a way to write an event's id.
    text.trim().split_once(':').filter(|(name, id)| !name.is_empty() && !id.contains(':'))
}

/// What a command does with a fleet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reach {
    /// It works on one database.
    One,
    /// It works on all databases, or on the one that is named.
    All,
    /// It concerns the whole fleet, through the main database.
    Main,
    /// It is for development or tests, and must stay away from the fleet.
    Apart,
    /// It uses no database.
    Nothing,
}

impl Reach {
    /// Classifies a command by its words, such as `["endpoints", "rewrap"]`.
    fn of(path: &[&str]) -> Self {
        match path {
            ["migrate" | "plan" | "apply" | "roles" | "erase" | "doctor" | "check"]
            | ["tail" | "pipe" | "mcp" | "torture-worker"]
            | ["endpoints", "rewrap" | "portal"] => Self::All,
            ["serve" | "tokens" | "fleet" | "citus" | "tenants", ..] => Self::Main,
            ["up" | "testing" | "demo" | "bench" | "torture", ..] => Self::Apart,
            ["verify" | "listen" | "cloud-password" | "completions"] => Self::Nothing,
            _ => Self::One,
        }
    }
}

/// What the command line says about the databases of a command.
#[derive(Debug)]
pub(in crate::cli) struct Scope {
    command: String,
    reach: Reach,
    names: BTreeSet<String>,
    /// What is wrong with an id such as `order:42` if its first part is not a database.
    id_problem: Option<String>,
    has_fleet_flag: bool,
    has_two_lists: bool,
}

impl Scope {
    pub(in crate::cli) fn of(matches: &ArgMatches) -> Self {
        let mut path = Vec::new();
        let mut leaf = matches;
        while let Some((name, inner)) = leaf.subcommand() {
            path.push(name);
            leaf = inner;
        }
        let reach = Reach::of(&path);

        let mut names = BTreeSet::from_iter(matches.get_one::<String>("in_database").cloned());
        let mut id_problem = None;
        for arg in leaf.ids().map(clap::Id::as_str) {
            let is_event = leaf.try_get_one::<EventRef>(arg).is_ok();
            if !is_event && leaf.try_get_one::<i64>(arg).is_err() {
                continue;
            }

            for text in leaf.get_raw(arg).into_iter().flatten().filter_map(OsStr::to_str) {
                let Some((name, _)) = split(text) else { continue };
                names.insert(name.to_owned());
                id_problem = Some(match text.parse::<EventRef>() {
                    Err(error) if is_event => error.to_string(),
                    _ => format!("`{text}` is not an id, which must be a number"),
                });
            }
        }

        let lists = ["fleet", "fleet_query"].map(|arg| matches.value_source(arg));
        Self {
            command: path.first().copied().unwrap_or_default().to_owned(),
            reach,
            names,
            id_problem,
            has_fleet_flag: lists.contains(&Some(ValueSource::CommandLine)),
            has_two_lists: !lists.contains(&None),
        }
    }

    /// Rejects flags that the command would not honour.
    pub(in crate::cli) fn check(&self) -> Result<(), Failure> {
        let command = &self.command;
        let names = Vec::from_iter(self.names.iter().cloned());
        if names.len() > 1 {
            let message = format!("the command names several databases: {}", name_list(&names));
            return Err(Failure::usage(message).hint("run it once for each"));
        }

        let is_listed = names.iter().any(|name| name != Fleet::MAIN);
        match self.reach {
            Reach::Apart if is_listed || self.has_fleet_flag => {
                Err(Failure::usage(format!("`{command}` does not work on your fleet"))
                    .hint("omit --fleet, --fleet-query and --in"))
            }
            Reach::Main if is_listed => Err(Failure::usage(format!(
                "`{command}` works for the whole fleet, through the main database"
            ))
            .hint("omit --in")),
            Reach::One | Reach::All | Reach::Main if self.has_two_lists => {
                Err(Failure::usage("both a fleet file and a fleet query are set").hint(
                    "keep one of --fleet (POSTRIDER_FLEET, `fleet` in the configuration file) and \
                     --fleet-query (POSTRIDER_FLEET_QUERY, `fleet_query`)",
                ))
            }
            _ => Ok(()),
        }
    }

    /// Returns the context that the command runs in.
    pub(in crate::cli) async fn select(&self, context: &Context) -> Result<Context, Failure> {
        let listed = self.names.first().filter(|name| *name != Fleet::MAIN);
        let fleet = match (context.fleet(), self.reach) {
            (_, Reach::Apart | Reach::Nothing) => return Ok(context.without_fleet()),
            (None, _) if listed.is_some() => {
                return Err(self.id_problem.as_ref().map_or_else(no_fleet, |problem| {
                    Failure::usage(problem).hint("NAME:ID needs a fleet, and none is configured")
                }));
            }
            (None, _) => return Ok(context.clone()),
            (Some(fleet), _) => fleet,
        };

        if context.config.development.url().is_some() {
            if listed.is_some() || self.has_fleet_flag {
                return Err(Failure::usage("the development server has no fleet")
                    .hint("set DATABASE_URL to the fleet's main database"));
            }
            eprintln!("note: this concerns the development server only, not the fleet");
            return Ok(context.without_fleet());
        }

        if let Some(name) = listed {
            let chosen = find(name, &fleet, context).await?;
            if ["tail", "pipe"].contains(&self.command.as_str()) {
                Box::pin(join(&chosen)).await?;
            }
            return Ok(chosen);
        }

        if !self.names.is_empty() {
            return Ok(context.in_main());
        }
        if self.reach == Reach::One {
            eprintln!("note: this concerns the database `main` only; choose one with --in NAME");
        }
        Ok(context.clone())
    }
}

async fn find(name: &str, fleet: &Fleet, context: &Context) -> Result<Context, Failure> {
    let list = fleet.list(&context.database()?).await?;
    if let Some(listed) = list.databases.iter().find(|listed| listed.name() == name) {
        return Ok(context.in_database(listed));
    }

    let names = list.databases.iter().map(postrider::FleetDatabase::name);
    let names = Vec::from_iter([Fleet::MAIN].into_iter().chain(names).map(str::to_owned));
    let failure = Failure::usage(format!("the fleet has no database `{name}`"))
        .hint(format!("it has {}", name_list(&names)));
    let skipped = list.problems.iter().take(3).map(|problem| format!("skipped: {problem}"));
    Err(skipped.fold(failure, Failure::hint))
}

/// Lets the chosen database join the fleet, so that it has the fleet's subscriptions before an
/// engine fans out its events.
async fn join(chosen: &Context) -> Result<(), Failure> {
    // Avoids `Context::admin`, which audits: the engine role cannot write the audit log.
    let main = Admin::connect(&chosen.in_main().database()?, &chosen.schema).await?;
    Admin::connect(&chosen.database()?, &chosen.schema).await?.join_fleet(&main).await?;
    Ok(())
}

pub(super) fn no_fleet() -> Failure {
    Failure::usage("no fleet is configured")
        .hint("pass --fleet FILE or --fleet-query SQL, or set POSTRIDER_FLEET")
}
