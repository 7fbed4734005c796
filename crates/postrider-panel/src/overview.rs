//! The overview page: whether everything is arriving, where it is not, and rates over time.
//!
//! Invariant: every count is capped, so the page costs the same with millions of jobs.

mod flow;
mod map;
mod summary;

use std::time::Duration;

use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{
    JobTotals, Overview, QueueInfo, Rate, SubscriptionInfo, Throughput, VacuumHolder,
};
use postrider_http::{As, Problem, Viewer};
use serde::Deserialize;

use self::summary::Summary;
use super::chart::{Chart, Line, Span};
use super::frame::{Frame, Section};
use super::parts::{Table, empty_state};
use super::query::PageQuery;
use super::{attention, display};

/// Transactions that block vacuum for less time are normal activity, like this page's queries.
const BLOCKING_MS_MIN: i64 = 1_000;

/// The page's query parameters.
#[derive(Debug, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    span: Span,
}

/// What the page reads from the database, apart from the concerns.
struct Figures {
    /// The rates of the last minute.
    recent: Vec<Rate>,
    /// The rates of the charts.
    rates: Vec<Rate>,
    throughput: Vec<Throughput>,
    has_endpoints: bool,
    subscriptions: Vec<SubscriptionInfo>,
    queues: Vec<QueueInfo>,
    overview: Overview,
    totals: JobTotals,
}

impl Figures {
    async fn load(caller: &As<Viewer>, span: Span) -> Result<Self, Problem> {
        let admin = caller.redacted();
        let (span, step) = span.times();
        Ok(Self {
            recent: admin.rates(Duration::from_secs(70), Duration::from_secs(10)).await?,
            rates: admin.rates(span, step).await?,
            throughput: admin.throughput().await?,
            has_endpoints: !caller.redacted_endpoints().list(None, 1).await?.items.is_empty(),
            subscriptions: admin.subscriptions_at_a_glance().await?,
            queues: admin.queues().await?,
            overview: admin.overview().await?,
            totals: admin.job_totals(None).await?,
        })
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    // The figures and the concerns cost about the same, so they are read side by side. Using more
    // than two connections would add more cold caches.
    let figures = Box::pin(Figures::load(&caller, params.span));
    let (figures, attention) = tokio::try_join!(figures, caller.attention())?;
    let frame = Frame::of(&caller).await?;

    let Figures { subscriptions, has_endpoints, queues, throughput, .. } = &figures;
    let summary = Summary {
        overview: &figures.overview,
        attention: &attention,
        subscriptions,
        flows: &flow::flows(subscriptions, *has_endpoints, queues, throughput, &attention),
        totals: &figures.totals,
        recent: &figures.recent,
    };

    let body = view(&frame, &summary, &figures.rates, params.span);
    Ok(frame.page(Section::Overview, "Overview", &body))
}

fn view(frame: &Frame, summary: &Summary<'_>, rates: &[Rate], span: Span) -> Markup {
    let Summary { attention, flows, overview, .. } = summary;
    html! { div .overview {
        h1 .unseen { "Overview" }
        (summary.render())
        div .situation {
            section #needs data-live { @if !attention.items.is_empty() {
                div .head { h2 { "Problems" } span .note { "by cause" } }
                (attention::summary(frame, &attention.items))
            } }
            section #map data-live { @if flows.is_empty() { (getting_started()) } @else {
                div .head { h2 { "Where work goes" } }
                (map::render(frame, flows, attention, overview))
            } }
        }
        section {
            div .head { h2 { "Over time" } span .note { "UTC" } (span.links("/")) }
            div #charts data-live { (charts(rates)) }
        }
        section #vacuum data-live { (vacuum(&overview.holders)) }
    } }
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
    let owed = line("events", |rate| Some(rate.owed as f64));
    let unfinished = line("jobs", |rate| Some(rate.unfinished as f64));
    let chart = |title, unit, lines| Chart { title, unit, times: &times, lines }.render();
    html! {
        div .charts {
            (chart("Events recorded per second", " per second",
                vec![line("recorded", |rate| rate.recorded_per_s)]))
            (chart("Jobs per second", " per second", vec![
                line("completed", |rate| rate.completed_per_s),
                line("failed attempts", |rate| rate.failed_per_s)]))
            (chart("Events waiting for fan-out", "", vec![owed]))
            (chart("Unfinished jobs", "", vec![unfinished]))
        }
        p .footnote { "During and soon after a large backlog, the last two charts are estimates." }
    }
}

fn vacuum(holders: &[VacuumHolder]) -> Markup {
    let mut table = Table::new(&["Blocker", "Duration", "Transactions"]);
    let long = |holder: &&VacuumHolder| holder.held_ms.is_none_or(|ms| ms >= BLOCKING_MS_MIN);
    for holder in holders.iter().filter(long) {
        let known = [holder.application.as_str(), holder.detail.as_str()];
        let known: Vec<&str> = known.into_iter().filter(|text| !text.is_empty()).collect();
        table.row([
            html! { (holder.kind) " " (holder.name) span .sub { (known.join(", ")) } },
            html! { (holder.held_ms.map(display::span).unwrap_or_default()) },
            html! { (display::number(holder.transactions)) },
        ]);
    }

    html! { @if !table.is_empty() {
        div .head { h2 { "Vacuum blockers" } span .note { "oldest first" } }
        div .paper .rows { (table.render("Vacuum blockers, oldest first")) }
    } }
}
