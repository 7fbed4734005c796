//! Held keys: whose jobs wait because the first of them failed for good, or a person said so.
//!
//! How it fails: 404 for a key that is not held any more.

use axum::Form;
use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{Held, HeldKey, KeyRef, Release};
use postrider_http::{As, Operator, Problem, Viewer};
use serde::Deserialize;

use super::frame::{Frame, Place};
use super::parts::{Table, none, state, time};
use super::query::PageQuery;
use super::{Did, done, subscriptions, words};

/// So many are shown, those first that are held longest. Each has a form for every way to go on,
/// and a page stays below 60 kB.
const SHOWN: usize = 40;

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(did): PageQuery<Did>,
) -> Result<Html<String>, Problem> {
    let mut held = caller.admin().held_keys(None).await?;
    caller.sight().keys(caller.admin(), &mut held).await?;
    let frame = Frame::of(&caller).await?.after(did.word());
    let body = html! {
        div .top { h1 { "Held keys" } }
        div #keys data-live { (list(&frame, &held)) }
    };
    Ok(frame.page(Place::Keys, "Held keys", &body))
}

fn list(frame: &Frame, held: &[HeldKey]) -> Markup {
    if held.is_empty() {
        return none(
            "No key is held",
            "Where a subscription handles its events in order, a delivery that fails for good \
             holds up those behind it with the same key. They wait here for a person.",
            &[],
        );
    }
    let mut table = Table::new(&["Key", "State", "Reason", "Waiting", "Since", ""]);
    for key in held.iter().take(SHOWN) {
        table.row([
            html! { (if key.key.is_empty() { &key.tenant } else { &key.key }) span .sub {
            a href=(subscriptions::path(&key.subscription)) { (key.subscription) }
            @if !key.tenant.is_empty() && !key.key.is_empty() { ", tenant " (key.tenant) } } },
            state(key.held.as_str()),
            html! { span {
            (words::short(key.reason.as_deref().unwrap_or_default(), 200))
            @if let Some(id) = key.job_id {
                span .sub { a href=(format!("/jobs/{id}")) { "Job " (id) } } } } },
            html! { (words::count(key.waiting)) },
            time(key.since, frame.now),
            html! { @if frame.may_act { (actions(frame, key)) } },
        ]);
    }
    let more = held.len().saturating_sub(SHOWN);
    html! {
        div .paper .rows { (table.render("Held keys, held longest first")) }
        @if more > 0 { p .soft { (words::many(i64::try_from(more).unwrap_or(0), "more", "more"))
            ": " code { "postrider keys list" } } }
    }
}

fn actions(frame: &Frame, key: &HeldKey) -> Markup {
    let has_failed = matches!(key.held, Held::Blocked | Held::Parked);
    let button = |word: &str, words: &str| {
        html! {
            form .plain method="post" action="/keys/release" {
                input type="hidden" name="csrf" value=(frame.proof);
                input type="hidden" name="subscription" value=(key.subscription);
                input type="hidden" name="tenant" value=(key.tenant);
                input type="hidden" name="key" value=(key.key);
                button name="release" value=(word) { (words) span .unseen { " " (key.key) } }
            }
        }
    };
    html! {
        (button("retry", if has_failed { "Retry" } else { "Release" }))
        @if has_failed { (button("skip", "Go on without it")) }
    }
}

/// Which key is to go on, and how.
#[derive(Debug, Deserialize)]
pub(super) struct Released {
    subscription: String,
    #[serde(default)]
    tenant: String,
    #[serde(default)]
    key: String,
    release: How,
}

/// What becomes of the delivery that failed.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum How {
    Retry,
    Skip,
}

pub(super) async fn release(
    caller: As<Operator>,
    Form(released): Form<Released>,
) -> Result<Response, Problem> {
    let Released { subscription, tenant, key, release } = &released;
    let release = match release {
        How::Retry => Release::Retry,
        How::Skip => Release::Skip,
    };
    caller.admin().release_key(KeyRef { subscription, tenant, key }, release).await?;
    Ok(done::go("/keys", "released"))
}
