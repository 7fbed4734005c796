//! The most frequent errors of a subscription's retryable and discarded jobs.

use std::cmp::Reverse;

use maud::{Markup, html};
use postrider::admin::{ErrorGroup, JobView};
use postrider_http::{As, Problem, Viewer};

use crate::display;
use crate::parts::{Table, address, state};

/// The number of groups shown.
const SHOWN: usize = 5;

/// Loads and renders the errors.
pub(super) async fn section(caller: &As<Viewer>, name: &str) -> Result<Markup, Problem> {
    let mut groups = Vec::new();
    for view in [JobView::Retryable, JobView::Discarded] {
        let mut found = caller.redacted().subscription_errors(name, view).await?;
        found.items.truncate(SHOWN);
        groups.extend(found.items.into_iter().map(|group| (group, view, found.is_partial)));
    }

    groups.sort_by_key(|(group, ..)| Reverse(group.jobs));
    let mut table = Table::new(&["Latest error", "Jobs", "State"]);
    for (group, view, is_partial) in groups.iter().take(SHOWN) {
        let jobs = html! { (display::number(group.jobs)) @if *is_partial { "+" } };
        table.row([link(group, *view), jobs, state(view.as_str())]);
    }

    Ok(html! { section #errors data-live { @if !table.is_empty() {
        div .head { h2 { "Most frequent errors" } span .note { "among recent jobs" } }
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
