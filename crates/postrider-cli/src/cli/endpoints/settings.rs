//! `postrider endpoints create` and `update`.
//!
//! An update leaves omitted settings unchanged. An invalid value exits with code 2.

use std::process::ExitCode;

use postrider::webhook::{Endpoint, EndpointSettings, Endpoints};

use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::fields::Flags;
use crate::cli::fleet;

const CREATE_HELP: &str = "\
The secret is printed once; the receiver needs it to verify webhooks. Only event
types declared as external are sent. In globs, * matches exactly one segment and
** matches any number.

Examples:
  postrider types declare order.placed --external
  postrider endpoints create https://example.com/hooks --type 'order.**'
  postrider endpoints create https://example.com/hooks --tenant acme --type '**' \\
    --subject 'order/*' --header 'authorization: Bearer abc' --rate 10/1s";
const UPDATE_HELP: &str = "\
Examples:
  postrider endpoints update 7 --url https://example.com/new
  postrider endpoints update 7 --type 'order.**' --type 'invoice.*' --running-max 5
  postrider endpoints update 7 --reset filter --reset rate";

/// The endpoint to create.
#[derive(Debug, clap::Args)]
#[command(after_help = CREATE_HELP)]
pub(super) struct CreateArgs {
    #[command(flatten)]
    flags: Flags<Endpoint>,
    /// The former spelling of `--signing ed25519`.
    #[arg(long, hide = true, conflicts_with = "signing")]
    ed25519: bool,
}

/// The endpoint to change.
#[derive(Debug, clap::Args)]
#[command(after_help = UPDATE_HELP)]
pub(super) struct UpdateArgs {
    /// The endpoint id.
    #[arg(value_parser = fleet::id::<i64>)]
    id: i64,
    #[command(flatten)]
    flags: Flags<EndpointSettings>,
}

pub(super) async fn create(
    args: CreateArgs,
    endpoints: &Endpoints,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let mut values = args.flags.values()?;
    if args.ed25519 {
        values.set("signing", "ed25519");
    }

    let created = endpoints.create_from(&values, None).await?;

    context.output.print(&created, |created| {
        let text = super::render(&created.endpoint, context.output);
        format!(
            "{text}\nUse this to verify webhooks; it will not be shown again:\n{}\n",
            created.secret
        )
    })?;
    super::warn_about_types(&created.endpoint, endpoints).await;
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn update(args: UpdateArgs, endpoints: &Endpoints) -> Result<Endpoint, Failure> {
    Ok(endpoints.patch(args.id, &args.flags.values()?).await?)
}
