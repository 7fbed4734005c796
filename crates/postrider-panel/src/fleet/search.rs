//! The search across all databases of a fleet. It is too expensive to refresh by itself.

use axum::response::Html;
use maud::{Markup, html};
use postrider_http::{As, FleetMatches, FleetSearch, Problem, Viewer};
use serde::Deserialize;

use crate::display;
use crate::frame::{Frame, Section};
use crate::parts::{address, empty_state, field};
use crate::query::PageQuery;
use crate::search::{self, UNFOLDED_MAX};

/// The page's query parameters.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Params {
    q: String,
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
    let Params { q, id, subject, key, tenant, prefix } = &params;
    let trimmed = |text: &str| Some(text.trim().to_owned());
    let mut search = FleetSearch::default();
    search.id = trimmed(id);
    search.subject = trimmed(subject);
    search.key = trimmed(key);
    search.tenant = trimmed(tenant);
    search.prefix = trimmed(prefix);

    let found = match (q.trim(), search.is_empty()) {
        ("", true) => None,
        ("", false) => Some(caller.search_fleet(&search).await?),
        (text, true) if prefix.is_empty() => Some(caller.search_everywhere(text).await?),
        _ => return Err(Problem::invalid("q", "search either by `q` or by the other filters")),
    };

    let frame = Frame::of(&caller).await?;
    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href="/fleet" { "Fleet" } " / Search" }
            h1 { "Search all databases" }
        }
        (search::form("/fleet/search", if q.is_empty() { id } else { q }))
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
    let query = [&query[..], &[("id", &*params.id), ("q", &params.q)]].concat();
    let page = if params.q.is_empty() { "events" } else { "search" };
    let databases = |count: usize| display::many(count as i64, "database", "databases");

    html! {
        (super::list_problem(found.list_problem.as_deref()))
        (search::unsearched(&found.unsearched))
        @if !found.more_in.is_empty() {
            details .said open[found.more_in.len() <= UNFOLDED_MAX] {
                summary { (databases(found.more_in.len())) " may have older matches" }
                ul .ids { @for name in &found.more_in {
                    li { a href=(address(&format!("/db/{name}/{page}"), &query)) { (name) } } } }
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
    html! { (search::matches(frame, &Vec::from_iter(&found.items))) p .soft { (searched) } }
}
