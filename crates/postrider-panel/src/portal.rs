//! The portal, where tenants manage their own endpoints.
//!
//! Errors are shown as pages that do not link to the panel. Invariants: the portal reuses the
//! panel's pages, restricted to one tenant; only sites that the operator allows can embed it.

mod catalogue;

use axum::extract::{Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use axum::{Extension, Router};
use maud::{Markup, html};
use postrider_http::{
    Color, Framed, Logo, Origin, Portal, PortalContext, PortalSession, Problem, Web, get,
};

use super::endpoints::{self, EndpointContext, EndpointUser};
use super::frame;
use super::portal_frame::{Frame, LOGO, STYLE, brand, head};
use super::query::IgnoreUnknown;

impl EndpointUser for PortalSession {
    async fn context(self) -> Result<EndpointContext, Problem> {
        let frame = Frame::of(&self);
        Ok(EndpointContext::in_portal(self.redacted_endpoints(), self.base(), frame))
    }
}

pub(super) fn router(web: &Web) -> Router<Web> {
    Router::new()
        .nest("/portal/{token}/endpoints", endpoints::pages::<PortalSession, PortalSession>())
        .route("/portal/{token}/types", get(catalogue::list))
        .route("/portal/{token}/types/{name}", get(catalogue::detail))
        .layer(from_fn_with_state(web.clone(), frame_pages))
        // Unknown parameters are ignored, because applications that embed the portal add their own.
        .layer(Extension(IgnoreUnknown))
        .route(STYLE, get(style))
        .route(LOGO, get(logo))
}

async fn logo(State(web): State<Web>) -> Result<Logo, StatusCode> {
    web.logo().ok_or(StatusCode::NOT_FOUND)
}

async fn style(State(web): State<Web>) -> Response {
    let accent = web.settings().portal.accent;
    let text = accent.map(Color::style).unwrap_or_default();
    // Cached only briefly, because the operator can change the colour.
    let headers = [(CONTENT_TYPE, "text/css; charset=utf-8"), (CACHE_CONTROL, "max-age=60")];
    (headers, text).into_response()
}

async fn frame_pages(State(web): State<Web>, request: Request, next: Next) -> Response {
    let response = next.run(request).await;
    allow_frames(&web.settings().portal, response)
}

/// Sets which sites may embed a response.
fn allow_frames(portal: &Portal, mut response: Response) -> Response {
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

/// Renders an error message under the operator's brand.
pub(super) fn error_page(
    portal: &PortalContext,
    status: StatusCode,
    title: &str,
    message: &Markup,
) -> Response {
    // The page for a refused link does not link to the endpoints, which would be refused too.
    let base = portal.base.as_deref().filter(|_| status != StatusCode::FORBIDDEN);
    let page = html! {
        (head(&portal.settings, portal.logo.as_ref(), title))
        body { main .lone { (brand(&portal.settings, portal.logo.as_ref(), base)) div .paper {
            (message)
            @if let Some(base) = base { a .button href=(base) { "Go to your endpoints" } }
        } } }
    };
    allow_frames(&portal.settings, (status, frame::finish(page)).into_response())
}
