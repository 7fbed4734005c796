//! What is done to one endpoint: test, enable, disable, a new secret, delete.
//!
//! How it fails: 404 for an endpoint that is not there. Invariant: what cannot be undone is asked
//! about first.

use std::time::Duration;

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider_http::{Path, Problem};
use serde::Deserialize;

use super::delivery::{Report, exchange};
use super::{Desk, Id, Keeper};
use crate::parts::state;
use crate::{done, words};

/// How long both secrets sign: seconds and words.
const OVERLAPS: [(u64, &str); 4] = [
    (24 * 60 * 60, "for a day"),
    (7 * 24 * 60 * 60, "for a week"),
    (60 * 60, "for an hour"),
    (0, "not at all: the old one was seen by others"),
];

pub(super) async fn test<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?;
    let sent = desk.endpoints.test(id).await?;
    let report = sent.report.as_ref().map(|report| report.get());
    let report = report.and_then(|report| serde_json::from_str::<Report>(report).ok());
    let title = match (&sent.failure, sent.status) {
        (Some(failure), _) => words::sentence(failure),
        (None, status) => format!("The receiver answered {}", status.unwrap_or_default()),
    };
    let body = html! {
        div .top {
            (desk.crumb(Some(id), "test"))
            h1 { (title) }
            (state(if sent.delivered { "delivered" } else { "failing" }))
        }
        p .lead { @if sent.delivered { "The endpoint takes signed webhooks." }
            @else { "Only an answer from 200 to 299 within the time limit counts as taken." } }
        @if let Some(report) = &report { section { (exchange(report)) } }
        a .button href=(desk.at(id, "")) { "Back to the endpoint" }
    };
    Ok(desk.page("Test", &body))
}

pub(super) async fn enable<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
) -> Result<Response, Problem> {
    let desk = keeper.desk().await?;
    desk.endpoints.enable(id).await?;
    Ok(done::go(&desk.at(id, ""), "enabled"))
}

pub(super) async fn disable<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
) -> Result<Response, Problem> {
    let desk = keeper.desk().await?;
    desk.endpoints.disable(id, "").await?;
    Ok(done::go(&desk.at(id, ""), "disabled"))
}

/// A question before something is done.
async fn ask(desk: &Desk, id: i64, title: &str, rest: &str, form: Markup) -> Html<String> {
    let body = html! {
        div .top { (desk.crumb(Some(id), rest)) h1 { (title) } }
        form .paper .pad .ask method="post" action=(desk.at(id, &format!("/{rest}"))) {
            input type="hidden" name="csrf" value=(desk.proof());
            (form)
            div { " " a .button href=(desk.at(id, "")) { "Back" } }
        }
    };
    desk.page(title, &body)
}

pub(super) async fn ask_secret<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?;
    desk.endpoints.get(id).await?;
    let form = html! {
        p { "Requests are signed with both secrets for a while, so that the receiver can change \
            over without missing one." }
        label { "The old secret goes on to sign"
            select name="overlap" { @for (seconds, words) in OVERLAPS {
                option value=(seconds) { (words) }
            } }
        }
        button .main { "Make a new secret" }
    };
    Ok(ask(&desk, id, "A new secret", "secret", form).await)
}

/// How long both secrets sign.
#[derive(Debug, Deserialize)]
pub(super) struct Overlap {
    overlap: u64,
}

pub(super) async fn secret<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
    Form(Overlap { overlap }): Form<Overlap>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?;
    let overlap = Duration::from_secs(overlap);
    let secret = desk.endpoints.rotate_secret(id, overlap, None).await?;
    Ok(tell_secret(&desk, id, "The new secret", &secret))
}

/// Shows a secret, this once.
pub(super) fn tell_secret(desk: &Desk, id: i64, title: &str, secret: &str) -> Html<String> {
    let body = html! {
        div .top { (desk.crumb(Some(id), "secret")) h1 { (title) } }
        p .lead { "The receiver verifies webhooks with this. It is shown this once: nobody can \
            read it again." }
        section { pre #secret tabindex="0" { (secret) } }
        a .button .main href=(desk.at(id, "")) { "To the endpoint" }
    };
    desk.page(title, &body)
}

pub(super) async fn ask_delete<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?;
    let endpoint = desk.endpoints.get(id).await?;
    let form = html! {
        p { code { (endpoint.url) } " gets nothing more, what waits for it is discarded, and its \
            secret is forgotten. To stop it for a while, disable it." }
        button .grave { "Delete the endpoint" }
    };
    Ok(ask(&desk, id, "Delete this endpoint?", "delete", form).await)
}

pub(super) async fn delete<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
) -> Result<Response, Problem> {
    let desk = keeper.desk().await?;
    desk.endpoints.delete(id).await?;
    Ok(done::go(&desk.base, "deleted"))
}
