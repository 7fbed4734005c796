//! The form for subscribing a sink, generated from the sink's setting definitions.
//!
//! Returns 404 for a sink that is not in this build. A rejected form is shown again with the error
//! and the entered values. Invariant: secrets are never shown.

use std::collections::BTreeMap;

use axum::Form;
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse as _, Response};
use maud::{Markup, html};
use postrider::admin::SubscriptionInfo;
use postrider::{Error, Setting, SettingKind, Settings, SinkType, Subscription};
use postrider_http::{Administrator, As, Path, Problem};

use super::frame::{Frame, Section};
use super::{display, flash, subscriptions};

/// The submitted values, by field name.
type FormValues = BTreeMap<String, String>;

pub(super) async fn new(
    caller: As<Administrator>,
    Path(kind): Path<String>,
) -> Result<Html<String>, Problem> {
    let frame = Frame::of(&caller).await?;
    Ok(view(&frame, find_sink(&caller, &kind)?, &FormValues::new(), None))
}

pub(super) async fn create(
    caller: As<Administrator>,
    Path(kind): Path<String>,
    Form(values): Form<FormValues>,
) -> Result<Response, Problem> {
    let sink = find_sink(&caller, &kind)?;
    match subscribe(&caller, sink, &values).await {
        Ok(info) => Ok(flash::redirect(&subscriptions::path(&info.declared.name), "subscribed")),
        Err(error) if error.field().is_some() => {
            let why = display::sentence(&error.to_string());
            let frame = Frame::of(&caller).await?;
            Ok((StatusCode::BAD_REQUEST, view(&frame, sink, &values, Some(&why))).into_response())
        }
        Err(error) => Err(error.into()),
    }
}

fn find_sink<'a>(caller: &'a As<Administrator>, kind: &str) -> Result<&'a SinkType, Problem> {
    let found = caller.admin().sinks().iter().find(|sink| sink.kind.as_str() == kind);
    found.ok_or_else(|| Problem::not_found(format!("this build has no sink `{kind}`")))
}

async fn subscribe(
    caller: &As<Administrator>,
    sink: &SinkType,
    values: &FormValues,
) -> Result<SubscriptionInfo, Error> {
    let text = |name: &str| values.get(name).map_or("", String::as_str).trim();
    let value = |setting: &Setting| (setting.name, text(&field(setting)).to_owned());
    let provided = sink.settings.iter().map(value).filter(|(_, value)| !value.is_empty());
    let new = Subscription::new(text("name"), text("types").split_whitespace())?;
    let new = new.sink(sink.kind, provided.collect::<Settings>());
    caller.admin().create_subscription(&new).await
}

/// Returns the form field name of a setting.
fn field(setting: &Setting) -> String {
    format!("set.{}", setting.name)
}

fn view(
    frame: &Frame,
    sink: &SinkType,
    values: &FormValues,
    refused: Option<&str>,
) -> Html<String> {
    let (kind, text) =
        (sink.kind.as_str(), |name: &str| values.get(name).map_or("", String::as_str));
    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/subscriptions" { "Subscriptions" } " / new" }
            h1 { "New subscription to " (kind) }
        }
        @if let Some(why) = refused { p .said .refused role="alert" { (why) } }
        form .paper .pad .ask method="post" action=(format!("/sinks/{kind}")) {
            input type="hidden" name="csrf" value=(frame.csrf);
            p { (sink.summary)
                @if sink.kind.is_external() { " It receives only types declared as external." } }
            label { "Name"
                input name="name" value=(text("name")) required maxlength="128"
                    placeholder="orders.out";
            }
            label { "Event types, separated by spaces (* matches one segment, ** any number)"
                input name="types" value=(text("types")) required placeholder="order.**";
            }
            @for setting in &sink.settings { (input(setting, text(&field(setting)))) }
            div { button .main { "Create" } " " a .button href="/subscriptions" { "Back" } }
        }
    };
    frame.page(Section::Subscriptions, "New subscription", &body)
}

/// Renders a setting's input, with the previously entered value.
fn input(setting: &Setting, values: &str) -> Markup {
    let default = setting.default.unwrap_or_default();
    let choices: &[&str] = match setting.kind {
        SettingKind::Choice(text) => text,
        // The empty choice leaves the setting out.
        SettingKind::Flag if default.is_empty() && !setting.required => &["", "false", "true"],
        SettingKind::Flag => &["false", "true"],
        _ => &[],
    };
    // A URL with a password has to be typed again.
    let has_login = matches!(setting.kind, SettingKind::Url(_)) && values.contains('@');
    html! {
        label { (setting.name) ": " (setting.help)
            @if setting.kind == SettingKind::Secret {
                // A secret can have several lines, which a password input would join.
                textarea .masked name=(field(setting)) rows="2" autocomplete="off" {}
            } @else if choices.is_empty() {
                input name=(field(setting)) value=(if has_login { "" } else { values })
                    placeholder=(default) required[setting.required] autocomplete="off";
            } @else {
                select name=(field(setting)) { @for word in choices {
                    @let chosen = if values.is_empty() { default } else { values };
                    option value=(word) selected[*word == chosen] {
                        (if word.is_empty() { "not set" } else { word })
                    }
                } }
            }
        }
    }
}
