//! Checks of jobs, endpoints and alerts, from the same concerns as the overview.
//!
//! These are warnings, not problems: a deployment that depends on the doctor's exit code may be the
//! one that brings the missing or repaired handler.

use super::{Finding, NAMES_MAX};
use crate::model::attention::{Concern, ConcernKind};

/// The number of characters shown from a job's error.
const ERROR_SHOWN: usize = 200;

/// Each check's name, the concerns that it reports, and its text when there are none, if any.
const CHECKS: [(&str, &[ConcernKind], &str); 11] = [
    ("erasures", &[ConcernKind::UnfinishedErasure], "no erasure was left unfinished"),
    ("snapshots", &[ConcernKind::UnfinishedSnapshot], "no snapshot of a table was left unfinished"),
    (
        "backpressure",
        &[ConcernKind::RefusedEvents, ConcernKind::UnmeasuredBacklog],
        "no backlog limit refuses events",
    ),
    ("handlers", &[ConcernKind::UnhandledJobs], "no unpaused jobs wait for a missing handler"),
    (
        "jobs",
        &[ConcernKind::DiscardedJobs, ConcernKind::FailingJobs],
        "no discarded or repeatedly failing jobs to report",
    ),
    (
        "held keys",
        &[ConcernKind::HeldKeys],
        "no key of an unpaused subscription is held by a failed job",
    ),
    ("held jobs", &[ConcernKind::HeldJobs], ""),
    ("wait cycles", &[ConcernKind::WaitCycle], ""),
    (
        "endpoints",
        &[ConcernKind::DisabledEndpoint, ConcernKind::FailingEndpoint],
        "no endpoint is failing",
    ),
    ("sources", &[ConcernKind::FailingSource], "no source is failing"),
    ("fleet", &[ConcernKind::UnservedDatabase, ConcernKind::DatabaseAlerts], ""),
];

pub(super) fn findings(concerns: &[Concern]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (check, kinds, passed) in CHECKS {
        let found: Vec<_> = concerns.iter().filter(|one| kinds.contains(&one.kind)).collect();
        findings.extend(found.iter().take(NAMES_MAX).map(|concern| finding(check, concern)));
        if found.is_empty() && !passed.is_empty() {
            findings.push(Finding::ok(check, passed));
        } else if found.len() > NAMES_MAX {
            let more = format!("and {} more", found.len() - NAMES_MAX);
            findings.push(Finding::warning(check, more, "see: postrider alerts list"));
        }
    }

    let raised = concerns.iter().filter(|concern| concern.raised_at.is_some()).count();
    let alerts = match raised {
        0 => Finding::ok("alerts", "no unresolved alerts"),
        _ => {
            Finding::warning("alerts", format!("{raised} unresolved"), "see: postrider alerts list")
        }
    };

    findings.push(alerts.number("alerts", raised));
    findings
}

fn finding(check: &'static str, concern: &Concern) -> Finding {
    let about = concern.about.as_str();
    let command = match concern.kind {
        ConcernKind::DiscardedJobs => format!("jobs errors --subscription {about}"),
        ConcernKind::FailingJobs => format!("jobs errors --state retryable --subscription {about}"),
        ConcernKind::RefusedEvents | ConcernKind::UnmeasuredBacklog => "backpressure list".into(),
        ConcernKind::UnfinishedErasure => "erase --help".into(),
        ConcernKind::FailingSource => format!("sources show {}", concern.detail("source")),
        ConcernKind::UnfinishedSnapshot => {
            format!("watch '{about}' {} --snapshot", concern.detail("watch"))
        }
        ConcernKind::UnservedDatabase | ConcernKind::DatabaseAlerts => "fleet status".into(),
        ConcernKind::WaitCycle | ConcernKind::HeldJobs => {
            format!("jobs show {}", concern.job_id.unwrap_or_default())
        }
        ConcernKind::HeldKeys => format!("keys list {about}"),
        ConcernKind::DisabledEndpoint => format!("endpoints enable {about}"),
        ConcernKind::FailingEndpoint => format!("endpoints test {about}"),
        _ => format!("jobs list --state pending --subscription {about}"),
    };

    let mut found = concern.found.clone();
    let advice = format!("{}: postrider {command}", concern.advice);
    let Some(line) = concern.error.as_deref().and_then(|error| error.lines().next()) else {
        return Finding::warning(check, found, advice).number("about", about);
    };

    let error: String = line.chars().take(ERROR_SHOWN).collect();
    found.push_str(&format!(": {error}"));
    Finding::warning(check, found, advice).number("about", about).number("error", error)
}
