//! The list of problems, grouped by cause, shared by the overview, alerts and other pages.
//!
//! Invariant: every problem gives its cause, and links to the page where it can be resolved.

use maud::{Markup, html};
use postrider::admin::{Concern, ConcernKind, Count};

use super::display;
use super::frame::Frame;
use super::parts::{ButtonStyle, address, button, prose, time};

/// How long due work may wait before the panel calls it late.
pub(super) const LATE_MS: i64 = 60_000;

/// The number of concerns of each kind in a summary, and on the alerts page. Keeps pages small.
const SUMMARY_PER_KIND: usize = 4;
const LISTED_PER_KIND: usize = 20;
/// A summary with more concerns than this shows only their causes, until one is opened.
const UNFOLDED_MAX: usize = 3;
/// The number of concerns of one kind at which the search for them stops.
const FOUND_PER_KIND: usize = 100;

/// Renders a line for each cause, which opens to its first few concerns.
pub(super) fn summary(frame: &Frame, concerns: &[Concern]) -> Markup {
    let rest = html! { a href="/alerts" { "see all alerts" } };
    causes(frame, concerns, SUMMARY_PER_KIND, concerns.len() <= UNFOLDED_MAX, &rest)
}

/// Renders each cause with its concerns.
pub(super) fn list(frame: &Frame, concerns: &[Concern]) -> Markup {
    let rest = html! { code { "postrider alerts list" (frame.in_flag()) } };
    causes(frame, concerns, LISTED_PER_KIND, true, &rest)
}

/// Splits concerns, which come sorted by kind, into those of each kind.
pub(super) fn by_cause(concerns: &[Concern]) -> impl Iterator<Item = &[Concern]> {
    concerns.chunk_by(|one, next| one.kind == next.kind)
}

/// Counts concerns, as a lower bound if there may be more of some kind.
pub(super) fn count(concerns: &[Concern]) -> Count {
    Count {
        at_least: i64::try_from(concerns.len()).unwrap_or(i64::MAX),
        exact: by_cause(concerns).all(|same| same.len() < FOUND_PER_KIND),
    }
}

fn causes(frame: &Frame, all: &[Concern], max: usize, is_open: bool, rest: &Markup) -> Markup {
    html! { @if !all.is_empty() { div .paper .problems { @for same in by_cause(all) {
        @let kind = same[0].kind;
        @let total = display::count(count(same));
        details id=(format!("{kind:?}")) .mild[!kind.is_urgent()] open[is_open] {
            summary {
                strong { (title(kind)) }
                @if same.len() > 1 { span .count { (total) } }
                span .names { (names(same)) }
            }
            p { (prose(&display::sentence(same[0].advice))) }
            ul { @for concern in same.iter().take(max) { (row(frame, concern)) } }
            @if same.len() > max { p { (max) " of " (total) " shown: " (rest) } }
        }
    } } } }
}

/// Names what the first few concerns are about.
fn names(same: &[Concern]) -> String {
    let name = |concern: &Concern| match concern.kind {
        ConcernKind::DisabledEndpoint | ConcernKind::FailingEndpoint => {
            let known = [concern.detail("label"), concern.detail("tenant")];
            let known = known.into_iter().find(|text| !text.is_empty());
            known.map_or_else(|| format!("endpoint {}", concern.about), str::to_owned)
        }
        _ if concern.about.is_empty() => concern.found.clone(),
        _ => concern.about.clone(),
    };
    let first: Vec<_> = same.iter().take(3).map(name).collect();
    let more = if same.len() > first.len() { ", …" } else { "" };
    display::truncate(&(first.join(", ") + more), 80)
}

/// Names a cause.
pub(super) fn title(kind: ConcernKind) -> &'static str {
    match kind {
        ConcernKind::RefusedEvents => "Events are refused",
        ConcernKind::OldBacklog => "Events wait too long",
        ConcernKind::Backlog => "Events pile up",
        ConcernKind::NotificationQueue => "Notifications pile up",
        ConcernKind::PoisonedEvents => "Events are poisoned",
        ConcernKind::StalledAdoption => "Outbox tables are stalled",
        ConcernKind::UnhandledJobs => "Jobs have no worker",
        ConcernKind::HeldKeys => "Failed jobs hold up others",
        ConcernKind::DiscardedJobs => "Jobs were discarded",
        ConcernKind::DisabledEndpoint => "Endpoints are disabled",
        ConcernKind::UnreachableSink => "Sinks do not take some events",
        ConcernKind::FailingEndpoint => "Endpoints are failing",
        ConcernKind::FailingJobs => "Jobs keep failing",
        ConcernKind::UnmeasuredBacklog => "Limits are not enforced",
        ConcernKind::UnfinishedErasure => "Erasures are unfinished",
        ConcernKind::HeldSnapshot => "Vacuum is blocked",
        ConcernKind::PinnedEvents => "Old events are kept",
        ConcernKind::BrokenWatch => "Watches or timers miss changes",
        ConcernKind::StalledWaits => "Waits are stalled",
        ConcernKind::FailingSource => "Sources refuse webhooks",
        ConcernKind::UnfinishedSnapshot => "Snapshots stand still",
        ConcernKind::UnservedDatabase => "Databases are not served",
        ConcernKind::DatabaseAlerts => "Databases have alerts",
        ConcernKind::UnfinishedMove => "A tenant is moving",
        ConcernKind::WaitCycle => "Jobs wait for each other",
        ConcernKind::HeldJobs => "Jobs are held by a change of code",
        _ => "Other problems",
    }
}

fn row(frame: &Frame, concern: &Concern) -> Markup {
    let (text, url) = details(frame, concern);
    html! { li {
        div {
            (display::truncate(&concern.found, 300))
            @if let Some(at) = concern.raised_at {
                " " span .since { "alert raised " (time(at, frame.now)) } }
            @if let Some(error) = &concern.error { code { (display::error_line(error, 200)) } }
        }
        div .acts {
            @if frame.may_act { (action(frame, concern)) }
            a .button href=(url) { (text) span .unseen { " " (concern.about) } }
        }
    } }
}

/// Returns the text and the URL of the link to a concern's details.
pub(super) fn details(frame: &Frame, concern: &Concern) -> (&'static str, String) {
    let jobs =
        |state: &str| address("/jobs", &[("state", state), ("subscription", &concern.about)]);
    match concern.kind {
        ConcernKind::Backlog | ConcernKind::OldBacklog => {
            ("View events", "/events?state=owed".to_owned())
        }
        ConcernKind::PoisonedEvents | ConcernKind::PinnedEvents => {
            ("View events", "/events?state=poisoned".to_owned())
        }
        ConcernKind::UnhandledJobs => ("View jobs", jobs("pending")),
        ConcernKind::RefusedEvents | ConcernKind::UnmeasuredBacklog => {
            ("View subscriptions", "/subscriptions".to_owned())
        }
        ConcernKind::BrokenWatch | ConcernKind::UnfinishedSnapshot
            if concern.detail("watch").starts_with("timer:") =>
        {
            ("View timers", "/timers".to_owned())
        }
        ConcernKind::BrokenWatch | ConcernKind::UnfinishedSnapshot => {
            ("View events", address("/events", &[("type", concern.detail("watch"))]))
        }
        ConcernKind::FailingSource => {
            ("View source", format!("/sources/{}", concern.detail("source")))
        }
        ConcernKind::UnfinishedErasure
        | ConcernKind::StalledAdoption
        | ConcernKind::UnfinishedMove => ("View audit log", "/audit".to_owned()),
        ConcernKind::StalledWaits if concern.details.get("groups").is_some_and(|n| *n != 0) => {
            ("View groups", "/groups?unfinished=true".to_owned())
        }
        ConcernKind::StalledWaits => ("View jobs", "/jobs?state=scheduled".to_owned()),
        ConcernKind::WaitCycle | ConcernKind::HeldJobs => {
            ("View job", format!("/jobs/{}", concern.job_id.unwrap_or_default()))
        }
        ConcernKind::HeldKeys => ("View held keys", "/keys".to_owned()),
        ConcernKind::DiscardedJobs => ("View errors", jobs("discarded")),
        ConcernKind::FailingJobs | ConcernKind::UnreachableSink => {
            ("View errors", jobs("retryable"))
        }
        ConcernKind::DisabledEndpoint | ConcernKind::FailingEndpoint => {
            ("View endpoint", format!("/endpoints/{}", concern.about))
        }
        ConcernKind::DatabaseAlerts if frame.database.is_some() => {
            ("View alerts", format!("/db/{}/alerts", concern.detail("database")))
        }
        ConcernKind::UnservedDatabase | ConcernKind::DatabaseAlerts => {
            ("View fleet", address("/fleet", &[("name", concern.detail("database"))]))
        }
        _ => ("View details", "/#vacuum".to_owned()),
    }
}

/// Renders the button to press once the cause is fixed.
fn action(frame: &Frame, concern: &Concern) -> Markup {
    let about = concern.about.as_str();
    let post =
        |path: String, text: &str| button(&frame.csrf, &path, text, ButtonStyle::Plain, about);
    let retry = |state: &str, text: &str| {
        let query = [("action", "retry"), ("state", state), ("subscription", about)];
        html! { a .button href=(address("/jobs/all", &query)) {
        (text) span .unseen { " " (about) } } }
    };

    match (concern.kind, concern.job_id) {
        (ConcernKind::DiscardedJobs, _) if concern.details.contains_key("parent_moved_on") => {
            html! {}
        }
        (ConcernKind::DiscardedJobs, _) => retry("discarded", "Retry…"),
        (ConcernKind::FailingJobs | ConcernKind::UnreachableSink, _) => {
            retry("retryable", "Try now…")
        }
        (ConcernKind::HeldKeys, Some(job)) => post(format!("/jobs/{job}/retry"), "Retry the job"),
        (ConcernKind::FailingEndpoint, _) => post(format!("/endpoints/{about}/retry"), "Try now"),
        (ConcernKind::DisabledEndpoint, _) => post(format!("/endpoints/{about}/enable"), "Enable"),
        _ => html! {},
    }
}
