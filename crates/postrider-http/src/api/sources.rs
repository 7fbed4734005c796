//! `/v1/sources`: the sources of incoming webhooks.
//!
//! Returns 404 for an unknown name, 409 for one that is taken, and 503 without a master key.

use axum::Json;
use axum::http::StatusCode;
use postrider::admin::{SourceUpdate, WebhookSource};
use postrider::fields::Given;

use super::resource::{Resource, resource};
use crate::tenant::TENANT;
use crate::{As, Body, Operator, Path, Problem, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/sources" => list,
        POST "/sources" => create,
        GET "/sources/{name}" => show,
        PATCH "/sources/{name}" => update,
        DELETE "/sources/{name}" => delete,
    }
}

/// List the sources of incoming webhooks, by name
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/sources", tag = "sources",
    responses((status = 200, description = "All sources: up to 1,000.", body = Vec<WebhookSource>)),
))]
async fn list(caller: As<Viewer>) -> Result<Json<Vec<WebhookSource>>, Problem> {
    let mut sources = caller.sources().list().await?;
    if let Some(tenant) = caller.tenant() {
        sources.retain(|source| source.values().text(TENANT) == tenant);
    }
    Ok(Json(sources.into_iter().map(|source| caller.with_own_path(source)).collect()))
}

/// Create a source of incoming webhooks
///
/// Each verified request to its `path` becomes an event of the type `incoming.NAME.TYPE`.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/sources", tag = "sources",
    request_body = super::schemas::NewSource,
    responses((status = 201, description = "The source was created.", body = WebhookSource)),
))]
async fn create(
    caller: As<Operator>,
    Body(new): Body<Given<WebhookSource>>,
) -> Result<(StatusCode, Json<WebhookSource>), Problem> {
    Ok((
        StatusCode::CREATED,
        Json(caller.with_own_path(caller.sources().create(&new.values, None).await?)),
    ))
}

/// Show a source, and why it has refused requests
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/sources/{name}", tag = "sources",
    params(("name" = String, Path)),
    responses((status = 200, description = "The source.", body = WebhookSource)),
))]
async fn show(
    caller: As<Viewer>,
    Path(name): Path<String>,
) -> Result<Json<WebhookSource>, Problem> {
    Ok(Json(caller.with_own_path(caller.sources().get(&name).await?)))
}

/// Update a source
///
/// After a change of the secret, the previous one is accepted for `overlap_ms`.
#[cfg_attr(feature = "openapi", utoipa::path(
    patch, path = "/sources/{name}", tag = "sources",
    params(("name" = String, Path)),
    request_body = super::schemas::SourceChange,
    responses((status = 200, description = "The updated source.", body = WebhookSource)),
))]
async fn update(
    caller: As<Operator>,
    Path(name): Path<String>,
    Body(change): Body<Given<SourceUpdate>>,
) -> Result<Json<WebhookSource>, Problem> {
    Ok(Json(caller.with_own_path(caller.sources().update(&name, &change.values).await?)))
}

/// Delete a source
///
/// Its events are kept.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/sources/{name}", tag = "sources",
    params(("name" = String, Path)),
    responses((status = 204, description = "Deleted.")),
))]
async fn delete(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.sources().delete(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}
