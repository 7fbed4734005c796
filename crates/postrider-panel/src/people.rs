//! The people who recently signed in with the identity provider. Admins can end their sessions.

use axum::response::{Html, Response};
use maud::{Markup, html};
use postrider::admin::{PAGE_MAX, Page, TokenInfo};
use postrider_http::{Administrator, As, PERSON_PREFIX, Problem, Query};
use serde::Deserialize;

use super::flash;
use super::frame::{Frame, Section};
use super::parts::{ButtonStyle, Table, address, button, empty_state, pager, time, time_or_none};
use super::query::PageQuery;

/// The page's query parameters.
#[derive(Debug, Deserialize)]
pub(super) struct Params {
    before: Option<i64>,
    did: Option<String>,
}

pub(super) async fn page(
    caller: As<Administrator>,
    PageQuery(params): PageQuery<Params>,
) -> Result<Html<String>, Problem> {
    let tokens = caller.redacted().tokens(params.before, PAGE_MAX).await?;
    let frame = Frame::of(&caller).await?.with_flash(params.did.as_deref());
    Ok(frame.page(Section::Audit, "People", &view(&frame, &params, &tokens)))
}

fn view(frame: &Frame, params: &Params, tokens: &Page<TokenInfo>) -> Markup {
    let mut people: Vec<&TokenInfo> = tokens.items.iter().collect();
    people.retain(|token| token.revoked_at.is_none() && token.expires_at > frame.now);
    people.retain(|token| token.name.starts_with(PERSON_PREFIX));
    people.sort_by_key(|token| &token.name);

    let mut table = Table::new(&["Person", "Role", "Signed in", "Sessions end", ""]);
    for TokenInfo { name, role, used_at, expires_at, .. } in people {
        let action = address("/people/sign-out", &[("name", name)]);
        table.row([
            html! { a href=(address("/audit", &[("actor", name)])) { (name) } },
            html! { (role) },
            time_or_none(*used_at, frame.now),
            time(*expires_at, frame.now),
            button(&frame.csrf, &action, "End sessions", ButtonStyle::Danger, name),
        ]);
    }

    let newest = params.before.map(|_| "/people".to_owned());
    let older = tokens.next.map(|next| format!("/people?before={next}"));
    html! {
        div .top { h1 { "People" } }
        @if table.is_empty() && newest.is_none() && older.is_none() { (empty_state(
            "Nobody is signed in",
            "People who sign in with the identity provider are listed here.",
            &[])) }
        @else {
            p .soft {
                "Ending someone's sessions does not stop them from signing in again. To keep \
                 them out, first remove them from their groups at the identity provider."
            }
            div .paper .rows {
                (table.render("People who signed in recently")) (pager(newest, older, ""))
            }
        }
    }
}

/// Whose sessions to end.
#[derive(Debug, Deserialize)]
pub(super) struct Person {
    name: String,
}

pub(super) async fn sign_out(
    caller: As<Administrator>,
    Query(Person { name }): Query<Person>,
) -> Result<Response, Problem> {
    if !name.starts_with(PERSON_PREFIX) {
        return Err(Problem::invalid("name", "name: expected a person from the list"));
    }
    caller.redacted().revoke_token(&name).await?;
    Ok(flash::redirect("/people", "signed-out"))
}
