//! `postrider roles`: what roles of the database need.
//!
//! How it fails: exit code 2 for a schema that is missing or of another version, 1 when the role
//! that connects may not grant. Invariant: without `--make` nothing is changed.

use std::process::ExitCode;

use clap::builder::NonEmptyStringValueParser;
use postrider::admin::{self, DatabaseRole};
use serde::Serialize;

use super::context::Context;
use super::fail::Failure;

const AFTER_HELP: &str = "\
Kinds:
  producer   record events and enqueue jobs in its own transactions
  consumer   mark applied events in its own transactions, with first_time
  engine     run an engine with handlers: your program, or `postrider tail`
  operator   run `postrider serve` with its panel and API, and commands
  owner      have the schema: run `postrider migrate`, and watch tables

Connect as the owner of the schema, who may also make roles, or as a superuser.
`postrider migrate` gives these roles what a new version needs, and `postrider
doctor` names what a role lacks. A new role has no password; give it one with
psql's \\password.

Examples:
  postrider roles producer web                 print the statements
  postrider roles engine worker --make         run them
  postrider roles owner postrider --make && DATABASE_URL=… postrider migrate";

/// The role.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// What it does.
    #[arg(value_enum, ignore_case = true)]
    kind: Kind,
    /// Its name in the database; it is made where there is none.
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    name: String,
    /// Run the statements instead of printing them.
    #[arg(long)]
    make: bool,
}

/// The kinds of roles as the command line names them.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum Kind {
    Producer,
    Consumer,
    Engine,
    Operator,
    Owner,
}

impl From<Kind> for DatabaseRole {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::Producer => Self::Producer,
            Kind::Consumer => Self::Consumer,
            Kind::Engine => Self::Engine,
            Kind::Operator => Self::Operator,
            Kind::Owner => Self::Owner,
        }
    }
}

/// The statements, and whether they were run.
#[derive(Debug, Serialize)]
struct Told {
    role: String,
    made: bool,
    statements: Vec<String>,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let Args { kind, name: role, make: made } = args;
    let (database, schema) = (context.database()?, &context.schema);
    let statements = admin::database_role(&database, schema, kind.into(), &role, made).await?;
    context.output.print(&Told { role, made, statements }, |told| match told.made {
        true => format!("`{}` has what it needs ({} statements)", told.role, told.statements.len()),
        false => told.statements.iter().map(|statement| format!("{statement};\n")).collect(),
    })?;
    Ok(ExitCode::SUCCESS)
}
