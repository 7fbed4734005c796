//! The form for a new subscription, with the settings of its sink.
//!
//! Returns 404 for a sink that is not in this build. A rejected form is shown again with the error
//! and the entered values. Invariant: secrets are never shown.

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Since, SubscriptionInfo};
use postrider::fields::{FieldKind, SUBSCRIPTION};
use postrider::{Error, Setting, SettingKind, SinkKind};
use postrider_http::{As, Operator, Path, Problem};

use super::flash;
use super::form::{Entered, SettingsForm};
use super::frame::{Frame, Section};
use super::parts::subscription_path;
use super::replays::start::SINCE_HELP;

/// The sink to subscribe.
struct Sink<'a> {
    kind: SinkKind,
    summary: &'a str,
    settings: &'a [Setting],
}

pub(super) async fn new(
    caller: As<Operator>,
    Path(kind): Path<String>,
) -> Result<Html<String>, Problem> {
    let frame = Frame::of(&caller).await?;
    Ok(view(&frame, &find_sink(&caller, &kind)?, &form(Entered::new())))
}

pub(super) async fn create(
    caller: As<Operator>,
    Path(kind): Path<String>,
    Form(entered): Form<Entered>,
) -> Result<Response, Problem> {
    let sink = find_sink(&caller, &kind)?;
    let form = form(entered);
    let code = if start(&form).is_some() { "backfilling" } else { "subscribed" };
    match subscribe(&caller, &sink, &form).await {
        Ok(info) => Ok(flash::redirect(&subscription_path(&info.declared.name), code)),
        Err(error) => {
            let frame = Frame::of(&caller).await?;
            form.reject(error, |form| view(&frame, &sink, form))
        }
    }
}

/// Finds a sink, and checks that the caller may subscribe it.
fn find_sink<'a>(caller: &'a As<Operator>, name: &str) -> Result<Sink<'a>, Problem> {
    let plain = |kind, summary| Sink { kind, summary, settings: &[] };
    let sink = match caller.redacted().sinks().iter().find(|sink| sink.kind.as_str() == name) {
        Some(sink) => Sink { kind: sink.kind, summary: sink.summary, settings: &sink.settings },
        None if name == "handler" => plain(SinkKind::Handler, "Your program handles the jobs."),
        None if name == "pull" => plain(SinkKind::Pull, "Clients fetch the jobs over HTTP."),
        None => return Err(no_such_sink(name)),
    };
    caller.check_sink(sink.kind)?;
    Ok(sink)
}

fn no_such_sink(name: &str) -> Problem {
    let problem = Problem::not_found(format!("this build has no sink `{name}`"));
    match name.parse().ok().map(Error::missing_sink).as_ref().and_then(Error::hint) {
        Some(hint) => problem.hint(hint),
        None => problem,
    }
}

fn form(entered: Entered) -> SettingsForm {
    let mut form = SettingsForm::new(&SUBSCRIPTION, None, entered);
    form.fields.retain(|field| !matches!(field.kind, FieldKind::Sink | FieldKind::SinkSettings));
    form
}

async fn subscribe(
    caller: &As<Operator>,
    sink: &Sink<'_>,
    form: &SettingsForm,
) -> Result<SubscriptionInfo, Error> {
    // A list of choices always sends one. Storing it, although it is the default, would make an
    // older engine refuse the subscription for a setting that it does not know.
    let chosen = sink.settings.iter().filter_map(|setting| {
        let value = entered(form, setting);
        (!value.is_empty() && Some(value) != setting.default).then_some((setting.name, value))
    });

    let mut new = form.changes()?.into_subscription()?;
    new.sink = sink.kind;
    new.settings = chosen.collect();
    let from = start(form).map(|text| Since::parse("from", text)).transpose()?;
    caller.redacted().create_subscription_from(&new, from).await
}

/// Returns the entered point in the past at which the subscription starts, if any.
fn start(form: &SettingsForm) -> Option<&str> {
    form.entered.get("from").map(|text| text.trim()).filter(|text| !text.is_empty())
}

/// Returns the form field name of a setting.
fn field(setting: &Setting) -> String {
    format!("set.{}", setting.name)
}

fn entered<'a>(form: &'a SettingsForm, setting: &Setting) -> &'a str {
    form.entered.get(&field(setting)).map_or("", |text| text.trim())
}

fn view(frame: &Frame, sink: &Sink<'_>, form: &SettingsForm) -> Html<String> {
    let kind = sink.kind.as_str();
    let settings = html! {
        @for setting in sink.settings { (input(setting, entered(form, setting))) }
        div .setting {
            label { "Start from"
                input name="from" value=[start(form)] autocomplete="off";
            }
            small .soft { "Empty for new events only, or " (crate::parts::prose(SINCE_HELP)) }
        }
    };

    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/subscriptions" { "Subscriptions" } " / new" }
            h1 { "New subscription to " (kind) }
        }
        p .lead { (sink.summary)
            @if sink.kind.is_external() { " It receives only types declared as external." } }
        (form.render(&frame.csrf, &format!("/sinks/{kind}"), "/subscriptions", &settings))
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

    // A URL with a login is not shown again, because it may contain a password.
    let has_login = matches!(setting.kind, SettingKind::Url(_)) && values.contains('@');

    html! { div .setting {
        label { (setting.name) @if setting.required { " (required)" }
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
        small .soft { (crate::parts::prose(setting.help)) }
    } }
}
