//! Bulk actions on all matching jobs: a preview of the count, then the action.
//!
//! A state that the action does not apply to is rejected. Invariants: nothing changes before the
//! count is shown; both steps have a time limit and report their progress, so request time does not
//! grow with the number of jobs; the next request continues from there.

use std::time::Duration;

use axum::Form;
use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::{BulkAction, JobSelection, JobView};
use postrider_http::{As, BulkOutcome, Operator, Problem, Viewer};
use serde::Deserialize;

use super::display;
use super::frame::{Frame, Section};
use super::job_filter::Params;
use super::parts::{address, facts};
use super::query::{PageQuery, non_empty};

/// How long the count may take.
const COUNT_TIMEOUT: Duration = Duration::from_secs(2);
/// The time limit of the action. Remaining jobs wait for the next click.
const ACTION_TIMEOUT: Duration = Duration::from_secs(20);

/// A bulk action.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Action {
    Retry,
    Cancel,
    Purge,
}

impl Action {
    pub(super) const ALL: [Self; 3] = [Self::Retry, Self::Cancel, Self::Purge];

    /// Returns the form value, the verb and the past participle.
    pub(super) fn labels(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Retry => ("retry", "Retry", "retried"),
            Self::Cancel => ("cancel", "Cancel", "cancelled, or asked to stop"),
            Self::Purge => ("purge", "Delete", "deleted"),
        }
    }

    pub(super) fn bulk(self) -> BulkAction {
        match self {
            Self::Retry => BulkAction::Retry,
            Self::Cancel => BulkAction::Cancel,
            Self::Purge => BulkAction::Purge,
        }
    }
}

/// An action and the filters that select its jobs.
#[derive(Debug, Deserialize)]
pub(super) struct BulkRequest {
    action: Action,
    #[serde(default)]
    state: String,
    #[serde(default)]
    subscription: String,
    #[serde(default)]
    tenant: String,
    #[serde(default)]
    error: String,
    /// The cursor where the previous request stopped.
    #[serde(default)]
    after: String,
}

impl BulkRequest {
    fn selection(&self) -> Result<JobSelection, Problem> {
        let state = non_empty(&self.state).map(|word| word.parse::<JobView>()).transpose()?;
        Ok(JobSelection {
            subscription: non_empty(&self.subscription),
            states: state.into_iter().collect(),
            tenant: non_empty(&self.tenant),
            error: non_empty(&self.error),
            created_before: None,
            after: non_empty(&self.after),
        })
    }

    /// Returns the form fields that reproduce this request.
    fn fields(&self) -> [(&'static str, &str); 5] {
        [
            ("action", self.action.labels().0),
            ("state", self.state.as_str()),
            ("subscription", &self.subscription),
            ("tenant", &self.tenant),
            ("error", &self.error),
        ]
    }

    /// Returns the URL that lists the selected jobs.
    fn list(&self) -> String {
        let query = [
            ("state", self.state.as_str()),
            ("subscription", &self.subscription),
            ("tenant", &self.tenant),
        ];
        address("/jobs", &query)
    }
}

/// Renders links to the bulk actions available for a list.
pub(super) fn action_links(params: &Params) -> Markup {
    html! {
        @for action in Action::ALL {
            @if let Some(url) = preview_url(params, action) {
                a .button href=(url) { (action.labels().1) " all…" }
            }
        }
    }
}

/// Returns the URL that previews an action on a whole list, if the action is available for it.
pub(super) fn preview_url(params: &Params, action: Action) -> Option<String> {
    // Bulk actions cannot filter by queue, subject, arguments, time, reason, waits or children, so
    // they would affect more jobs than such a list shows.
    if !params.queue.is_empty() || params.reads_payloads() || params.has_times() {
        return None;
    }
    if params.no_children || !params.reason.is_empty() {
        return None;
    }
    let state = params.listed().ok().filter(|listed| !listed.only_waiting)?.state?;

    let query = [
        ("action", action.labels().0),
        ("state", &params.state),
        ("subscription", &params.subscription),
        ("tenant", &params.tenant),
        ("error", &params.error),
    ];
    action.bulk().states().contains(&state).then(|| address("/jobs/all", &query))
}

pub(super) async fn preview(
    caller: As<Viewer>,
    PageQuery(request): PageQuery<BulkRequest>,
) -> Result<Html<String>, Problem> {
    let selection = request.selection()?;
    let counted = caller.redacted().preview_jobs(request.action.bulk(), &selection, COUNT_TIMEOUT);
    let BulkOutcome { jobs, next } = counted.await?;
    let frame = Frame::of(&caller).await?;
    let warning = caller.redacted().bulk_warning(request.action.bulk(), &selection).await?;

    let body = view(&frame, &request, jobs, next.is_none(), warning.as_deref());
    Ok(frame.page(Section::Jobs, "Bulk action", &body))
}

fn view(
    frame: &Frame,
    request: &BulkRequest,
    jobs: i64,
    all: bool,
    warning: Option<&str>,
) -> Markup {
    let (_, name, _) = request.action.labels();
    let many = display::many(jobs, "job", "jobs");
    let many = if all { many } else { format!("at least {many}") };
    let fields = request.fields();

    html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href=(request.list()) { "Jobs" } " / bulk" }
            h1 { (name) " " (many) }
        }
        div .paper .pad .ask {
            (super::parts::warning(warning))
            (facts([
                ("State", html! { (request.state) }),
                ("Subscription", html! { (request.subscription) }),
                ("Tenant", html! { (request.tenant) }),
            ]))
            form .sift method="get" action="/jobs/all" {
                @for (field, value) in fields.into_iter().filter(|(field, _)| *field != "error") {
                    input type="hidden" name=(field) value=(value);
                }
                (super::parts::field("error", "Error contains", &request.error, "timeout"))
                button { "Update count" }
            }
            div {
              @if frame.may_act && (jobs > 0 || !all) {
                (submit_button(frame, request, "", &format!("{name} {many}")))
                " "
              }
              a .button href=(request.list()) { "Back" }
            }
        }
    }
}

/// Renders the button that applies the action, starting at the cursor `after`.
fn submit_button(frame: &Frame, request: &BulkRequest, after: &str, text: &str) -> Markup {
    html! {
        form .plain method="post" action="/jobs/all" {
            input type="hidden" name="csrf" value=(frame.csrf);
            @for (field, value) in request.fields() { input type="hidden" name=(field)
                value=(value); }
            input type="hidden" name="after" value=(after);
            button .main { (text) }
        }
    }
}

pub(super) async fn act(
    caller: As<Operator>,
    Form(request): Form<BulkRequest>,
) -> Result<Html<String>, Problem> {
    let selection = request.selection()?;
    let done = caller.redacted().change_jobs(request.action.bulk(), &selection, ACTION_TIMEOUT);
    let (BulkOutcome { jobs, next }, left) = done.await?;

    let frame = Frame::of(&caller).await?;
    let (_, name, past) = request.action.labels();
    let body = html! {
        div .top { h1 { (display::many(jobs, "job was ", "jobs were ")) (past) } }
        @if left > 0 {
            p {
                (display::many(left, "more is", "more are"))
                " in use by open transactions: try again later."
            }
        }
        @if let Some(next) = &next {
            p { "The time limit was reached, so more jobs may remain." }
            (submit_button(&frame, &request, next, "Continue"))
            " "
        }
        a .button href=(request.list()) { "Back to the jobs" }
    };
    Ok(frame.page(Section::Jobs, &format!("{name} jobs"), &body))
}
