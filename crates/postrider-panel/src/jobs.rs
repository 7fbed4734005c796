//! Jobs by state, kind or subscription, queue and tenant.
//!
//! How it fails: a filter that cannot be read is refused with its name. Invariant: the address
//! holds the whole filter, so a page can be sent to a colleague.

use axum::response::Html;
use maud::{Markup, html};
use postrider::Invalid;
use postrider::admin::{JobFilter, JobSummary, JobView, Page};
use postrider_http::{As, Problem, Viewer};
use serde::Deserialize;
use time::OffsetDateTime;

use super::frame::{Frame, Place};
use super::parts::{Table, address, field, looked, none, pager, state, time};
use super::query::PageQuery;
use super::{bulk, words};

/// What the address asks for.
#[derive(Debug, Default, Clone, Deserialize)]
pub(super) struct Asked {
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

/// A text that was given.
pub(super) fn given(text: &str) -> Option<String> {
    Some(text.trim()).filter(|text| !text.is_empty()).map(str::to_owned)
}

impl Asked {
    /// The state that is asked for.
    pub(super) fn view(&self) -> Result<Option<JobView>, Invalid> {
        given(&self.state).map(|word| word.parse()).transpose()
    }

    fn filter(&self) -> Result<JobFilter, Invalid> {
        Ok(JobFilter {
            state: self.view()?,
            subscription: given(&self.subscription),
            queue: given(&self.queue),
            tenant: given(&self.tenant),
            before: self.before,
            look_max: Some(super::LOOK_MAX),
            ..JobFilter::default()
        })
    }

    /// The same question for another state and page.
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
    PageQuery(asked): PageQuery<Asked>,
) -> Result<Html<String>, Problem> {
    let mut found = caller.admin().jobs(&asked.filter()?).await?;
    caller.sight().jobs(caller.admin(), &mut found.items).await?;
    let frame = Frame::of(&caller).await?;
    Ok(frame.page(Place::Jobs, "Jobs", &view(&frame, &asked, &found)))
}

fn view(frame: &Frame, asked: &Asked, found: &Page<JobSummary>) -> Markup {
    let tab = |word: &str, name: &str| {
        html! { li { a href=(asked.address(word, ""))
        aria-current=[(asked.state == word).then_some("page")] { (name) } } }
    };
    html! {
        div .top {
            h1 { "Jobs" }
            @if frame.may_act && !found.items.is_empty() { (bulk::ways(asked)) }
        }
        ul .tabs {
            (tab("", "All"))
            @for view in JobView::ALL { (tab(view.as_str(), view.as_str())) }
        }
        form .sift method="get" action="/jobs" {
            @if !asked.state.is_empty() { input type="hidden" name="state" value=(asked.state); }
            (field("subscription", "Subscription or kind", &asked.subscription, "mail.receipt"))
            (field("queue", "Queue", &asked.queue, "default"))
            (field("tenant", "Tenant", &asked.tenant, ""))
            button { "Filter" }
        }
        div #jobs data-live { (list(frame, asked, found)) }
    }
}

fn list(frame: &Frame, asked: &Asked, found: &Page<JobSummary>) -> Markup {
    if found.items.is_empty() && found.next.is_none() {
        return empty(asked);
    }
    let mut table = Table::new(&["Job", "State", "About", "Attempt", "When"]).dense();
    for job in &found.items {
        table.row(row(job, frame.now));
    }
    let newest = asked.before.map(|_| asked.address(&asked.state, ""));
    let older = found.next.map(|next| asked.address(&asked.state, &next.to_string()));
    let note = looked(found, JobFilter::default().limit);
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
                    (event_type) span .sub { (words::short(subject, 80)) }
                }
                _ if job.event_seq.is_some() => span .soft { "an event over its retention" },
                _ => span .soft { (job.origin) },
            }
            @if let Some(error) = &job.last_error {
                span .sub .bad-text { (words::short(error, 140)) }
            }
        } },
        html! { (job.attempt) " of " (job.attempts_max) },
        when(job, now),
    ]
}

/// The time that matters most for a job in its state.
pub(super) fn when(job: &JobSummary, now: OffsetDateTime) -> Markup {
    let (word, at) = match job.state {
        JobView::Pending => ("due", job.due_at),
        JobView::Scheduled | JobView::Retryable => ("runs", job.due_at),
        JobView::Running => ("started", job.started_at),
        JobView::Completed | JobView::Discarded | JobView::Cancelled => ("", job.finished_at),
    };
    html! { span { (word) " " @if let Some(at) = at { (time(at, now)) } } }
}

fn empty(asked: &Asked) -> Markup {
    let is_any = asked.address("", "") == "/jobs";
    match asked.state.as_str() {
        "discarded" if is_any => none(
            "No job was discarded",
            "A job that used up its attempts, or that its handler gave up, ends here with its \
             error. You can retry it once the reason is gone.",
            &[],
        ),
        "" if is_any => none(
            "No jobs yet",
            "Each subscription gets a job for each of its events. Your application may enqueue its \
             own in SQL or Rust:",
            &["select postrider.enqueue('mail.receipt', '{\"order_id\": 42}');"],
        ),
        _ => none(
            "No job matches",
            "Names of subscriptions, queues and tenants match as a whole.",
            &[],
        ),
    }
}
