//! The form for creating and editing an endpoint.
//!
//! Invariants: a tenant sets only the fields that their description allows; existing secrets are
//! never sent to a different server.

use axum::Form;
use axum::response::{Html, IntoResponse as _, Response};
use maud::{Markup, html};
use postrider::fields::{Access, ENDPOINT};
use postrider::{Blame, Error};
use postrider_http::{Path, Problem};

use super::{EndpointContext, EndpointUser, Id, Layout, actions, picker};
use crate::flash;
use crate::form::{Entered, SettingsForm};

pub(super) async fn new<U: EndpointUser>(user: U) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?;
    show(&ctx, None).await
}

pub(super) async fn create<U: EndpointUser>(
    user: U,
    Form(entered): Form<Entered>,
) -> Result<Response, Problem> {
    submit(&user.context().await?, None, entered).await
}

pub(super) async fn edit<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.about(id).await?;
    show(&ctx, Some(id)).await
}

pub(super) async fn update<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
    Form(entered): Form<Entered>,
) -> Result<Response, Problem> {
    submit(&user.context().await?.about(id).await?, Some(id), entered).await
}

async fn show(ctx: &EndpointContext, id: Option<i64>) -> Result<Html<String>, Problem> {
    let form = load(ctx, id, Entered::new()).await?;
    Ok(view(ctx, id, &form, &picker::render(ctx, &form).await?))
}

async fn load(
    ctx: &EndpointContext,
    id: Option<i64>,
    entered: Entered,
) -> Result<SettingsForm, Error> {
    let current = match id {
        Some(id) => Some(ctx.endpoints.get(id).await?.values()),
        None => None,
    };

    let mut form = SettingsForm::new(&ENDPOINT, current, entered);
    form.fields.retain(|field| ctx.access(field) == Access::Write);
    form.custom = Some(picker::KEY);
    if !ctx.sees_tenants() {
        // The formats are envelopes, and only an operator can give the endpoint one again.
        let has_envelope = form.current.get("envelope").is_null();
        form.fields.retain(|field| has_envelope || field.key != "format");
        form.advanced = &["subjects", "headers", "format", "signing"];
        // A tenant sees only its own description, so the portal calls that field `description`.
        form.renamed = Some(("tenant_description", "description"));
    }
    Ok(form)
}

async fn submit(
    ctx: &EndpointContext,
    id: Option<i64>,
    entered: Entered,
) -> Result<Response, Problem> {
    let mut form = load(ctx, id, entered).await?;
    match save(ctx, id, &mut form).await {
        Err(error) if error.blame() == Blame::Caller => {
            let types = picker::render(ctx, &form).await?;
            form.reject(error, |form| view(ctx, id, form, &types))
        }
        saved => Ok(saved?),
    }
}

async fn save(
    ctx: &EndpointContext,
    id: Option<i64>,
    form: &mut SettingsForm,
) -> Result<Response, Error> {
    picker::read(form)?;
    let mut values = form.changes()?;
    if let Some(id) = id {
        ctx.endpoints.patch_sealed(id, &values).await?;
        return Ok(flash::redirect(&ctx.at(id, ""), "changed"));
    }

    if let Layout::Portal(frame) = &ctx.layout {
        values.set("tenant", frame.tenant.as_str());
    }
    let new = ctx.endpoints.create_from(&values, None).await?;
    let warning = super::detail::type_warning(ctx, &new.endpoint).await;
    Ok(actions::show_secret(ctx, new.endpoint.id, "Endpoint created", &new.secret, &warning)
        .into_response())
}

fn view(
    ctx: &EndpointContext,
    id: Option<i64>,
    form: &SettingsForm,
    types: &Markup,
) -> Html<String> {
    let (title, here, back) = match id {
        Some(id) => ("Edit endpoint", "edit", ctx.at(id, "")),
        None => ("New endpoint", "new", ctx.base.clone()),
    };
    let body = html! {
        div .top { (ctx.crumb(id, here)) h1 { (title) } }
        (form.render(ctx.csrf(), &format!("{back}/{here}"), &back, types))
    };
    ctx.page(title, &body)
}
