//! `/v1/overview` and `/v1/attention`: a summary of the instance's state.

use axum::Json;
use postrider::admin::{Attention, Overview};

use super::resource::{Resource, resource};
use crate::{As, Problem, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/overview" => overview,
        GET "/attention" => attention,
    }
}

/// Show the backlog, the processes and what is blocking vacuum
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/overview", tag = "overview",
    responses((status = 200, description = "The current state.", body = Overview)),
))]
async fn overview(caller: As<Viewer>) -> Result<Json<Overview>, Problem> {
    Ok(Json(caller.redacted().overview().await?))
}

/// List everything that needs attention now, most urgent first
///
/// Unlike `/v1/alerts`, this includes concerns that are too recent for an alert.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/attention", tag = "overview",
    responses((status = 200, description = "The current concerns.", body = Attention)),
))]
async fn attention(caller: As<Viewer>) -> Result<Json<Attention>, Problem> {
    Ok(Json(caller.attention().await?))
}
