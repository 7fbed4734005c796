//! The delivery page: each attempt's request, response and duration.
//!
//! Returns 404 if the delivery does not exist or belongs to another endpoint. Invariant: a
//! receiver's response is always displayed as plain text.

use std::collections::BTreeMap;

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{JobAttempt, JobDetail, JobView, Retried, WaitReason};
pub(super) use postrider::webhook::AttemptReport as Report;
use postrider::webhook::Recalled;
use postrider_http::{Path, Problem};
use serde::Deserialize;

use super::{EndpointContext, EndpointUser};
use crate::event::payload;
use crate::parts::{ButtonStyle, button, facts, time_or_none};
use crate::query::PageQuery;
use crate::{FlashQuery, display, flash};

/// The number of recent attempts shown. The retry schedule has 18.
const ATTEMPTS_SHOWN: usize = 20;
/// The number of characters shown from a response body. The API returns the rest.
const BODY_SHOWN: usize = 2_000;

/// The endpoint and delivery ids in a URL path.
#[derive(Debug, Clone, Copy, Deserialize)]
pub(super) struct Ids {
    id: i64,
    job: i64,
}

pub(super) async fn page<U: EndpointUser>(
    user: U,
    Path(ids): Path<Ids>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.about(ids.id).await?.with_flash(did.code());
    let job = read(&ctx, ids).await?;
    let of = &job.summary;
    let waiting = ctx.endpoints.waiting(&[ids.job]).await?.remove(&ids.job);
    let is_held = waiting.as_ref().is_some_and(|one| one.reason == WaitReason::FailingEndpoint);
    let can_send = of.state != JobView::Running && job.event.is_some();

    let body = html! {
        div .top {
            (ctx.crumb(Some(ids.id), &format!("delivery {}", ids.job)))
            h1 { (of.event_type.as_deref().unwrap_or("Expired event")) }
            span #state data-live { (ctx.state(of.state.as_str())) }
            @if ctx.may_act() && is_held { div .acts {
                (button(ctx.csrf(), &ctx.at(ids.id, "/retry"), "Try now", ButtonStyle::Primary, ""))
            } } @else if ctx.may_act() && can_send { div .acts {
                (button(ctx.csrf(), &ctx.at(ids.id, &format!("/deliveries/{}/again", ids.job)),
                    "Send again", ButtonStyle::Primary, ""))
            } }
        }
        div #waiting data-live {
            @if let Some(waiting) = &waiting { p .lead { (display::sentence(&waiting.sentence)) } }
        }
        section #attempts data-live { (attempts(&ctx, &job)) }
        div .two {
            section { div .head { h2 { "Event" } } div .paper .pad { (about(&ctx, &job)) } }
            @if let Some(event) = &job.event {
                section { div .head { h2 { "Data" } } (payload(&event.payload)) }
            }
        }
    };
    Ok(ctx.page(&format!("Delivery {}", ids.job), &body))
}

/// Loads a delivery and checks that it belongs to the endpoint.
async fn read(ctx: &EndpointContext, ids: Ids) -> Result<JobDetail, Problem> {
    let job = ctx.endpoints.delivery(ids.job).await?;
    if job.key.as_deref() == Some(&ids.id.to_string()) {
        return Ok(job);
    }
    Err(missing(ids))
}

fn missing(ids: Ids) -> Problem {
    Problem::not_found(format!("endpoint {} has no delivery {}", ids.id, ids.job))
}

fn attempts(ctx: &EndpointContext, job: &JobDetail) -> Markup {
    let of = &job.summary;
    html! {
        div .head {
            h2 { "Attempts" }
            span .note {
                (of.attempt) " of " (of.attempts_max) " used"
            }
        }
        @if job.attempts.is_empty() { div .paper .pad .soft {
            @match &of.last_error {
                Some(error) => { "Not sent: " (display::truncate(error, BODY_SHOWN)) },
                None => "No attempts yet.",
            }
        } }
        @for (index, attempt) in job.attempts.iter().rev().take(ATTEMPTS_SHOWN).enumerate() {
            (attempt_details(ctx, attempt, job.attempts.len() - index, index == 0))
        }
    }
}

fn attempt_details(
    ctx: &EndpointContext,
    attempt: &JobAttempt,
    position: usize,
    is_newest: bool,
) -> Markup {
    let report = Report::of(attempt);
    html! {
        details .paper .attempt id={ "attempt-" (position) } open[is_newest] {
            summary {
                strong { "Attempt " (attempt.attempt) } " " (ctx.state(&attempt.outcome)) " "
                @if let Some(report) = &report { (response_summary(report)) " " }
                span .soft { (time_or_none(attempt.started_at, ctx.now())) }
            }
            @if let Some(error) = &attempt.error {
                p .bad-text { (display::sentence(&display::truncate(error, BODY_SHOWN))) }
            }
            @match &report {
                Some(report) => (exchange(report)),
                None => p .soft { "No details were recorded." },
            }
        }
    }
}

/// Renders a short summary of the response.
fn response_summary(report: &Report) -> Markup {
    html! {
        @match (report.status, &report.failure) {
            (Some(status), _) => { "returned " (status) " in " (display::span(report.took_ms)) },
            (None, Some(failure)) => { (failure) " after " (display::span(report.took_ms)) },
            (None, None) => {},
        }
    }
}

/// Renders the request and the response.
pub(super) fn exchange(report: &Report) -> Markup {
    let lines = |headers: &BTreeMap<String, String>| {
        headers.iter().map(|(name, value)| format!("{name}: {value}\n")).collect::<String>()
    };
    let shown = display::truncate(&report.body, BODY_SHOWN);
    html! {
        div .two {
            div { h3 { "Request" }
                pre tabindex="0" { "POST " (report.url) "\n" (lines(&report.request)) } }
            div { h3 { "Response" }
                pre tabindex="0" {
                    @match report.status {
                        Some(status) => { (status) "\n" (lines(&report.response)) },
                        None => "none",
                    }
                    @if !shown.is_empty() { "\n" (shown) }
                }
                @if report.body_is_cut || shown.len() < report.body.len() {
                    p .soft { "The body is truncated." }
                }
            }
        }
    }
}

fn about(ctx: &EndpointContext, job: &JobDetail) -> Markup {
    let of = &job.summary;
    facts([
        ("Webhook id", html! { @if let Some(id) = of.event_id { code { (id) } } }),
        ("Type", html! { (of.event_type.as_deref().unwrap_or_default()) }),
        ("Subject", html! { (of.subject.as_deref().unwrap_or_default()) }),
        (
            "Occurred",
            html! { @if let Some(event) = &job.event {
            (display::timestamp(event.occurred_at)) } },
        ),
        ("Triggered by", html! { (origin(&of.origin)) }),
        ("Finished", time_or_none(of.finished_at, ctx.now())),
        ("In the panel", ctx.panel_links(job)),
    ])
}

fn origin(word: &str) -> &str {
    match word {
        "fanout" => "the event",
        "redeliver" => "a manual redelivery",
        other => other,
    }
}

pub(super) async fn again<U: EndpointUser>(
    user: U,
    Path(ids): Path<Ids>,
) -> Result<Response, Problem> {
    let ctx = user.context().await?;
    read(&ctx, ids).await?;

    let word = match ctx.endpoints.redeliver(ids.job).await? {
        Recalled::SentAgain => "sent-again",
        Recalled::NotWanted => "not-wanted",
        Recalled::Retried(Retried::DueNow | Retried::WasDue | Retried::Revived) => "sent-now",
        Recalled::Retried(Retried::EventGone) => "event-gone",
        Recalled::Retried(Retried::SubscriptionDeleted) => "delivery-kind-gone",
        Recalled::Retried(Retried::Conflict(_)) => "is-running",
        Recalled::Retried(Retried::NotFound) => return Err(missing(ids)),
    };
    Ok(flash::redirect(&ctx.at(ids.id, &format!("/deliveries/{}", ids.job)), word))
}
