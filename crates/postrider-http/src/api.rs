//! The HTTP API: one file for each resource.
//!
//! How it fails: problem+json. Invariants: a route cannot be added without its documentation; each
//! operation names the role that it needs, in the code and in the document; the document that is
//! kept beside is compared with the code by a test.

mod alerts;
mod audit;
mod bulk;
mod deliveries;
mod document;
mod endpoints;
mod events;
mod jobs;
mod keys;
mod kinds;
mod me;
mod overview;
mod periodic;
mod portal;
mod pull;
mod subscriptions;
mod tokens;
mod types;

use axum::Router;
use axum::http::Extensions;
use axum::http::header::CONTENT_TYPE;
use axum::routing::get;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa::openapi::OpenApi;
use utoipa_axum::router::OpenApiRouter;

use crate::{BasePath, Web};

pub(crate) use document::text as document;

/// How many rows one page looks at where no index serves its filter, so that each answer is quick.
const LOOK_MAX: i64 = 5_000;

/// Which page of a list that goes by name.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct After {
    /// `next` of the page before.
    after: Option<String>,
    /// How many at most.
    #[param(minimum = 1, maximum = 1000, default = 50)]
    limit: Option<i64>,
}

/// The routes and the document that describes them.
fn routes() -> (Router<Web>, OpenApi) {
    let resources = [
        alerts::router(),
        audit::router(),
        bulk::router(),
        deliveries::router(),
        endpoints::router(),
        events::router(),
        jobs::router(),
        keys::router(),
        kinds::router(),
        me::router(),
        overview::router(),
        periodic::router(),
        portal::router(),
        pull::router(),
        subscriptions::router(),
        tokens::router(),
        types::router(),
    ];
    let all = resources.into_iter().fold(OpenApiRouter::new(), OpenApiRouter::merge);
    OpenApiRouter::with_openapi(document::about()).nest("/v1", all).split_for_parts()
}

/// The routes, and the document at an address of its own.
pub(crate) fn router() -> Router<Web> {
    let text = document();
    let serve = get(async move |request: Extensions| {
        ([(CONTENT_TYPE, "application/json")], document::with_server(text, &BasePath::of(&request)))
    });
    routes().0.route("/v1/openapi.json", serve)
}
