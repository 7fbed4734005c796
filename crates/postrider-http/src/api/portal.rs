//! `/v1/portal/links`: links that let tenants manage their own endpoints.
//!
//! Returns 400 for a lifetime that is out of range, and 403 if payloads are redacted for the
//! caller. Invariant: a link is returned only when it is created.

use std::ops::RangeInclusive;
use std::time::Duration;

use axum::Json;
use axum::http::StatusCode;
use serde::Deserialize;

use super::resource::{Resource, resource};
use crate::{As, Body, Operator, PortalLink, Problem};

/// The allowed lifetimes of a link, in seconds: a minute to 7 days.
const LIFETIMES_S: RangeInclusive<u64> = 60..=604_800;

pub(super) fn resource() -> Resource {
    resource! {
        POST "/portal/links" => create_portal_link,
        POST "/portal/links/revoke" => revoke_portal_links,
    }
}

/// A portal link to create.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct NewLink {
    /// The tenant whose endpoints the link manages. Omit it if you do not use tenants.
    #[serde(default)]
    tenant: String,
    /// How long the link is valid, in seconds. Defaults to a day.
    #[serde(default = "day")]
    #[cfg_attr(feature = "openapi", schema(minimum = 60, maximum = 604_800))]
    lifetime_s: u64,
}

fn day() -> u64 {
    24 * 60 * 60
}

/// Create a portal link for a tenant
///
/// Anyone with the link can manage the tenant's endpoints and see their deliveries, but nothing
/// else. The portal shows full payloads, so only admins can create links when redaction is
/// configured.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/portal/links", tag = "endpoints",
    request_body = NewLink,
    responses((status = 201, description = "The link.", body = PortalLink)),
))]
async fn create_portal_link(
    caller: As<Operator>,
    Body(new): Body<NewLink>,
) -> Result<(StatusCode, Json<PortalLink>), Problem> {
    if !LIFETIMES_S.contains(&new.lifetime_s) {
        let (min, max) = LIFETIMES_S.into_inner();
        let detail = format!("lifetime_s: must be between {min} and {max}");
        return Err(Problem::invalid("lifetime_s", detail));
    }

    let lifetime = Duration::from_secs(new.lifetime_s);
    Ok((StatusCode::CREATED, Json(caller.portal_link(&new.tenant, lifetime).await?)))
}

/// The portal links to revoke.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct RevokeLinks {
    /// The tenant whose links stop working. Omit it if you do not use tenants.
    #[serde(default)]
    tenant: String,
}

/// Revoke a tenant's portal links
///
/// All links that the tenant has now stop working. Those that you create later work.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/portal/links/revoke", tag = "endpoints",
    request_body = RevokeLinks,
    responses((status = 204, description = "The links are revoked.")),
))]
async fn revoke_portal_links(
    caller: As<Operator>,
    Body(RevokeLinks { tenant }): Body<RevokeLinks>,
) -> Result<StatusCode, Problem> {
    caller.revoke_portal_links(&tenant).await?;
    Ok(StatusCode::NO_CONTENT)
}
