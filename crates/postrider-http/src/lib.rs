//! The HTTP server behind `serve` and `up`: access control, limits and the API.
//!
//! Every error is a [`Problem`], rendered as problem+json or as a panel page. The pages come from
//! another crate through [`Pages`].
//!
//! Invariants: a handler reaches the database only through [`As`], which names the required role,
//! or through a source that verifies the request; it gets only redacted results; `As<Viewer>` is
//! read-only; administrative changes are audited; connections, headers, bodies and time are all
//! limited.

// The deprecated items of this crate hand out results that are not redacted.
#![deny(deprecated)]

mod api;
mod application;
mod base_path;
mod budget;
mod caller;
mod color;
mod concern_count;
mod cookie;
mod declared_schedule;
mod delegate;
mod error_page;
mod fleet;
mod fleet_router;
mod found;
mod handler;
mod hashing;
mod health;
mod idempotency;
mod identity;
mod incoming;
mod input;
mod limits;
mod listen;
mod listen_address;
mod logo;
mod metrics;
mod mount;
mod oidc;
mod operation;
mod origin;
mod peer;
mod portal_session;
mod portal_settings;
mod problem;
mod redaction;
mod return_path;
mod search;
mod session;
mod settings;
mod state;
mod tenant;
mod throttle;
mod time_limit;
mod web_address;
mod write_timeout;

use axum::response::Response;
use axum::{Router, middleware};
use postrider::admin::Admin;
use postrider::webhook::Webhooks;
use tower_http::catch_panic::CatchPanicLayer;

#[cfg(feature = "openapi")]
pub use api::derive_document;
pub use base_path::BasePath;
pub use caller::{Administrator, As, Operator, RequiredRole, Viewer};
pub use color::Color;
pub use declared_schedule::{DeclaredSchedule, Tick};
pub use delegate::Delegate;
pub use fleet::{
    Databases, FleetFilter, FleetMatches, FleetPage, FleetSearch, Unsearched, split_id,
};
pub use handler::{get, post};
pub use hashing::{Keys, Purpose, new_token};
pub use input::{Path, Query};
pub use limits::Framed;
pub use listen::{IncomingServer, Server, Site, bind};
pub use logo::Logo;
pub use oidc::{ClientSecret, Issuer, Oidc, OidcError, OidcSettings, PERSON_PREFIX, RequiredClaim};
pub use portal_session::{PortalLink, PortalSession};
pub use problem::Problem;
pub use redaction::{RedactedAdmin, RedactedEndpoints, Redaction, Rule, ShownJob, Visibility};
pub use search::Matches;
pub use state::Web;
pub use time_limit::{BulkOutcome, with_time_limit};

// For `postrider-panel`, which has the interface for applications.
#[doc(hidden)]
pub use application::{Mount, Mounted};

// Former names, kept for compatibility.
#[doc(hidden)]
pub use {
    caller::RequiredRole as Demand, portal_session::PortalSession as Guest,
    redaction::Visibility as Sight, time_limit::BulkOutcome as Stint,
    time_limit::with_time_limit as for_a_while,
};

use caller::{Consumer, Producer};
pub use found::FleetMatch;
use idempotency::{Idempotency, IdempotentBody};
use input::{Body, in_utc};
pub use listen_address::Listen;
pub use portal_settings::{Portal, PortalContext};
pub use settings::Settings;
use tenant::check_tenant;
pub use web_address::{Origin, WebAddress};

/// The HTML pages, which the panel crate provides.
#[derive(Debug, Clone, Copy)]
pub struct Pages {
    /// Builds the panel's routes.
    pub router: fn() -> Router<Web>,
    /// Builds the tenant portal's routes.
    pub portal: fn(&Web) -> Router<Web>,
    /// Renders a problem as a page of the panel or, if it has a [`PortalContext`], of the portal.
    pub problem: fn(&Problem) -> Response,
}

/// Builds the complete router.
fn router(web: &Web, pages: Pages, extra: Router<Web>) -> Router {
    let panel = (pages.router)()
        .merge(session::router())
        .merge(session::oidc::router())
        .layer(middleware::from_fn_with_state(web.clone(), origin::check_form))
        .layer(middleware::from_fn(session::redirect_to_sign_in));

    let routes = Router::new()
        .merge(api::router())
        .merge(panel)
        .merge((pages.portal)(web))
        .merge(metrics::router())
        .merge(health::router())
        .merge(extra);
    let routes = with_guards(routes, web, pages);

    let Some(databases) = web.fleet() else { return routes };
    let web = web.clone();
    fleet_router::route(routes, databases.clone(), move || mount::base_paths(&web))
}

/// Adds what all routes share: base paths, the origin check, limits, error pages and headers.
fn with_guards(routes: Router<Web>, web: &Web, pages: Pages) -> Router {
    mount::router(routes.method_not_allowed_fallback(method_not_allowed), web)
        .layer(middleware::from_fn(origin::check))
        .layer(middleware::from_fn(limits::apply))
        .layer(CatchPanicLayer::custom(limits::panicked))
        .layer(middleware::from_fn_with_state((web.clone(), pages), error_page::render))
        .layer(middleware::from_fn(limits::set_headers))
}

/// Builds the router of a listener that has only the sources.
fn incoming_router(admin: &Admin, webhooks: &Webhooks) -> Router {
    incoming::router(admin, webhooks)
        .method_not_allowed_fallback(method_not_allowed)
        .fallback(async || mount::not_found())
        .layer(middleware::from_fn(limits::apply))
        .layer(CatchPanicLayer::custom(limits::panicked))
        .layer(middleware::from_fn(limits::set_headers))
}

async fn method_not_allowed() -> Problem {
    Problem::method_not_allowed()
}
