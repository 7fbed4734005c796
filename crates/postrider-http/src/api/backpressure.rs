//! `/v1/backpressure`: limits on the backlog of a tenant or type.
//!
//! Returns 400 for an undeclared type or a limit out of range, and 404 for an unknown limit.

use axum::Json;
use axum::http::StatusCode;
use postrider::admin::{BacklogLimit, BacklogScope};
use serde::{Deserialize, Serialize};

use super::resource::{Resource, resource};
use crate::{Administrator, As, Body, Path, Problem, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/backpressure" => list,
        PUT "/backpressure/{scope}/{name}" => set,
        DELETE "/backpressure/{scope}/{name}" => remove,
    }
}

/// All backlog limits.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct BacklogLimits {
    /// Up to 1,000 limits, by scope and name.
    limits: Vec<BacklogLimit>,
}

/// A backlog limit to set.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct SetBacklogLimit {
    /// The number of undelivered events at which new ones are refused.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1000000))]
    backlog_max: i32,
}

/// List the backlog limits
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/backpressure", tag = "backpressure",
    responses((status = 200, description = "The limits and their backlogs.", body = BacklogLimits)),
))]
async fn list(caller: As<Viewer>) -> Result<Json<BacklogLimits>, Problem> {
    let mut limits = caller.redacted().backlog_limits().await?;
    if let Some(tenant) = caller.tenant() {
        limits.retain(|limit| limit.scope == BacklogScope::Tenant && limit.name == tenant);
    }
    Ok(Json(BacklogLimits { limits }))
}

/// Limit the backlog of a tenant or type
///
/// At the limit, recording fails with status 429 and the type `urn:postrider:backpressure`.
#[cfg_attr(feature = "openapi", utoipa::path(
    put, path = "/backpressure/{scope}/{name}", tag = "backpressure",
    params(("scope" = BacklogScope, Path), ("name" = String, Path)),
    request_body = SetBacklogLimit,
    responses((status = 200, description = "The limit and its backlog.", body = BacklogLimit)),
))]
async fn set(
    caller: As<Administrator>,
    Path((scope, name)): Path<(BacklogScope, String)>,
    Body(body): Body<SetBacklogLimit>,
) -> Result<Json<BacklogLimit>, Problem> {
    Ok(Json(caller.redacted().limit_backlog(scope, &name, body.backlog_max).await?))
}

/// Remove a backlog limit
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/backpressure/{scope}/{name}", tag = "backpressure",
    params(("scope" = BacklogScope, Path), ("name" = String, Path)),
    responses((status = 204, description = "The limit was removed.")),
))]
async fn remove(
    caller: As<Administrator>,
    Path((scope, name)): Path<(BacklogScope, String)>,
) -> Result<StatusCode, Problem> {
    caller.redacted().remove_backlog_limit(scope, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}
