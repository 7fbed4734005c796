//! `postrider endpoints`: manages webhook endpoints.
//!
//! A secret is printed only once, when it is created. An invalid value or a missing master key
//! exits with code 2, an unknown endpoint with code 1.

mod health;
mod import;
mod portal;
mod settings;

use std::process::ExitCode;
use std::time::Duration;

use postrider::admin::{EventRef, Page};
use postrider::fields::parse_duration;
use postrider::webhook::{Endpoint, Endpoints, Webhooks};
use serde_json::json;

use super::context::Context;
use super::events::print_outcome;
use super::failure::Failure;
use super::fleet::{self, Outcome, Work};
use super::output::{Output, Table, safe, short, time, time_or_none};
use super::webhooks::WebhookArgs;

const LIST_HELP: &str = "\
Examples:
  postrider endpoints list
  postrider endpoints list --tenant acme --json | jq '.items[] | {id, url, state}'";
const SHOW_HELP: &str = "Example:\n  postrider endpoints show 7";
const ROTATE_HELP: &str = "\
During the overlap, requests are signed with both secrets so that the receiver
has time to switch. With --overlap 0s the old secret expires immediately.
The header of the presets github and hmac has only one signature, which uses the
old secret until the overlap ends.

Examples:
  postrider endpoints rotate 7
  postrider endpoints rotate 7 --overlap 3d";
const ENABLE_HELP: &str = "\
Events missed while the endpoint was disabled are not resent automatically.
The command prints the two commands that send them.

Example:
  postrider endpoints enable 7";
const DISABLE_HELP: &str = "\
A tenant with a portal link can enable the endpoint again.

Example:
  postrider endpoints disable 7 --reason 'the customer asked'";
const DELETE_HELP: &str = "Example:\n  postrider endpoints delete 7";
const TEST_HELP: &str = "\
Immediately sends a signed message of type postrider.endpoint.test and shows the
response. Exits with code 1 if the receiver does not accept it. If it does, a
failing endpoint becomes healthy and its waiting deliveries are sent.

Example:
  postrider endpoints test 7";
const WHY_HELP: &str = "\
The answer uses the settings that applied when the event was fanned out.

Example:
  postrider endpoints why 7 01890a5d-ac96-774b-bcce-b302099a8057";
const REWRAP_HELP: &str = "\
Rotating the master key needs no downtime. First give every process both keys,
old key first. Once all have them, put the new key first and run this command.
Afterwards you can remove the old key. With a fleet, it works on every database.

Example:
  POSTRIDER_MASTER_KEY=\"$NEW,$OLD\" postrider endpoints rewrap";

/// Arguments of `endpoints`.
#[derive(Debug, clap::Args)]
pub(super) struct Args {
    #[command(flatten)]
    webhooks: WebhookArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Create an endpoint and print its secret.
    Create(Box<settings::CreateArgs>),
    /// Create many endpoints from a file, with the secrets that their receivers have.
    Import(import::Args),
    /// List endpoints, newest first.
    #[command(after_help = LIST_HELP)]
    List(ListArgs),
    /// Show one endpoint.
    #[command(after_help = SHOW_HELP)]
    Show(IdArgs),
    /// Update an endpoint; omitted settings are unchanged.
    Update(Box<settings::UpdateArgs>),
    /// Rotate an endpoint's secret and print the new one.
    #[command(after_help = ROTATE_HELP)]
    Rotate(RotateArgs),
    /// Enable a disabled endpoint.
    #[command(after_help = ENABLE_HELP)]
    Enable(IdArgs),
    /// Disable an endpoint and discard its pending deliveries.
    #[command(after_help = DISABLE_HELP)]
    Disable(DisableArgs),
    /// Delete an endpoint and its secrets.
    #[command(after_help = DELETE_HELP)]
    Delete(IdArgs),
    /// Send a test message and show the response.
    #[command(after_help = TEST_HELP)]
    Test(IdArgs),
    /// Try a failing endpoint's waiting deliveries now.
    #[command(after_help = health::RETRY_HELP)]
    Retry(IdArgs),
    /// Create a portal link that lets a tenant manage its own endpoints, or revoke its links.
    Portal(portal::Args),
    /// Explain why an endpoint did not receive an event.
    #[command(after_help = WHY_HELP)]
    Why(WhyArgs),
    /// Re-encrypt all secrets with the first master key.
    #[command(after_help = REWRAP_HELP)]
    Rewrap,
}

/// Identifies an endpoint.
#[derive(Debug, clap::Args)]
pub(super) struct IdArgs {
    /// The endpoint id.
    #[arg(value_name = "ID", value_parser = fleet::id::<i64>)]
    id: i64,
}

#[derive(Debug, clap::Args)]
struct ListArgs {
    /// Only this tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// Only endpoints below this id, for paging.
    #[arg(long, value_name = "ID")]
    before: Option<i64>,
    /// Maximum number of results, 1 to 1000.
    #[arg(long, value_name = "N", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(i64).range(1..=1000))]
    limit: i64,
}

#[derive(Debug, clap::Args)]
struct RotateArgs {
    #[command(flatten)]
    endpoint: IdArgs,
    /// How long to sign with both secrets.
    #[arg(long, value_name = "SPAN", default_value = "1d", value_parser = parse_duration)]
    overlap: Duration,
    /// Your own new secret. One is generated if omitted.
    #[arg(long)]
    secret: Option<String>,
}

#[derive(Debug, clap::Args)]
struct DisableArgs {
    #[command(flatten)]
    endpoint: IdArgs,
    /// The reason, shown with the endpoint.
    #[arg(long, default_value = "by a person")]
    reason: String,
}

#[derive(Debug, clap::Args)]
struct WhyArgs {
    #[command(flatten)]
    endpoint: IdArgs,
    /// The event's id or seq (sequence number).
    #[arg(value_name = "EVENT", value_parser = fleet::id::<EventRef>)]
    event: EventRef,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let webhooks = args.webhooks.webhooks()?;
    if matches!(args.command, Command::Rewrap) {
        return rewrap(&webhooks, context).await;
    }

    let endpoints = context.admin().await?.endpoints(&webhooks);
    match args.command {
        Command::Create(args) => return settings::create(*args, &endpoints, context).await,
        Command::Update(args) => {
            let endpoint = settings::update(*args, &endpoints).await?;
            context.output.print(&endpoint, |endpoint| render(endpoint, context.output))?;
            warn_about_types(&endpoint, &endpoints).await;
        }
        Command::Import(args) => Box::pin(import::run(args, &endpoints, context)).await?,
        Command::List(args) => list(args, &endpoints, context).await?,
        Command::Show(IdArgs { id }) => {
            let endpoint = endpoints.get(id).await?;
            let outlook = health::outlook(&endpoint, &endpoints).await?;
            context.output.print(&endpoint, |shown| render(shown, context.output) + &outlook)?;
            warn_about_types(&endpoint, &endpoints).await;
        }
        Command::Rotate(args) => Box::pin(rotate(args, &endpoints, context)).await?,
        Command::Enable(IdArgs { id }) => health::enable(id, &endpoints, context).await?,
        Command::Disable(args) => {
            let id = args.endpoint.id;
            let endpoint = endpoints.disable(id, &args.reason).await?;
            context.output.print(&endpoint, |_| format!("disabled endpoint {id}"))?;
            Box::pin(portal::note_open_links(&endpoint, context)).await;
        }
        Command::Delete(IdArgs { id }) => {
            endpoints.delete(id).await?;
            let result = json!({ "id": id, "result": "deleted" });
            context.output.print(&result, |_| format!("deleted endpoint {id}"))?;
        }
        Command::Test(IdArgs { id }) => {
            return health::test(id, args.webhooks.proxy_hint(), &endpoints, context).await;
        }
        Command::Retry(IdArgs { id }) => health::retry(id, &endpoints, context).await?,
        Command::Portal(args) => return portal::run(args, context).await,
        Command::Why(args) => {
            let why = endpoints.trail(args.endpoint.id, args.event).await?;
            return print_outcome(context, &why, Ok(super::events::trail::answer(&why.recipient)));
        }
        // Done above, because it needs no connection to the main database.
        Command::Rewrap => {}
    }
    Ok(ExitCode::SUCCESS)
}

async fn rotate(args: RotateArgs, endpoints: &Endpoints, context: &Context) -> Result<(), Failure> {
    let id = args.endpoint.id;
    let endpoint = endpoints.get(id).await?;
    let secret = endpoints.rotate_secret(id, args.overlap, args.secret.as_deref()).await?;
    let result = json!({ "id": id, "secret": secret });
    context.output.print(&result, |_| format!("{secret}\n"))?;

    if endpoint.has_single_signature() && !args.overlap.is_zero() {
        fleet::note(
            "warning: the preset's signature keeps the old secret until the overlap ends; \
             the receiver must accept both until then",
        );
    }

    if endpoints.values(&endpoint).await.is_err_and(|error| error.field() == Some("master_key")) {
        fleet::note(&format!(
            "warning: endpoint {id} still sends nothing, because its headers or login need a \
             missing master key; if that is lost, give or reset them with: \
             postrider endpoints update {id}"
        ));
    }
    Ok(())
}

/// Returns the flag that a suggested command needs to reach the context's database, if any.
pub(super) fn database_flag(context: &Context) -> String {
    context.listed().map(|listed| format!(" --in {}", listed.name())).unwrap_or_default()
}

async fn rewrap(webhooks: &Webhooks, context: &Context) -> Result<ExitCode, Failure> {
    let rewrap = async |context: &Context| {
        let count = context.admin().await?.endpoints(webhooks).rewrap().await?;
        let outcome =
            Outcome::new(json!({ "rewrapped": count }), |_| format!("re-encrypted {count}"));
        Ok(outcome.in_fleet(["all secrets are encrypted with the first key".to_owned()]))
    };

    fleet::require_whole(context).await?;
    let ended = fleet::each(context, Work::Long, rewrap).await;
    if context.is_in_fleet() && (ended.is_err() || context.fleet().is_none()) {
        eprintln!("warning: keep the old key until this command succeeds on the whole fleet");
    }
    ended
}

async fn list(args: ListArgs, endpoints: &Endpoints, context: &Context) -> Result<(), Failure> {
    let endpoints = match args.tenant {
        Some(tenant) => endpoints.of_tenant(tenant),
        None => endpoints.clone(),
    };
    let page = endpoints.list(args.before, args.limit).await?;
    context.output.print(&page, |page| table(page, context.output))?;
    Ok(())
}

fn table(page: &Page<Endpoint>, output: Output) -> String {
    let mut table = Table::new(output, &["ID", "STATE", "URL", "TYPES", "TENANT", "ERROR"]);
    for endpoint in &page.items {
        let error = endpoint.disabled_reason.as_deref().or(endpoint.last_error.as_deref());
        table.row([
            endpoint.id.to_string(),
            endpoint.state.as_str().to_owned(),
            short(&endpoint.url, 60),
            short(&endpoint.types.to_texts().join(" "), 40),
            endpoint.tenant.clone(),
            error.unwrap_or_default().to_owned(),
        ]);
    }

    let mut text =
        table.fit_terminal().render("no endpoints yet; see: postrider endpoints create --help");
    if let Some(next) = page.next {
        text.push_str(&format!("\nmore: --before {next}\n"));
    }
    text
}

pub(super) fn render(endpoint: &Endpoint, output: Output) -> String {
    let health = [
        ("endpoint", endpoint.id.to_string()),
        ("state", output.word(endpoint.state.as_str())),
        ("reason", safe(endpoint.disabled_reason.as_deref().unwrap_or_default())),
        ("failing since", time_or_none(endpoint.failing_since)),
        ("error", safe(endpoint.last_error.as_deref().unwrap_or_default())),
    ];
    let status = [
        ("receiver's limit", endpoint.receiver_rate()),
        ("public key", endpoint.public_key.clone().unwrap_or_default()),
        ("old secret until", time_or_none(endpoint.old_secret_expires_at)),
        ("certificate until", time_or_none(endpoint.client_certificate_expires_at)),
        ("consented", time_or_none(endpoint.consented_at)),
        ("created", time(endpoint.created_at)),
    ];
    super::fields::render(output, &health, &endpoint.values(), &status)
}

/// Warns on standard error if the endpoint's types select no events. The change has already been
/// made, so a failure to check does not fail the command.
pub(super) async fn warn_about_types(endpoint: &Endpoint, endpoints: &Endpoints) {
    if let Ok(Some(warning)) = endpoints.type_warning(endpoint).await {
        fleet::note(&format!("warning: endpoint {}: {}", endpoint.id, safe(&warning)));
    }
}
