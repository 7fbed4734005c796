//! `/v1/endpoints`: webhook endpoints.
//!
//! Returns 404 for an unknown endpoint and 503 without a master key. Invariant: a secret is
//! returned only when it is created.

use std::time::Duration;

use axum::Json;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use postrider::Uuid;
use postrider::admin::{EventRef, Page};
use postrider::fields::Given;
use postrider::webhook::{
    Endpoint, EndpointHealth, EndpointMade, EndpointSettings, TestSent, WhyNot,
};
use serde::{Deserialize, Serialize};

use super::resource::{Resource, resource};
use crate::{As, Body, IdempotentBody, Operator, Path, Problem, Query, RedactedEndpoints, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/endpoints" => list,
        POST "/endpoints" => create,
        GET "/endpoints/{id}" => show,
        PATCH "/endpoints/{id}" => update,
        DELETE "/endpoints/{id}" => delete,
        POST "/endpoints/{id}/enable" => enable,
        POST "/endpoints/{id}/disable" => disable,
        GET "/endpoints/{id}/health" => health,
        POST "/endpoints/{id}/retry" => retry,
        POST "/endpoints/{id}/rotate" => rotate,
        POST "/endpoints/{id}/test" => test,
        GET "/endpoints/{id}/why/{event}" => why,
    }
}

/// Which endpoints to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// Filter by tenant.
    tenant: Option<String>,
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// List the endpoints, newest first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/endpoints", tag = "endpoints",
    params(ListParams),
    responses((status = 200, description = "A page of endpoints.", body = Page<Endpoint>)),
))]
async fn list(
    caller: As<Viewer>,
    Query(params): Query<ListParams>,
) -> Result<Json<Page<Endpoint>>, Problem> {
    let endpoints = match params.tenant {
        Some(tenant) => caller.redacted_endpoints().of_tenant(tenant),
        None => caller.redacted_endpoints(),
    };
    Ok(Json(endpoints.list(params.before, params.limit.unwrap_or(50)).await?))
}

/// Create an endpoint
///
/// The endpoint receives events that are fanned out from now on. The response contains its secret,
/// which is never shown again. If a glob matches no external type, the `Postrider-Warning` response
/// header says so.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/endpoints", tag = "endpoints",
    request_body = super::schemas::NewEndpoint,
    params(
        ("Idempotency-Key" = Option<String>, Header,
            description = "Repeating the request with the same key within a day has no effect."),
    ),
    responses(
        (status = 201, description = "The endpoint was created.",
            body = postrider::webhook::EndpointCreated),
        (status = 200, description = "An identical request already created it.", body = Endpoint),
    ),
))]
async fn create(
    caller: As<Operator>,
    IdempotentBody { body: new, idempotency }: IdempotentBody<Given<Endpoint>>,
) -> Result<Response, Problem> {
    let key = caller.request_key(&idempotency, "endpoint").await?;
    let outcome = caller.redacted_endpoints().create_once_from(&new.values, key.as_ref()).await?;
    Ok(match outcome {
        EndpointMade::Now(created) => {
            let warning = type_warning(&caller.redacted_endpoints(), &created.endpoint).await;
            (StatusCode::CREATED, warning, Json(created)).into_response()
        }
        EndpointMade::Before(before) => Json(before).into_response(),
    })
}

/// Show one endpoint
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/endpoints/{id}", tag = "endpoints",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The endpoint and its health.", body = Endpoint)),
))]
async fn show(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<Endpoint>, Problem> {
    Ok(Json(caller.redacted_endpoints().get(id).await?))
}

/// Update an endpoint
///
/// Waiting deliveries go to the new URL. Headers and the secrets of a login are never carried over
/// to another URL: send them again, or remove them. If a glob matches no external type,
/// the `Postrider-Warning` response header says so.
#[cfg_attr(feature = "openapi", utoipa::path(
    patch, path = "/endpoints/{id}", tag = "endpoints",
    params(("id" = i64, Path)),
    request_body = super::schemas::EndpointChange,
    responses((status = 200, description = "The updated endpoint.", body = Endpoint)),
))]
async fn update(
    caller: As<Operator>,
    Path(id): Path<i64>,
    Body(change): Body<Given<EndpointSettings>>,
) -> Result<(HeaderMap, Json<Endpoint>), Problem> {
    let endpoints = caller.redacted_endpoints();
    let changed = endpoints.patch_sealed(id, &change.values).await?;
    Ok((type_warning(&endpoints, &changed).await, Json(changed)))
}

/// Returns the header that warns of globs without an external type. The change has already been
/// made, so a failure to check does not fail the request.
async fn type_warning(endpoints: &RedactedEndpoints, endpoint: &Endpoint) -> HeaderMap {
    let mut headers = HeaderMap::new();
    if let Ok(Some(warning)) = endpoints.type_warning(endpoint).await
        && let Ok(value) = warning.parse()
    {
        headers.insert("postrider-warning", value);
    }
    headers
}

/// Delete an endpoint and its secrets
///
/// Its waiting deliveries are discarded.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/endpoints/{id}", tag = "endpoints",
    params(("id" = i64, Path)),
    responses((status = 204, description = "Deleted.")),
))]
async fn delete(caller: As<Operator>, Path(id): Path<i64>) -> Result<StatusCode, Problem> {
    caller.redacted_endpoints().delete(id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Enable an endpoint
///
/// Missed events are not sent automatically: see `/v1/deliveries/redeliver`. Read `disabled_at`
/// first, because enabling clears it.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/endpoints/{id}/enable", tag = "endpoints",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The updated endpoint.", body = Endpoint)),
))]
async fn enable(caller: As<Operator>, Path(id): Path<i64>) -> Result<Json<Endpoint>, Problem> {
    Ok(Json(caller.redacted_endpoints().enable(id).await?))
}

/// Show an endpoint's failures, its waiting deliveries and its next attempt
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/endpoints/{id}/health", tag = "endpoints",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The endpoint's health.", body = EndpointHealth)),
))]
async fn health(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<EndpointHealth>, Problem> {
    Ok(Json(caller.redacted_endpoints().health(id).await?))
}

/// Try an endpoint's waiting deliveries now
///
/// Returns 409 if the endpoint is disabled or its deliveries are paused.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/endpoints/{id}/retry", tag = "endpoints",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The health beforehand.", body = EndpointHealth)),
))]
async fn retry(caller: As<Operator>, Path(id): Path<i64>) -> Result<Json<EndpointHealth>, Problem> {
    Ok(Json(caller.redacted_endpoints().retry(id).await?))
}

/// A request to disable an endpoint.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct Disable {
    /// A human-readable reason.
    #[serde(default)]
    reason: String,
}

/// Disable an endpoint
///
/// Its waiting deliveries are discarded. Its tenant can enable it again with a portal link.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/endpoints/{id}/disable", tag = "endpoints",
    params(("id" = i64, Path)),
    request_body = Disable,
    responses((status = 200, description = "The updated endpoint.", body = Endpoint)),
))]
async fn disable(
    caller: As<Operator>,
    Path(id): Path<i64>,
    Body(Disable { reason }): Body<Disable>,
) -> Result<Json<Endpoint>, Problem> {
    Ok(Json(caller.redacted_endpoints().disable(id, &reason).await?))
}

/// The longest time that both secrets may be in use: 30 days.
const OVERLAP_MAX_S: u64 = 2_592_000;

/// A request to rotate a secret.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct Rotate {
    /// How long requests are signed with both secrets, in seconds, up to 30 days. Defaults to a
    /// day.
    #[serde(default = "day")]
    #[cfg_attr(feature = "openapi", schema(maximum = 2_592_000))]
    overlap_s: u64,
    /// Your own secret. One is generated if omitted.
    secret: Option<String>,
}

fn day() -> u64 {
    24 * 60 * 60
}

/// A secret, which is shown only once.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct NewSecret {
    /// The receiver's verification key: the secret, or the public key for ed25519.
    secret: String,
}

/// Rotate an endpoint's secret
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/endpoints/{id}/rotate", tag = "endpoints",
    params(("id" = i64, Path)),
    request_body = Rotate,
    responses((status = 200, description = "The new secret, shown once.", body = NewSecret)),
))]
async fn rotate(
    caller: As<Operator>,
    Path(id): Path<i64>,
    Body(Rotate { overlap_s, secret }): Body<Rotate>,
) -> Result<Json<NewSecret>, Problem> {
    if overlap_s > OVERLAP_MAX_S {
        return Err(Problem::invalid("overlap_s", format!("overlap_s: at most {OVERLAP_MAX_S}")));
    }

    let overlap = Duration::from_secs(overlap_s);
    let secret = caller.redacted_endpoints().rotate_secret(id, overlap, secret.as_deref()).await?;
    Ok(Json(NewSecret { secret }))
}

/// Send a signed test message and return the response
///
/// No event is recorded. If the receiver accepts the message, a failing endpoint becomes healthy
/// and its waiting deliveries are sent. A disabled endpoint can be tested, but stays disabled.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/endpoints/{id}/test", tag = "endpoints",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The result of the test.", body = TestSent)),
))]
async fn test(caller: As<Operator>, Path(id): Path<i64>) -> Result<Json<TestSent>, Problem> {
    Ok(Json(caller.redacted_endpoints().test(id).await?))
}

/// Explain why an endpoint did not receive an event
///
/// Uses the settings at the time of the fan-out. The event's trail gives the details, including
/// whether the answer is certain.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/endpoints/{id}/why/{event}", tag = "endpoints",
    params(("id" = i64, Path), ("event" = Uuid, Path, description = "The id of the event.")),
    responses(
        (status = 200, description = "The delivery, or the reason there is none.", body = WhyNot),
    ),
))]
async fn why(
    caller: As<Viewer>,
    Path((id, event)): Path<(i64, Uuid)>,
) -> Result<Json<WhyNot>, Problem> {
    if let Some(tenant) = caller.tenant() {
        let found = caller.redacted().event(EventRef::Id(event)).await?;
        if found.and_then(|detail| detail.event).is_none_or(|event| event.tenant != tenant) {
            return Err(Problem::not_found(format!("the tenant `{tenant}` has no such event")));
        }
    }

    Ok(Json(caller.redacted_endpoints().why_not(id, event).await?))
}
