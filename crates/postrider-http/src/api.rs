//! The HTTP API: one file for each resource.
//!
//! Errors are problem+json. Invariants: a route cannot be added without documentation; each
//! operation names its required role in its signature; tests compare the checked-in OpenAPI
//! document and the manual with the code.

mod alerts;
mod audit;
mod backpressure;
mod bulk;
mod deliveries;
#[cfg(feature = "openapi")]
mod derivation;
mod document;
mod endpoints;
mod erasures;
mod events;
mod fleet;
mod groups;
mod held_keys;
mod jobs;
mod kinds;
mod me;
mod overview;
mod periodic;
mod portal;
mod pull;
mod queues;
#[cfg(test)]
mod reference;
mod replays;
mod resource;
mod retention;
mod schedules;
#[cfg(feature = "openapi")]
mod schemas;
mod sources;
mod subscriptions;
mod timeline;
mod tokens;
mod trace;
mod types;
mod wait;
mod workers;

use axum::Router;
use resource::Resource;
use serde::Deserialize;

use crate::{Web, get};

#[cfg(feature = "openapi")]
pub use derivation::derive_document;

/// Pagination for a list sorted by name.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct After {
    /// The `next` value of the previous page.
    after: Option<String>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// Lists the resources.
fn resources() -> Vec<Resource> {
    vec![
        alerts::resource(),
        audit::resource(),
        backpressure::resource(),
        bulk::resource(),
        deliveries::resource(),
        endpoints::resource(),
        erasures::resource(),
        events::resource(),
        fleet::resource(),
        groups::resource(),
        jobs::resource(),
        held_keys::resource(),
        kinds::resource(),
        me::resource(),
        overview::resource(),
        periodic::resource(),
        portal::resource(),
        pull::resource(),
        queues::resource(),
        retention::resource(),
        replays::resource(),
        schedules::resource(),
        sources::resource(),
        subscriptions::resource(),
        timeline::resource(),
        tokens::resource(),
        types::resource(),
        workers::resource(),
    ]
}

/// Builds the routes of all operations.
pub(crate) fn routes() -> Router<Web> {
    let mut all = Router::new();
    for (path, handler) in resources().into_iter().flat_map(|resource| resource.routes) {
        all = all.route(path, handler);
    }
    Router::new().nest("/v1", all)
}

/// Builds the API router, which also serves the OpenAPI document.
pub(crate) fn router() -> Router<Web> {
    routes().route("/v1/openapi.json", get(document::serve))
}
