//! `/v1/portal/links`: links with which tenants look after their own endpoints.
//!
//! How it fails: 400 for a lifetime out of range, 403 for whoever may not see what it shows.
//! Invariant: a link is told in the answer that makes it, and never again.

use std::ops::RangeInclusive;
use std::time::Duration;

use axum::Json;
use axum::http::StatusCode;
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::{As, Body, Operator, PortalLink, Problem, Web};

/// For how many seconds a link may be good: a minute to 7 days.
const LIFETIMES_S: RangeInclusive<u64> = 60..=604_800;

pub(super) fn router() -> OpenApiRouter<Web> {
    OpenApiRouter::new().routes(routes!(create_portal_link))
}

/// A link to make.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewLink {
    /// The tenant whose endpoints it is for; left out when there is only one.
    #[serde(default)]
    tenant: String,
    /// For how many seconds it is good. Defaults to a day.
    #[serde(default = "day")]
    #[schema(minimum = 60, maximum = 604_800)]
    lifetime_s: u64,
}

fn day() -> u64 {
    24 * 60 * 60
}

/// Make a link to the portal of a tenant
///
/// Whoever has it manages the endpoints of the tenant and sees their deliveries, and nothing else.
/// Where parts of payloads are for admins alone, only they make links: a portal shows them.
#[utoipa::path(post, path = "/portal/links", tag = "endpoints", request_body = NewLink,
    responses((status = 201, description = "The link.", body = PortalLink)))]
async fn create_portal_link(
    caller: As<Operator>,
    Body(new): Body<NewLink>,
) -> Result<(StatusCode, Json<PortalLink>), Problem> {
    if !LIFETIMES_S.contains(&new.lifetime_s) {
        let (least, most) = LIFETIMES_S.into_inner();
        let detail = format!("lifetime_s: {least} to {most} are possible");
        return Err(Problem::invalid("lifetime_s", detail));
    }
    let lifetime = Duration::from_secs(new.lifetime_s);
    Ok((StatusCode::CREATED, Json(caller.portal_link(&new.tenant, lifetime).await?)))
}
