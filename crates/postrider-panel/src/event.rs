//! The event page: its payload and what became of it at each subscription and endpoint.
//!
//! Returns 404 for an unknown event. Invariant: only a failing or poisoned event has action
//! buttons.

mod trail;

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{EventDetail, EventRef, EventState, EventTrail, Requeued, Skipped};
use postrider::{Event, Payload};
use postrider_http::{As, Operator, Path, Problem, Viewer};

use super::frame::{Frame, Section};
use super::parts::{ButtonStyle, address, button, facts, prose, state, time, time_or_none};
use super::query::PageQuery;
use super::{FlashQuery, display, flash};

/// The number of payload bytes shown, to keep pages small. The API returns the rest.
const PAYLOAD_SHOWN: usize = 16 * 1024;

fn missing(event: EventRef) -> Problem {
    Problem::not_found(format!("there is no event {event}"))
        .hint("events are deleted after their retention period, 7 days by default")
}

pub(super) async fn page(
    caller: As<Viewer>,
    Path(event): Path<String>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let event: EventRef = event.parse()?;
    let found = caller.redacted().event_trail(event).await?.ok_or_else(|| missing(event))?;
    let frame = Frame::of(&caller).await?.with_flash(did.code());
    let title = match &found.detail.event {
        Some(event) => format!("{} {}", event.event_type, display::truncate(&event.subject, 60)),
        None => format!("Event {}", found.detail.seq),
    };
    Ok(frame.page(Section::Events, &title, &view(&frame, &found)))
}

fn view(frame: &Frame, trail: &EventTrail) -> Markup {
    let found = &trail.detail;
    let name = found.event.as_ref().map_or("Deleted event", |event| &event.event_type);
    let failure = found
        .failure
        .as_ref()
        .filter(|failure| failure.attempts > 0 || failure.last_error.is_some());

    html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href="/events" { "Events" } " / "
                (frame.id(found.seq)) }
            h1 { (name) @if let Some(event) = &found.event {
                " " span .soft { (display::truncate(&event.subject, 60)) } } }
            span #state data-live {
                @if found.state == EventState::FannedOut { (trail::badge(trail.outcome)) }
                @else { (state(found.state.as_str())) }
            }
            @if frame.may_act && found.failure.is_some() { (actions(frame, found)) }
        }
        p #summary .lead data-live { (prose(&display::sentence(&trail.summary))) }
        div #meaning data-live { @if found.state != EventState::FannedOut {
            (crate::glossary::legend(&[found.state.as_str()])) } }
        @if let Some(failure) = failure { section #failure data-live {
            div .head { h2 { "Fan-out failed" } span .note {
                (display::many(failure.attempts.into(), "attempt", "attempts"))
                @if let Some(at) = failure.retry_at { ", next attempt " (time(at, frame.now)) }
                @if failure.poisoned_at.is_some() { "; requeue or skip it" }
            } }
            pre tabindex="0" { (failure.last_error.as_deref().unwrap_or("no error was recorded")) }
        } }
        @if found.event.is_some() { (trail::view(frame, trail)) }
        @if let Some(event) = &found.event { div .two {
            section { div .head { h2 { "Data" } }
                @if event.headers.contains_key("postrider-erased") {
                    div .paper .pad .soft { "The payload was erased." }
                } @else { (payload(&event.payload)) }
            }
            section { div .head { h2 { "Event" } } div .paper .pad {
                (about(frame, event, found)) } }
        } }
    }
}

fn actions(frame: &Frame, found: &EventDetail) -> Markup {
    let action = |word: &str| format!("/events/{}/{word}", found.seq);
    html! {
        div .acts {
            (button(&frame.csrf, &action("requeue"), "Requeue", ButtonStyle::Primary, ""))
            (button(&frame.csrf, &action("skip"), "Skip", ButtonStyle::Danger, ""))
        }
    }
}

/// Renders a payload as it was recorded, truncated if it is long.
pub(super) fn payload(payload: &Payload) -> Markup {
    match payload {
        Payload::Json(text) => json(text.get()),
        Payload::Bytes { content_type, body } => html! {
            div .paper .pad .soft {
                (display::many(i64::try_from(body.len()).unwrap_or(i64::MAX), "byte", "bytes"))
                " of " code { (content_type) }
            }
        },
    }
}

/// Renders pretty-printed JSON, truncated if it is long.
pub(super) fn json(text: &str) -> Markup {
    let end = text.floor_char_boundary(PAYLOAD_SHOWN);
    html! {
        pre tabindex="0" { (display::indented(&text[..end])) }
        @if end < text.len() { p .soft {
            "Showing " (display::number(i64::try_from(end).unwrap_or(i64::MAX))) " of "
            (display::number(i64::try_from(text.len()).unwrap_or(i64::MAX))) " bytes."
        } }
    }
}

fn about(frame: &Frame, event: &Event, found: &EventDetail) -> Markup {
    let same = address("/events", &[("subject", &event.subject)]);
    let by_key = address("/events", &[("key", &event.key)]);
    let headers = serde_json::to_string(&event.headers).unwrap_or_default();
    let job_in = |header: &str| {
        let job: Option<i64> = event.headers.get(header).and_then(|id| id.parse().ok());
        html! { @if let Some(id) = job { a href=(format!("/jobs/{id}")) { (id) } } }
    };

    facts([
        ("Id", html! { code { (event.id) } }),
        ("Number", html! { (frame.seq(found.seq)) }),
        ("Subject", html! { a href=(same) { (event.subject) } }),
        ("Key", html! { @if event.key != event.subject { a href=(by_key) { (event.key) } } }),
        ("Tenant", html! { (event.tenant) }),
        ("Discarded job", job_in("postrider-discarded-job")),
        ("Cancelled job", job_in("postrider-cancelled-job")),
        ("Recorded", html! { (display::timestamp(event.occurred_at)) }),
        ("Fanned out", time_or_none(found.fanned_out_at, frame.now)),
        ("Headers", html! { @if headers != "{}" { code { (headers) } } }),
    ])
}

pub(super) async fn requeue(
    caller: As<Operator>,
    Path(seq): Path<i64>,
) -> Result<Response, Problem> {
    let event = EventRef::Seq(seq);
    let word = match caller.redacted().requeue_event(event).await? {
        Requeued::Requeued => "requeued",
        Requeued::NotPoisoned(_) => "not-poisoned",
        Requeued::NotFound => return Err(missing(event)),
    };
    Ok(flash::redirect(&format!("/events/{seq}"), word))
}

pub(super) async fn skip(caller: As<Operator>, Path(seq): Path<i64>) -> Result<Response, Problem> {
    let event = EventRef::Seq(seq);
    let word = match caller.redacted().skip_event(event).await? {
        Skipped::Skipped => "skipped",
        Skipped::NotPoisoned(_) => "not-poisoned",
        Skipped::NotFound => return Err(missing(event)),
    };
    Ok(flash::redirect(&format!("/events/{seq}"), word))
}
