//! Checks that every change to a watched table is still recorded, and suggests a fix if not.

use super::Finding;
use crate::model::watch::{Watch, WatchReport};

const CHECK: &str = "watches";

/// Returns one finding for each unhealthy watch, and for each `replicated` table with its cure.
pub(super) fn watches(watches: &[WatchReport], replicated: &[(String, String)]) -> Vec<Finding> {
    let mut findings: Vec<Finding> = watches.iter().filter_map(finding).collect();
    findings.extend(replicated.iter().map(|(table, cure)| {
        let found =
            format!("rows that reach {table} by logical replication fire no watch or timer");
        let advice = format!("remove those here if only the source needs them, or run: {cure}");
        Finding::warning(CHECK, found, advice)
    }));
    if !findings.is_empty() {
        return findings;
    }

    let found = match watches.len() {
        0 => "no table is watched".to_owned(),
        1 => "1 watch records every change of its table".to_owned(),
        count => format!("{count} watches record every change of their tables"),
    };
    vec![Finding::ok(CHECK, found).number("watches", watches.len())]
}

fn finding(report: &WatchReport) -> Option<Finding> {
    let Watch { table, event_type, .. } = &report.info.declared;
    let problem = report.problem.as_ref()?;
    let advice = report.advice.as_ref()?;

    let watch = format!("watch on {table} for {event_type}");
    Some(if report.loses_changes() {
        Finding::problem(CHECK, format!("{watch} misses changes: {problem}"), advice)
    } else {
        Finding::warning(CHECK, format!("{watch}: {problem}"), advice)
    })
}
