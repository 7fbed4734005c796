//! Periodic jobs: their schedules, their last jobs, and the buttons to run and pause them.
//!
//! Returns 404 for an unknown name.

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{PeriodicInfo, PeriodicRun};
use postrider_http::{As, Operator, Path, Problem, RedactedAdmin, Viewer};

use super::frame::{Frame, Section};
use super::parts::{
    ButtonStyle, Table, address, button, empty_state, facts, segment, state, state_tab,
    subscription_path, time, time_or_none,
};
use super::query::PageQuery;
use super::{FlashQuery, display, flash, form};

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let all = caller.redacted().periodic_jobs().await?;
    let frame = Frame::of(&caller).await?.with_flash(did.code());

    let body = html! {
        div .top { h1 { "Periodic jobs" }
            @if frame.may_act { div .acts {
                a .button href="/declare/periodic" { "New periodic job" }
            } }
        }
        (tabs("/periodic"))
        div #periodic data-live { (list(&frame, &all)) }
    };
    Ok(frame.page(Section::Periodic, "Periodic jobs", &body))
}

/// Renders the links to the periodic jobs, the schedules and the timers.
pub(super) fn tabs(current: &str) -> Markup {
    let tabs = [("/periodic", "declared"), ("/schedules", "schedules"), ("/timers", "timers")];
    html! { ul .tabs {
        @for (path, name) in tabs { (state_tab(path, name, path == current, None)) }
    } }
}

/// Returns the path of a periodic job's page.
pub(super) fn path(name: &str) -> String {
    format!("/periodic/{}", segment(name))
}

/// Loads a periodic job.
pub(super) async fn find(admin: &RedactedAdmin, name: &str) -> Result<PeriodicInfo, Problem> {
    let found = admin.periodic_job(name).await?;
    found.ok_or_else(|| Problem::not_found(format!("there is no periodic job `{name}`")))
}

pub(super) async fn one(
    caller: As<Viewer>,
    Path(name): Path<String>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let info = find(caller.redacted(), &name).await?;
    let frame = Frame::of(&caller).await?.with_flash(did.code());
    let values = info.values();
    let warnings = values.clone().into_periodic().map(|job| job.warnings()).unwrap_or_default();

    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/periodic" { "Periodic jobs" } " / " (name) }
            h1 { (name) }
            @if frame.may_act { div .acts {
                a .button href=(address("/declare/periodic", &[("name", &name)])) { "Edit…" }
            } }
        }
        @for warning in &warnings { p .lead { (display::sentence(warning)) } }
        section #periodic data-live { (list(&frame, std::slice::from_ref(&info))) }
        section { div .head { h2 { "Settings" } }
            div .paper .pad { (facts(form::settings(&values, |_| true))) } }
    };
    Ok(frame.page(Section::Periodic, &name, &body))
}

fn list(frame: &Frame, all: &[PeriodicInfo]) -> Markup {
    if all.is_empty() {
        return empty_state(
            "No periodic jobs yet",
            "A periodic job enqueues a job on a cron schedule, once across all processes.",
            &["postrider periodic declare report.nightly report.build '30 2 * * *' \
               --time-zone Europe/Berlin"],
        );
    }
    let mut table = Table::new(&["Name", "Schedule", "Next", "Last run", ""]);
    for info in all {
        table.row([
            html! { a href=(path(&info.name)) { (info.name) } span .sub {
            a href=(subscription_path(&info.kind)) { (info.kind) }
            @if !info.kind_is_known { " (not declared, so runs are skipped)" } } },
            html! { span { code { (info.cron) } span .sub { (info.time_zone) } } },
            html! { @if info.paused_at.is_some() { (state("paused")) }
            @else if let Some(at) = info.next_due_at { (time(at, frame.now)) }
            @else { span .soft { "no more runs" } } },
            last(frame, info),
            html! { @if frame.may_act { (actions(frame, info)) } },
        ]);
    }

    html! { div .paper .rows { (table.render("Periodic jobs, by name")) } }
}

fn last(frame: &Frame, info: &PeriodicInfo) -> Markup {
    html! {
        @if let Some(id) = info.last_job_id { span {
            a href=(format!("/jobs/{id}")) { "Job " (id) } " "
            @if let Some(found) = info.last_state { (state(found.as_str())) }
            span .sub { (time_or_none(info.last_finished_at.or(info.last_tick_at), frame.now)) }
            @if let Some(error) = &info.last_error {
                span .sub .bad-text { (display::error_line(error, 160)) } }
        } }
    }
}

fn actions(frame: &Frame, info: &PeriodicInfo) -> Markup {
    let action = |word: &str| format!("/periodic/{}/{word}", segment(&info.name));
    let (word, text) =
        if info.paused_at.is_some() { ("resume", "Resume") } else { ("pause", "Pause") };
    html! {
        @if info.kind_is_known {
            (button(&frame.csrf, &action("run"), "Run now", ButtonStyle::Plain, &info.name))
        }
        (button(&frame.csrf, &action(word), text, ButtonStyle::Plain, &info.name))
    }
}

pub(super) async fn run(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    let word = match caller.redacted().run_periodic(&name).await? {
        PeriodicRun::Enqueued(_) => "run",
        PeriodicRun::KindGone => "kind-gone",
        PeriodicRun::NotFound => {
            return Err(Problem::not_found(format!("there is no periodic job `{name}`")));
        }
    };
    Ok(flash::redirect("/periodic", word))
}

pub(super) async fn pause(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    caller.redacted().pause_periodic(&name).await?;
    Ok(flash::redirect("/periodic", "paused"))
}

pub(super) async fn resume(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    caller.redacted().resume_periodic(&name).await?;
    Ok(flash::redirect("/periodic", "resumed"))
}
