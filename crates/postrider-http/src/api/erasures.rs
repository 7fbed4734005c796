//! `/v1/erasures`: erases the data of a tenant or subject, with a preview.
//!
//! Returns 400 for an empty selection. The preview needs the admin role too, because a selection by
//! payload reveals what redaction hides.

use std::time::Duration;

use axum::Json;
use postrider::admin::{Erased, Erasure};

use super::resource::{Resource, resource};
use crate::{Administrator, As, Body, Problem};

/// The time limit of one request.
const WITHIN: Duration = Duration::from_secs(15);

pub(super) fn resource() -> Resource {
    resource! {
        POST "/erasures/preview" => preview,
        POST "/erasures" => erase,
    }
}

/// Count what an erasure would change
///
/// Pass the response's `next` as `after` until it is null. After an erasure, all counts are zero,
/// and `mentions` lists other rows that still name the customer.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/erasures/preview", tag = "erasures",
    request_body = Erasure,
    responses((status = 200, description = "The counts so far.", body = Erased)),
))]
async fn preview(
    caller: As<Administrator>,
    Body(erasure): Body<Erasure>,
) -> Result<Json<Erased>, Problem> {
    Ok(Json(caller.redacted().preview_erasure(&erasure, WITHIN).await?))
}

/// Erase the data of a tenant or subject
///
/// This cannot be undone, and undelivered events are never delivered. Works for up to fifteen
/// seconds; pass the response's `next` as `after` until it is null. Safe to repeat.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/erasures", tag = "erasures",
    request_body = Erasure,
    responses((status = 200, description = "The counts, and at last a receipt.", body = Erased)),
))]
async fn erase(
    caller: As<Administrator>,
    Body(erasure): Body<Erasure>,
) -> Result<Json<Erased>, Problem> {
    Ok(Json(caller.redacted().erase(&erasure, WITHIN).await?))
}
