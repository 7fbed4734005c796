//! The portal: where a tenant looks after its own endpoints.
//!
//! How it fails: problems are shown as pages, without a way into the panel. Invariants: the pages
//! are those of the panel, reached through the handle of one tenant; other sites show them only
//! where the operator allows it.

use axum::extract::{Request, State};
use axum::http::header::{ACCEPT, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{Html, IntoResponse as _, Response};
use axum::routing::get;
use axum::{Extension, Router};
use maud::{Markup, html};
use postrider_http::{Color, Framed, Guest, Origin, Portal, Problem, Sight, Web, WebAddress};
use time::OffsetDateTime;

use super::endpoints::{self, Desk, Keeper};
use super::query::IgnoreUnknown;
use super::{assets, done, frame, words};

/// What stands in place of a name.
const NAME: &str = "Webhooks";
/// The style with the colour of the operator's brand.
const STYLE: &str = "/portal/style.css";

/// What surrounds each page.
pub(super) struct Frame {
    portal: Portal,
    base: String,
    pub(super) tenant: String,
    pub(super) now: OffsetDateTime,
    until: OffsetDateTime,
    did: Option<&'static str>,
}

impl Keeper for Guest {
    async fn desk(self) -> Result<Desk, Problem> {
        let frame = Frame {
            portal: self.web().settings().portal.clone(),
            base: self.base(),
            tenant: self.tenant().to_owned(),
            now: self.now(),
            until: self.until(),
            did: None,
        };
        Ok(Desk::in_portal(self.endpoints(), self.base(), frame, Sight::whole()))
    }
}

impl Frame {
    pub(super) fn after(mut self, did: Option<&str>) -> Self {
        self.did = did.and_then(done::sentence);
        self
    }

    pub(super) fn page(&self, title: &str, body: &Markup) -> Html<String> {
        let page = html! {
            (head(&self.portal, title))
            body {
                a .skip href="#main" { "Skip to the content" }
                main #main .portal tabindex="-1" {
                    header { (brand(&self.portal, Some(&self.base))) }
                    @if let Some(did) = self.did { p .said role="status" { (did) } }
                    (body)
                    footer .soft { "This link ends " (super::parts::time(self.until, self.now))
                        "." }
                }
                script src=(assets::SCRIPT.path()) defer {}
            }
        };
        frame::finished(page)
    }
}

fn name(portal: &Portal) -> &str {
    if portal.name.is_empty() { NAME } else { &portal.name }
}

fn head(portal: &Portal, title: &str) -> Markup {
    frame::head_of(title, name(portal), Some(STYLE))
}

/// The operator's name, which leads to its own site where it has said so.
fn brand(portal: &Portal, base: Option<&str>) -> Markup {
    let home = portal.home.as_ref().map(WebAddress::as_str).or(base);
    html! { @match home {
        Some(home) => a .brand href=(home) { (name(portal)) },
        None => span .brand { (name(portal)) },
    } }
}

pub(super) fn router(web: &Web) -> Router<Web> {
    Router::new()
        .nest("/portal/{pass}/endpoints", endpoints::pages::<Guest, Guest>())
        .layer(from_fn_with_state(web.clone(), frame_pages))
        // Applications that embed the portal add parameters of their own to its link.
        .layer(Extension(IgnoreUnknown))
        .route(STYLE, get(style))
}

async fn style(State(web): State<Web>) -> Response {
    let accent = web.settings().portal.accent;
    let text = accent.map(Color::style).unwrap_or_default();
    // It changes when the operator says so.
    let headers = [(CONTENT_TYPE, "text/css; charset=utf-8"), (CACHE_CONTROL, "max-age=60")];
    (headers, text).into_response()
}

/// Shows problems as pages of the portal, and says which sites may show it.
async fn frame_pages(State(web): State<Web>, request: Request, next: Next) -> Response {
    let accept = request.headers().get(ACCEPT).and_then(|kinds| kinds.to_str().ok());
    let wants_page = accept.is_some_and(|kinds| kinds.contains("text/html"));
    let portal = web.settings().portal.clone();
    let mut response = next.run(request).await;
    if let Some(problem) = response.extensions().get::<Problem>().filter(|_| wants_page) {
        response = refused(&portal, problem);
    }
    if !portal.frames.is_empty() {
        let sites: Vec<&str> = portal.frames.iter().map(Origin::as_str).collect();
        let policy = Framed::policy(&sites.join(" "));
        if let Ok(policy) = HeaderValue::from_str(&policy) {
            response.headers_mut().insert(CONTENT_SECURITY_POLICY, policy);
            response.extensions_mut().insert(Framed);
        }
    }
    response
}

fn refused(portal: &Portal, problem: &Problem) -> Response {
    let title = problem.status().canonical_reason().unwrap_or("Problem");
    // Other hints name commands, which the operator has and a tenant has not.
    let is_over = problem.status() == StatusCode::FORBIDDEN;
    let page = html! {
        (head(portal, title))
        body { main .lone { (brand(portal, None)) div .paper {
            h1 { (title) }
            p { (words::sentence(problem.detail())) }
            @if let Some(hint) = problem.hinted().filter(|_| is_over) {
                p .soft { (words::sentence(hint)) } }
        } } }
    };
    (problem.status(), frame::finished(page)).into_response()
}
