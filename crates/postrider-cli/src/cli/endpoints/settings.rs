//! `postrider endpoints create` and `update`.
//!
//! An update leaves omitted settings unchanged. An invalid value exits with code 2.

use std::collections::BTreeMap;
use std::process::ExitCode;

use postrider::input::collect_headers;
use postrider::webhook::{BodyFormat, Endpoint, EndpointSettings, Endpoints, Signing};
use postrider::{Glob, Globs, Rate};

use crate::cli::context::{self, Context};
use crate::cli::failure::Failure;
use crate::cli::subscriptions::parse_duration;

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
  postrider endpoints update 7 --type 'order.**' --type 'invoice.*' --at-once 5";

/// The settings shared by `create` and `update`.
#[derive(Debug, clap::Args)]
struct SettingArgs {
    /// A glob of event types to send; repeatable.
    #[arg(long = "type", value_name = "GLOB", value_parser = context::glob)]
    types: Vec<Glob>,
    /// Only events with this subject, where * matches any text; repeatable.
    #[arg(long = "subject", value_name = "TEXT")]
    subjects: Vec<String>,
    /// Only events for which the first result of this JSON path is neither false nor null.
    #[arg(long, value_name = "JSONPATH")]
    filter: Option<String>,
    /// An extra request header, such as 'authorization: Bearer abc'; repeatable.
    #[arg(long = "header", value_name = "NAME: VALUE", value_parser = header)]
    headers: Vec<(String, String)>,
    /// The body format: standard (type, timestamp, data), or binary or structured for CloudEvents.
    #[arg(long, value_name = "FORMAT")]
    format: Option<BodyFormat>,
    /// A description of the endpoint.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// An HTTP status that discards the delivery without retries, in addition to 410; repeatable.
    #[arg(long = "permanent-status", value_name = "STATUS")]
    permanent_statuses: Vec<i16>,
    /// The concurrency limit across all processes, 1 to 50 requests. [default: 1]
    #[arg(long, value_name = "N")]
    at_once: Option<i32>,
    /// The rate limit for requests, such as 10/1s.
    #[arg(long, value_name = "N/SPAN", value_parser = rate)]
    rate: Option<Rate>,
}

/// The endpoint to create.
#[derive(Debug, clap::Args)]
#[command(after_help = CREATE_HELP)]
pub(super) struct CreateArgs {
    /// The URL to send webhooks to.
    url: String,
    /// The tenant that owns the endpoint and whose events it receives.
    #[arg(long, default_value = "")]
    tenant: String,
    /// Sign with ed25519: the receiver gets a public key instead of a secret. The official
    /// Standard Webhooks libraries cannot verify these signatures.
    #[arg(long)]
    ed25519: bool,
    #[command(flatten)]
    settings: SettingArgs,
}

/// The endpoint to change.
#[derive(Debug, clap::Args)]
#[command(after_help = UPDATE_HELP)]
pub(super) struct UpdateArgs {
    /// The endpoint id.
    id: i64,
    /// The new URL.
    #[arg(long)]
    url: Option<String>,
    #[command(flatten)]
    settings: SettingArgs,
}

pub(super) async fn create(
    args: CreateArgs,
    endpoints: &Endpoints,
    context: &Context,
) -> Result<ExitCode, Failure> {
    if args.settings.types.is_empty() {
        return Err(Failure::usage("an endpoint needs at least one --type").hint("--type '**'"));
    }
    let mut settings = EndpointSettings::new(args.url, ["**"])?;
    let headers = collect_headers(args.settings.headers.clone()).map_err(Failure::usage)?;
    apply(args.settings, headers, &mut settings);
    let signing = if args.ed25519 { Signing::Ed25519 } else { Signing::Hmac };
    let created = endpoints.create(&args.tenant, &settings, signing, None).await?;
    context.output.print(&created, |created| {
        let text = super::render(&created.endpoint, context.output);
        format!(
            "{text}\nUse this to verify webhooks; it will not be shown again:\n{}\n",
            created.secret
        )
    })?;
    Ok(ExitCode::SUCCESS)
}

pub(super) async fn update(args: UpdateArgs, endpoints: &Endpoints) -> Result<Endpoint, Failure> {
    let headers = collect_headers(args.settings.headers.clone()).map_err(Failure::usage)?;
    let change = |settings: &mut EndpointSettings| {
        if let Some(url) = args.url {
            settings.url = url;
        }
        apply(args.settings, headers, settings);
    };
    Ok(endpoints.update(args.id, change).await?)
}

/// Copies the given options into `settings`.
fn apply(args: SettingArgs, headers: BTreeMap<String, String>, settings: &mut EndpointSettings) {
    if !args.types.is_empty() {
        settings.types = Globs::new(args.types);
    }
    if !args.subjects.is_empty() {
        settings.subjects = args.subjects;
    }
    if !headers.is_empty() {
        settings.headers = headers;
    }
    if !args.permanent_statuses.is_empty() {
        settings.permanent_statuses = args.permanent_statuses;
    }
    settings.filter = args.filter.or(settings.filter.take());
    settings.format = args.format.unwrap_or(settings.format);
    settings.running_max = args.at_once.unwrap_or(settings.running_max);
    settings.rate = args.rate.or(settings.rate);
    if let Some(description) = args.description {
        settings.description = description;
    }
}

fn header(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once(':').ok_or("expected 'name: value'")?;
    Ok((name.trim().to_ascii_lowercase(), value.trim().to_owned()))
}

fn rate(text: &str) -> Result<Rate, String> {
    let invalid = || format!("`{text}` is not a rate such as 10/1s");
    let (jobs, per) = text.split_once('/').ok_or_else(invalid)?;
    let jobs = jobs.trim().parse().map_err(|_| invalid())?;
    let per_ms = i64::try_from(parse_duration(per)?.as_millis()).map_err(|_| invalid())?;
    Ok(Rate { jobs, per_ms })
}
