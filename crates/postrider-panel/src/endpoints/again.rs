//! Sending an endpoint what it missed: first the count, then the deed.
//!
//! How it fails: 409 for an endpoint that is disabled. Invariants: nothing is sent before the count
//! was shown; both end after some seconds and say so.

use std::time::Duration;

use axum::Form;
use axum::response::Html;
use maud::{Markup, html};
use postrider::webhook::{Recovered, Recovering, Recovery};
use postrider_http::{Path, Problem};
use serde::Deserialize;

use super::{Desk, Id, Keeper};
use crate::query::PageQuery;
use crate::words;

/// How long the count may take.
const COUNT_FOR: Duration = Duration::from_secs(2);
/// How long one deed may take; what is left waits for the next click.
const SEND_FOR: Duration = Duration::from_secs(20);

/// Which events, by the word of the form.
const WHICH: [(Recovered, &str, &str); 3] = [
    (Recovered::Missing, "missing", "what it did not get"),
    (Recovered::Discarded, "discarded", "what was given up"),
    (Recovered::All, "all", "everything, also what it got"),
];
/// How far back, in hours.
const HOURS: [(u32, &str); 5] =
    [(1, "an hour"), (6, "6 hours"), (24, "a day"), (72, "3 days"), (HOURS_MAX, "7 days")];
/// The furthest: further back than there are times, nothing could be computed.
const HOURS_MAX: u32 = 168;

/// What is to be sent again.
#[derive(Debug, Deserialize)]
pub(super) struct Meant {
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

impl Meant {
    fn recovery(&self, desk: &Desk, dry_run: bool, within: Duration) -> Recovery {
        let since = desk.now() - time::Duration::hours(self.hours.min(HOURS_MAX).into());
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

pub(super) async fn preview<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
    PageQuery(meant): PageQuery<Meant>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?;
    let recovery = meant.recovery(&desk, true, COUNT_FOR);
    let counted = desk.endpoints.recover(id, &recovery, |_| ()).await?;
    Ok(desk.page("Send again", &ask(&desk, id, &meant, counted)))
}

fn many(counted: Recovering) -> String {
    let many = words::many(counted.events, "event", "events");
    if counted.next.is_some() { format!("{many} and more") } else { many }
}

fn ask(desk: &Desk, id: i64, meant: &Meant, counted: Recovering) -> Markup {
    let (many, at) = (many(counted), desk.at(id, "/again"));
    html! {
        div .top { (desk.crumb(Some(id), "send again")) h1 { "Send " (many) " again" } }
        div .paper .pad .ask {
            p { "Each keeps its id, so a receiver that handles every id once is not disturbed." }
            form .sift method="get" action=(at) {
                label { "Which"
                    select name="which" { @for (which, word, words) in WHICH {
                        option value=(word) selected[which == meant.which] { (words) }
                    } }
                }
                label { "Recorded within"
                    select name="hours" { @for (hours, words) in HOURS {
                        option value=(hours) selected[hours == meant.hours] { (words) }
                    } }
                }
                label { "In a second at most"
                    input type="number" name="per_second" min="0" max="1000000"
                        value=(meant.per_second.unwrap_or(0));
                }
                button { "Count again" }
            }
            div {
                @if counted.events > 0 || counted.next.is_some() {
                    form .plain method="post" action=(at) {
                        input type="hidden" name="csrf" value=(desk.proof());
                        (meant.fields())
                        button .main { "Send " (many) }
                    }
                    " "
                }
                a .button href=(desk.at(id, "")) { "Back" }
            }
        }
    }
}

pub(super) async fn send<K: Keeper>(
    keeper: K,
    Path(Id { id }): Path<Id>,
    Form(meant): Form<Meant>,
) -> Result<Html<String>, Problem> {
    let desk = keeper.desk().await?;
    let recovery = meant.recovery(&desk, false, SEND_FOR);
    let sent = desk.endpoints.recover(id, &recovery, |_| ()).await?;
    let body = html! {
        div .top {
            (desk.crumb(Some(id), "send again"))
            h1 { (words::many(sent.events, "event is", "events are")) " sent again" }
        }
        @if let Some(next) = sent.next {
            p { "There are more: this stops after some seconds." }
            form .plain method="post" action=(desk.at(id, "/again")) {
                input type="hidden" name="csrf" value=(desk.proof());
                (meant.fields())
                input type="hidden" name="after" value=(next);
                button .main { "Go on" }
            }
            " "
        }
        a .button href=(desk.at(id, "")) { "Back to the endpoint" }
    };
    Ok(desk.page("Send again", &body))
}
