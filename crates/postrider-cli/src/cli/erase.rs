//! `postrider erase`: erases the data of a subject or tenant, counts it, or checks that it is gone.
//!
//! Exits with code 2 for an empty selection, and with code 1 if the erasure is unfinished or the
//! check finds something. An interrupted erasure is finished by running the same command again.

use std::io::{self, IsTerminal as _};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use postrider::admin::{Erased, Erasure, ErasureCounts};
use postrider::fields::parse_duration;

use super::context::Context;
use super::failure::Failure;
use super::fleet::{self, Outcome, Work};
use super::output::counted;

const AFTER_HELP: &str = "\
Clears the payloads, headers, errors and webhook responses of the selected
events and jobs. Their ids, types, subjects, keys and times stay, unless you
pass --delete. This cannot be undone: owed events are skipped and unfinished
jobs are cancelled. If the command is interrupted, run it again.

Examples:
  postrider erase --subject customer:7 --tenant acme --dry-run
  postrider erase --subject customer:7 --tenant acme --reference TICKET-42
  postrider erase --subject customer:7 --tenant acme --check
  postrider erase --subject customer:7 --all-tenants
  postrider erase --tenant acme --delete";

/// How often the progress is updated.
const PROGRESS_EVERY: Duration = Duration::from_millis(250);

/// Arguments of `erase`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
#[command(group = clap::ArgGroup::new("selection").required(true).multiple(true))]
#[expect(clippy::struct_excessive_bools, reason = "these are independent flags")]
pub(super) struct Args {
    /// Select events with this subject or key, and enqueued jobs with this key.
    #[arg(long, group = "selection")]
    subject: Option<String>,
    /// Also select events and enqueued jobs whose JSON contains this object.
    #[arg(long, group = "selection", value_name = "JSON")]
    payload: Option<String>,
    /// The tenant to search. On its own, selects all of the tenant's events and jobs. [default:
    /// events and jobs without a tenant]
    #[arg(long, group = "selection")]
    tenant: Option<String>,
    /// Search every tenant for the subject or payload.
    #[arg(long, conflicts_with = "tenant")]
    all_tenants: bool,
    /// Delete the events and jobs altogether; for a whole tenant, also its endpoints and alerts.
    #[arg(long)]
    delete: bool,
    /// Your name for the request, such as a ticket number. It is kept in the receipt.
    #[arg(long, value_name = "TEXT")]
    reference: Option<String>,
    /// Count what would be erased, without changing it.
    #[arg(long)]
    dry_run: bool,
    /// Like --dry-run, but exit with code 1 if anything is found, even a mention in other rows.
    #[arg(long, conflicts_with = "dry_run")]
    check: bool,
    /// Erase in every database of a fleet without asking.
    #[arg(long)]
    yes: bool,
    /// How long to wait for a running job or a lock before giving up.
    #[arg(long, value_name = "SPAN", default_value = "1m", value_parser = parse_duration)]
    wait: Duration,
}

impl Args {
    fn erasure(&self) -> Result<Erasure, Failure> {
        let mut erasure = Erasure::default();
        erasure.tenant.clone_from(&self.tenant);
        erasure.subject.clone_from(&self.subject);
        erasure.reference.clone_from(&self.reference);
        let payload = self.payload.as_deref().map(Erasure::parse_payload);
        erasure.payload = payload.transpose().map_err(Failure::usage)?;
        erasure.delete = self.delete;
        erasure.all_tenants = self.all_tenants;
        Ok(erasure)
    }
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    fleet::require_whole(context).await?;
    let Some(list) = fleet::list(context).await? else {
        return erase(&args, context, ProgressBar::new_spinner()).await?.print(context.output);
    };

    if !(args.dry_run || args.check || args.yes) {
        confirm(&counted(list.databases.len() + 1, "database"))?;
    }

    let erase = async |context: &Context| erase(&args, context, ProgressBar::hidden()).await;
    fleet::across(list, context, Work::Long, erase).await?.print(context.output)
}

/// Asks before erasing in a whole fleet, where one subject may mean different customers.
fn confirm(databases: &str) -> Result<(), Failure> {
    let mut answer = String::new();
    if io::stdin().is_terminal() && io::stderr().is_terminal() {
        eprint!("Erase this in the fleet's {databases}? It cannot be undone. [y/N] ");
        // A failed read confirms nothing.
        let _ = io::stdin().read_line(&mut answer);
    }

    if ["y", "yes"].contains(&answer.trim().to_lowercase().as_str()) {
        return Ok(());
    }
    Err(Failure::usage(format!("erasing in the fleet's {databases} needs a confirmation"))
        .hint("a subject may mean another customer in each database; look with --dry-run")
        .hint("then pass --yes, or choose one database with --in NAME"))
}

async fn erase(
    args: &Args,
    context: &Context,
    bar: ProgressBar,
) -> Result<Outcome<Erased>, Failure> {
    let erased = work_and_warn(args, context, &bar).await;
    bar.finish_and_clear();
    let erased = erased?;
    for warning in &erased.warnings {
        fleet::note(&format!("warning: {warning}"));
    }

    let mut lines = summary(args, &erased);
    let is_negative = args.check && !erased.is_clean();
    let mut text = lines.join("\n");
    if let Some(receipt) = erased.receipt {
        text.push_str(&format!("\nreceipt: entry {receipt} of the audit log"));
        lines.push("the receipt is in the audit log".to_owned());
    }
    Ok(Outcome::new(erased, |_| text).in_fleet(lines).negative_if(is_negative))
}

/// Does the work. If an erasure without a tenant finds nothing, adds the warnings of a preview,
/// which may say why.
async fn work_and_warn(
    args: &Args,
    context: &Context,
    bar: &ProgressBar,
) -> Result<Erased, Failure> {
    let is_preview = args.dry_run || args.check;
    let mut erased = work(args, is_preview, context, bar).await?;

    // The erasure has its receipt, so a failed preview costs only the warnings.
    if !is_preview
        && args.tenant.is_none()
        && !args.all_tenants
        && erased.counts.is_nothing()
        && let Ok(preview) = work(args, true, context, bar).await
    {
        erased.warnings = preview.warnings;
    }
    Ok(erased)
}

/// Erases or counts chunk by chunk until the work is done, or has waited too long.
async fn work(
    args: &Args,
    is_preview: bool,
    context: &Context,
    bar: &ProgressBar,
) -> Result<Erased, Failure> {
    let mut erasure = args.erasure()?;

    let admin = context.admin().await?;
    let mut advanced_at = Instant::now();
    loop {
        let erased = if is_preview {
            admin.preview_erasure(&erasure, PROGRESS_EVERY).await?
        } else {
            admin.erase(&erasure, PROGRESS_EVERY).await?
        };

        if erased.next.is_none() {
            return Ok(erased);
        }

        if erased.next != erasure.after {
            advanced_at = Instant::now();
            bar.set_message(describe(&erased.counts));
        } else if let Some(cause) = &erased.waits_for {
            if advanced_at.elapsed() >= args.wait {
                return Err(Failure::operation(format!("unfinished: still waiting for {cause}"))
                    .hint("run the same command again once it has ended")
                    .hint("the jobs of a dead process end only while an engine is running"));
            }
            bar.set_message(format!("waiting for {cause}"));
        }
        erasure.after = erased.next;
    }
}

fn summary(args: &Args, erased: &Erased) -> Vec<String> {
    let found = describe(&erased.counts);
    let text = match (erased.receipt, args.delete) {
        _ if !erased.mentions.is_empty() => format!(
            "nothing is left to erase, but other rows still name the customer, such as:\n  {}\n\
             erase their subjects too, or edit them",
            erased.mentions.join("\n  ")
        ),
        _ if erased.counts.is_nothing() => "found nothing to erase".to_owned(),
        _ if args.check => format!("not erased: {found}"),
        (None, false) => format!("would clear {found}"),
        (None, true) => format!("would delete {found}"),
        (Some(_), false) => format!("cleared {found}"),
        (Some(_), true) => format!("deleted {found}"),
    };

    let scope = "searched only events and jobs without a tenant; see --tenant and --all-tenants";
    if args.tenant.is_none() && !args.all_tenants {
        vec![text, scope.to_owned()]
    } else {
        vec![text]
    }
}

fn describe(counts: &ErasureCounts) -> String {
    let part = |count: i64, noun: &str, some: i64, state: &str| match some {
        0 => counted(count, noun),
        _ => format!("{} ({some} {state})", counted(count, noun)),
    };

    let mut parts = vec![
        part(counts.events, "event", counts.skipped_events, "not fanned out"),
        part(counts.jobs, "job", counts.cancelled_jobs, "unfinished"),
    ];
    for (count, noun) in [(counts.endpoints, "endpoint"), (counts.other_rows, "other row")] {
        parts.extend((count > 0).then(|| counted(count, noun)));
    }
    parts.join(", ")
}
