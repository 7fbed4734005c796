//! The catalogue of event types that tenants can subscribe to.
//!
//! Invariant: it shows neither internal types nor the `$comment` notes of a schema.

use axum::response::Html;
use maud::{Markup, html};
use postrider_http::{Path, PortalSession, Problem, Query};
use serde::Deserialize;
use serde_json::Value;

use crate::display;
use crate::parts::{Table, address, empty_state, field, prose, segment};
use crate::portal_frame::Frame;
use crate::published::published;

/// The number of types per page.
const PAGE_SIZE: i64 = 50;
/// The maximum number of fields in the table. The schema below it is complete.
const FIELDS_MAX: usize = 200;

/// The query parameters of the list.
#[derive(Debug, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    search: String,
    after: Option<String>,
}

pub(super) async fn list(
    session: PortalSession,
    Query(params): Query<Params>,
) -> Result<Html<String>, Problem> {
    let search = params.search.trim();
    let after = params.after.as_deref();
    let found = session.redacted_endpoints().event_types(search, after, PAGE_SIZE).await?;

    let frame = Frame::of(&session);
    let path = frame.catalogue();
    let mut table = Table::new(&["Event type", "Description"]);
    for info in &found.items {
        table.row([
            html! { a href=(format!("{path}/{}", segment(&info.name))) { (info.name) } },
            html! { span { (prose(&display::truncate(&info.description, 200))) } },
        ]);
    }

    let at = |after: &str| address(&path, &[("search", search), ("after", after)]);
    let body = html! {
        div .top { h1 { "Event types" } }
        p .lead { "The events that your endpoints can receive. Open one to see its data." }
        form .sift method="get" action=(path) {
            (field("search", "Name or description", search, ""))
            button { "Search" }
        }
        @if !table.is_empty() { div .paper .rows .catalogue {
            (table.render("Event types, by name"))
            @if after.is_some() || found.next.is_some() { nav .pager aria-label="Pages" {
                span { @if after.is_some() { a href=(at("")) { "← First" } } }
                @if let Some(next) = &found.next { a href=(at(next)) rel="next" { "Next →" } }
            } }
        } } @else if search.is_empty() && after.is_none() {
            (empty_state("No event types yet", "They appear here once they are published.", &[]))
        } @else {
            (empty_state("No matching event types", "Try a shorter search text.", &[]))
        }
    };
    Ok(frame.page_in(&path, "Event types", &body))
}

/// The type name in a URL path.
#[derive(Debug, Deserialize)]
pub(super) struct Name {
    name: String,
}

pub(super) async fn detail(
    session: PortalSession,
    Path(Name { name }): Path<Name>,
) -> Result<Html<String>, Problem> {
    let info = session.redacted_endpoints().event_type(&name).await?;
    let frame = Frame::of(&session);
    let path = frame.catalogue();

    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href=(path) { "Event types" } " / " (name) }
            h1 { (name) }
        }
        @if !info.description.is_empty() { p .lead .lines { (prose(&info.description)) } }
        @match &info.schema {
            Some(schema) => (data(schema)),
            None => div .paper .pad .soft { "No schema is published for this event's data." },
        }
    };
    Ok(frame.page_in(&path, &name, &body))
}

/// Renders a schema as a table of fields, its first example, and its text.
fn data(schema: &Value) -> Markup {
    let mut rows = Vec::new();
    collect_fields(schema, "", &mut rows);
    let is_cut = rows.len() > FIELDS_MAX;
    let mut table = Table::new(&["Field", "Type", "Required", "Description"]);
    for row in rows.into_iter().take(FIELDS_MAX) {
        table.row(row);
    }

    let json = |title: &str, value: &Value| {
        html! { section {
            div .head { h2 { (title) } }
            pre tabindex="0" { (published(value)) }
        } }
    };

    html! {
        @if !table.is_empty() { section {
            div .head { h2 { "Data" } @if is_cut { span .note { "more fields in the schema" } } }
            div .paper .rows { (table.render("The fields of the event's data")) }
        } }
        div .two {
            @if let Some(example) = schema["examples"].get(0) { (json("Example", example)) }
            (json("JSON Schema", schema))
        }
    }
}

/// Adds a row for each field, including nested ones. References are not followed.
fn collect_fields(schema: &Value, path: &str, rows: &mut Vec<[Markup; 4]>) {
    if let Some(items) = schema.get("items") {
        collect_fields(items, &format!("{path}[]"), rows);
    }

    let required = schema["required"].as_array();
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        if rows.len() > FIELDS_MAX {
            return;
        }

        let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        let is_required = required.is_some_and(|names| names.iter().any(|other| other == name));
        rows.push([
            html! { code { (display::truncate(&path, 200)) } },
            html! { (type_label(field)) },
            html! { (if is_required { "yes" } else { "no" }) },
            html! { (field["description"].as_str().unwrap_or_default()) },
        ]);
        collect_fields(field, &path, rows);
    }
}

fn type_label(field: &Value) -> String {
    match (&field["enum"], &field["type"]) {
        (Value::Array(values), _) => {
            let values: Vec<String> = values.iter().map(Value::to_string).collect();
            display::truncate(&format!("one of {}", values.join(", ")), 200)
        }
        (_, Value::String(name)) => name.clone(),
        (_, Value::Array(names)) => {
            names.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" or ")
        }
        _ => "see the schema".to_owned(),
    }
}
