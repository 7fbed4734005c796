//! The progress of replays on the subscription pages, with pause, resume and cancel.
//!
//! Returns 404 for an unknown replay.

pub(super) mod start;

use axum::response::Response;
use maud::{Markup, html};
use postrider::admin::{Replay, ReplayAction, ReplayChanged, ReplayFilter, ReplayState};
use postrider_http::{As, Operator, Path, Problem, RedactedAdmin};

use super::frame::Frame;
use super::parts::{ButtonStyle, Table, button, prose, state, subscription_path, time};
use super::{display, flash};

/// Renders the latest replays of one subscription, or the unfinished replays of all.
pub(super) async fn section(
    admin: &RedactedAdmin,
    frame: &Frame,
    subscription: Option<&str>,
) -> Result<Markup, Problem> {
    let mut filter = ReplayFilter::of(subscription.map(str::to_owned));
    match subscription {
        Some(_) => filter.limit = 5,
        None => filter.unfinished = true,
    }

    let page = admin.replays(&filter).await?;
    let mut table = Table::new(&["Replay", "Subscription", "State", "Progress", "Events", ""]);
    for replay in &page.items {
        let name = &replay.subscription;
        table.row([
            html! { "Replay " (replay.id) span .sub { (time(replay.created_at, frame.now)) } },
            html! { @if subscription.is_none() { a href=(subscription_path(name)) { (name) } } },
            state(replay.state.as_str()),
            progress(replay),
            selection(replay),
            actions(frame, replay),
        ]);
    }

    Ok(html! { section #replays data-live { @if !table.is_empty() {
        div .head { h2 { "Replays" }
            @if page.next.is_some() { span .note { "the latest " (filter.limit) } } }
        div .paper .rows { (table.render("Replays")) }
    } } })
}

fn progress(replay: &Replay) -> Markup {
    let events = display::many(replay.events, "event", "events");
    let is_unfinished = !replay.state.is_final();
    html! { span {
        @if replay.state == ReplayState::Counting { (events) " so far" } @else {
            (display::number(replay.done)) " of " (events)
            @if is_unfinished {
                progress value=(replay.done) max=(replay.events.max(1)) aria-label="Progress" {}
            }
        }
        @if let Some(ms) = replay.remaining_ms {
            span .sub { "About " (display::span(ms)) " left." }
        }
        @if let Some(why) = &replay.waiting { span .sub { (prose(&display::sentence(why))) } }
        @if replay.is_backfill && is_unfinished {
            span .sub { "The subscription begins to deliver when this ends." }
        }
        @if replay.skipped > 0 { span .sub {
            (display::number(replay.skipped)) " skipped: erased, deleted or no longer matching."
        } }
    } }
}

fn selection(replay: &Replay) -> Markup {
    let since = replay.since.map(display::timestamp);
    let since = since.or(replay.since_seq.map(|seq| format!("event {seq}")));
    let limits = [
        replay.until.map(|until| format!("until {}", display::timestamp(until))),
        (!replay.types.is_empty()).then(|| replay.types.join(" ")),
        replay.key.as_ref().map(|key| format!("key {key}")),
        replay.tenant.as_ref().map(|tenant| format!("tenant {tenant}")),
        replay.missed_only.then(|| "missed only".to_owned()),
        replay.rate.map(|rate| format!("{rate} per second")),
    ];

    html! { span {
        "Since " (since.as_deref().unwrap_or("the beginning"))
        @for limit in limits.iter().flatten() { span .sub { (display::truncate(limit, 80)) } }
    } }
}

fn actions(frame: &Frame, replay: &Replay) -> Markup {
    let action = |path: &str, text: &str, style: ButtonStyle| {
        let id = replay.id;
        button(&frame.csrf, &format!("/replays/{id}/{path}"), text, style, &format!("replay {id}"))
    };
    html! { @if frame.may_act && !replay.state.is_final() {
        @if replay.state == ReplayState::Paused { (action("resume", "Resume", ButtonStyle::Plain)) }
        @else { (action("pause", "Pause", ButtonStyle::Plain)) }
        (action("cancel", "Cancel", ButtonStyle::Danger))
    } }
}

pub(super) async fn pause(caller: As<Operator>, Path(id): Path<i64>) -> Result<Response, Problem> {
    Ok(redirect(caller.redacted().change_replay(id, ReplayAction::Pause).await?, "replay-paused"))
}

pub(super) async fn resume(caller: As<Operator>, Path(id): Path<i64>) -> Result<Response, Problem> {
    Ok(redirect(caller.redacted().change_replay(id, ReplayAction::Resume).await?, "resumed"))
}

pub(super) async fn cancel(caller: As<Operator>, Path(id): Path<i64>) -> Result<Response, Problem> {
    Ok(redirect(
        caller.redacted().change_replay(id, ReplayAction::Cancel).await?,
        "replay-cancelled",
    ))
}

fn redirect(changed: ReplayChanged, done: &'static str) -> Response {
    let (replay, code) = match changed {
        ReplayChanged::Done(replay) => (replay, done),
        ReplayChanged::AlreadyFinished(replay) => (replay, "replay-finished"),
    };
    flash::redirect(&subscription_path(&replay.subscription), code)
}
