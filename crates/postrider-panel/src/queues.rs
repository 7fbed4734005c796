//! The queues with their jobs and workers, and the forms that pause and limit them.
//!
//! A queue needs no declaration, so a valid name is never unknown. Returns 400 for an invalid name
//! or limit.

use std::collections::HashMap;

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{QueueInfo, QueueStatus};
use postrider_http::{Administrator, As, Operator, Path, Problem, Viewer};
use serde::Deserialize;

use super::attention::LATE_MS;
use super::frame::{Frame, Section};
use super::parts::{
    ButtonStyle, Table, address, button, empty_state, name_links, offset_pager, segment, state,
    subscription_path,
};
use super::query::PageQuery;
use super::{display, flash};

const PAGE_SIZE: usize = 30;

/// The page's query parameters.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Params {
    name: String,
    offset: usize,
    did: Option<String>,
}

impl Params {
    /// Builds a URL for `path` with this filter and page, so that a form leads back to them.
    fn address(&self, path: &str) -> String {
        let offset = if self.offset > 0 { self.offset.to_string() } else { String::new() };
        address(path, &[("name", &self.name), ("offset", &offset)])
    }
}

/// Returns the path of the page that shows one queue.
pub(super) fn path(name: &str) -> String {
    address("/queues", &[("name", name)])
}

/// Returns the path that a queue's form posts to.
pub(super) fn action(name: &str, word: &str) -> String {
    format!("/queues/{}/{word}", segment(name))
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let mut all = caller.redacted().queue_statuses().await?;
    let is_one = !params.name.is_empty();
    all.retain(|status| !is_one || status.queue.name == params.name);
    let frame = Frame::of(&caller).await?.with_flash(params.did.as_deref());

    let body = html! {
        div .top { h1 { "Queues" }
            @if is_one { div .acts { a .button href="/queues" { "All queues" } } }
        }
        p .lead { "A limit caps the jobs that run at once across all workers. \
            Neither a limit nor a pause interrupts a running job." }
        div #queues data-live { (list(&frame, &all, &params)) }
    };
    Ok(frame.page(Section::Queues, "Queues", &body))
}

fn list(frame: &Frame, all: &[QueueStatus], params: &Params) -> Markup {
    let mut table =
        Table::new(&["Queue", "State", "Due", "Oldest", "Running", "Workers", "Limit", ""]);
    for status in all.iter().skip(params.offset).take(PAGE_SIZE) {
        let queue = &status.queue;
        let name = status.queue.name.as_str();
        let (shown, word, text) = match queue.paused_at {
            Some(_) => ("paused", "resume", "Resume"),
            None if status.oldest_age_ms >= Some(LATE_MS) => ("late", "pause", "Pause"),
            None => ("active", "pause", "Pause"),
        };
        let workers = address("/workers", &[("state", "alive"), ("queue", name)]);
        table.row([
            html! { (name) (name_links(&status.subscription_names, subscription_path)) },
            state(shown),
            html! { a href=(address("/jobs", &[("state", "pending"), ("queue", name)])) {
            (display::count(status.due)) } },
            html! { (status.oldest_age_ms.map(display::span).unwrap_or_default()) },
            running(status),
            html! { @if status.workers > 0 { a href=(workers) {
            (display::number(status.workers)) } }
            @else { span .bad-text[status.oldest_age_ms.is_some()] { "none" } } },
            html! { @if frame.is_admin { (limit_forms(frame, queue, params)) } },
            html! { @if frame.may_act {
                @let action = params.address(&action(name, word));
                (button(&frame.csrf, &action, text, ButtonStyle::Plain, name))
            } },
        ]);
    }

    if table.is_empty() {
        let text = "A queue exists as soon as a subscription or job kind names it.";
        return empty_state(
            "No queues found",
            text,
            &["postrider jobs declare report --queue slow"],
        );
    }

    let page = |offset: &str| address("/queues", &[("offset", offset)]);
    html! { div .paper .rows {
        (table.render("Queues, by name")) (offset_pager(params.offset, PAGE_SIZE, all.len(), page))
    } }
}

fn running(status: &QueueStatus) -> Markup {
    let QueueStatus { queue, running, .. } = status;
    html! { span {
        a href=(address("/jobs", &[("state", "running"), ("queue", &queue.name)])) {
            (display::count(*running)) }
        @if let Some(limit) = queue.running_max {
            span .soft { " of " (display::number(limit.into())) }
            progress value=(running.at_least) max=(limit) aria-hidden="true" {}
        }
    } }
}

fn limit_forms(frame: &Frame, queue: &QueueInfo, params: &Params) -> Markup {
    let about = format!("the limit of {}", queue.name);
    html! { div .queue-limit {
        form method="post" action=(params.address(&action(&queue.name, "limit"))) {
            input type="hidden" name="csrf" value=(frame.csrf);
            input type="number" name="running_max" min="1" max="100000" required placeholder="None"
                value=[queue.running_max] aria-label=(format!("Limit of {}", queue.name));
            button { "Set" span .unseen { " " (about) } }
        }
        @if queue.running_max.is_some() {
            @let action = params.address(&action(&queue.name, "unlimit"));
            (button(&frame.csrf, &action, "Remove", ButtonStyle::Plain, &about))
        }
    } }
}

pub(super) async fn pause(
    caller: As<Operator>,
    Path(name): Path<String>,
    PageQuery(shown): PageQuery<Params>,
) -> Result<Response, Problem> {
    caller.redacted().pause_queue(&name, true).await?;
    Ok(flash::redirect(&shown.address("/queues"), "paused"))
}

pub(super) async fn resume(
    caller: As<Operator>,
    Path(name): Path<String>,
    PageQuery(shown): PageQuery<Params>,
) -> Result<Response, Problem> {
    caller.redacted().pause_queue(&name, false).await?;
    Ok(flash::redirect(&shown.address("/queues"), "resumed"))
}

pub(super) async fn limit(
    caller: As<Administrator>,
    Path(name): Path<String>,
    PageQuery(shown): PageQuery<Params>,
    Form(values): Form<HashMap<String, String>>,
) -> Result<Response, Problem> {
    let Some(limit) = values.get("running_max").and_then(|text| text.trim().parse().ok()) else {
        let problem = "the limit must be a whole number between 1 and 100,000";
        return Err(Problem::invalid("running_max", problem));
    };

    caller.redacted().limit_queue(&name, Some(limit)).await?;
    Ok(flash::redirect(&shown.address("/queues"), "limited"))
}

pub(super) async fn unlimit(
    caller: As<Administrator>,
    Path(name): Path<String>,
    PageQuery(shown): PageQuery<Params>,
) -> Result<Response, Problem> {
    caller.redacted().limit_queue(&name, None).await?;
    Ok(flash::redirect(&shown.address("/queues"), "unlimited"))
}
