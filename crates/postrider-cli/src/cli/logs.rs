//! The logs on standard error, and the spans to a collector.
//!
//! How it fails: exit code 2 for a filter that cannot be read or a collector that cannot be one.
//! Invariants: payloads are never logged; the filter can be changed while the process runs.

use std::io::IsTerminal as _;
use std::sync::OnceLock;

use clap::ValueEnum;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{EnvFilter, Layer, Registry, fmt, reload};

use super::context::Global;
use super::fail::Failure;
use crate::telemetry::{Spans, Variables};

/// The way to the filter in force.
static FILTER: OnceLock<reload::Handle<EnvFilter, Registry>> = OnceLock::new();

/// How log lines are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Format {
    /// For people.
    Text,
    /// One JSON object for each line.
    Json,
}

/// Starts the logs.
pub(super) fn start(global: &Global, collector: Option<&str>) -> Result<(), Failure> {
    let (filter, handle) = reload::Layer::new(filter(global)?);
    let _ = FILTER.set(handle);
    let lines = fmt::layer()
        .with_writer(std::io::stderr)
        .with_ansi(!global.forbids_color() && std::io::stderr().is_terminal());
    let lines = match global.log_format {
        Format::Text => lines.boxed(),
        Format::Json => lines.json().flatten_event(true).boxed(),
    };
    let spans = collector.map(Spans::to).transpose();
    let spans = spans.map_err(Failure::usage)?.map(Spans::layer);
    tracing_subscriber::registry().with(lines.with_filter(filter)).with(spans).init();
    if collector.is_some() {
        for warning in Variables::from_environment().warnings() {
            tracing::warn!(target: "postrider::telemetry", "{warning}");
        }
    }
    Ok(())
}

/// What is logged: what `RUST_LOG` or the setting says, else by the number of `-v`.
fn filter(global: &Global) -> Result<EnvFilter, Failure> {
    let named = super::variables::get("RUST_LOG");
    if let Some(filter) = named.and_then(|wanted| parse(&wanted).ok()) {
        return Ok(filter);
    }
    let level = match (global.verbose, global.log.as_deref().filter(|log| !log.is_empty())) {
        (0, Some(wanted)) => return parse(wanted).map_err(Failure::of_setting("log")),
        (0, None) => "warn",
        (1, _) => "info",
        (2, _) => "info,postrider=debug",
        _ => "trace",
    };
    Ok(EnvFilter::new(level))
}

fn parse(text: &str) -> Result<EnvFilter, Failure> {
    // An unknown level would be taken for the name of a module, and nothing would be logged.
    let directives = text.split(',').map(|part| match part.trim().to_lowercase().as_str() {
        "warning" => "warn",
        "information" | "notice" => "info",
        "critical" | "fatal" => "error",
        "verbose" => "debug",
        _ => part.trim(),
    });
    EnvFilter::try_new(directives.collect::<Vec<_>>().join(",")).map_err(|error| {
        Failure::usage(format!("log: `{text}` cannot be read: {error}"))
            .hint("it looks like: info, or: warn,postrider=debug")
    })
}

/// Changes what is logged from now on.
pub(super) fn change(global: &Global) -> Result<(), Failure> {
    let filter = filter(global)?;
    let changed = FILTER.get().map(|handle| handle.reload(filter));
    changed.transpose().map(|_| ()).map_err(Failure::operation)
}

#[cfg(test)]
mod tests {
    #[test]
    fn levels_may_have_the_names_that_other_loggers_give_them() {
        let filter = super::parse("WARNING, postrider=debug").unwrap();
        assert_eq!(filter.to_string(), "postrider=debug,warn");
    }
}
