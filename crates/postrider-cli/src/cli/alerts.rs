//! `postrider alerts`: lists alerts and sets their thresholds.
//!
//! A threshold that is out of range exits with code 2.

use std::process::ExitCode;

use postrider::admin::{Alert, AlertLimits, Attention, Concern, SubscriptionInfo};

use super::context::Context;
use super::failure::Failure;
use super::output::{Output, Table, error_line, safe, time, time_or_none};

const LIST_HELP: &str = "\
Running engines check every ten seconds and raise one alert per cause. An alert
is cleared once its cause has been absent for a minute. Anything else that needs
attention is listed below the alerts, except with --json.

Examples:
  postrider alerts list
  postrider alerts list --all --json";

const LIMITS_HELP: &str = "\
Without options, shows the current thresholds. They apply to all processes.

Examples:
  postrider alerts limits
  postrider alerts limits --owed 5000 --owed-age 600";

/// Subcommands of `alerts`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List active alerts.
    List(ListArgs),
    /// Show or set the alert thresholds.
    Limits(LimitsArgs),
}

/// Arguments of `alerts list`.
#[derive(Debug, clap::Args)]
#[command(after_help = LIST_HELP)]
pub(super) struct ListArgs {
    /// Include alerts cleared in the last month.
    #[arg(long)]
    all: bool,
}

/// The thresholds to set.
#[derive(Debug, clap::Args)]
#[command(after_help = LIMITS_HELP)]
pub(super) struct LimitsArgs {
    /// Maximum number of owed events (recorded but not yet fanned out).
    #[arg(long, value_name = "N")]
    owed: Option<i32>,
    /// Maximum time an event may stay owed, or jobs may wait for a handler or a held key.
    #[arg(long, value_name = "SECONDS")]
    owed_age: Option<i32>,
    /// Maximum number of discarded jobs per subscription or job kind.
    #[arg(long, value_name = "N")]
    discarded: Option<i32>,
    /// Maximum time a snapshot may hold back vacuum.
    #[arg(long, value_name = "SECONDS")]
    held: Option<i32>,
    /// Maximum usage of PostgreSQL's notification queue.
    #[arg(long, value_name = "PERCENT")]
    notifications: Option<i32>,
    /// Maximum number of events kept past their retention period.
    #[arg(long, value_name = "N")]
    pinned: Option<i32>,
}

impl LimitsArgs {
    /// Overrides the thresholds in `old` with the given options.
    fn apply_to(&self, old: AlertLimits) -> AlertLimits {
        AlertLimits {
            owed_max: self.owed.unwrap_or(old.owed_max),
            owed_age_max_s: self.owed_age.unwrap_or(old.owed_age_max_s),
            discarded_max: self.discarded.unwrap_or(old.discarded_max),
            held_max_s: self.held.unwrap_or(old.held_max_s),
            notifications_max_percent: self.notifications.unwrap_or(old.notifications_max_percent),
            pinned_max: self.pinned.unwrap_or(old.pinned_max),
        }
    }
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    match command {
        Command::List(args) => list(&args, context).await?,
        Command::Limits(args) => limits(&args, context).await?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(args: &ListArgs, context: &Context) -> Result<(), Failure> {
    let admin = context.admin().await?;
    let alerts = admin.alerts(args.all).await?;
    let attention = admin.attention().await?;

    let others = attention
        .items
        .iter()
        .filter(|concern| !alerts.iter().any(|alert| concern.has_raised(alert)));
    let others = concerns("needs attention, but has raised no alert", &others.collect::<Vec<_>>());

    let empty = if args.all { "no alerts in the last month" } else { "no active alerts" };
    context.output.print(&alerts, |alerts| render(alerts, context.output, empty) + &others)?;
    Ok(())
}

/// Formats the concerns about these subscriptions as a paragraph, or nothing if there are none.
pub(super) fn concerns_of(subscriptions: &[SubscriptionInfo], attention: &Attention) -> String {
    let found =
        subscriptions.iter().flat_map(|info| attention.of_subscription(&info.declared.name));
    concerns("needs attention", &found.collect::<Vec<_>>())
}

fn concerns(title: &str, concerns: &[&Concern]) -> String {
    let line = |concern: &&Concern| match &concern.error {
        Some(error) => format!("  {}: {}\n", safe(&concern.found), safe(&error_line(error, 200))),
        None => format!("  {}\n", safe(&concern.found)),
    };
    let lines: String = concerns.iter().map(line).collect();
    if lines.is_empty() { lines } else { format!("\n{title}:\n{lines}") }
}

fn render(alerts: &[Alert], output: Output, empty: &str) -> String {
    let mut table = Table::new(output, &["RAISED", "CLEARED", "DETAILS"]);
    for alert in alerts {
        let found = alert.found.clone();
        table.row([time(alert.raised_at), time_or_none(alert.cleared_at), found]);
    }
    let mut text = table.fit_terminal().render(empty);

    let mut advice: Vec<&str> = Vec::new();
    for alert in alerts.iter().filter(|alert| alert.cleared_at.is_none()) {
        if !advice.contains(&alert.advice) {
            advice.push(alert.advice);
        }
    }
    text.extend(advice.into_iter().map(|advice| format!("-> {advice}\n")));
    text
}

async fn limits(args: &LimitsArgs, context: &Context) -> Result<(), Failure> {
    let admin = context.admin().await?;
    let old = admin.alert_limits().await?;
    let new = args.apply_to(old);
    if new != old {
        admin.set_alert_limits(&new).await.map_err(Failure::usage)?;
    }

    context.output.print(&new, |new| {
        context.output.fields(&[
            ("owed events", new.owed_max.to_string()),
            ("owed for", format!("{} s", new.owed_age_max_s)),
            ("discarded jobs", new.discarded_max.to_string()),
            ("snapshot held for", format!("{} s", new.held_max_s)),
            ("notification queue", format!("{} %", new.notifications_max_percent)),
            ("pinned events", new.pinned_max.to_string()),
        ])
    })?;
    Ok(())
}
