//! Errors and reasons as the portal shows them to tenants.
//!
//! Stored texts can quote the operator's notes, master key ids and process names. Only texts that
//! are known to describe the receiver pass, so a new kind of error is private by default.

use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};

/// The beginnings of errors that tenants may read.
const PUBLIC: [&str; 12] = [
    "the receiver returned ",
    "the endpoint was deleted",
    "the URL ",
    "the port must ",
    "TLS failed: ",
    "no connection",
    "no access token ",
    "no complete response",
    "invalid or incomplete HTTP response",
    // Stored by earlier releases.
    "the receiver answered ",
    "no whole answer",
    "the answer was no HTTP",
];

/// The reasons for which endpoints are disabled automatically.
const AUTOMATIC: [&str; 3] = [
    "the receiver returned 410",
    "the receiver answered 410",
    "it failed for five days without a success",
];

/// Rewrites the error of an endpoint, a delivery or an attempt.
pub(crate) fn error(error: &mut Option<String>) {
    *error = error.as_deref().map(|text| public_part(text).to_owned());
}

/// Returns the part of an error that a tenant may read.
pub(super) fn public_part(text: &str) -> &str {
    let is_unresolved = text.starts_with('`')
        && (text.ends_with("` could not be resolved") || text.ends_with("` has no address"));
    if text.starts_with("the endpoint is disabled") {
        "the endpoint is disabled"
    } else if is_unresolved || PUBLIC.iter().any(|start| text.starts_with(start)) {
        // The rest of this advice names a flag of the server, which a tenant cannot set.
        text.split(", and a private authority").next().unwrap_or(text)
    } else if text.contains(" for five days: ") {
        "the receiver was unreachable for five days"
    } else {
        "the webhook could not be sent; contact support for details"
    }
}

/// Replaces the operator's note on why an endpoint was disabled.
pub(crate) fn disabled_reason(reason: &mut Option<String>) {
    if let Some(note) = reason.as_mut().filter(|text| !AUTOMATIC.contains(&text.as_str())) {
        "it was turned off manually".clone_into(note);
    }
}

/// Rewrites the failure in the report of a request.
pub(crate) fn report(report: &mut Option<Box<RawValue>>) {
    let parsed = report.as_ref().and_then(|raw| serde_json::from_str::<Value>(raw.get()).ok());
    if let Some(mut parsed) = parsed
        && let Some(Value::String(failure)) = parsed.get_mut("failure")
    {
        *failure = public_part(failure).to_owned();
        *report = to_raw_value(&parsed).ok();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_errors_about_the_receiver_pass() {
        for text in [
            "the receiver returned 500",
            "the receiver answered 500",
            "`a.example` could not be resolved",
        ] {
            assert_eq!(public_part(text), text);
        }
        for text in [
            "not sent: the master key PRIVATE is missing",
            "the endpoint is disabled: PRIVATE",
            "the worker PRIVATE died",
            "TLS failed: send the chain, and a private authority must be in PRIVATE",
        ] {
            let mut raw = to_raw_value(&serde_json::json!({ "failure": text })).ok();
            report(&mut raw);
            assert!(raw.is_some_and(|raw| !raw.get().contains("PRIVATE")), "{text}");
        }
    }
}
