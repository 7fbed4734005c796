//! The audit log: who changed what, and by which way.
//!
//! How it fails: as the administration does.

use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{AuditEntry, AuditFilter, Page};
use postrider_http::{As, Problem, Viewer};
use serde::Deserialize;

use super::frame::{Frame, Place};
use super::jobs::given;
use super::parts::{Table, address, field, none, pager, time};
use super::query::PageQuery;
use super::words;

/// What the address asks for.
#[derive(Debug, Deserialize)]
pub(super) struct Asked {
    #[serde(default)]
    actor: String,
    #[serde(default)]
    target: String,
    before: Option<i64>,
}

impl Asked {
    fn address(&self, before: &str) -> String {
        let query = [("actor", self.actor.as_str()), ("target", &self.target), ("before", before)];
        address("/audit", &query)
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(asked): PageQuery<Asked>,
) -> Result<Html<String>, Problem> {
    let filter = AuditFilter {
        actor: given(&asked.actor),
        target: given(&asked.target),
        before: asked.before,
        ..AuditFilter::default()
    };
    let found = caller.admin().audit(&filter).await?;
    let frame = Frame::of(&caller).await?;
    Ok(frame.page(Place::Audit, "Audit log", &view(&frame, &asked, &found)))
}

fn view(frame: &Frame, asked: &Asked, found: &Page<AuditEntry>) -> Markup {
    let mut table = Table::new(&["What was done", "To", "By", "Way", "When"]);
    for entry in &found.items {
        table.row([
            html! { code { (entry.action) } },
            html! { span { (words::short(&entry.target, 200)) } },
            html! { a href=(address("/audit", &[("actor", &entry.actor)])) { (entry.actor) } },
            html! { (entry.via) },
            time(entry.at, frame.now),
        ]);
    }
    let newest = asked.before.map(|_| asked.address(""));
    let older = found.next.map(|next| asked.address(&next.to_string()));
    html! {
        div .top { h1 { "Audit log" } }
        form .sift method="get" action="/audit" {
            (field("actor", "By", &asked.actor, ""))
            (field("target", "To", &asked.target, "job/42"))
            button { "Filter" }
        }
        div #log data-live {
            @if table.is_empty() { (none(
                "Nothing was changed yet",
                "Each change that a person makes here, on the command line or through the API gets \
                 a line, in the transaction of the change.",
                &[])) }
            @else { div .paper .rows {
                (table.render("Changes, newest first")) (pager(newest, older, "")) } }
        }
    }
}
