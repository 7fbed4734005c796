//! `/v1/deliveries`: what was sent to endpoints, what came back, and sending again.
//!
//! How it fails: 404 for a delivery that is not there, 409 for one that cannot be sent again, or an
//! endpoint that is disabled. Invariant: whatever is sent again keeps the id of its event.

use std::time::Duration;

use axum::Json;
use postrider::admin::{EventRef, JobDetail, Page, Retried};
use postrider::webhook::{
    Delivered, DeliveryFilter, EventReceiver, Recalled, Recovered, Recovering, Recovery,
};
use serde::Deserialize;
use time::OffsetDateTime;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::{As, Body, Given, Operator, Path, Problem, Query, Viewer, Web, in_utc};

/// How long one request goes on with sending again; the next one continues.
const WITHIN: Duration = Duration::from_secs(20);

pub(super) fn router() -> OpenApiRouter<Web> {
    OpenApiRouter::new()
        .routes(routes!(list))
        .routes(routes!(show))
        .routes(routes!(redeliver))
        .routes(routes!(recover))
        .routes(routes!(of_event))
}

/// Which deliveries to list.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct Wanted {
    /// The id of their endpoint.
    endpoint: i64,
    /// Where they stand: `pending`, `running`, `completed`, `discarded` or `cancelled`.
    state: Option<String>,
    /// `next` of the page before.
    before: Option<i64>,
    /// How many at most.
    #[param(minimum = 1, maximum = 1000, default = 50)]
    limit: Option<i64>,
}

/// List the deliveries of an endpoint, those of the newest events first
#[utoipa::path(get, path = "/deliveries", tag = "deliveries", params(Wanted), responses(
    (status = 200, description = "A page of deliveries.", body = Page<Delivered>),
))]
async fn list(
    caller: As<Viewer>,
    Query(wanted): Query<Wanted>,
) -> Result<Json<Page<Delivered>>, Problem> {
    let filter = DeliveryFilter {
        state: wanted.state.map(|word| word.parse()).transpose()?,
        before: wanted.before,
        limit: wanted.limit.unwrap_or(50),
    };
    let mut page = caller.endpoints().deliveries(wanted.endpoint, &filter).await?;
    caller.sight().deliveries(&mut page.items);
    Ok(Json(page))
}

/// Show one delivery with every attempt
///
/// The report of an attempt has the headers and the signature of the request, the status, headers
/// and body of the answer, and how long it took.
#[utoipa::path(get, path = "/deliveries/{id}", tag = "deliveries", params(("id" = i64, Path)),
    responses((status = 200, description = "Everything about it.", body = JobDetail)))]
async fn show(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<JobDetail>, Problem> {
    Ok(Json(caller.sight().job(caller.endpoints().delivery(id).await?)))
}

/// Send one delivery again
///
/// A waiting one now, a discarded one with new attempts, a completed one once more.
#[utoipa::path(post, path = "/deliveries/{id}/redeliver", tag = "deliveries",
    params(("id" = i64, Path), ("Idempotency-Key" = Option<String>, Header,
        description = "The same request under the same key sends nothing more, for a day.")),
    responses((status = 200, description = "It is sent.", body = Recalled)))]
async fn redeliver(
    caller: As<Operator>,
    Path(id): Path<i64>,
    given: Given,
) -> Result<Json<Recalled>, Problem> {
    let recalled = match caller.request_key(&given, "redelivery").await? {
        Some(key) => caller.endpoints().redeliver_once(id, &key).await?,
        None => caller.endpoints().redeliver(id).await?,
    };
    let why = match recalled {
        Recalled::NotWanted => "the endpoint is disabled or does not want this event now".into(),
        Recalled::Retried(Retried::EventGone) => {
            format!("the event of delivery {id} is over its retention")
        }
        Recalled::Retried(Retried::SubscriptionDeleted) => {
            format!("the kind of delivery {id} is deleted")
        }
        Recalled::Retried(Retried::Conflict(state)) => {
            format!("delivery {id} is {}", state.as_str())
        }
        sent => return Ok(Json(sent)),
    };
    Err(Problem::conflict(why))
}

/// What to send an endpoint again.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Recover {
    /// The id of the endpoint.
    endpoint: i64,
    /// Only events that were recorded since.
    #[serde(deserialize_with = "postrider::input::timestamp::required")]
    since: OffsetDateTime,
    /// Defaults to what is missing.
    #[serde(default)]
    which: Recovered,
    /// How many in a second at most. Defaults to as many as the endpoint takes.
    #[serde(default)]
    #[schema(maximum = 1_000_000)]
    per_second: u32,
    /// Only count.
    #[serde(default)]
    dry_run: bool,
    /// `next` of the answer before.
    #[serde(default)]
    after: i64,
}

/// Send an endpoint what it missed
///
/// A long stretch takes several requests: pass `next` of the answer as `after` until it is null.
#[utoipa::path(post, path = "/deliveries/redeliver", tag = "deliveries", request_body = Recover,
    responses((status = 200, description = "How many are sent, or would be.", body = Recovering)))]
async fn recover(
    caller: As<Operator>,
    Body(asked): Body<Recover>,
) -> Result<Json<Recovering>, Problem> {
    let recovery = Recovery {
        after: asked.after,
        per_second: asked.per_second,
        dry_run: asked.dry_run,
        within: Some(WITHIN),
        ..Recovery::new(asked.which, in_utc("since", asked.since)?)
    };
    Ok(Json(caller.endpoints().recover(asked.endpoint, &recovery, |_| ()).await?))
}

/// List the endpoints that ask for the type of an event, with what they got
#[utoipa::path(get, path = "/events/{event}/endpoints", tag = "deliveries",
    params(("event" = String, Path, description = "Its id, or its seq.")),
    responses((status = 200, description = "Newest first, 100 at most.",
        body = Vec<EventReceiver>)))]
async fn of_event(
    caller: As<Viewer>,
    Path(event): Path<String>,
) -> Result<Json<Vec<EventReceiver>>, Problem> {
    let event: EventRef = event.parse()?;
    Ok(Json(caller.endpoints().receivers(event).await?))
}
