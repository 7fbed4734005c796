//! `/v1/timeline`: all that happened about a subject.

use axum::Json;
use postrider::admin::{Timeline, TimelineFilter};
use serde::Deserialize;

use super::resource::{Resource, resource};
use crate::{As, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/timeline" => show,
    }
}

/// Which timeline to show.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct Params {
    /// The whole subject, such as `order:42`.
    subject: String,
    /// Filter by tenant.
    tenant: Option<String>,
    /// The `next` value of the previous page.
    before: Option<String>,
    /// The maximum number of events, and of jobs. Their deliveries and steps come on top.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 100, default = 50))]
    limit: Option<i64>,
}

/// Show all that happened about a subject, in order of time
///
/// A page has the newest events with their deliveries, the jobs that have the subject as their key
/// or wait for it, and their steps. Even an empty page may have a `next`.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/timeline", tag = "timeline",
    params(Params),
    responses((status = 200, description = "A page of the timeline.", body = Timeline)),
))]
async fn show(caller: As<Viewer>, Query(params): Query<Params>) -> Result<Json<Timeline>, Problem> {
    let mut filter = TimelineFilter::new(params.subject);
    filter.tenant = params.tenant;
    filter.before = params.before;
    filter.limit = params.limit.unwrap_or(filter.limit);
    Ok(Json(caller.redacted().timeline(&filter).await?))
}
