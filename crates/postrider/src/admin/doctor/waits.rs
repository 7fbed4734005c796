//! Checks that waiting jobs are woken, and that groups finish.
//!
//! These are warnings, because the deployment that runs the doctor may bring the missing engine.

use std::collections::BTreeMap;

use super::{Finding, NAMES_MAX, short_list};
use crate::model::attention::ConcernKind;
use crate::model::duration::duration;
use crate::model::group::Stalls;
use crate::model::unwatched::UnwatchedCondition;

pub(super) fn findings(stalls: &Stalls) -> Vec<Finding> {
    let run_engine = ConcernKind::StalledWaits.advice(&serde_json::Map::new());
    let mut findings = vec![match stalls.overdue_ms {
        None if !stalls.unwoken.is_empty() => {
            let names = Vec::from_iter(stalls.unwoken.iter().map(|id| format!("job {id}")));
            let found = format!("not woken at the end of a wait: {}", short_list(&names, ", "));
            Finding::warning("waits", found, "continue each with: postrider jobs retry ID")
        }
        None => Finding::ok("waits", "no check for awaited events is overdue"),
        Some(ms) => {
            let found = format!("a check for awaited events has been due for {}", duration(ms));
            Finding::warning("waits", found, run_engine).number("oldest_ms", ms)
        }
    }];

    let close = "close it: postrider groups list --unfinished, then: postrider groups close";
    for (ids, what, advice) in [
        (&stalls.closed, "closed and idle, but not finished", run_engine),
        (&stalls.open, "open for over a day, and without unfinished jobs", close),
    ] {
        if !ids.is_empty() {
            let names = Vec::from_iter(ids.iter().map(|id| format!("group {id}")));
            let found = format!("{what}: {}", short_list(&names, ", "));
            findings.push(Finding::warning("groups", found, advice).number("groups", ids.len()));
        }
    }

    if stalls.closed.is_empty() && stalls.open.is_empty() {
        let found = if stalls.is_partial {
            "none of those checked is stalled; others are too large or too many to check"
        } else {
            "no group is stalled or left open"
        };
        findings.push(Finding::ok("groups", found));
    }
    findings
}

/// Returns a warning if jobs of a tenant wait for events that were recorded without one.
pub(super) fn missing_tenant(jobs: &[i64]) -> Option<Finding> {
    let first = jobs.first()?;
    let names = short_list(&Vec::from_iter(jobs.iter().map(|id| format!("job {id}"))), ", ");

    let found = format!("not woken, because the awaited event has no tenant: {names}");
    let advice = format!(
        "record the event with the job's tenant, or give the wait `without_tenant` and then run: \
         postrider jobs retry {first}"
    );
    Some(Finding::warning("waits", found, advice).number("jobs", jobs.len()))
}

/// Returns a warning for each type on which conditions wait in vain.
pub(super) fn unwatched(conditions: &[UnwatchedCondition]) -> Vec<Finding> {
    let mut by_problem = BTreeMap::<_, Vec<String>>::new();
    for condition in conditions {
        let jobs = by_problem.entry((condition.problem(), condition.advice())).or_default();
        jobs.push(format!("job {}", condition.job_id));
    }

    let finding = |((problem, advice), jobs): ((String, &str), Vec<String>)| {
        let names = short_list(&jobs, ", ");
        let found = format!("nothing may wake the condition of {names}: {problem}");
        Finding::warning("conditions", found, advice).number("conditions", jobs.len())
    };
    by_problem.into_iter().take(NAMES_MAX).map(finding).collect()
}
