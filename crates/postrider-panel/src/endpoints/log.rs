//! An endpoint's deliveries, newest event first.
//!
//! An unknown state is rejected. Invariant: the filter is part of the URL.

use maud::{Markup, html};
use postrider::admin::{JobView, Page};
use postrider::webhook::{Delivered, DeliveryFilter};
use postrider_http::Problem;

use super::EndpointContext;
use super::detail::Params;
use crate::display;
use crate::jobs::non_empty;
use crate::parts::{Table, address, empty_state, pager, state, time};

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

pub(super) async fn read(
    ctx: &EndpointContext,
    id: i64,
    params: &Params,
) -> Result<Page<Delivered>, Problem> {
    let state = non_empty(&params.state).map(|word| word.parse::<JobView>()).transpose()?;
    let filter = DeliveryFilter { state, before: params.before, limit: PAGE_SIZE };
    let mut found = ctx.endpoints.deliveries(id, &filter).await?;
    ctx.visibility.deliveries(&mut found.items);
    Ok(found)
}

pub(super) fn view(
    ctx: &EndpointContext,
    id: i64,
    params: &Params,
    found: &Page<Delivered>,
) -> Markup {
    let at = |state: &str, before: &str| {
        address(&ctx.at(id, ""), &[("state", state), ("before", before)])
    };
    let older = found.next.map(|next| at(&params.state, &next.to_string()));
    html! {
        div .head { h2 { "Deliveries" } }
        ul .tabs { @for (word, name) in STATES { li {
            a href=(at(word, "")) aria-current=[(params.state == word).then_some("page")] { (name) }
        } } }
        @if found.items.is_empty() { (empty(params)) }
        @else { div .paper .rows {
            (table(ctx, id, found))
            (pager(params.before.map(|_| at(&params.state, "")), older, ""))
        } }
    }
}

fn table(ctx: &EndpointContext, id: i64, found: &Page<Delivered>) -> Markup {
    let mut table = Table::new(&["Event", "State", "Response", "Attempt", "When"]).dense();
    for item in &found.items {
        let label = item.event_type.as_deref().unwrap_or("expired event");
        table.row([
            html! {
                a href=(ctx.at(id, &format!("/deliveries/{}", item.id))) { (label) }
                span .sub { (display::truncate(item.subject.as_deref().unwrap_or_default(), 80)) }
            },
            state(item.state.as_str()),
            html! { span {
                @if let Some(status) = item.status { (status) }
                @if let Some(took) = item.took_ms { " in " (display::span(took)) }
                @if item.status.is_none() { @if let Some(error) = &item.last_error {
                    span .bad-text { (display::truncate(error, 100)) }
                } }
            } },
            html! { (item.attempt) },
            when(ctx, item),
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
        "" if params.before.is_none() => empty_state(
            "No deliveries yet",
            "New events that match this endpoint appear here, with each attempt's response and \
             duration. Send a test to check that the receiver is reachable.",
            &[],
        ),
        _ => empty_state(
            "No matching deliveries",
            "By default, successful deliveries are kept for 24 hours and discarded ones for 7 \
             days.",
            &[],
        ),
    }
}
