//! Checks that the stored secrets can be decrypted, by the examining process and by the engines.
//!
//! A key's id is its hash, so equal ids show that a key fits without decrypting anything.

use super::Finding;
use crate::MasterKeys;
use crate::store::NeededKey;

const CHECK: &str = "master key";

const ADD_OR_REPLACE: &str = "add that key to POSTRIDER_MASTER_KEY; if it is lost, replace those \
    secrets as docs/reference/details/webhooks.md describes";

/// A check before a deployment has neither a key nor an engine.
const WITH_STRICT: &str = "with POSTRIDER_STRICT=1, this is a problem";

/// The master keys of the examining process.
#[derive(Clone, Copy)]
pub(super) enum OwnKeys<'a> {
    /// The caller did not say, so only the engines are judged.
    Unknown,
    Unset,
    Set(&'a MasterKeys),
}

/// Returns a finding for each key that is missing somewhere, and none if no secret is stored.
pub(super) fn findings(needed: &[NeededKey], own: OwnKeys<'_>) -> Vec<Finding> {
    let missing = needed.iter().filter_map(|key| of_process(key, own).or_else(|| of_engines(key)));
    let findings = Vec::from_iter(missing);
    if needed.is_empty() || !findings.is_empty() {
        return findings;
    }

    match own {
        OwnKeys::Set(_) => vec![Finding::ok(CHECK, "all stored secrets were encrypted with it")],
        OwnKeys::Unset => {
            vec![Finding::ok(
                CHECK,
                "none is set here, but running engines have that of every stored secret",
            )]
        }
        OwnKeys::Unknown => Vec::new(),
    }
}

fn of_process(key: &NeededKey, own: OwnKeys<'_>) -> Option<Finding> {
    let instead = match own {
        OwnKeys::Set(keys) if keys.ids().all(|id| id != key.id) => {
            format!("this process has only {}", Vec::from_iter(keys.ids()).join(", "))
        }
        // An operator need not have the key while the engines do.
        OwnKeys::Unset if key.engines_with == 0 => {
            let instead = "none is set here, and no running engine has it";
            if key.engines_without == 0 && !crate::strict::of_environment().unwrap_or(true) {
                let found = describe(key, &format!("{instead}; {WITH_STRICT}"));
                return Some(with_numbers(Finding::warning(CHECK, found, ADD_OR_REPLACE), key));
            }
            instead.to_owned()
        }
        _ => return None,
    };
    Some(with_numbers(Finding::problem(CHECK, describe(key, &instead), ADD_OR_REPLACE), key))
}

fn of_engines(key: &NeededKey) -> Option<Finding> {
    let advice = "restart the engines with that key in POSTRIDER_MASTER_KEY";
    let finding = match (key.engines_with, key.engines_without) {
        (_, 0) => return None,
        (0, _) => Finding::problem(CHECK, describe(key, "the running engines have others"), advice),
        _ => Finding::warning(CHECK, describe(key, "some running engines have others"), advice),
    };
    Some(with_numbers(finding, key))
}

fn describe(key: &NeededKey, instead: &str) -> String {
    let owners = [
        (key.endpoints, "endpoint", "endpoints"),
        (key.logins, "login or set of headers", "logins or sets of headers"),
        (key.sources, "source", "sources"),
        (key.sinks, "sink", "sinks"),
    ];

    let counted = owners.into_iter().filter_map(|(count, singular, plural)| match count {
        0 => None,
        1 => Some(format!("1 {singular}")),
        _ => Some(format!("{count} {plural}")),
    });
    let owners = Vec::from_iter(counted).join(", ");
    format!("the secrets of {owners} need the master key {}, but {instead}", key.id)
}

fn with_numbers(finding: Finding, key: &NeededKey) -> Finding {
    finding
        .number("endpoints", key.endpoints)
        .number("logins", key.logins)
        .number("sources", key.sources)
        .number("sinks", key.sinks)
}
