//! The result of a step: a line that opens on the timeline, and a page for a long one.

use axum::response::Html;
use maud::{Markup, html};
use postrider::Payload;
use postrider::admin::JobStep;
use postrider_http::{As, Path, Problem, Viewer};
use serde::Deserialize;

use super::missing;
use crate::display;
use crate::frame::{Frame, Section};
use crate::parts::address;
use crate::query::PageQuery;

/// The number of characters in the line of a closed result.
const CLOSED_SHOWN: usize = 48;
/// The number of characters of an opened result. A timeline has up to 50.
const OPENED_SHOWN: usize = 500;
/// The largest result that its own page indents, in bytes. Indenting can multiply the size.
const INDENTED_MAX: usize = 64 * 1024;

/// Returns a step's result, or the data of the event that it received.
fn json_of(step: &JobStep) -> Option<&str> {
    match step.event.as_ref().map(|event| &event.payload) {
        Some(Payload::Json(data)) => Some(data.get()),
        _ => step.result.as_ref().map(|result| result.get()),
    }
}

/// Renders a step's result. Its `position` keeps it open when the page is updated.
pub(super) fn view(job: i64, position: usize, step: &JobStep) -> Markup {
    let whole = || address(&format!("/jobs/{job}/result"), &[("step", &step.name)]);
    if let Some(bytes) = step.omitted_bytes {
        return html! {
            span .soft { (display::number(bytes.into())) " bytes, not shown" } " "
            a href=(whole()) { "Show all" span .unseen { " of " (step.name) } }
        };
    }

    let Some(json) = json_of(step) else { return html! {} };
    let line = display::truncate(json, CLOSED_SHOWN);
    if line == json {
        return html! { div { code { (json) } } };
    }

    let start = &json[..json.floor_char_boundary(4 * OPENED_SHOWN)];
    let indented = display::indented(start);
    let opened = display::truncate(&indented, OPENED_SHOWN);
    html! { details id=(format!("result-{position}")) {
        summary { code { (line) } }
        pre tabindex="0" { (opened) }
        @if opened != indented || start != json {
            a href=(whole()) { "Show all" }
        }
    } }
}

/// The step whose result is shown.
#[derive(Debug, Deserialize)]
pub(crate) struct Params {
    step: String,
}

pub(crate) async fn page(
    caller: As<Viewer>,
    Path(id): Path<i64>,
    PageQuery(Params { step: name }): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let step = caller.redacted().job_step(id, &name).await?.ok_or_else(|| missing(id))?;
    let json = json_of(&step).ok_or_else(|| {
        Problem::not_found(format!("this step of job {id} has no result in JSON"))
            .hint("`postrider jobs show ID --step NAME --json` shows all that it has")
    })?;

    let frame = Frame::of(&caller).await?;
    let title = format!("Result of {name}");
    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/jobs" { "Jobs" } " / " a href=(format!("/jobs/{id}")) { (frame.id(id)) }
            }
            h1 { (title) }
        }
        pre .whole { @if json.len() > INDENTED_MAX { (json) } @else { (display::indented(json)) } }
    };
    Ok(frame.page(Section::Jobs, &title, &body))
}
