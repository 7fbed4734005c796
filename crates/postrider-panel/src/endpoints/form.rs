//! The form for creating and editing an endpoint.
//!
//! A rejected form is shown again with the error and the entered values. Invariants: header values
//! are never shown; an empty field keeps the existing headers, which are never sent to a different
//! server.

use std::collections::BTreeMap;

use axum::Form;
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse as _, Response};
use maud::{Markup, html};
use postrider::webhook::{BodyFormat, Endpoint, EndpointSettings, Signing};
use postrider::{Blame, Error, Globs, Invalid, input};
use postrider_http::{Path, Problem};
use serde::Deserialize;

use super::{EndpointContext, EndpointUser, Id, actions};
use crate::{display, flash};

/// The submitted form values.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct FormValues {
    url: String,
    types: String,
    description: String,
    subjects: String,
    headers: String,
    /// Set to remove all headers.
    no_headers: Option<String>,
    format: String,
    tenant: String,
    signing: String,
}

/// Returns the label of a body format.
pub(super) fn format_label(format: BodyFormat) -> &'static str {
    match format {
        BodyFormat::Standard => "type, timestamp and data",
        BodyFormat::Binary => "CloudEvents, attributes in headers",
        BodyFormat::Structured => "CloudEvents, one document",
    }
}

const FORMATS: [BodyFormat; 3] = [BodyFormat::Standard, BodyFormat::Binary, BodyFormat::Structured];

impl FormValues {
    fn of(endpoint: &Endpoint) -> Self {
        Self {
            url: endpoint.url.clone(),
            types: endpoint.types.to_texts().join(" "),
            description: endpoint.description.clone(),
            subjects: endpoint.subjects.join("\n"),
            format: endpoint.format.as_str().to_owned(),
            ..Self::default()
        }
    }

    /// Applies the form values to an endpoint's settings.
    fn apply(&self, settings: &mut EndpointSettings) -> Result<(), Error> {
        self.url.trim().clone_into(&mut settings.url);
        self.description.trim().clone_into(&mut settings.description);
        settings.types = Globs::parse(self.types.split([' ', ',', '\n', '\r']).filter(not_empty))?;
        let lines = self.subjects.lines().map(str::trim);
        settings.subjects = lines.filter(not_empty).map(str::to_owned).collect();
        settings.format = self.format.parse().unwrap_or_default();
        Ok(())
    }

    /// Returns the replacement headers, or `None` to keep the existing ones.
    fn headers(&self) -> Result<Option<BTreeMap<String, String>>, Invalid> {
        match self.headers.trim() {
            "" => Ok(self.no_headers.is_some().then(BTreeMap::new)),
            values => headers(values).map(Some),
        }
    }
}

fn not_empty(text: &&str) -> bool {
    !text.is_empty()
}

/// Parses one header per line. A line without a colon is validated as a header name.
fn headers(text: &str) -> Result<BTreeMap<String, String>, Invalid> {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let pairs = lines.map(|line| line.split_once(':').unwrap_or((line, "")));
    input::collect_headers(pairs.map(|(name, value)| (name.trim().into(), value.trim().into())))
}

pub(super) async fn new<U: EndpointUser>(user: U) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?;
    let values = FormValues { types: "**".to_owned(), ..FormValues::default() };
    Ok(view(&ctx, None, &values, None))
}

pub(super) async fn create<U: EndpointUser>(
    user: U,
    Form(values): Form<FormValues>,
) -> Result<Response, Problem> {
    let ctx = user.context().await?;
    let signing = if values.signing == "ed25519" { Signing::Ed25519 } else { Signing::Hmac };
    let created = async {
        let mut settings = EndpointSettings::new("", ["**"])?;
        values.apply(&mut settings)?;
        settings.headers = values.headers()?.unwrap_or_default();
        ctx.endpoints.create(ctx.tenant(&values.tenant), &settings, signing, None).await
    };
    match created.await {
        Ok(created) => {
            let id = created.endpoint.id;
            Ok(actions::show_secret(&ctx, id, "Endpoint created", &created.secret).into_response())
        }
        Err(error) => show_error(&ctx, None, &values, error),
    }
}

pub(super) async fn edit<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?;
    let endpoint = ctx.endpoints.get(id).await?;
    Ok(view(&ctx, Some(id), &FormValues::of(&endpoint), None))
}

pub(super) async fn update<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
    Form(values): Form<FormValues>,
) -> Result<Response, Problem> {
    let ctx = user.context().await?;
    let headers = match values.headers() {
        Ok(headers) => headers,
        Err(invalid) => return show_error(&ctx, Some(id), &values, invalid.into()),
    };
    let mut parsed = Ok(());
    let changed = ctx.endpoints.update_sealed(id, headers, |settings| {
        let mut updated = settings.clone();
        parsed = values.apply(&mut updated);
        if parsed.is_ok() {
            *settings = updated;
        }
    });
    let changed = changed.await;
    match parsed.and(changed.map(|_| ())) {
        Ok(()) => Ok(flash::redirect(&ctx.at(id, ""), "changed")),
        Err(error) => show_error(&ctx, Some(id), &values, error),
    }
}

/// Shows the form again if the error was caused by one of its fields.
fn show_error(
    ctx: &EndpointContext,
    id: Option<i64>,
    values: &FormValues,
    error: Error,
) -> Result<Response, Problem> {
    if error.blame() != Blame::Caller || error.field().is_none() {
        return Err(error.into());
    }
    let why = display::sentence(&error.to_string());
    Ok((StatusCode::BAD_REQUEST, view(ctx, id, values, Some(&why))).into_response())
}

fn view(
    ctx: &EndpointContext,
    id: Option<i64>,
    values: &FormValues,
    refused: Option<&str>,
) -> Html<String> {
    let title = if id.is_some() { "Edit endpoint" } else { "New endpoint" };
    let action = id.map_or_else(|| format!("{}/new", ctx.base), |id| ctx.at(id, "/edit"));
    let body = html! {
        div .top {
            (ctx.crumb(id, if id.is_some() { "edit" } else { "new" }))
            h1 { (title) }
        }
        @if let Some(why) = refused { p .said .refused role="alert" { (why) } }
        form .paper .pad .ask method="post" action=(action) {
            input type="hidden" name="csrf" value=(ctx.csrf());
            (fields(values, id.is_some()))
            @if id.is_none() { (creation_fields(ctx, values)) }
            div {
                button .main { (if id.is_some() { "Save" } else { "Create" }) } " "
                a .button href=(id.map_or_else(|| ctx.base.clone(), |id| ctx.at(id, ""))) {
                    "Back" }
            }
        }
    };
    ctx.page(title, &body)
}

/// Renders the fields that can be edited later.
fn fields(values: &FormValues, is_edit: bool) -> Markup {
    html! {
        label { "URL"
            input type="url" name="url" value=(values.url) required maxlength="4096"
                placeholder="https://example.com/hooks";
        }
        label { "Event types, separated by spaces (* matches one segment, ** any number)"
            input name="types" value=(values.types) required placeholder="order.** invoice.paid";
        }
        label { "Description"
            input name="description" value=(values.description) maxlength="1024";
        }
        label { "Subjects, one per line (* matches any text; leave empty for all)"
            textarea name="subjects" rows="2" { (values.subjects) }
        }
        label { "Custom headers, one per line"
            @if is_edit { " (leave empty to keep the current ones)" }
            textarea name="headers" rows="2" placeholder="authorization: Bearer …" {}
        }
        @if is_edit { label .tick {
            input type="checkbox" name="no_headers" value="yes"
                checked[values.no_headers.is_some()];
            "Remove all custom headers"
        } }
        label { "Body format"
            select name="format" { @for format in FORMATS {
                option value=(format.as_str()) selected[format.as_str() == values.format] {
                    (format_label(format)) }
            } }
        }
    }
}

/// Renders the fields that can be set only at creation.
fn creation_fields(ctx: &EndpointContext, values: &FormValues) -> Markup {
    html! {
        @if ctx.sees_tenants() { label { "Tenant (optional)"
            input name="tenant" value=(values.tenant);
        } }
        label { "Signed with"
            select name="signing" {
                option value="hmac" { "a shared secret (HMAC-SHA256)" }
                option value="ed25519" selected[values.signing == "ed25519"] {
                    "a key pair (ed25519), which the official libraries cannot verify" }
            }
        }
    }
}
