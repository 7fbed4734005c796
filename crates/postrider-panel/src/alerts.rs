//! The alerts page: what needs attention, the last month's cleared alerts, and thresholds.
//!
//! The error for a threshold out of range names it.

use std::collections::HashMap;

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Alert, AlertLimits, Concern};
use postrider_http::{Administrator, As, Problem, Viewer};

use super::frame::{Frame, Section};
use super::parts::{Table, time};
use super::query::PageQuery;
use super::{FlashQuery, attention, flash};

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let alerts = caller.redacted().alerts(true).await?;
    let concerns = caller.attention().await?.items;
    let limits = caller.redacted().alert_limits().await?;

    let frame = Frame::of(&caller).await?.with_flash(did.code());
    let may_set = caller.may(postrider::admin::Role::Admin);
    Ok(frame.page(Section::Alerts, "Alerts", &view(&frame, &concerns, &alerts, &limits, may_set)))
}

fn view(
    frame: &Frame,
    concerns: &[Concern],
    alerts: &[Alert],
    limits: &AlertLimits,
    may_set: bool,
) -> Markup {
    let resolved = alerts.iter().filter(|alert| !concerns.iter().any(|one| one.has_raised(alert)));
    let mut table = Table::new(&["Alert", "Raised", "Cleared"]);
    for alert in resolved.take(100) {
        table.row([
            html! { (super::display::truncate(&alert.found, 200)) },
            time(alert.raised_at, frame.now),
            alert.cleared_at.map_or_else(|| html! { "within a minute" }, |at| time(at, frame.now)),
        ]);
    }

    html! {
        div .top { h1 { "Alerts" } }
        section #standing data-live aria-label="Needs attention" {
            @if concerns.is_empty() {
                div .calm { span { strong { "No active alerts." }
                    " Running engines check every ten seconds." } }
            }
            (attention::list(frame, concerns))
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
            (super::glossary::legend(&["owed"]))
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
    caller.redacted().set_alert_limits(&parse_limits(&values)?).await?;
    Ok(flash::redirect("/alerts", "limits"))
}
