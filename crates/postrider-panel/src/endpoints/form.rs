//! The form for a new endpoint and for changes.
//!
//! How it fails: what is refused comes back in the form, with the reason and all that was typed.
//! Invariants: the values of headers are never shown; an empty field leaves them as they are, and
//! with the server that they are for.

use std::collections::BTreeMap;

use axum::Form;
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse as _, Response};
use maud::{Markup, html};
use postrider::webhook::{BodyFormat, Endpoint, EndpointSettings, Signing};
use postrider::{Blame, Error, Globs, Invalid, input};
use postrider_http::{Path, Problem};
use serde::Deserialize;

use super::{Desk, Id, Keeper, act};
use crate::{done, words};

/// What is typed into the form.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Typed {
    url: String,
    types: String,
    description: String,
    subjects: String,
    headers: String,
    /// Whether there are to be none.
    no_headers: Option<String>,
    format: String,
    tenant: String,
    signing: String,
}

/// The kinds of bodies, with words for people.
pub(super) fn format_words(format: BodyFormat) -> &'static str {
    match format {
        BodyFormat::Standard => "type, timestamp and data",
        BodyFormat::Binary => "CloudEvents, attributes in headers",
        BodyFormat::Structured => "CloudEvents, one document",
    }
}

const FORMATS: [BodyFormat; 3] = [BodyFormat::Standard, BodyFormat::Binary, BodyFormat::Structured];

impl Typed {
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

    /// Puts what was typed into the settings of an endpoint.
    fn apply(&self, settings: &mut EndpointSettings) -> Result<(), Error> {
        self.url.trim().clone_into(&mut settings.url);
        self.description.trim().clone_into(&mut settings.description);
        settings.types = Globs::parse(self.types.split([' ', ',', '\n', '\r']).filter(not_empty))?;
        let lines = self.subjects.lines().map(str::trim);
        settings.subjects = lines.filter(not_empty).map(str::to_owned).collect();
        settings.format = self.format.parse().unwrap_or_default();
        Ok(())
    }

    /// All headers, if they are to be others.
    fn headers(&self) -> Result<Option<BTreeMap<String, String>>, Invalid> {
        match self.headers.trim() {
            "" => Ok(self.no_headers.is_some().then(BTreeMap::new)),
            typed => headers(typed).map(Some),
        }
    }
}

fn not_empty(text: &&str) -> bool {
    !text.is_empty()
}

/// Headers, one in each line. A line without a colon is a name that nobody may have, so it is
/// refused like any other.
fn headers(text: &str) -> Result<BTreeMap<String, String>, Invalid> {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let pairs = lines.map(|line| line.split_once(':').unwrap_or((line, "")));
    input::collect_headers(pairs.map(|(name, value)| (name.trim().into(), value.trim().into())))
}

pub(super) async fn new<K: Keeper>(keeper: K) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?;
    let typed = Typed { types: "**".to_owned(), ..Typed::default() };
    Ok(view(&desk, None, &typed, None))
}

pub(super) async fn create<K: Keeper>(
    keeper: K,
    Form(typed): Form<Typed>,
) -> Result<Response, Problem> {
    let desk = keeper.desk().await?;
    let signing = if typed.signing == "ed25519" { Signing::Ed25519 } else { Signing::Hmac };
    let created = async {
        let mut settings = EndpointSettings::new("", ["**"])?;
        typed.apply(&mut settings)?;
        settings.headers = typed.headers()?.unwrap_or_default();
        desk.endpoints.create(desk.tenant(&typed.tenant), &settings, signing, None).await
    };
    match created.await {
        Ok(created) => {
            let id = created.endpoint.id;
            Ok(act::tell_secret(&desk, id, "The endpoint is there", &created.secret)
                .into_response())
        }
        Err(error) => again(&desk, None, &typed, error),
    }
}

pub(super) async fn edit<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?;
    let endpoint = desk.endpoints.get(id).await?;
    Ok(view(&desk, Some(id), &Typed::of(&endpoint), None))
}

pub(super) async fn update<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
    Form(typed): Form<Typed>,
) -> Result<Response, Problem> {
    let desk = keeper.desk().await?;
    let headers = match typed.headers() {
        Ok(headers) => headers,
        Err(invalid) => return again(&desk, Some(id), &typed, invalid.into()),
    };
    let mut read = Ok(());
    let changed = desk.endpoints.update_sealed(id, headers, |settings| {
        let mut wanted = settings.clone();
        read = typed.apply(&mut wanted);
        if read.is_ok() {
            *settings = wanted;
        }
    });
    let changed = changed.await;
    match read.and(changed.map(|_| ())) {
        Ok(()) => Ok(done::go(&desk.at(id, ""), "changed")),
        Err(error) => again(&desk, Some(id), &typed, error),
    }
}

/// The form once more when its values are at fault.
fn again(desk: &Desk, id: Option<i64>, typed: &Typed, error: Error) -> Result<Response, Problem> {
    if error.blame() != Blame::Caller || error.field().is_none() {
        return Err(error.into());
    }
    let why = words::sentence(&error.to_string());
    Ok((StatusCode::BAD_REQUEST, view(desk, id, typed, Some(&why))).into_response())
}

fn view(desk: &Desk, id: Option<i64>, typed: &Typed, refused: Option<&str>) -> Html<String> {
    let title = if id.is_some() { "Change the endpoint" } else { "New endpoint" };
    let action = id.map_or_else(|| format!("{}/new", desk.base), |id| desk.at(id, "/edit"));
    let body = html! {
        div .top {
            (desk.crumb(id, if id.is_some() { "change" } else { "new" }))
            h1 { (title) }
        }
        @if let Some(why) = refused { p .said .refused role="alert" { (why) } }
        form .paper .pad .ask method="post" action=(action) {
            input type="hidden" name="csrf" value=(desk.proof());
            (fields(typed, id.is_some()))
            @if id.is_none() { (once(desk, typed)) }
            div {
                button .main { (if id.is_some() { "Save" } else { "Create" }) } " "
                a .button href=(id.map_or_else(|| desk.base.clone(), |id| desk.at(id, ""))) {
                    "Back" }
            }
        }
    };
    desk.page(title, &body)
}

/// What can be changed later.
fn fields(typed: &Typed, is_known: bool) -> Markup {
    html! {
        label { "Address"
            input type="url" name="url" value=(typed.url) required maxlength="4096"
                placeholder="https://example.com/hooks";
        }
        label { "Types, with spaces between: * is one part of a name, ** any number of them"
            input name="types" value=(typed.types) required placeholder="order.** invoice.paid";
        }
        label { "What it is, for people"
            input name="description" value=(typed.description) maxlength="1024";
        }
        label { "Subjects, one in each line, * for any text; without one all"
            textarea name="subjects" rows="2" { (typed.subjects) }
        }
        label { "Headers that go along, one in each line"
            @if is_known { "; without one they stay as they are" }
            textarea name="headers" rows="2" placeholder="authorization: Bearer …" {}
        }
        @if is_known { label .tick {
            input type="checkbox" name="no_headers" value="yes"
                checked[typed.no_headers.is_some()];
            "Send none of them any more"
        } }
        label { "The body"
            select name="format" { @for format in FORMATS {
                option value=(format.as_str()) selected[format.as_str() == typed.format] {
                    (format_words(format)) }
            } }
        }
    }
}

/// What is said once, when it is made.
fn once(desk: &Desk, typed: &Typed) -> Markup {
    html! {
        @if desk.sees_tenants() { label { "Tenant, when there is more than one"
            input name="tenant" value=(typed.tenant);
        } }
        label { "Signed with"
            select name="signing" {
                option value="hmac" { "a secret that both sides know (HMAC-SHA256)" }
                option value="ed25519" selected[typed.signing == "ed25519"] {
                    "a key pair (ed25519), which the official libraries cannot verify" }
            }
        }
    }
}
