//! `postrider mcp`: an MCP server on standard input and output.
//!
//! Standard output carries only the protocol. The command ends with code 0 when its input does, and
//! with code 2 if the input does not begin an MCP session.

use std::process::ExitCode;

use clap::builder::{PossibleValuesParser, TypedValueParser as _};
use postrider::admin::{Admin, Role};
use postrider_http::{Delegate, Settings};
use postrider_mcp::PROTOCOL;

use super::context::Context;
use super::failure::Failure;
use super::web::{RedactionArgs, databases};
use super::webhooks::WebhookArgs;

const AFTER_HELP: &str = "\
An MCP client starts this command. Its tools look at events, jobs, endpoints
and alerts. With --role operator they also retry, requeue, cancel and
redeliver; each change is audited, and destructive ones need a confirmation.

`serve` and `up` offer the same tools at /mcp, to callers with an API token.

Examples:
  postrider mcp                       read-only
  postrider mcp --role operator --redact email,phone";

/// Arguments of `mcp`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// What the assistant may do: a viewer only reads, an operator also makes changes, and an admin
    /// also sees redacted fields.
    #[arg(long, default_value = "viewer")]
    #[arg(value_parser = PossibleValuesParser::new(["viewer", "operator", "admin"])
        .try_map(|role| role.parse::<Role>()))]
    role: Role,
    #[command(flatten)]
    redaction: RedactionArgs,
    #[command(flatten)]
    webhooks: WebhookArgs,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let keys = args.webhooks.keys()?;
    let webhooks = args.webhooks.webhooks()?;
    let admin = Admin::connect(&context.database()?, &context.schema).await?;
    let fleet = databases(context, keys.clone()).await?;
    let admin = admin.with_sinks(postrider_sinks::all()).with_master_keys(keys);

    let settings = Settings { redaction: args.redaction.rules(), ..Settings::default() };
    let caller = Delegate::of_user(
        &postrider_system::user_name(),
        args.role,
        PROTOCOL,
        admin,
        webhooks,
        settings,
    )
    .await?;
    postrider_mcp::serve_stdio(caller.with_fleet(fleet)).await.map_err(|problem| {
        Failure::usage(problem)
            .hint("let an MCP client start this command; see docs/operating/mcp.md")
    })?;
    Ok(ExitCode::SUCCESS)
}
