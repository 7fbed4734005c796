//! `/v1/schedules`: list and delete the schedules that applications have set.
//!
//! Returns 404 for an unknown id.

use axum::Json;
use axum::http::StatusCode;
use postrider::ScheduleInfo;
use postrider::admin::{Page, ScheduleFilter};
use serde::Deserialize;

use super::resource::{Resource, resource};
use crate::{As, Operator, Path, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/schedules" => list,
        DELETE "/schedules/{id}" => delete,
    }
}

/// Which schedules to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// Filter by tenant.
    tenant: Option<String>,
    /// Filter by job kind.
    kind: Option<String>,
    /// Filter by key.
    key: Option<String>,
    /// List only the schedules whose ticks get no job.
    problems: Option<bool>,
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// List the schedules that applications have set, newest first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/schedules", tag = "schedules",
    params(ListParams),
    responses((status = 200, description = "A page of schedules.", body = Page<ScheduleInfo>)),
))]
async fn list(
    caller: As<Viewer>,
    Query(params): Query<ListParams>,
) -> Result<Json<Page<ScheduleInfo>>, Problem> {
    let mut filter = ScheduleFilter::default();
    filter.tenant = params.tenant;
    filter.kind = params.kind;
    filter.key = params.key;
    filter.only_problems = params.problems.unwrap_or_default();
    filter.before = params.before;
    filter.limit = params.limit.unwrap_or(filter.limit);
    Ok(Json(caller.redacted().schedules(&filter).await?))
}

/// Delete a schedule
///
/// Jobs that it already enqueued are kept.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/schedules/{id}", tag = "schedules",
    params(("id" = i64, Path)),
    responses((status = 204, description = "Deleted.")),
))]
async fn delete(caller: As<Operator>, Path(id): Path<i64>) -> Result<StatusCode, Problem> {
    caller.redacted().delete_schedule(id).await?;
    Ok(StatusCode::NO_CONTENT)
}
