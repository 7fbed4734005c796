//! `postrider endpoints portal`: creates a link that lets a tenant manage its own endpoints.
//!
//! The link is printed once and never stored. A lifetime out of range exits with code 2.

use std::process::ExitCode;
use std::time::Duration;

use postrider::fields::parse_duration;
use postrider_http::{Keys, Listen, PortalLink};

use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::output::time;
use crate::cli::web::AddressArgs;

const AFTER_HELP: &str = "\
Anyone with the link can create, update and test the tenant's endpoints, and
view and resend their deliveries. It grants no other access. A link cannot be
revoked before it expires, so keep its lifetime short.

Examples:
  postrider endpoints portal acme
  postrider endpoints portal acme --lifetime 1h --portal-address https://hooks.example.com";

/// The portal link to create.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The tenant. Omit it if you do not use tenants.
    #[arg(default_value = "", hide_default_value = true)]
    tenant: String,
    /// How long the link is valid, from 1m to 7d.
    #[arg(long, value_name = "SPAN", default_value = "1d", value_parser = parse_duration)]
    lifetime: Duration,
    #[command(flatten)]
    addresses: AddressArgs,
    /// The server's HOST:PORT. The link points there unless --portal-address is set.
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
        eprintln!("valid until {}:", time(link.expires_at));
    }
    context.output.print(&link, |link| link.url.clone())?;
    Ok(ExitCode::SUCCESS)
}
