//! Sources of incoming webhooks: their requests, the reasons for refusals, and their settings.
//!
//! Returns 404 for an unknown name.

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::WebhookSource;
use postrider_http::{As, Operator, Path, Problem, Viewer};

use super::frame::{Frame, Section};
use super::parts::{
    ButtonStyle, Table, address, button, empty_state, facts, prose, segment, state, time,
    time_or_none,
};
use super::query::PageQuery;
use super::{FlashQuery, display, flash, form};

/// Returns the path of a source's page.
pub(super) fn path(name: &str) -> String {
    format!("/sources/{}", segment(name))
}

pub(super) async fn page(
    caller: As<Viewer>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let all = caller.sources().list().await?;
    let all = Vec::from_iter(all.into_iter().map(|source| caller.with_own_path(source)));
    let frame = Frame::of(&caller).await?.with_flash(did.code());

    let body = html! {
        div .top { h1 { "Sources" }
            @if frame.may_act { div .acts { a .button href="/declare/source" { "New source" } } }
        }
        div #sources data-live { (list(&frame, &all)) }
    };
    Ok(frame.page(Section::Sources, "Sources", &body))
}

fn list(frame: &Frame, all: &[WebhookSource]) -> Markup {
    if all.is_empty() {
        return empty_state(
            "No sources yet",
            "A source verifies the webhooks of Stripe, GitHub or another sender, and records each \
             as an event.",
            &["postrider sources create stripe --preset stripe --secret whsec_…"],
        );
    }
    let mut table = Table::new(&["Name", "State", "Preset", "Last event", "Last refusal"]);
    for source in all {
        let refusal = source.outcomes.iter().find(|one| one.reason.is_some());
        table.row([
            html! { a href=(path(&source.name)) { (source.name) } span .sub { (source.path) } },
            state(source.state()),
            html! { (source.values().text("preset")) },
            time_or_none(source.last_event_at(), frame.now),
            html! { @if let Some(refusal) = refusal { span {
                (refusal.outcome.replace('_', " ")) span .sub { (time(refusal.last_at, frame.now)) }
            } } },
        ]);
    }

    html! { div .paper .rows { (table.render("Sources, by name")) } }
}

pub(super) async fn one(
    caller: As<Viewer>,
    Path(name): Path<String>,
    PageQuery(did): PageQuery<FlashQuery>,
) -> Result<Html<String>, Problem> {
    let source = caller.with_own_path(caller.sources().get(&name).await?);
    let frame = Frame::of(&caller).await?.with_flash(did.code());

    let details = facts([
        ("Path", html! { code { (source.path) } }),
        ("Event types", html! { code { (source.glob()) } }),
        ("Old secret expires", time_or_none(source.old_secret_expires_at, frame.now)),
        ("Created", time(source.created_at, frame.now)),
    ]);

    let body = html! {
        div .top {
            nav .crumb aria-label="Breadcrumb" { a href="/sources" { "Sources" } " / " (name) }
            h1 { (name) }
            span #state data-live { (state(source.state())) }
            div .acts {
                a .button href=(address("/events", &[("type", &source.glob())])) { "View events" }
                @if frame.may_act {
                    a .button href=(address("/declare/source", &[("name", &name)])) { "Edit…" }
                    a .button href=(path(&name) + "/delete") { "Delete…" }
                }
            }
        }
        section #requests data-live { (outcomes(&frame, &source)) }
        div .two {
            section { div .head { h2 { "Settings" } }
                div .paper .pad { (facts(form::settings(&source.values(), |_| true))) } }
            section { div .head { h2 { "Details" } } div .paper .pad { (details) } }
        }
    };
    Ok(frame.page(Section::Sources, &name, &body))
}

fn outcomes(frame: &Frame, source: &WebhookSource) -> Markup {
    if source.outcomes.is_empty() {
        return empty_state(
            "No requests within a week",
            "Give the sender this URL, with the host at which it reaches Postrider.",
            &[&format!("https://YOUR-HOST{}", source.path)],
        );
    }
    let mut table = Table::new(&["Outcome", "Requests", "First", "Latest", "Reason"]);
    for one in &source.outcomes {
        let tone = if one.reason.is_some() { "state bad" } else { "state good" };
        table.row([
            html! { span class=(tone) { (one.outcome.replace('_', " ")) } },
            html! { (one.requests) },
            time(one.first_at, frame.now),
            time(one.last_at, frame.now),
            html! { @if let Some(why) = &one.reason { span { (prose(&display::sentence(why))) } } },
        ]);
    }

    html! {
        div .head { h2 { "Requests" } }
        div .paper .rows { (table.render("Requests by outcome, latest first")) }
    }
}

pub(super) async fn confirm_delete(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Html<String>, Problem> {
    let source = caller.with_own_path(caller.sources().get(&name).await?);
    let frame = Frame::of(&caller).await?;
    let title = "Delete this source?";
    let action = path(&name) + "/delete";

    let body = html! {
        div .top { h1 { (title) } }
        div .paper .pad .ask {
            p { "Requests to " code { (source.path) } " will be refused. Its events are kept." }
            div .acts {
                (button(&frame.csrf, &action, "Delete the source", ButtonStyle::Danger, ""))
                a .button href=(path(&name)) { "Back" }
            }
        }
    };
    Ok(frame.page(Section::Sources, title, &body))
}

pub(super) async fn delete(
    caller: As<Operator>,
    Path(name): Path<String>,
) -> Result<Response, Problem> {
    caller.sources().delete(&name).await?;
    Ok(flash::redirect("/sources", "source-deleted"))
}
