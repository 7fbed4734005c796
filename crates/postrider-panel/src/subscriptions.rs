//! The pages for subscriptions and job kinds: backlog, charts, errors, settings, pause and resume.
//!
//! Returns 404 for an unknown name. Invariant: types that match a subscription but are withheld
//! from it are listed.

mod errors;
mod history;

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{
    Attention, Count, DueJobs, JobTotals, JobView, SubscriptionInfo, Throughput,
};
use postrider::fields::Field;
use postrider::{Glob, SinkKind, Source};
use postrider_http::{As, Operator, Path, Problem, Viewer};
use serde::Deserialize;

use super::chart::{Span, Style};
use super::frame::{Frame, Section};
use super::parts::{
    ButtonStyle, Table, address, button, empty_state, facts, state, subscription_path, time_or_none,
};
use super::query::PageQuery;
use super::{FlashQuery, attention, display, flash, form, replays};

pub(super) async fn page(
    caller: As<Viewer>,
    _: PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let admin = caller.redacted();
    let all = async {
        let all = admin.subscriptions_at_a_glance().await?;
        Ok((all, admin.due_jobs().await?, admin.throughput().await?))
    };
    let ((mut all, due, rates), attention) =
        tokio::try_join!(all, caller.redacted().subscription_attention(None))?;
    all.sort_by_cached_key(|info| attention.of_subscription(&info.declared.name).next().is_none());

    let frame = Frame::of(&caller).await?;
    let brokers = caller.redacted().sinks().iter().map(|sink| sink.kind);
    let sinks = [SinkKind::Handler, SinkKind::Pull].into_iter().chain(brokers);
    let sinks: Vec<_> = sinks.filter(|sink| caller.check_sink(*sink).is_ok()).collect();
    let running = replays::section(caller.redacted(), &frame, None).await?;
    let body = view(&all, &due, &rates, &attention, &sinks, &running);
    Ok(frame.page(Section::Subscriptions, "Subscriptions", &body))
}

/// Renders the lists. `sinks` are the sinks that the user may subscribe.
fn view(
    all: &[SubscriptionInfo],
    due: &[DueJobs],
    rates: &[Throughput],
    attention: &Attention,
    sinks: &[SinkKind],
    running_replays: &Markup,
) -> Markup {
    let (kinds, of_events): (Vec<_>, Vec<_>) =
        all.iter().partition(|info| info.declared.source == Source::Enqueue);
    html! {
        div .top { h1 { "Subscriptions" }
            @if !sinks.is_empty() { div .acts {
                a .button href="/sinks/handler" { "New subscription" }
                a .button href="/declare/kind" { "New job kind" }
            } }
        }
        (running_replays)
        section #events data-live {
            div .head { h2 { "Event subscriptions" } }
            @if of_events.is_empty() { (empty_state(
                "No subscriptions yet",
                "Once created, a subscription gets a job for each event that matches its types. \
                 An application that registers a handler declares its subscription automatically.",
                &["postrider subscriptions create mail --type 'order.*'"])) }
            @else { (list(&of_events, due, rates, attention, "Event subscriptions")) }
            @if !sinks.is_empty() { p { "New subscription that sends to: "
                @for (index, sink) in sinks.iter().enumerate() {
                @if index > 0 { ", " }
                a href=(format!("/sinks/{}", sink.as_str())) { (sink.as_str()) } } } }
        }
        section #kinds data-live {
            div .head { h2 { "Job kinds" } span .note { "enqueued by your application" } }
            @if kinds.is_empty() { (empty_state(
                "No job kinds yet",
                "A job kind defines how to run the jobs that your application enqueues.",
                &["postrider jobs declare mail.receipt"])) }
            @else { (list(&kinds, due, rates, attention, "Job kinds")) }
        }
    }
}

fn list(
    all: &[&SubscriptionInfo],
    due: &[DueJobs],
    rates: &[Throughput],
    attention: &Attention,
    caption: &str,
) -> Markup {
    let mut table = Table::new(&[
        "Name",
        "Event types",
        "Rate",
        "Due",
        "Oldest",
        "Discarded",
        "Queue",
        "State",
    ]);

    for info in all {
        let declared = &info.declared;
        let globs: Vec<&str> = declared.globs.iter().map(Glob::as_str).collect();
        table.row([
            html! { a href=(subscription_path(&declared.name)) { (declared.name) }
            @if declared.sink.as_str() != "handler" { span .sub { (declared.sink.as_str()) } } },
            html! { @if !globs.is_empty() { span {
            code { (display::truncate(&globs.join(" "), 80)) }
            @if info.filter_error.is_some() { span .sub .bad-text { "filter error" } } } } },
            current_rate(rates, &declared.name),
            html! { a href=(jobs_path(&declared.name, "pending")) {
            (display::count(due_of(due, &declared.name))) } },
            html! { (info.lag.oldest_age_ms.map(display::span).unwrap_or_default()) },
            html! { @if let Some(count) = attention.discarded(&declared.name) {
            a .bad-text href=(jobs_path(&declared.name, "discarded")) {
                (display::count(count)) } } },
            html! { (declared.policy.queue) },
            status(info, attention),
        ]);
    }

    html! { div .paper .rows { (table.render(caption)) } }
}

/// Returns how many jobs of a subscription are due.
pub(super) fn due_of(all: &[DueJobs], name: &str) -> Count {
    all.iter().filter(|due| due.subscription == name).map(|due| due.jobs).sum()
}

/// Renders the rates of a subscription, unless it is idle. `rates` are ordered by name.
fn current_rate(rates: &[Throughput], name: &str) -> Markup {
    let found = rates.binary_search_by(|rate| rate.subscription.as_str().cmp(name));
    let per_s = |rate| Style::Numbers.format(Some(rate)) + "/s";
    html! { @if let Ok(rate) = found.map(|index| &rates[index]) { span {
        (per_s(rate.completed_per_s))
        @if rate.failed_per_s > 0.0 {
            span .sub .bad-text { (per_s(rate.failed_per_s)) "\u{a0}failed" } }
    } } }
}

/// Renders a subscription's state with its cause.
fn status(info: &SubscriptionInfo, attention: &Attention) -> Markup {
    let name = &info.declared.name;
    let word = attention.state(info);
    let concern = attention.of_subscription(name).next().filter(|_| word != "active");
    let cause = concern.map(|concern| {
        let found = concern.found.strip_prefix(&format!("{name}: "));
        concern.error.as_deref().or(found).unwrap_or_default()
    });
    html! { span {
        (state(word))
        @if let Some(cause) = cause { span .sub { (display::error_line(cause, 100)) } }
    } }
}

fn jobs_path(name: &str, state: &str) -> String {
    address("/jobs", &[("state", state), ("subscription", name)])
}

/// Renders a subscription's backlog and its job counts.
fn tiles(info: &SubscriptionInfo, counts: &JobTotals, completed: &Markup) -> Markup {
    let name = &info.declared.name;
    let tile = |title: &str, view: JobView, jobs: Count| {
        html! { div .paper { dt { (title) } dd { span .big {
            a href=(jobs_path(name, view.as_str())) { (display::count(jobs)) }
        } } } }
    };
    html! { dl .tiles {
        (completed)
        (tile("Due", JobView::Pending, counts.due))
        div .paper { dt { "Longest wait" } dd { span .big {
            (info.lag.oldest_age_ms.map_or_else(|| "–".to_owned(), display::span)) } } }
        (tile("Running", JobView::Running, counts.running))
        (tile("Retryable", JobView::Retryable, counts.retryable))
        (tile("Discarded", JobView::Discarded, counts.discarded))
    } }
}

/// The query parameters of a subscription's page.
#[derive(Debug, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    span: Span,
    did: Option<String>,
}

pub(super) async fn one(
    caller: As<Viewer>,
    Path(name): Path<String>,
    PageQuery(Params { span, did }): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let own = async {
        let info = caller.redacted().subscription(&name).await?;
        let info =
            info.ok_or_else(|| Problem::not_found(format!("there is no subscription `{name}`")))?;
        Ok((figures(&caller, &info, span).await?, info))
    };
    let attention = caller.redacted().subscription_attention(Some(&name));
    let attention = async { attention.await.map_err(Problem::from) };
    let ((figures, info), attention) = tokio::try_join!(Box::pin(own), attention)?;

    let frame = Frame::of(&caller).await?.with_flash(did.as_deref());
    let latest = replays::section(caller.redacted(), &frame, Some(&name)).await?;
    let body = detail(&frame, &info, &attention, &figures, &latest);
    Ok(frame.page(Section::Subscriptions, &name, &body))
}

/// Loads and renders a subscription's counts, charts and errors.
async fn figures(
    caller: &As<Viewer>,
    info: &SubscriptionInfo,
    span: Span,
) -> Result<Markup, Problem> {
    let admin = caller.redacted();
    let name = &info.declared.name;
    let counts = admin.job_totals(Some(name)).await?;
    let rates = admin.subscription_rates(name, span.times().0).await?;
    let errors = errors::section(caller, name).await?;
    let owner = admin.stream_owner(name).await?;
    Ok(html! {
        section #lag data-live {
            (tiles(info, &counts, &history::completed(span, &rates)))
            @if let Some(owner) = owner { p .soft { "Sent by " (owner) } }
        }
        (history::view(&subscription_path(name), span, &rates))
        (errors)
    })
}

fn detail(
    frame: &Frame,
    info: &SubscriptionInfo,
    attention: &Attention,
    figures: &Markup,
    latest_replays: &Markup,
) -> Markup {
    let name = &info.declared.name;
    let (word, text) =
        if info.paused_at.is_some() { ("resume", "Resume") } else { ("pause", "Pause") };
    html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" {
                a href="/subscriptions" { "Subscriptions" } " / " (name) }
            h1 { (name) }
            span #state data-live { (state(attention.state(info))) }
            @if frame.may_act { div .acts {
                @if info.is_plain_kind() && name != postrider::webhook::DELIVERY {
                    a .button href=(address("/declare/kind", &[("name", name)])) { "Edit…" }
                }
                @if info.declared.source == Source::Events
                    && info.declared.sink != SinkKind::Webhook {
                    a .button href=(replays::start::path(name)) { "Replay…" }
                }
                (button(&frame.csrf, &format!("{}/{word}", subscription_path(name)), text,
                    ButtonStyle::Plain, ""))
            } }
        }
        @if let Some(error) = &info.filter_error { section {
            div .head { h2 { "The filter is failing" }
                span .note { "affected jobs are discarded, or hold their keys" } }
            pre tabindex="0" { (error) }
        } }
        section #needs data-live { (attention::summary(frame, &attention.items)) }
        (figures)
        (latest_replays)
        div .two {
            section { div .head { h2 { "Receives" } } div .paper .pad { (selection(info)) } }
            section { div .head { h2 { "Job settings" } }
                div .paper .pad { (policy(frame, info)) } }
        }
    }
}

/// Returns whether a setting selects events, as opposed to running their jobs.
fn selects(field: &Field) -> bool {
    ["globs", "tenant", "filter", "coalesce"].contains(&field.key)
}

fn selection(info: &SubscriptionInfo) -> Markup {
    let types = |names: &[String]| {
        html! {
            @for (index, name) in names.iter().take(100).enumerate() {
                @if index > 0 { ", " } a href=(address("/events", &[("type", name)])) { (name) } }
            @if names.len() > 100 { " and " (names.len() - 100) " more" }
        }
    };
    if info.declared.source == Source::Enqueue {
        return html! { span .soft { "Jobs that your application enqueues under this name." } };
    }
    facts(form::settings(&info.values(), selects).into_iter().chain([
        ("Matching types", types(&info.types)),
        ("Excluded (internal)", types(&info.left_out)),
    ]))
}

fn policy(frame: &Frame, info: &SubscriptionInfo) -> Markup {
    let queue = address("/jobs", &[("queue", &info.declared.policy.queue)]);
    let mut settings = form::settings(&info.values(), |field| !selects(field));
    if let Some((_, name)) = settings.iter_mut().find(|(label, _)| *label == "Queue") {
        *name = html! { a href=(queue) { (name) } };
    }
    facts(settings.into_iter().chain([
        ("Created", time_or_none(Some(info.created_at), frame.now)),
        ("Paused", time_or_none(info.paused_at, frame.now)),
    ]))
}

pub(super) async fn pause(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    caller.redacted().pause_subscription(&name).await?;
    Ok(flash::redirect(&subscription_path(&name), "paused"))
}

pub(super) async fn resume(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    caller.redacted().resume_subscription(&name).await?;
    Ok(flash::redirect(&subscription_path(&name), "resumed"))
}
