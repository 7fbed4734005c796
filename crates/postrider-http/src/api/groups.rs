//! `/v1/groups`: list, show, close and cancel groups of jobs.
//!
//! Returns 404 for an unknown id. A name may be any text, so it is never part of a path.

use axum::Json;
use axum::http::StatusCode;
use postrider::admin::{GroupCancelled, GroupDetail, GroupFilter, GroupSummary, Page};
use serde::Deserialize;

use super::resource::{Resource, resource};
use crate::{As, Body, Operator, Path, Problem, Producer, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/groups" => list,
        GET "/groups/{id}" => show,
        POST "/groups/close" => close,
        POST "/groups/{id}/cancel" => cancel,
    }
}

/// Which groups to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// Filter by tenant.
    tenant: Option<String>,
    /// Filter by the exact name. If the group has a tenant, give that too.
    name: Option<String>,
    /// List only open and closed groups.
    unfinished: Option<bool>,
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
    /// Also list the groups of jobs' children.
    children: Option<bool>,
}

/// List groups of jobs, newest first
///
/// If `is_partial` is true, a group's counts are lower bounds; `/v1/groups/{id}` counts further.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/groups", tag = "groups",
    params(ListParams),
    responses((status = 200, description = "A page of groups.", body = Page<GroupSummary>)),
))]
async fn list(
    caller: As<Viewer>,
    Query(params): Query<ListParams>,
) -> Result<Json<Page<GroupSummary>>, Problem> {
    let mut filter = GroupFilter::of(params.tenant);
    filter.name = params.name;
    filter.before = params.before;
    filter.unfinished = params.unfinished.unwrap_or_default();
    filter.children = params.children.unwrap_or_default();
    filter.limit = params.limit.unwrap_or(filter.limit);
    Ok(Json(caller.redacted().groups(&filter).await?))
}

/// Show a group's progress, and its unfinished and failed jobs
///
/// Reads up to 250,000 of its jobs.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/groups/{id}", tag = "groups",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The group.", body = GroupDetail)),
))]
async fn show(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<GroupDetail>, Problem> {
    let group = caller.redacted().group(id).await?;
    group.map(Json).ok_or_else(|| missing(id))
}

/// A group to close.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct GroupToClose {
    /// The group's name.
    group: String,
    /// The declared type of the event to record once its jobs have ended.
    #[serde(rename = "type")]
    event_type: String,
    /// The tenant. Omit it if you do not use tenants.
    #[serde(default)]
    tenant: String,
}

/// Close a group
///
/// Once its jobs have ended, one event is recorded with their counts. Closing it again changes
/// nothing. An unknown name is a group without jobs, which finishes at once. But if an open group
/// has that name, and the tenant seems forgotten in one of the calls, it waits until that one is
/// closed. A server with `POSTRIDER_STRICT=1` then refuses it.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/groups/close", tag = "groups",
    request_body = GroupToClose,
    responses((status = 204, description = "Closed.")),
))]
async fn close(
    caller: As<Producer>,
    Body(body): Body<GroupToClose>,
) -> Result<StatusCode, Problem> {
    caller.redacted().close_group(&body.group, &body.event_type, &body.tenant).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Cancel a group
///
/// Its waiting jobs are cancelled and its running jobs are asked to stop: 1,000 at once, and the
/// rest by engines. It then refuses new jobs. Returns 409 if it has finished.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/groups/{id}/cancel", tag = "groups",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The result.", body = GroupCancelled)),
))]
async fn cancel(
    caller: As<Operator>,
    Path(id): Path<i64>,
) -> Result<Json<GroupCancelled>, Problem> {
    match caller.redacted().cancel_group(id).await? {
        GroupCancelled::NotFound => Err(missing(id)),
        GroupCancelled::AlreadyFinished => {
            Err(Problem::conflict(format!("group {id} has already finished")))
        }
        cancelled => Ok(Json(cancelled)),
    }
}

fn missing(id: i64) -> Problem {
    Problem::not_found(format!("there is no group {id}"))
}
