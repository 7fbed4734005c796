//! `postrider subscriptions sinks` and `check`. Each sink describes its own settings.
//!
//! An unknown sink or setting exits with code 2, a sink that cannot accept events with code 1.

use std::process::ExitCode;

use postrider::admin::Admin;
use postrider::{Error, SettingKind, SinkKind, SinkType};
use serde::Serialize;

use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::fleet::note;
use crate::cli::output::{Table, safe};
use crate::cli::webhooks::proxy_variable;

/// The sinks whose services other programs reach through an HTTP proxy.
const OVER_HTTP: [&str; 3] = ["sqs", "sns", "pubsub"];

pub(super) const SINKS_HELP: &str = "\
Choose a subscription's sink with --sink and configure it with --set NAME=VALUE.
Templates can use these event fields: {id}, {tenant}, {type}, {subject}, {key}.
In a fleet, {database} is the name of the event's database; otherwise it is main.

Examples:
  postrider subscriptions sinks
  postrider subscriptions sinks nats";

pub(super) const CHECK_HELP: &str = "\
Connects from this machine with the subscription's settings, without sending any
events. Exits with code 1 if the sink cannot accept events. A warning, such as
of tenants that share keys in a compacted topic, does not change the exit code.
A note names what only sending can show, such as the permission to publish.

Example:
  postrider subscriptions check orders.out";

/// Arguments of `subscriptions sinks`.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct SinksArgs {
    /// Show only this sink, with its settings.
    sink: Option<SinkKind>,
}

/// The description of a sink.
#[derive(Debug, Serialize)]
struct Sink {
    sink: &'static str,
    summary: &'static str,
    settings: Vec<Setting>,
}

/// The description of a sink setting.
#[derive(Debug, Serialize)]
struct Setting {
    name: &'static str,
    value: String,
    required: bool,
    default: Option<&'static str>,
    help: &'static str,
}

/// The result of `subscriptions check`.
#[derive(Debug, Serialize)]
struct CheckResult<'a> {
    name: &'a str,
    takes_events: bool,
    found: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    /// What sending needs, but the check cannot see.
    #[serde(skip_serializing_if = "Option::is_none")]
    unchecked: Option<&'static str>,
}

pub(super) fn list(args: &SinksArgs, context: &Context) -> Result<ExitCode, Failure> {
    let all = postrider_sinks::all();
    let selected = |sink: &&SinkType| args.sink.is_none_or(|selected| sink.kind == selected);
    let sinks: Vec<Sink> = all.iter().filter(selected).map(describe).collect();
    if let Some(selected) = args.sink
        && sinks.is_empty()
    {
        let known: Vec<&str> = all.iter().map(|sink| sink.kind.as_str()).collect();
        let failure = Failure::from(Error::missing_sink(selected));
        return Err(failure.hint(format!("available sinks: {}", known.join(", "))));
    }

    context.output.print(&sinks, |sinks| {
        let mut text = String::new();
        for sink in sinks {
            text.push_str(&format!("{}: {}\n", sink.sink, sink.summary));
            if args.sink.is_some() {
                text.push_str(&settings(sink, context));
            }
        }
        text
    })?;
    Ok(ExitCode::SUCCESS)
}

fn settings(sink: &Sink, context: &Context) -> String {
    let mut table = Table::new(context.output, &["SETTING", "VALUE", "DEFAULT", "HELP"]);
    for setting in &sink.settings {
        let default = if setting.required { "(required)" } else { setting.default.unwrap_or("") };
        let cells = [setting.name, &setting.value, default, setting.help];
        table.row(cells.map(str::to_owned));
    }
    format!("\n{}", table.render("this sink has no settings"))
}

fn describe(sink: &SinkType) -> Sink {
    let setting = |setting: &postrider::Setting| Setting {
        name: setting.name,
        value: match setting.kind {
            SettingKind::Url(schemes) => format!("{}://…", schemes.join("://… or ")),
            SettingKind::Secret => "secret".to_owned(),
            SettingKind::Number(min, max) => format!("{min} to {max}"),
            SettingKind::Flag => "true or false".to_owned(),
            SettingKind::Choice(words) => words.join(" or "),
            SettingKind::Template => "template".to_owned(),
            SettingKind::Text => "text".to_owned(),
        },
        required: setting.required,
        default: setting.default,
        help: setting.help,
    };
    let settings = sink.settings.iter().map(setting).collect();
    Sink { sink: sink.kind.as_str(), summary: sink.summary, settings }
}

pub(super) async fn check(name: &str, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let (takes_events, found) = match admin.check_sink(name).await {
        Ok(found) => (true, found),
        Err(error) if error.kind() == postrider::ErrorKind::Sink => (false, error.to_string()),
        Err(error) => return Err(error.into()),
    };

    let mut checked =
        CheckResult { name, takes_events, found, warnings: Vec::new(), unchecked: None };
    if takes_events {
        checked.warnings = admin.examine_sink(name, context.is_in_fleet()).await?;
        checked.unchecked = admin.unchecked_of_sink(name).await?;
    }

    let word = if takes_events { "ok" } else { "problem" };
    let line = |word, text: &str| format!("{}: {text}", context.output.word(word));
    context.output.print(&checked, |checked| {
        let mut lines = vec![line(word, &checked.found)];
        lines.extend(checked.warnings.iter().map(|warning| line("warning", warning)));
        lines.join("\n")
    })?;

    if let Some(unchecked) = checked.unchecked.filter(|_| !context.output.json) {
        note(&format!("note: the check cannot see {unchecked}"));
    }
    if let Some(variable) = proxy_variable().filter(|_| !takes_events)
        && let Some(info) = admin.subscription(name).await?
        && OVER_HTTP.contains(&info.declared.sink.as_str())
    {
        note(&format!("note: {variable} is ignored; this sink must reach its service directly"));
    }
    Ok(if takes_events { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Warns of sink settings that would lose events. The subscription is already stored, so a failure
/// to review them does not fail the command.
pub(in crate::cli) async fn review(name: &str, admin: &Admin, is_in_fleet: bool) {
    for warning in Box::pin(admin.review_sink(name, is_in_fleet)).await.unwrap_or_default() {
        note(&safe(&format!("warning: `{name}`: {warning}")));
    }
}
