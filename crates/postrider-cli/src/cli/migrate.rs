//! `postrider migrate`: updates the schema, prints it as SQL, or shows its status or plan.
//!
//! Concurrent runs are safe. Exits with code 2 if a newer program migrated the schema, and 1 if a
//! migration fails or times out; earlier migrations stay applied. Also exits with 1, as does the
//! plan, while an engine runs that is too old for the migrated schema.

use std::process::ExitCode;
use std::time::Duration;

use postrider::Schema;
use postrider::fields::parse_duration;
use postrider::migrate::{self, Plan, Status};
use serde::Serialize;

use super::context::Context;
use super::failure::Failure;
use super::fleet::{self, Joining, Outcome, Work};
use super::output::{Table, counted, safe, span};

const AFTER_HELP: &str = "\
Examples:
  postrider migrate                              install or update; safe to repeat
  postrider migrate --status                     exit code 1 unless the schema is current
  postrider migrate --plan                       show the steps, their locks and durations
  postrider migrate --schema outbox              use a different schema name
  postrider migrate --print | psql -v ON_ERROR_STOP=1 \"$DATABASE_URL\"
                                                 migrate with your own tool
  postrider migrate --print --from current       print only the steps that the database lacks

Writers are not blocked. If an open transaction uses a table that a migration
needs, the command reports it and retries.

With a fleet, it migrates the main database and then all the others.";

/// Arguments of `migrate`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// Print the SQL instead of running it; needs no database. The script updates a schema of any
    /// version, in one transaction or several, and is safe to rerun.
    #[arg(long, conflicts_with = "status")]
    print: bool,
    /// With --print: only the steps after this schema version. `current` asks the database.
    #[arg(long, requires = "print", value_name = "VERSION", value_parser = parse_start)]
    #[arg(conflicts_with_all = ["plan", "status"])]
    from: Option<Start>,
    /// Show the steps that would run, with their locks and estimated durations.
    #[arg(long, conflicts_with_all = ["print", "status"])]
    plan: bool,
    /// Show the schema's status without changing it.
    #[arg(long)]
    status: bool,
    /// How long to wait for open transactions before giving up.
    #[arg(long, value_name = "SPAN", default_value = "5m", value_parser = parse_duration)]
    wait: Duration,
}

/// The schema version that a printed script starts at.
#[derive(Debug, Clone, Copy)]
enum Start {
    Current,
    Version(i32),
}

fn parse_start(text: &str) -> Result<Start, &'static str> {
    match text {
        "current" => Ok(Start::Current),
        _ => text.parse().map(Start::Version).map_err(|_| "expected a number or `current`"),
    }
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
        let from = start_version(args.from, context).await?;
        context.output.print_sql(&migrate::print_from(schema, from)?)?;
        return Ok(ExitCode::SUCCESS);
    }

    if args.plan {
        let plan = async |context: &Context| {
            let plan = migrate::plan(&context.database()?.connect().await?, schema).await?;
            let is_refused = plan.refusal.is_some();
            Ok(Outcome::new(plan, |plan| describe_plan(plan, context)).negative_if(is_refused))
        };
        return fleet::each(context, Work::Brief, plan).await;
    }

    if args.status {
        let status = async |context: &Context| {
            let status = migrate::status(&context.database()?.connect().await?, schema).await?;
            Ok(describe_status(status, schema))
        };
        return fleet::each(context, Work::Brief, status).await;
    }

    let joining = Joining::default();
    let apply = async |context: &Context| {
        let applied = apply(args.wait, context).await?;
        if let Some(warning) = joining.join(context).await? {
            fleet::note(&warning);
        }

        let done = Migrated { schema: schema.name(), applied, version: migrate::version() };
        Ok(Outcome::new(done, |done| match done.applied.as_slice() {
            [] => format!("`{}` is up to date (version {})", done.schema, done.version),
            migrations => {
                let steps = counted(migrations.len(), "step");
                format!("migrated `{}` to version {} in {steps}", done.schema, done.version)
            }
        }))
    };
    fleet::each(context, Work::MainFirst, apply).await
}

/// Returns the schema version after which a printed script starts.
async fn start_version(from: Option<Start>, context: &Context) -> Result<i32, Failure> {
    match from {
        None => Ok(0),
        Some(Start::Version(version)) => Ok(version),
        Some(Start::Current) => {
            fleet::require_one("--from current", context)?;
            let client = context.database()?.connect().await?;
            Ok(migrate::plan(&client, &context.schema).await?.from_version)
        }
    }
}

async fn apply(wait: Duration, context: &Context) -> Result<Vec<String>, Failure> {
    let mut client = context.database()?.connect().await?;
    let name = context.listed().map(|listed| format!("{}: ", listed.name())).unwrap_or_default();
    let on_progress = |line: &str| eprintln!("{name}{}", safe(line));
    Ok(migrate::apply_telling(&mut client, &context.schema, wait, on_progress).await?)
}

fn describe_plan(plan: &Plan, context: &Context) -> String {
    let name = context.schema.name();
    let from = plan.from_version;
    let to = plan.to_version;
    if plan.steps.is_empty() {
        return format!("`{name}` is up to date (version {to})");
    }

    let time =
        |ms: i64| if ms < 1000 { "under 1s".to_owned() } else { format!("about {}", span(ms)) };
    let mut table = Table::new(context.output, &["STEP", "TIME", "TABLE", "LOCK", "BLOCKS"]);
    for step in &plan.steps {
        // Only the first row of a step names it.
        let mut head = [step.name.clone(), time(step.estimated_ms)];
        for index in 0..step.locks.len().max(1) {
            let cells = step.locks.get(index).map(|lock| {
                let mode = lock.mode.as_str().replace('_', " ");
                [lock.table.clone(), mode, lock.mode.blocks().to_owned()]
            });
            table.row(std::mem::take(&mut head).into_iter().chain(cells.unwrap_or_default()));
        }
    }

    let total = time(plan.steps.iter().map(|step| step.estimated_ms).sum());
    let mut text = format!(
        "{}\n\n`{name}` would go from version {from} to {to} in {total}, plus waits for locks.\n\
         Each step releases its locks when it ends. Nothing was changed.",
        table.render("").trim_end()
    );

    if let Some(holder) = &plan.open_transaction {
        text.push_str(&format!("\nA step may have to wait for {}.", safe(holder)));
    }
    if let Some(refusal) = &plan.refusal {
        text.push_str(&format!("\nBut {}.", safe(refusal)));
    }
    text
}

fn describe_status(status: Status, schema: &Schema) -> Outcome<StatusReport<'_>> {
    let (word, version) = match status {
        Status::Missing => ("missing", None),
        Status::Behind { version } => ("behind", Some(version)),
        Status::Current => ("current", Some(migrate::version())),
        Status::Ahead { version } => ("ahead", Some(version)),
    };

    let name = schema.name();
    let program_version = migrate::version();
    let command = schema.migrate_command();
    let report = StatusReport { schema: name, status: word, version, program_version };
    Outcome::new(report, |_| match status {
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
    })
    .negative_if(!matches!(status, Status::Current))
}
