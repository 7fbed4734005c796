//! Jobs by state, kind or subscription, queue, tenant, subject, arguments, error, reason and time.
//!
//! The error for an invalid filter names it. Invariant: all filters are in the URL, so pages can be
//! shared.

mod errors;
pub(super) mod preview;
pub(super) mod selection;

use std::collections::HashMap;

use axum::response::Html;
use maud::{Markup, html};
use postrider::EndReason;
use postrider::admin::{
    ErrorGroups, JobFilter, JobSummary, JobView, Page, StateCount, WaitReason, Waiting,
};
use postrider_http::{As, Problem, Viewer};
use time::OffsetDateTime;

use super::frame::{Frame, Section};
use super::job_filter::Params;
use super::parts::{
    Table, counted_tab, empty_state, field, pager, scan_note, state, state_as, time,
};
use super::query::PageQuery;
use super::{bulk, display};

/// The data that the page displays.
pub(super) struct PageData {
    found: Page<JobSummary>,
    waiting: HashMap<i64, Waiting>,
    reasons: HashMap<i64, EndReason>,
    arguments: HashMap<i64, String>,
    /// The jobs in each state. Empty during a search or with a tenant, which the counts ignore.
    counts: Vec<StateCount>,
    groups: ErrorGroups,
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let admin = caller.redacted();
    let filter = params.filter()?;
    let search = params.search()?;

    let list = async {
        let found = admin.search_jobs(&filter, &search).await?;
        let unfinished: Vec<i64> =
            found.items.iter().filter(|job| job.due_at.is_some()).map(|job| job.id).collect();
        let arguments = admin.job_arguments(&found.items).await?;
        let ids = Vec::from_iter(found.items.iter().map(|job| job.id));
        let reasons = admin.job_reasons(&ids).await?;
        Ok::<_, Problem>((found, arguments, reasons, admin.waiting(&unfinished).await?))
    };

    let counts = async {
        let subscription = filter.subscription.as_deref();
        let queue = filter.queue.as_deref();
        if search.clone().waiting(false).is_empty() && filter.tenant.is_none() {
            admin.job_counts(subscription, queue).await.map_err(Problem::from)
        } else {
            Ok(Vec::new())
        }
    };
    let ((found, arguments, reasons, waiting), counts, groups) =
        tokio::try_join!(list, counts, errors::load(&caller, &filter, &search))?;

    let frame = Frame::of(&caller).await?.with_flash(params.did.as_deref());
    let data = PageData { found, waiting, reasons, arguments, counts, groups };
    Ok(frame.page(Section::Jobs, "Jobs", &view(&frame, &params, &data)))
}

fn view(frame: &Frame, params: &Params, data: &PageData) -> Markup {
    let tab = |word: &str, name: &str| {
        let count = data.counts.iter().find_map(|count| match word {
            "waiting" => count.waiting,
            _ => (count.state.as_str() == word).then_some(count.jobs),
        });
        // Jobs that have expired or were skipped are discarded too, but they are no trouble.
        let mut failed = data.counts.iter().filter_map(|count| count.failed);
        let is_bad = word == "discarded" && failed.any(|jobs| jobs.at_least > 0);
        counted_tab(&params.address(word, ""), name, params.state == word, count, is_bad)
    };
    html! {
        div .top {
            h1 { "Jobs" }
            div .acts {
                @if frame.may_act && !data.found.items.is_empty() { (bulk::action_links(params)) }
                a .button href="/groups" { "Groups" }
            }
        }
        ul #states .tabs data-live {
            (tab("", "All"))
            @for view in JobView::ALL {
                (tab(view.as_str(), view.as_str()))
                @if view == JobView::Scheduled { (tab("waiting", "waiting")) }
            }
        }
        form .sift method="get" action="/jobs" {
            @if !params.state.is_empty() { input type="hidden" name="state" value=(params.state); }
            (field("subscription", "Subscription or kind", &params.subscription, "mail.receipt"))
            (field("queue", "Queue", &params.queue, "default"))
            (field("tenant", "Tenant", &params.tenant, ""))
            (field("subject", "Subject or key", &params.subject, "order:42"))
            (field("arguments", "Arguments contain", &params.arguments, "{\"order_id\": 42}"))
            (field("error", "Error contains", &params.error, "timeout"))
            label { "Reason" select name="reason" {
                option value="" { "any" }
                @for name in EndReason::ALL.iter().map(|reason| reason.as_str()) {
                    option value=(name) selected[params.reason == name] { (name.replace('_', " ")) }
                }
            } }
            (field("since", "Since", &params.since, "12h"))
            (field("until", "Until", &params.until, "2026-12-31T06:00:00Z"))
            label .tick {
                input type="checkbox" name="no_children" value="true" checked[params.no_children];
                "Hide children"
            }
            button { "Filter" }
        }
        section #errors data-live { (errors::view(frame, params, &data.groups)) }
        div #jobs data-live { (list(frame, params, data)) }
    }
}

fn list(frame: &Frame, params: &Params, data: &PageData) -> Markup {
    let found = &data.found;
    if found.items.is_empty() && found.next.is_none() {
        return empty(params);
    }

    let mut table = Table::new(&["Job", "State", "About", "Attempt", "When"]).brief();
    for job in &found.items {
        table.row(row(frame, job, data));
    }

    let newest = params.before.map(|_| params.address(&params.state, ""));
    let older = found.next.map(|next| params.address(&params.state, &next.to_string()));
    let note = match scan_note(found, JobFilter::default().limit) {
        note if note.is_empty() || !params.reads_payloads() => note,
        _ => "Only 10,000 jobs were searched; older ones may also match.",
    };

    let rows = html! {
        div .paper .rows { (table.render("Jobs, newest first")) (pager(newest, older, note)) }
    };
    if frame.may_act && !found.items.is_empty() {
        selection::form(frame, params, data, &rows)
    } else {
        rows
    }
}

fn row(frame: &Frame, job: &JobSummary, data: &PageData) -> [Markup; 5] {
    // A job that waits for its due time or its backoff gets no sentence, since the row shows when
    // it is due.
    let waiting = data
        .waiting
        .get(&job.id)
        .filter(|waiting| !matches!(waiting.reason, WaitReason::Scheduled | WaitReason::Backoff));
    let reason = data.reasons.get(&job.id).copied();
    [
        html! {
            @if frame.may_act { (selection::checkbox(job.id)) }
            a href=(format!("/jobs/{}", job.id)) { (job.subscription) }
            span .sub { (frame.id(job.id)) }
        },
        badge(job, waiting, reason),
        html! {
            (preview::view(job, data.arguments.get(&job.id).map(String::as_str)))
            @if let Some(error) = job.unresolved_error() {
                span .sub .bad-text .soft[reason.is_some_and(|it| !it.is_failure())] {
                    (display::error_line(error, 140)) }
            }
        },
        html! { span { (job.attempt) "\u{a0}of\u{a0}" (job.attempts_max) } },
        html! {
            (when(job, waiting, frame.now))
            @if let Some(waiting) = waiting { div .wait { (waiting.sentence) } }
        },
    ]
}

/// Renders a job's state, or `waiting` if a step has suspended it. A job that has ended for another
/// reason than its state suggests has both, and only a failure looks like one.
pub(super) fn badge(
    job: &JobSummary,
    waiting: Option<&Waiting>,
    reason: Option<EndReason>,
) -> Markup {
    let word = job.state.as_str();
    match reason.filter(|_| job.state.stored().is_final()) {
        _ if waiting.is_some_and(|why| why.step.is_some()) => state("waiting"),
        None | Some(EndReason::Failed | EndReason::Cancelled) => state(word),
        Some(reason) => {
            let tone = if reason.is_failure() { word } else { "cancelled" };
            state_as(tone, &format!("{word}: {reason}"))
        }
    }
}

/// Renders the most relevant time for the job's state.
pub(super) fn when(job: &JobSummary, waiting: Option<&Waiting>, now: OffsetDateTime) -> Markup {
    let (word, at) = match job.state {
        _ if waiting.is_some_and(|why| why.step.is_some() || why.reason == WaitReason::Move) => {
            ("created", Some(job.created_at))
        }
        JobView::Pending | JobView::Scheduled | JobView::Retryable => ("due", job.due_at),
        JobView::Running => ("started", job.started_at),
        JobView::Completed | JobView::Discarded | JobView::Cancelled => ("", job.finished_at),
    };
    html! { span { (word) " " @if let Some(at) = at { (time(at, now)) } } }
}

fn empty(params: &Params) -> Markup {
    let is_unfiltered = params.address("", "") == "/jobs";
    match params.state.as_str() {
        "discarded" if is_unfiltered => empty_state(
            "No discarded jobs",
            "A job that runs out of attempts, or that its handler discards, appears here with its \
             error. You can retry it after fixing the cause.",
            &[],
        ),
        "waiting" if is_unfiltered => empty_state(
            "No waiting jobs",
            "A scheduled job also appears here while one of its steps sleeps, or waits for an \
             event, a condition or its children.",
            &[],
        ),
        "" if is_unfiltered => empty_state(
            "No jobs yet",
            "Each subscription gets a job for each of its events. Your application may enqueue its \
             own in SQL or Rust:",
            &["select postrider.enqueue('mail.receipt', '{\"order_id\": 42}');"],
        ),
        _ => empty_state(
            "No matching jobs",
            "Subscription, queue, tenant and subject must match exactly.",
            &[],
        ),
    }
}
