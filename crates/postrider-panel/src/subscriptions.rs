//! Subscriptions to events and kinds of jobs: what waits for them, what they get, pause and resume.
//!
//! How it fails: 404 for a name that nobody has. Invariant: what a subscription does not get
//! although it asks for it is said.

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Role, SubscriptionInfo};
use postrider::{Glob, SinkType, Source};
use postrider_http::{As, Operator, Path, Problem, Viewer};

use super::frame::{Frame, Place};
use super::parts::{Look, Table, address, button, facts, none, segment, state, time_or_none};
use super::query::PageQuery;
use super::{Did, done, words};

/// Where a subscription is.
pub(super) fn path(name: &str) -> String {
    format!("/subscriptions/{}", segment(name))
}

pub(super) async fn page(caller: As<Viewer>, _: PageQuery<Did>) -> Result<Html<String>, Problem> {
    let all = caller.admin().subscriptions_at_a_glance().await?;
    let frame = Frame::of(&caller).await?;
    let sinks: &[SinkType] = if caller.may(Role::Admin) { caller.admin().sinks() } else { &[] };
    Ok(frame.page(Place::Subscriptions, "Subscriptions", &view(&all, sinks)))
}

/// `sinks` are those to which the reader may subscribe.
fn view(all: &[SubscriptionInfo], sinks: &[SinkType]) -> Markup {
    let (kinds, of_events): (Vec<_>, Vec<_>) =
        all.iter().partition(|info| info.declared.source == Source::Enqueue);
    html! {
        div .top { h1 { "Subscriptions" } }
        section #events data-live {
            div .head { h2 { "To events" } }
            @if of_events.is_empty() { (none(
                "No subscription yet",
                "A subscription gets a job for each event whose type it asks for, from the moment \
                 it is made. A program that subscribes a handler declares its own.",
                &["postrider subscriptions create mail --type 'order.*'"])) }
            @else { (list(&of_events, "Subscriptions to events, by name")) }
            @if !sinks.is_empty() { p { "New subscription that sends to: "
                @for (place, sink) in sinks.iter().enumerate() {
                @if place > 0 { ", " }
                a href=(format!("/sinks/{}", sink.kind.as_str())) { (sink.kind.as_str()) } } } }
        }
        section #kinds data-live {
            div .head { h2 { "Kinds of jobs" } span .note { "enqueued by your application" } }
            @if kinds.is_empty() { (none(
                "No kind yet",
                "A kind says how jobs are run that your application enqueues by itself.",
                &["postrider jobs declare mail.receipt"])) }
            @else { (list(&kinds, "Kinds of jobs, by name")) }
        }
    }
}

fn list(all: &[&SubscriptionInfo], caption: &str) -> Markup {
    let mut table = Table::new(&["Name", "Gets", "Waiting", "Oldest", "Queue", "State"]);
    for info in all {
        let declared = &info.declared;
        let globs: Vec<&str> = declared.globs.iter().map(Glob::as_str).collect();
        table.row([
            html! { a href=(path(&declared.name)) { (declared.name) }
            @if declared.sink.as_str() != "handler" { span .sub { (declared.sink.as_str()) } } },
            html! { span { code { (words::short(&globs.join(" "), 80)) }
            @if info.filter_error.is_some() { span .sub .bad-text { "its filter fails" } } } },
            html! { a href=(address("/jobs", &[("subscription", &declared.name)])) {
            (words::waiting(&info.lag)) } },
            html! { (info.lag.oldest_age_ms.map(words::span).unwrap_or_default()) },
            html! { (declared.policy.queue) },
            state(if info.paused_at.is_some() { "paused" } else { "active" }),
        ]);
    }
    html! { div .paper .rows { (table.render(caption)) } }
}

pub(super) async fn one(
    caller: As<Viewer>,
    Path(name): Path<String>,
    PageQuery(did): PageQuery<Did>,
) -> Result<Html<String>, Problem> {
    let all = caller.admin().subscriptions_at_a_glance().await?;
    let info = all.into_iter().find(|info| info.declared.name == name);
    let info = info.map(|info| caller.sight().subscription(info));
    let info =
        info.ok_or_else(|| Problem::not_found(format!("there is no subscription `{name}`")))?;
    let frame = Frame::of(&caller).await?.after(did.word());
    Ok(frame.page(Place::Subscriptions, &name, &detail(&frame, &info)))
}

fn detail(frame: &Frame, info: &SubscriptionInfo) -> Markup {
    let name = &info.declared.name;
    let jobs = |state: &str| address("/jobs", &[("state", state), ("subscription", name)]);
    let (word, words) =
        if info.paused_at.is_some() { ("resume", "Resume") } else { ("pause", "Pause") };
    html! {
        div .top {
            nav .crumb aria-label="Where this is" {
                a href="/subscriptions" { "Subscriptions" } " / " (name) }
            h1 { (name) }
            (state(if info.paused_at.is_some() { "paused" } else { "active" }))
            @if frame.may_act { div .acts {
                (button(&frame.proof, &format!("{}/{word}", path(name)), words, Look::Plain, ""))
            } }
        }
        @if let Some(error) = &info.filter_error { section {
            div .head { h2 { "Its filter fails" }
                span .note { "the events are among its discarded jobs" } }
            pre tabindex="0" { (error) }
        } }
        section #lag data-live { dl .tiles {
            div .paper { dt { "Waiting jobs" } dd { span .big {
                a href=(jobs("")) { (words::waiting(&info.lag)) } } } }
            div .paper { dt { "The oldest has been due for" } dd { span .big {
                (info.lag.oldest_age_ms.map_or_else(|| "–".to_owned(), words::span)) } } }
        } }
        p { "Its jobs: " @for (place, word)
            in ["running", "retryable", "discarded"].iter().enumerate() {
            @if place > 0 { ", " } a href=(jobs(word)) { (word) } } }
        div .two {
            section { div .head { h2 { "What it gets" } } div .paper .pad { (gets(info)) } }
            section { div .head { h2 { "How its jobs are run" } }
                div .paper .pad { (policy(frame, info)) } }
        }
    }
}

fn gets(info: &SubscriptionInfo) -> Markup {
    let declared = &info.declared;
    let globs: Vec<&str> = declared.globs.iter().map(Glob::as_str).collect();
    let types = |names: &[String]| {
        html! {
            @for (place, name) in names.iter().take(100).enumerate() {
                @if place > 0 { ", " } a href=(address("/events", &[("type", name)])) { (name) } }
            @if names.len() > 100 { " and " (names.len() - 100) " more" }
        }
    };
    if declared.source == Source::Enqueue {
        return html! { span .soft { "What your application enqueues under this name." } };
    }
    facts([
        ("Globs", html! { code { (globs.join(" ")) } }),
        ("Types", types(&info.types)),
        ("Not, since internal", types(&info.left_out)),
        ("Tenant", html! { (declared.tenant.as_deref().unwrap_or("all")) }),
        ("Filter", html! { @if let Some(filter) = &declared.filter { code { (filter) } } }),
        (
            "Coalesces",
            html! { (if declared.coalesce { "yes: one job for the latest event of a subject" }
            else { "no: every event gets its job" }) },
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
        ("Timeout", html! { (words::span(policy.timeout_ms)) }),
        ("Priority", html! { (policy.priority.as_str()) }),
        ("Version", html! { (declared.version) }),
        ("Made", time_or_none(Some(info.created_at), frame.now)),
        ("Paused", time_or_none(info.paused_at, frame.now)),
    ])
}

pub(super) async fn pause(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    caller.admin().pause_subscription(&name).await?;
    Ok(done::go(&path(&name), "paused"))
}

pub(super) async fn resume(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    caller.admin().resume_subscription(&name).await?;
    Ok(done::go(&path(&name), "resumed"))
}
