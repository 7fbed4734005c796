//! `/v1/audit`: the audit log.

use axum::Json;
use postrider::admin::{AuditEntry, AuditFilter, Page};
use serde::Deserialize;

use super::resource::{Resource, resource};
use crate::{As, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/audit" => list,
    }
}

/// Which entries to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// Filter by who made the change.
    actor: Option<String>,
    /// Filter by the changed object.
    #[cfg_attr(feature = "openapi", param(example = "job/42"))]
    target: Option<String>,
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// List audit log entries, newest first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/audit", tag = "audit",
    params(ListParams),
    responses((status = 200, description = "A page of the log.", body = Page<AuditEntry>)),
))]
async fn list(
    caller: As<Viewer>,
    Query(params): Query<ListParams>,
) -> Result<Json<Page<AuditEntry>>, Problem> {
    let ListParams { actor, target, before, limit } = params;
    let filter = AuditFilter { actor, target, before, limit: limit.unwrap_or(50) };
    Ok(Json(caller.redacted().audit(&filter).await?))
}
