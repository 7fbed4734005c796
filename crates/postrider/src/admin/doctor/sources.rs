//! Checks the limits of the sources of incoming webhooks, on their bodies and on their types.

use serde_json::Value;

use super::{Finding, NAMES_MAX, short_list};
use crate::fields::default_body_limit;
use crate::model::source::WebhookSource;

const CHECK: &str = "source limits";
/// The limit that version 0.1 stored for every preset, unless it was given another.
const FORMER_DEFAULT: i64 = 256 << 10;

/// Shows the limits in effect, and warns of those that probably nobody chose.
pub(super) fn limits(sources: &[WebhookSource]) -> Vec<Finding> {
    if sources.is_empty() {
        return Vec::new();
    }

    let shown = sources.iter().map(|source| format!("{} {}", source.name, limit_of(source)));
    let found = format!("body limits in bytes: {}", short_list(&Vec::from_iter(shown), ", "));
    let by_name = sources.iter().map(|source| (source.name.as_str(), limit_of(source)));

    let mut findings = Vec::from_iter(sources.iter().filter_map(loses_pushes).take(NAMES_MAX));
    findings.push(Finding::ok(CHECK, found).number("body_bytes_max", Value::from_iter(by_name)));
    findings
}

/// Warns of a GitHub source with the former default limit. GitHub does not retry a refused request.
/// Other senders do, so for them the alert that follows a refusal comes in time.
fn loses_pushes(source: &WebhookSource) -> Option<Finding> {
    if source.values().text("preset") != "github" || limit_of(source) != FORMER_DEFAULT {
        return None;
    }

    let name = &source.name;
    let found = format!(
        "source {name} refuses bodies over {FORMER_DEFAULT} bytes, but GitHub sends up to {} and \
         does not retry",
        default_body_limit("github")
    );
    let advice = format!("run: postrider sources update {name} --reset body-bytes-max");
    Some(Finding::warning(CHECK, found, advice))
}

/// Warns of a source whose events have lost their type, because it has too many.
pub(super) fn too_many_types(name: &str) -> Finding {
    let found = format!("source {name} has 1000 types, so new ones become incoming.{name}.other");
    let advice = format!(
        // tidy: sql — it is a command, with the words `update` and `from`
        "take the type from a field with few values: postrider sources update {name} --type-from \
         SELECTOR, and declare each type that you need: postrider types declare \
         incoming.{name}.TYPE. An event counts for a day, while it is among the newest 1000"
    );
    Finding::warning("source types", found, advice)
}

fn limit_of(source: &WebhookSource) -> i64 {
    source.settings.get("body_bytes_max").and_then(Value::as_i64).unwrap_or(0)
}
