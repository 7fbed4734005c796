//! `postrider roles`: privileges for database roles. Nothing changes without `--make`.
//!
//! Exits with code 2 if the schema is missing or has another version, and 1 if the connecting role
//! cannot grant the privileges.

use std::process::ExitCode;

use clap::builder::NonEmptyStringValueParser;
use postrider::admin::{self, DatabaseRole};
use serde::Serialize;

use super::context::Context;
use super::failure::Failure;
use super::fleet::{self, Outcome, Work};

const AFTER_HELP: &str = "\
Kinds:
  producer   record events and enqueue jobs in its own transactions
  consumer   deduplicate events in its own transactions, with first_time
  engine     run an engine with handlers: your program, or `postrider tail`
  operator   run `postrider serve` with its panel and API, and admin commands
  owner      own the schema: run `postrider migrate`, and watch tables

Connect as a superuser, or as the schema owner with permission to create roles.
`postrider migrate` grants these roles whatever a new version requires, and
`postrider doctor` reports missing privileges. A new role has no password; set
one with psql's \\password.

Examples:
  postrider roles producer web                 print the statements
  postrider roles engine worker --make         run them
  postrider roles owner postrider --make && DATABASE_URL=… postrider migrate";

/// Arguments of `roles`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The kind of role.
    #[arg(value_enum, ignore_case = true)]
    kind: Kind,
    /// The role name. The role is created if it does not exist.
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    name: String,
    /// Run the statements instead of printing them.
    #[arg(long)]
    make: bool,
}

/// The command-line names of the role kinds.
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
struct Grants {
    role: String,
    made: bool,
    statements: Vec<String>,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    fleet::each(context, Work::Brief, async |context: &Context| grant(&args, context).await).await
}

async fn grant(args: &Args, context: &Context) -> Result<Outcome<Grants>, Failure> {
    let role = args.name.clone();
    let made = args.make;
    let database = context.database()?;
    let schema = &context.schema;

    let attempt = || admin::database_role(&database, schema, args.kind.into(), &role, made);
    let statements = match attempt().await {
        // Roles belong to the server, so the run in another of its databases may have created it.
        Err(error) if matches!(error.sqlstate(), Some("23505" | "42710")) => attempt().await?,
        statements => statements?,
    };

    let in_fleet = if made {
        vec![format!("granted privileges to `{role}`")]
    } else {
        vec![statements.join(";\n") + ";"]
    };
    let outcome = Outcome::new(Grants { role, made, statements }, |grants| {
        if grants.made {
            format!(
                "granted privileges to `{}` ({} statements)",
                grants.role,
                grants.statements.len()
            )
        } else {
            grants.statements.iter().map(|statement| format!("{statement};\n")).collect()
        }
    });
    Ok(outcome.in_fleet(in_fleet))
}
