//! A job's steps on a timeline, its progress and its groups.

use maud::{Markup, html};
use postrider::Payload;
use postrider::admin::{JobStep, JobSteps, JobSummary, StepChildren, StepKind, StepState};
use time::OffsetDateTime;

use super::{ERROR_SHOWN, has_stack, result, retry};
use crate::display;
use crate::frame::Frame;
use crate::parts::{Table, state, time, time_or_none};

/// The number of recent steps shown.
const STEPS_SHOWN: usize = 50;
/// The number of characters shown from a subject, a filter or an error.
const TEXT_SHOWN: usize = 200;
/// The number of recent failed attempts shown for a step.
const FAILURES_SHOWN: usize = 5;
/// The least width of a bar in percent, so that a short step is visible beside a long wait.
const BAR_MIN: f64 = 2.0;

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
    }
    @if let Some(parent) = &stored.parent {
        a href=(format!("/groups/{}", parent.group_id)) { "Children of " (parent.step) }
    } }
}

/// The time that a timeline covers.
#[derive(Clone, Copy)]
struct Axis {
    first: OffsetDateTime,
    last: OffsetDateTime,
}

impl Axis {
    fn bar(self, start: OffsetDateTime, end: OffsetDateTime, class: &str) -> Markup {
        let scale = (100.0 - BAR_MIN) / (self.last - self.first).as_seconds_f64().max(0.001);
        let left = (start - self.first).as_seconds_f64() * scale;
        let width = (end - start).as_seconds_f64().max(0.0) * scale + BAR_MIN;
        html! {
            rect class=(class) x=(format!("{left:.1}%")) width=(format!("{width:.1}%")) height="8"
                rx="2" {}
        }
    }

    /// Draws a step and its failed attempts.
    fn bars(self, step: &JobStep, end: OffsetDateTime) -> Markup {
        let class = match step.state {
            StepState::Failed | StepState::Retrying => "failed",
            StepState::Sleeping | StepState::Waiting => "open",
            StepState::Interrupted => "idle",
            _ if step.deadline.is_some() || step.finished_at.is_none() => "idle",
            _ => "",
        };
        let failed = &step.failed_attempts;
        let own_start =
            failed.last().map_or(step.started_at, |last| last.failed_at.max(step.started_at));
        let has_only_failed = step.error.is_some() && !failed.is_empty();

        html! { svg .span aria-hidden="true" {
            @for attempt in failed { (self.bar(attempt.started_at, attempt.failed_at, "failed")) }
            @if !has_only_failed { (self.bar(own_start.min(end), end, class)) }
        } }
    }
}

/// Returns when a step's first known attempt started.
fn start(step: &JobStep) -> OffsetDateTime {
    let starts = step.failed_attempts.iter().map(|attempt| attempt.started_at);
    starts.fold(step.started_at, OffsetDateTime::min)
}

fn length(start: OffsetDateTime, end: OffsetDateTime) -> String {
    display::span(i64::try_from((end - start).whole_milliseconds()).unwrap_or(0))
}

pub(super) fn timeline(
    frame: &Frame,
    job: &JobSummary,
    steps: &[JobStep],
    can_retry: bool,
) -> Markup {
    let (hidden, shown) = steps.split_at(steps.len().saturating_sub(STEPS_SHOWN));
    let end = |step: &JobStep| step.ended_at().or(job.finished_at).unwrap_or(frame.now);
    let first = shown.iter().map(start).min();
    let Some((first, last)) = first.zip(shown.iter().map(end).max()) else { return html! {} };
    let axis = Axis { first, last };

    let mut table = Table::new(&["Step", "State", "Timeline", "Details", ""]);
    for (position, step) in (hidden.len()..).zip(shown) {
        table.row([
            html! { (step.name) @if let Some(kind) = kind(step) { span .sub { (kind) } } },
            state(step.state.as_str()),
            html! { div {
                (axis.bars(step, end(step)))
                span .sub { (time(start(step), frame.now)) ", for "
                    (length(start(step), end(step))) }
            } },
            html! { div {
                (terms(frame, step))
                @if let Some(started) = &step.children { (children(started)) }
                (result::view(job.id, position, step))
                (failures(frame, position, step))
            } },
            html! { @if frame.may_act && can_retry {
                a href=(retry::path(job.id, Some(&step.name), false)) {
                    "Retry from here…" span .unseen { " " (step.name) } }
            } },
        ]);
    }

    html! {
        div .head { h2 { "Steps" } span .note { "over " (length(first, last)) } }
        @if !hidden.is_empty() { p .soft {
            "The last " (STEPS_SHOWN) " of " (steps.len()) ". For all: "
            code { "postrider jobs show " (frame.id(job.id)) }
            ", and for the result of one, add " code { "--step NAME" }
        } }
        div .paper .rows { (table.render("Steps, oldest first")) }
    }
}

fn kind(step: &JobStep) -> Option<&'static str> {
    match step.kind {
        StepKind::Sleep => Some("sleep"),
        StepKind::Event => Some("wait"),
        StepKind::Condition => Some("condition"),
        StepKind::Children => Some("children"),
        _ => None,
    }
}

/// Renders the terms of a sleep or wait, and the event that ended it.
fn terms(frame: &Frame, step: &JobStep) -> Markup {
    html! {
        @if let (Some(types), Some(subject)) = (&step.event_type, &step.subject) { div {
            @if step.kind == StepKind::Condition { span .soft { "checked after " } }
            (display::truncate(&types.replace(", ", " or "), TEXT_SHOWN))
            span .soft {
                " about " (display::truncate(subject, TEXT_SHOWN))
                @if step.without_tenant { ", also without a tenant" }
                @if let Some(since) = step.since { ", since " (display::timestamp(since)) }
            }
        } }
        @if let Some(filter) = &step.filter {
            span .sub { "filter " code { (display::truncate(filter, TEXT_SHOWN)) } }
        }
        @if let Some(deadline) = step.deadline.filter(|_| step.finished_at.is_none()) {
            span .sub {
                @if let Some(at) = step.checked_at { "last checked " (time(at, frame.now)) ", " }
                "deadline " (time(deadline, frame.now))
            }
        }
        @if let Some(event) = &step.event { div {
            a href=(format!("/events/{}", event.seq)) { "Event " (event.seq) }
            @if step.event_type.as_ref() != Some(&event.event_type) { ": " (event.event_type) }
            @if let Payload::Bytes { content_type, .. } = &event.payload {
                " " code { (content_type) }
            }
        } }
    }
}

fn children(children: &StepChildren) -> Markup {
    html! {
        a href=(format!("/groups/{}", children.group_id)) {
            (display::many(children.total, "child", "children")) }
        @if children.is_detached { span .soft { ", not cancelled with this job" } }
        @for (state, count, ids) in children.by_state() { div .sub .bad-text[state == "failed"] {
            (display::count(count)) " " (state)
            ul .ids {
                @for id in ids { li { a href=(format!("/jobs/{id}")) { "Job\u{a0}" (id) } } }
                @if usize::try_from(count.at_least) != Ok(ids.len()) { li { "…" } }
            }
        } }
    }
}

/// Renders a step's error, and its latest failed attempts in a list that opens.
fn failures(frame: &Frame, position: usize, step: &JobStep) -> Markup {
    let all = &step.failed_attempts;
    let shown = &all[all.len().saturating_sub(FAILURES_SHOWN)..];
    let first = usize::try_from(step.failures).unwrap_or(0).saturating_sub(shown.len()) + 1;

    html! {
        @if let Some(error) = &step.error {
            div { code .bad-text { (display::error_line(error, TEXT_SHOWN)) } }
        }
        @if step.failures > 0 { details id=(format!("failures-{position}")) {
            summary .wait {
                (display::many(step.failures.into(), "failed attempt", "failed attempts")) }
            ol start=(first) { @for attempt in shown { li {
                span .soft { (time(attempt.failed_at, frame.now)) } " "
                @if let Some(error) = &attempt.error {
                    code { (display::error_line(error, TEXT_SHOWN)) }
                }
            } } }
            // No attempt of the job has the stack of a failure that the handler caught.
            @if let Some(error) = step.error.as_ref().filter(|e| step.is_handled && has_stack(e)) {
                pre tabindex="0" { (display::truncate(error, ERROR_SHOWN)) }
            }
        } }
        @if step.is_handled && step.state == StepState::Failed {
            span .sub .handled { "The handler went on after this failure." }
        }
        @if step.has_lost() { span .sub { "It lost a race." } }
    }
}
