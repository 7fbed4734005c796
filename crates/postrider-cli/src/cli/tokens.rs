//! `postrider tokens`: access tokens for the HTTP API and the panel.
//!
//! A token is shown only once, when it is created. A duplicate or unknown name exits with code 1.

use std::process::ExitCode;
use std::time::Duration;

use clap::builder::NonEmptyStringValueParser;
use postrider::admin::{Admin, ListedToken, NewToken, Role, TokenInfo};
use postrider_http::{Keys, Purpose, new_token};
use serde::Serialize;

use super::context::Context;
use super::failure::Failure;
use super::output::{Table, time, time_or_none};

const CREATE_HELP: &str = "\
The token is printed once. Send it as `Authorization: Bearer TOKEN`, or use it
to sign in to the panel. Once the first token is created, every caller needs
one.

Roles:
  viewer     read-only access
  operator   also manage events, jobs and subscriptions
  admin      full access, including tokens
  producer   record events and enqueue jobs; no read access
  consumer   pull events and jobs whose sink is `pull`, and what --handles names

Examples:
  postrider tokens create alice --role operator
  postrider tokens create shop --role producer --days 365
  postrider tokens create risk --role consumer --handles fraud.review";

const LIST_HELP: &str = "\
Examples:
  postrider tokens list";

const REVOKE_HELP: &str = "\
The token stops working immediately, and its panel sessions are signed out. This
also ends the sessions of a person who signed in with OpenID Connect.

Examples:
  postrider tokens revoke alice
  postrider tokens revoke oidc:bob@example.com";

/// Subcommands of `tokens`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Create a token and print it.
    Create(CreateArgs),
    /// List the tokens, newest first.
    #[command(after_help = LIST_HELP)]
    List,
    /// Revoke a token.
    #[command(after_help = REVOKE_HELP)]
    Revoke {
        /// The token name.
        name: String,
    },
}

/// The token to create.
#[derive(Debug, clap::Args)]
#[command(after_help = CREATE_HELP)]
pub(super) struct CreateArgs {
    /// The name of the person or service that will use the token, shown in the audit log.
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    name: String,
    /// The role: viewer, operator, admin, producer or consumer.
    #[arg(long, default_value = "viewer")]
    role: Role,
    /// The number of days until the token expires.
    #[arg(long, value_name = "N", default_value_t = 90)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=3650))]
    days: u32,
    /// A subscription or job kind with the sink `handler` that this consumer's workers may pull,
    /// with its internal types. Repeat it for several.
    #[arg(long, value_name = "NAME")]
    handles: Vec<String>,
}

/// A new token, including its secret value.
#[derive(Debug, Serialize)]
struct Created {
    token: String,
    #[serde(flatten)]
    info: TokenInfo,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    match command {
        Command::Create(args) => create(args, &admin, context).await?,
        Command::List => list(&admin, context).await?,
        Command::Revoke { name } => {
            admin.revoke_token(&name).await?;
            context
                .output
                .print(&serde_json::json!({ "revoked": name }), |_| format!("revoked {name}"))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn create(args: CreateArgs, admin: &Admin, context: &Context) -> Result<(), Failure> {
    let CreateArgs { name, role, days, handles } = args;
    let keys = Keys::new(admin.access_key().await?);
    let token = new_token();
    let hash = keys.hash(Purpose::Token, &token);
    let lifetime = Duration::from_secs(u64::from(days) * 86_400);
    let info =
        admin.create_worker_token(&NewToken { name, role, hash, lifetime }, &handles).await?;

    if !context.output.json {
        let until = time(info.expires_at);
        eprintln!("created token `{}` with role {}, valid until {until}:", info.name, info.role);
    }
    context.output.print(&Created { token, info }, |created| created.token.clone())?;
    Ok(())
}

async fn list(admin: &Admin, context: &Context) -> Result<(), Failure> {
    let page = admin.tokens_with_handles(None, postrider::admin::PAGE_MAX).await?;

    context.output.print(&page, |page| {
        let head = ["NAME", "ROLE", "CREATED", "EXPIRES", "USED", "REVOKED", "HANDLES"];
        let mut table = Table::new(context.output, &head);
        for ListedToken { info, handles, .. } in &page.items {
            table.row([
                info.name.clone(),
                info.role.to_string(),
                time(info.created_at),
                time(info.expires_at),
                time_or_none(info.used_at),
                time_or_none(info.revoked_at),
                handles.join(" "),
            ]);
        }
        table.render("no tokens yet: the server only accepts local requests")
    })?;
    Ok(())
}
