//! Checks of what concerns clients of the HTTP API: their tokens, and the types that they pull.

use super::{Finding, expiries, short_list};

/// Warns of tokens that expire while they are in use.
pub(super) fn tokens(expiring: &[(String, i64)]) -> Option<Finding> {
    let found = format!("tokens in use: {}", expiries(expiring));
    let advice = "create new tokens, hand them out, and revoke these: postrider tokens --help";
    (!expiring.is_empty()).then(|| Finding::warning("tokens", found, advice))
}

/// Warns of types that may have been made external for a worker, and so reach customers.
pub(super) fn pulled_types(both: &[(String, String)]) -> Option<Finding> {
    let types: Vec<String> = both.iter().map(|(name, by)| format!("{name} (to {by})")).collect();
    let found =
        format!("pulled types that webhook endpoints receive too: {}", short_list(&types, ", "));
    let advice = "if your own worker pulls them, give its subscription the sink `handler`, in code \
                  or in a plan file, and its token --handles; then declare with --internal what \
                  customers must not see";
    (!types.is_empty()).then(|| Finding::warning("exposure", found, advice))
}
