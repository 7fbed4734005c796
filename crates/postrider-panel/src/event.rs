//! One event: what it carries, and what each subscriber made of it.
//!
//! How it fails: 404 for an event that is not there; requeue and skip say what they came to.
//! Invariant: only a failing or poisoned event has buttons.

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{EventDetail, EventJob, EventRef, EventState, Requeued, Skipped};
use postrider::webhook::FANOUT;
use postrider::{Event, Payload};
use postrider_http::{As, Operator, Path, Problem, Viewer};

use super::frame::{Frame, Place};
use super::parts::{Look, Table, address, button, facts, state, time, time_or_none};
use super::query::PageQuery;
use super::{Did, done, subscriptions, words};

/// So much of a payload is shown: a page stays small, and the rest is in the API.
const PAYLOAD_SHOWN: usize = 16 * 1024;

fn missing(event: EventRef) -> Problem {
    Problem::not_found(format!("there is no event {event}"))
        .hint("events are dropped when their retention is over, 7 days unless set otherwise")
}

pub(super) async fn page(
    caller: As<Viewer>,
    Path(event): Path<String>,
    PageQuery(did): PageQuery<Did>,
) -> Result<Html<String>, Problem> {
    let event: EventRef = event.parse()?;
    let found = caller.admin().event(event).await?.ok_or_else(|| missing(event))?;
    let found = caller.sight().event(found);
    let frame = Frame::of(&caller).await?.after(did.word());
    let title = format!("Event {}", found.seq);
    Ok(frame.page(Place::Events, &title, &view(&frame, &found)))
}

fn view(frame: &Frame, found: &EventDetail) -> Markup {
    let name = found.event.as_ref().map_or("An event whose row is gone", |event| &event.event_type);
    html! {
        div .top {
            nav .crumb aria-label="Where this is" { a href="/events" { "Events" } " / "
                (found.seq) }
            h1 { (name) }
            span #state data-live { (state(found.state.as_str())) }
            @if frame.may_act && found.failure.is_some() { (actions(frame, found)) }
        }
        @if let Some(failure) = &found.failure { section #failure data-live {
            div .head { h2 { "Its fan-out fails" } span .note {
                (words::many(failure.attempts.into(), "attempt", "attempts"))
                @if let Some(at) = failure.retry_at { ", the next " (time(at, frame.now)) }
                @if failure.poisoned_at.is_some() { "; it waits for you" }
            } }
            pre tabindex="0" { (failure.last_error.as_deref().unwrap_or("no error was noted")) }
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
            (button(&frame.proof, &action("requeue"), "Requeue", Look::Main, ""))
            (button(&frame.proof, &action("skip"), "Skip", Look::Grave, ""))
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
                        "which endpoints got it" } }
                }
            },
            html! { a href=(format!("/jobs/{}", job.job_id)) { (job.job_id) } },
            html! { span { (of_job(job)) } },
        ]);
    }
    let text = match found.state {
        EventState::Owed => "It is still owed: a running relay makes its jobs.",
        EventState::Failing | EventState::Poisoned => "Nobody has it yet.",
        EventState::Skipped => "It was skipped: no subscription got it.",
        EventState::FannedOut => "No subscription wanted it.",
    };
    html! {
        div .head {
            h2 { "Who got it" }
            span .note { @if let Some(at) = found.fanned_out_at { "fanned out "
                (time(at, frame.now)) } }
        }
        @if table.is_empty() { div .paper .pad .soft { (text) } }
        @else { div .paper .rows { (table.render("The job of each subscription")) } }
    }
}

fn of_job(job: &EventJob) -> Markup {
    html! {
        @match job.state {
            Some(found) => (state(found.as_str())),
            None => span .soft { "over its retention" },
        }
        @if let Some(seq) = job.coalesced_into {
            span .sub { "stood for by " a href=(format!("/events/{seq}")) { "event " (seq) } }
        }
    }
}

/// What became of the event at each endpoint that asks for its type.
pub(super) async fn endpoints(
    caller: As<Viewer>,
    Path(seq): Path<i64>,
    _: PageQuery<Did>,
) -> Result<Html<String>, Problem> {
    let found = caller.endpoints().receivers(EventRef::Seq(seq)).await?;
    let mut table = Table::new(&["Endpoint", "State"]);
    for one in &found {
        let at = format!("/endpoints/{}", one.endpoint_id);
        let delivery = one.job_id.map(|job| format!("{at}/deliveries/{job}"));
        table.row([
            html! { a href=(at) { (words::short(&one.url, 100)) } },
            html! { span { @match (delivery, one.state) {
                (Some(delivery), Some(is)) => a href=(delivery) { (state(is.as_str())) },
                _ if one.is_disabled => span .soft { "nothing: it is disabled" },
                _ => span .soft { "nothing, or it is over its retention" },
            } } },
        ]);
    }
    let frame = Frame::of(&caller).await?;
    let body = html! {
        div .top {
            nav .crumb aria-label="Where this is" { a href="/events" { "Events" } " / "
                a href=(format!("/events/{seq}")) { (seq) } " / endpoints" }
            h1 { "Which endpoints got it" }
        }
        section #endpoints data-live {
            @if table.is_empty() { div .paper .pad .soft { "No endpoint asks for its type." } }
            @else { div .paper .rows { (table.render("Endpoints that ask for its type")) } }
        }
    };
    Ok(frame.page(Place::Events, &format!("Event {seq}"), &body))
}

/// A payload as it was recorded, its beginning if it is long.
pub(super) fn payload(payload: &Payload) -> Markup {
    match payload {
        Payload::Json(text) => json(text.get()),
        Payload::Bytes { content_type, body } => html! {
            div .paper .pad .soft {
                (words::many(i64::try_from(body.len()).unwrap_or(i64::MAX), "byte", "bytes"))
                " of " code { (content_type) }
            }
        },
    }
}

/// JSON with a line for each member, its beginning if it is long.
pub(super) fn json(text: &str) -> Markup {
    let end = text.floor_char_boundary(PAYLOAD_SHOWN);
    html! {
        pre tabindex="0" { (words::indented(&text[..end])) }
        @if end < text.len() { p .soft {
            "The first " (words::number(i64::try_from(end).unwrap_or(i64::MAX))) " of "
            (words::number(i64::try_from(text.len()).unwrap_or(i64::MAX))) " bytes."
        } }
    }
}

fn about(frame: &Frame, event: &Event, found: &EventDetail) -> Markup {
    let same = address("/events", &[("subject", &event.subject)]);
    let headers = serde_json::to_string(&event.headers).unwrap_or_default();
    facts([
        ("Id", html! { code { (event.id) } }),
        ("Number", html! { (words::number(found.seq)) }),
        ("Subject", html! { a href=(same) { (event.subject) } }),
        ("Key", html! { @if event.key != event.subject { (event.key) } }),
        ("Tenant", html! { (event.tenant) }),
        ("Recorded", html! { (words::moment(event.occurred_at)) }),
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
    Ok(done::go(&format!("/events/{seq}"), word))
}

pub(super) async fn skip(caller: As<Operator>, Path(seq): Path<i64>) -> Result<Response, Problem> {
    let event = EventRef::Seq(seq);
    let word = match caller.admin().skip_event(event).await? {
        Skipped::Skipped => "skipped",
        Skipped::NotPoisoned(_) => "not-poisoned",
        Skipped::NotFound => return Err(missing(event)),
    };
    Ok(done::go(&format!("/events/{seq}"), word))
}
