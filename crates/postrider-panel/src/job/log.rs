//! A job's log: its end on the job's page, and pages for all of it.

use axum::response::Html;
use maud::{Markup, html};
use postrider::{LogEntry, LogLevel};
use postrider_http::{As, Path, Problem, RedactedAdmin, Viewer};
use serde::Deserialize;

use super::missing;
use crate::display;
use crate::frame::{Frame, Section};
use crate::query::PageQuery;

/// The number of entries on the job's page.
const LATEST_SHOWN: i32 = 30;
/// The number of characters of an entry there.
const ENTRY_SHOWN: usize = 500;

/// Loads the entries for the job's page.
pub(super) async fn latest(admin: &RedactedAdmin, id: i64) -> Result<Vec<LogEntry>, Problem> {
    let length = admin.log_length(id).await?;
    if length == 0 {
        return Ok(Vec::new());
    }

    let page = admin.job_log(id, (length - LATEST_SHOWN).max(0)).await?;
    Ok(page.unwrap_or_default().entries)
}

/// Renders the section of the job's page, if the job has a log.
pub(super) fn section(id: i64, entries: &[LogEntry]) -> Markup {
    html! { @if let Some(first) = entries.first() {
        div .head {
            h2 { "Log" }
            span .note {
                @if first.number > 1 { "From entry " (display::number(first.number.into())) ". " }
                a href=(format!("/jobs/{id}/log")) { "Show the whole log" }
            }
        }
        (lines(entries, ENTRY_SHOWN))
    } }
}

fn lines(entries: &[LogEntry], shown: usize) -> Markup {
    let earlier = std::iter::once(1).chain(entries.iter().map(|entry| entry.attempt));
    html! { ol .paper .log {
        @for (entry, earlier_attempt) in entries.iter().zip(earlier) {
            @if entry.attempt != earlier_attempt { li .attempt { "Attempt " (entry.attempt) } }
            @let is_bad = entry.dropped > 0 || entry.level == Some(LogLevel::Error);
            li {
                time .soft title=(display::timestamp(entry.at)) {
                    (display::clock_with_seconds(entry.at))
                }
                code .bad-text[is_bad] {
                    @if let Some(level) = entry.level { b { (level.as_str()) } " " }
                    (display::truncate(&entry.text(), shown))
                }
            }
        }
    } }
}

/// Where the page begins.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Params {
    after: i32,
}

pub(crate) async fn page(
    caller: As<Viewer>,
    Path(id): Path<i64>,
    PageQuery(Params { after }): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let entries = caller.redacted().job_log(id, after).await?.ok_or_else(|| missing(id))?.entries;
    let length = caller.redacted().log_length(id).await?;
    let next = entries.last().map(|entry| entry.number).filter(|last| *last < length);

    let frame = Frame::of(&caller).await?;
    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/jobs" { "Jobs" } " / " a href=(format!("/jobs/{id}")) { (frame.id(id)) }
            }
            h1 { "Log" }
        }
        @if entries.is_empty() { div .paper .pad .soft { "No entries." } }
        @else { (lines(&entries, usize::MAX)) }
        @if after > 0 || next.is_some() { nav .pager aria-label="Pages" {
            span { @if after > 0 { a href=(format!("/jobs/{id}/log")) { "← First" } } }
            @if let Some(next) = next {
                a href=(format!("/jobs/{id}/log?after={next}")) rel="next" { "Later →" }
            }
        } }
    };
    Ok(frame.page(Section::Jobs, &format!("Log of job {id}"), &body))
}
