//! `/v1/retention`: how long events are kept by type, and the storage that they need.
//!
//! Returns 400 for a malformed glob or a retention out of range, and 404 for an unknown rule.

use std::time::Duration;

use axum::Json;
use axum::http::StatusCode;
use postrider::Glob;
use postrider::admin::{Retention, RetentionSet};
use serde::{Deserialize, Serialize};

use super::resource::{Resource, resource};
use crate::{Administrator, As, Body, Path, Problem, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/retention" => show,
        PUT "/retention/{glob}" => set,
        DELETE "/retention/{glob}" => delete,
    }
}

/// A retention to set.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct NewRetention {
    /// How long to keep the events, in milliseconds: from 1 to 3,650 days.
    #[cfg_attr(feature = "openapi", schema(minimum = 86400000))]
    retention_ms: u64,
    /// Only estimate the storage, and change nothing.
    #[serde(default)]
    dry_run: bool,
}

/// The result of setting a retention, which is null for a dry run, and the resulting rules.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct RetentionOutcome {
    result: Option<RetentionSet>,
    retention: Retention,
}

/// Show the retention rules and their storage
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/retention", tag = "retention",
    responses((status = 200, description = "The rules, with estimates.", body = Retention)),
))]
async fn show(caller: As<Viewer>) -> Result<Json<Retention>, Problem> {
    Ok(Json(caller.redacted().retention().await?))
}

/// Set the retention of some types
///
/// The glob `**` sets the default. A shorter retention deletes older events within minutes.
#[cfg_attr(feature = "openapi", utoipa::path(
    put, path = "/retention/{glob}", tag = "retention",
    params(("glob" = String, Path)),
    request_body = NewRetention,
    responses((status = 200, description = "The result.", body = RetentionOutcome)),
))]
async fn set(
    caller: As<Administrator>,
    Path(glob): Path<String>,
    Body(new): Body<NewRetention>,
) -> Result<Json<RetentionOutcome>, Problem> {
    let glob = Glob::parse(glob)?;
    let time = Duration::from_millis(new.retention_ms);
    let admin = caller.redacted();
    let retention = admin.estimate_retention(&[(glob.clone(), time)]).await?;
    let result = if new.dry_run { None } else { Some(admin.set_retention(&glob, time).await?) };
    Ok(Json(RetentionOutcome { result, retention }))
}

/// Delete a retention rule
///
/// Its types then follow another rule or the default, which may delete their older events.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/retention/{glob}", tag = "retention",
    params(("glob" = String, Path)),
    responses((status = 204, description = "Deleted.")),
))]
async fn delete(
    caller: As<Administrator>,
    Path(glob): Path<String>,
) -> Result<StatusCode, Problem> {
    caller.redacted().delete_retention(&Glob::parse(glob)?).await?;
    Ok(StatusCode::NO_CONTENT)
}
