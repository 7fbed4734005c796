//! The overview page: what needs attention, then backlog and throughput.
//!
//! Invariant: every count is capped, so the page costs the same with millions of jobs.

use std::time::Duration;

use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{
    Attention, Overview, Process, ProcessState, Rate, SubscriptionInfo, VacuumHolder,
};
use postrider_http::{As, Problem, Viewer};
use serde::Deserialize;

use super::chart::{Chart, Line};
use super::frame::{Frame, Section};
use super::parts::{Table, address, empty_state, state};
use super::query::PageQuery;
use super::{attention, display, subscriptions};

/// Transactions that block vacuum for less time are normal activity, like this page's queries.
const HELD_MS_MIN: i64 = 1_000;

/// How far back the charts go.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Span {
    #[default]
    Hour,
    Day,
    Week,
}

impl Span {
    const ALL: [(Self, &'static str, &'static str); 3] = [
        (Self::Hour, "/", "Hour"),
        (Self::Day, "/?span=day", "Day"),
        (Self::Week, "/?span=week", "Week"),
    ];

    /// Returns the span and a step that yields about 120 points.
    fn times(self) -> (Duration, Duration) {
        let minutes = |minutes: u64| Duration::from_secs(minutes * 60);
        match self {
            Self::Hour => (minutes(60), Duration::from_secs(30)),
            Self::Day => (minutes(24 * 60), minutes(15)),
            Self::Week => (minutes(7 * 24 * 60), minutes(90)),
        }
    }
}

/// The page's query parameters.
#[derive(Debug, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    span: Span,
}

/// The data that the page displays.
struct PageData {
    overview: Overview,
    attention: Attention,
    subscriptions: Vec<SubscriptionInfo>,
    rates: Vec<Rate>,
    span: Span,
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let admin = caller.admin();
    let (span, step) = params.span.times();
    let figures = async {
        tokio::try_join!(
            admin.overview(),
            admin.subscriptions_at_a_glance(),
            admin.rates(span, step)
        )
        .map_err(Problem::from)
    };
    let ((overview, subscriptions, rates), attention) =
        tokio::try_join!(figures, caller.attention())?;
    let frame = Frame::of(&caller).await?;
    let data = PageData { overview, attention, subscriptions, rates, span: params.span };
    Ok(frame.page(Section::Overview, "Overview", &view(&frame, &data)))
}

fn view(frame: &Frame, data: &PageData) -> Markup {
    let PageData { overview, attention, subscriptions, rates, span } = data;
    html! {
        div .top { h1 { "Overview" } }
        section #needs data-live aria-label="Needs attention" {
            (needs(frame, overview, attention)) }
        @if subscriptions.is_empty() && rates.iter().all(|rate| rate.recorded_per_s == Some(0.0)) {
            section { (getting_started()) }
        }
        section #numbers data-live aria-label="Summary" { (tiles(overview, subscriptions)) }
        section {
            div .head {
                h2 { "Over time" }
                span .note { @for (index, (to, path, name)) in Span::ALL.into_iter().enumerate() {
                    @if index > 0 { " · " }
                    @if to == *span { strong { (name) } } @else { a href=(path) { (name) } }
                } }
            }
            div #charts data-live { (charts(rates)) }
        }
        div .two {
            section #behind data-live { (behind(subscriptions, attention)) }
            section #vacuum data-live { (vacuum(&overview.holders)) }
        }
        section #processes data-live { (processes(&overview.processes)) }
    }
}

fn needs(frame: &Frame, overview: &Overview, attention: &Attention) -> Markup {
    let is_alive = overview.processes.iter().any(|process| process.state == ProcessState::Alive);
    html! {
        @if !is_alive {
            ul .alerts { li {
                strong { "No engine is running, so events are not being delivered" }
                span {}
                p { "Start one: " code { "postrider serve" } }
            } }
        } @else if attention.items.is_empty() {
            div .calm { span { strong { "Nothing needs attention." }
                " Failing jobs, failing endpoints and alerts appear here." } }
        }
        (attention::summary(frame, &attention.items))
    }
}

/// Renders getting-started instructions for an unused instance.
fn getting_started() -> Markup {
    empty_state(
        "Record your first event",
        "Declare a type, subscribe to it, and record an event in your own transaction. It appears \
         under Events right away, and its jobs under Jobs.",
        &["postrider types declare order.placed\n\
           postrider subscriptions create mail --type 'order.*'\n\
           postrider record order.placed order:42 --data '{\"amount\": 12}'\n\
           postrider tail --subscription mail"],
    )
}

fn tiles(overview: &Overview, subscriptions: &[SubscriptionInfo]) -> Markup {
    let oldest = subscriptions.iter().filter_map(|info| info.lag.oldest_age_ms).max();
    let tile = |name: &str, path: &str, number: String, note: String| {
        html! { div .paper {
            dt { (name) }
            dd { span .big { a href=(path) { (number) } } div .small { (note) } }
        } }
    };
    let age = |ms: Option<i64>| ms.map(|ms| format!("oldest waiting for {}", display::span(ms)));
    html! {
        dl .tiles {
            (tile("Owed events", "/events?state=owed", display::count(overview.owed),
                age(overview.owed_age_ms).unwrap_or_else(|| "none awaiting fan-out".into())))
            (tile("Waiting jobs", "/jobs?state=pending", waiting(subscriptions),
                age(oldest).unwrap_or_else(|| "none due".into())))
            (tile("Failing fan-outs", "/events?state=failing", display::count(overview.failing),
                "retried automatically".into()))
            (tile("Poisoned events", "/events?state=poisoned", display::count(overview.poisoned),
                "need a manual requeue or skip".into()))
        }
        (super::glossary::legend(&["owed", "poisoned"]))
    }
}

/// Formats the total number of waiting jobs.
fn waiting(all: &[SubscriptionInfo]) -> String {
    let each = all.iter().map(|info| &info.lag);
    let jobs = each.clone().map(|lag| lag.waiting_about.unwrap_or(lag.waiting.at_least)).sum();
    let is_exact = each.clone().all(|lag| lag.waiting.exact);
    if is_exact { display::number(jobs) } else { format!("about {}", display::number(jobs)) }
}

fn charts(rates: &[Rate]) -> Markup {
    if rates.is_empty() {
        let text = "Running engines take a sample every ten seconds; the charts begin with the \
                    second one.";
        return empty_state("No samples yet", text, &[]);
    }
    let times: Vec<_> = rates.iter().map(|rate| rate.at).collect();
    let line = |name, value: fn(&Rate) -> Option<f64>| Line {
        name,
        values: rates.iter().map(value).collect(),
    };
    // A float is precise enough for a chart.
    let owed = line("owed", |rate| Some(rate.owed as f64));
    let unfinished = line("jobs", |rate| Some(rate.unfinished as f64));
    let chart = |title, unit, lines| Chart { title, unit, times: &times, lines }.render();
    html! {
        div .charts {
            (chart("Events recorded per second", " per second",
                vec![line("recorded", |rate| rate.recorded_per_s)]))
            (chart("Jobs per second", " per second", vec![
                line("completed", |rate| rate.completed_per_s),
                line("failed attempts", |rate| rate.failed_per_s)]))
            (chart("Owed events", "", vec![owed]))
            (chart("Unfinished jobs, estimated", "", vec![unfinished]))
        }
    }
}

/// Renders the five subscriptions with the longest wait.
fn behind(all: &[SubscriptionInfo], attention: &Attention) -> Markup {
    let mut late: Vec<_> = all
        .iter()
        .filter(|info| info.lag.waiting.at_least > 0 || info.paused_at.is_some())
        .collect();
    late.sort_by_key(|info| std::cmp::Reverse(info.lag.oldest_age_ms));
    let mut table = Table::new(&["Name", "Waiting", "Oldest", "State"]);
    for info in late.iter().take(5) {
        let name = &info.declared.name;
        table.row([
            html! { a href=(subscriptions::path(name)) { (name) } },
            html! { a href=(address("/jobs", &[("subscription", name)])) {
            (display::waiting(&info.lag)) } },
            html! { (info.lag.oldest_age_ms.map(display::span).unwrap_or_default()) },
            state(attention.state(info)),
        ]);
    }
    html! {
        div .head { h2 { "Furthest behind" } span .note { a href="/subscriptions" {
            "All subscriptions" } } }
        @if table.is_empty() { div .paper .pad .soft {
            "All subscriptions are caught up." } }
        @else { div .paper .rows { (table.render("The subscriptions that are furthest behind")) } }
    }
}

fn vacuum(holders: &[VacuumHolder]) -> Markup {
    let mut table = Table::new(&["Blocker", "Duration", "Transactions"]);
    let long = |holder: &&VacuumHolder| holder.held_ms.is_none_or(|ms| ms >= HELD_MS_MIN);
    for holder in holders.iter().filter(long) {
        let known = [holder.application.as_str(), holder.detail.as_str()];
        let known: Vec<&str> = known.into_iter().filter(|text| !text.is_empty()).collect();
        table.row([
            html! { (holder.kind) " " (holder.name) span .sub { (known.join(", ")) } },
            html! { (holder.held_ms.map(display::span).unwrap_or_default()) },
            html! { (display::number(holder.transactions)) },
        ]);
    }
    html! {
        div .head { h2 { "Vacuum blockers" } span .note { "oldest first" } }
        @if table.is_empty() { div .paper .pad .soft {
            "Nothing is blocking vacuum." } }
        @else { div .paper .rows { (table.render("Vacuum blockers, oldest first")) } }
    }
}

fn processes(processes: &[Process]) -> Markup {
    let mut table = Table::new(&["Process", "State", "Relay", "Version"]);
    for process in processes.iter().take(50) {
        table.row([
            html! { (process.name) },
            html! { span { (state(process.state.as_str()))
            @if let Some(ms) = process.over_ms { span .soft { " for " (display::span(ms)) } } } },
            html! { (if process.runs_relay { "yes" } else { "no" }) },
            html! { (process.version) },
        ]);
    }
    html! {
        div .head { h2 { "Processes" } span .note { "alive, or lost within the last hour" } }
        @if table.is_empty() { div .paper .pad .soft { "No engine is running." } }
        @else { div .paper .rows { (table.render("Processes that run an engine")) } }
    }
}
