//! `postrider jobs versions` and `allow`, for changing the code of jobs that have steps.

use std::process::ExitCode;

use postrider::admin::VersionInUse;
use serde_json::json;

use super::{not_found, parse_id};
use crate::cli::context::Context;
use crate::cli::events::print_outcome;
use crate::cli::failure::Failure;
use crate::cli::output::{Output, Table};

pub(super) const VERSIONS_HELP: &str = "\
BEGUN counts the unfinished jobs whose steps that version began. Once it is 0,
the code for them can go. --ended also warns of that version's discarded jobs.
NEED counts those that no lower version may take, as after a rollback.

Examples:
  postrider jobs versions
  postrider jobs versions order --ended 1";

pub(super) const ALLOW_HELP: &str = "\
A job is held if its code differs from what earlier runs have stored, or has a
lower version. Once allowed, it goes on as the code says, and may repeat work.
`postrider jobs show` says what it would do.

Examples:
  postrider jobs allow 4711
  postrider jobs allow --subscription order";

/// Arguments of `jobs versions`.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct VersionsArgs {
    /// Only this job kind or subscription.
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// Exit with code 1 while this version or a lower one has unfinished jobs.
    #[arg(long, value_name = "VERSION", requires = "name")]
    ended: Option<u32>,
}

/// Arguments of `jobs allow`.
#[derive(Debug, clap::Args)]
#[group(required = true, multiple = false)]
pub(in crate::cli) struct AllowArgs {
    /// The job id.
    #[arg(value_name = "ID", value_parser = parse_id)]
    id: Option<i64>,
    /// All held jobs of this job kind or subscription.
    #[arg(long, value_name = "NAME")]
    subscription: Option<String>,
}

pub(super) async fn versions(args: VersionsArgs, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let versions = admin.versions_in_use(args.name.as_deref()).await?;
    context.output.print(&versions, |versions| render(versions, context.output))?;

    let Some((name, ended)) = args.name.zip(args.ended) else { return Ok(ExitCode::SUCCESS) };
    let discarded = admin.discarded_of_version(&name, ended).await?;
    if discarded.at_least > 0 {
        eprintln!(
            "warning: version {ended} or a lower one began {}{}, which a retry would continue; \
             retry or purge such jobs before you remove their code",
            if discarded.exact { "" } else { "at least " },
            jobs(discarded.at_least, "discarded")
        );
    }

    let old = versions.iter().filter(|row| row.version.unsigned_abs() <= ended);
    match old.map(|row| row.begun).sum() {
        0 => Ok(ExitCode::SUCCESS),
        left => Err(Failure::operation(format!(
            "version {ended} has not ended: it or a lower one began {}",
            jobs(left, "unfinished")
        ))),
    }
}

fn render(versions: &[VersionInUse], output: Output) -> String {
    let mut table = Table::new(output, &["NAME", "VERSION", "BEGUN", "HELD", "NEED", "WORKERS"]);
    for row in versions {
        table.row([
            row.name.clone(),
            row.version.to_string(),
            row.begun.to_string(),
            row.held.to_string(),
            row.needing.to_string(),
            row.workers.to_string(),
        ]);
    }
    table.render("no unfinished job has steps")
}

pub(super) async fn allow(args: AllowArgs, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let Some(id) = args.id else {
        let allowed = admin.allow_jobs_of(&args.subscription.unwrap_or_default()).await?;
        let outcome = Ok(format!("allowed {}", jobs(allowed, "held")));
        return print_outcome(context, &json!({"allowed": allowed}), outcome);
    };

    let is_allowed = admin.allow_job(id).await?;
    let outcome = if is_allowed {
        Ok(format!("job {id} may go on, and is due now"))
    } else if admin.job(id).await?.is_some() {
        Err(Failure::operation(format!("job {id} is not held"))
            .hint(format!("see: postrider jobs show {id}")))
    } else {
        Err(not_found(id))
    };
    print_outcome(context, &json!({"allowed": i32::from(is_allowed)}), outcome)
}

fn jobs(count: i64, which: &str) -> String {
    format!("{count} {which} job{}", if count == 1 { "" } else { "s" })
}
