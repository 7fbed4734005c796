//! One endpoint: how it does, what was sent to it, and what it asks for.
//!
//! How it fails: 404 for an endpoint that is not there. Invariant: who may only look has no button.

use axum::response::Html;
use maud::{Markup, html};
use postrider::webhook::{Endpoint, EndpointState};
use postrider_http::{Path, Problem};
use serde::Deserialize;

use super::{Desk, Id, Keeper, log};
use crate::parts::{Look, button, facts, state, time, time_or_none};
use crate::query::PageQuery;
use crate::words;

/// After so many days without a success an endpoint is disabled.
const DAYS_TO_THE_END: i64 = 5;

/// Which of its deliveries are asked for.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Asked {
    #[serde(default)]
    pub(super) state: String,
    pub(super) before: Option<i64>,
    did: Option<String>,
}

pub(super) async fn page<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
    PageQuery(asked): PageQuery<Asked>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?.after(asked.did.as_deref());
    let endpoint = desk.endpoints.get(id).await?;
    let deliveries = log::read(&desk, id, &asked).await?;
    let body = html! {
        div .top {
            (desk.crumb(None, &id.to_string()))
            h1 { (words::short(&endpoint.url, 120)) }
            span #state data-live { (state(endpoint.state.as_str())) }
            @if desk.may_act() { (actions(&desk, &endpoint)) }
        }
        @if !endpoint.description.is_empty() { p .lead { (endpoint.description) } }
        section #trouble data-live { (trouble(&desk, &endpoint)) }
        section #deliveries data-live { (log::view(&desk, id, &asked, &deliveries)) }
        div .two {
            section { div .head { h2 { "What it gets" } }
                div .paper .pad { (gets(&desk, &endpoint)) } }
            section { div .head { h2 { "How it is called" } }
                div .paper .pad { (called(&desk, &endpoint)) } }
        }
    };
    Ok(desk.page(&format!("Endpoint {id}"), &body))
}

fn actions(desk: &Desk, endpoint: &Endpoint) -> Markup {
    let at = |rest: &str| desk.at(endpoint.id, rest);
    let is_disabled = endpoint.state == EndpointState::Disabled;
    html! {
        div .acts {
            (button(desk.proof(), &at("/test"), "Send a test", Look::Plain, ""))
            @if is_disabled {
                (button(desk.proof(), &at("/enable"), "Enable", Look::Main, ""))
            } @else {
                a .button href=(at("/again")) { "Send again…" }
                (button(desk.proof(), &at("/disable"), "Disable", Look::Grave, ""))
            }
            a .button href=(at("/edit")) { "Change…" }
            a .button href=(at("/secret")) { "New secret…" }
            a .button href=(at("/delete")) { "Delete…" }
        }
    }
}

/// What is wrong with it, and what comes of that.
fn trouble(desk: &Desk, endpoint: &Endpoint) -> Markup {
    let error = endpoint.last_error.as_deref().unwrap_or("no error was noted");
    let ends = endpoint.failing_since.map(|since| since + time::Duration::days(DAYS_TO_THE_END));
    html! {
        @match (endpoint.state, endpoint.failing_since, ends) {
            (EndpointState::Disabled, ..) => ul .alerts { li {
                strong { "It gets nothing: "
                    (endpoint.disabled_reason.as_deref().unwrap_or_default()) }
                p { "What waited for it was discarded. Enable it once the reason is gone, then \
                    send again what it missed." }
            } },
            (EndpointState::Failing, Some(since), Some(ends)) => ul .alerts {
                li .mild[endpoint.warned_percent < 90] {
                    strong { "It has failed since " (time(since, desk.now())) ": " (error) }
                    p {
                        "Deliveries are tried on. Without a success it is disabled "
                        (time(ends, desk.now()))
                        @if endpoint.warned_percent > 0 {
                            "; over " (endpoint.warned_percent) " % of that time is gone"
                        }
                        "."
                    }
                }
            },
            _ => {},
        }
    }
}

fn gets(desk: &Desk, endpoint: &Endpoint) -> Markup {
    facts([
        ("Types", html! { code { (endpoint.types.to_texts().join(" ")) } }),
        (
            "Subjects",
            html! { @if endpoint.subjects.is_empty() { "all" }
            @else { code { (endpoint.subjects.join(" ")) } } },
        ),
        ("Filter", html! { @if let Some(filter) = &endpoint.filter { code { (filter) } } }),
        ("Tenant", html! { @if desk.sees_tenants() { (endpoint.tenant) } }),
        ("Body", html! { (super::form::format_words(endpoint.format)) }),
    ])
}

fn called(desk: &Desk, endpoint: &Endpoint) -> Markup {
    let signing = if endpoint.public_key.is_some() { "ed25519 (v1a)" } else { "HMAC-SHA256 (v1)" };
    facts([
        ("Address", html! { code { (endpoint.url) } }),
        ("Signed with", html! { (signing) }),
        ("Public key", html! { @if let Some(key) = &endpoint.public_key { code { (key) } } }),
        ("Old secret signs until", time_or_none(endpoint.old_secret_expires_at, desk.now())),
        ("Own headers", html! { (endpoint.header_names.join(", ")) }),
        ("At once", html! { (words::many(endpoint.running_max.into(), "request", "requests")) }),
        (
            "Rate",
            html! { @if let Some(rate) = endpoint.rate {
            (rate.jobs) " in " (words::span(rate.per_ms)) } },
        ),
        ("Agreed to be called", time_or_none(endpoint.consented_at, desk.now())),
        ("Made", time(endpoint.created_at, desk.now())),
    ])
}
