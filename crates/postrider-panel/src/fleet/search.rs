//! The search across all databases of a fleet. It is too expensive to refresh by itself.

use axum::response::Html;
use maud::{Markup, html};
use postrider_http::{As, FleetMatches, FleetSearch, Problem, Viewer};
use serde::Deserialize;

use crate::display;
use crate::frame::{Frame, Section};
use crate::parts::{Table, address, empty_state, field, prose, state, time};
use crate::query::PageQuery;

/// How many databases a note shows before it is unfolded.
const UNFOLDED_MAX: usize = 5;

/// The page's query parameters.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Params {
    id: String,
    subject: String,
    key: String,
    tenant: String,
    prefix: String,
}

pub(crate) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let (Params { id, subject, key, tenant, prefix }, mut search) =
        (&params, FleetSearch::default());
    [search.id, search.subject, search.key, search.tenant, search.prefix] =
        [id, subject, key, tenant, prefix].map(|text| Some(text.trim().to_owned()));
    let found = if search.is_empty() { None } else { Some(caller.search_fleet(&search).await?) };
    let frame = Frame::of(&caller).await?;
    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href="/fleet" { "Fleet" } " / Search" }
            h1 { "Search all databases" }
        }
        form .sift method="get" action="/fleet/search" {
            (field("id", "Id of an event or job", id, "acme:42"))
            button { "Find" }
        }
        form .sift .unfolded method="get" action="/fleet/search" {
            (field("subject", "Subject", subject, "order:42"))
            (field("key", "Key", key, ""))
            (field("tenant", "Tenant", tenant, ""))
            (field("prefix", "Database begins with", prefix, ""))
            button { "Search" }
        }
        @if let Some(found) = &found { (gaps(&params, found)) (matches(&frame, found)) }
    };
    Ok(frame.page(Section::Fleet, "Search all databases", &body))
}

/// Renders what the search has left out.
fn gaps(params: &Params, found: &FleetMatches) -> Markup {
    let query = [("subject", &*params.subject), ("key", &params.key), ("tenant", &params.tenant)];
    let query = [&query[..], &[("id", &*params.id)]].concat();
    let databases = |count: usize| display::many(count as i64, "database", "databases");
    html! {
        (super::list_problem(found.list_problem.as_deref()))
        @if !found.unsearched.is_empty() {
            details .said .refused open[found.unsearched.len() <= UNFOLDED_MAX] {
                summary { (databases(found.unsearched.len())) " could not be searched" }
                @for one in &found.unsearched {
                    div { strong { (one.database) } ": " (prose(&one.reason)) } }
            }
        }
        @if !found.more_in.is_empty() {
            details .said open[found.more_in.len() <= UNFOLDED_MAX] {
                summary { (databases(found.more_in.len())) " may have older matches" }
                ul .ids { @for name in &found.more_in {
                    li { a href=(address(&format!("/db/{name}/events"), &query)) { (name) } } } }
            }
        }
    }
}

fn matches(frame: &Frame, found: &FleetMatches) -> Markup {
    let searched = format!("Searched {}.", display::many(found.searched, "database", "databases"));
    if found.items.is_empty() {
        let text = format!("{searched} Subjects, keys and tenants must match exactly.");
        return empty_state("No matches", &text, &[]);
    }
    let mut table = Table::new(&["Match", "Database", "Subject", "State", "Tenant", "Created"]);
    for one in &found.items {
        table.row([
            html! { a href={ "/" (one.object) "s/" (one.id) } { (one.name) }
            span .sub { (one.object) " " (one.id) } },
            html! { a href={ "/db/" (one.database) "/" } { (one.database) } },
            html! { (display::truncate(one.subject.as_deref().unwrap_or_default(), 80)) },
            state(one.state),
            html! { (one.tenant) },
            time(one.at, frame.now),
        ]);
    }
    html! { div .paper .rows {
        (table.dense().render("Matches, newest first")) div .pager { (searched) }
    } }
}
