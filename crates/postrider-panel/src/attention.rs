//! Banners for the things that need attention, shared by the overview, alerts and lists.
//!
//! Invariant: every banner gives the cause, and links to the page where it can be resolved.

use maud::{Markup, html};
use postrider::admin::{Concern, ConcernKind};

use super::display;
use super::frame::Frame;
use super::parts::{ButtonStyle, address, button, prose, time};

/// The number of concerns of each kind in a summary, so that one kind cannot hide the others.
const SUMMARY_PER_KIND: usize = 4;

/// Renders the first few concerns of each kind, and a link to the rest.
pub(super) fn summary(frame: &Frame, concerns: &[Concern]) -> Markup {
    let (banners, hidden) = first_of_each_kind(frame, concerns, SUMMARY_PER_KIND);
    html! { (banners) @if hidden > 0 { p { a href="/alerts" { "View " (hidden) " more" } } } }
}

/// Renders up to `max` concerns of each kind, and counts the rest. They must be sorted by kind.
pub(super) fn first_of_each_kind(
    frame: &Frame,
    concerns: &[Concern],
    max: usize,
) -> (Markup, usize) {
    let kinds = concerns.chunk_by(|one, next| one.kind == next.kind);
    let shown: Vec<&Concern> = kinds.flat_map(|same| same.iter().take(max)).collect();
    let banners = html! { @if !shown.is_empty() {
        ul .alerts { @for concern in &shown { (banner(frame, concern)) } }
    } };
    (banners, concerns.len() - shown.len())
}

fn banner(frame: &Frame, concern: &Concern) -> Markup {
    let (text, url) = details(frame, concern);
    html! {
        li .mild[!concern.kind.is_urgent()] {
            strong { (display::truncate(&concern.found, 300)) }
            span .since { @if let Some(at) = concern.raised_at {
                "alert raised " (time(at, frame.now)) } }
            p {
                @if let Some(error) = &concern.error {
                    code { (display::truncate(error, 200)) } br;
                }
                (prose(&display::sentence(concern.advice)))
            }
            div .acts {
                @if frame.may_act { (action(frame, concern)) }
                a .button href=(url) { (text) span .unseen { " " (concern.about) } }
            }
        }
    }
}

/// Returns the text and the URL of the link to a concern's details.
fn details(frame: &Frame, concern: &Concern) -> (&'static str, String) {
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
        ConcernKind::BrokenWatch | ConcernKind::UnfinishedSnapshot => {
            ("View events", address("/events", &[("type", concern.detail("watch"))]))
        }
        ConcernKind::FailingSource => {
            ("View source", format!("/sources/{}", concern.detail("source")))
        }
        ConcernKind::UnfinishedErasure | ConcernKind::StalledAdoption => {
            ("View audit log", "/audit".to_owned())
        }
        ConcernKind::StalledWaits if concern.details.get("groups").is_some_and(|n| *n != 0) => {
            ("View groups", "/groups?unfinished=true".to_owned())
        }
        ConcernKind::StalledWaits => ("View jobs", "/jobs?state=scheduled".to_owned()),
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
