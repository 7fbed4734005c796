//! Actions on the jobs that are ticked in a list.

use axum::Form;
use axum::response::{Html, IntoResponse, Response};
use maud::{Markup, html};
use postrider_http::{As, Operator, Problem};

use super::PageData;
use crate::bulk::Action;
use crate::frame::{Frame, Section};
use crate::job_filter::Params;
use crate::query::PageQuery;
use crate::{display, flash};

pub(super) fn checkbox(id: i64) -> Markup {
    html! { input type="checkbox" name="id" value=(id) aria-label=(format!("Select job {id}")); }
}

/// Wraps the list in a form, with a button for each action that applies to one of its jobs.
pub(super) fn form(frame: &Frame, params: &Params, data: &PageData, list: &Markup) -> Markup {
    let applies = |action: &Action| {
        data.found.items.iter().any(|job| {
            let is_unwanted = data.reasons.get(&job.id).is_some_and(|it| it.rules_out_retry());
            action.bulk().states().contains(&job.state)
                && !(*action == Action::Retry && is_unwanted)
        })
    };
    html! {
        form .selection method="post" action=(params.same_page_at("/jobs/selected")) {
            input type="hidden" name="csrf" value=(frame.csrf);
            // A disabled default button keeps the Enter key on a checkbox from choosing an action.
            button hidden disabled {}
            div .acts {
                label .tick { input type="checkbox" data-select-all; "Select all on this page" }
                @for action in Action::ALL.into_iter().filter(applies) {
                    @let (word, name, _) = action.labels();
                    button .grave[action != Action::Retry] name="action" value=(word) {
                        (name) " selected" }
                }
            }
            (list)
        }
    }
}

pub(crate) async fn act(
    caller: As<Operator>,
    PageQuery(params): PageQuery<Params>,
    Form(fields): Form<Vec<(String, String)>>,
) -> Result<Response, Problem> {
    let (action, ids) = parse(&fields)?;
    let is_confirmed = fields.iter().any(|(name, _)| name == "confirmed");
    let warning = match action {
        _ if ids.is_empty() || is_confirmed => None,
        Action::Purge => Some("deleted jobs cannot be retried or restored".to_owned()),
        Action::Retry => caller.redacted().retry_warning(&ids).await?,
        Action::Cancel => None,
    };
    if let Some(warning) = warning {
        let frame = Frame::of(&caller).await?;
        return Ok(confirm(&frame, &params, action, &ids, &warning).into_response());
    }

    let done = caller.redacted().change_jobs_by_id(action.bulk(), &ids).await?;
    let code = match action {
        _ if ids.is_empty() => "none-selected",
        _ if done.jobs == 0 => "no-jobs",
        _ if usize::try_from(done.jobs) != Ok(ids.len()) => "some-jobs",
        Action::Retry => "jobs-retried",
        Action::Cancel => "jobs-cancelled",
        Action::Purge => "jobs-deleted",
    };
    Ok(flash::redirect(&params.same_page_at("/jobs"), code))
}

fn confirm(
    frame: &Frame,
    params: &Params,
    action: Action,
    ids: &[i64],
    warning: &str,
) -> Html<String> {
    let (word, verb, _) = action.labels();
    let title = format!("{verb} the selected jobs?");
    let body = html! {
        div .top { h1 { (title) } }
        form .paper .pad .ask method="post" action=(params.same_page_at("/jobs/selected")) {
            input type="hidden" name="csrf" value=(frame.csrf);
            input type="hidden" name="action" value=(word);
            input type="hidden" name="confirmed" value="true";
            @for id in ids { input type="hidden" name="id" value=(id); }
            p { (ids.len()) " selected. " (display::sentence(warning)) }
            div {
                button .grave { (verb) @if action == Action::Purge { " permanently" } } " "
                a .button href=(params.same_page_at("/jobs")) { "Back" }
            }
        }
    };
    frame.page(Section::Jobs, &title, &body)
}

fn parse(fields: &[(String, String)]) -> Result<(Action, Vec<i64>), Problem> {
    let mut action = None;
    let mut ids = Vec::new();
    for (name, value) in fields {
        match name.as_str() {
            "action" => action = Action::ALL.into_iter().find(|known| known.labels().0 == value),
            "id" => {
                ids.push(value.parse().map_err(|_| Problem::invalid("id", "id: not a number"))?);
            }
            _ => {}
        }
    }

    let unknown = || Problem::invalid("action", "action: must be retry, cancel or purge");
    Ok((action.ok_or_else(unknown)?, ids))
}
