//! A job's steps on a timeline, its progress and its groups.

use maud::{Markup, html};
use postrider::Payload;
use postrider::admin::{JobStep, JobSteps, JobSummary};

use crate::display;
use crate::frame::Frame;
use crate::parts::{ButtonStyle, Table, address, button, state, time, time_or_none};

/// The number of recent steps shown.
const STEPS_SHOWN: usize = 50;
/// The number of characters shown from a result.
const RESULT_SHOWN: usize = 200;
/// The least width of a bar in percent, so that a short step is visible beside a long wait.
const BAR_MIN: f64 = 3.0;

pub(super) fn progress(frame: &Frame, stored: &JobSteps) -> Markup {
    html! { @if let Some(progress) = &stored.progress {
        div .head { h2 { "Progress" }
            span .note { "reported " (time_or_none(stored.progress_at, frame.now)) } }
        div .paper .pad { code { (progress.get()) } }
    } }
}

pub(super) fn groups(stored: &JobSteps) -> Markup {
    html! { @for group in &stored.groups {
        div { a href=(format!("/groups/{}", group.id)) { (display::truncate(&group.name, 120)) } }
    } }
}

pub(super) fn timeline(
    frame: &Frame,
    job: &JobSummary,
    steps: &[JobStep],
    can_retry: bool,
) -> Markup {
    let (hidden, shown) = steps.split_at(steps.len().saturating_sub(STEPS_SHOWN));
    let end = |step: &JobStep| step.finished_at.or(job.finished_at).unwrap_or(frame.now);
    let first = shown.iter().map(|step| step.started_at).min();
    let Some((first, last)) = first.zip(shown.iter().map(end).max()) else { return html! {} };
    let scale = (100.0 - BAR_MIN) / (last - first).as_seconds_f64().max(0.001);

    let has_buttons = frame.may_act && can_retry;
    let mut table = Table::new(&["Step", "State", "Timeline", "Details", ""]);
    for step in shown {
        let took = end(step) - step.started_at;
        let left = (step.started_at - first).as_seconds_f64() * scale;
        let width = took.as_seconds_f64().max(0.0) * scale + BAR_MIN;
        let retry = address(&format!("/jobs/{}/retry", job.id), &[("step", &step.name)]);
        table.row([
            html! { (step.name) },
            state(step.state.as_str()),
            html! { div {
                svg .span .idle[step.deadline.is_some()] aria-hidden="true" {
                    rect x=(format!("{left:.1}%")) width=(format!("{width:.1}%")) height="8"
                        rx="2" {}
                }
                span .sub { (time(step.started_at, frame.now)) ", for "
                    (display::span(i64::try_from(took.whole_milliseconds()).unwrap_or(0))) }
            } },
            details(frame, step),
            html! { @if has_buttons {
                (button(&frame.csrf, &retry, "Retry from here", ButtonStyle::Plain, &step.name))
            } },
        ]);
    }

    html! {
        div .head { h2 { "Steps" } @if has_buttons {
            span .note { "a retry from a step repeats its work, and that of all later steps" } } }
        @if !hidden.is_empty() { p .soft {
            "The last " (STEPS_SHOWN) " of " (steps.len()) ". For all: "
            code { "postrider jobs show " (frame.id(job.id)) }
        } }
        div .paper .rows { (table.render("Steps, oldest first")) }
    }
}

/// Renders a step's result, or the terms of its sleep or wait.
fn details(frame: &Frame, step: &JobStep) -> Markup {
    let code = |json: &str| html! { code { (display::truncate(json, RESULT_SHOWN)) } };
    html! { div {
        @if let (Some(name), Some(subject)) = (&step.event_type, &step.subject) {
            div { (name) " " span .soft { (display::truncate(subject, RESULT_SHOWN)) } }
        }
        @if let Some(event) = &step.event {
            a href=(format!("/events/{}", event.seq)) { "Event " (event.seq) } " "
            @match &event.payload {
                Payload::Json(data) => { (code(data.get())) }
                Payload::Bytes { content_type, .. } => { (code(content_type)) }
            }
        }
        @if let Some(result) = &step.result { (code(result.get())) }
        @if let Some(bytes) = step.omitted_bytes {
            span .soft { (display::number(bytes.into())) " bytes, not shown" }
        }
        @if let Some(deadline) = step.deadline.filter(|_| step.finished_at.is_none()) { span .sub {
            "deadline " (time(deadline, frame.now))
            @if let Some(since) = step.since { "; events since " (display::timestamp(since)) }
        } }
    } }
}
