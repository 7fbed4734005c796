//! `postrider plan` and `postrider apply`: declarative setup from a file.
//!
//! `plan` changes nothing, and `apply` is idempotent. Only resources that the same file created are
//! deleted, and only with `--delete`. An unreadable or invalid file exits with code 2, a change
//! that the database rejects with code 1.
//!
//! Each section of the file has a module with its format, a `plan` function that compares it with
//! the database, and an `apply` function. [`sections`] runs them in dependency order.

mod endpoints;
mod entry;
mod file;
mod instance;
mod periodic;
mod retention;
mod secrets;
mod sections;
mod sources;
mod step;
mod subscriptions;
mod timers;
mod types;
mod watches;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use serde::Serialize;

use self::file::File;
use self::instance::Instance;
use self::step::{Change, Step};
use super::context::Context;
use super::failure::Failure;
use super::fleet::{self, Joining, Outcome, Work};
use super::output::Output;
use super::webhooks::WebhookArgs;

const PLAN_HELP: &str = "\
The file is TOML:
  [types.\"order.placed\"]
  description = \"An order was placed.\"
  exposure = \"external\"

  [retention]
  \"order.**\" = \"180d\"

  [subscriptions.mail]
  globs = [\"order.*\"]
  policy = { queue = \"slow\", max_attempts = 5 }

  [periodic.\"report.nightly\"]
  kind = \"report.build\"
  cron = \"30 2 * * *\"

  [endpoints.billing]
  url = \"https://example.com/hooks\"
  types = [\"order.**\"]

  [sources.stripe]
  preset = \"stripe\"
  secret = { env = \"STRIPE_SECRET\" }

  [[watches]]
  table = \"orders\"
  type = \"order.changed\"
  subject = \"order:{id}\"

  [[timers]]
  kind = \"order.expire\"
  table = \"orders\"
  column = \"placed_at\"
  after = \"1d\"

Omitted fields take their defaults. Resources that exist only in the database
are left alone, unless an earlier `apply` of the same file created them. Those
are marked with `-`, and `apply --delete` deletes them.

Examples:
  postrider plan postrider.toml
  postrider plan postrider.toml --check    exit code 1 when something differs, for CI";

const APPLY_HELP: &str = "\
Prints the changes like `plan`. A new endpoint's secret is printed only once.
With a fleet, it changes the main database and then all the others.

Examples:
  postrider apply postrider.toml
  postrider apply postrider.toml --delete    also delete resources removed from the file";

/// Arguments of `plan`.
#[derive(Debug, clap::Args)]
#[command(after_help = PLAN_HELP)]
pub(super) struct PlanArgs {
    /// The TOML file.
    file: PathBuf,
    /// Exit with code 1 if anything would change.
    #[arg(long)]
    check: bool,
    #[command(flatten)]
    webhooks: WebhookArgs,
}

/// Arguments of `apply`.
#[derive(Debug, clap::Args)]
#[command(after_help = APPLY_HELP)]
pub(super) struct ApplyArgs {
    /// The TOML file.
    file: PathBuf,
    /// Delete resources that this file created earlier and no longer lists.
    #[arg(long)]
    delete: bool,
    #[command(flatten)]
    webhooks: WebhookArgs,
}

/// The output of `plan` and `apply`.
#[derive(Debug, Serialize)]
struct Report {
    applied: bool,
    /// Whether resources removed from the file were deleted.
    deleted: bool,
    changes: Vec<Step>,
    /// The secrets or public keys of new endpoints, by their names in the file.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    secrets: BTreeMap<String, String>,
}

pub(super) async fn plan(args: PlanArgs, context: &Context) -> Result<ExitCode, Failure> {
    let file = File::read(&args.file)?;
    let is_for_fleet = context.fleet().is_some();

    let plan = async |context: &Context| {
        let instance = Instance::load(&file.name, context, &args.webhooks).await?;
        let changes = changes(&file, &instance, is_for_fleet).await?;
        let differs = !changes.is_empty();
        let report = Report { applied: false, deleted: false, changes, secrets: BTreeMap::new() };
        Ok(outcome(report, context.output).negative_if(args.check && differs))
    };
    fleet::each(context, Work::Brief, plan).await
}

async fn changes(
    file: &File,
    instance: &Instance,
    is_for_fleet: bool,
) -> Result<Vec<Step>, Failure> {
    let changes = file.plan(instance).await?;
    if is_for_fleet {
        endpoints::require_secrets(file, &changes)?;
    }

    if !file.is_named && changes.iter().any(|step| step.change == Change::Delete) {
        fleet::note(
            "warning: this file has no `name`, so the items marked - may be those of another file \
             without one. If it is the only such file, begin it with: name = \"default\"",
        );
    }
    Ok(changes)
}

pub(super) async fn apply(args: ApplyArgs, context: &Context) -> Result<ExitCode, Failure> {
    let file = File::read(&args.file)?;
    let is_for_fleet = context.fleet().is_some();
    let joining = Joining::default();

    let apply = async |context: &Context| {
        // The file may rely on declarations that the main database has from elsewhere.
        let is_joining = joining.join(context).await?.is_some();

        let instance = Instance::load(&file.name, context, &args.webhooks).await?;
        let changes = changes(&file, &instance, is_for_fleet).await?;
        check_allowed(&changes, &args, &instance).await?;

        let mut secrets = BTreeMap::new();
        let mut result = file.apply(&instance, &changes, &mut secrets).await;
        if args.delete && result.is_ok() {
            result = sections::delete(&changes, &instance).await;
        }
        if is_joining && result.is_ok() {
            result = finish_joining(&file, &joining, &instance, context).await;
        }

        let report = Report { applied: result.is_ok(), deleted: args.delete, changes, secrets };
        // Print generated secrets even after a failure, because they cannot be retrieved later.
        if result.is_err() && !report.secrets.is_empty() && !is_for_fleet {
            context.output.print(&report, |report| render(report, context.output).concat())?;
        }
        result.map(|()| outcome(report, context.output))
    };
    fleet::each(context, Work::MainFirst, apply).await
}

/// Fails before anything is changed if a master key or a privilege is missing.
async fn check_allowed(
    changes: &[Step],
    args: &ApplyArgs,
    instance: &Instance,
) -> Result<(), Failure> {
    let has_secret = |step: &Step| [endpoints::SECTION, sources::SECTION].contains(&step.section);
    if changes.iter().any(|step| step.change == Change::Create && has_secret(step)) {
        args.webhooks.webhooks()?.check_keys()?;
    }

    let needs_owner = |step: &&Step| {
        [watches::SECTION, timers::SECTION].contains(&step.section)
            && (args.delete || step.change != Change::Delete)
    };
    match changes.iter().find(needs_owner) {
        Some(Step { section, name, .. }) if !instance.admin.may_watch().await? => {
            let sort = if *section == timers::SECTION { "timer" } else { "watch" };
            let message = format!("{section}.{name}: only the owner can change a {sort}");
            Err(Failure::usage(message).hint("connect as the owner of the schema and the table"))
        }
        _ => Ok(()),
    }
}

async fn finish_joining(
    file: &File,
    joining: &Joining,
    instance: &Instance,
    context: &Context,
) -> Result<(), Failure> {
    let main = joining.main(context).await?;
    watches::adopt(file, main, instance).await?;
    timers::adopt(file, main, instance).await?;
    if let Some(warning) = joining.join(context).await? {
        fleet::note(&warning);
    }
    Ok(())
}

/// Applies only the `types` section of a file.
pub(super) async fn apply_types(path: &Path, context: &Context) -> Result<ExitCode, Failure> {
    let types = File::read(path)?.types;
    let admin = context.admin().await?;
    let changes = types::plan(&types, &admin).await?;
    if !changes.is_empty() {
        types::apply(&types, &admin).await?;
    }
    let report = Report { applied: true, deleted: false, changes, secrets: BTreeMap::new() };
    outcome(report, context.output).print(context.output)
}

fn outcome(report: Report, output: Output) -> Outcome<Report> {
    let parts = render(&report, output);
    Outcome::new(report, |_| parts.concat()).in_fleet(parts)
}

/// Returns the text of each step, and then the conclusion.
fn render(report: &Report, output: Output) -> Vec<String> {
    let mut text = String::new();
    for (name, secret) in &report.secrets {
        text.push_str(&format!(
            "\nUse this to verify webhooks sent to {name}; it will not be shown again:"
        ));
        text.push_str(&format!("\n{secret}\n"));
    }

    let is_kept = |step: &Step| step.change == Change::Delete && !report.deleted;
    let keeps = report.changes.iter().any(is_kept);
    let changes = !report.changes.iter().all(is_kept);
    text.push_str(match (report.changes.is_empty(), report.applied) {
        (true, _) => "the database matches the file\n",
        (false, true) if changes => "\napplied\n",
        (false, true) => "",
        (false, false) if report.secrets.is_empty() => {
            "\nnothing was changed; to apply this plan: postrider apply FILE\n"
        }
        (false, false) => "\npartially applied\n",
    });

    if keeps {
        text.push_str("items marked - are kept; to delete them: postrider apply FILE --delete\n");
    }

    report.changes.iter().map(|step| step.render(output)).chain([text]).collect()
}
