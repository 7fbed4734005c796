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
mod retention;
mod schemas;
mod sources;
mod subscriptions;
mod tokens;
mod types;
mod wait;
mod workers;

use axum::Router;
use axum::http::Extensions;
use axum::http::header::CONTENT_TYPE;
use axum::routing::get;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa::openapi::OpenApi;
use utoipa_axum::router::OpenApiRouter;

use crate::fleet::Scope;
use crate::{BasePath, Web, mount};

pub(crate) use document::text as document;

/// The maximum number of rows scanned for a page whose filter has no index, to keep responses fast.
pub(crate) const SCAN_MAX: i64 = 5_000;

/// Pagination for a list sorted by name.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct After {
    /// The `next` value of the previous page.
    after: Option<String>,
    /// The maximum number of items.
    #[param(minimum = 1, maximum = 1000, default = 50)]
    limit: Option<i64>,
}

/// Builds the routes and their OpenAPI document.
pub(crate) fn routes() -> (Router<Web>, OpenApi) {
    let resources = [
        alerts::router(),
        audit::router(),
        backpressure::router(),
        bulk::router(),
        deliveries::router(),
        endpoints::router(),
        erasures::router(),
        events::router(),
        fleet::router(),
        groups::router(),
        jobs::router(),
        held_keys::router(),
        kinds::router(),
        me::router(),
        overview::router(),
        periodic::router(),
        portal::router(),
        pull::router(),
        queues::router(),
        retention::router(),
        replays::router(),
        sources::router(),
        subscriptions::router(),
        tokens::router(),
        types::router(),
        workers::router(),
    ];
    let all = resources.into_iter().fold(OpenApiRouter::new(), OpenApiRouter::merge);
    OpenApiRouter::with_openapi(document::about()).nest("/v1", all).split_for_parts()
}

/// Builds the API router, which also serves the OpenAPI document.
pub(crate) fn router() -> Router<Web> {
    let text = document();
    let serve = get(async move |request: Extensions| {
        let database = mount::database_path(Scope::listed_in(&request).as_deref());
        let base = format!("{}{database}", BasePath::of(&request));
        ([(CONTENT_TYPE, "application/json")], document::with_server(text, &base))
    });
    routes().0.route("/v1/openapi.json", serve)
}
