//! `/v1/subscriptions`: create, list, show, pause, resume and delete subscriptions.
//!
//! Returns 404 for an unknown name, and 409 for a name that is taken.

use std::time::Duration;

use axum::Json;
use axum::http::StatusCode;
use postrider::Subscription;
use postrider::admin::{PageAfter, Since, SubscriptionInfo, SubscriptionRate};
use postrider::fields::Given;
use serde::{Deserialize, Serialize};

use super::After;
use super::resource::{Resource, resource};
use crate::{As, Body, Operator, Path, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/subscriptions" => list,
        POST "/subscriptions" => create,
        GET "/subscriptions/{name}" => show,
        DELETE "/subscriptions/{name}" => delete,
        GET "/subscriptions/{name}/rates" => rates,
        POST "/subscriptions/{name}/pause" => pause,
        POST "/subscriptions/{name}/resume" => resume,
    }
}

/// List the subscriptions and job kinds, by name
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/subscriptions", tag = "subscriptions",
    params(After),
    responses(
        (status = 200, description = "A page, with backlogs.", body = PageAfter<SubscriptionInfo>),
    ),
))]
async fn list(
    caller: As<Viewer>,
    Query(After { after, limit }): Query<After>,
) -> Result<Json<PageAfter<SubscriptionInfo>>, Problem> {
    Ok(Json(caller.redacted().subscription_page(after.as_deref(), limit.unwrap_or(50)).await?))
}

/// Where a new subscription starts.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
struct Start {
    /// Start in the past: `beginning`, an age such as `2d`, an RFC 3339 time, or an event's id or
    /// seq.
    from: Option<String>,
}

/// Create a subscription
///
/// The subscription receives all events that are still owed (not yet fanned out), and all later
/// ones. Earlier events do not reach it, unless `from` is given: then it receives them first, and
/// `/replays` shows the progress.
///
/// Sinks other than `handler` and `pull` require the admin role.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/subscriptions", tag = "subscriptions",
    request_body = Subscription,
    params(Start),
    responses((status = 201, description = "The new subscription.", body = SubscriptionInfo)),
))]
async fn create(
    caller: As<Operator>,
    Query(Start { from }): Query<Start>,
    Body(new): Body<Given<Subscription>>,
) -> Result<(StatusCode, Json<SubscriptionInfo>), Problem> {
    let new = new.values.into_subscription()?;
    let from = from.map(|text| Since::parse("from", &text)).transpose()?;
    caller.check_sink(new.sink)?;
    Ok((StatusCode::CREATED, Json(caller.redacted().create_subscription_from(&new, from).await?)))
}

/// Show one subscription
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/subscriptions/{name}", tag = "subscriptions",
    params(("name" = String, Path)),
    responses((status = 200, description = "Its settings and backlog.", body = SubscriptionInfo)),
))]
async fn show(
    caller: As<Viewer>,
    Path(name): Path<String>,
) -> Result<Json<SubscriptionInfo>, Problem> {
    let found = caller.redacted().subscription(&name).await?.map(Json);
    found.ok_or_else(|| Problem::not_found(format!("there is no subscription `{name}`")))
}

/// How far back the rates go.
#[derive(Debug, Default, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
enum Span {
    #[default]
    Hour,
    Day,
    Week,
}

/// The parameters of a request for rates.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
struct RatesQuery {
    /// `hour` (the default) has intervals of a minute, `day` of 15 minutes, and `week` of 90.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", param(inline))]
    span: Span,
}

/// The figures of a subscription or job kind over time.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct SubscriptionRates {
    /// The intervals in order. The last one is still in progress.
    intervals: Vec<SubscriptionRate>,
}

/// Show the rate, lag, durations and errors of a subscription or job kind over time
///
/// Attempts appear up to five seconds after their end. Counts are lower bounds, because a process
/// that is killed loses those seconds.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/subscriptions/{name}/rates", tag = "subscriptions",
    params(("name" = String, Path), RatesQuery),
    responses((status = 200, description = "Its figures.", body = SubscriptionRates)),
))]
async fn rates(
    caller: As<Viewer>,
    Path(name): Path<String>,
    Query(RatesQuery { span }): Query<RatesQuery>,
) -> Result<Json<SubscriptionRates>, Problem> {
    let span = Duration::from_hours(match span {
        Span::Hour => 1,
        Span::Day => 24,
        Span::Week => 7 * 24,
    });
    Ok(Json(SubscriptionRates {
        intervals: caller.redacted().subscription_rates(&name, span).await?,
    }))
}

/// Delete a subscription
///
/// Its waiting jobs are cancelled, and its name can be reused immediately.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/subscriptions/{name}", tag = "subscriptions",
    params(("name" = String, Path)),
    responses((status = 204, description = "Deleted.")),
))]
async fn delete(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.redacted().delete_subscription(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Pause a subscription
///
/// No new jobs start. Running jobs continue.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/subscriptions/{name}/pause", tag = "subscriptions",
    params(("name" = String, Path)),
    responses((status = 204, description = "Paused.")),
))]
async fn pause(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.redacted().pause_subscription(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Resume a subscription
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/subscriptions/{name}/resume", tag = "subscriptions",
    params(("name" = String, Path)),
    responses((status = 204, description = "Resumed.")),
))]
async fn resume(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.redacted().resume_subscription(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}
