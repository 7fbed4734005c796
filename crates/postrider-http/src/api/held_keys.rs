//! `/v1/keys`: list, pause and release the keys and tenants whose jobs are held.
//!
//! Returns 404 for a subscription that does not exist or has no lanes, and for a key that is not
//! held. Returns 409 if a permanently failed delivery prevents the action.

use axum::Json;
use axum::http::StatusCode;
use postrider::admin::{HeldKey, KeyRef, KeyReleased, PageAfter, Release};
use serde::Deserialize;

use super::jobs::Warned;
use super::resource::{Resource, resource};
use crate::{As, Body, Operator, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/keys" => list,
        POST "/keys/pause" => pause,
        POST "/keys/release" => release,
    }
}

/// Which keys to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// Filter by subscription or job kind.
    subscription: Option<String>,
    /// The `next` value of the previous page.
    after: Option<String>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// List held keys, longest held first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/keys", tag = "keys",
    params(ListParams),
    responses((status = 200, description = "A page of keys.", body = PageAfter<HeldKey>)),
))]
async fn list(
    caller: As<Viewer>,
    Query(ListParams { subscription, after, limit }): Query<ListParams>,
) -> Result<Json<PageAfter<HeldKey>>, Problem> {
    let subscription = subscription.as_deref();
    let after = after.as_deref();
    Ok(Json(caller.redacted().held_key_page(subscription, after, limit.unwrap_or(50)).await?))
}

/// A key or tenant of a subscription.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct Key {
    /// The subscription or kind.
    subscription: String,
    /// The tenant. Omit it if you do not use tenants.
    #[serde(default)]
    tenant: String,
    /// The key. Omit it if lanes are per tenant.
    #[serde(default)]
    key: String,
    /// When pausing: a human-readable reason.
    #[serde(default)]
    reason: String,
    /// When releasing: skip the failed delivery instead of retrying it.
    #[serde(default)]
    skip: bool,
}

impl Key {
    fn name(&self) -> KeyRef<'_> {
        KeyRef { subscription: &self.subscription, tenant: &self.tenant, key: &self.key }
    }
}

/// Pause a key
///
/// Its jobs wait until it is released. Running jobs continue.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/keys/pause", tag = "keys",
    request_body = Key,
    responses((status = 204, description = "Paused.")),
))]
async fn pause(caller: As<Operator>, Body(key): Body<Key>) -> Result<StatusCode, Problem> {
    caller.redacted().pause_key(key.name(), &key.reason).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Release a held key
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/keys/release", tag = "keys",
    request_body = Key,
    responses(
        (status = 200, description = "What happened to the failed delivery.", body = KeyReleased),
    ),
))]
async fn release(
    caller: As<Operator>,
    Body(key): Body<Key>,
) -> Result<Json<Warned<KeyReleased>>, Problem> {
    let how = if key.skip { Release::Skip } else { Release::Retry };
    let result = caller.redacted().release_key(key.name(), how).await?;
    let warning = caller.redacted().release_warning(&result).await?;
    Ok(Json(Warned { result, warning }))
}
