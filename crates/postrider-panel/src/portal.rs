//! The portal, where tenants manage their own endpoints.
//!
//! Errors are shown as pages that do not link to the panel. Invariants: the portal reuses the
//! panel's pages, restricted to one tenant; only sites that the operator allows can embed it.

use axum::extract::{Request, State};
use axum::http::header::{ACCEPT, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{Html, IntoResponse as _, Response};
use axum::routing::get;
use axum::{Extension, Router};
use maud::{Markup, html};
use postrider_http::{
    Color, Framed, Origin, Portal, PortalSession, Problem, Visibility, Web, WebAddress,
};
use time::OffsetDateTime;

use super::endpoints::{self, EndpointContext, EndpointUser};
use super::query::IgnoreUnknown;
use super::{assets, display, flash, frame};

/// The default brand name.
const NAME: &str = "Webhooks";
/// The path of the stylesheet with the operator's brand colour.
const STYLE: &str = "/portal/style.css";

/// The portal's page layout.
pub(super) struct Frame {
    portal: Portal,
    base: String,
    pub(super) tenant: String,
    pub(super) now: OffsetDateTime,
    until: OffsetDateTime,
    did: Option<&'static str>,
}

impl EndpointUser for PortalSession {
    async fn context(self) -> Result<EndpointContext, Problem> {
        let frame = Frame {
            portal: self.web().settings().portal.clone(),
            base: self.base(),
            tenant: self.tenant().to_owned(),
            now: self.now(),
            until: self.until(),
            did: None,
        };
        Ok(EndpointContext::in_portal(self.endpoints(), self.base(), frame, Visibility::whole()))
    }
}

impl Frame {
    pub(super) fn with_flash(mut self, did: Option<&str>) -> Self {
        self.did = did.and_then(flash::message);
        self
    }

    pub(super) fn page(&self, title: &str, body: &Markup) -> Html<String> {
        let page = html! {
            (head(&self.portal, title))
            body {
                a .skip href="#main" { "Skip to content" }
                main #main .portal tabindex="-1" {
                    header { (brand(&self.portal, Some(&self.base))) }
                    @if let Some(did) = self.did { p .said role="status" { (did) } }
                    (body)
                    footer .soft { "This link expires " (super::parts::time(self.until, self.now))
                        "." }
                }
                script src=(assets::SCRIPT.path()) defer {}
            }
        };
        frame::finish(page)
    }
}

fn name(portal: &Portal) -> &str {
    if portal.name.is_empty() { NAME } else { &portal.name }
}

fn head(portal: &Portal, title: &str) -> Markup {
    frame::head_of(title, name(portal), Some(STYLE))
}

/// Renders the brand name, linked to the operator's site if one is configured.
fn brand(portal: &Portal, base: Option<&str>) -> Markup {
    let home = portal.home.as_ref().map(WebAddress::as_str).or(base);
    html! { @match home {
        Some(home) => a .brand href=(home) { (name(portal)) },
        None => span .brand { (name(portal)) },
    } }
}

pub(super) fn router(web: &Web) -> Router<Web> {
    Router::new()
        .nest("/portal/{token}/endpoints", endpoints::pages::<PortalSession, PortalSession>())
        .layer(from_fn_with_state(web.clone(), frame_pages))
        // Applications that embed the portal add parameters of their own to its link.
        .layer(Extension(IgnoreUnknown))
        .route(STYLE, get(style))
}

async fn style(State(web): State<Web>) -> Response {
    let accent = web.settings().portal.accent;
    let text = accent.map(Color::style).unwrap_or_default();
    // Cached only briefly, because the operator can change the colour.
    let headers = [(CONTENT_TYPE, "text/css; charset=utf-8"), (CACHE_CONTROL, "max-age=60")];
    (headers, text).into_response()
}

/// Renders problems as portal pages, and sets which sites may embed them.
async fn frame_pages(State(web): State<Web>, request: Request, next: Next) -> Response {
    let accept = request.headers().get(ACCEPT).and_then(|kinds| kinds.to_str().ok());
    let wants_page = accept.is_some_and(|kinds| kinds.contains("text/html"));
    let portal = web.settings().portal.clone();
    let mut response = next.run(request).await;
    if let Some(problem) = response.extensions().get::<Problem>().filter(|_| wants_page) {
        response = problem_page(&portal, problem);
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

fn problem_page(portal: &Portal, problem: &Problem) -> Response {
    let title = problem.status().canonical_reason().unwrap_or("Problem");
    // Other hints mention commands that tenants cannot run.
    let is_bad_link = problem.status() == StatusCode::FORBIDDEN;
    let page = html! {
        (head(portal, title))
        body { main .lone { (brand(portal, None)) div .paper {
            h1 { (title) }
            p { (display::sentence(problem.detail())) }
            @if let Some(hint) = problem.hinted().filter(|_| is_bad_link) {
                p .soft { (display::sentence(hint)) } }
        } } }
    };
    (problem.status(), frame::finish(page)).into_response()
}
