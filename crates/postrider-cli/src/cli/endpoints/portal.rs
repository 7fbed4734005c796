//! `postrider endpoints portal`: creates a link that lets a tenant manage its own endpoints.
//!
//! The link is printed once and never stored. A lifetime out of range exits with code 2.

use std::process::ExitCode;
use std::time::Duration;

use postrider::admin::Admin;
use postrider::fields::parse_duration;
use postrider::{Fleet, FleetDatabase};
use postrider_http::{Keys, Listen, PortalLink};

use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::output::time;
use crate::cli::web::{AddressArgs, databases};

const AFTER_HELP: &str = "\
Anyone with the link can create, update and test the tenant's endpoints, and
view and resend their deliveries. It grants no other access. A link cannot be
revoked before it expires, so keep its lifetime short.

In a fleet, the link leads to the database with the tenant's name or its
endpoints, unless --in names one.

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
    let mut admin = context.in_main().admin().await?;
    let keys = Keys::new(admin.access_key().await?);
    let listed = Box::pin(listed_database(&args.tenant, &admin, context)).await?;
    if let Some(listed) = &listed {
        admin = context.in_database(listed).admin().await?;
    }

    let address = args.addresses.portal(args.listen.as_ref());
    let name = listed.as_ref().map(FleetDatabase::name);
    let address = address.as_str();
    let link = PortalLink::in_database(name, &admin, &keys, address, &args.tenant, args.lifetime);
    let link = link.await.map_err(|problem| Failure::usage(problem.detail()))?;

    if !context.output.json {
        eprintln!("valid until {}:", time(link.expires_at));
    }
    context.output.print(&link, |link| link.url.clone())?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the database that `--in` names or that has the tenant, unless it is the main one.
async fn listed_database(
    tenant: &str,
    main: &Admin,
    context: &Context,
) -> Result<Option<FleetDatabase>, Failure> {
    let Some((fleet, databases)) = context.fleet().zip(databases(context, None).await?) else {
        return Ok(context.listed().cloned());
    };

    let unclear = |message: &str| Failure::usage(message).hint("name the database with --in NAME");
    let name = databases.of_tenant(main, tenant).await.map_err(|why| unclear(why.detail()))?;

    let all = fleet.list(&context.database()?).await?.databases;
    match all.into_iter().find(|listed| listed.name() == name) {
        None if name != Fleet::MAIN => Err(unclear(&format!("`{name}` has just left the fleet"))),
        found => Ok(found),
    }
}
