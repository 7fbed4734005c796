//! Watched tables: whether every change of them is still recorded.
//!
//! How it fails: it does not; it judges what was asked. Invariant: the advice is the command that
//! mends it.

use super::{Finding, INSUFFICIENT_PRIVILEGE, some};
use crate::Error;
use crate::model::watch::{WatchInfo, WatchState};

const CHECK: &str = "watches";

/// One finding for each watch that is not as it should be.
pub(super) fn watches(asked: Result<Vec<WatchInfo>, Error>) -> Result<Vec<Finding>, Error> {
    let watches = match asked {
        Err(error) if error.sqlstate() == Some(INSUFFICIENT_PRIVILEGE) => {
            let found = "not looked at: the owner of the schema may";
            return Ok(vec![Finding::ok(CHECK, found)]);
        }
        asked => asked?,
    };
    let findings: Vec<Finding> = watches.iter().filter_map(finding).collect();
    if !findings.is_empty() {
        return Ok(findings);
    }
    let found = match watches.len() {
        0 => "no table is watched".to_owned(),
        1 => "1 watch records every change of its table".to_owned(),
        count => format!("{count} watches record every change of their tables"),
    };
    Ok(vec![Finding::ok(CHECK, found).number("watches", watches.len())])
}

fn finding(info: &WatchInfo) -> Option<Finding> {
    let (table, event_type) = (&info.declared.table, &info.declared.event_type);
    let rewatch = format!("run: postrider rewatch '{table}'");
    let problem = |what: &str| {
        Some(Finding::problem(CHECK, format!("{what} of {table} for {event_type}"), &rewatch))
    };
    match info.state {
        WatchState::Active => None,
        WatchState::Renamed => {
            let renamed: Vec<String> =
                info.renamed.iter().map(|pair| pair.replacen(' ', " is now ", 1)).collect();
            let found = format!(
                "{event_type} tells columns of {table} under their old names: {}",
                some(&renamed, ", ")
            );
            Some(Finding::warning(CHECK, found, format!("to tell the new ones, {rewatch}")))
        }
        WatchState::Nullable => Some(Finding::warning(
            CHECK,
            format!("{event_type} has a template over a column of {table} that may be null by now"),
            "set the column not null, or watch the table with another template",
        )),
        WatchState::Partial => problem(
            "not every change is recorded, a trigger is missing or another changes rows first,",
        ),
        WatchState::Disabled => problem("no change is recorded, a trigger is disabled,"),
        WatchState::Lost => problem("no change is recorded, the triggers are gone,"),
        WatchState::Gone => {
            let found = format!("the table {table}, watched for {event_type}, is gone");
            let advice = format!("run: postrider unwatch '{table}' {event_type}");
            Some(Finding::warning(CHECK, found, advice))
        }
    }
}
