//! An endpoint's deliveries, newest event first.
//!
//! An unknown state is rejected. Invariant: the filter is part of the URL.

use std::collections::HashMap;

use maud::{Markup, html};
use postrider::ErrorKind;
use postrider::admin::{EventRef, JobView, Page, StateCount, Waiting};
use postrider::webhook::{Delivered, DeliveryFilter, DeliverySearch};
use postrider_http::Problem;
use serde::Deserialize;

use super::EndpointContext;
use crate::display;
use crate::parts::{Table, address, empty_state, field, pager, state_tab, time};
use crate::query::non_empty;

/// The query parameters that filter the deliveries.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    pub(super) state: String,
    #[serde(default)]
    pub(super) event: String,
    #[serde(default)]
    pub(super) subject: String,
    pub(super) before: Option<i64>,
    pub(super) did: Option<String>,
}

/// The number of deliveries per page.
const PAGE_SIZE: i64 = 25;

/// The state tabs: query value and label.
const STATES: [(&str, &str); 5] = [
    ("", "All"),
    ("completed", "delivered"),
    ("pending", "waiting"),
    ("running", "running"),
    ("discarded", "discarded"),
];

/// A page of deliveries, with its explanations.
pub(super) struct Log {
    found: Page<Delivered>,
    waiting: HashMap<i64, Waiting>,
    /// The deliveries in each state. Empty during a search, because the counts ignore it.
    counts: Vec<StateCount>,
    /// Why the event that was searched for has no delivery.
    why: Option<String>,
}

pub(super) async fn read(ctx: &EndpointContext, id: i64, params: &Params) -> Result<Log, Problem> {
    let state = non_empty(&params.state).map(|word| word.parse::<JobView>()).transpose()?;
    let event = non_empty(&params.event).map(|text| text.parse::<EventRef>()).transpose();
    let event = event.map_err(|_| {
        Problem::invalid("event", "this is not an event id; copy the `webhook-id` of a request")
    })?;

    let filter = DeliveryFilter { state, before: params.before, limit: PAGE_SIZE };
    let search = DeliverySearch::default().event(event).subject(non_empty(&params.subject));
    let found = ctx.endpoints.search_deliveries(id, &filter, &search).await?;
    let ids: Vec<i64> = found.items.iter().map(|item| item.id).collect();
    let waiting = ctx.endpoints.waiting(&ids).await?;

    let mut why = None;
    // Only operators are told why an event has no delivery, because tenants must not learn about
    // internal events.
    if let Some(event) = event.filter(|_| ids.is_empty() && ctx.sees_tenants()) {
        why = match ctx.endpoints.trail(id, event).await {
            Ok(trail) => trail.recipient.why.map(|why| why.sentence),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                Some(format!("event {event} does not exist, or has expired"))
            }
            Err(error) => return Err(error.into()),
        };
    }

    let is_search = event.is_some() || non_empty(&params.subject).is_some();
    let counts = if is_search { Vec::new() } else { ctx.endpoints.delivery_counts(id).await? };
    Ok(Log { found, waiting, counts, why })
}

pub(super) fn view(ctx: &EndpointContext, id: i64, params: &Params, log: &Log) -> Markup {
    let at = |state: &str, before: &str| {
        let event = params.event.as_str();
        let subject = params.subject.as_str();
        let query = [("state", state), ("event", event), ("subject", subject), ("before", before)];
        address(&ctx.at(id, ""), &query)
    };

    let older = log.found.next.map(|next| at(&params.state, &next.to_string()));
    let note = if older.is_some() && !params.subject.is_empty() {
        "Each page searches up to 10,000 deliveries; older ones may also match."
    } else {
        ""
    };

    html! {
        div .head { h2 { "Deliveries" } }
        ul #states .tabs data-live { @for (word, name) in STATES {
            @let count = log.counts.iter().find(|count| count.state.as_str() == word);
            @let name = ctx.word(name);
            (state_tab(&at(word, ""), name, params.state == word, count.map(|count| count.jobs)))
        } }
        form .sift method="get" action=(ctx.at(id, "")) {
            @if !params.state.is_empty() { input type="hidden" name="state" value=(params.state); }
            (field("event", "Event id", &params.event, ""))
            (field("subject", "Subject", &params.subject, "order:42"))
            button { "Find" }
        }
        div #deliveries data-live {
            @if let Some(why) = &log.why {
                (empty_state("No delivery of this event", &display::sentence(why), &[]))
            } @else if log.found.items.is_empty() && older.is_none() {
                (empty(params))
                @if ctx.sees_tenants() && !params.subject.is_empty() { p {
                    a href=(address("/events", &[("subject", &params.subject)])) {
                        "Find events with this subject"
                    }
                    " to see what became of them."
                } }
            } @else { div .paper .rows {
                @if !log.found.items.is_empty() { (table(ctx, id, log)) }
                (pager(params.before.map(|_| at(&params.state, "")), older, note))
            } }
        }
    }
}

fn table(ctx: &EndpointContext, id: i64, log: &Log) -> Markup {
    let mut table = Table::new(&["Event", "State", "Response", "Attempt", "When"]).brief();
    for item in &log.found.items {
        let label = item.event_type.as_deref().unwrap_or("expired event");
        table.row([
            html! {
                a href=(ctx.at(id, &format!("/deliveries/{}", item.id))) { (label) }
                span .sub { (display::truncate(item.subject.as_deref().unwrap_or_default(), 80)) }
            },
            ctx.state(item.state.as_str()),
            html! { span {
                @if let Some(status) = item.status {
                    span .bad-text[status >= 300] { (status) }
                    @if let Some(took) = item.took_ms { "\u{a0}in\u{a0}" (display::span(took)) }
                } @else if let Some(error) = &item.last_error {
                    span .bad-text { (display::error_line(error, 100)) }
                }
            } },
            html! { span { (item.attempt) @if item.has_uncounted_tries() { "\u{a0}counted" } } },
            match log.waiting.get(&item.id) {
                Some(waiting) => html! { span .wait { (waiting.sentence) } },
                None => when(ctx, item),
            },
        ]);
    }
    table.render("Deliveries, newest event first")
}

/// Renders when the delivery finished, or when its next attempt is due.
fn when(ctx: &EndpointContext, item: &Delivered) -> Markup {
    html! { span {
        @match (item.finished_at, item.due_at) {
            (Some(finished), _) => (time(finished, ctx.now())),
            (None, Some(due)) if due > ctx.now() => { "next " (time(due, ctx.now())) }
            (None, Some(_)) if item.state != JobView::Running => "queued",
            _ => {},
        }
    } }
}

fn empty(params: &Params) -> Markup {
    match params.state.as_str() {
        "" if params.before.is_none() && params.event.is_empty() && params.subject.is_empty() => {
            empty_state(
                "No deliveries yet",
                "New events that match this endpoint appear here, with each attempt's response and \
             duration. Send a test to check that the receiver is reachable.",
                &[],
            )
        }
        _ => empty_state(
            "No matching deliveries",
            "By default, successful deliveries are kept for 24 hours and failed ones for 7 days.",
            &[],
        ),
    }
}
