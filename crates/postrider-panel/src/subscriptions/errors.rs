//! The most frequent errors of a subscription's retryable and discarded jobs.

use std::cmp::Reverse;

use maud::{Markup, html};
use postrider::admin::{ErrorGroup, JobFilter, JobSearch, JobView, StateCount};
use postrider_http::{As, Problem, Viewer};

use crate::display;
use crate::jobs::errors::load;
use crate::parts::{Table, address, state};

/// The number of groups shown.
const SHOWN: usize = 5;

/// The jobs searched in each state. It is less than in a list, because this page does more.
const SCAN_MAX: i64 = 10_000;

/// Loads and renders the errors. `has_failed` says whether the charts show a failure.
pub(super) async fn section(
    caller: &As<Viewer>,
    name: &str,
    counts: &[StateCount],
    has_failed: bool,
) -> Result<Markup, Problem> {
    let of_state = |view: JobView| async move {
        // A search that finds nothing reads the most rows, so a healthy subscription is spared it.
        let jobs = counts.iter().find(|count| count.state == view).map(|count| count.jobs);
        if !jobs.is_some_and(|jobs| jobs.at_least > 0 || !jobs.exact && has_failed) {
            return Ok::<_, Problem>(Vec::new());
        }
        let (subscription, look_max) = (Some(name.to_owned()), Some(SCAN_MAX));
        let filter =
            JobFilter { state: Some(view), subscription, look_max, ..JobFilter::default() };
        let found = load(caller, &filter, &JobSearch::default()).await?;
        Ok(found.items.into_iter().map(|group| (group, view, found.is_partial)).collect())
    };
    let (mut groups, discarded) =
        tokio::try_join!(of_state(JobView::Retryable), of_state(JobView::Discarded))?;
    groups.extend(discarded);
    groups.sort_by_key(|(group, ..)| Reverse(group.jobs));
    let mut table = Table::new(&["Latest error", "Jobs", "State"]);
    for (group, view, is_partial) in groups.iter().take(SHOWN) {
        let jobs = html! { (display::number(group.jobs)) @if *is_partial { "+" } };
        table.row([link(group, *view), jobs, state(view.as_str())]);
    }
    Ok(html! { section #errors data-live { @if !table.is_empty() {
        div .head { h2 { "Most frequent errors" } span .note { "among the newest jobs" } }
        div .paper .rows { (table.render("Groups of similar errors, largest first")) }
    } } })
}

/// Links to a group's jobs, or to its newest if no search finds them.
fn link(group: &ErrorGroup, view: JobView) -> Markup {
    let url = match &group.common_text {
        Some(text) => address(
            "/jobs",
            &[("state", view.as_str()), ("subscription", &group.subscription), ("error", text)],
        ),
        None => format!("/jobs/{}", group.job_id),
    };
    let line = group.error.trim().lines().next().unwrap_or("(no message)");
    html! { a .long href=(url) { code { (display::truncate(line, 200)) } } }
}
