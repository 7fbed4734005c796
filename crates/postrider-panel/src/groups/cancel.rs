//! Cancels a group, after a page that says how many jobs this stops.

use axum::response::{Html, Response};
use maud::html;
use postrider::admin::GroupCancelled;
use postrider_http::{As, Operator, Path, Problem, Viewer};

use super::{count, missing, title};
use crate::frame::{Frame, Section};
use crate::parts::{ButtonStyle, button};
use crate::query::PageQuery;
use crate::{FlashQuery, flash};

pub(crate) async fn confirm(
    caller: As<Viewer>,
    Path(id): Path<i64>,
    _: PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let group = caller.redacted().group(id).await?.ok_or_else(|| missing(id))?.summary;
    let frame = Frame::of(&caller).await?;

    let question = format!("Cancel {}?", title(&group));
    let action = format!("/groups/{id}/cancel");
    let body = html! {
        div .top { h1 { (question) } }
        div .paper .pad .ask {
            p {
                "Unfinished jobs: " (count(&group, group.status.unfinished)) ". Those that wait \
                are cancelled, and those that run are asked to stop. "
                @if group.parent.is_some() { "Their parent gets them as failures." }
                @else { "The group then refuses new jobs." }
            }
            div {
                @if frame.may_act {
                    (button(&frame.csrf, &action, "Cancel the group", ButtonStyle::Danger, "")) " "
                }
                a .button href=(format!("/groups/{id}")) { "Back" }
            }
        }
    };
    Ok(frame.page(Section::Jobs, &question, &body))
}

pub(crate) async fn submit(caller: As<Operator>, Path(id): Path<i64>) -> Result<Response, Problem> {
    let word = match caller.redacted().cancel_group(id).await? {
        GroupCancelled::Cancelled => "group-cancelled",
        GroupCancelled::AlreadyFinished => "group-finished",
        _ => return Err(missing(id)),
    };
    Ok(flash::redirect(&format!("/groups/{id}"), word))
}
