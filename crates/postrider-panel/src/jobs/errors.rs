//! The most frequent errors, above the lists of discarded and retryable jobs.

use maud::{Markup, html};
use postrider::admin::{ErrorGroup, ErrorGroups, JobFilter, JobSearch, JobView};
use postrider_http::{As, Problem, Viewer};

use crate::bulk::{self, Action};
use crate::display;
use crate::frame::Frame;
use crate::job_filter::Params;
use crate::parts::Table;

/// The number of groups shown.
const SHOWN: i64 = 8;

/// Loads the groups for the first page of failed jobs, and none for other pages.
pub(super) async fn load(
    caller: &As<Viewer>,
    filter: &JobFilter,
    search: &JobSearch,
) -> Result<ErrorGroups, Problem> {
    let has_failed = matches!(filter.state, Some(JobView::Discarded | JobView::Retryable));
    if !has_failed || filter.before.is_some() {
        return Ok(ErrorGroups::default());
    }
    let filter = JobFilter { limit: SHOWN, ..filter.clone() };
    caller.redacted().job_errors(&filter, search).await
}

pub(super) fn view(frame: &Frame, params: &Params, groups: &ErrorGroups) -> Markup {
    let mut table = Table::new(&["Latest error", "Subscription", "Jobs", ""]);
    for group in &groups.items {
        table.row(row(frame, params, group));
    }
    html! { @if !table.is_empty() {
        div .head {
            h2 { "Most frequent errors" }
            @if groups.is_partial { span .note { "among the newest jobs only" } }
        }
        div .paper .rows { (table.render("Groups of similar errors, largest first")) }
    } }
}

fn row(frame: &Frame, params: &Params, group: &ErrorGroup) -> [Markup; 4] {
    let subscription = group.subscription.clone();
    let similar =
        group.common_text.clone().map(|error| Params { subscription, error, ..params.clone() });

    let url = match &similar {
        Some(similar) => similar.address(&params.state, ""),
        None => format!("/jobs/{}", group.job_id),
    };
    let retry = similar.filter(|_| frame.may_act);
    let retry = retry.and_then(|similar| bulk::preview_url(&similar, Action::Retry));

    let error = if group.error.trim().is_empty() { "(no message)" } else { &group.error };
    [
        html! { a href=(url) { (display::truncate(error, 200)) } },
        html! { (group.subscription) },
        html! { (display::number(group.jobs)) },
        html! { @if let Some(url) = retry { a .button href=(url) { "Retry…" } } },
    ]
}
