//! The endpoint page: health, deliveries and settings.
//!
//! Invariant: viewers see no action buttons.

use axum::response::Html;
use maud::{Markup, html};
use postrider::fields::Access;
use postrider::webhook::{Endpoint, EndpointState};
use postrider_http::{Path, Problem};

use super::log::Params;
use super::{EndpointContext, EndpointUser, Id, health, log, picker};
use crate::display;
use crate::parts::{ButtonStyle, button, facts, state, time, time_or_none};
use crate::query::PageQuery;

pub(super) async fn page<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.with_flash(params.did.as_deref());
    let endpoint = ctx.endpoints.get(id).await?;
    let types = type_warning(&ctx, &endpoint).await;
    let deliveries = log::read(&ctx, id, &params).await?;
    let warning = health::warning(&ctx, &endpoint).await?;

    let body = html! {
        div .top {
            (ctx.crumb(None, &super::name(&endpoint)))
            h1 { (super::name(&endpoint)) }
            span #state data-live { (state(endpoint.state.as_str())) }
            @if ctx.may_act() { (actions(&ctx, &endpoint)) }
        }
        @for text in super::descriptions(&endpoint) { p .lead { (text) } }
        section #trouble data-live { (warning) }
        (types)
        section { (log::view(&ctx, id, &params, &deliveries)) }
        div .two {
            section { div .head { h2 { "Settings" } }
                div .paper .pad { (settings(&ctx, &endpoint)) } }
            section { div .head { h2 { "Details" } }
                div .paper .pad { (details(&ctx, &endpoint)) } }
        }
    };
    Ok(ctx.page(&super::name(&endpoint), &body))
}

/// Renders the warning for globs that match no external type. A failure to check is ignored, so
/// that it cannot keep a new endpoint's secret from being shown.
pub(super) async fn type_warning(ctx: &EndpointContext, endpoint: &Endpoint) -> Markup {
    let warning = ctx.endpoints.type_warning(endpoint).await.ok().flatten();
    html! { @if let Some(warning) = warning { section #unmatched { ul .alerts { li .mild {
        strong { (crate::parts::prose(&display::sentence(&warning))) }
    } } } } }
}

fn actions(ctx: &EndpointContext, endpoint: &Endpoint) -> Markup {
    let at = |rest: &str| ctx.at(endpoint.id, rest);
    let is_disabled = endpoint.state == EndpointState::Disabled;
    html! {
        div .acts {
            (button(ctx.csrf(), &at("/test"), "Send a test", ButtonStyle::Plain, ""))
            @if is_disabled {
                (button(ctx.csrf(), &at("/enable"), "Enable", ButtonStyle::Primary, ""))
            } @else {
                a .button href=(at("/again")) { "Send again…" }
                (button(ctx.csrf(), &at("/disable"), "Disable", ButtonStyle::Danger, ""))
            }
            a .button href=(at("/edit")) { "Edit…" }
            a .button href=(at("/secret")) { "Rotate secret…" }
            a .button href=(at("/delete")) { "Delete…" }
        }
    }
}

fn settings(ctx: &EndpointContext, endpoint: &Endpoint) -> Markup {
    let mut settings = crate::form::settings(&endpoint.values(), |field| {
        ctx.access(field) != Access::Hidden && field.key != picker::KEY
    });
    settings.insert(1, ("Event types", super::types(endpoint, usize::MAX)));
    facts(settings)
}

fn details(ctx: &EndpointContext, endpoint: &Endpoint) -> Markup {
    facts([
        ("Id", html! { (endpoint.id) }),
        ("Public key", html! { @if let Some(key) = &endpoint.public_key { code { (key) } } }),
        ("Old secret expires", time_or_none(endpoint.old_secret_expires_at, ctx.now())),
        ("Receiver's rate limit", html! { (endpoint.receiver_rate()) }),
        ("Certificate expires", time_or_none(endpoint.client_certificate_expires_at, ctx.now())),
        ("Consent given", time_or_none(endpoint.consented_at, ctx.now())),
        ("Created", time(endpoint.created_at, ctx.now())),
    ])
}
