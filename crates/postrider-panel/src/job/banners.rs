//! The top of a job's page: where it failed, what it waits for, and what has followed from that.

use maud::{Markup, html};
use postrider::admin::{
    DifferenceState, JobDetail, JobSteps, JobView, MissReason, NearMiss, WaitReason, Waiting,
};
use postrider_http::ShownJob;

use super::ERROR_SHOWN;
use crate::display;
use crate::frame::Frame;
use crate::parts::{ButtonStyle, button, prose, subscription_path, time};

/// Says why a job has ended, if that was no failure.
pub(super) fn reason(ShownJob { detail, context, .. }: &ShownJob) -> Markup {
    let has_ended = detail.summary.state.stored().is_final();
    let reason = context.reason.filter(|reason| has_ended && !reason.is_failure());

    html! { @if let Some(reason) = reason { ul .alerts { li .neutral { span {
        strong { "Ended on purpose: " } (reason.words()) "."
    } } } } }
}

/// Shows the job's error with its step and its stack, unless the list of attempts says it all.
pub(super) fn error(ShownJob { detail: job, steps, .. }: &ShownJob) -> Markup {
    let error = job.summary.unresolved_error().unwrap_or_default();
    let step = steps.failing_step(job);
    let stack = error.trim().split_once('\n').map(|(_, stack)| stack);
    if step.is_none() && stack.is_none() {
        return html! {};
    }

    html! { ul .alerts { li .mild[job.summary.state != JobView::Discarded] { div {
        strong { "Failed" @if let Some(step) = step { " in step " (step.name) } ": " }
        code { (display::error_line(error, ERROR_SHOWN)) }
        @if let Some(stack) = stack {
            // An open stack would push the steps off the screen.
            details #stack open[steps.steps.is_empty()] {
                summary { "Stack" }
                pre tabindex="0" { "\n" (stack) }
            }
        }
    } } } }
}

/// Renders what the job is waiting for, with the way to end the wait.
pub(super) fn wait(frame: &Frame, job: &JobDetail, waiting: &Waiting) -> Markup {
    let of = &job.summary;
    let key = job.key.as_deref().unwrap_or_default();
    let post = |path: String, text: &str| {
        html! { @if frame.may_act { (button(&frame.csrf, &path, text, ButtonStyle::Plain, "")) } }
    };

    let remedy = match waiting.reason {
        WaitReason::FailingEndpoint => post(format!("/endpoints/{key}/retry"), "Try now"),
        WaitReason::Paused => {
            post(format!("{}/resume", subscription_path(&of.subscription)), "Resume")
        }
        WaitReason::QueuePaused => post(crate::queues::action(&of.queue, "resume"), "Resume queue"),
        WaitReason::HeldKey => html! { a .button href="/keys" { "View held keys" } },
        WaitReason::Difference => post(format!("/jobs/{}/allow", of.id), "Allow that"),
        _ => html! {},
    };

    let lead = if waiting.step.is_some() { "Waiting: " } else { "Not running: " };
    let needs_help = waiting.reason.needs_operator() || !remedy.0.is_empty();
    html! { ul .alerts { li .mild[needs_help] .neutral[!needs_help] {
        span { strong { (lead) } (prose(&waiting.sentence)) "." }
        div .acts {
            @if let Some(id) = waiting.behind_job_id {
                a .button href=(format!("/jobs/{id}")) { "View job " (id) }
            }
            (remedy)
        }
    } } }
}

/// Lists what the job has completed without.
pub(super) fn oversights(steps: &JobSteps) -> Markup {
    let sentences = steps.oversights_in_words();
    html! { @if !sentences.is_empty() { ul .alerts { @for sentence in &sentences {
        li .mild { span { strong { "Warning: " } (prose(sentence)) "." } }
    } } } }
}

/// Lists the differences in spite of which the job has gone on.
pub(super) fn differences(frame: &Frame, steps: &JobSteps) -> Markup {
    let past =
        Vec::from_iter(steps.differences.iter().filter(|it| it.state != DifferenceState::Held));
    html! { @if !past.is_empty() { ul .alerts { @for difference in past {
        @let is_allowed = difference.state == DifferenceState::Allowed;
        li .mild[!is_allowed] .neutral[is_allowed] { span {
            strong { @if is_allowed { "Allowed: " } @else { "Warning: " } }
            (prose(&difference.sentence)) ". "
            span .soft { "Found " (time(difference.found_at, frame.now)) }
        } }
    } } } }
}

pub(super) fn near_misses(frame: &Frame, misses: &[NearMiss]) -> Markup {
    html! { @if !misses.is_empty() { ul .alerts { @for miss in misses {
        @let is_common = miss.reason == MissReason::OtherType;
        li .mild[!is_common] .neutral[is_common] {
            span {
                strong { "Near miss of step " (miss.step) ": " } (prose(&miss.sentence)) ". "
                a href=(format!("/events/{}", miss.event_seq)) { "Event\u{a0}" (miss.event_seq) }
                span .soft { ", " (time(miss.occurred_at, frame.now)) }
            }
        }
    } } } }
}

pub(super) fn end_events(ShownJob { detail, steps, .. }: &ShownJob) -> Markup {
    let events = [
        (steps.discard_event_id, "discard event", "the failure"),
        (steps.cancel_event_id, "cancel event", "its steps"),
    ];

    html! { @for (id, event, cause) in events {
        @if let Some(id) = id.filter(|_| detail.summary.state != JobView::Completed) {
            ul .alerts { li .mild { span {
                strong { "Its " a href=(format!("/events/{id}")) { (event) } " has gone out. " }
                "Subscribers may have compensated for " (cause) ", and a retry does not undo that."
            } } }
        }
    } }
}
