//! `/v1/deliveries`: webhook requests, their responses, and redelivery.
//!
//! Returns 404 for an unknown delivery, and 409 if it cannot be resent or its endpoint is disabled.
//! Invariant: a redelivery keeps the id of its event.

use std::time::Duration;

use axum::Json;
use postrider::admin::{EventRef, JobDetail, Page, Retried};
use postrider::webhook::{
    Delivered, DeliveryFilter, DeliverySearch, EventReceiver, Recalled, Recovered, Recovery, Resent,
};
use serde::Deserialize;
use time::OffsetDateTime;

use super::resource::{Resource, resource};
use crate::{As, Body, Idempotency, Operator, Path, Problem, Query, Viewer, in_utc};

/// The time limit for redelivering in one request. The next request continues from there.
const WITHIN: Duration = Duration::from_secs(20);

pub(super) fn resource() -> Resource {
    resource! {
        GET "/deliveries" => list,
        GET "/deliveries/{id}" => show,
        POST "/deliveries/{id}/redeliver" => redeliver,
        POST "/deliveries/redeliver" => recover,
        GET "/events/{event}/endpoints" => of_event,
    }
}

/// Which deliveries to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// The id of the endpoint.
    endpoint: i64,
    /// Filter by the event's id or seq.
    event: Option<String>,
    /// Filter by the event's subject.
    subject: Option<String>,
    /// Filter by state: `pending`, `scheduled`, `retryable`, `running`, `completed`, `discarded` or
    /// `cancelled`. `pending` also finds the scheduled and the retryable ones.
    state: Option<String>,
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// List the deliveries of an endpoint, newest event first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/deliveries", tag = "deliveries",
    params(ListParams),
    responses((status = 200, description = "A page of deliveries.", body = Page<Delivered>)),
))]
async fn list(
    caller: As<Viewer>,
    Query(params): Query<ListParams>,
) -> Result<Json<Page<Delivered>>, Problem> {
    let filter = DeliveryFilter {
        state: params.state.map(|word| word.parse()).transpose()?,
        before: params.before,
        limit: params.limit.unwrap_or(50),
    };

    let event = params.event.map(|event| event.parse()).transpose()?;
    let search = DeliverySearch::default().event(event).subject(params.subject);
    let page =
        caller.redacted_endpoints().search_deliveries(params.endpoint, &filter, &search).await?;
    Ok(Json(page))
}

/// Show one delivery with every attempt
///
/// Each attempt's report contains the request headers and signature, the response status, headers
/// and body, and the duration.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/deliveries/{id}", tag = "deliveries",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The delivery.", body = JobDetail)),
))]
async fn show(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<JobDetail>, Problem> {
    Ok(Json(caller.redacted_endpoints().delivery(id).await?))
}

/// Resend a delivery
///
/// A waiting delivery is sent now, a discarded one gets new attempts, and a completed one is sent
/// again. If the endpoint is paused after failures, the delivery waits for the end of that pause. A
/// successful test of the endpoint ends it early, unless the receiver asked for it with
/// `Retry-After`.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/deliveries/{id}/redeliver", tag = "deliveries",
    params(
        ("id" = i64, Path),
        ("Idempotency-Key" = Option<String>, Header,
            description = "Repeating the request with the same key within a day has no effect."),
    ),
    responses((status = 200, description = "The delivery is queued.", body = Recalled)),
))]
async fn redeliver(
    caller: As<Operator>,
    Path(id): Path<i64>,
    idempotency: Idempotency,
) -> Result<Json<Recalled>, Problem> {
    let recalled = match caller.request_key(&idempotency, "redelivery").await? {
        Some(key) => caller.redacted_endpoints().redeliver_once(id, &key).await?,
        None => caller.redacted_endpoints().redeliver(id).await?,
    };

    let why = match recalled {
        Recalled::NotWanted => {
            "the endpoint is disabled or no longer matches this event, or it was erased".into()
        }
        Recalled::Retried(Retried::EventGone) => {
            format!("the event of delivery {id} has expired or was erased")
        }
        Recalled::Retried(Retried::SubscriptionDeleted) => {
            format!("the job kind of delivery {id} was deleted")
        }
        Recalled::Retried(Retried::Conflict(state)) => {
            format!("delivery {id} is {}", state.as_str())
        }
        Recalled::Retried(Retried::NotFound) => {
            return Err(Problem::not_found(format!("delivery {id} does not exist")));
        }
        sent => return Ok(Json(sent)),
    };
    Err(Problem::conflict(why))
}

/// The events to resend to an endpoint.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct Recover {
    /// The id of the endpoint.
    endpoint: i64,
    /// Only events recorded since this time.
    #[serde(deserialize_with = "postrider::input::timestamp::required")]
    since: OffsetDateTime,
    /// Defaults to the events that the endpoint missed.
    #[serde(default)]
    which: Recovered,
    /// The maximum number of deliveries per second. By default only the endpoint's limits apply.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000))]
    per_second: u32,
    /// Count the events without sending them.
    #[serde(default)]
    dry_run: bool,
    /// The `next` value of the previous response.
    #[serde(default)]
    after: i64,
}

/// Resend missed events to an endpoint
///
/// A long period takes several requests: pass the response's `next` as `after` until it is null.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/deliveries/redeliver", tag = "deliveries",
    request_body = Recover,
    responses((status = 200, description = "The number of events selected.", body = Resent)),
))]
async fn recover(caller: As<Operator>, Body(body): Body<Recover>) -> Result<Json<Resent>, Problem> {
    let recovery = Recovery {
        after: body.after,
        per_second: body.per_second,
        dry_run: body.dry_run,
        within: Some(WITHIN),
        ..Recovery::new(body.which, in_utc("since", body.since)?)
    };

    Ok(Json(caller.redacted_endpoints().resend(body.endpoint, &recovery, |_| ()).await?))
}

/// List the endpoints subscribed to an event's type, with their deliveries
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/events/{event}/endpoints", tag = "deliveries",
    params(("event" = String, Path, description = "The event's id or seq.")),
    responses(
        (status = 200, description = "Up to 100 endpoints, newest first.",
            body = Vec<EventReceiver>),
    ),
))]
async fn of_event(
    caller: As<Viewer>,
    Path(event): Path<String>,
) -> Result<Json<Vec<EventReceiver>>, Problem> {
    let event: EventRef = event.parse()?;
    Ok(Json(caller.redacted_endpoints().receivers(event).await?))
}
