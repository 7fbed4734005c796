//! The audit log page: who changed what, and through which interface.

use std::collections::HashMap;

use axum::extract::State;
use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{AuditEntry, AuditFilter, Page};
use postrider_http::{As, Problem, Viewer, Web};
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::parts::{Table, address, empty_state, field, pager, subscription_path, time};
use super::query::{PageQuery, non_empty};
use super::{display, periodic};

/// A longer target, in characters, is collapsed.
const TARGET_SHOWN: usize = 120;

/// The page's query parameters.
#[derive(Debug, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    actor: String,
    #[serde(default)]
    target: String,
    before: Option<i64>,
}

impl Params {
    fn address(&self, before: &str) -> String {
        let query = [("actor", self.actor.as_str()), ("target", &self.target), ("before", before)];
        address("/audit", &query)
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    State(web): State<Web>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let filter = AuditFilter {
        actor: non_empty(&params.actor),
        target: non_empty(&params.target),
        before: params.before,
        ..AuditFilter::default()
    };
    let found = caller.redacted().audit(&filter).await?;
    let ids: Vec<i64> = found.items.iter().filter_map(|entry| endpoint_id(&entry.target)).collect();
    let urls = caller.redacted().endpoint_urls(&ids).await?;

    let frame = Frame::of(&caller).await?;
    let body = html! {
        div .top {
            h1 { "Audit log" }
            @if frame.is_admin && web.oidc().is_some() {
                div .acts { a .button href="/people" { "People" } }
            }
        }
        (view(&frame, &params, &found, &urls))
    };
    Ok(frame.page(Section::Audit, "Audit log", &body))
}

fn endpoint_id(target: &str) -> Option<i64> {
    target.strip_prefix("endpoint/")?.parse().ok()
}

/// Renders a target in full, with a link if it has a page, and the URL if it is an endpoint.
fn target(target: &str, urls: &HashMap<i64, String>) -> Markup {
    if let Some((id, url)) = endpoint_id(target).and_then(|id| urls.get_key_value(&id)) {
        return html! {
            a href=(format!("/endpoints/{id}")) { (display::truncate(url, TARGET_SHOWN)) }
            span .sub { (target) }
        };
    }
    if target.chars().count() > TARGET_SHOWN {
        return html! { details { summary { (display::truncate(target, 60)) } (target) } };
    }

    let path = match target.split_once('/') {
        Some((noun @ ("job" | "event" | "group"), id)) if id.parse::<i64>().is_ok() => {
            format!("/{noun}s/{id}")
        }
        Some(("subscription", name)) if !name.contains(['/', ',']) => subscription_path(name),
        Some(("source", name)) => crate::sources::path(name),
        Some(("queue", name)) => crate::queues::path(name),
        Some(("periodic", name)) => periodic::path(name),
        _ => return html! { (target) },
    };
    html! { a href=(path) { (target) } }
}

fn view(
    frame: &Frame,
    params: &Params,
    found: &Page<AuditEntry>,
    urls: &HashMap<i64, String>,
) -> Markup {
    let mut table = Table::new(&["Action", "Target", "Actor", "Via", "When"]);
    for entry in &found.items {
        table.row([
            html! { code { (entry.action) } },
            target(&entry.target, urls),
            html! { a href=(address("/audit", &[("actor", &entry.actor)])) { (entry.actor) } },
            html! { (entry.via) },
            time(entry.at, frame.now),
        ]);
    }

    let newest = params.before.map(|_| params.address(""));
    let older = found.next.map(|next| params.address(&next.to_string()));
    html! {
        form .sift method="get" action="/audit" {
            (field("actor", "Actor", &params.actor, ""))
            (field("target", "Target", &params.target, "job/42"))
            button { "Filter" }
        }
        div #log data-live {
            @if table.is_empty() && params.address("") != "/audit" {
                (empty_state("No matching changes", "Actor and target must match exactly.", &[]))
            } @else if table.is_empty() { (empty_state(
                "No changes yet",
                "Every change made in the panel, on the command line or through the API is logged \
                 in the same transaction as the change.",
                &[])) }
            @else { div .paper .rows {
                (table.render("Changes, newest first")) (pager(newest, older, "")) } }
        }
    }
}
