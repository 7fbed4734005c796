//! The page of held keys, whose jobs wait after a permanent failure or a manual pause.
//!
//! Returns 404 for a key that is no longer held.

use std::collections::HashMap;

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Held, HeldKey, KeyRef, Release};
use postrider_http::{As, Operator, Problem, Viewer};
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::parts::{ButtonStyle, Table, button, empty_state, state, subscription_path, time};
use super::query::PageQuery;
use super::{FlashQuery, display, flash};

/// The number of keys shown, longest held first. Each has a form per action, and the page must stay
/// below 60 kB.
const SHOWN: usize = 40;

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let held = caller.redacted().held_keys(None).await?;
    let urls = caller.redacted().held_endpoint_urls(&held).await?;
    let failed = Vec::from_iter(held.iter().take(SHOWN).filter_map(|key| key.job_id));
    let warning = caller.redacted().retry_warning(&failed).await?;
    let frame = Frame::of(&caller).await?.with_flash(did.code());

    let body = html! {
        div .top { h1 { "Held keys" } }
        section #discard data-live { (super::parts::warning(warning.as_deref())) }
        div #keys data-live { (list(&frame, &held, &urls)) }
    };
    Ok(frame.page(Section::Keys, "Held keys", &body))
}

/// Renders the keys.
fn list(frame: &Frame, held: &[HeldKey], urls: &HashMap<i64, String>) -> Markup {
    if held.is_empty() {
        return empty_state(
            "No held keys",
            "In an ordered subscription, a delivery that fails permanently blocks later \
             deliveries with the same key. The key is held here until you retry or skip that \
             delivery.",
            &[],
        );
    }
    let mut table = Table::new(&["Key", "State", "Reason", "Waiting", "Since", "Until", ""]);
    for key in held.iter().take(SHOWN) {
        table.row([
            html! { (name(key, urls))
            span .sub {
            a href=(subscription_path(&key.subscription)) { (key.subscription) }
            @if !key.tenant.is_empty() && !key.key.is_empty() { ", tenant " (key.tenant) } } },
            state(key.held.as_str()),
            html! { span {
            (display::error_line(key.reason.as_deref().unwrap_or_default(), 200))
            @if let Some(id) = key.job_id {
                span .sub { a href=(format!("/jobs/{id}")) { "Job " (frame.id(id)) } } } } },
            html! { (display::count(key.waiting)) },
            time(key.since, frame.now),
            until(frame, key),
            html! { @if frame.may_act { (actions(frame, key)) } },
        ]);
    }

    let more = held.len().saturating_sub(SHOWN);
    let states: Vec<&str> = held.iter().map(|key| key.held.as_str()).collect();
    html! {
        p .lead { "Jobs that share a key, such as one order or one endpoint, form a lane. While \
            the key is held after a failure or a pause, its jobs wait and other lanes continue." }
        (super::glossary::legend(&states))
        div .paper .rows { (table.render("Held keys, longest held first")) }
        @if more > 0 { p .soft { (display::many(i64::try_from(more).unwrap_or(0), "more", "more"))
            ": " code { "postrider keys list" (frame.in_flag()) } } }
    }
}

/// Renders a key, or the URL of its endpoint.
fn name(key: &HeldKey, urls: &HashMap<i64, String>) -> Markup {
    match key.endpoint_id().and_then(|id| urls.get_key_value(&id)) {
        Some((id, url)) => {
            html! { a href=(format!("/endpoints/{id}")) { (display::truncate(url, 80)) } }
        }
        None => html! { (if key.key.is_empty() { &key.tenant } else { &key.key }) },
    }
}

/// Renders what ends the hold.
fn until(frame: &Frame, key: &HeldKey) -> Markup {
    match (key.held, key.until.filter(|at| *at > frame.now)) {
        (_, Some(at)) => html! { span { "next attempt " (time(at, frame.now)) } },
        (Held::Failing | Held::Blocked, None) => html! { "a retry succeeds" },
        (Held::Parked, None) => html! { "retried or skipped" },
        (Held::Paused, None) => html! { "released" },
    }
}

fn actions(frame: &Frame, key: &HeldKey) -> Markup {
    if let Some(id) = key.endpoint_id().filter(|_| key.held == Held::Failing) {
        let path = format!("/endpoints/{id}/retry");
        return button(&frame.csrf, &path, "Try now", ButtonStyle::Plain, &key.key);
    }

    let has_failed = matches!(key.held, Held::Blocked | Held::Parked) || key.job_id.is_some();
    // The event of a failing key is sound, and would arrive once its destination takes it.
    let skip = if key.held == Held::Failing { "Drop the event" } else { "Skip" };
    let button = |word: &str, text: &str| {
        html! {
            form .plain method="post" action="/keys/release" {
                input type="hidden" name="csrf" value=(frame.csrf);
                input type="hidden" name="subscription" value=(key.subscription);
                input type="hidden" name="tenant" value=(key.tenant);
                input type="hidden" name="key" value=(key.key);
                button name="release" value=(word) { (text) span .unseen { " " (key.key) } }
            }
        }
    };

    html! {
        (button("retry", if has_failed { "Retry" } else { "Release" }))
        @if has_failed { (button("skip", skip)) }
    }
}

/// The form for releasing a key.
#[derive(Debug, Deserialize)]
pub(super) struct ReleaseForm {
    subscription: String,
    #[serde(default)]
    tenant: String,
    #[serde(default)]
    key: String,
    release: ReleaseMode,
}

/// What to do with the failed delivery.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ReleaseMode {
    Retry,
    Skip,
}

pub(super) async fn release(
    caller: As<Operator>,
    Form(form): Form<ReleaseForm>,
) -> Result<Response, Problem> {
    let ReleaseForm { subscription, tenant, key, release } = &form;
    let release = match release {
        ReleaseMode::Retry => Release::Retry,
        ReleaseMode::Skip => Release::Skip,
    };
    let admin = caller.redacted();
    let released = admin.release_key(KeyRef { subscription, tenant, key }, release).await?;

    let is_late = release == Release::Skip && admin.release_warning(&released).await?.is_some();
    Ok(flash::redirect("/keys", if is_late { "skipped-late" } else { "released" }))
}
