//! Checks that every change to a watched table is still recorded, and suggests a fix if not.

use super::{Finding, INSUFFICIENT_PRIVILEGE, short_list};
use crate::Error;
use crate::model::watch::{WatchInfo, WatchState};

const CHECK: &str = "watches";

/// Returns one finding for each unhealthy watch.
pub(super) fn watches(result: Result<Vec<WatchInfo>, Error>) -> Result<Vec<Finding>, Error> {
    let watches = match result {
        Err(error) if error.sqlstate() == Some(INSUFFICIENT_PRIVILEGE) => {
            let found = "not checked: connect as the schema owner to check them";
            return Ok(vec![Finding::ok(CHECK, found)]);
        }
        result => result?,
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
    let problem = |reason: &str| {
        Some(Finding::problem(
            CHECK,
            format!("watch on {table} for {event_type}: {reason}"),
            &rewatch,
        ))
    };
    match info.state {
        WatchState::Active => None,
        WatchState::Renamed => {
            let renamed: Vec<String> =
                info.renamed.iter().map(|pair| pair.replacen(' ', " is now ", 1)).collect();
            let found = format!(
                "{event_type} still uses the old column names of {table}: {}",
                short_list(&renamed, ", ")
            );
            Some(Finding::warning(CHECK, found, format!("to use the new names, {rewatch}")))
        }
        WatchState::Nullable => Some(Finding::warning(
            CHECK,
            format!("a template of {event_type} uses a column of {table} that is now nullable"),
            "set the column not null, or watch the table with another template",
        )),
        WatchState::Partial => problem(
            "not every change is recorded: a trigger is missing, or another changes rows first",
        ),
        WatchState::Disabled => problem("no change is recorded: a trigger is disabled"),
        WatchState::Lost => problem("no change is recorded: the triggers are gone"),
        WatchState::Gone => {
            let found = format!("the table {table}, watched for {event_type}, is gone");
            let advice = format!("run: postrider unwatch '{table}' {event_type}");
            Some(Finding::warning(CHECK, found, advice))
        }
    }
}
