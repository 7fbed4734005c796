//! The event page: its payload and each subscription's job.
//!
//! Returns 404 for an unknown event. Invariant: only a failing or poisoned event has action
//! buttons.

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{EventDetail, EventJob, EventRef, EventState, Requeued, Skipped};
use postrider::webhook::FANOUT;
use postrider::{Event, Payload};
use postrider_http::{As, Operator, Path, Problem, Viewer};

use super::frame::{Frame, Section};
use super::parts::{ButtonStyle, Table, address, button, facts, state, time, time_or_none};
use super::query::PageQuery;
use super::{FlashQuery, display, flash, subscriptions};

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
    let found = caller.admin().event(event).await?.ok_or_else(|| missing(event))?;
    let found = caller.visibility().event(found);
    let frame = Frame::of(&caller).await?.with_flash(did.code());
    let title = format!("Event {}", found.seq);
    Ok(frame.page(Section::Events, &title, &view(&frame, &found)))
}

fn view(frame: &Frame, found: &EventDetail) -> Markup {
    let name = found.event.as_ref().map_or("Deleted event", |event| &event.event_type);
    html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href="/events" { "Events" } " / "
                (found.seq) }
            h1 { (name) }
            span #state data-live { (state(found.state.as_str())) }
            @if frame.may_act && found.failure.is_some() { (actions(frame, found)) }
        }
        @if let Some(failure) = &found.failure { section #failure data-live {
            div .head { h2 { "Fan-out failed" } span .note {
                (display::many(failure.attempts.into(), "attempt", "attempts"))
                @if let Some(at) = failure.retry_at { ", next attempt " (time(at, frame.now)) }
                @if failure.poisoned_at.is_some() { "; requeue or skip it" }
            } }
            pre tabindex="0" { (failure.last_error.as_deref().unwrap_or("no error was recorded")) }
        } }
        section #fanout data-live { (fanout(frame, found)) }
        @if let Some(event) = &found.event { div .two {
            section { div .head { h2 { "Data" } } (payload(&event.payload)) }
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

fn fanout(frame: &Frame, found: &EventDetail) -> Markup {
    let mut table = Table::new(&["Subscription", "Job", "State"]);
    for job in &found.jobs {
        table.row([
            html! {
                a href=(subscriptions::path(&job.subscription)) { (job.subscription) }
                @if job.subscription == FANOUT {
                    span .sub { a href=(format!("/events/{}/endpoints", found.seq)) {
                        "view endpoints" } }
                }
            },
            html! { a href=(format!("/jobs/{}", job.job_id)) { (job.job_id) } },
            html! { span { (job_state(job)) } },
        ]);
    }
    let text = match found.state {
        EventState::Owed => "The event is owed: it is waiting for a relay to create its jobs.",
        EventState::Failing | EventState::Poisoned => "No jobs have been created yet.",
        EventState::Skipped => "The event was skipped, so no subscription received it.",
        EventState::FannedOut => "No subscription matched this event.",
    };
    html! {
        div .head {
            h2 { "Deliveries" }
            span .note { @if let Some(at) = found.fanned_out_at { "fanned out "
                (time(at, frame.now)) } }
        }
        @if table.is_empty() { div .paper .pad .soft { (text) } }
        @else { div .paper .rows { (table.render("The job of each subscription")) } }
    }
}

fn job_state(job: &EventJob) -> Markup {
    html! {
        @match job.state {
            Some(found) => (state(found.as_str())),
            None => span .soft { "expired" },
        }
        @if let Some(seq) = job.coalesced_into {
            span .sub { "merged into " a href=(format!("/events/{seq}")) { "event " (seq) } }
        }
    }
}

/// Shows the event's delivery state at each endpoint subscribed to its type.
pub(super) async fn endpoints(
    caller: As<Viewer>,
    Path(seq): Path<i64>,
    _: PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let found = caller.endpoints().receivers(EventRef::Seq(seq)).await?;
    let mut table = Table::new(&["Endpoint", "State"]);
    for receiver in &found {
        let at = format!("/endpoints/{}", receiver.endpoint_id);
        let delivery = receiver.job_id.map(|job| format!("{at}/deliveries/{job}"));
        table.row([
            html! { a href=(at) { (display::truncate(&receiver.url, 100)) } },
            html! { span { @match (delivery, receiver.state) {
                (Some(delivery), Some(is)) => a href=(delivery) { (state(is.as_str())) },
                _ if receiver.is_disabled => span .soft { "not sent: endpoint disabled" },
                _ => span .soft { "not sent, or already deleted" },
            } } },
        ]);
    }
    let frame = Frame::of(&caller).await?;
    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href="/events" { "Events" } " / "
                a href=(format!("/events/{seq}")) { (seq) } " / endpoints" }
            h1 { "Webhook deliveries" }
        }
        section #endpoints data-live {
            @if table.is_empty() { div .paper .pad .soft { "No endpoint matches this type." } }
            @else { div .paper .rows { (table.render("Endpoints that match this type")) } }
        }
    };
    Ok(frame.page(Section::Events, &format!("Event {seq}"), &body))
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
    let headers = serde_json::to_string(&event.headers).unwrap_or_default();
    facts([
        ("Id", html! { code { (event.id) } }),
        ("Number", html! { (display::number(found.seq)) }),
        ("Subject", html! { a href=(same) { (event.subject) } }),
        ("Key", html! { @if event.key != event.subject { (event.key) } }),
        ("Tenant", html! { (event.tenant) }),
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
    let word = match caller.admin().requeue_event(event).await? {
        Requeued::Requeued => "requeued",
        Requeued::NotPoisoned(_) => "not-poisoned",
        Requeued::NotFound => return Err(missing(event)),
    };
    Ok(flash::redirect(&format!("/events/{seq}"), word))
}

pub(super) async fn skip(caller: As<Operator>, Path(seq): Path<i64>) -> Result<Response, Problem> {
    let event = EventRef::Seq(seq);
    let word = match caller.admin().skip_event(event).await? {
        Skipped::Skipped => "skipped",
        Skipped::NotPoisoned(_) => "not-poisoned",
        Skipped::NotFound => return Err(missing(event)),
    };
    Ok(flash::redirect(&format!("/events/{seq}"), word))
}
