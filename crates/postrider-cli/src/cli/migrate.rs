//! `postrider migrate`: updates the schema, prints it as SQL, or shows its status.
//!
//! Concurrent runs are safe. Exits with code 2 if a newer program migrated the schema, and 1 if a
//! migration fails or times out; earlier migrations stay applied.

use std::process::ExitCode;
use std::time::Duration;

use postrider::fields::parse_duration;
use postrider::migrate::{self, Status};
use serde::Serialize;

use super::context::Context;
use super::failure::{FAILED, Failure};
use super::output::safe;

const AFTER_HELP: &str = "\
Examples:
  postrider migrate                              install or update; safe to repeat
  postrider migrate --status                     exit code 1 unless the schema is current
  postrider migrate --schema outbox              use a different schema name
  postrider migrate --print | psql -v ON_ERROR_STOP=1 \"$DATABASE_URL\"
                                                 migrate with your own tool

Writers are not blocked. If an open transaction uses a table that a migration
needs, the command reports it and retries.";

/// Arguments of `migrate`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// Print the SQL instead of running it; needs no database. The script updates a schema of any
    /// version, in one transaction or several, and is safe to rerun.
    #[arg(long, conflicts_with = "status")]
    print: bool,
    /// Show the schema's status without changing it.
    #[arg(long)]
    status: bool,
    /// How long to wait for open transactions before giving up.
    #[arg(long, value_name = "SPAN", default_value = "5m", value_parser = parse_duration)]
    wait: Duration,
}

/// The output of `--status`.
#[derive(Debug, Serialize)]
struct StatusReport<'a> {
    schema: &'a str,
    status: &'static str,
    version: Option<i32>,
    program_version: i32,
}

/// The result of migrating.
#[derive(Debug, Serialize)]
struct Migrated<'a> {
    schema: &'a str,
    applied: Vec<String>,
    version: i32,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let schema = &context.schema;
    if args.print {
        context.output.print_sql(&migrate::print(schema))?;
        return Ok(ExitCode::SUCCESS);
    }
    let mut client = context.database()?.connect().await?;
    if args.status {
        let status = migrate::status(&client, schema).await?;
        return print_status(status, context);
    }
    let on_progress = |line: &str| eprintln!("{}", safe(line));
    let applied = migrate::apply_telling(&mut client, schema, args.wait, on_progress).await?;
    let done = Migrated { schema: schema.name(), applied, version: migrate::version() };
    context.output.print(&done, |done| match done.applied.as_slice() {
        [] => format!("`{}` is up to date (version {})", done.schema, done.version),
        migrations => format!("migrated `{}`: {}", done.schema, migrations.join(", ")),
    })?;
    Ok(ExitCode::SUCCESS)
}

fn print_status(status: Status, context: &Context) -> Result<ExitCode, Failure> {
    let (word, version) = match status {
        Status::Missing => ("missing", None),
        Status::Behind { version } => ("behind", Some(version)),
        Status::Current => ("current", Some(migrate::version())),
        Status::Ahead { version } => ("ahead", Some(version)),
    };
    let name = context.schema.name();
    let program_version = migrate::version();
    let command = context.schema.migrate_command();
    let report = StatusReport { schema: name, status: word, version, program_version };
    context.output.print(&report, |_| match status {
        Status::Missing => format!("Postrider is not installed in `{name}` (run: {command})"),
        Status::Behind { version } => format!(
            "`{name}` is behind: version {version}, this program has {program_version} \
             (run: {command})"
        ),
        Status::Current => format!("`{name}` is up to date (version {program_version})"),
        Status::Ahead { version } => format!(
            "`{name}` is ahead: version {version}, this program has {program_version} \
             (run the newer program)"
        ),
    })?;
    Ok(match status {
        Status::Current => ExitCode::SUCCESS,
        _ => ExitCode::from(FAILED),
    })
}
