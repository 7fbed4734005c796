//! Starting a replay: a form, a count of the selected events, then the action.
//!
//! A rejected form is shown again with the error. Invariant: the page that starts a replay has no
//! inputs, so it sends the selection that was counted.

use std::time::Duration;

use axum::Form;
use axum::http::StatusCode;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{NewReplay, ReplayPreview};
use postrider::fields::{FieldKind, parse_time};
use postrider::{Error, Globs, Invalid};
use postrider_http::{As, Operator, Path, Problem};
use serde::Deserialize;

use crate::frame::{Frame, Section};
use crate::parts::{address, facts, prose, subscription_path};
use crate::query::PageQuery;
use crate::{display, flash};

/// How long the count may take.
const COUNT_TIMEOUT: Duration = Duration::from_secs(2);

/// The ways to write a starting point.
pub(crate) const SINCE_HELP: &str =
    "`beginning`, an age such as `2d`, a time such as `2027-01-31T06:00:00Z`, or an event's id.";

/// The entered values.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Entered {
    since: String,
    until: String,
    types: String,
    key: String,
    tenant: String,
    rate: String,
    missed_only: bool,
    /// Whether to count the events instead of showing the form.
    count: bool,
}

impl Entered {
    /// Returns the name, label, help and value of each text input.
    fn inputs(&self) -> [(&'static str, &'static str, &'static str, &str); 6] {
        [
            ("since", "Since", SINCE_HELP, self.since.as_str()),
            ("until", "Until", "An age or a time. Empty for no end.", self.until.as_str()),
            ("types", "Event types", "Globs. Empty for all that it receives.", self.types.as_str()),
            ("key", "Key", "The ordering key, by default the subject.", self.key.as_str()),
            ("tenant", "Tenant", "Empty for all tenants.", self.tenant.as_str()),
            ("rate", "Events per second", "Empty for no limit.", self.rate.as_str()),
        ]
    }

    fn parse(&self, subscription: &str) -> Result<NewReplay, Invalid> {
        let given = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
        let mut new = NewReplay::new(subscription, self.since.parse()?);

        let until = given(&self.until).as_deref().map(parse_time).transpose();
        new.until = until.map_err(|problem| Invalid::new("until", problem))?;

        new.types = Globs::parse(FieldKind::Globs.split(&self.types))?;
        new.key = given(&self.key);
        new.tenant = given(&self.tenant);
        new.missed_only = self.missed_only;

        let rate = given(&self.rate).as_deref().map(str::parse::<i32>).transpose();
        new.rate = rate.map_err(|_| Invalid::new("rate", "must be a number from 1 to 1000000"))?;
        Ok(new)
    }
}

/// Returns the path of the form.
pub(crate) fn path(subscription: &str) -> String {
    format!("{}/replay", subscription_path(subscription))
}

pub(crate) async fn page(
    caller: As<Operator>,
    Path(name): Path<String>,
    PageQuery(entered): PageQuery<Entered>,
) -> Result<(StatusCode, Html<String>), Problem> {
    if caller.redacted().subscription(&name).await?.is_none() {
        return Err(Problem::not_found(format!("there is no subscription `{name}`")));
    }

    let frame = Frame::of(&caller).await?;
    let counted = match entered.parse(&name) {
        _ if !entered.count => Ok(None),
        Ok(new) => caller.redacted().preview_replay(&new, COUNT_TIMEOUT).await.map(Some),
        Err(invalid) => Err(Error::from(invalid)),
    };
    let (status, content) = match counted {
        Ok(None) => (StatusCode::OK, form(&name, &entered, None)),
        Ok(Some(preview)) => (StatusCode::OK, confirm(&frame, &name, &entered, &preview)),
        Err(error) if error.field().is_none() => return Err(error.into()),
        Err(error) => (StatusCode::BAD_REQUEST, form(&name, &entered, Some(&error))),
    };

    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/subscriptions" { "Subscriptions" } " / "
                a href=(subscription_path(&name)) { (name) } " / replay" }
            h1 { "Replay past events to " (name) }
        }
        (content)
    };
    Ok((status, frame.page(Section::Subscriptions, "Replay", &body)))
}

fn form(name: &str, entered: &Entered, error: Option<&Error>) -> Markup {
    html! {
        @if let Some(error) = error {
            p .said .refused role="alert" { (prose(&display::sentence(&error.to_string()))) }
        }
        form .paper .pad .ask method="get" action=(path(name)) {
            input type="hidden" name="count" value="true";
            @for (key, title, help, text) in entered.inputs() { div .setting {
                label { (title) @if key == "since" { " (required)" }
                    input name=(key) value=(text) required[key == "since"] autocomplete="off";
                }
                small .soft { (prose(help)) }
            } }
            label .tick {
                input type="checkbox" name="missed_only" value="true" checked[entered.missed_only];
                "Only events for which the subscription never got a job"
            }
            div {
                button .main { "Count events" } " "
                a .button href=(subscription_path(name)) { "Back" }
            }
        }
    }
}

fn confirm(frame: &Frame, name: &str, entered: &Entered, preview: &ReplayPreview) -> Markup {
    let events = display::many(preview.events, "event", "events");
    let events = if preview.is_complete { events } else { format!("at least {events}") };

    let mut values = entered.inputs().map(|(key, _, _, text)| (key, text)).to_vec();
    values.extend(entered.missed_only.then_some(("missed_only", "true")));
    let given = entered.inputs().map(|(_, title, _, text)| (title, html! { (text) }));
    let oldest = preview.oldest_at.map(display::timestamp).unwrap_or_default();
    let selection = facts(given.into_iter().chain([
        ("Missed only", html! { @if entered.missed_only { "yes" } }),
        ("Matches", html! { (events) }),
        ("Oldest", html! { (oldest) }),
    ]));

    html! { form .paper .pad .ask method="post" action=(path(name)) {
        input type="hidden" name="csrf" value=(frame.csrf);
        @for (key, text) in &values { input type="hidden" name=(key) value=(text); }
        (selection)
        p { "Events keep their ids and are marked as replayed. Other subscribers get nothing." }
        div {
            @if preview.events > 0 || !preview.is_complete {
                button .main { "Replay " (events) } " "
            }
            a .button href=(address(&path(name), &values)) { "Change selection" }
        }
    } }
}

pub(crate) async fn submit(
    caller: As<Operator>,
    Path(name): Path<String>,
    Form(entered): Form<Entered>,
) -> Result<Response, Problem> {
    let new = entered.parse(&name)?;
    caller.redacted().start_replay(&new).await?;
    Ok(flash::redirect(&subscription_path(&name), "replay-started"))
}
