//! The list of groups, and a group's page with its progress and its jobs that have not completed.
//!
//! Returns 404 for an unknown group.

pub(super) mod cancel;

use axum::response::Html;
use maud::{Markup, html};
use postrider::GroupState;
use postrider::admin::{Count, GroupDetail, GroupFilter, GroupSummary, JobParent, Page};
use postrider_http::{As, Path, Problem, Viewer};
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::parts::{
    Table, address, empty_state, facts, field, pager, state, state_tab, time, time_or_none,
};
use super::query::{PageQuery, non_empty};
use super::{FlashQuery, display};

/// The list's query parameters.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Params {
    name: String,
    tenant: String,
    unfinished: bool,
    children: bool,
    before: Option<i64>,
}

impl Params {
    fn address(&self, unfinished: bool, before: &str) -> String {
        let unfinished = if unfinished { "true" } else { "" };
        let query = [
            ("unfinished", unfinished),
            ("name", &self.name),
            ("tenant", &self.tenant),
            ("children", if self.children { "true" } else { "" }),
            ("before", before),
        ];
        address("/groups", &query)
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let mut filter = GroupFilter::of(non_empty(&params.tenant));
    filter.name = non_empty(&params.name);
    filter.unfinished = params.unfinished;
    filter.children = params.children;
    filter.before = params.before;

    let found = caller.redacted().groups(&filter).await?;
    let frame = Frame::of(&caller).await?;

    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href="/jobs" { "Jobs" } }
            h1 { "Groups" }
        }
        ul .tabs {
            (state_tab(&params.address(false, ""), "all", !params.unfinished, None))
            (state_tab(&params.address(true, ""), "unfinished", params.unfinished, None))
        }
        form .sift method="get" action="/groups" {
            @if params.unfinished { input type="hidden" name="unfinished" value="true"; }
            (field("name", "Name", &params.name, "import:42"))
            (field("tenant", "Tenant", &params.tenant, ""))
            label .tick {
                input type="checkbox" name="children" value="true" checked[params.children];
                "Include the children of jobs"
            }
            button { "Filter" }
        }
        div #groups data-live { (list(&frame, &params, &found)) }
    };
    Ok(frame.page(Section::Jobs, "Groups", &body))
}

fn list(frame: &Frame, params: &Params, found: &Page<GroupSummary>) -> Markup {
    if found.items.is_empty() {
        return empty(params);
    }
    let mut table = Table::new(&["Group", "Tenant", "State", "Progress", "Created"]);
    for group in &found.items {
        let path = format!("/groups/{}", group.id);
        table.row([
            html! { a href=(path) { (display::truncate(&title(group), 120)) } },
            html! { (group.tenant) },
            state(group.status.state.as_str()),
            html! { div {
                (progress(group))
                @if group.status.discarded > 0 {
                    span .sub .bad-text { (count(group, group.status.discarded)) " discarded" }
                }
                @if group.status.cancelled > 0 {
                    span .sub { (count(group, group.status.cancelled)) " cancelled" }
                }
            } },
            time(group.created_at, frame.now),
        ]);
    }

    let newest = params.before.map(|_| params.address(params.unfinished, ""));
    let older = found.next.map(|next| params.address(params.unfinished, &next.to_string()));
    let note = if found.items.iter().any(|group| group.is_partial) {
        "A + marks a lower bound. A group's own page counts further."
    } else {
        ""
    };
    html! {
        div .paper .rows { (table.render("Groups, newest first")) (pager(newest, older, note)) }
    }
}

fn empty(params: &Params) -> Markup {
    if params.address(params.unfinished, "") != "/groups" {
        let text = "A name must match exactly. If the group has a tenant, enter that too.";
        return empty_state("No matching groups", text, &[]);
    }
    empty_state(
        "No groups yet",
        "A group records one event when all its jobs have ended. Enqueue them, then close it:",
        &[
            "postrider jobs enqueue import.file --group import:42",
            "postrider groups close import:42 --event import.finished",
        ],
    )
}

/// Returns a group's name, or says whose children it has, since such a name is only an id.
fn title(group: &GroupSummary) -> String {
    match &group.parent {
        Some(parent) => format!("{} of job {}", parent.step, parent.job_id),
        None => group.name.clone(),
    }
}

pub(super) fn parent_link(frame: &Frame, parent: &JobParent) -> Markup {
    html! {
        a href=(format!("/jobs/{}", parent.job_id)) { "job " (frame.id(parent.job_id)) }
        ", step " (parent.step)
    }
}

fn missing(id: i64) -> Problem {
    Problem::not_found(format!("there is no group {id}"))
        .hint("a finished group is deleted two days after its event")
}

/// A finished group has jobs again if they were retried.
fn can_cancel(group: &GroupSummary) -> bool {
    group.finished_at.is_none() || group.status.unfinished > 0
}

fn count(group: &GroupSummary, jobs: i64) -> String {
    display::count(Count { at_least: jobs, exact: !group.is_partial })
}

/// Renders how many jobs have ended. A partial count gets no bar, because its share is unknown.
fn progress(group: &GroupSummary) -> Markup {
    let total = group.status.total;
    let ended = group.status.total - group.status.unfinished;
    html! {
        (count(group, ended)) " of " (count(group, total)) " ended"
        @if !group.is_partial && group.finished_at.is_none() {
            progress value=(ended) max=(total.max(1)) aria-label="Progress" {}
        }
    }
}

pub(super) async fn one(
    caller: As<Viewer>,
    Path(id): Path<i64>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let found = caller.redacted().group(id).await?.ok_or_else(|| missing(id))?;
    let frame = Frame::of(&caller).await?.with_flash(did.code());

    let group = &found.summary;
    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/jobs" { "Jobs" } " / " a href="/groups" { "Groups" }
            }
            h1 { (title(group)) }
            span #state data-live { (state(group.status.state.as_str())) }
            @if frame.may_act && can_cancel(group) { div .acts {
                a .button href=(format!("/groups/{id}/cancel")) { "Cancel…" }
            } }
        }
        div #group data-live { (detail(&frame, &found)) }
    };
    Ok(frame.page(Section::Jobs, &format!("Group {}", title(group)), &body))
}

fn detail(frame: &Frame, found: &GroupDetail) -> Markup {
    let group = &found.summary;
    let status = &found.summary.status;
    let tile = |name: &str, jobs: i64| {
        html! { div .paper { dt { (name) } dd .big { (count(group, jobs)) } } }
    };
    let lead = match status.state {
        _ if group.cancelled_at.is_some() => "It was cancelled, and refuses new jobs.",
        _ if group.is_of_children => "These jobs are the children of one step.",
        GroupState::Open => "It cannot finish until it is closed.",
        GroupState::Closed => "Its event is recorded once all its jobs have ended.",
        _ => "A later retry changes these counts, but records no second event.",
    };

    html! {
        p .lead { (lead) @if group.is_partial { " Only its oldest jobs were counted." } }
        dl .tiles {
            (tile("Unfinished", status.unfinished)) (tile("Completed", status.completed))
            (tile("Discarded", status.discarded)) (tile("Cancelled", status.cancelled))
        }
        section { div .paper .pad { (about(frame, group)) } }
        (members("Discarded jobs", &found.discarded_job_ids, status.discarded))
        (members("Unfinished jobs", &found.unfinished_job_ids, status.unfinished))
        (members("Cancelled jobs", &found.cancelled_job_ids, status.cancelled))
    }
}

fn about(frame: &Frame, group: &GroupSummary) -> Markup {
    let name = group.event_type.as_deref().unwrap_or_default();
    let query = [("type", name), ("subject", &group.name), ("tenant", &group.tenant)];
    let event = match group.finished_at.and(group.event_type.as_ref()) {
        Some(_) => html! { a href=(address("/events", &query)) { (name) } },
        None => html! { (name) },
    };
    facts([
        ("Progress", progress(group)),
        ("Tenant", html! { (group.tenant) }),
        ("Event", event),
        ("Parent", html! { @if let Some(parent) = &group.parent { (parent_link(frame, parent)) } }),
        ("Created", time(group.created_at, frame.now)),
        ("Closed", time_or_none(group.closed_at, frame.now)),
        ("Cancelled", time_or_none(group.cancelled_at, frame.now)),
        ("Finished", time_or_none(group.finished_at, frame.now)),
    ])
}

fn members(title: &str, ids: &[i64], total: i64) -> Markup {
    let has_more = usize::try_from(total).is_ok_and(|total| total > ids.len());
    html! { @if !ids.is_empty() { section {
        div .head { h2 { (title) } @if has_more { span .note { "the oldest " (ids.len()) } } }
        ul .paper .pad .ids { @for id in ids {
            li { a href=(format!("/jobs/{id}")) { "Job " (id) } }
        } }
    } } }
}
