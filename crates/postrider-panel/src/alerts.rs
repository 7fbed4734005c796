//! Alerts: those that stand, those of the last month, and from when on something is one.
//!
//! How it fails: a limit out of range is refused with its name. Invariant: an alert leads to where
//! something can be done about it.

use std::collections::HashMap;

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Alert, AlertCause, AlertLimits};
use postrider_http::{Administrator, As, Problem, Viewer};
use time::OffsetDateTime;

use super::frame::{Frame, Place};
use super::parts::{Table, address, time};
use super::query::PageQuery;
use super::{Did, done};

/// Where something can be done about an alert.
fn place(alert: &Alert) -> String {
    match alert.cause {
        AlertCause::Backlog | AlertCause::OldBacklog => "/events?state=owed".to_owned(),
        AlertCause::PoisonedEvents | AlertCause::PinnedEvents => {
            "/events?state=poisoned".to_owned()
        }
        AlertCause::DiscardedJobs => {
            address("/jobs", &[("state", "discarded"), ("subscription", &alert.about)])
        }
        AlertCause::FailingEndpoint if alert.details.contains_key("sink") => {
            address("/jobs", &[("subscription", &alert.about)])
        }
        AlertCause::DisabledEndpoint | AlertCause::FailingEndpoint => {
            format!("/endpoints/{}", alert.about)
        }
        AlertCause::HeldSnapshot | AlertCause::NotificationQueue => "/#vacuum".to_owned(),
    }
}

/// An alert in a list.
pub(super) fn item(alert: &Alert, now: OffsetDateTime) -> Markup {
    let is_mild = matches!(
        alert.cause,
        AlertCause::FailingEndpoint | AlertCause::HeldSnapshot | AlertCause::PinnedEvents
    );
    html! {
        li .mild[is_mild] {
            strong { (super::words::short(&alert.found, 300)) }
            span .since { "raised " (time(alert.raised_at, now)) }
            p { (super::words::sentence(alert.advice)) }
            a href=(place(alert)) { "Look at it" span .unseen { ": " (alert.cause) " "
                (alert.about) } }
        }
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(did): PageQuery<Did>,
) -> Result<Html<String>, Problem> {
    let alerts = caller.admin().alerts(true).await?;
    let limits = caller.admin().alert_limits().await?;
    let frame = Frame::of(&caller).await?.after(did.word());
    let may_set = caller.may(postrider::admin::Role::Admin);
    Ok(frame.page(Place::Alerts, "Alerts", &view(&frame, &alerts, &limits, may_set)))
}

fn view(frame: &Frame, alerts: &[Alert], limits: &AlertLimits, may_set: bool) -> Markup {
    let (standing, cleared): (Vec<_>, Vec<_>) =
        alerts.iter().partition(|alert| alert.cleared_at.is_none());
    let mut table = Table::new(&["What was found", "Raised", "Cleared"]);
    for alert in cleared.iter().take(100) {
        table.row([
            html! { (super::words::short(&alert.found, 200)) },
            time(alert.raised_at, frame.now),
            super::parts::time_or_none(alert.cleared_at, frame.now),
        ]);
    }
    html! {
        div .top { h1 { "Alerts" } }
        section #standing data-live aria-label="Alerts that stand" {
            @if standing.is_empty() {
                div .calm { span { strong { "No alert stands." }
                    " Running engines look every ten seconds." } }
            } @else {
                ul .alerts { @for alert in standing { (item(alert, frame.now)) } }
            }
        }
        section {
            div .head { h2 { "Cleared" } span .note { "within a month" } }
            @if table.is_empty() { div .paper .pad .soft { "None yet." } }
            @else { div .paper .rows { (table.render("Alerts that were cleared")) } }
        }
        section {
            div .head { h2 { "Limits" } span .note { "from when on something is an alert" } }
            (limits_form(frame, limits, may_set))
        }
    }
}

fn limits_form(frame: &Frame, limits: &AlertLimits, may_set: bool) -> Markup {
    let fields = [
        ("owed_max", "Owed events", limits.owed_max),
        ("owed_age_max_s", "Owed for, in seconds", limits.owed_age_max_s),
        ("discarded_max", "Discarded jobs of one subscription", limits.discarded_max),
        ("held_max_s", "Vacuum held back for, in seconds", limits.held_max_s),
        ("notifications_max_percent", "Notification queue, in %", limits.notifications_max_percent),
        ("pinned_max", "Events kept beyond their day", limits.pinned_max),
    ];
    html! {
        form .paper .pad method="post" action="/alerts/limits" {
            input type="hidden" name="csrf" value=(frame.proof);
            div .sift { @for (name, label, value) in fields {
                label { (label)
                    input type="number" min="0" name=(name) value=(value) readonly[!may_set];
                }
            } }
            @if may_set { button { "Set limits" } }
        }
    }
}

/// Reads what the form sends: the limits, beside the proof of where it comes from.
fn typed_limits(typed: &HashMap<String, String>) -> Result<AlertLimits, Problem> {
    let number = |name: &str| {
        let text = typed.get(name).map_or("", String::as_str);
        text.parse::<i32>().map_err(|_| Problem::invalid(name, format!("`{text}` is no number")))
    };
    Ok(AlertLimits {
        owed_max: number("owed_max")?,
        owed_age_max_s: number("owed_age_max_s")?,
        discarded_max: number("discarded_max")?,
        held_max_s: number("held_max_s")?,
        notifications_max_percent: number("notifications_max_percent")?,
        pinned_max: number("pinned_max")?,
    })
}

pub(super) async fn set_limits(
    caller: As<Administrator>,
    Form(typed): Form<HashMap<String, String>>,
) -> Result<Response, Problem> {
    caller.admin().set_alert_limits(&typed_limits(&typed)?).await?;
    Ok(done::go("/alerts", "limits"))
}
