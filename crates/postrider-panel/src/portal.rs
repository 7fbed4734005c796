//! The portal, where tenants manage their own endpoints.
//!
//! Errors are shown as pages that do not link to the panel. Invariants: the portal reuses the
//! panel's pages, restricted to one tenant; only sites that the operator allows can embed it.

mod catalogue;

use axum::extract::{Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{Html, IntoResponse as _, Response};
use axum::{Extension, Router};
use maud::{DOCTYPE, Markup, html};
use postrider_http::{
    Color, Framed, Logo, Origin, Portal, PortalContext, PortalSession, Problem, Web, WebAddress,
    get,
};
use time::OffsetDateTime;

pub(super) use self::catalogue::published;
use super::endpoints::{self, EndpointContext, EndpointUser};
use super::query::IgnoreUnknown;
use super::{assets, flash, frame};

/// The default brand name.
const NAME: &str = "Webhooks";
/// The path of the stylesheet with the operator's brand colour.
const STYLE: &str = "/portal/style.css";
const LOGO: &str = "/portal/logo";

/// The portal's page layout.
pub(super) struct Frame {
    portal: Portal,
    logo: Option<Logo>,
    base: String,
    pub(super) tenant: String,
    pub(super) now: OffsetDateTime,
    until: OffsetDateTime,
    did: Option<&'static str>,
}

impl EndpointUser for PortalSession {
    async fn context(self) -> Result<EndpointContext, Problem> {
        let frame = Frame::of(&self);
        Ok(EndpointContext::in_portal(self.redacted_endpoints(), self.base(), frame))
    }
}

impl Frame {
    fn of(session: &PortalSession) -> Self {
        Self {
            portal: session.web().settings().portal.clone(),
            logo: session.web().logo(),
            base: session.base(),
            tenant: session.tenant().to_owned(),
            now: session.now(),
            until: session.until(),
            did: None,
        }
    }

    /// Returns the path of the event type catalogue.
    pub(super) fn catalogue(&self) -> String {
        format!("{}/types", self.base.trim_end_matches("/endpoints"))
    }

    pub(super) fn with_flash(mut self, did: Option<&str>) -> Self {
        self.did = did.and_then(flash::message);
        self
    }

    /// Renders an endpoint page.
    pub(super) fn page(&self, title: &str, body: &Markup) -> Html<String> {
        self.page_in(&self.base, title, body)
    }

    /// Renders a page in the section with the path `current`.
    fn page_in(&self, current: &str, title: &str, body: &Markup) -> Html<String> {
        let sections = [(self.base.clone(), "Endpoints"), (self.catalogue(), "Event types")];

        let page = html! {
            (head(&self.portal, self.logo.as_ref(), title))
            body {
                a .skip href="#main" { "Skip to content" }
                header .masthead { div {
                    (brand(&self.portal, self.logo.as_ref(), Some(&self.base)))
                    nav aria-label="Main" { ul .tabs { @for (path, text) in sections { li {
                        a href=(path) aria-current=[(path == current).then_some("page")] { (text) }
                    } } } }
                } }
                main #main .portal tabindex="-1" {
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

fn logo_path(logo: &Logo) -> String {
    format!("{LOGO}?v={:x}", logo.version())
}

/// Renders the document head, which has the operator's icon or none.
fn head(portal: &Portal, logo: Option<&Logo>, title: &str) -> Markup {
    html! { (DOCTYPE) html lang="en" { head {
        meta charset="utf-8";
        meta name="viewport" content="width=device-width, initial-scale=1";
        meta name="robots" content="noindex";
        title { (title) " · " (name(portal)) }
        link rel="icon" href=(logo.map_or_else(|| "data:,".to_owned(), logo_path));
        link rel="stylesheet" href=(assets::STYLE.path());
        link rel="stylesheet" href=(STYLE);
    } } }
}

/// Renders the logo and the name, linked to the operator's site if one is configured.
fn brand(portal: &Portal, logo: Option<&Logo>, base: Option<&str>) -> Markup {
    let home = portal.home.as_ref().map(WebAddress::as_str).or(base);
    let content = html! {
        @if let Some(logo) = logo { img src=(logo_path(logo)) alt="" referrerpolicy="no-referrer"; }
        (name(portal))
    };
    html! { @match home {
        Some(home) => a .brand href=(home) { (content) },
        None => span .brand { (content) },
    } }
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
