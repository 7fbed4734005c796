//! `/v1/workers`: the list of all workers, and the sessions of processes that pull.
//!
//! A session that has ended gives 404 with the field `worker`. Invariant: a consumer stands in for
//! a handler, and so receives internal types, only if its token names that handler.

use axum::Json;
use axum::http::StatusCode;
use postrider::Uuid;
use postrider::admin::{NewPullWorker, ReceiptStatus, WorkerInfo};
use serde::{Deserialize, Serialize};

use super::pull::{lease, parse_receipts};
use super::resource::{Resource, resource};
use crate::{As, Body, Consumer, Path, Problem, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/workers" => list,
        POST "/workers" => open,
        POST "/workers/{id}/renew" => renew,
        DELETE "/workers/{id}" => close,
    }
}

/// A worker that is about to start.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct OpenWorker {
    /// Its name in the panel and in attempts, such as the host and process id.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 255))]
    name: String,
    /// The name and version of its package.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 255))]
    client: String,
    /// The subscriptions that it pulls.
    #[serde(default)]
    subscriptions: Vec<String>,
    /// The job kinds that it pulls.
    #[serde(default)]
    kinds: Vec<String>,
    /// How long its session lasts without a renewal, in milliseconds.
    #[cfg_attr(feature = "openapi", schema(minimum = 1000, maximum = 43_200_000))]
    lease_ms: u64,
}

/// A worker's new session.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct OpenedWorker {
    /// The id to send as `worker` with each pull.
    id: Uuid,
}

/// A worker's sign of life.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct WorkerRenewal {
    /// The new lease duration, in milliseconds from now.
    #[cfg_attr(feature = "openapi", schema(minimum = 1000, maximum = 43_200_000))]
    lease_ms: u64,
    /// All receipts that the worker holds. The attempts of its other jobs fail once their pull is
    /// 30 s old. Without this field, only the session is renewed.
    #[cfg_attr(feature = "openapi", schema(max_items = 100_000))]
    receipts: Option<Vec<String>>,
}

/// All workers.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct Workers {
    /// Up to 1,000 workers by name: the live ones, then those lost within the last hour.
    workers: Vec<WorkerInfo>,
}

/// List the engines and pull workers
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/workers", tag = "workers",
    responses(
        (status = 200, description = "The workers with what they serve and run.", body = Workers),
    ),
))]
async fn list(caller: As<Viewer>) -> Result<Json<Workers>, Problem> {
    Ok(Json(Workers { workers: caller.redacted().workers().await? }))
}

/// Open a worker's session
///
/// The worker can pull what has the sink `pull`, and what has the sink `handler` if the token
/// names it in `handles` or is an operator's.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/workers", tag = "workers",
    request_body = OpenWorker,
    responses((status = 201, description = "The session.", body = OpenedWorker)),
))]
async fn open(
    caller: As<Consumer>,
    Body(body): Body<OpenWorker>,
) -> Result<(StatusCode, Json<OpenedWorker>), Problem> {
    let mut new = NewPullWorker::new(body.name, body.client);
    new.subscriptions = body.subscriptions;
    new.kinds = body.kinds;
    new.lease = lease(body.lease_ms)?;

    let id = caller.redacted().open_worker(&new, caller.may_handle().await?).await?;
    Ok((StatusCode::CREATED, Json(OpenedWorker { id })))
}

/// Renew a worker's session
///
/// `stale` means that the job was cancelled or is not the worker's: stop it, then refuse it.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/workers/{id}/renew", tag = "workers",
    params(("id" = Uuid, Path)),
    request_body = WorkerRenewal,
    responses(
        (status = 200, description = "The result for each receipt.", body = Vec<ReceiptStatus>),
    ),
))]
async fn renew(
    caller: As<Consumer>,
    Path(id): Path<Uuid>,
    Body(body): Body<WorkerRenewal>,
) -> Result<Json<Vec<ReceiptStatus>>, Problem> {
    let worker = caller.pulls().worker(id);
    let lease = lease(body.lease_ms)?;
    Ok(Json(match body.receipts {
        Some(receipts) => worker.renew(&parse_receipts(&receipts)?, lease).await?,
        None => worker.keep_alive(lease).await.map(|()| Vec::new())?,
    }))
}

/// End a worker's session
///
/// The jobs that it still holds are due at once, and their attempts do not count.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/workers/{id}", tag = "workers",
    params(("id" = Uuid, Path)),
    responses((status = 204, description = "The session has ended.")),
))]
async fn close(caller: As<Consumer>, Path(id): Path<Uuid>) -> Result<StatusCode, Problem> {
    caller.pulls().worker(id).close().await?;
    Ok(StatusCode::NO_CONTENT)
}
