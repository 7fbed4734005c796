//! `postrider jobs kinds` and `declare`.
//!
//! A lower version of a declaration never overwrites a higher one. An invalid value exits with code
//! 2; an outdated version or a name that belongs to a subscription exits with code 1.

use std::process::ExitCode;

use postrider::Kind;
use postrider::admin::KindDeclared;

use crate::cli::alerts::concerns_of;
use crate::cli::context::Context;
use crate::cli::events::print_outcome;
use crate::cli::failure::Failure;
use crate::cli::fields::Flags;
use crate::cli::output::{Table, span};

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
  postrider jobs declare mail.receipt --lanes tenant --running-max 5";

/// The kind to declare.
#[derive(Debug, clap::Args)]
#[command(after_help = DECLARE_HELP)]
pub(in crate::cli) struct DeclareArgs {
    #[command(flatten)]
    flags: Flags<Kind<()>>,
}

pub(super) async fn declare(args: DeclareArgs, context: &Context) -> Result<ExitCode, Failure> {
    let kind = args.flags.values()?.into_kind().map_err(Failure::usage)?;
    let name = kind.name().to_owned();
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
    let kinds = admin.kinds().await?;
    let attention = admin.subscription_attention(None).await?;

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
