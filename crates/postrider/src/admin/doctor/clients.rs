//! Checks of what concerns clients of the HTTP API: their tokens, and the types that they pull.

use super::{Finding, short_list};
use crate::model::duration::duration;

/// Warns of tokens that expire while they are in use. `left_ms` is negative once they have.
pub(super) fn tokens(expiring: &[(String, i64)]) -> Option<Finding> {
    let describe = |(name, left_ms): &(String, i64)| match *left_ms > 0 {
        true => format!("{name} expires in {}", duration(*left_ms)),
        false => format!("{name} expired {} ago", duration(-left_ms)),
    };
    let tokens: Vec<String> = expiring.iter().map(describe).collect();
    let found = format!("tokens in use: {}", short_list(&tokens, ", "));
    let advice = "create new tokens, hand them out, and revoke these: postrider tokens --help";
    (!tokens.is_empty()).then(|| Finding::warning("tokens", found, advice))
}

/// Warns of types that may have been made external for a worker, and so reach customers.
pub(super) fn pulled_types(both: &[(String, String)]) -> Option<Finding> {
    let types: Vec<String> = both.iter().map(|(name, by)| format!("{name} (to {by})")).collect();
    let found =
        format!("pulled types that webhook endpoints receive too: {}", short_list(&types, ", "));
    let advice = "if your own worker pulls them, give its subscription the sink `handler` and its \
                  token --handles; then declare with --internal what customers must not see";
    (!types.is_empty()).then(|| Finding::warning("exposure", found, advice))
}
