//! One delivery: of each attempt the request, the answer and how long it took.
//!
//! How it fails: 404 for a delivery that is not there or is another endpoint's. Invariant: what a
//! receiver answered is shown as text.

use std::collections::BTreeMap;

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{JobAttempt, JobDetail, JobView, Retried};
use postrider::webhook::Recalled;
use postrider_http::{Path, Problem};
use serde::Deserialize;

use super::{Desk, Keeper};
use crate::event::payload;
use crate::parts::{Look, button, facts, state, time, time_or_none};
use crate::query::PageQuery;
use crate::{Did, done, words};

/// So many attempts are shown, the newest: a schedule has 18.
const ATTEMPTS_SHOWN: usize = 20;
/// So much of the body of an answer is shown; the API has the rest.
const BODY_SHOWN: usize = 2_000;

/// A delivery in an address.
#[derive(Debug, Clone, Copy, Deserialize)]
pub(super) struct Ids {
    id: i64,
    job: i64,
}

/// What an attempt reports. What is missing was not known.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Report {
    pub(super) url: String,
    pub(super) took_ms: i64,
    pub(super) request: BTreeMap<String, String>,
    pub(super) status: Option<u16>,
    pub(super) response: BTreeMap<String, String>,
    pub(super) body: String,
    pub(super) body_is_cut: bool,
    pub(super) failure: Option<String>,
}

pub(super) async fn page<K: Keeper>(
    keeper: K,
    Path(ids): Path<Ids>,
    PageQuery(did): PageQuery<Did>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?.after(did.word());
    let job = read(&desk, ids).await?;
    let of = &job.summary;
    let can_send = of.state != JobView::Running && job.event.is_some();
    let body = html! {
        div .top {
            (desk.crumb(Some(ids.id), &format!("delivery {}", ids.job)))
            h1 { (of.event_type.as_deref().unwrap_or("An event over its retention")) }
            span #state data-live { (state(of.state.as_str())) }
            @if desk.may_act() && can_send { div .acts {
                (button(desk.proof(), &desk.at(ids.id, &format!("/deliveries/{}/again", ids.job)),
                    "Send again", Look::Main, ""))
            } }
        }
        section #attempts data-live { (attempts(&desk, &job)) }
        div .two {
            section { div .head { h2 { "Event" } } div .paper .pad { (about(&desk, &job)) } }
            @if let Some(event) = &job.event {
                section { div .head { h2 { "Data" } } (payload(&event.payload)) }
            }
        }
    };
    Ok(desk.page(&format!("Delivery {}", ids.job), &body))
}

/// The delivery, if it is one of this endpoint.
async fn read(desk: &Desk, ids: Ids) -> Result<JobDetail, Problem> {
    let job = desk.endpoints.delivery(ids.job).await?;
    if job.key.as_deref() == Some(&ids.id.to_string()) {
        return Ok(desk.sight.job(job));
    }
    Err(Problem::not_found(format!("endpoint {} has no delivery {}", ids.id, ids.job)))
}

fn attempts(desk: &Desk, job: &JobDetail) -> Markup {
    let of = &job.summary;
    html! {
        div .head {
            h2 { "Attempts" }
            span .note {
                (of.attempt) " of " (of.attempts_max) " used"
                @if of.state == JobView::Retryable { @if let Some(due) = of.due_at {
                    "; the next " (time(due, desk.now()))
                } }
            }
        }
        @if job.attempts.is_empty() { div .paper .pad .soft { "None was started yet." } }
        @for (place, attempt) in job.attempts.iter().rev().take(ATTEMPTS_SHOWN).enumerate() {
            (one_attempt(desk, attempt, place == 0))
        }
    }
}

fn one_attempt(desk: &Desk, attempt: &JobAttempt, is_newest: bool) -> Markup {
    let report = attempt.report.as_ref().map(|report| report.get());
    let report = report.and_then(|report| serde_json::from_str::<Report>(report).ok());
    html! {
        details .paper .attempt open[is_newest] {
            summary {
                strong { "Attempt " (attempt.attempt) } " " (state(&attempt.outcome)) " "
                @if let Some(report) = &report { (in_short(report)) " " }
                span .soft { (time_or_none(attempt.started_at, desk.now())) }
            }
            @if let Some(error) = &attempt.error {
                p .bad-text { (words::sentence(&words::short(error, BODY_SHOWN))) }
            }
            @match &report {
                Some(report) => (exchange(report)),
                None => p .soft { "It left no report." },
            }
        }
    }
}

/// What came back, in a few words.
fn in_short(report: &Report) -> Markup {
    html! {
        @match (report.status, &report.failure) {
            (Some(status), _) => { "answered " (status) " in " (words::span(report.took_ms)) },
            (None, Some(failure)) => { (failure) " after " (words::span(report.took_ms)) },
            (None, None) => {},
        }
    }
}

/// The request and the answer.
pub(super) fn exchange(report: &Report) -> Markup {
    let lines = |headers: &BTreeMap<String, String>| {
        headers.iter().map(|(name, value)| format!("{name}: {value}\n")).collect::<String>()
    };
    let shown = words::short(&report.body, BODY_SHOWN);
    html! {
        div .two {
            div { h3 { "Request" }
                pre tabindex="0" { "POST " (report.url) "\n" (lines(&report.request)) } }
            div { h3 { "Answer" }
                pre tabindex="0" {
                    @match report.status {
                        Some(status) => { (status) "\n" (lines(&report.response)) },
                        None => "none",
                    }
                    @if !shown.is_empty() { "\n" (shown) }
                }
                @if report.body_is_cut || shown.len() < report.body.len() {
                    p .soft { "The beginning of its body." }
                }
            }
        }
    }
}

fn about(desk: &Desk, job: &JobDetail) -> Markup {
    let of = &job.summary;
    facts([
        ("Webhook id", html! { @if let Some(id) = of.event_id { code { (id) } } }),
        ("Type", html! { (of.event_type.as_deref().unwrap_or_default()) }),
        ("Subject", html! { (of.subject.as_deref().unwrap_or_default()) }),
        (
            "Recorded",
            html! { @if let Some(event) = &job.event {
            (words::moment(event.occurred_at)) } },
        ),
        ("Sent because of", html! { (origin(&of.origin)) }),
        ("Finished", time_or_none(of.finished_at, desk.now())),
        ("In the panel", desk.beyond(job)),
    ])
}

fn origin(word: &str) -> &str {
    match word {
        "fanout" => "the event",
        "redeliver" => "a wish to send it again",
        other => other,
    }
}

pub(super) async fn again<K: Keeper>(keeper: K, Path(ids): Path<Ids>) -> Result<Response, Problem> {
    let desk = keeper.desk().await?;
    read(&desk, ids).await?;
    let word = match desk.endpoints.redeliver(ids.job).await? {
        Recalled::SentAgain => "sent-again",
        Recalled::NotWanted => "not-wanted",
        Recalled::Retried(Retried::DueNow | Retried::WasDue | Retried::Revived) => "sent-now",
        Recalled::Retried(Retried::EventGone) => "event-gone",
        Recalled::Retried(_) => "is-running",
    };
    Ok(done::go(&desk.at(ids.id, &format!("/deliveries/{}", ids.job)), word))
}
