//! `/v1/me`: the caller's identity.

use axum::Json;
use postrider::admin::Role;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::{As, Viewer, Web};

pub(super) fn router() -> OpenApiRouter<Web> {
    OpenApiRouter::new().routes(routes!(me))
}

/// The caller.
#[derive(Debug, Serialize, ToSchema)]
struct Me {
    /// The token's name, or `local` until the first token is created.
    name: String,
    /// The token's role.
    role: Role,
}

/// Show who the caller is
#[utoipa::path(get, path = "/me", tag = "tokens", responses(
    (status = 200, description = "The caller's name and role.", body = Me),
))]
async fn me(caller: As<Viewer>) -> Json<Me> {
    Json(Me { name: caller.name().to_owned(), role: caller.role() })
}
