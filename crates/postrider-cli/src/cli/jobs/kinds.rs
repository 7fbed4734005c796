//! `postrider jobs kinds` and `declare`.
//!
//! A lower version never overwrites a higher one. An invalid value exits with code 2; an outdated
//! version or a name that belongs to a subscription exits with code 1.

use std::process::ExitCode;

use postrider::admin::KindDeclared;
use postrider::{Backoff, Kind, Policy, Priority};

use crate::cli::alerts::concerns_of;
use crate::cli::context::Context;
use crate::cli::events::print_outcome;
use crate::cli::failure::Failure;
use crate::cli::lanes::LaneArgs;
use crate::cli::output::{Table, span};
use crate::cli::subscriptions::parse_backoff;

pub(super) const LIST_HELP: &str = "\
To pause, resume or delete a job kind, use `postrider subscriptions` with the
kind's name.

Examples:
  postrider jobs kinds
  postrider subscriptions pause mail.receipt";

const DECLARE_HELP: &str = "\
Programs that handle a job kind declare it automatically at startup.

Examples:
  postrider jobs declare mail.receipt
  postrider jobs declare mail.receipt --sink pull
  postrider jobs declare report.build --queue slow --max-attempts 5 --backoff 5s,5m,2h
  postrider jobs declare mail.receipt --lanes tenant --running 5";

/// The kind to declare.
#[derive(Debug, clap::Args)]
#[command(after_help = DECLARE_HELP)]
pub(in crate::cli) struct DeclareArgs {
    /// A unique name: letters, digits, `.`, `_` and `-`.
    name: String,
    /// Who runs the jobs: handlers and `tail`, or pull clients with a consumer token.
    #[arg(long, default_value = "handler", value_parser = ["handler", "pull"])]
    sink: String,
    /// The queue to run the jobs in. Jobs in a queue share its concurrency limit.
    #[arg(long, default_value = "default")]
    queue: String,
    /// Maximum number of attempts before a job is discarded, 1 to 1000.
    #[arg(long, value_name = "N", default_value_t = 20)]
    max_attempts: i32,
    /// The timeout per attempt in milliseconds, 1 to 86400000.
    #[arg(long, value_name = "MS", default_value_t = 60_000)]
    timeout_ms: i64,
    /// The priority: high, normal, low or bulk.
    #[arg(long, default_value = "normal")]
    priority: Priority,
    /// The delays between attempts: a list such as 5s,5m,2h whose last entry repeats, or
    /// FIRST..LONGEST, which doubles the delay each time. Units: ms, s, m, h, d.
    #[arg(long, value_name = "WAITS", default_value = "2s..6h", value_parser = parse_backoff)]
    backoff: Backoff,
    /// The version of the declaration; a lower version never overwrites a higher one.
    #[arg(long, value_name = "N", default_value_t = 1)]
    version: i32,
    #[command(flatten)]
    lanes: LaneArgs,
}

pub(super) async fn declare(args: DeclareArgs, context: &Context) -> Result<ExitCode, Failure> {
    let name = args.name.clone();
    let policy = Policy {
        queue: args.queue,
        max_attempts: args.max_attempts,
        backoff: args.backoff,
        timeout_ms: args.timeout_ms,
        priority: args.priority,
        lanes: args.lanes.lanes(),
    };
    policy.check().map_err(Failure::usage)?;
    let kind = Kind::<()>::named(args.name).map_err(Failure::usage)?;
    let kind = kind.policy(policy).version(args.version);
    let kind = if args.sink == "pull" { kind.for_pull() } else { kind };
    let result = context.admin().await?.declare_kind(kind).await?;
    let outcome = match result {
        KindDeclared::Declared => Ok(format!("declared {name}")),
        KindDeclared::Unchanged => Ok(format!("{name} is unchanged")),
        KindDeclared::NewerStands(version) => {
            Err(Failure::operation(format!("{name} is already at version {version}"))
                .hint(format!("to overwrite it, pass --version {version} or higher")))
        }
    };
    print_outcome(context, &result, outcome)
}

pub(super) async fn list(context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let (kinds, attention) = (admin.kinds().await?, admin.attention().await?);
    context.output.print(&kinds, |kinds| {
        let head = ["NAME", "STATE", "WAITING", "OLDEST", "DISCARDED", "QUEUE", "TRIES", "VERSION"];
        let mut table = Table::new(context.output, &head);
        for info in kinds {
            table.row([
                info.declared.name.clone(),
                attention.state(info).to_owned(),
                info.lag.waiting.to_string(),
                info.lag.oldest_age_ms.map(span).unwrap_or_default(),
                attention.discarded(&info.declared.name).map(|n| n.to_string()).unwrap_or_default(),
                info.declared.policy.queue.clone(),
                info.declared.policy.max_attempts.to_string(),
                info.declared.version.to_string(),
            ]);
        }
        table.render("no job kinds declared yet; see: postrider jobs declare --help")
            + &concerns_of(kinds, &attention)
    })?;
    Ok(ExitCode::SUCCESS)
}
