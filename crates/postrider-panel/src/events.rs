//! The event list.
//!
//! The error for an invalid filter names it. Invariant: all filters are in the URL, so pages can be
//! shared.

use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Markup, html};
use postrider::admin::{Count, EventFilter, EventRef, EventSearch, EventState, EventSummary, Page};
use postrider::{Glob, Invalid};
use postrider_http::{As, Problem, Viewer, split_id};
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::parts::{Table, address, empty_state, field, pager, scan_note, state, state_tab, time};
use super::query::{PageQuery, non_empty};
use super::{display, query};

/// The scope of a search by error.
const ERRORS_SEARCHED: &str = "The search covers the newest 50,000 failed attempts and discarded \
                               jobs. Jobs that later succeeded are left out.";

/// The page's query parameters.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    id: String,
    #[serde(default)]
    key: String,
    #[serde(default)]
    error: String,
    #[serde(default)]
    since: String,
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

impl Params {
    fn filter(&self) -> Result<EventFilter, Invalid> {
        Ok(EventFilter {
            type_glob: non_empty(&self.type_glob).map(Glob::parse).transpose()?,
            tenant: non_empty(&self.tenant),
            subject: non_empty(&self.subject),
            state: non_empty(&self.state).map(|word| word.parse()).transpose()?,
            since: query::time_filter("since", &self.since)?,
            before: self.before,
            look_max: Some(super::SCAN_MAX),
            ..EventFilter::default()
        })
    }

    /// Builds the URL for another state and page, keeping the other filters.
    fn address(&self, state: &str, before: &str) -> String {
        let query = [
            ("state", state),
            ("type", &self.type_glob),
            ("subject", &self.subject),
            ("tenant", &self.tenant),
            ("key", &self.key),
            ("error", &self.error),
            ("since", &self.since),
            ("before", before),
        ];
        address("/events", &query)
    }

    fn is_search(&self) -> bool {
        self.address("", "") != "/events"
    }

    fn is_unfiltered(&self) -> bool {
        !self.is_search() && self.state.is_empty() && self.before.is_none()
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Response, Problem> {
    if let Some(id) = non_empty(&params.id) {
        if let (Some(_), (Some(name), id)) = (caller.database(), split_id(&id)) {
            let event: EventRef = id.parse()?;
            return Ok(Redirect::to(&format!("/db/{name}/events/{event}")).into_response());
        }
        let event: EventRef = id.replace(',', "").parse()?;
        return Ok(Redirect::to(&format!("/events/{event}")).into_response());
    }

    let search = EventSearch::default().key(non_empty(&params.key)).error(non_empty(&params.error));
    let found = caller.redacted().search_events(&params.filter()?, &search).await?;
    // A search shows no counts, because they would cover all events and not its matches.
    let counts =
        if params.is_search() { Vec::new() } else { caller.redacted().event_counts().await? };

    let frame = Frame::of(&caller).await?;
    let body = view(&frame, &params, &found, &counts);
    Ok(frame.page(Section::Events, "Events", &body).into_response())
}

fn view(
    frame: &Frame,
    params: &Params,
    found: &Page<EventSummary>,
    counts: &[(EventState, Count)],
) -> Markup {
    let tab = |word: &str, name: &str| {
        let count = counts.iter().find(|(state, _)| state.as_str() == word);
        state_tab(&params.address(word, ""), name, params.state == word, count.map(|found| found.1))
    };
    html! {
        div .top { h1 { "Events" } div .acts {
            a .button href="/retention" { "Retention" }
            @if frame.is_admin { a .button href="/erase" { "Erase data…" } }
        } }
        ul #states .tabs data-live[!counts.is_empty()] {
            (tab("", "All"))
            @for state in EventState::ALL {
                (tab(state.as_str(), &state.as_str().replace('_', " "))) }
        }
        form .sift method="get" action="/events" {
            @if !params.state.is_empty() { input type="hidden" name="state" value=(params.state); }
            (field("type", "Type", &params.type_glob, "order.*"))
            (field("subject", "Subject", &params.subject, "order:42"))
            (field("tenant", "Tenant", &params.tenant, ""))
            (field("key", "Key", &params.key, ""))
            (field("error", "Error contains", &params.error, "timed out"))
            (field("id", "Id or number", "", ""))
            (field("since", "Since", &params.since, "12h"))
            button { "Filter" }
        }
        // A search by error is too expensive to repeat every few seconds.
        div #events data-live[params.error.trim().is_empty()] { (list(frame, params, found)) }
    }
}

fn list(frame: &Frame, params: &Params, found: &Page<EventSummary>) -> Markup {
    if found.items.is_empty() && found.next.is_none() {
        return empty(params);
    }
    let mut table = Table::new(&["Event", "Subject", "State", "Tenant", "Recorded"]).brief();
    for event in &found.items {
        table.row([
            html! { a href=(format!("/events/{}", event.seq)) { (event.event_type) }
            span .sub { (frame.seq(event.seq)) } },
            html! { span { (display::truncate(&event.subject, 80)) }
            @if let Some(error) = &event.last_error {
                span .sub .bad-text { (display::error_line(error, 120)) } } },
            state(event.state.as_str()),
            html! { span { (event.tenant) } },
            time(event.occurred_at, frame.now),
        ]);
    }

    let newest = params.before.map(|_| params.address(&params.state, ""));
    let older = found.next.map(|next| params.address(&params.state, &next.to_string()));
    let note = match params.error.trim() {
        "" => scan_note(found, EventFilter::default().limit),
        _ => ERRORS_SEARCHED,
    };

    let states: Vec<&str> = found.items.iter().map(|event| event.state.as_str()).collect();
    html! {
        (super::glossary::legend(&states))
        div .paper .rows { (table.render("Events, newest first")) (pager(newest, older, note)) }
    }
}

fn empty(params: &Params) -> Markup {
    match params.state.as_str() {
        _ if !params.error.trim().is_empty() => {
            empty_state("No matching events", ERRORS_SEARCHED, &[])
        }
        "poisoned" => empty_state(
            "No poisoned events",
            "An event whose fan-out fails five times is set aside here so that it does not block \
             others. You can then requeue or skip it.",
            &[],
        ),
        "failing" => empty_state(
            "No failing fan-outs",
            "Events appear here while their fan-out is retried.",
            &[],
        ),
        "owed" => empty_state(
            "No owed events",
            "An event is owed from when it is recorded until its subscribers' jobs are created.",
            &[],
        ),
        _ if params.is_unfiltered() => empty_state(
            "No events yet",
            "Record an event in the same transaction as the change it describes.",
            &["postrider types declare order.placed\n\
               postrider record order.placed order:42 --data '{\"amount\": 12}'"],
        ),
        _ => empty_state(
            "No matching events",
            "In a type, * matches one segment and ** any number of segments: order.* matches \
             order.placed. Subjects, keys and tenants must match exactly.",
            &[],
        ),
    }
}
