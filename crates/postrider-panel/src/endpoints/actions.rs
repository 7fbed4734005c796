//! Endpoint actions: test, enable, disable, rotate the secret and delete.
//!
//! Invariant: deleting and rotating cannot be undone, so they ask for confirmation.

use std::time::Duration;

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider_http::{Path, Problem};
use serde::Deserialize;

use super::delivery::{Report, exchange};
use super::{EndpointContext, EndpointUser, Id, health};
use crate::parts::{prose, state};
use crate::{display, flash};

/// The choices for how long both secrets stay in use: seconds and label.
const OVERLAPS: [(u64, &str); 4] = [
    (24 * 60 * 60, "for a day"),
    (7 * 24 * 60 * 60, "for a week"),
    (60 * 60, "for an hour"),
    (0, "not at all (it was leaked)"),
];

pub(super) async fn test<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.about(id).await?;
    let before = ctx.endpoints.get(id).await?.state;
    let sent = ctx.endpoints.test(id).await?;
    let after = ctx.endpoints.get(id).await?;

    let report = sent.report.as_ref().map(|report| report.get());
    let report = report.and_then(|report| serde_json::from_str::<Report>(report).ok());
    let title = match (&sent.failure, sent.status) {
        (Some(failure), _) => display::sentence(failure),
        (None, status) => format!("The receiver returned {}", status.unwrap_or_default()),
    };

    let body = html! {
        div .top {
            (ctx.crumb(Some(id), "test"))
            h1 { (title) }
            (state(if sent.delivered { "delivered" } else { "failing" }))
        }
        p .lead { @if sent.delivered { "The endpoint accepted the signed test webhook." }
            @else { "A delivery succeeds only with a 2xx response before the timeout." } }
        @if sent.delivered { (health::after_test(&ctx, before, &after)) }
        @if let Some(report) = &report { section { (exchange(report)) } }
        a .button href=(ctx.at(id, "")) { "Back to the endpoint" }
    };
    Ok(ctx.page("Test", &body))
}

pub(super) async fn enable<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
) -> Result<Response, Problem> {
    let ctx = user.context().await?;
    ctx.endpoints.enable(id).await?;
    Ok(flash::redirect(&ctx.at(id, ""), "enabled"))
}

pub(super) async fn disable<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
) -> Result<Response, Problem> {
    let ctx = user.context().await?;
    ctx.endpoints.disable(id, "").await?;
    Ok(flash::redirect(&ctx.at(id, ""), "disabled"))
}

/// Renders a confirmation page.
async fn confirm(
    ctx: &EndpointContext,
    id: i64,
    title: &str,
    rest: &str,
    form: Markup,
    submit: Markup,
) -> Html<String> {
    let body = html! {
        div .top { (ctx.crumb(Some(id), rest)) h1 { (title) } }
        form .paper .pad .ask method="post" action=(ctx.at(id, &format!("/{rest}"))) {
            input type="hidden" name="csrf" value=(ctx.csrf());
            (form)
            div { (submit) " " a .button href=(ctx.at(id, "")) { "Back" } }
        }
    };
    ctx.page(title, &body)
}

/// What a rotation means if the preset's header has room for only one signature.
const SINGLE_SIGNATURE: &str = "This endpoint's own signature header changes to the new secret \
    only when the old one stops signing. Let the receiver accept both secrets until then.";

pub(super) async fn confirm_rotate<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.about(id).await?;
    let endpoint = ctx.endpoints.get(id).await?;

    let form = html! {
        @if endpoint.has_single_signature() {
            p { (SINGLE_SIGNATURE) }
        } @else {
            p { "Requests are signed with both secrets for a while, so the receiver can switch \
                 without missing a webhook." }
        }
        label { "Keep signing with the old secret"
            select name="overlap" { @for (seconds, text) in OVERLAPS {
                option value=(seconds) { (text) }
            } }
        }
    };
    let submit = html! { button .main { "Rotate secret" } };
    Ok(confirm(&ctx, id, "Rotate the signing secret", "secret", form, submit).await)
}

/// How long both secrets stay in use, in seconds.
#[derive(Debug, Deserialize)]
pub(super) struct Overlap {
    overlap: u64,
}

pub(super) async fn secret<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
    Form(Overlap { overlap }): Form<Overlap>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.about(id).await?;
    let overlap = Duration::from_secs(overlap);
    let is_delayed = ctx.endpoints.get(id).await?.has_single_signature() && !overlap.is_zero();
    let secret = ctx.endpoints.rotate_secret(id, overlap, None).await?;

    let warning = html! { @if is_delayed { p { strong { (SINGLE_SIGNATURE) } } } };
    Ok(show_secret(&ctx, id, "New secret", &secret, &warning))
}

/// Renders the only page that ever shows a secret.
pub(super) fn show_secret(
    ctx: &EndpointContext,
    id: i64,
    title: &str,
    secret: &str,
    warning: &Markup,
) -> Html<String> {
    let body = html! {
        div .top { (ctx.crumb(Some(id), "secret")) h1 { (title) } }
        p .lead { "The receiver uses this to verify webhooks. Copy it now: it will not be shown \
                   again." }
        section .paper .pad .secret {
            h2 { (if secret.starts_with("whpk_") { "Public key" } else { "Signing secret" }) }
            pre #secret tabindex="0" { (secret) }
            button type="button" data-copy="secret" aria-live="polite" hidden { "Copy" }
            p .soft { (prose("Requests follow the Standard Webhooks specification. Verify the \
                `webhook-signature` header, ignore a `webhook-id` that you have already handled, \
                and answer with a 2xx status.")) }
        }
        (warning)
        a .button .main href=(ctx.at(id, "")) { "Go to the endpoint" }
    };
    ctx.page(title, &body)
}

pub(super) async fn confirm_delete<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.about(id).await?;
    let endpoint = ctx.endpoints.get(id).await?;
    let form = html! {
        p { code { (endpoint.url) } " will receive no more webhooks. Its waiting deliveries will \
            be discarded and its secret deleted. To stop it temporarily, \
            disable it instead." }
    };
    let submit = html! { button .grave { "Delete the endpoint" } };
    Ok(confirm(&ctx, id, "Delete this endpoint?", "delete", form, submit).await)
}

pub(super) async fn delete<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
) -> Result<Response, Problem> {
    let ctx = user.context().await?;
    ctx.endpoints.delete(id).await?;
    Ok(flash::redirect(&ctx.base, "deleted"))
}
