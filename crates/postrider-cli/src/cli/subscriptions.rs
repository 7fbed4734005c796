//! `postrider subscriptions`: create, list, show, pause, resume, rename, delete.
//!
//! A rejected subscription changes nothing. An invalid value exits with code 2. A duplicate or
//! unknown name, a glob that matches no declared type, or a filter that PostgreSQL cannot parse
//! exits with code 1.

mod sinks;

use std::process::ExitCode;

use postrider::admin::{Attention, ReplayFilter, Since, SubscriptionInfo};
use postrider::{Invalid, Source, Subscription};
use serde::Serialize;

pub(super) use self::sinks::review;
use super::alerts::concerns_of;
use super::context::Context;
use super::failure::Failure;
use super::fields::{self, Flags};
use super::output::{Output, Table, name_list, safe, span, time, time_or_none};

const CREATE_HELP: &str = "\
The subscription receives all future events, and those not yet fanned out when
it is created. With --from, it receives past events first. In globs, * matches
exactly one segment and ** matches any number. Quote globs so that the shell
does not expand them.

Examples:
  postrider subscriptions create mail --type order.placed --type 'order.item.*'
  postrider subscriptions create search.index --type 'corpus.**' --coalesce
  postrider subscriptions create warehouse --type '**' --batch 200
  postrider subscriptions create big --type order.placed --filter '$.data.amount > 1000'
  postrider subscriptions create out --type '**' --pipelined --sink nats \
    --set url=nats://localhost:4222 --set subject='events.{tenant}.{type}'
  postrider subscriptions create slow --type '**' --queue bulk --max-attempts 5 --backoff 5s,5m,2h
  postrider subscriptions create ledger --type 'account.*' --in-order park --from beginning
  postrider subscriptions create fair --type '**' --lanes tenant --running-max 5 --rate 100/1s";

const LIST_HELP: &str = "\
WAITING counts pending jobs, up to 10000; OLDEST is how long the first of them
has been due.

Examples:
  postrider subscriptions list
  postrider subscriptions list --json | jq '.[] | {name, waiting: .lag.waiting.at_least}'";

const SHOW_HELP: &str = "Example:\n  postrider subscriptions show mail";

const PAUSE_HELP: &str = "\
The subscription's jobs wait until it is resumed; running jobs finish.

Example:
  postrider subscriptions pause mail";

const RESUME_HELP: &str = "Example:\n  postrider subscriptions resume mail";

const RENAME_HELP: &str = "\
Jobs, their order and their idempotency keys stay. The former name stays
reserved: code that still declares, enqueues or pulls under it goes on working.
A periodic job that has the name of its kind is renamed with it.

Example:
  postrider subscriptions rename mail mail.receipts";

const DELETE_HELP: &str = "\
The subscription receives no more events, and a running engine cancels its
waiting jobs. Its name can be reused.

Example:
  postrider subscriptions delete mail";

/// Subcommands of `subscriptions`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Create a durable subscription.
    #[command(after_help = CREATE_HELP)]
    Create(CreateArgs),
    /// List subscriptions and their backlogs.
    #[command(after_help = LIST_HELP)]
    List,
    /// Show the settings of a subscription or job kind.
    #[command(after_help = SHOW_HELP)]
    Show(NameArgs),
    /// Check whether a subscription's sink can accept events.
    #[command(after_help = sinks::CHECK_HELP)]
    Check(NameArgs),
    /// List the available sinks (destinations for events) and their settings.
    #[command(after_help = sinks::SINKS_HELP)]
    Sinks(sinks::SinksArgs),
    /// Pause a subscription.
    #[command(after_help = PAUSE_HELP)]
    Pause(NameArgs),
    /// Resume a paused subscription.
    #[command(after_help = RESUME_HELP)]
    Resume(NameArgs),
    /// Rename a subscription or job kind, which keeps its jobs.
    #[command(after_help = RENAME_HELP)]
    Rename(RenameArgs),
    /// Delete a subscription and cancel its jobs.
    #[command(after_help = DELETE_HELP)]
    Delete(NameArgs),
}

/// Arguments of `subscriptions create`.
#[derive(Debug, clap::Args)]
pub(super) struct CreateArgs {
    #[command(flatten)]
    flags: Flags<Subscription>,
    /// Start in the past: `beginning`, an age such as 2d, a timestamp, or an event's id or seq.
    #[arg(long, value_name = "WHEN", value_parser = parse_from)]
    from: Option<Since>,
}

/// Identifies a subscription.
#[derive(Debug, clap::Args)]
pub(super) struct NameArgs {
    /// The subscription name.
    name: String,
}

/// Arguments of `subscriptions rename`.
#[derive(Debug, clap::Args)]
pub(super) struct RenameArgs {
    /// The name that it has.
    former: String,
    /// The new name.
    name: String,
}

/// The result of changing a subscription.
#[derive(Debug, Serialize)]
struct Changed<'a> {
    name: &'a str,
    result: &'static str,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    match command {
        Command::Create(args) => return Box::pin(create(&args, context)).await,
        Command::Show(NameArgs { name }) => show(&name, context).await?,
        Command::List => return list(context).await,
        Command::Check(NameArgs { name }) => return sinks::check(&name, context).await,
        Command::Sinks(args) => return sinks::list(&args, context),
        Command::Pause(NameArgs { name }) => {
            context.admin().await?.pause_subscription(&name).await?;
            print_change(context, &name, "paused")?;
        }
        Command::Resume(NameArgs { name }) => {
            context.admin().await?.resume_subscription(&name).await?;
            print_change(context, &name, "resumed")?;
        }
        Command::Rename(RenameArgs { former, name }) => {
            context.admin().await?.rename_subscription(&former, &name).await?;
            let changed = Changed { name: &name, result: "renamed" };
            context.output.print(&changed, |_| format!("renamed {former} to {name}"))?;
        }
        Command::Delete(NameArgs { name }) => {
            context.admin().await?.delete_subscription(&name).await?;
            print_change(context, &name, "deleted")?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn print_change(context: &Context, name: &str, result: &'static str) -> Result<(), Failure> {
    let changed = Changed { name, result };
    context.output.print(&changed, |changed| format!("{} {}", changed.result, changed.name))?;
    Ok(())
}

/// Parses the point at which a new subscription starts.
pub(super) fn parse_from(text: &str) -> Result<Since, Invalid> {
    Since::parse("from", text)
}

/// Says which events a new subscription receives.
pub(super) fn start_notice(from: Option<Since>) -> &'static str {
    match from {
        Some(_) => "it receives past events first, then live ones; see: postrider replays list",
        None => {
            "it receives events fanned out from now on; earlier events do not reach it without \
             `postrider replay`"
        }
    }
}

async fn create(args: &CreateArgs, context: &Context) -> Result<ExitCode, Failure> {
    let new = args.flags.values()?.into_subscription().map_err(Failure::usage)?;
    let admin = context.admin().await?;
    let info = admin.create_subscription_from(&new, args.from).await?;
    context.output.print(&info, |info| {
        let types =
            if info.types.is_empty() { "no type yet".into() } else { name_list(&info.types) };
        let mut text = format!("created {}: {types}\n", info.declared.name);
        if !info.left_out.is_empty() {
            text.push_str(&format!("excluded internal types: {}\n", name_list(&info.left_out)));
        }
        text + start_notice(args.from)
    })?;

    review(&new.name, &admin, context.is_in_fleet()).await;
    Ok(ExitCode::SUCCESS)
}

async fn show(name: &str, context: &Context) -> Result<(), Failure> {
    let admin = context.admin().await?;
    let names = admin.former_names().await?;
    let name = names.current(name);
    let info = admin.subscription(name).await?.ok_or_else(|| {
        Failure::operation(format!("subscription `{name}` does not exist"))
            .hint("see: postrider subscriptions list")
    })?;

    let noun = if info.declared.source == Source::Enqueue { "job kind" } else { "subscription" };
    let attention = admin.subscription_attention(Some(name)).await?;
    let owner = admin.stream_owner(name).await?;

    let status = [
        ("state", attention.state(&info).to_owned()),
        ("sent by", owner.map(|owner| safe(&owner.to_string())).unwrap_or_default()),
        ("waiting", info.lag.waiting.to_string()),
        ("discarded", attention.discarded(name).map(|n| n.to_string()).unwrap_or_default()),
        ("filter error", safe(info.filter_error.as_deref().unwrap_or_default())),
        ("paused", time_or_none(info.paused_at)),
        ("created", time(info.created_at)),
    ];

    Ok(context.output.print(&info, |info| {
        fields::render(context.output, &[(noun, name.to_owned())], &info.values(), &status)
            + &concerns_of(std::slice::from_ref(info), &attention)
    })?)
}

async fn list(context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let subscriptions = admin.subscriptions().await?;
    let attention = admin.subscription_attention(None).await?;
    let mut filter = ReplayFilter::of(None);
    filter.unfinished = true;
    let replays = admin.replays(&filter).await?.items;

    context.output.print(&subscriptions, |subscriptions| {
        let mut text = table(subscriptions, &attention, context.output);
        text += &concerns_of(subscriptions, &attention);

        let mut notes: Vec<String> = subscriptions.iter().flat_map(notes).collect();
        notes.extend(replays.iter().map(super::replays::summary));
        if !notes.is_empty() {
            text.push('\n');
            notes.iter().for_each(|note| text.push_str(&format!("{}\n", safe(note))));
        }
        text
    })?;
    Ok(ExitCode::SUCCESS)
}

fn table(subscriptions: &[SubscriptionInfo], attention: &Attention, output: Output) -> String {
    let head = [
        "NAME",
        "STATE",
        "WAITING",
        "OLDEST",
        "DISCARDED",
        "TYPES",
        "TENANT",
        "SINK",
        "QUEUE",
        "TRIES",
    ];
    let mut table = Table::new(output, &head);

    for info in subscriptions {
        let declared = &info.declared;
        table.row([
            declared.name.clone(),
            attention.state(info).to_owned(),
            info.lag.waiting.to_string(),
            info.lag.oldest_age_ms.map(span).unwrap_or_default(),
            attention.discarded(&info.declared.name).map(|n| n.to_string()).unwrap_or_default(),
            info.globs_in_force.to_texts().join(" "),
            declared.tenant.clone().unwrap_or_default(),
            declared.sink.as_str().to_owned(),
            declared.policy.queue.clone(),
            declared.policy.max_attempts.to_string(),
        ]);
    }

    table.render("no subscriptions yet; see: postrider subscriptions create --help")
}

/// Returns the details that do not fit in a table row.
fn notes(info: &SubscriptionInfo) -> Vec<String> {
    let name = &info.declared.name;
    let mut notes = Vec::new();

    if let Some(filter) = &info.declared.filter {
        notes.push(format!("{name}: filter {filter}"));
    }
    if !info.declared.settings.is_empty() {
        let shown = info.declared.settings.shown();
        let settings: Vec<String> = shown.map(|(name, value)| format!("{name}={value}")).collect();
        notes.push(format!("{name}: {}", settings.join(" ")));
    }
    if let Some(error) = &info.filter_error {
        notes.push(format!(
            "{name}: jobs are discarded or hold their keys, because the filter failed: {error}"
        ));
    }

    if info.declared.coalesce {
        notes.push(format!("{name}: coalesces events with the same subject"));
    }
    if let Some(events) = info.declared.batch_max() {
        notes.push(format!("{name}: batches of up to {events} events"));
    }
    if let Some(event_type) = info.declared.discard_event_type() {
        notes.push(format!("{name}: records {event_type} when a job is discarded"));
    }
    if let Some(event_type) = info.declared.cancel_event_type() {
        notes.push(format!("{name}: records {event_type} when a job is cancelled"));
    }
    notes.extend(declared_lanes(info));

    if !info.left_out.is_empty() {
        let types = name_list(&info.left_out);
        notes.push(format!("{name}: does not receive these internal types: {types}"));
    }
    if info.globs_in_force != info.declared.globs {
        let declared = info.declared.globs.to_texts().join(" ");
        notes.push(format!(
            "{name}: declares {declared}; another live process still registers the rest"
        ));
    }
    if info.declared.source == Source::Enqueue {
        notes.push(format!("{name}: a job kind (receives enqueued jobs, not events)"));
    } else if info.types.is_empty() && info.left_out.is_empty() {
        notes.push(format!("{name}: matches no declared type"));
    }
    notes
}

/// Describes the subscription's lanes, if it has any.
fn declared_lanes(info: &SubscriptionInfo) -> Option<String> {
    let lanes = info.declared.policy.lanes?;
    let text = super::lanes::describe(&lanes, info.declared.is_pipelined());
    Some(format!("{}: {text}", info.declared.name))
}
