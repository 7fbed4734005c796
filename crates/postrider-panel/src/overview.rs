//! The first page: what needs a person, then how much there is to do, and how fast it gets done.
//!
//! How it fails: the database's error. Invariant: nothing is counted beyond an end, so the page
//! costs the same with millions of jobs.

use std::time::Duration;

use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{
    Alert, Overview, Process, ProcessState, Rate, SubscriptionInfo, VacuumHolder,
};
use postrider_http::{As, Problem, Viewer};
use serde::Deserialize;

use super::chart::{Chart, Line};
use super::frame::{Frame, Place};
use super::parts::{Table, address, none, state};
use super::query::PageQuery;
use super::{alerts, subscriptions, words};

/// So many alerts are shown here; all of them have a page of their own.
const ALERTS_SHOWN: usize = 5;
/// Whoever holds vacuum back for less is at work, as this page is.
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

    /// The span and the step between points: about 120 of them.
    fn times(self) -> (Duration, Duration) {
        let minutes = |minutes: u64| Duration::from_secs(minutes * 60);
        match self {
            Self::Hour => (minutes(60), Duration::from_secs(30)),
            Self::Day => (minutes(24 * 60), minutes(15)),
            Self::Week => (minutes(7 * 24 * 60), minutes(90)),
        }
    }
}

/// What the address says.
#[derive(Debug, Deserialize)]
pub(super) struct Asked {
    #[serde(default)]
    span: Span,
}

/// What the page shows.
struct Shown {
    overview: Overview,
    alerts: Vec<Alert>,
    subscriptions: Vec<SubscriptionInfo>,
    rates: Vec<Rate>,
    span: Span,
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(asked): PageQuery<Asked>,
) -> Result<Html<String>, Problem> {
    let admin = caller.admin();
    let (span, step) = asked.span.times();
    let (overview, alerts, subscriptions, rates) = tokio::try_join!(
        admin.overview(),
        admin.alerts(false),
        admin.subscriptions_at_a_glance(),
        admin.rates(span, step),
    )?;
    let frame = Frame::of(&caller).await?;
    let shown = Shown { overview, alerts, subscriptions, rates, span: asked.span };
    Ok(frame.page(Place::Overview, "Overview", &view(&frame, &shown)))
}

fn view(frame: &Frame, shown: &Shown) -> Markup {
    let Shown { overview, alerts, subscriptions, rates, span } = shown;
    html! {
        div .top { h1 { "Overview" } }
        section #needs data-live aria-label="What needs a person" {
            (needs(frame, overview, alerts)) }
        @if subscriptions.is_empty() && rates.iter().all(|rate| rate.recorded_per_s == Some(0.0)) {
            section { (start()) }
        }
        section #numbers data-live aria-label="In numbers" { (tiles(overview, subscriptions)) }
        section {
            div .head {
                h2 { "Over time" }
                span .note { @for (place, (to, path, name)) in Span::ALL.into_iter().enumerate() {
                    @if place > 0 { " · " }
                    @if to == *span { strong { (name) } } @else { a href=(path) { (name) } }
                } }
            }
            div #charts data-live { (charts(rates)) }
        }
        div .two {
            section #behind data-live { (behind(subscriptions)) }
            section #vacuum data-live { (vacuum(&overview.holders)) }
        }
        section #processes data-live { (processes(&overview.processes)) }
    }
}

fn needs(frame: &Frame, overview: &Overview, alerts: &[Alert]) -> Markup {
    let is_alive = overview.processes.iter().any(|process| process.state == ProcessState::Alive);
    html! {
        @if is_alive && alerts.is_empty() {
            div .calm { span { strong { "Nothing needs you." } " Alerts appear here first." } }
        } @else {
            ul .alerts {
                @if !is_alive { li {
                    strong { "No process runs an engine, so events stay owed" }
                    span {}
                    p { "Start one: " code { "postrider serve" } }
                } }
                @for alert in alerts.iter().take(ALERTS_SHOWN) { (alerts::item(alert, frame.now)) }
            }
            @if alerts.len() > ALERTS_SHOWN { p { a href="/alerts" {
                "All " (alerts.len()) " alerts" } } }
        }
    }
}

/// What to do on an instance where nothing happened yet.
fn start() -> Markup {
    none(
        "Record your first event",
        "Declare a type, subscribe to it, and record an event in your own transaction. It appears \
         under Events at once, and its jobs under Jobs.",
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
    let age = |ms: Option<i64>| ms.map(|ms| format!("the oldest for {}", words::span(ms)));
    html! {
        dl .tiles {
            (tile("Owed events", "/events?state=owed", words::count(overview.owed),
                age(overview.owed_age_ms).unwrap_or_else(|| "all are fanned out".into())))
            (tile("Waiting jobs", "/jobs?state=pending", waiting(subscriptions),
                age(oldest).unwrap_or_else(|| "none is due".into())))
            (tile("Failing fan-outs", "/events?state=failing", words::count(overview.failing),
                "tried again by themselves".into()))
            (tile("Poisoned events", "/events?state=poisoned", words::count(overview.poisoned),
                "wait for a person".into()))
        }
    }
}

/// How many jobs wait for all of them together.
fn waiting(all: &[SubscriptionInfo]) -> String {
    let each = all.iter().map(|info| &info.lag);
    let jobs = each.clone().map(|lag| lag.waiting_about.unwrap_or(lag.waiting.at_least)).sum();
    let is_exact = each.clone().all(|lag| lag.waiting.exact);
    if is_exact { words::number(jobs) } else { format!("about {}", words::number(jobs)) }
}

fn charts(rates: &[Rate]) -> Markup {
    if rates.is_empty() {
        let text = "Running engines take a sample every ten seconds; the charts begin with the \
                    second one.";
        return none("No samples yet", text, &[]);
    }
    let times: Vec<_> = rates.iter().map(|rate| rate.at).collect();
    let line = |name, value: fn(&Rate) -> Option<f64>| Line {
        name,
        values: rates.iter().map(value).collect(),
    };
    // A chart is no place for more digits than a float has.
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

/// Subscriptions with the longest wait, the first five.
fn behind(all: &[SubscriptionInfo]) -> Markup {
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
            (words::waiting(&info.lag)) } },
            html! { (info.lag.oldest_age_ms.map(words::span).unwrap_or_default()) },
            state(if info.paused_at.is_some() { "paused" } else { "active" }),
        ]);
    }
    html! {
        div .head { h2 { "Furthest behind" } span .note { a href="/subscriptions" {
            "All subscriptions" } } }
        @if table.is_empty() { div .paper .pad .soft {
            "Every subscription has all its jobs done." } }
        @else { div .paper .rows { (table.render("The subscriptions that are furthest behind")) } }
    }
}

fn vacuum(holders: &[VacuumHolder]) -> Markup {
    let mut table = Table::new(&["Who", "For", "Transactions"]);
    let long = |holder: &&VacuumHolder| holder.held_ms.is_none_or(|ms| ms >= HELD_MS_MIN);
    for holder in holders.iter().filter(long) {
        let known = [holder.application.as_str(), holder.detail.as_str()];
        let known: Vec<&str> = known.into_iter().filter(|text| !text.is_empty()).collect();
        table.row([
            html! { (holder.kind) " " (holder.name) span .sub { (known.join(", ")) } },
            html! { (holder.held_ms.map(words::span).unwrap_or_default()) },
            html! { (words::number(holder.transactions)) },
        ]);
    }
    html! {
        div .head { h2 { "What holds vacuum back" } span .note { "oldest first" } }
        @if table.is_empty() { div .paper .pad .soft {
            "Nobody: finished rows can be removed at once." } }
        @else { div .paper .rows { (table.render("Who holds vacuum back")) } }
    }
}

fn processes(processes: &[Process]) -> Markup {
    let mut table = Table::new(&["Process", "State", "Relay", "Version"]);
    for process in processes.iter().take(50) {
        table.row([
            html! { (process.name) },
            html! { span { (state(process.state.as_str()))
            @if let Some(ms) = process.over_ms { span .soft { " for " (words::span(ms)) } } } },
            html! { (if process.runs_relay { "yes" } else { "no" }) },
            html! { (process.version) },
        ]);
    }
    html! {
        div .head { h2 { "Processes" } span .note { "alive, or lost within the last hour" } }
        @if table.is_empty() { div .paper .pad .soft { "None runs an engine." } }
        @else { div .paper .rows { (table.render("Processes that run an engine")) } }
    }
}
