//! `/v1/me`: the caller's identity.

use axum::Json;
use postrider::admin::Role;
use serde::Serialize;

use super::resource::{Resource, resource};
use crate::{As, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/me" => me,
    }
}

/// The caller.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct Me {
    /// The token's name, or `local` until the first token is created.
    name: String,
    /// The token's role.
    role: Role,
}

/// Show who the caller is
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/me", tag = "tokens",
    responses((status = 200, description = "The caller's name and role.", body = Me)),
))]
async fn me(caller: As<Viewer>) -> Json<Me> {
    Json(Me { name: caller.name().to_owned(), role: caller.role() })
}
