//! The form for a subscription to a sink, made of what the sink says of its settings.
//!
//! How it fails: 404 for a sink that this program does not have; what is refused comes back in the
//! form, with the reason and all that was typed but secrets. Invariant: a secret is never shown.

use std::collections::BTreeMap;

use axum::Form;
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse as _, Response};
use maud::{Markup, html};
use postrider::admin::SubscriptionInfo;
use postrider::{Error, Setting, SettingKind, Settings, SinkType, Subscription};
use postrider_http::{Administrator, As, Path, Problem};

use super::frame::{Frame, Place};
use super::{done, subscriptions, words};

/// What is typed, by the names of the fields.
type Typed = BTreeMap<String, String>;

pub(super) async fn new(
    caller: As<Administrator>,
    Path(kind): Path<String>,
) -> Result<Html<String>, Problem> {
    let frame = Frame::of(&caller).await?;
    Ok(view(&frame, known(&caller, &kind)?, &Typed::new(), None))
}

pub(super) async fn create(
    caller: As<Administrator>,
    Path(kind): Path<String>,
    Form(typed): Form<Typed>,
) -> Result<Response, Problem> {
    let sink = known(&caller, &kind)?;
    match subscribe(&caller, sink, &typed).await {
        Ok(info) => Ok(done::go(&subscriptions::path(&info.declared.name), "subscribed")),
        Err(error) if error.field().is_some() => {
            let why = words::sentence(&error.to_string());
            let frame = Frame::of(&caller).await?;
            Ok((StatusCode::BAD_REQUEST, view(&frame, sink, &typed, Some(&why))).into_response())
        }
        Err(error) => Err(error.into()),
    }
}

fn known<'a>(caller: &'a As<Administrator>, kind: &str) -> Result<&'a SinkType, Problem> {
    let found = caller.admin().sinks().iter().find(|sink| sink.kind.as_str() == kind);
    found.ok_or_else(|| Problem::not_found(format!("this program has no sink `{kind}`")))
}

async fn subscribe(
    caller: &As<Administrator>,
    sink: &SinkType,
    typed: &Typed,
) -> Result<SubscriptionInfo, Error> {
    let text = |name: &str| typed.get(name).map_or("", String::as_str).trim();
    let value = |setting: &Setting| (setting.name, text(&field(setting)).to_owned());
    let given = sink.settings.iter().map(value).filter(|(_, value)| !value.is_empty());
    let new = Subscription::new(text("name"), text("types").split_whitespace())?;
    let new = new.sink(sink.kind, given.collect::<Settings>());
    caller.admin().create_subscription(&new).await
}

/// The name of the field of a setting.
fn field(setting: &Setting) -> String {
    format!("set.{}", setting.name)
}

fn view(frame: &Frame, sink: &SinkType, typed: &Typed, refused: Option<&str>) -> Html<String> {
    let (kind, text) =
        (sink.kind.as_str(), |name: &str| typed.get(name).map_or("", String::as_str));
    let body = html! {
        div .top {
            nav .crumb aria-label="Where this is" {
                a href="/subscriptions" { "Subscriptions" } " / new" }
            h1 { "New subscription to " (kind) }
        }
        @if let Some(why) = refused { p .said .refused role="alert" { (why) } }
        form .paper .pad .ask method="post" action=(format!("/sinks/{kind}")) {
            input type="hidden" name="csrf" value=(frame.proof);
            p { (sink.summary)
                @if sink.kind.is_external() { " It gets types that were declared as external." } }
            label { "Name"
                input name="name" value=(text("name")) required maxlength="128"
                    placeholder="orders.out";
            }
            label { "Types, with spaces between: * is one part of a name, ** any number of them"
                input name="types" value=(text("types")) required placeholder="order.**";
            }
            @for setting in &sink.settings { (input(setting, text(&field(setting)))) }
            div { button .main { "Create" } " " a .button href="/subscriptions" { "Back" } }
        }
    };
    frame.page(Place::Subscriptions, "New subscription", &body)
}

/// The field of a setting, with what was typed there before.
fn input(setting: &Setting, typed: &str) -> Markup {
    let default = setting.default.unwrap_or_default();
    let choices: &[&str] = match setting.kind {
        SettingKind::Choice(words) => words,
        // The empty choice leaves the setting out.
        SettingKind::Flag if default.is_empty() && !setting.required => &["", "false", "true"],
        SettingKind::Flag => &["false", "true"],
        _ => &[],
    };
    // A URL with a password has to be typed again.
    let has_login = matches!(setting.kind, SettingKind::Url(_)) && typed.contains('@');
    html! {
        label { (setting.name) ": " (setting.help)
            @if setting.kind == SettingKind::Secret {
                // It may have lines, which a field for passwords would join.
                textarea .masked name=(field(setting)) rows="2" autocomplete="off" {}
            } @else if choices.is_empty() {
                input name=(field(setting)) value=(if has_login { "" } else { typed })
                    placeholder=(default) required[setting.required] autocomplete="off";
            } @else {
                select name=(field(setting)) { @for word in choices {
                    @let chosen = if typed.is_empty() { default } else { typed };
                    option value=(word) selected[*word == chosen] {
                        (if word.is_empty() { "not set" } else { word })
                    }
                } }
            }
        }
    }
}
