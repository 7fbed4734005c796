//! Resending missed events to an endpoint: a preview of the count, then the action.
//!
//! Returns 409 for a disabled endpoint. Invariants: nothing is sent before the count is shown; both
//! steps have a time limit and report when they reach it.

use std::time::Duration;

use axum::Form;
use axum::response::Html;
use maud::{Markup, html};
use postrider::webhook::{Recovered, Recovery, Resent};
use postrider_http::{Path, Problem};
use serde::Deserialize;

use super::{EndpointContext, EndpointUser, Id};
use crate::display;
use crate::query::PageQuery;

/// How long the count may take.
const COUNT_TIMEOUT: Duration = Duration::from_secs(2);
/// The time limit for resending. Remaining events wait for the next click.
const SEND_TIMEOUT: Duration = Duration::from_secs(20);

/// The event selections, with their form values and labels.
const WHICH: [(Recovered, &str, &str); 3] = [
    (Recovered::Missing, "missing", "missed"),
    (Recovered::Discarded, "discarded", "discarded"),
    (Recovered::All, "all", "all, including delivered"),
];
/// How far back, in hours.
const HOURS: [(u32, &str); 5] =
    [(1, "an hour"), (6, "6 hours"), (24, "a day"), (72, "3 days"), (HOURS_MAX, "7 days")];
/// The longest period, which keeps the date arithmetic from overflowing.
const HOURS_MAX: u32 = 168;

/// The events to resend.
#[derive(Debug, Deserialize)]
pub(super) struct ResendRequest {
    #[serde(default)]
    which: Recovered,
    #[serde(default = "day")]
    hours: u32,
    #[serde(default)]
    per_second: Option<u32>,
    #[serde(default)]
    after: i64,
}

fn day() -> u32 {
    24
}

impl ResendRequest {
    fn recovery(&self, ctx: &EndpointContext, dry_run: bool, within: Duration) -> Recovery {
        let since = ctx.now() - time::Duration::hours(self.hours.min(HOURS_MAX).into());
        Recovery {
            after: self.after,
            per_second: self.per_second.unwrap_or(0),
            dry_run,
            within: Some(within),
            ..Recovery::new(self.which, since)
        }
    }

    fn fields(&self) -> Markup {
        let chosen = WHICH.iter().find(|(which, ..)| *which == self.which);
        let which = chosen.map_or("missing", |(_, word, _)| word);
        html! {
            input type="hidden" name="which" value=(which);
            input type="hidden" name="hours" value=(self.hours);
            input type="hidden" name="per_second" value=(self.per_second.unwrap_or(0));
        }
    }
}

pub(super) async fn preview<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
    PageQuery(request): PageQuery<ResendRequest>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.about(id).await?;
    let recovery = request.recovery(&ctx, true, COUNT_TIMEOUT);
    let counted = ctx.endpoints.resend(id, &recovery, |_| ()).await?;
    Ok(ctx.page("Send again", &confirm(&ctx, id, &request, counted)))
}

fn many(counted: Resent) -> String {
    let many = display::many(counted.events, "event", "events");
    if counted.next.is_some() { format!("at least {many}") } else { many }
}

fn confirm(ctx: &EndpointContext, id: i64, request: &ResendRequest, counted: Resent) -> Markup {
    let many = many(counted);
    let at = ctx.at(id, "/again");
    html! {
        div .top { (ctx.crumb(Some(id), "send again")) h1 { "Send " (many) " again" } }
        div .paper .pad .ask {
            @if let Some(warning) = counted.warning() { p { strong { (warning) "." } } }
            @if let Some(warning) = counted.creation_warning() {
                p { strong { (warning) "." } " To leave those out, go back less far." }
            }
            p { "Events keep their ids, so a receiver that deduplicates by id ignores repeats. \
                 A maximum of 0 per second means no limit." }
            form .sift method="get" action=(at) {
                label { "Events"
                    select name="which" { @for (which, word, text) in WHICH {
                        option value=(word) selected[which == request.which] { (ctx.word(text)) }
                    } }
                }
                label { "Going back"
                    select name="hours" { @for (hours, text) in HOURS {
                        option value=(hours) selected[hours == request.hours] { (text) }
                    } }
                }
                label { "Maximum per second"
                    input type="number" name="per_second" min="0" max="1000000"
                        value=(request.per_second.unwrap_or(0));
                }
                button { "Update count" }
            }
            div {
                @if counted.events > 0 || counted.next.is_some() {
                    form .plain method="post" action=(at) {
                        input type="hidden" name="csrf" value=(ctx.csrf());
                        (request.fields())
                        button .main { "Send " (many) }
                    }
                    " "
                }
                a .button href=(ctx.at(id, "")) { "Back" }
            }
        }
    }
}

pub(super) async fn send<U: EndpointUser>(
    user: U,
    Path(Id { id }): Path<Id>,
    Form(request): Form<ResendRequest>,
) -> Result<Html<String>, Problem> {
    let ctx = user.context().await?.about(id).await?;
    let recovery = request.recovery(&ctx, false, SEND_TIMEOUT);
    let sent = ctx.endpoints.resend(id, &recovery, |_| ()).await?;

    let body = html! {
        div .top {
            (ctx.crumb(Some(id), "send again"))
            h1 { (display::many(sent.events, "event", "events")) " will be sent again" }
        }
        @if let Some(next) = sent.next {
            p { "The time limit was reached, and more events remain." }
            form .plain method="post" action=(ctx.at(id, "/again")) {
                input type="hidden" name="csrf" value=(ctx.csrf());
                (request.fields())
                input type="hidden" name="after" value=(next);
                button .main { "Continue" }
            }
            " "
        }
        a .button href=(ctx.at(id, "")) { "Back to the endpoint" }
    };
    Ok(ctx.page("Send again", &body))
}
