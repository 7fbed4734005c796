//! The timers: jobs that track a column of a table.

use axum::response::Html;
use maud::{Markup, html};
use postrider::admin::TimerReport;
use postrider_http::{As, Problem, Viewer};

use super::frame::{Frame, Section};
use super::parts::{Table, address, empty_state, state, state_as, subscription_path};
use super::query::PageQuery;
use super::{FlashQuery, display, periodic};

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let timers = caller.redacted().timers().await?;
    let frame = Frame::of(&caller).await?.with_flash(did.code());

    let body = html! {
        div .top { h1 { "Timers" } }
        (periodic::tabs("/timers"))
        div #timers data-live { (list(&timers)) }
    };
    Ok(frame.page(Section::Periodic, "Timers", &body))
}

fn list(timers: &[TimerReport]) -> Markup {
    if timers.is_empty() {
        return empty_state(
            "No timers yet",
            "A timer gives each row of a table a job at the time in one of its columns:",
            &["postrider timers set appointment.remind appointments starts_at --before 1d"],
        );
    }

    let mut table = Table::new(&["Kind", "Table", "Due", "State", ""]);
    for report in timers {
        let timer = &report.declared;
        let jobs = address("/jobs", &[("subscription", &timer.kind)]);
        table.row([
            html! { a href=(subscription_path(&timer.kind)) { (timer.kind) } },
            html! { code { (timer.table) } },
            html! { (timer.when()) },
            health(report),
            html! { a href=(jobs) { "Jobs" span .unseen { " of " (timer.kind) } } },
        ]);
    }
    html! { div .paper .rows { (table.render("Timers, by table")) } }
}

fn health(report: &TimerReport) -> Markup {
    let rows = report.snapshot.as_ref().map_or(0, |snapshot| snapshot.rows);
    html! { span {
        @if let Some((problem, advice)) = report.problem.as_ref().zip(report.advice.as_ref()) {
            (state(report.state.as_str())) span .sub { (problem) "; " (advice) }
        } @else if report.covers_existing_rows() {
            (state(report.state.as_str()))
        } @else {
            (state_as("running", "unfinished"))
            span .sub { "has covered " (display::many(rows, "existing row", "existing rows")) }
        }
    } }
}
