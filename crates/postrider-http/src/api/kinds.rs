//! `/v1/kinds`: declare job kinds. They are listed, paused and deleted as subscriptions.
//!
//! Returns 409 if an event subscription has the same name.

use axum::Json;
use postrider::Kind;
use postrider::admin::KindDeclared;
use postrider::fields::Given;

use super::resource::{Resource, resource};
use crate::{As, Body, Operator, Problem};

pub(super) fn resource() -> Resource {
    resource! {
        POST "/kinds" => declare,
    }
}

/// Declare a job kind
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/kinds", tag = "jobs",
    request_body = super::schemas::NewKind,
    responses((status = 200, description = "The result.", body = KindDeclared)),
))]
async fn declare(
    caller: As<Operator>,
    Body(new): Body<Given<Kind<()>>>,
) -> Result<Json<KindDeclared>, Problem> {
    let kind = new.values.into_kind()?;
    Ok(Json(caller.redacted().declare_kind(kind).await?))
}
