//! `/v1/queues`: list, limit, pause and resume queues, and wait until their work is done.
//!
//! A queue needs no declaration, so a valid name is never unknown. Returns 400 for an invalid name
//! or limit.

use axum::Json;
use axum::http::StatusCode;
use postrider::admin::{Left, QueueStatus};
use serde::{Deserialize, Serialize};

use super::resource::{Resource, resource};
use super::wait;
use crate::fleet::Scope;
use crate::{Administrator, As, Body, Operator, Path, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/queues" => list,
        PUT "/queues/{name}/limit" => limit,
        DELETE "/queues/{name}/limit" => unlimit,
        POST "/queues/{name}/pause" => pause,
        POST "/queues/{name}/resume" => resume,
        GET "/queues/{name}/drain" => drain,
    }
}

/// All queues.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct Queues {
    /// The queues that a subscription uses or that have a setting, by name.
    queues: Vec<QueueStatus>,
}

/// A queue's limit.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct QueueLimit {
    /// The maximum number of jobs that run at once, across all processes.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 100_000))]
    running_max: i32,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct Wait {
    /// How many seconds to wait for the work to finish.
    #[cfg_attr(feature = "openapi", param(minimum = 0, maximum = 30))]
    wait: Option<u64>,
}

/// List the queues
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/queues", tag = "queues",
    responses(
        (status = 200, description = "The queues with their limits and jobs.", body = Queues),
    ),
))]
async fn list(caller: As<Viewer>) -> Result<Json<Queues>, Problem> {
    Ok(Json(Queues { queues: caller.redacted().queue_statuses().await? }))
}

/// Limit a queue
///
/// The limit takes effect within a few seconds, and interrupts no running job.
#[cfg_attr(feature = "openapi", utoipa::path(
    put, path = "/queues/{name}/limit", tag = "queues",
    params(("name" = String, Path)),
    request_body = QueueLimit,
    responses((status = 204, description = "Limited.")),
))]
async fn limit(
    caller: As<Administrator>,
    Path(name): Path<String>,
    Body(body): Body<QueueLimit>,
) -> Result<StatusCode, Problem> {
    caller.redacted().limit_queue(&name, Some(body.running_max)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove a queue's limit
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/queues/{name}/limit", tag = "queues",
    params(("name" = String, Path)),
    responses((status = 204, description = "The queue has no limit.")),
))]
async fn unlimit(
    caller: As<Administrator>,
    Path(name): Path<String>,
) -> Result<StatusCode, Problem> {
    caller.redacted().limit_queue(&name, None).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Pause a queue
///
/// No new jobs start. Running jobs continue.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/queues/{name}/pause", tag = "queues",
    params(("name" = String, Path)),
    responses((status = 204, description = "Paused.")),
))]
async fn pause(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.redacted().pause_queue(&name, true).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Resume a queue
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/queues/{name}/resume", tag = "queues",
    params(("name" = String, Path)),
    responses((status = 204, description = "Resumed.")),
))]
async fn resume(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.redacted().pause_queue(&name, false).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Wait until a queue's work is done
///
/// Work that arrives after the request is ignored. Nothing is changed.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/queues/{name}/drain", tag = "queues",
    params(("name" = String, Path), Wait),
    responses((status = 200, description = "The work that is left.", body = Left)),
))]
async fn drain(
    caller: As<Viewer>,
    Path(name): Path<String>,
    Query(Wait { wait }): Query<Wait>,
) -> Result<Json<Left>, Problem> {
    let timeout = wait::timeout(wait)?;
    let _kept = caller.listed().filter(|_| !timeout.is_zero()).map(Scope::keep_turn).transpose()?;
    let draining = caller.redacted().drain(None, Some(&name), timeout);
    Ok(Json(caller.wait(Box::pin(draining)).await??))
}
