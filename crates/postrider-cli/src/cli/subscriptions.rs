//! `postrider subscriptions`: create, list, pause, resume, delete.
//!
//! A rejected subscription changes nothing. An invalid value exits with code 2. A duplicate or
//! unknown name, a glob that matches no declared type, or a filter that PostgreSQL cannot parse
//! exits with code 1.

mod sinks;

use std::process::ExitCode;
use std::time::Duration;

use postrider::admin::SubscriptionInfo;
use postrider::{Backoff, Policy, Priority, SinkKind, Source, Subscription};
use serde::Serialize;

use super::alerts::concerns_of;
use super::context::{self, Context};
use super::failure::Failure;
use super::lanes::LaneArgs;
use super::output::{Table, name_list, safe, span};

const CREATE_HELP: &str = "\
The subscription receives all future events, and those not yet fanned out when
it is created. In globs, * matches exactly one segment and ** matches any
number. Quote globs so that the shell does not expand them.

Examples:
  postrider subscriptions create mail --type order.placed --type 'order.item.*'
  postrider subscriptions create search.index --type 'corpus.**' --coalesce
  postrider subscriptions create big --type order.placed --filter '$.data.amount > 1000'
  postrider subscriptions create out --type '**' --sink nats \
    --set url=nats://localhost:4222 --set subject='events.{tenant}.{type}'
  postrider subscriptions create slow --type '**' --queue bulk --max-attempts 5 --backoff 5s,5m,2h
  postrider subscriptions create ledger --type 'account.*' --in-order park
  postrider subscriptions create fair --type '**' --lanes tenant --running 5 --rate 100/1s";

const LIST_HELP: &str = "\
WAITING counts pending jobs, up to 10000; OLDEST is how long the first of them
has been due.

Examples:
  postrider subscriptions list
  postrider subscriptions list --json | jq '.[] | {name, waiting: .lag.waiting.at_least}'";

const PAUSE_HELP: &str = "\
The subscription's jobs wait until it is resumed; running jobs finish.

Example:
  postrider subscriptions pause mail";

const RESUME_HELP: &str = "Example:\n  postrider subscriptions resume mail";

const DELETE_HELP: &str = "\
The subscription receives no more events, and a running engine cancels its
waiting jobs. Its name can be reused.

Example:
  postrider subscriptions delete mail";

/// Subcommands of `subscriptions`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Create a durable subscription.
    Create(Box<CreateArgs>),
    /// List subscriptions and their backlogs.
    #[command(after_help = LIST_HELP)]
    List,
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
    /// Delete a subscription and cancel its jobs.
    #[command(after_help = DELETE_HELP)]
    Delete(NameArgs),
}

/// Identifies a subscription.
#[derive(Debug, clap::Args)]
pub(super) struct NameArgs {
    /// The subscription name.
    name: String,
}

/// The subscription to create.
#[derive(Debug, clap::Args)]
#[command(after_help = CREATE_HELP)]
pub(super) struct CreateArgs {
    /// A unique name: letters, digits, `.`, `_` and `-`.
    name: String,
    /// A glob of event types to subscribe to; repeatable.
    #[arg(long = "type", required = true, value_name = "GLOB", value_parser = context::glob)]
    types: Vec<postrider::Glob>,
    /// Only the events of this tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// Only events for which the first result of this JSON path is neither false nor null. The path
    /// can use type, subject, key, tenant, data and headers.
    #[arg(long, value_name = "JSONPATH")]
    filter: Option<String>,
    /// The destination for events: a handler in your program, or a broker listed by
    /// `subscriptions sinks`.
    #[arg(long, value_name = "SINK", default_value = "handler")]
    sink: SinkKind,
    /// A sink setting; repeatable.
    #[arg(long = "set", value_name = "NAME=VALUE", value_parser = sinks::pair)]
    settings: Vec<(String, String)>,
    /// Create a single job for all events of a subject that are fanned out together. Useful for
    /// handlers that read the current state.
    #[arg(long)]
    coalesce: bool,
    /// The queue to run the jobs in. Jobs in a queue share its concurrency limit.
    #[arg(long, default_value = "default")]
    queue: String,
    /// Maximum number of attempts before a job is discarded, 1 to 1000.
    #[arg(long, value_name = "N", default_value_t = 20)]
    max_attempts: i32,
    /// The timeout per attempt in milliseconds, 1 to 86400000.
    #[arg(long, value_name = "MS", default_value_t = 60_000)]
    timeout_ms: i64,
    /// The priority of the subscription's jobs.
    #[arg(long, default_value = "normal", value_parser = ["high", "normal", "low", "bulk"])]
    #[arg(ignore_case = true)]
    priority: String,
    /// The delays between attempts: a list such as 5s,5m,2h whose last entry repeats, or
    /// FIRST..LONGEST, which doubles the delay each time. Units: ms, s, m, h, d.
    #[arg(long, value_name = "WAITS", default_value = "2s..6h", value_parser = parse_backoff)]
    backoff: Backoff,
    #[command(flatten)]
    lanes: LaneArgs,
}

/// The result of changing a subscription.
#[derive(Debug, Serialize)]
struct Changed<'a> {
    name: &'a str,
    result: &'static str,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    match command {
        Command::Create(args) => return create(*args, context).await,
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

async fn create(args: CreateArgs, context: &Context) -> Result<ExitCode, Failure> {
    let priority: Priority = args.priority.parse().map_err(Failure::usage)?;
    let policy = Policy {
        queue: args.queue,
        max_attempts: args.max_attempts,
        backoff: args.backoff,
        timeout_ms: args.timeout_ms,
        priority,
        lanes: args.lanes.lanes(),
    };
    let globs = args.types.iter().map(postrider::Glob::as_str);
    let mut new = Subscription::new(args.name, globs).map_err(Failure::usage)?.policy(policy);
    new.tenant = args.tenant;
    new.filter = args.filter;
    new.coalesce = args.coalesce;
    (new.sink, new.settings) = (args.sink, args.settings.into_iter().collect());
    new.check().map_err(Failure::usage)?;
    let info = context.admin().await?.create_subscription(&new).await?;
    context.output.print(&info, |info| {
        let mut text = format!("created {}: {}\n", info.declared.name, name_list(&info.types));
        if !info.left_out.is_empty() {
            text.push_str(&format!("excluded internal types: {}\n", name_list(&info.left_out)));
        }
        text
    })?;
    Ok(ExitCode::SUCCESS)
}

async fn list(context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let (subscriptions, attention) = (admin.subscriptions().await?, admin.attention().await?);
    context.output.print(&subscriptions, |subscriptions| {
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
        let mut table = Table::new(context.output, &head);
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
        let empty = "no subscriptions yet; see: postrider subscriptions create --help";
        let mut text = table.render(empty) + &concerns_of(subscriptions, &attention);
        let notes: Vec<String> = subscriptions.iter().flat_map(notes).collect();
        if !notes.is_empty() {
            text.push('\n');
            notes.iter().for_each(|note| text.push_str(&format!("{}\n", safe(note))));
        }
        text
    })?;
    Ok(ExitCode::SUCCESS)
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
        notes.push(format!("{name}: jobs were discarded because the filter failed: {error}"));
    }
    if info.declared.coalesce {
        notes.push(format!("{name}: coalesces events with the same subject"));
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
    Some(format!("{}: {}", info.declared.name, super::lanes::describe(&lanes)))
}

/// Parses a backoff such as `5s,5m,2h` or `2s..6h`.
pub(super) fn parse_backoff(text: &str) -> Result<Backoff, String> {
    let backoff = match text.split_once("..") {
        Some((first, longest)) => {
            Backoff::exponential(parse_duration(first)?, parse_duration(longest)?)
        }
        None => Backoff::list(text.split(',').map(parse_duration).collect::<Result<Vec<_>, _>>()?),
    };
    backoff.map_err(|invalid| invalid.to_string())
}

/// Parses a duration such as `90s`.
pub(super) fn parse_duration(text: &str) -> Result<Duration, String> {
    let text = text.trim();
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let malformed = || format!("`{text}` is not a duration such as 500ms, 5s, 10m, 2h or 1d");
    let number: u64 = text[..digits].parse().map_err(|_| malformed())?;
    let unit_ms: u64 = match &text[digits..] {
        "ms" => 1,
        "s" => 1_000,
        "m" => 60_000,
        "h" => 3_600_000,
        "d" => 86_400_000,
        _ => return Err(malformed()),
    };
    number.checked_mul(unit_ms).map(Duration::from_millis).ok_or_else(malformed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_is_a_list_or_exponential() {
        let list = Backoff::List { delays_ms: vec![5_000, 300_000, 7_200_000] };
        assert_eq!(parse_backoff("5s, 5m,2h").expect("a list"), list);
        let doubling = Backoff::Exponential { base_ms: 500, max_ms: 86_400_000 };
        assert_eq!(parse_backoff("500ms..1d").expect("a range"), doubling);
        for malformed in
            ["", "5", "s", "5x", "-1s", "1s..", "2h..1s", "99999999999999999999d", "1.5s"]
        {
            assert!(parse_backoff(malformed).is_err(), "{malformed}");
        }
    }
}
