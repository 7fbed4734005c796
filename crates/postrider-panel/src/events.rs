//! The stream of events.
//!
//! How it fails: a filter that cannot be read is refused with its name. Invariant: the address
//! holds the whole filter, so a page can be sent to a colleague.

use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{EventFilter, EventState, EventSummary, Page};
use postrider::{Glob, Invalid};
use postrider_http::{As, Problem, Viewer};
use serde::Deserialize;

use super::frame::{Frame, Place};
use super::parts::{Table, address, field, looked, none, pager, state, time};
use super::query::PageQuery;
use super::words;

/// What the address asks for.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Asked {
    #[serde(default, rename = "type")]
    type_glob: String,
    #[serde(default)]
    subject: String,
    #[serde(default)]
    tenant: String,
    #[serde(default)]
    state: String,
    before: Option<i64>,
}

fn given(text: &str) -> Option<String> {
    Some(text.trim()).filter(|text| !text.is_empty()).map(str::to_owned)
}

impl Asked {
    fn filter(&self) -> Result<EventFilter, Invalid> {
        Ok(EventFilter {
            type_glob: given(&self.type_glob).map(Glob::parse).transpose()?,
            tenant: given(&self.tenant),
            subject: given(&self.subject),
            state: given(&self.state).map(|word| word.parse()).transpose()?,
            before: self.before,
            look_max: Some(super::LOOK_MAX),
            ..EventFilter::default()
        })
    }

    /// The same question for another state and page.
    fn address(&self, state: &str, before: &str) -> String {
        let query = [
            ("state", state),
            ("type", &self.type_glob),
            ("subject", &self.subject),
            ("tenant", &self.tenant),
            ("before", before),
        ];
        address("/events", &query)
    }

    fn is_any(&self) -> bool {
        self.address("", "") == "/events" && self.state.is_empty() && self.before.is_none()
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(asked): PageQuery<Asked>,
) -> Result<Html<String>, Problem> {
    let mut found = caller.admin().events(&asked.filter()?).await?;
    caller.sight().events(&mut found.items);
    let frame = Frame::of(&caller).await?;
    Ok(frame.page(Place::Events, "Events", &view(&frame, &asked, &found)))
}

fn view(frame: &Frame, asked: &Asked, found: &Page<EventSummary>) -> Markup {
    let tab = |word: &str, name: &str| {
        html! { li { a href=(asked.address(word, ""))
        aria-current=[(asked.state == word).then_some("page")] { (name) } } }
    };
    html! {
        div .top { h1 { "Events" } }
        ul .tabs {
            (tab("", "All"))
            @for state in EventState::ALL {
                (tab(state.as_str(), &state.as_str().replace('_', " "))) }
        }
        form .sift method="get" action="/events" {
            @if !asked.state.is_empty() { input type="hidden" name="state" value=(asked.state); }
            (field("type", "Type", &asked.type_glob, "order.*"))
            (field("subject", "Subject", &asked.subject, "order:42"))
            (field("tenant", "Tenant", &asked.tenant, ""))
            button { "Filter" }
        }
        div #events data-live { (list(frame, asked, found)) }
    }
}

fn list(frame: &Frame, asked: &Asked, found: &Page<EventSummary>) -> Markup {
    if found.items.is_empty() && found.next.is_none() {
        return empty(asked);
    }
    let mut table = Table::new(&["Event", "Subject", "State", "Tenant", "Recorded"]).dense();
    for event in &found.items {
        table.row([
            html! { a href=(format!("/events/{}", event.seq)) { (event.event_type) }
            span .sub { (words::number(event.seq)) } },
            html! { span { (words::short(&event.subject, 80)) } },
            html! { span { (state(event.state.as_str()))
            @if let Some(error) = &event.last_error {
                span .sub .bad-text { (words::short(error, 120)) } } } },
            html! { (event.tenant) },
            time(event.occurred_at, frame.now),
        ]);
    }
    let newest = asked.before.map(|_| asked.address(&asked.state, ""));
    let older = found.next.map(|next| asked.address(&asked.state, &next.to_string()));
    let note = looked(found, EventFilter::default().limit);
    html! {
        div .paper .rows { (table.render("Events, newest first")) (pager(newest, older, note)) }
    }
}

fn empty(asked: &Asked) -> Markup {
    match asked.state.as_str() {
        "poisoned" => none(
            "No event is poisoned",
            "An event whose fan-out fails five times is set aside here, so that it blocks no \
             other. You then requeue it or skip it.",
            &[],
        ),
        "failing" => {
            none("No fan-out is failing", "Those that fail are tried again from here.", &[])
        }
        "owed" => none("Nothing is owed", "Every event was given to its subscribers.", &[]),
        _ if asked.is_any() => none(
            "No events yet",
            "An event is recorded in the transaction of the change that it tells of.",
            &["postrider types declare order.placed\n\
               postrider record order.placed order:42 --data '{\"amount\": 12}'"],
        ),
        _ => none(
            "No event matches",
            "In a type * stands for one segment and ** for any number of them: order.* matches \
             order.placed. Subjects and tenants match as a whole.",
            &[],
        ),
    }
}
