//! `postrider keys`: held keys and per-key limits. Running jobs are never interrupted.
//!
//! Exits with code 1 if the subscription does not exist or has no lanes, if the key is not held, or
//! if a permanently failed delivery rules out the action. A value out of range exits with code 2.

use std::process::ExitCode;

use postrider::admin::{KeyRef, KeyReleased, Release, SubscriptionInfo};
use postrider::fields::parse_rate;
use postrider::{Rate, SinkKind};
use serde::Serialize;
use time::OffsetDateTime;

use super::context::Context;
use super::failure::Failure;
use super::fleet::note;
use super::output::{Table, error_line, short, span, time_or_none};

const LIST_HELP: &str = "\
The jobs of a held key wait. A key is `parked` or `blocked` when its first
delivery failed permanently, `failing` while it backs off from a failing
receiver or destination, and `paused` when it was paused manually.

Examples:
  postrider keys list
  postrider keys list ledger --json | jq '.[] | select(.held == \"parked\")'";

const PAUSE_HELP: &str = "\
The key's jobs wait until it is released; running jobs finish. A blocked or
parked key cannot be paused, because it is already held.

Examples:
  postrider keys pause ledger account:7 --reason 'correcting the balance'
  postrider keys pause mail --tenant acme";

const RELEASE_HELP: &str = "\
The failed delivery is retried before the key's other jobs; with --skip the key
continues without it. If that delivery no longer exists, --skip is required. A
skipped delivery raises no alert, and a bulk retry leaves it out.

Examples:
  postrider keys release ledger account:7
  postrider keys release ledger account:7 --skip";

const LIMIT_HELP: &str = "\
Without --running-max and --rate, resets the key to its subscription's limits.
The keys of a batched subscription cannot have a rate limit.

Examples:
  postrider keys limit mail --tenant acme --running-max 20
  postrider keys limit mail --tenant acme --rate 10/1s";

/// Subcommands of `keys`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List held keys, with the reason and the number of waiting jobs.
    #[command(after_help = LIST_HELP)]
    List {
        /// Only this subscription.
        subscription: Option<String>,
    },
    /// Pause a key's jobs.
    #[command(after_help = PAUSE_HELP)]
    Pause {
        #[command(flatten)]
        key: KeyArgs,
        /// The reason, shown by `keys list`.
        #[arg(long, default_value = "paused by a person")]
        reason: String,
    },
    /// Release a held key so that its jobs run again.
    #[command(after_help = RELEASE_HELP)]
    Release {
        #[command(flatten)]
        key: KeyArgs,
        /// Continue without the failed delivery.
        #[arg(long)]
        skip: bool,
    },
    /// Override the limits for one key or tenant.
    #[command(after_help = LIMIT_HELP)]
    Limit {
        #[command(flatten)]
        key: KeyArgs,
        /// The concurrency limit, 1 to 1000 jobs.
        #[arg(long = "running-max", alias = "running", value_name = "N")]
        #[arg(value_parser = clap::value_parser!(i32).range(1..=1000))]
        running: Option<i32>,
        /// The rate limit, such as 100/1s.
        #[arg(long, value_name = "JOBS/TIME", value_parser = parse_rate)]
        rate: Option<Rate>,
    },
}

/// Identifies a key.
#[derive(Debug, clap::Args)]
pub(super) struct KeyArgs {
    /// The subscription or job kind.
    subscription: String,
    /// The key, if jobs are ordered or limited per key.
    #[arg(default_value = "")]
    key: String,
    /// The tenant, if you use tenants.
    #[arg(long, default_value = "")]
    tenant: String,
}

impl KeyArgs {
    fn key_ref(&self) -> KeyRef<'_> {
        KeyRef { subscription: &self.subscription, tenant: &self.tenant, key: &self.key }
    }

    /// Formats the key for messages.
    fn label(&self) -> String {
        let names = [&self.subscription, &self.tenant, &self.key];
        let names: Vec<&str> =
            names.into_iter().filter(|name| !name.is_empty()).map(String::as_str).collect();
        names.join(" ")
    }
}

/// The result of changing a key.
#[derive(Debug, Serialize)]
struct Changed<'a> {
    subscription: &'a str,
    tenant: &'a str,
    key: &'a str,
    result: &'static str,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    match command {
        Command::List { subscription } => {
            return list(subscription.as_deref(), context).await;
        }
        Command::Pause { key, reason } => {
            admin.pause_key(key.key_ref(), &reason).await?;
            print_change(&key, "paused", context)?;
        }
        Command::Release { key, skip } => {
            let release = if skip { Release::Skip } else { Release::Retry };
            let released = admin.release_key(key.key_ref(), release).await?;
            if let Some(warning) = admin.release_warning(&released).await? {
                eprintln!("warning: {warning}");
            }
            context.output.print(&released, |released| render_release(&key, released))?;
        }
        Command::Limit { key, running, rate } => {
            admin.limit_key(key.key_ref(), running, rate).await?;
            print_change(&key, "limited", context)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn print_change(key: &KeyArgs, result: &'static str, context: &Context) -> Result<(), Failure> {
    let KeyArgs { subscription, tenant, key: name } = key;
    let changed = Changed { subscription, tenant, key: name, result };
    context.output.print(&changed, |changed| format!("{} {}", changed.result, key.label()))?;
    Ok(())
}

fn render_release(key: &KeyArgs, released: &KeyReleased) -> String {
    let mut text = format!("released {}", key.label());
    if let Some(job) = released.retried {
        text.push_str(&format!("; job {job} will be retried first"));
    }
    if let Some(job) = released.skipped {
        text.push_str(&format!("; skipped job {job}"));
    }
    text
}

async fn list(subscription: Option<&str>, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let held = admin.held_keys(subscription).await?;
    let urls = admin.held_endpoint_urls(&held).await?;

    context.output.print(&held, |held| {
        let head = [
            "SUBSCRIPTION",
            "TENANT",
            "KEY",
            "ENDPOINT",
            "HELD",
            "SINCE",
            "UNTIL",
            "WAITING",
            "JOB",
            "REASON",
        ];
        let mut table = Table::new(context.output, &head);

        let now = OffsetDateTime::now_utc();
        for key in held {
            let url = key.endpoint_id().and_then(|id| urls.get(&id));
            let age = (now - key.since).whole_milliseconds();
            table.row([
                key.subscription.clone(),
                key.tenant.clone(),
                key.key.clone(),
                url.map(|url| short(url, 60)).unwrap_or_default(),
                key.held.as_str().to_owned(),
                span(i64::try_from(age).unwrap_or(0).max(0)),
                time_or_none(key.until.filter(|at| *at > now)),
                key.waiting.to_string(),
                key.job_id.map(|id| id.to_string()).unwrap_or_default(),
                error_line(key.reason.as_deref().unwrap_or_default(), 500),
            ]);
        }

        table.render("no held keys")
    })?;

    let all = admin.subscriptions().await?;
    let is_listed = |name: &str| subscription.is_none_or(|only| only == name);
    for info in all.iter().filter(|info| is_listed(&info.declared.name) && may_hide_keys(info)) {
        let name = &info.declared.name;
        note(&format!(
            "note: `{name}` has a backlog, so keys that wait for their destination may be missing \
             here; see: postrider jobs list --subscription {name} --state retryable"
        ));
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns whether a subscription has jobs among which the list does not look for failing keys:
/// those that have been due for an hour, and all beyond 10,000.
fn may_hide_keys(info: &SubscriptionInfo) -> bool {
    let is_ordered = info.declared.policy.lanes.is_some_and(|lanes| lanes.in_order.is_some());
    let has_sink =
        !matches!(info.declared.sink, SinkKind::Handler | SinkKind::Pull | SinkKind::Webhook);
    let is_old = info.lag.oldest_age_ms.is_some_and(|age| age > 3_600_000);
    is_ordered && has_sink && (is_old || !info.lag.waiting.exact)
}
