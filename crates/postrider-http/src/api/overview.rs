//! `/v1/overview`: a summary of the instance's state.

use axum::Json;
use postrider::admin::Overview;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::{As, Problem, Viewer, Web};

pub(super) fn router() -> OpenApiRouter<Web> {
    OpenApiRouter::new().routes(routes!(overview))
}

/// Show the backlog, the processes and what is blocking vacuum
#[utoipa::path(get, path = "/overview", tag = "overview", responses(
    (status = 200, description = "The current state.", body = Overview),
))]
async fn overview(caller: As<Viewer>) -> Result<Json<Overview>, Problem> {
    Ok(Json(caller.admin().overview().await?))
}
