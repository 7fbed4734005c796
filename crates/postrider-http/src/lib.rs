//! The HTTP side of `serve` and `up`: who may come in, how much they may ask, and what they get.
//!
//! How it fails: every refusal is a [`Problem`], as problem+json, or as a page in the panel.
//! Invariants: a handler reaches the database only through [`As`], which names the role that the
//! caller must have; through `As<Viewer>` nothing can be changed; whatever is changed is in the
//! audit log; everything has a limit: connections, headers, bodies, and time; pages are served
//! without knowing them, see [`Pages`].

mod api;
mod base_path;
mod caller;
mod color;
mod cookie;
mod declared_schedule;
mod guest;
mod health;
mod input;
mod keys;
mod limits;
mod listen;
mod metrics;
mod mount;
mod new_job;
mod once;
mod origin;
mod problem;
mod redaction;
mod room;
mod session;
mod settings;
mod state;
mod stint;
mod throttle;
mod unread;

use axum::response::Response;
use axum::{Router, middleware};
use tower_http::catch_panic::CatchPanicLayer;

pub use base_path::BasePath;
pub use caller::{Administrator, As, Demand, Operator, Viewer};
pub use color::Color;
pub use declared_schedule::{DeclaredSchedule, Tick};
pub use guest::{Guest, PortalLink};
pub use input::{Path, Query};
pub use keys::{Keys, Purpose, new_token};
pub use limits::Framed;
pub use listen::{Listen, Server, bind};
pub use new_job::NewJobBody;
pub use problem::Problem;
pub use redaction::{Redaction, Rule, Sight};
pub use settings::{Origin, Portal, Settings, WebAddress};
pub use state::Web;
pub use stint::{Stint, for_a_while};

use caller::{Consumer, Producer};
use input::{Body, check_tenant, in_utc};
use once::{Given, Once};
use problem::Told;

/// What serves pages: the panel, which is a crate of its own.
#[derive(Debug, Clone, Copy)]
pub struct Pages {
    /// The pages of the panel.
    pub router: fn() -> Router<Web>,
    /// The pages of tenants.
    pub portal: fn(&Web) -> Router<Web>,
    /// A problem as a page.
    pub problem: fn(&Problem) -> Response,
}

/// All that is served.
fn router(web: &Web, pages: Pages) -> Router {
    let panel = (pages.router)()
        .merge(session::router())
        .layer(middleware::from_fn_with_state(web.clone(), origin::check_form))
        .layer(middleware::from_fn_with_state(pages, session::show_problems));
    let routes = Router::new()
        .merge(api::router())
        .merge(panel)
        .merge((pages.portal)(web))
        .merge(metrics::router())
        .merge(health::router())
        .method_not_allowed_fallback(not_this_way);
    mount::router(routes, web)
        .layer(middleware::from_fn(origin::check))
        .layer(middleware::from_fn(limits::apply))
        .layer(CatchPanicLayer::custom(limits::panicked))
        .layer(middleware::from_fn(limits::set_headers))
}

async fn not_this_way() -> Problem {
    Problem::method_not_allowed()
}
