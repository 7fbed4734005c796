//! Postrider's web panel. [`Panel`] puts it into an axum application, behind that application's
//! own login.

// The pages are rendered on the server, with one module per page. Errors are shown as pages.
// Invariants: each handler names its required role; every page and button works without
// JavaScript; every count is capped.
//
// Write links and redirects from the root (`/jobs`): the server adds the base path.

// The deprecated items of `postrider-http` hand out results that are not redacted.
#![deny(deprecated)]

mod alerts;
mod assets;
mod attention;
mod audit;
mod bulk;
mod chart;
mod declare;
mod display;
mod endpoints;
mod erase;
mod error_page;
mod event;
mod events;
mod flash;
mod fleet;
mod form;
mod frame;
mod glossary;
mod groups;
mod held_keys;
mod job;
mod job_filter;
mod jobs;
mod mount;
mod overview;
mod parts;
mod people;
mod periodic;
mod portal;
mod portal_frame;
mod published;
mod query;
mod queues;
mod replays;
mod retention;
mod schedules;
mod search;
mod sign_in;
mod sinks;
mod sources;
mod subscriptions;
mod timeline;
mod timers;
mod workers;

use axum::Router;
use postrider_http::{Pages, Web, get, post};
use serde::Deserialize;

pub use mount::{Caller, Panel};
pub use postrider::admin::Role;

/// Compiles the code in the manual.
#[cfg(doctest)]
#[doc = include_str!("../../../docs/libraries/rust-panel.md")]
struct Manual;

/// The maximum number of events or jobs scanned for a page whose filter has no index.
const SCAN_MAX: i64 = 50_000;

/// The panel and the tenant portal, for the server of `postrider-http`.
pub const PAGES: Pages = Pages { router, portal: portal::router, problem: error_page::render };

/// Builds the panel's routes.
fn router() -> Router<Web> {
    signed_in_router().route("/sign-in", get(sign_in::page))
}

/// Builds the panel's routes, without the page to sign in.
fn signed_in_router() -> Router<Web> {
    Router::new()
        .route("/", get(overview::page))
        .route("/alerts", get(alerts::page))
        .route("/alerts/limits", post(alerts::set_limits))
        .route("/audit", get(audit::page))
        .route("/declare/{object}", get(declare::page))
        .route("/declare/{object}", post(declare::submit))
        .route("/erase", get(erase::page))
        .route("/erase", post(erase::submit))
        .route("/events", get(events::page))
        .route("/events/{event}", get(event::page))
        .route("/events/{event}/endpoints", get(event::page))
        .route("/events/{event}/requeue", post(event::requeue))
        .route("/events/{event}/skip", post(event::skip))
        .route("/fleet", get(fleet::page))
        .route("/fleet/search", get(fleet::search::page))
        .route("/groups", get(groups::page))
        .route("/groups/{id}", get(groups::one))
        .route("/groups/{id}/cancel", get(groups::cancel::confirm))
        .route("/groups/{id}/cancel", post(groups::cancel::submit))
        .route("/jobs", get(jobs::page))
        .route("/jobs/all", get(bulk::preview))
        .route("/jobs/all", post(bulk::act))
        .route("/jobs/selected", post(jobs::selection::act))
        .route("/jobs/{id}", get(job::page))
        .route("/jobs/{id}/allow", post(job::allow))
        .route("/jobs/{id}/cancel", post(job::cancel))
        .route("/jobs/{id}/log", get(job::log::page))
        .route("/jobs/{id}/result", get(job::result::page))
        .route("/jobs/{id}/retry", get(job::retry::confirm))
        .route("/jobs/{id}/retry", post(job::retry::submit))
        .route("/keys", get(held_keys::page))
        .route("/keys/release", post(held_keys::release))
        .route("/people", get(people::page))
        .route("/people/sign-out", post(people::sign_out))
        .route("/periodic", get(periodic::page))
        .route("/periodic/{name}", get(periodic::one))
        .route("/periodic/{name}/pause", post(periodic::pause))
        .route("/periodic/{name}/resume", post(periodic::resume))
        .route("/periodic/{name}/run", post(periodic::run))
        .route("/schedules", get(schedules::page))
        .route("/schedules/{id}/delete", post(schedules::delete))
        .route("/timers", get(timers::page))
        .route("/queues", get(queues::page))
        .route("/queues/{name}/limit", post(queues::limit))
        .route("/queues/{name}/pause", post(queues::pause))
        .route("/queues/{name}/resume", post(queues::resume))
        .route("/queues/{name}/unlimit", post(queues::unlimit))
        .route("/retention", get(retention::page))
        .route("/retention/delete", post(retention::delete))
        .route("/retention/set", post(retention::set))
        .route("/replays/{id}/cancel", post(replays::cancel))
        .route("/replays/{id}/pause", post(replays::pause))
        .route("/replays/{id}/resume", post(replays::resume))
        .route("/search", get(search::page))
        .route("/timeline", get(timeline::page))
        .route("/sinks/{sink}", get(sinks::new))
        .route("/sinks/{sink}", post(sinks::create))
        .route("/sources", get(sources::page))
        .route("/sources/{name}", get(sources::one))
        .route("/sources/{name}/delete", get(sources::confirm_delete))
        .route("/sources/{name}/delete", post(sources::delete))
        .route("/subscriptions", get(subscriptions::page))
        .route("/subscriptions/{name}", get(subscriptions::one))
        .route("/subscriptions/{name}/pause", post(subscriptions::pause))
        .route("/subscriptions/{name}/replay", get(replays::start::page))
        .route("/subscriptions/{name}/replay", post(replays::start::submit))
        .route("/subscriptions/{name}/resume", post(subscriptions::resume))
        .route("/workers", get(workers::page))
        .merge(endpoints::router())
        .merge(assets::router())
}

/// The query parameter with the previous action's flash code.
#[derive(Debug, Deserialize)]
struct FlashQuery {
    did: Option<String>,
}

impl FlashQuery {
    fn code(&self) -> Option<&str> {
        self.did.as_deref()
    }
}
