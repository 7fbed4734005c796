//! `postrider endpoints portal`: a link with which a tenant looks after its own endpoints.
//!
//! How it fails: exit code 2 for a lifetime out of range. Invariant: a link is printed once and
//! kept nowhere.

use std::process::ExitCode;
use std::time::Duration;

use postrider_http::{Keys, Listen, PortalLink};

use crate::cli::context::Context;
use crate::cli::fail::Failure;
use crate::cli::output::time;
use crate::cli::subscriptions::parse_span;
use crate::cli::web::AddressArgs;

const AFTER_HELP: &str = "\
Whoever has the link makes, changes and tests the endpoints of the tenant, and sees
and repeats their deliveries. Nothing else can be reached with it. It ends by
itself and cannot be taken back, so keep its life short.

Examples:
  postrider endpoints portal acme
  postrider endpoints portal acme --lifetime 1h --portal-address https://hooks.example.com";

/// The link to make.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The tenant. Without one: the only one.
    #[arg(default_value = "", hide_default_value = true)]
    tenant: String,
    /// For how long it is good: a minute to 7 days.
    #[arg(long, value_name = "SPAN", default_value = "1d", value_parser = parse_span)]
    lifetime: Duration,
    #[command(flatten)]
    addresses: AddressArgs,
    /// Where the server listens, HOST:PORT. The link leads there unless --portal-address is set.
    #[arg(long, env = "POSTRIDER_LISTEN", hide_env_values = true, value_name = "ADDRESS")]
    listen: Option<Listen>,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let keys = Keys::new(admin.access_key().await?);
    let address = args.addresses.portal(args.listen.as_ref());
    let link = PortalLink::new(&admin, &keys, address.as_str(), &args.tenant, args.lifetime).await;
    let link = link.map_err(|problem| Failure::usage(problem.detail()))?;
    if !context.output.json {
        eprintln!("good until {}:", time(link.expires_at));
    }
    context.output.print(&link, |link| link.url.clone())?;
    Ok(ExitCode::SUCCESS)
}
