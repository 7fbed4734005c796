//! Sets up logging to standard error and span export.
//!
//! Payloads are never logged, and the filter can be changed at run time. An invalid filter or
//! collector URL exits with code 2.

use std::io::IsTerminal as _;
use std::sync::OnceLock;

use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{EnvFilter, Layer, Registry, fmt, reload};

use super::failure::Failure;
use super::global::{Format, Global};
use crate::telemetry::{Spans, Variables, check_url};

/// The handle for replacing the active filter.
static FILTER: OnceLock<reload::Handle<EnvFilter, Registry>> = OnceLock::new();

/// Installs the global subscriber.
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

    if let Some(url) = collector {
        check_url(url).map_err(Failure::usage).map_err(Failure::of_setting("otlp_endpoint"))?;
    }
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

fn filter(global: &Global) -> Result<EnvFilter, Failure> {
    requested_filter(global).map(quiet_mcp)
}

/// Limits the MCP library to warnings, unless the filter names it. It logs several lines for each
/// request, and payloads at the trace level.
fn quiet_mcp(filter: EnvFilter) -> EnvFilter {
    let is_verbose = filter.max_level_hint().is_none_or(|level| level > LevelFilter::WARN);
    match "rmcp=warn".parse() {
        Ok(quiet) if is_verbose && !filter.to_string().contains("rmcp") => {
            filter.add_directive(quiet)
        }
        _ => filter,
    }
}

/// Builds the filter from `RUST_LOG`, the number of `-v` flags or the `log` setting, in that order.
fn requested_filter(global: &Global) -> Result<EnvFilter, Failure> {
    let from_env = super::variables::get("RUST_LOG");
    if let Some(filter) = from_env.and_then(|text| parse(&text).ok()) {
        return Ok(filter);
    }

    let level = match (global.verbose, global.log.as_deref().filter(|log| !log.is_empty())) {
        (0, Some(text)) => return parse(text).map_err(Failure::of_setting("log")),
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
        Failure::usage(format!("log: invalid filter `{text}`: {error}"))
            .hint("use a filter such as `info` or `warn,postrider=debug`")
    })
}

/// Replaces the active filter.
pub(super) fn change(global: &Global) -> Result<(), Failure> {
    let filter = filter(global)?;
    let changed = FILTER.get().map(|handle| handle.reload(filter));
    changed.transpose().map(|_| ()).map_err(Failure::operation)
}

#[cfg(test)]
mod tests {
    #[test]
    fn level_names_from_other_loggers_are_accepted() {
        let filter = super::parse("WARNING, postrider=debug").unwrap();
        assert_eq!(filter.to_string(), "postrider=debug,warn");
    }
}
