//! Acting on all jobs that match: first the count, then the deed.
//!
//! How it fails: a state that the action cannot have is refused. Invariants: nothing happens before
//! the count was shown; both end after some seconds and say how far they came, so that no request
//! lasts as long as there are jobs; the next one goes on from there.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use axum::Form;
use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{BulkAction, JobSelection, JobView};
use postrider_http::{As, Operator, Problem, Stint, Viewer, for_a_while};
use serde::Deserialize;

use super::frame::{Frame, Place};
use super::jobs::{Asked, given};
use super::parts::{address, facts};
use super::query::PageQuery;
use super::words;

/// How long the count may take.
const COUNT_FOR: Duration = Duration::from_secs(2);
/// How long one deed may take; what is left waits for the next click.
const ACT_FOR: Duration = Duration::from_secs(20);

/// What may be done to many jobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Action {
    Retry,
    Cancel,
    Purge,
}

impl Action {
    const ALL: [Self; 3] = [Self::Retry, Self::Cancel, Self::Purge];

    fn words(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Retry => ("retry", "Retry", "retried"),
            Self::Cancel => ("cancel", "Cancel", "cancelled, or asked to stop"),
            Self::Purge => ("purge", "Forget", "forgotten"),
        }
    }

    fn bulk(self) -> BulkAction {
        match self {
            Self::Retry => BulkAction::Retry,
            Self::Cancel => BulkAction::Cancel,
            Self::Purge => BulkAction::Purge,
        }
    }
}

/// What is to be done to which jobs.
#[derive(Debug, Deserialize)]
pub(super) struct Meant {
    action: Action,
    #[serde(default)]
    state: String,
    #[serde(default)]
    subscription: String,
    #[serde(default)]
    tenant: String,
    #[serde(default)]
    error: String,
    /// Where a deed before ended.
    #[serde(default)]
    after: String,
}

impl Meant {
    fn selection(&self) -> Result<JobSelection, Problem> {
        let state = given(&self.state).map(|word| word.parse::<JobView>()).transpose()?;
        Ok(JobSelection {
            subscription: given(&self.subscription),
            states: state.into_iter().collect(),
            tenant: given(&self.tenant),
            error: given(&self.error),
            created_before: None,
            after: given(&self.after),
        })
    }

    /// What a form has that means the same jobs.
    fn fields(&self) -> [(&'static str, &str); 5] {
        [
            ("action", self.action.words().0),
            ("state", self.state.as_str()),
            ("subscription", &self.subscription),
            ("tenant", &self.tenant),
            ("error", &self.error),
        ]
    }

    /// The jobs that are meant, as a list.
    fn list(&self) -> String {
        let query = [
            ("state", self.state.as_str()),
            ("subscription", &self.subscription),
            ("tenant", &self.tenant),
        ];
        address("/jobs", &query)
    }
}

/// The ways from a list to what can be done to all of it.
pub(super) fn ways(asked: &Asked) -> Markup {
    // No action selects by queue: it would do more than the list shows.
    let state = asked.view().ok().flatten().filter(|_| asked.queue.is_empty());
    let possible = Action::ALL
        .into_iter()
        .filter(|action| state.is_some_and(|state| action.bulk().states().contains(&state)));
    html! {
        div .acts { @for action in possible {
            @let (word, name, _) = action.words();
            a .button href=(address("/jobs/all", &[
                ("action", word), ("state", &asked.state), ("subscription", &asked.subscription),
                ("tenant", &asked.tenant)])) { (name) " all…" }
        } }
    }
}

pub(super) async fn preview(
    caller: As<Viewer>,
    PageQuery(meant): PageQuery<Meant>,
) -> Result<Html<String>, Problem> {
    caller.check_search(Some(&meant.error))?;
    let selection = meant.selection()?;
    let (admin, action) = (caller.admin(), meant.action.bulk());
    let counted = for_a_while(COUNT_FOR, |notes| {
        admin.preview_jobs(action, &selection, move |progress| notes.take(progress))
    });
    let Stint { jobs, next } = counted.await?;
    let frame = Frame::of(&caller).await?;
    Ok(frame.page(Place::Jobs, "Many jobs", &view(&frame, &meant, jobs, next.is_none())))
}

fn view(frame: &Frame, meant: &Meant, jobs: i64, all: bool) -> Markup {
    let (_, name, _) = meant.action.words();
    let many = words::many(jobs, "job", "jobs");
    let many = if all { many } else { format!("{many} and more") };
    let fields = meant.fields();
    html! {
        div .top {
            nav .crumb aria-label="Where this is" { a href=(meant.list()) { "Jobs" } " / many" }
            h1 { (name) " " (many) }
        }
        div .paper .pad .ask {
            (facts([
                ("State", html! { (meant.state) }),
                ("Subscription", html! { (meant.subscription) }),
                ("Tenant", html! { (meant.tenant) }),
            ]))
            form .sift method="get" action="/jobs/all" {
                @for (field, value) in fields.into_iter().filter(|(field, _)| *field != "error") {
                    input type="hidden" name=(field) value=(value);
                }
                (super::parts::field("error", "Only where the error has", &meant.error, "timeout"))
                button { "Count again" }
            }
            div {
              @if frame.may_act && (jobs > 0 || !all) {
                (deed(frame, meant, "", &format!("{name} {many}")))
                " "
              }
              a .button href=(meant.list()) { "Back" }
            }
        }
    }
}

/// The button that does it, to the jobs after the place where it ended before.
fn deed(frame: &Frame, meant: &Meant, after: &str, words: &str) -> Markup {
    html! {
        form .plain method="post" action="/jobs/all" {
            input type="hidden" name="csrf" value=(frame.proof);
            @for (field, value) in meant.fields() { input type="hidden" name=(field)
                value=(value); }
            input type="hidden" name="after" value=(after);
            button .main { (words) }
        }
    }
}

pub(super) async fn act(
    caller: As<Operator>,
    Form(meant): Form<Meant>,
) -> Result<Html<String>, Problem> {
    let selection = meant.selection()?;
    let (admin, action) = (caller.admin(), meant.action.bulk());
    let left = AtomicI64::new(0);
    let (selection, held) = (&selection, &left);
    let done = for_a_while(ACT_FOR, |notes| async move {
        let progress = move |progress, left| {
            held.store(left, Ordering::Relaxed);
            notes.take(progress);
        };
        let done = admin.change_jobs(action, selection, progress).await?;
        Ok(done.jobs)
    });
    let Stint { jobs, next } = done.await?;
    let left = left.into_inner();
    let frame = Frame::of(&caller).await?;
    let (_, name, past) = meant.action.words();
    let body = html! {
        div .top { h1 { (words::many(jobs, "job was ", "jobs were ")) (past) } }
        @if left > 0 {
            p {
                (words::many(left, "more is", "more are"))
                " in use by open transactions: try again later."
            }
        }
        @if let Some(next) = &next {
            p { "There may be more: this stops after some seconds." }
            (deed(&frame, &meant, next, "Go on"))
            " "
        }
        a .button href=(meant.list()) { "Back to the jobs" }
    };
    Ok(frame.page(Place::Jobs, &format!("{name} jobs"), &body))
}
