//! The job page: steps, attempts, errors, input, and buttons to retry or cancel.
//!
//! Returns 404 for an unknown job.

mod banners;
pub(super) mod log;
pub(super) mod result;
pub(super) mod retry;
mod steps;

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Cancelled, JobAttempt, JobDetail, JobView, NearMiss, WaitReason, Waiting};
use postrider::webhook::DELIVERY;
use postrider::{EndReason, LogEntry, Priority};
use postrider_http::{As, Operator, Path, Problem, ShownJob, Viewer};

use super::event::{json, payload};
use super::frame::{Frame, Section};
use super::jobs::{badge, preview, when};
use super::parts::{
    ButtonStyle, Table, address, button, facts, state, state_as, subscription_path, time_or_none,
};
use super::query::PageQuery;
use super::{FlashQuery, display, flash};

/// The number of recent attempts shown.
const ATTEMPTS_SHOWN: usize = 50;
/// The number of characters shown from an error's first line.
const ERROR_SHOWN: usize = 2_000;

fn missing(id: i64) -> Problem {
    Problem::not_found(format!("there is no job {id}")).hint(
        "by default, completed jobs are deleted after 24 hours and discarded jobs after 7 days",
    )
}

pub(super) async fn page(
    caller: As<Viewer>,
    Path(id): Path<i64>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let shown = caller.redacted().job_with_parts(id).await?.ok_or_else(|| missing(id))?;
    let job = &shown.detail;
    let waiting = caller.redacted().waiting(&[id]).await?.remove(&id);
    let has_waits = shown.steps.steps.iter().any(|step| step.event_type.is_some());
    let near_misses = if has_waits { caller.redacted().near_misses(id).await? } else { Vec::new() };
    let frame = Frame::of(&caller).await?.with_flash(did.code());
    let urls = caller.redacted().endpoint_urls(endpoint_id(job).as_slice()).await?;
    let url = urls.values().next().map(String::as_str);
    let entries = log::latest(caller.redacted(), id).await?;

    let body = view(&frame, &shown, waiting.as_ref(), &near_misses, &entries, url);
    Ok(frame.page(Section::Jobs, &format!("{}, job {id}", job.summary.subscription), &body))
}

fn view(
    frame: &Frame,
    shown: &ShownJob,
    waiting: Option<&Waiting>,
    near_misses: &[NearMiss],
    entries: &[LogEntry],
    url: Option<&str>,
) -> Markup {
    let ShownJob { detail: job, steps: stored, context } = shown;
    let of = &job.summary;
    html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/jobs" { "Jobs" } " / "
                a href=(address("/jobs", &[("subscription", &of.subscription)])) {
                    (of.subscription) }
                @if let Some(parent) = &stored.parent {
                    ", a child of " (crate::groups::parent_link(frame, parent))
                }
            }
            h1 { (of.subscription) " " span .soft { "job\u{a0}" (frame.id(of.id)) } }
            span #state data-live { (badge(of, waiting, context.reason)) " " span .soft {
                (when(of, waiting, frame.now)) } }
            @if frame.may_act { (actions(frame, shown, waiting)) }
        }
        // Steps push the job's input far down the page.
        @if !stored.steps.is_empty() {
            p .lead { (preview::view(of, job.arguments.as_ref().map(|json| json.get()))) }
        }
        div #why {
            section #reason data-live { (banners::reason(shown)) }
            section #error data-live { (banners::error(shown)) }
            section #waiting data-live { @if let Some(waiting) = waiting {
                (banners::wait(frame, job, waiting)) } }
            section #oversights data-live { (banners::oversights(stored)) }
            section #differences data-live { (banners::differences(frame, stored)) }
            section #misses data-live { (banners::near_misses(frame, near_misses)) }
            section #discard data-live { (banners::end_events(shown)) }
        }
        section #progress data-live { (steps::progress(frame, stored)) }
        section #steps data-live { (steps::timeline(frame, of, &stored.steps, can_retry(shown))) }
        section #log data-live { (log::section(of.id, entries)) }
        section #attempts data-live { (attempts(frame, shown)) }
        div .two {
            section { (work(job)) }
            section { div .head { h2 { "Job" } }
                div .paper .pad { (about(frame, shown, waiting, url)) } }
        }
    }
}

/// Returns whether to offer a retry. A job cannot run without its subscription and its event, and
/// some are meant not to.
fn can_retry(ShownJob { detail: job, context, .. }: &ShownJob) -> bool {
    let of = &job.summary;
    !matches!(of.state, JobView::Running | JobView::Completed)
        && !context.reason.is_some_and(EndReason::rules_out_retry)
        && !of.subscription_deleted
        && (of.event_seq.is_none() || job.event.is_some())
}

fn actions(frame: &Frame, shown: &ShownJob, waiting: Option<&Waiting>) -> Markup {
    use JobView::{Cancelled, Discarded, Pending, Retryable, Running, Scheduled};
    let job = &shown.detail;
    let action = |word: &str| format!("/jobs/{}/{word}", job.summary.id);
    let is_suspended = waiting.is_some_and(|why| why.step.is_some());

    let (retry, cancel) = match job.summary.state {
        Discarded | Cancelled => (Some("Retry"), false),
        // A sleep or wait keeps its deadline, so running the job now would achieve nothing.
        Scheduled if is_suspended => (None, true),
        Retryable | Scheduled => (Some("Run now"), true),
        Pending | Running => (None, true),
        JobView::Completed => (None, false),
    };

    html! {
        div .acts {
            @if let Some(text) = retry.filter(|_| can_retry(shown)) {
                @if shown.steps.discard_event_id.or(shown.steps.cancel_event_id).is_some() {
                    a .button href=(action("retry")) { (text) "…" }
                } @else {
                    (button(&frame.csrf, &action("retry"), text, ButtonStyle::Primary, ""))
                }
            }
            @if cancel {
                (button(&frame.csrf, &action("cancel"), "Cancel", ButtonStyle::Danger, ""))
            }
        }
    }
}

fn has_stack(error: &str) -> bool {
    error.trim().contains('\n')
}

/// Shows the first line of an attempt's error. It opens to a stack that is not yet among `shown`.
fn attempt_error<'a>(error: &'a str, shown: &mut Vec<&'a str>) -> Markup {
    let line = html! { code .bad-text { (display::error_line(error, ERROR_SHOWN)) } };
    if !has_stack(error) || shown.contains(&error) {
        return line;
    }
    shown.push(error);
    let stack = error.trim().split_once('\n').map(|(_, stack)| stack).unwrap_or_default();
    html! { details { summary { (line) } pre tabindex="0" { (stack) } } }
}

fn attempts(frame: &Frame, ShownJob { detail: job, steps, context }: &ShownJob) -> Markup {
    let mut table = Table::new(&["Attempt", "Outcome", "Error", "Started", "Duration", "Worker"]);
    let mut shown = Vec::from_iter(job.summary.unresolved_error());
    for attempt in job.attempts.iter().rev().take(ATTEMPTS_SHOWN) {
        let wait = steps.suspended_in(attempt);
        let step = wait.or_else(|| steps.failed_in(attempt));
        table.row([
            html! { (attempt.attempt) @if let Some(step) = step {
            span .soft { " in\u{a0}" (display::truncate(&step.name, 40)) } } },
            outcome(
                if wait.is_some() { "suspended" } else { &attempt.outcome },
                context.reason_of(attempt),
            ),
            html! { @if let Some(error) = &attempt.error {
            (attempt_error(error, &mut shown)) } },
            time_or_none(attempt.started_at, frame.now),
            html! { (took(attempt)) },
            html! { (attempt.worker.as_deref().unwrap_or_default()) },
        ]);
    }

    let of = &job.summary;
    let hidden = job.attempts.len().saturating_sub(ATTEMPTS_SHOWN);
    html! {
        div .head {
            h2 { "Attempts" }
            span .note { (of.attempt) " of " (of.attempts_max) " used"
                @if hidden > 0 { "; " (hidden) " older ones are not shown" } }
        }
        @if table.is_empty() { div .paper .pad .soft { "No attempts yet." } }
        @else { div .paper .rows .runs { (table.render("Attempts, newest first")) } }
    }
}

/// Renders an attempt's outcome, with its reason if that says more.
fn outcome(word: &str, reason: Option<EndReason>) -> Markup {
    match reason.filter(|reason| *reason != EndReason::Failed && reason.as_str() != word) {
        // The log of 0.3.0 does not tell a suspension from a snooze.
        Some(reason) if word != "suspended" => state_as(word, &format!("{word}: {reason}")),
        _ => state(word),
    }
}

fn took(attempt: &JobAttempt) -> String {
    let both = attempt.started_at.zip(attempt.finished_at);
    let ms = both.and_then(|(start, end)| i64::try_from((end - start).whole_milliseconds()).ok());
    ms.map(display::span).unwrap_or_default()
}

fn about(frame: &Frame, shown: &ShownJob, waiting: Option<&Waiting>, url: Option<&str>) -> Markup {
    let ShownJob { detail: job, context, steps: stored } = shown;
    let headers = serde_json::to_string(&context.headers).unwrap_or_default();
    let of = &job.summary;
    let is_moving = waiting.is_some_and(|why| why.reason == WaitReason::Move);
    let due_at = of.due_at.filter(|_| of.state != JobView::Running && !is_moving);
    let priorities = [Priority::High, Priority::Normal, Priority::Low, Priority::Bulk];
    let priority = priorities.into_iter().find(|priority| priority.number() == of.priority);
    let deleted = if of.subscription_deleted { " (deleted)" } else { "" };

    facts([
        (
            "Subscription",
            html! {
            a href=(subscription_path(&of.subscription)) { (of.subscription) } (deleted) },
        ),
        (
            "Event",
            html! { @if let Some(seq) = of.event_seq {
            a href=(format!("/events/{seq}")) { (of.event_type.as_deref().unwrap_or("event")) }
            " " span .soft { (of.subject.as_deref().unwrap_or_default()) } } },
        ),
        ("Endpoint", endpoint(job, url)),
        ("Version", html! { (stored.versions_in_words().unwrap_or_default()) }),
        ("Queue", html! { a href=(address("/jobs", &[("queue", &of.queue)])) { (of.queue) } }),
        ("Key", html! { (job.key.as_deref().filter(|_| url.is_none()).unwrap_or_default()) }),
        ("Tenant", html! { (of.tenant) }),
        ("Group", steps::groups(stored)),
        (
            "Discard event",
            html! { @if let Some(id) = stored.discard_event_id {
            a href=(format!("/events/{id}")) { code { (id) } } } },
        ),
        ("Headers", html! { @if !context.headers.is_empty() { code { (headers) } } }),
        (
            "Idempotency key",
            html! { @if let Some(key) = context.idempotency_key { code { (key) } } },
        ),
        ("Origin", html! { (of.origin) }),
        ("Priority", html! { @if let Some(priority) = priority { (priority.as_str()) } }),
        ("Created", time_or_none(Some(of.created_at), frame.now)),
        ("Due", time_or_none(due_at, frame.now)),
        ("Expires", time_or_none(context.expires_at, frame.now)),
        ("Finished", time_or_none(of.finished_at, frame.now)),
        ("Tick", time_or_none(job.tick_at, frame.now)),
        ("Cancellation requested", time_or_none(of.cancel_requested_at, frame.now)),
        (
            "Audit log",
            html! {
            a href=(address("/audit", &[("target", &format!("job/{}", of.id))])) {
                "View changes" } },
        ),
    ])
}

/// Returns the endpoint of a webhook delivery.
fn endpoint_id(job: &JobDetail) -> Option<i64> {
    job.key.as_deref()?.parse().ok().filter(|_| job.summary.subscription == DELIVERY)
}

/// Renders links to a webhook delivery's endpoint and delivery pages.
fn endpoint(job: &JobDetail, url: Option<&str>) -> Markup {
    html! { @if let Some(id) = endpoint_id(job) {
        @match url {
            Some(url) => a href=(format!("/endpoints/{id}")) { (display::truncate(url, 120)) },
            None => "deleted",
        }
        br;
        a href=(format!("/endpoints/{id}/deliveries/{}", job.summary.id)) {
            "View request and response" }
    } }
}

/// Renders the job's input and output.
fn work(job: &JobDetail) -> Markup {
    html! {
        @if let Some(output) = &job.output {
            div .head { h2 { "Output" } } (json(output.get()))
        }
        @match (&job.event, &job.arguments) {
            (Some(event), _) => { div .head { h2 { "Event data" } }
                (payload(&event.payload)) }
            (None, Some(arguments)) => { div .head { h2 { "Arguments" } } (json(arguments.get())) }
            (None, None) => div .paper .pad .soft { "The job's event has expired." },
        }
    }
}

pub(super) async fn cancel(caller: As<Operator>, Path(id): Path<i64>) -> Result<Response, Problem> {
    let word = match caller.redacted().cancel_job(id).await? {
        Cancelled::Cancelled => "cancelled",
        Cancelled::AskedToStop => "asked-to-stop",
        Cancelled::AlreadyFinished(_) => "already-finished",
        Cancelled::NotFound => return Err(missing(id)),
    };
    Ok(flash::redirect(&format!("/jobs/{id}"), word))
}

pub(super) async fn allow(caller: As<Operator>, Path(id): Path<i64>) -> Result<Response, Problem> {
    let word = if caller.redacted().allow_job(id).await? { "allowed" } else { "not-held" };
    Ok(flash::redirect(&format!("/jobs/{id}"), word))
}
