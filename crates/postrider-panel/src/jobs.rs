//! Jobs by state, kind or subscription, queue and tenant.
//!
//! The error for an invalid filter names it. Invariant: all filters are in the URL, so pages can be
//! shared.

use axum::response::Html;
use maud::{Markup, html};
use postrider::Invalid;
use postrider::admin::{JobFilter, JobSummary, JobView, Page};
use postrider_http::{As, Problem, Viewer};
use serde::Deserialize;
use time::OffsetDateTime;

use super::frame::{Frame, Section};
use super::parts::{Table, address, empty_state, field, pager, scan_note, state, time};
use super::query::PageQuery;
use super::{bulk, display};

/// The page's query parameters.
#[derive(Debug, Default, Clone, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    pub(super) state: String,
    #[serde(default)]
    pub(super) subscription: String,
    #[serde(default)]
    pub(super) queue: String,
    #[serde(default)]
    pub(super) tenant: String,
    pub(super) before: Option<i64>,
}

/// Returns the trimmed text, or `None` if it is empty.
pub(super) fn non_empty(text: &str) -> Option<String> {
    Some(text.trim()).filter(|text| !text.is_empty()).map(str::to_owned)
}

impl Params {
    /// Parses the state filter.
    pub(super) fn view(&self) -> Result<Option<JobView>, Invalid> {
        non_empty(&self.state).map(|word| word.parse()).transpose()
    }

    fn filter(&self) -> Result<JobFilter, Invalid> {
        Ok(JobFilter {
            state: self.view()?,
            subscription: non_empty(&self.subscription),
            queue: non_empty(&self.queue),
            tenant: non_empty(&self.tenant),
            before: self.before,
            look_max: Some(super::SCAN_MAX),
            ..JobFilter::default()
        })
    }

    /// Builds the URL for another state and page, keeping the other filters.
    pub(super) fn address(&self, state: &str, before: &str) -> String {
        let query = [
            ("state", state),
            ("subscription", &self.subscription),
            ("queue", &self.queue),
            ("tenant", &self.tenant),
            ("before", before),
        ];
        address("/jobs", &query)
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let mut found = caller.admin().jobs(&params.filter()?).await?;
    caller.visibility().jobs(caller.admin(), &mut found.items).await?;
    let frame = Frame::of(&caller).await?;
    Ok(frame.page(Section::Jobs, "Jobs", &view(&frame, &params, &found)))
}

fn view(frame: &Frame, params: &Params, found: &Page<JobSummary>) -> Markup {
    let tab = |word: &str, name: &str| {
        html! { li { a href=(params.address(word, ""))
        aria-current=[(params.state == word).then_some("page")] { (name) } } }
    };
    html! {
        div .top {
            h1 { "Jobs" }
            @if frame.may_act && !found.items.is_empty() { (bulk::action_links(params)) }
        }
        ul .tabs {
            (tab("", "All"))
            @for view in JobView::ALL { (tab(view.as_str(), view.as_str())) }
        }
        form .sift method="get" action="/jobs" {
            @if !params.state.is_empty() { input type="hidden" name="state" value=(params.state); }
            (field("subscription", "Subscription or kind", &params.subscription, "mail.receipt"))
            (field("queue", "Queue", &params.queue, "default"))
            (field("tenant", "Tenant", &params.tenant, ""))
            button { "Filter" }
        }
        div #jobs data-live { (list(frame, params, found)) }
    }
}

fn list(frame: &Frame, params: &Params, found: &Page<JobSummary>) -> Markup {
    if found.items.is_empty() && found.next.is_none() {
        return empty(params);
    }
    let mut table = Table::new(&["Job", "State", "About", "Attempt", "When"]).dense();
    for job in &found.items {
        table.row(row(job, frame.now));
    }
    let newest = params.before.map(|_| params.address(&params.state, ""));
    let older = found.next.map(|next| params.address(&params.state, &next.to_string()));
    let note = scan_note(found, JobFilter::default().limit);
    html! {
        div .paper .rows { (table.render("Jobs, newest first")) (pager(newest, older, note)) }
    }
}

fn row(job: &JobSummary, now: OffsetDateTime) -> [Markup; 5] {
    [
        html! { a href=(format!("/jobs/{}", job.id)) { (job.subscription) } span .sub { (job.id)
        } },
        state(job.state.as_str()),
        html! { span {
            @match (&job.event_type, &job.subject) {
                (Some(event_type), Some(subject)) => {
                    (event_type) span .sub { (display::truncate(subject, 80)) }
                }
                _ if job.event_seq.is_some() => span .soft { "expired event" },
                _ => span .soft { (job.origin) },
            }
            @if let Some(error) = &job.last_error {
                span .sub .bad-text { (display::truncate(error, 140)) }
            }
        } },
        html! { (job.attempt) " of " (job.attempts_max) },
        when(job, now),
    ]
}

/// Renders the most relevant time for the job's state.
pub(super) fn when(job: &JobSummary, now: OffsetDateTime) -> Markup {
    let (word, at) = match job.state {
        JobView::Pending => ("due", job.due_at),
        JobView::Scheduled | JobView::Retryable => ("runs", job.due_at),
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
        "" if is_unfiltered => empty_state(
            "No jobs yet",
            "Each subscription gets a job for each of its events. Your application may enqueue its \
             own in SQL or Rust:",
            &["select postrider.enqueue('mail.receipt', '{\"order_id\": 42}');"],
        ),
        _ => empty_state(
            "No matching jobs",
            "Subscription, queue and tenant names must match exactly.",
            &[],
        ),
    }
}
