//! The databases of a fleet, the worst first, and its processes.
//!
//! Invariant: the page reads only the main database, so it loads whatever state the others are in.

pub(super) mod search;

use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{Count, DatabaseState, DatabaseStatus, FleetProcess};
use postrider_http::{As, FleetFilter, FleetPage, Problem, Viewer};
use serde::Deserialize;

use super::display;
use super::frame::{Frame, Section};
use super::parts::{Table, address, empty_state, field, prose, state_tab};
use super::query::PageQuery;

/// The page's query parameters.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Params {
    name: String,
    state: String,
    after: Option<usize>,
}

impl Params {
    fn address(&self, state: &str, after: &str) -> String {
        address("/fleet", &[("name", &self.name), ("state", state), ("after", after)])
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let mut filter = FleetFilter::default();
    filter.name = Some(params.name.trim().to_owned());
    filter.state = Some(params.state.clone());
    filter.after = params.after;

    let found = FleetPage::read_with(caller.redacted(), &filter).await?;
    let frame = Frame::of(&caller).await?;

    let tab = |word: &str, name: &str, at_least: i64| {
        let count = Count { at_least, exact: true };
        state_tab(&params.address(word, ""), name, params.state == word, Some(count))
    };
    let problem = found.processes.iter().find_map(|process| process.list_problem.as_deref());
    let body = html! {
        div .top { h1 { "Fleet" } @if frame.database.is_some() { div .acts {
            a .button href="/" { "Main database" }
            a .button href="/fleet/search" { "Search all databases" }
        } } }
        div #list-problem data-live { (list_problem(problem)) }
        ul #states .tabs data-live {
            (tab("", "All", found.states.values().sum()))
            @for word in FleetPage::STATES.map(DatabaseState::as_str) {
                (tab(word, word, found.states[word])) }
        }
        form .sift method="get" action="/fleet" {
            @if !params.state.is_empty() { input type="hidden" name="state" value=(params.state); }
            (field("name", "Name or address contains", &params.name, ""))
            button { "Filter" }
        }
        section #databases data-live { (databases(&frame, &params, &found)) }
        section #processes data-live { (processes(&found.processes)) }
    };
    Ok(frame.page(Section::Fleet, "Fleet", &body))
}

fn list_problem(problem: Option<&str>) -> Markup {
    html! { @if let Some(problem) = problem {
        p .said .refused { "Databases may be missing. " (prose(&display::sentence(problem))) }
    } }
}

fn databases(frame: &Frame, params: &Params, found: &FleetPage) -> Markup {
    if found.databases.is_empty() {
        if found.processes.is_empty() {
            return empty_state(
                "No process serves a fleet",
                "A fleet is a list of databases that are served and operated as one.",
                &["postrider serve --fleet fleet.txt"],
            );
        }
        return empty_state(
            "No matching databases",
            "A database appears here a few seconds after it is added to the fleet's list.",
            &[],
        );
    }

    let mut table =
        Table::new(&["Database", "State", "Alerts", "Lag", "Owed events", "Due jobs", "Served by"]);
    found.databases.iter().for_each(|one| table.row(row(frame, one)));

    html! { div .paper .rows {
        (table.render("Databases, the worst first"))
        @if params.after.or(found.next).is_some() { nav .pager aria-label="Pages" {
            span { @if params.after.is_some() {
                a href=(params.address(&params.state, "")) { "← First" } } }
            @if let Some(next) = found.next {
                a href=(params.address(&params.state, &next.to_string())) rel="next" { "Next →" } }
        } }
    } }
}

fn row(frame: &Frame, one: &DatabaseStatus) -> [Markup; 7] {
    let link = |path: &str, text: &str| {
        html! { @if frame.database.is_some() { a href={ "/db/" (one.name) (path) } { (text) } }
        @else { (text) } }
    };
    let (tone, is_counted) = match one.state {
        DatabaseState::Asleep => ("state", true),
        DatabaseState::Awake => ("state good", true),
        DatabaseState::Waiting => ("state busy", true),
        DatabaseState::Starting => ("state busy", false),
        _ => ("state bad", false),
    };
    let count = |count: Count| html! { @if is_counted { (display::count(count)) } };

    [
        html! { (link("/", &one.name)) span .sub { (one.place) } },
        html! { span {
            span class=(tone) { (one.state.as_str()) }
            @if let Some(problem) = &one.problem {
                " for " (display::span(one.unserved_ms))
                span .sub { (prose(&display::sentence(problem))) }
            }
        } },
        html! { @if one.alerts > 0 { (link("/alerts", &display::number(one.alerts))) } },
        html! { @if is_counted && one.lag_ms > 0 { (display::span(one.lag_ms)) } },
        count(one.owed),
        count(one.due),
        html! { (one.processes.join(", ")) },
    ]
}

fn processes(all: &[FleetProcess]) -> Markup {
    let mut table = Table::new(&["Process", "Service", "Databases"]);
    for FleetProcess { name, service, databases, .. } in all {
        table.row([html! { (name) }, html! { code { (service) } }, html! { (databases) }]);
    }
    html! { @if !all.is_empty() {
        div .head {
            h2 { "Processes" }
            span .note { "Those of one service do the same work, and divide the databases." }
        }
        div .paper .rows { (table.render("Processes of the fleet")) }
    } }
}
