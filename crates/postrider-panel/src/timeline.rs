//! All that happened about a subject, in order of time. The search shows its first page.

use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{Timeline, TimelineEntry, TimelineFilter};
use postrider_http::{As, Problem, Viewer};
use serde::Deserialize;

use super::display;
use super::frame::{Frame, Section};
use super::parts::{Table, address, empty_state, field, pager, prose, state};
use super::query::{PageQuery, non_empty};

const HELP: &str = "Enter the whole subject of an event or wait, or the key of a job.";

/// The page's query parameters.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Params {
    subject: String,
    tenant: String,
    before: String,
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let mut filter = TimelineFilter::new(params.subject.as_str());
    filter.tenant = non_empty(&params.tenant);
    filter.before = non_empty(&params.before);

    let mut timeline = None;
    if !filter.subject.is_empty() {
        timeline = Some(caller.redacted().timeline(&filter).await?);
    }

    let frame = Frame::of(&caller).await?;
    let body = html! {
        div .top { h1 { "Timeline" } }
        form .sift method="get" action="/timeline" {
            (field("subject", "Subject", &params.subject, "order:42"))
            (field("tenant", "Tenant", &params.tenant, ""))
            button { "Show" }
        }
        @if let Some(timeline) = &timeline { (view(&frame, &filter, timeline)) }
        @else { (empty_state("Follow a subject", HELP, &[])) }
    };
    Ok(frame.page(Section::Search, "Timeline", &body))
}

/// Renders a page of a timeline, what it leaves out, and the link that looks further back.
pub(super) fn view(frame: &Frame, filter: &TimelineFilter, timeline: &Timeline) -> Markup {
    let tenant = filter.tenant.as_deref().unwrap_or_default();
    let url = |before: &str| {
        let query = [("subject", filter.subject.as_str()), ("tenant", tenant), ("before", before)];
        address("/timeline", &query)
    };
    let newest = filter.before.as_ref().map(|_| url(""));
    let older = timeline.next.as_deref().map(url);
    let is_whole = older.is_none() && timeline.notes.is_empty();
    let note = if is_whole { "Nothing older is on record." } else { "" };

    let mut table = Table::new(&["What", "State", "Details", "Tenant", "Time (UTC)"]);
    for entry in &timeline.items {
        table.row(row(frame, entry));
    }

    html! { div #timeline {
        div .paper .rows {
            @if table.is_empty() { div .pad .soft { "Nothing was found here. " (HELP) } }
            @else { (table.render("Timeline, oldest first")) }
            (pager(newest, older, note))
        }
        @for note in &timeline.notes { p .soft { (prose(&display::sentence(note))) } }
    } }
}

fn row(frame: &Frame, entry: &TimelineEntry) -> [Markup; 5] {
    let (path, owner) = match (entry.job_id, entry.event_seq) {
        (Some(id), _) => (format!("/jobs/{id}"), format!("job {}", frame.id(id))),
        (None, Some(seq)) => (format!("/events/{seq}"), format!("event {}", frame.id(seq))),
        (None, None) => ("/events".to_owned(), String::new()),
    };
    [
        html! {
            a href=(path) { (display::truncate(&entry.name, 100)) }
            span .sub {
                @if !owner.starts_with(entry.kind.as_str()) { (entry.kind) " · " }
                (owner)
            }
        },
        state(entry.shown_state()),
        html! { span {
            @if let Some(detail) = entry.description() {
                @let detail = display::truncate(&detail, 200);
                @if let Some(id) = entry.group_id { a href=(format!("/groups/{id}")) { (detail) } }
                @else { (detail) }
            }
            @if let Some(error) = &entry.error {
                span .sub .bad-text { (display::error_line(error, 300)) }
            }
        } },
        html! { span { (entry.tenant) } },
        html! { span {
            (display::day(entry.at)) (format!(":{:02}", entry.at.second()))
            @if let Some(ms) = entry.duration_ms { span .sub { "took " (display::span(ms)) } }
        } },
    ]
}
