//! An event's subscriptions and endpoints: each one's job, or why it has none.

use maud::{Markup, html};
use postrider::admin::{
    EndedWait, EventOutcome, EventTrail, JobView, NoJobReason, Recipient, TrailJob, WaitReason,
};

use crate::frame::Frame;
use crate::parts::{
    ButtonStyle, Table, button, prose, state, subscription_path, time, time_or_none,
};
use crate::{display, replays};

/// Renders the badge of an event's overall outcome.
pub(super) fn badge(outcome: EventOutcome) -> Markup {
    let class = match outcome {
        EventOutcome::Failed => "state bad",
        EventOutcome::Retrying => "state busy",
        EventOutcome::InProgress => "state run",
        EventOutcome::Completed => "state good",
        _ => "state",
    };
    html! { span class=(class) { (outcome) } }
}

pub(super) fn view(frame: &Frame, trail: &EventTrail) -> Markup {
    let (unrelated, mut related): (Vec<&Recipient>, Vec<&Recipient>) =
        trail.subscriptions.iter().chain(&trail.endpoints).partition(|one| one.is_unrelated());
    related.sort_by_key(|one| one.outcome());
    let count = i64::try_from(unrelated.len()).unwrap_or(i64::MAX);

    html! {
        section #fanout data-live {
            div .head { h2 { "Deliveries" } }
            @if !trail.waits.is_empty() { div .paper .rows { (waits(frame, &trail.waits)) } }
            @if related.is_empty() && trail.waits.is_empty() { div .paper .pad .soft {
                "No subscription or endpoint matches this event."
                @if trail.detail.fanned_out_at.is_some() {
                    " A subscription created now receives it only if it starts in the past."
                }
            } }
            @if !related.is_empty() {
                div .paper .rows { (table(frame, &related, "Recipients, failures first")) }
            }
            @for note in &trail.notes { p .soft { (prose(&display::sentence(note))) } }
        }
        // Not live, because a refresh would collapse it.
        @if count > 0 { section #unrelated { details .paper .attempt {
            summary {
                (display::many(count, "subscriber", "subscribers")) " to other types or tenants"
            }
            div .rows { (table(frame, &unrelated, "Subscribers to other events")) }
        } } }
    }
}

fn waits(frame: &Frame, waits: &[EndedWait]) -> Markup {
    let mut table = Table::new(&["Wait", "State", "Ended", "Job"]);
    for wait in waits {
        table.row([
            html! {
                (display::truncate(&wait.step, 100))
                @if let Some(name) = &wait.subscription { span .sub { "wait of " (name) } }
            },
            state("received"),
            time(wait.ended_at, frame.now),
            html! { a href=(format!("/jobs/{}", wait.job_id)) { (frame.id(wait.job_id)) } },
        ]);
    }
    table.render("Waits that this event ended")
}

fn table(frame: &Frame, recipients: &[&Recipient], caption: &str) -> Markup {
    let mut table = Table::new(&["Recipient", "State", "Details", "Job", ""]);
    for one in recipients {
        table.row([
            name(one),
            state(one.state()),
            html! { span {
                @if let Some(job) = &one.job { (progress(frame, job)) }
                @if let Some(why) = &one.why { (display::sentence(&why.sentence)) }
                @if let Some(id) = one.replay_id { span .sub { "Sent by replay " (id) } }
                @if frame.may_act { (resend_link(one)) }
                @if let Some(seq) = one.coalesced_into { span .sub {
                    "Coalesced into the job of "
                    a href=(format!("/events/{seq}")) { "event " (seq) }
                } }
            } },
            html! { @if let Some(job) = &one.job {
            a href=(job_path(one, job.id)) { (frame.id(job.id)) } } },
            html! { @if frame.may_act && !one.is_deleted { (action(frame, one)) } },
        ]);
    }
    table.render(caption)
}

fn name(one: &Recipient) -> Markup {
    let (noun, path) = match one.endpoint_id {
        Some(id) => ("endpoint", format!("/endpoints/{id}")),
        None => ("subscription", subscription_path(&one.name)),
    };
    html! {
        @if one.is_deleted { (one.name) span .sub { "deleted " (noun) } }
        @else {
            a href=(path) { (display::truncate(&one.name, 100)) }
            span .sub { (noun) @if let Some(id) = one.endpoint_id { " " (id) } }
        }
    }
}

fn job_path(one: &Recipient, job: i64) -> String {
    match one.endpoint_id {
        Some(id) if !one.is_deleted => format!("/endpoints/{id}/deliveries/{job}"),
        _ => format!("/jobs/{job}"),
    }
}

/// Renders the button that tries a failed or waiting job again.
fn action(frame: &Frame, one: &Recipient) -> Markup {
    let Some(job) = &one.job else { return html! {} };
    let path = job_path(one, job.id);
    let reason = job.waiting.as_ref().map(|wait| wait.reason);
    let (path, text) = match (one.endpoint_id, job.state, reason) {
        (Some(id), _, Some(WaitReason::FailingEndpoint)) => {
            (format!("/endpoints/{id}/retry"), "Try now")
        }
        (_, JobView::Discarded, _) if !job.awaits_retry() => return html! {},
        (Some(_), JobView::Discarded, _) => (format!("{path}/again"), "Send again"),
        (None, JobView::Discarded, _) => (format!("{path}/retry"), "Retry"),
        (_, _, Some(WaitReason::Backoff | WaitReason::Unreachable)) => {
            (format!("/jobs/{}/retry", job.id), "Try now")
        }
        _ => return html! {},
    };

    button(&frame.csrf, &path, text, ButtonStyle::Plain, &format!("job {}", job.id))
}

/// Renders how a job ended or what happens next, and its error.
fn progress(frame: &Frame, job: &TrailJob) -> Markup {
    let attempts = display::many(job.attempt.into(), "attempt", "attempts");
    html! {
        @if let Some(waiting) = &job.waiting { (display::sentence(&waiting.sentence)) }
        @else if job.state == JobView::Running {
            "Attempt " (job.attempt) " started " (time_or_none(job.started_at, frame.now)) "."
        } @else if job.finished_at.is_some() {
            "Finished " (time_or_none(job.finished_at, frame.now))
            @if job.attempt > 0 { ", after " (attempts) } "."
            @if job.awaits_retry() { " It will not be retried automatically." }
            @else if let Some(reason) = job.reason { " " (display::sentence(reason.words())) }
        }
        @if let Some(error) = &job.last_error {
            span .sub .bad-text { (display::error_line(error, 300)) }
        }
    }
}

/// Links to the page that resends missed events, if the cause may be gone.
fn resend_link(one: &Recipient) -> Markup {
    let may_match_now = one
        .why
        .as_ref()
        .is_some_and(|why| why.has_changed || why.reason == NoJobReason::CreatedLater);
    if may_match_now && !one.is_deleted && one.endpoint_id.is_none() {
        let path = replays::start::path(&one.name);
        return html! { span .sub { a href=(path) { "Replay past events…" } } };
    }
    html! { @if let Some(id) = one.endpoint_id.filter(|_| may_match_now && !one.is_deleted) {
        span .sub { a href=(format!("/endpoints/{id}/again")) { "Send missed events…" } }
    } }
}
