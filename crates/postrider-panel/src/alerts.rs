//! The alerts page: active alerts, the last month's cleared alerts, and thresholds.
//!
//! The error for a threshold out of range names it. Invariant: every alert links to a page where it
//! can be resolved.

use std::collections::HashMap;

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Alert, AlertCause, AlertLimits};
use postrider_http::{Administrator, As, Problem, Viewer};
use time::OffsetDateTime;

use super::frame::{Frame, Section};
use super::parts::{Table, address, time};
use super::query::PageQuery;
use super::{FlashQuery, flash};

/// Returns the URL of the page where an alert can be resolved.
fn details_url(alert: &Alert) -> String {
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

/// Renders an alert as a list item.
pub(super) fn item(alert: &Alert, now: OffsetDateTime) -> Markup {
    let is_mild = matches!(
        alert.cause,
        AlertCause::FailingEndpoint | AlertCause::HeldSnapshot | AlertCause::PinnedEvents
    );
    html! {
        li .mild[is_mild] {
            strong { (super::display::truncate(&alert.found, 300)) }
            span .since { "raised " (time(alert.raised_at, now)) }
            p { (super::display::sentence(alert.advice)) }
            a href=(details_url(alert)) { "View details" span .unseen { ": " (alert.cause) " "
                (alert.about) } }
        }
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let alerts = caller.admin().alerts(true).await?;
    let limits = caller.admin().alert_limits().await?;
    let frame = Frame::of(&caller).await?.with_flash(did.code());
    let may_set = caller.may(postrider::admin::Role::Admin);
    Ok(frame.page(Section::Alerts, "Alerts", &view(&frame, &alerts, &limits, may_set)))
}

fn view(frame: &Frame, alerts: &[Alert], limits: &AlertLimits, may_set: bool) -> Markup {
    let (active, cleared): (Vec<_>, Vec<_>) =
        alerts.iter().partition(|alert| alert.cleared_at.is_none());
    let mut table = Table::new(&["Alert", "Raised", "Cleared"]);
    for alert in cleared.iter().take(100) {
        table.row([
            html! { (super::display::truncate(&alert.found, 200)) },
            time(alert.raised_at, frame.now),
            super::parts::time_or_none(alert.cleared_at, frame.now),
        ]);
    }
    html! {
        div .top { h1 { "Alerts" } }
        section #standing data-live aria-label="Active alerts" {
            @if active.is_empty() {
                div .calm { span { strong { "No active alerts." }
                    " Running engines check every ten seconds." } }
            } @else {
                ul .alerts { @for alert in active { (item(alert, frame.now)) } }
            }
        }
        section {
            div .head { h2 { "Cleared" } span .note { "in the last month" } }
            @if table.is_empty() { div .paper .pad .soft { "None yet." } }
            @else { div .paper .rows { (table.render("Cleared alerts")) } }
        }
        section {
            div .head { h2 { "Thresholds" } span .note { "for raising alerts" } }
            (limits_form(frame, limits, may_set))
        }
    }
}

fn limits_form(frame: &Frame, limits: &AlertLimits, may_set: bool) -> Markup {
    let fields = [
        ("owed_max", "Owed events", limits.owed_max),
        ("owed_age_max_s", "Oldest owed event (seconds)", limits.owed_age_max_s),
        ("discarded_max", "Discarded jobs per subscription", limits.discarded_max),
        ("held_max_s", "Vacuum blocked for (seconds)", limits.held_max_s),
        ("notifications_max_percent", "Notification queue (%)", limits.notifications_max_percent),
        ("pinned_max", "Events kept past retention", limits.pinned_max),
    ];
    html! {
        form .paper .pad method="post" action="/alerts/limits" {
            input type="hidden" name="csrf" value=(frame.csrf);
            div .sift { @for (name, label, value) in fields {
                label { (label)
                    input type="number" min="0" name=(name) value=(value) readonly[!may_set];
                }
            } }
            @if may_set { button { "Save thresholds" } }
        }
    }
}

/// Parses the thresholds from the form, which also contains the CSRF token.
fn parse_limits(values: &HashMap<String, String>) -> Result<AlertLimits, Problem> {
    let number = |name: &str| {
        let text = values.get(name).map_or("", String::as_str);
        text.parse::<i32>().map_err(|_| Problem::invalid(name, format!("`{text}` is not a number")))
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
    Form(values): Form<HashMap<String, String>>,
) -> Result<Response, Problem> {
    caller.admin().set_alert_limits(&parse_limits(&values)?).await?;
    Ok(flash::redirect("/alerts", "limits"))
}
