//! Checks that every row which a timer follows has its job, and suggests a fix if not.

use super::Finding;
use crate::model::timer::{Timer, TimerReport};

const CHECK: &str = "timers";

/// Returns one finding for each unhealthy timer, and none if there is no timer.
pub(super) fn timers(timers: &[TimerReport]) -> Vec<Finding> {
    let findings: Vec<Finding> = timers.iter().filter_map(finding).collect();
    if !findings.is_empty() || timers.is_empty() {
        return findings;
    }

    let found = match timers.len() {
        1 => "1 timer follows every row of its table".to_owned(),
        count => format!("{count} timers follow every row of their tables"),
    };
    vec![Finding::ok(CHECK, found).number("timers", timers.len())]
}

fn finding(report: &TimerReport) -> Option<Finding> {
    let Timer { kind, table, .. } = &report.declared;
    let timer = format!("timer of {kind} on {table}");

    match report.problem.as_ref().zip(report.advice.as_ref()) {
        Some((problem, advice)) if report.loses_changes => {
            Some(Finding::problem(CHECK, format!("{timer} misses changes: {problem}"), advice))
        }
        Some((problem, advice)) => {
            Some(Finding::warning(CHECK, format!("{timer}: {problem}"), advice))
        }
        None if report.covers_existing_rows() => None,
        None => Some(Finding::warning(
            CHECK,
            format!("{timer} has not covered all existing rows yet"),
            format!("unless that is under way, run: postrider rewatch '{table}'"),
        )),
    }
}
