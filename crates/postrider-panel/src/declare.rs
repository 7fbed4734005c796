//! The forms for a job kind, a periodic job or a source: a new one, or the one in `?name=`.
//!
//! Returns 404 for an unknown name. Invariants: the form for a new object rejects a name that is
//! taken; redacted arguments are neither shown nor overwritten.

use axum::Form;
use axum::response::{Html, Response};
use maud::html;
use postrider::admin::{KindDeclared, PeriodicDeclared, SubscriptionInfo};
use postrider::fields::{FieldKind, KIND, PERIODIC, SOURCE, Values};
use postrider::{Error, Invalid};
use postrider_http::{As, Operator, Path, Problem, RedactedAdmin};
use serde::Deserialize;

use super::form::{Entered, SettingsForm};
use super::frame::{Frame, Section};
use super::parts::{address, segment, subscription_path};
use super::query::PageQuery;
use super::{flash, periodic, sources};

/// The type of object to declare.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Object {
    Kind,
    Periodic,
    Source,
}

/// The object to edit; empty for a new one.
#[derive(Debug, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    name: String,
}

pub(super) async fn page(
    caller: As<Operator>,
    Path(object): Path<Object>,
    PageQuery(Params { name }): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let form = load(&caller, object, &name, Entered::new()).await?;
    Ok(view(&Frame::of(&caller).await?, object, &name, &form))
}

pub(super) async fn submit(
    caller: As<Operator>,
    Path(object): Path<Object>,
    PageQuery(Params { name }): PageQuery<Params>,
    Form(entered): Form<Entered>,
) -> Result<Response, Problem> {
    let form = load(&caller, object, &name, entered).await?;
    match save(&caller, object, &form).await {
        Ok(path) => Ok(flash::redirect(&path, "declared")),
        Err(error) => {
            let frame = Frame::of(&caller).await?;
            form.reject(error, |form| view(&frame, object, &name, form))
        }
    }
}

async fn load(
    caller: &As<Operator>,
    object: Object,
    name: &str,
    entered: Entered,
) -> Result<SettingsForm, Problem> {
    Ok(match (object, name) {
        (Object::Kind, "") => SettingsForm::new(&KIND, None, entered),
        (Object::Periodic, "") => SettingsForm::new(&PERIODIC, None, entered),
        (Object::Source, "") => SettingsForm::new(&SOURCE, None, entered),
        (Object::Source, _) => {
            SettingsForm::new(&SOURCE, Some(caller.sources().get(name).await?.values()), entered)
        }
        (Object::Kind, _) => {
            let info = caller.redacted().subscription(name).await?;
            let missing = || Problem::not_found(format!("there is no job kind `{name}`"));
            let info = info.filter(SubscriptionInfo::is_plain_kind).ok_or_else(missing)?;
            SettingsForm::new(&KIND, Some(info.values()), entered)
        }
        (Object::Periodic, _) => {
            let info = periodic::find(caller.redacted(), name).await?;
            let mut form = SettingsForm::new(&PERIODIC, Some(info.values()), entered);
            if caller.redacted().has_masked(&info.arguments) {
                form.fields.retain(|field| field.kind != FieldKind::Json);
            }
            form
        }
    })
}

/// Declares the object and returns the path of its page.
async fn save(caller: &As<Operator>, object: Object, form: &SettingsForm) -> Result<String, Error> {
    let admin = caller.redacted();
    let changes = form.changes()?;
    let mut values = form.current.clone().with(&changes);
    if changes.has("policy.lanes.by") && changes.get("policy.lanes.by").is_null() {
        // Lanes were turned off, so their limit is cleared, although the form still submits it.
        values.set("policy.lanes.running_max", None::<i32>);
    }

    let name = values.text("name").to_owned();
    let is_new = !form.current.has("name");
    match object {
        Object::Kind => {
            save_kind(admin, &name, values, is_new).await?;
            Ok(subscription_path(&name))
        }
        Object::Source if is_new => {
            Ok(sources::path(&caller.sources().create(&values, None).await?.name))
        }
        Object::Source => Ok(sources::path(&caller.sources().update(&name, &changes).await?.name)),
        Object::Periodic => {
            let declared = if is_new {
                create_periodic(admin, &name, values).await?
            } else {
                admin.update_periodic(&name, &changes).await?
            };
            match declared {
                PeriodicDeclared::NewerStands(version) => Err(outdated(version)),
                _ => Ok(periodic::path(&name)),
            }
        }
    }
}

async fn save_kind(
    admin: &RedactedAdmin,
    name: &str,
    values: Values,
    is_new: bool,
) -> Result<(), Error> {
    let kind = values.into_kind()?;
    if is_new && admin.subscription(name).await?.is_some() {
        return Err(name_taken(name));
    }

    match admin.declare_kind(kind).await? {
        KindDeclared::NewerStands(version) => Err(outdated(version)),
        _ => Ok(()),
    }
}

async fn create_periodic(
    admin: &RedactedAdmin,
    name: &str,
    values: Values,
) -> Result<PeriodicDeclared, Error> {
    let new = values.into_periodic()?;
    if admin.periodic_job(name).await?.is_some() {
        return Err(name_taken(name));
    }

    admin.declare_periodic(&new).await
}

fn name_taken(name: &str) -> Error {
    Invalid::new("name", format!("`{name}` is already in use")).into()
}

fn outdated(stored_version: i32) -> Error {
    Invalid::new("version", format!("must be at least {stored_version}")).into()
}

fn view(frame: &Frame, object: Object, name: &str, form: &SettingsForm) -> Html<String> {
    let (section, noun, list, action) = match object {
        Object::Kind => (Section::Subscriptions, "job kind", "/subscriptions", "/declare/kind"),
        Object::Periodic => (Section::Periodic, "periodic job", "/periodic", "/declare/periodic"),
        Object::Source => (Section::Sources, "source", "/sources", "/declare/source"),
    };
    let (title, back) = match name {
        "" => (format!("New {noun}"), list.to_owned()),
        _ => (format!("Edit {name}"), format!("{list}/{}", segment(name))),
    };

    let body = html! {
        div .top { h1 { (title) } }
        @if form.current.has("version") { p .lead {
            "If a program declares this " (noun) ", raise the version, or the program's next start \
             will undo your changes."
        } }
        (form.render(&frame.csrf, &address(action, &[("name", name)]), &back, &html! {}))
    };
    frame.page(section, &title, &body)
}
