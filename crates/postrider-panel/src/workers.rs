//! The workers: where each runs, what it serves, and the jobs that it has leased.

use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{Count, ProcessState, WorkerInfo, WorkerTransport, Workload};
use postrider_http::{As, Problem, Viewer};
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::parts::{
    address, empty_state, facts, field, name_links, offset_pager, state, state_tab,
    subscription_path, time,
};
use super::query::PageQuery;
use super::{display, queues};

const PAGE_SIZE: usize = 24;
/// The number of a worker's jobs that are shown without a click.
const JOBS_SHOWN: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Tab {
    Alive,
    Lost,
}

/// The page's query parameters.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Params {
    state: Option<Tab>,
    name: String,
    queue: String,
    subscription: String,
    offset: usize,
}

impl Params {
    fn matches(&self, worker: &WorkerInfo) -> bool {
        let Workload { subscriptions, kinds, queues, .. } = &worker.work;
        let mut served = subscriptions.iter().chain(kinds);
        worker.host.iter().chain([&worker.name]).any(|name| name.contains(&self.name))
            && (self.queue.is_empty() || queues.contains(&self.queue))
            && (self.subscription.is_empty() || served.any(|name| *name == self.subscription))
    }

    fn address(&self, tab: Option<Tab>, offset: &str) -> String {
        let Self { name, queue, subscription, .. } = self;
        let state = tab.map_or("", Tab::as_str);
        address(
            "/workers",
            &[
                ("state", state),
                ("name", name),
                ("queue", queue),
                ("subscription", subscription),
                ("offset", offset),
            ],
        )
    }
}

impl Tab {
    fn as_str(self) -> &'static str {
        match self {
            Self::Alive => "alive",
            Self::Lost => "lost",
        }
    }

    fn of(worker: &WorkerInfo) -> Self {
        if worker.state == ProcessState::Alive { Self::Alive } else { Self::Lost }
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let all = caller.redacted().workers().await?;
    let frame = Frame::of(&caller).await?;

    let body = html! {
        div .top { h1 { "Workers" } }
        p .lead { "The processes that run jobs. A lost one stays here for an hour." }
        form .sift action="/workers" {
            (field("name", "Name or host", &params.name, ""))
            (field("queue", "Queue", &params.queue, ""))
            (field("subscription", "Subscription or kind", &params.subscription, ""))
            button { "Filter" }
        }
        div #workers data-live { (list(&frame, &params, &all)) }
    };
    Ok(frame.page(Section::Workers, "Workers", &body))
}

fn list(frame: &Frame, params: &Params, all: &[WorkerInfo]) -> Markup {
    /// The length at which `Admin::workers` stops.
    const LISTED_MAX: usize = 1_000;
    if all.is_empty() {
        let text = "Jobs wait until a process runs them. Start your application, or a server:";
        return empty_state("No worker is running", text, &["postrider serve"]);
    }

    let under = |tab: Option<Tab>| {
        all.iter()
            .filter(move |one| params.matches(one) && tab.is_none_or(|tab| tab == Tab::of(one)))
    };
    let shown = Vec::from_iter(under(params.state).skip(params.offset).take(PAGE_SIZE));

    html! {
        nav aria-label="States" { ul .tabs { @for tab in [None, Some(Tab::Alive), Some(Tab::Lost)] {
            @let at_least = i64::try_from(under(tab).count()).unwrap_or(i64::MAX);
            (state_tab(&params.address(tab, ""), tab.map_or("all", Tab::as_str),
                tab == params.state, Some(Count { at_least, exact: all.len() < LISTED_MAX })))
        } } }
        @if shown.is_empty() { (empty_state("No worker matches", "Try other filters.", &[])) }
        @for worker in shown { (card(frame, worker)) }
        (offset_pager(params.offset, PAGE_SIZE, under(params.state).count(),
            |offset| params.address(params.state, offset)))
    }
}

fn card(frame: &Frame, worker: &WorkerInfo) -> Markup {
    let work = &worker.work;
    let text = |text: Option<&str>| html! { (text.unwrap_or_default()) };
    html! {
        article .paper .worker .lost[worker.ended_at.is_some()] {
            header {
                h2 { (worker.name) } (state(worker.state.as_str()))
                span .soft {
                    "Started " (time(worker.started_at, frame.now))
                    @if let Some(at) = worker.ended_at { ", lost " (time(at, frame.now)) }
                }
            }
            (facts([
                ("Host", text(worker.host.as_deref())),
                ("Client", text(Some(&client(worker)))),
                ("Version", text(worker.version.as_deref())),
                ("Relay", text(worker.runs_relay.then_some("Turns events into jobs"))),
            ]))
            @if work.queues.is_empty() { p .soft { "No subscriptions or job kinds" } }
            @else { (facts([
                ("Queues", name_links(&work.queues, queues::path)),
                ("Subscriptions", name_links(&work.subscriptions, subscription_path)),
                ("Job kinds", name_links(&work.kinds, subscription_path)),
            ])) }
            div { (jobs(frame, worker)) }
        }
    }
}

fn client(worker: &WorkerInfo) -> String {
    let how = match worker.transport {
        WorkerTransport::Pipe => "Pipe worker",
        WorkerTransport::Pull => "Pull worker",
        _ => "Rust engine",
    };
    worker.language.as_ref().map_or_else(|| how.to_owned(), |name| format!("{how} in {name}"))
}

fn jobs(frame: &Frame, worker: &WorkerInfo) -> Markup {
    let Workload { running, jobs, .. } = &worker.work;
    if jobs.is_empty() && running.exact {
        return html! { p .soft { "No running jobs" } };
    }

    let (first, rest) = jobs.split_at(jobs.len().min(JOBS_SHOWN));
    let [first_list, rest_list] = [first, rest].map(|jobs| {
        html! { ul .leased { @for job in jobs {
            @let ms = i64::try_from((frame.now - job.started_at).whole_milliseconds());
            li {
                a href=(format!("/jobs/{}", job.id)) { "Job " (frame.id(job.id)) }
                span { (job.subscription) }
                span .soft { (display::span(ms.unwrap_or(i64::MAX))) }
            }
        } } }
    });

    html! {
        h3 { (display::count(*running))
            @if worker.ended_at.is_some() { " waiting for rescue" } @else { " running" } }
        (first_list)
        @if !rest.is_empty() {
            // The script keeps an element with an id open when it updates the page.
            details id={ "leased-" (worker.started_at.unix_timestamp_nanos()) } {
                summary { "Show " (rest.len()) " more" } (rest_list)
            }
        }
    }
}
