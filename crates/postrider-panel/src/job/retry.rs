//! Retries a job, after a confirmation if that repeats steps or comes after a discard event.
//!
//! Invariant: the action itself asks for the confirmation, so no button on any page can skip it.

use axum::response::{IntoResponse as _, Redirect, Response};
use maud::{Markup, html};
use postrider::admin::{Retried, RetryPreview, StepEffect};
use postrider_http::{As, Operator, Path, Problem, Viewer};
use serde::Deserialize;

use super::missing;
use crate::flash;
use crate::frame::{Frame, Section};
use crate::parts::{ButtonStyle, address, button, warning};
use crate::query::PageQuery;

/// The number of steps that are named.
const STEPS_SHOWN: usize = 100;

/// The step to retry from, if any. It is in the address, because a form alters some characters.
#[derive(Debug, Deserialize)]
pub(crate) struct Params {
    step: Option<String>,
    #[serde(default)]
    confirmed: bool,
    #[serde(default)]
    pass_over_event: bool,
}

/// Returns the address of the confirmation, or with `is_confirmed` that of the action.
pub(super) fn path(id: i64, step: Option<&str>, is_confirmed: bool) -> String {
    let confirmed = if is_confirmed { "true" } else { "" };
    let query = [("step", step.unwrap_or_default()), ("confirmed", confirmed)];
    address(&format!("/jobs/{id}/retry"), &query)
}

pub(crate) async fn confirm(
    caller: As<Viewer>,
    Path(id): Path<i64>,
    PageQuery(Params { step, .. }): PageQuery<Params>,
) -> Result<Response, Problem> {
    let job = format!("/jobs/{id}");
    let step = step.as_deref();
    let Some(preview) = caller.redacted().preview_retry(id, step).await? else {
        return Ok(flash::redirect(&job, "conflict"));
    };

    let frame = Frame::of(&caller).await?;
    let style = if preview.warning.is_some() { ButtonStyle::Danger } else { ButtonStyle::Primary };
    let body = html! {
        div .top { h1 {
            "Retry job " (frame.id(id)) @if let Some(step) = step { " from step " (step) } "?"
        } }
        div .paper .pad .ask {
            (warning(preview.warning.as_deref()))
            @if let Some(event) = preview.discard_event_id {
                p { a href=(format!("/events/{event}")) { "See what became of the discard event" } }
            }
            (effects(&preview))
            @if let Some(event) = preview.repeated_event_id() { p {
                "The wait gets " a href=(format!("/events/{event}")) { "its event" }
                " again. If that is wrong, pass over it, and the wait takes the next."
            } }
            div {
                @if frame.may_act {
                    (button(&frame.csrf, &path(id, step, true), "Retry", style, "")) " "
                    @if preview.repeated_event_id().is_some() {
                        @let action = path(id, step, true) + "&pass_over_event=true";
                        @let text = "Retry, and pass over the event";
                        (button(&frame.csrf, &action, text, ButtonStyle::Danger, "")) " "
                    }
                }
                a .button href=(job) { "Back" }
            }
        }
    };
    Ok(frame.page(Section::Jobs, &format!("Retry job {id}"), &body).into_response())
}

fn effects(preview: &RetryPreview) -> Markup {
    let changed = preview.changed_steps().count();
    let kept = preview.steps.len() - changed;
    let repeats_work = |effect| matches!(effect, StepEffect::Repeated | StepEffect::NewChildren);

    html! { div {
        "The handler runs again from its first line."
        @if !preview.steps.is_empty() { ul {
            @if kept == 1 { li .soft { "1 step is kept" } }
            @if kept > 1 { li .soft { (kept) " steps are kept" } }
            @for step in preview.changed_steps().take(STEPS_SHOWN) {
                li .bad-text[repeats_work(step.effect)] {
                    strong { (step.name) } " " (step.effect.words())
                }
            }
            @if changed > STEPS_SHOWN { li { (changed - STEPS_SHOWN) " more run again" } }
        } }
    } }
}

pub(crate) async fn submit(
    caller: As<Operator>,
    Path(id): Path<i64>,
    PageQuery(Params { step, confirmed, pass_over_event }): PageQuery<Params>,
) -> Result<Response, Problem> {
    if !confirmed
        && let Some(preview) = caller.redacted().preview_retry(id, step.as_deref()).await?
        && (step.is_some() || preview.warning.is_some())
    {
        return Ok(Redirect::to(&path(id, step.as_deref(), false)).into_response());
    }

    let retried = match &step {
        Some(wait) if pass_over_event => caller.redacted().retry_job_past_event(id, wait).await?,
        Some(step) => caller.redacted().retry_job_from(id, step).await?,
        None => caller.redacted().retry_job(id).await?,
    };

    let word = match retried {
        Retried::DueNow | Retried::WasDue | Retried::Revived if step.is_some() => "from-step",
        Retried::DueNow => "due-now",
        Retried::WasDue => "was-due",
        Retried::Revived => "revived",
        Retried::Conflict(_) => "conflict",
        Retried::EventGone => "event-gone",
        Retried::SubscriptionDeleted => "subscription-deleted",
        Retried::NotFound => return Err(missing(id)),
    };
    Ok(flash::redirect(&format!("/jobs/{id}"), word))
}
