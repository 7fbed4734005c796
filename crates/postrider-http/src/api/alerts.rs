//! `/v1/alerts`: conditions that need attention, and their thresholds.
//!
//! Returns 400 for a threshold that is out of range.

use axum::Json;
use postrider::admin::{Alert, AlertLimits, Page};
use serde::Deserialize;

use super::resource::{Resource, resource};
use crate::{Administrator, As, Body, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/alerts" => list,
        GET "/alerts/limits" => limits,
        PUT "/alerts/limits" => set_limits,
    }
}

/// Which alerts to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// Include cleared alerts.
    #[serde(default)]
    cleared: bool,
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// List the alerts, newest first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/alerts", tag = "alerts",
    params(ListParams),
    responses((status = 200, description = "A page of alerts.", body = Page<Alert>)),
))]
async fn list(
    caller: As<Viewer>,
    Query(ListParams { cleared, before, limit }): Query<ListParams>,
) -> Result<Json<Page<Alert>>, Problem> {
    Ok(Json(caller.redacted().alert_page(cleared, before, limit.unwrap_or(50)).await?))
}

/// Show the alert thresholds
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/alerts/limits", tag = "alerts",
    responses((status = 200, description = "The current thresholds.", body = AlertLimits)),
))]
async fn limits(caller: As<Viewer>) -> Result<Json<AlertLimits>, Problem> {
    Ok(Json(caller.redacted().alert_limits().await?))
}

/// Set the alert thresholds
#[cfg_attr(feature = "openapi", utoipa::path(
    put, path = "/alerts/limits", tag = "alerts",
    request_body = AlertLimits,
    responses((status = 200, description = "The new thresholds.", body = AlertLimits)),
))]
async fn set_limits(
    caller: As<Administrator>,
    Body(limits): Body<AlertLimits>,
) -> Result<Json<AlertLimits>, Problem> {
    caller.redacted().set_alert_limits(&limits).await?;
    Ok(Json(limits))
}
