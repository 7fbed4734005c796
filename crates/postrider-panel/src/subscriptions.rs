//! The pages for subscriptions and job kinds: backlog, settings, pause and resume.
//!
//! Returns 404 for an unknown name. Invariant: types that match a subscription but are withheld
//! from it are listed.

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Role, SubscriptionInfo};
use postrider::{Glob, SinkType, Source};
use postrider_http::{As, Operator, Path, Problem, Viewer};

use super::frame::{Frame, Section};
use super::parts::{
    ButtonStyle, Table, address, button, empty_state, facts, segment, state, time_or_none,
};
use super::query::PageQuery;
use super::{FlashQuery, display, flash};

/// Returns the path of a subscription's page.
pub(super) fn path(name: &str) -> String {
    format!("/subscriptions/{}", segment(name))
}

pub(super) async fn page(
    caller: As<Viewer>,
    _: PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let all = caller.admin().subscriptions_at_a_glance().await?;
    let frame = Frame::of(&caller).await?;
    let sinks: &[SinkType] = if caller.may(Role::Admin) { caller.admin().sinks() } else { &[] };
    Ok(frame.page(Section::Subscriptions, "Subscriptions", &view(&all, sinks)))
}

/// Renders the lists. `sinks` are the sinks that the user may subscribe.
fn view(all: &[SubscriptionInfo], sinks: &[SinkType]) -> Markup {
    let (kinds, of_events): (Vec<_>, Vec<_>) =
        all.iter().partition(|info| info.declared.source == Source::Enqueue);
    html! {
        div .top { h1 { "Subscriptions" } }
        section #events data-live {
            div .head { h2 { "Event subscriptions" } }
            @if of_events.is_empty() { (empty_state(
                "No subscriptions yet",
                "Once created, a subscription gets a job for each event that matches its types. \
                 An application that registers a handler declares its subscription automatically.",
                &["postrider subscriptions create mail --type 'order.*'"])) }
            @else { (list(&of_events, "Event subscriptions, by name")) }
            @if !sinks.is_empty() { p { "New subscription that sends to: "
                @for (index, sink) in sinks.iter().enumerate() {
                @if index > 0 { ", " }
                a href=(format!("/sinks/{}", sink.kind.as_str())) { (sink.kind.as_str()) } } } }
        }
        section #kinds data-live {
            div .head { h2 { "Job kinds" } span .note { "enqueued by your application" } }
            @if kinds.is_empty() { (empty_state(
                "No job kinds yet",
                "A job kind defines how to run the jobs that your application enqueues.",
                &["postrider jobs declare mail.receipt"])) }
            @else { (list(&kinds, "Job kinds, by name")) }
        }
    }
}

fn list(all: &[&SubscriptionInfo], caption: &str) -> Markup {
    let mut table = Table::new(&["Name", "Event types", "Waiting", "Oldest", "Queue", "State"]);
    for info in all {
        let declared = &info.declared;
        let globs: Vec<&str> = declared.globs.iter().map(Glob::as_str).collect();
        table.row([
            html! { a href=(path(&declared.name)) { (declared.name) }
            @if declared.sink.as_str() != "handler" { span .sub { (declared.sink.as_str()) } } },
            html! { span { code { (display::truncate(&globs.join(" "), 80)) }
            @if info.filter_error.is_some() { span .sub .bad-text { "filter error" } } } },
            html! { a href=(address("/jobs", &[("subscription", &declared.name)])) {
            (display::waiting(&info.lag)) } },
            html! { (info.lag.oldest_age_ms.map(display::span).unwrap_or_default()) },
            html! { (declared.policy.queue) },
            state(if info.paused_at.is_some() { "paused" } else { "active" }),
        ]);
    }
    html! { div .paper .rows { (table.render(caption)) } }
}

pub(super) async fn one(
    caller: As<Viewer>,
    Path(name): Path<String>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let all = caller.admin().subscriptions_at_a_glance().await?;
    let info = all.into_iter().find(|info| info.declared.name == name);
    let info = info.map(|info| caller.visibility().subscription(info));
    let info =
        info.ok_or_else(|| Problem::not_found(format!("there is no subscription `{name}`")))?;
    let frame = Frame::of(&caller).await?.with_flash(did.code());
    Ok(frame.page(Section::Subscriptions, &name, &detail(&frame, &info)))
}

fn detail(frame: &Frame, info: &SubscriptionInfo) -> Markup {
    let name = &info.declared.name;
    let jobs = |state: &str| address("/jobs", &[("state", state), ("subscription", name)]);
    let (word, text) =
        if info.paused_at.is_some() { ("resume", "Resume") } else { ("pause", "Pause") };
    html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/subscriptions" { "Subscriptions" } " / " (name) }
            h1 { (name) }
            (state(if info.paused_at.is_some() { "paused" } else { "active" }))
            @if frame.may_act { div .acts {
                (button(&frame.csrf, &format!("{}/{word}", path(name)), text,
                    ButtonStyle::Plain, ""))
            } }
        }
        @if let Some(error) = &info.filter_error { section {
            div .head { h2 { "The filter is failing" }
                span .note { "affected events appear as discarded jobs" } }
            pre tabindex="0" { (error) }
        } }
        section #lag data-live { dl .tiles {
            div .paper { dt { "Waiting jobs" } dd { span .big {
                a href=(jobs("")) { (display::waiting(&info.lag)) } } } }
            div .paper { dt { "Longest wait" } dd { span .big {
                (info.lag.oldest_age_ms.map_or_else(|| "–".to_owned(), display::span)) } } }
        } }
        p { "Jobs: " @for (index, word)
            in ["running", "retryable", "discarded"].iter().enumerate() {
            @if index > 0 { ", " } a href=(jobs(word)) { (word) } } }
        div .two {
            section { div .head { h2 { "Receives" } } div .paper .pad { (selection(info)) } }
            section { div .head { h2 { "Job settings" } }
                div .paper .pad { (policy(frame, info)) } }
        }
    }
}

fn selection(info: &SubscriptionInfo) -> Markup {
    let declared = &info.declared;
    let globs: Vec<&str> = declared.globs.iter().map(Glob::as_str).collect();
    let types = |names: &[String]| {
        html! {
            @for (index, name) in names.iter().take(100).enumerate() {
                @if index > 0 { ", " } a href=(address("/events", &[("type", name)])) { (name) } }
            @if names.len() > 100 { " and " (names.len() - 100) " more" }
        }
    };
    if declared.source == Source::Enqueue {
        return html! { span .soft { "Jobs that your application enqueues under this name." } };
    }
    facts([
        ("Globs", html! { code { (globs.join(" ")) } }),
        ("Types", types(&info.types)),
        ("Excluded (internal)", types(&info.left_out)),
        ("Tenant", html! { (declared.tenant.as_deref().unwrap_or("all")) }),
        ("Filter", html! { @if let Some(filter) = &declared.filter { code { (filter) } } }),
        (
            "Coalesces",
            html! { (if declared.coalesce { "yes: one job for the latest event of a subject" }
            else { "no: one job per event" }) },
        ),
    ])
}

fn policy(frame: &Frame, info: &SubscriptionInfo) -> Markup {
    let (declared, policy) = (&info.declared, &info.declared.policy);
    facts([
        ("Sink", html! { (declared.sink.as_str()) }),
        (
            "Queue",
            html! { a href=(address("/jobs", &[("queue", &policy.queue)])) { (policy.queue) } },
        ),
        ("Attempts", html! { (policy.max_attempts) " at most" }),
        ("Timeout", html! { (display::span(policy.timeout_ms)) }),
        ("Priority", html! { (policy.priority.as_str()) }),
        ("Version", html! { (declared.version) }),
        ("Created", time_or_none(Some(info.created_at), frame.now)),
        ("Paused", time_or_none(info.paused_at, frame.now)),
    ])
}

pub(super) async fn pause(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    caller.admin().pause_subscription(&name).await?;
    Ok(flash::redirect(&path(&name), "paused"))
}

pub(super) async fn resume(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    caller.admin().resume_subscription(&name).await?;
    Ok(flash::redirect(&path(&name), "resumed"))
}
