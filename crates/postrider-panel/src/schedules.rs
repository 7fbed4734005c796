//! The schedules that applications have set, and the button to delete one.

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::ScheduleInfo;
use postrider::admin::{Page, ScheduleFilter};
use postrider_http::{As, Operator, Path, Problem, Viewer};
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::parts::{
    ButtonStyle, Table, address, button, empty_state, field, pager, subscription_path, time,
};
use super::query::{PageQuery, non_empty};
use super::{display, flash, periodic};

/// The list's query parameters.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Params {
    tenant: String,
    kind: String,
    key: String,
    problems: bool,
    before: Option<i64>,
    did: Option<String>,
}

impl Params {
    fn address(&self, before: &str) -> String {
        let query = [
            ("tenant", self.tenant.as_str()),
            ("kind", &self.kind),
            ("key", &self.key),
            ("problems", if self.problems { "true" } else { "" }),
            ("before", before),
        ];
        address("/schedules", &query)
    }
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let mut filter = ScheduleFilter::default();
    filter.tenant = non_empty(&params.tenant);
    filter.kind = non_empty(&params.kind);
    filter.key = non_empty(&params.key);
    filter.only_problems = params.problems;
    filter.before = params.before;

    let found = caller.redacted().schedules(&filter).await?;
    let frame = Frame::of(&caller).await?.with_flash(params.did.as_deref());

    let body = html! {
        div .top { h1 { "Schedules" } }
        (periodic::tabs("/schedules"))
        form .sift method="get" action="/schedules" {
            (field("tenant", "Tenant", &params.tenant, ""))
            (field("kind", "Kind", &params.kind, "mail.digest"))
            (field("key", "Key", &params.key, "user:7"))
            label .tick {
                input type="checkbox" name="problems" value="true" checked[params.problems];
                "Only those with a problem"
            }
            button { "Filter" }
        }
        div #schedules data-live { (list(&frame, &params, &found)) }
    };
    Ok(frame.page(Section::Periodic, "Schedules", &body))
}

fn list(frame: &Frame, params: &Params, found: &Page<ScheduleInfo>) -> Markup {
    if found.items.is_empty() && params.address("") != "/schedules" {
        return empty_state("No matching schedules", "Each filter must match exactly.", &[]);
    }
    if found.items.is_empty() {
        return empty_state(
            "No schedules yet",
            "An application gives a key a schedule in its own transaction:",
            &["select postrider.set_schedule('mail.digest', 'user:7', '0 8 * * MON');"],
        );
    }

    let mut table = Table::new(&["Key", "Tenant", "Schedule", "Next", "Last run", ""]);
    for schedule in &found.items {
        let delete = format!("/schedules/{}/delete", schedule.id);
        table.row([
            html! { (display::truncate(&schedule.key, 120)) span .sub {
            a href=(subscription_path(&schedule.kind)) { (schedule.kind) } } },
            html! { (schedule.tenant) },
            html! { span { code { (schedule.cron) } span .sub { (schedule.time_zone) } } },
            next(frame, schedule),
            last_job(frame, schedule),
            html! { @if frame.may_act { details {
                summary { "Delete…" span .unseen { " " (schedule.key) } }
                (button(&frame.csrf, &delete, "Delete", ButtonStyle::Danger, &schedule.key))
            } } },
        ]);
    }

    let newest = params.before.map(|_| params.address(""));
    let older = found.next.map(|next| params.address(&next.to_string()));
    html! {
        div .paper .rows { (table.render("Schedules, newest first")) (pager(newest, older, "")) }
    }
}

fn next(frame: &Frame, schedule: &ScheduleInfo) -> Markup {
    html! { @match (&schedule.problem, schedule.next_tick_at) {
        (Some(problem), _) => span .bad-text { (problem) },
        (None, Some(at)) => (time(at, frame.now)),
        (None, None) => span .soft { "waits for an engine" },
    } }
}

pub(super) async fn delete(caller: As<Operator>, Path(id): Path<i64>) -> Result<Response, Problem> {
    caller.redacted().delete_schedule(id).await?;
    Ok(flash::redirect("/schedules", "schedule-deleted"))
}

fn last_job(frame: &Frame, schedule: &ScheduleInfo) -> Markup {
    html! {
        @if let Some((id, at)) = schedule.last_job_id.zip(schedule.last_tick_at) {
            span {
                a href=(format!("/jobs/{id}")) { "Job " (id) }
                span .sub { (time(at, frame.now)) }
            }
        }
    }
}
