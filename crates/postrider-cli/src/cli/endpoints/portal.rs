//! `postrider endpoints portal`: creates a link that lets a tenant manage its own endpoints, or
//! revokes the tenant's links.
//!
//! The link is printed once and never stored. A lifetime out of range exits with code 2.

use std::process::ExitCode;
use std::time::Duration;

use postrider::admin::{Admin, AuditFilter};
use postrider::fields::parse_duration;
use postrider::webhook::Endpoint;
use postrider::{Fleet, FleetDatabase};
use postrider_http::{Keys, Listen, PortalLink};
use serde_json::json;

use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::fleet::{self, Outcome, Work};
use crate::cli::output::{safe, time};
use crate::cli::web::{AddressArgs, databases};

const AFTER_HELP: &str = "\
Anyone with the link can create, update and test the tenant's endpoints, and
view and resend their deliveries. It grants no other access. --revoke ends
all links that the tenant has now; those that you create later work.

In a fleet, the link leads to the database with the tenant's name or its
endpoints, and --revoke applies to all databases, unless --in names one.

Examples:
  postrider endpoints portal acme
  postrider endpoints portal acme --lifetime 1h --portal-address https://hooks.example.com
  postrider endpoints portal acme --revoke";

/// The longest lifetime of a link.
const LIFETIME_MAX: Duration = Duration::from_hours(7 * 24);

/// The portal link to create, or the links to revoke.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The tenant. Omit it if you do not use tenants.
    #[arg(default_value = "", hide_default_value = true)]
    tenant: String,
    /// How long the link is valid, from 1m to 7d.
    #[arg(long, value_name = "SPAN", default_value = "1d", value_parser = parse_duration)]
    lifetime: Duration,
    /// Revoke the tenant's links instead of creating one.
    #[arg(long, conflicts_with = "lifetime")]
    revoke: bool,
    #[command(flatten)]
    addresses: AddressArgs,
    /// The server's HOST:PORT. The link points there unless --portal-address is set.
    #[arg(long, env = "POSTRIDER_LISTEN", hide_env_values = true, value_name = "ADDRESS")]
    listen: Option<Listen>,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    if args.revoke {
        return Box::pin(revoke(&args.tenant, context)).await;
    }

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
    if !args.addresses.has_portal_address() {
        eprintln!(
            "note: this link has the server's own address; for customers, pass --portal-address"
        );
    }
    Ok(ExitCode::SUCCESS)
}

/// Revokes the links in every database, because a link stays valid in one that its tenant has left.
async fn revoke(tenant: &str, context: &Context) -> Result<ExitCode, Failure> {
    let in_one = async |context: &Context| {
        context.admin().await?.revoke_portal_links(tenant).await?;
        let result = json!({ "tenant": tenant, "result": "revoked" });
        Ok(Outcome::new(result, |_| "revoked the tenant's portal links".to_owned()))
    };

    fleet::require_whole(context).await?;
    fleet::each(context, Work::Brief, in_one).await
}

/// Says that the tenant can enable a disabled endpoint, if the audit log shows that it may have a
/// valid link. The endpoint is already disabled, so a failure to check does not fail the command.
pub(super) async fn note_open_links(endpoint: &Endpoint, context: &Context) {
    if !matches!(may_have_link(&endpoint.tenant, context).await, Ok(true)) {
        return;
    }

    let tenant = safe(&endpoint.tenant).replace('\'', r"'\''");
    fleet::note(&format!(
        "note: its tenant can enable it again in the portal. To prevent that, give the tenant no \
         new link, and run: postrider endpoints portal '{tenant}' --revoke{}",
        super::database_flag(context)
    ));
}

async fn may_have_link(tenant: &str, context: &Context) -> Result<bool, Failure> {
    let admin = context.admin().await?;
    let filter = AuditFilter { target: Some(format!("tenant/{tenant}")), ..AuditFilter::default() };
    let entries = admin.audit(&filter).await?.items;
    let oldest = admin.now().await? - LIFETIME_MAX;

    let latest = entries.iter().find(|entry| entry.action.starts_with("portal."));
    Ok(latest.is_some_and(|entry| entry.action == "portal.link" && entry.at > oldest))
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
