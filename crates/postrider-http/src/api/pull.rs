//! `/v1/subscriptions/{name}/pull` and `/v1/kinds/{name}/pull`: consumers fetch events or jobs and
//! report the outcomes.
//!
//! Returns 400 if the subscription's sink is not `pull`, and 404 if it does not exist. A late
//! receipt is reported as such, since another consumer may have the event by then. Invariant: a
//! consumer whose token is revoked while it waits receives no events.

use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use postrider::admin::{
    PULL_MAX, PullRequest, Pulled, PulledDelivery, PulledJob, Receipt, ReceiptStatus, Refusal,
};
use postrider::{Event, Uuid};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::resource::{Resource, resource};
use crate::caller::RECHECK_INTERVAL;
use crate::{As, Body, Consumer, Path, Problem, Web};

/// The longest wait for events, in milliseconds. It is shorter than the request timeout.
const WAIT_MAX_MS: u64 = 30_000;
/// The allowed lease durations, in milliseconds: a second to 12 hours.
const LEASES_MS: RangeInclusive<u64> = 1_000..=43_200_000;

pub(super) fn resource() -> Resource {
    resource! {
        POST "/subscriptions/{name}/pull" => pull,
        POST "/kinds/{name}/pull" => pull_jobs,
        POST "/pull/acknowledge" => acknowledge,
        POST "/pull/refuse" => refuse,
        POST "/pull/snooze" => snooze,
        POST "/pull/extend" => extend,
    }
}

/// How many events to fetch, and for how long.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields, default)]
struct PullOptions {
    /// The maximum number of events.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 500, default = 10))]
    events_max: usize,
    /// How long the events are reserved for this client, in milliseconds.
    #[cfg_attr(
        feature = "openapi",
        schema(minimum = 1000, maximum = 43_200_000, default = 30_000)
    )]
    lease_ms: u64,
    /// How long to wait if no event is available, in milliseconds.
    #[cfg_attr(feature = "openapi", schema(maximum = 30_000, default = 0))]
    wait_ms: u64,
    /// The worker whose session is to hold the events, from `POST /v1/workers`.
    worker: Option<Uuid>,
}

impl Default for PullOptions {
    fn default() -> Self {
        Self { events_max: 10, lease_ms: 30_000, wait_ms: 0, worker: None }
    }
}

/// How many jobs to fetch, and for how long.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields, default)]
struct PullJobsOptions {
    /// The maximum number of jobs. Their timeouts all start with the pull.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 500, default = 1))]
    jobs_max: usize,
    /// How long the jobs are reserved for this client, in milliseconds.
    #[cfg_attr(
        feature = "openapi",
        schema(minimum = 1000, maximum = 43_200_000, default = 30_000)
    )]
    lease_ms: u64,
    /// How long to wait if no job is due, in milliseconds.
    #[cfg_attr(feature = "openapi", schema(maximum = 30_000, default = 0))]
    wait_ms: u64,
    /// The worker whose session is to hold the jobs, from `POST /v1/workers`.
    worker: Option<Uuid>,
}

impl Default for PullJobsOptions {
    fn default() -> Self {
        Self { jobs_max: 1, lease_ms: 30_000, wait_ms: 0, worker: None }
    }
}

/// An event leased to the client.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct LeasedEvent {
    /// The handle for acknowledging or refusing the event, or extending its lease.
    receipt: String,
    /// The number of this attempt, 1 for the first.
    attempt: i32,
    /// Whether the delivery has no attempt left after this one.
    is_last_attempt: bool,
    /// The id of the delivery's job, which is the same for every attempt.
    job_id: i64,
    /// Whether this is a replay or a manual redelivery.
    is_replay: bool,
    /// The id of the replay, if any. Pass it as text to the inbox's `first_time`, as `replay`, to
    /// apply the event once more in each replay.
    replay_id: Option<i64>,
    /// Whether the delivery is ordered or limited, and so must stop once its lease may have
    /// expired.
    is_in_lane: bool,
    /// A key for other systems: the same for every attempt, and shared by no other delivery.
    idempotency_key: postrider::Uuid,
    /// The subscription's timeout for this attempt, in milliseconds. The client enforces it.
    timeout_ms: u64,
    event: Event,
}

impl From<PulledDelivery> for LeasedEvent {
    fn from(delivery: PulledDelivery) -> Self {
        let PulledDelivery { pulled, idempotency_key, timeout, .. } = delivery;
        let replay_id = pulled.replay_id();
        let Pulled { receipt, attempt, is_replay, mut event } = pulled;
        // A reserved header would keep the client from recording the event again.
        event.headers.remove(postrider::REPLAY_ID_HEADER);

        let is_in_lane = receipt.is_in_lane();
        Self {
            receipt: receipt.to_string(),
            attempt,
            is_last_attempt: delivery.is_last_attempt,
            job_id: delivery.job_id,
            is_replay,
            replay_id,
            is_in_lane,
            idempotency_key,
            timeout_ms: u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX),
            event,
        }
    }
}

/// Validates a lease duration.
pub(super) fn lease(lease_ms: u64) -> Result<Duration, Problem> {
    if LEASES_MS.contains(&lease_ms) {
        return Ok(Duration::from_millis(lease_ms));
    }
    let (min, max) = LEASES_MS.into_inner();
    Err(Problem::invalid("lease_ms", format!("lease_ms: must be between {min} and {max}")))
}

/// Fetch events
///
/// The events are leased to this client, and redelivered unless acknowledged before the lease
/// expires. A response ends with the event that brings it to 8 MiB; the rest wait for the next
/// request.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/subscriptions/{name}/pull", tag = "pull",
    params(("name" = String, Path)),
    request_body = PullOptions,
    responses((status = 200, description = "The events, if any.", body = Vec<LeasedEvent>)),
))]
async fn pull(
    State(web): State<Web>,
    caller: As<Consumer>,
    Path(name): Path<String>,
    Body(body): Body<PullOptions>,
) -> Result<Response, Problem> {
    let pulls = caller.pulls();
    let name = name.as_str();
    let may_handle = body.worker.is_some() && caller.may_handle().await?(name);

    let fetch = |request: PullRequest| async move {
        match body.worker {
            Some(worker) => {
                pulls.worker(worker).may_handle(may_handle).pull_deliveries(name, &request).await
            }
            None => pulls.pull_deliveries(name, &request).await,
        }
    };

    let receipt = |delivery: &PulledDelivery| delivery.pulled.receipt;
    let pulled = long_poll(&web, &caller, &body, fetch, receipt).await?;
    let events: Vec<LeasedEvent> = pulled.into_iter().map(LeasedEvent::from).collect();
    Ok(web.budget().respond(&events).await)
}

/// Fetch jobs
///
/// The kind must be declared with the sink `pull`. Jobs are acknowledged, refused and extended like
/// events. Without a worker, their lease ends at most five seconds after the kind's timeout.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/kinds/{name}/pull", tag = "pull",
    params(("name" = String, Path)),
    request_body = PullJobsOptions,
    responses((status = 200, description = "The jobs, if any.", body = Vec<PulledJob>)),
))]
async fn pull_jobs(
    State(web): State<Web>,
    caller: As<Consumer>,
    Path(name): Path<String>,
    Body(body): Body<PullJobsOptions>,
) -> Result<Response, Problem> {
    let PullJobsOptions { jobs_max, lease_ms, wait_ms, worker } = body;
    if !(1..=PULL_MAX).contains(&jobs_max) {
        let detail = format!("jobs_max: must be between 1 and {PULL_MAX}");
        return Err(Problem::invalid("jobs_max", detail));
    }
    let options = PullOptions { events_max: jobs_max, lease_ms, wait_ms, worker };

    let pulls = caller.pulls();
    let name = name.as_str();
    let may_handle = worker.is_some() && caller.may_handle().await?(name);

    let fetch = |request: PullRequest| async move {
        match worker {
            Some(worker) => {
                pulls.worker(worker).may_handle(may_handle).pull_jobs(name, &request).await
            }
            None => pulls.pull_jobs(name, &request).await,
        }
    };

    let jobs = long_poll(&web, &caller, &options, fetch, |job: &PulledJob| job.receipt).await?;
    Ok(web.budget().respond(&jobs).await)
}

/// Calls `fetch` until it returns something or the wait is over, rechecking the caller's token.
async fn long_poll<T, F: Future<Output = Result<Vec<T>, postrider::Error>>>(
    web: &Web,
    caller: &As<Consumer>,
    body: &PullOptions,
    fetch: impl Fn(PullRequest) -> F,
    receipt: fn(&T) -> Receipt,
) -> Result<Vec<T>, Problem> {
    if body.wait_ms > WAIT_MAX_MS {
        return Err(Problem::invalid("wait_ms", format!("wait_ms: at most {WAIT_MAX_MS}")));
    }
    if !web.budget().has_capacity() {
        let detail = "too many pull responses are still being read by clients";
        return Err(Problem::new(StatusCode::TOO_MANY_REQUESTS, "busy", detail)
            .hint("try again in a moment"));
    }

    let events_max = body.events_max;
    let lease = lease(body.lease_ms)?;
    let until = Instant::now() + Duration::from_millis(body.wait_ms);
    loop {
        // In a listed database, a fetch does not wait: `Scope::pause` does, without a connection.
        let left = match caller.listed() {
            Some(_) => Duration::ZERO,
            None => until.saturating_duration_since(Instant::now()),
        };
        let request = PullRequest { events_max, lease, wait: left.min(RECHECK_INTERVAL) };
        let pulled = fetch(request).await?;

        if let Some(scope) = caller.listed().filter(|_| pulled.is_empty()) {
            if scope.pause(until.into()).await? {
                continue;
            }
            return caller.check_again().await.map(|()| pulled);
        }

        if pulled.is_empty() && left > RECHECK_INTERVAL {
            caller.check_again().await?;
            continue;
        }

        if let Err(problem) = caller.check_again().await {
            let receipts: Vec<Receipt> = pulled.iter().map(receipt).collect();
            caller.redacted().return_unseen(&receipts).await?;
            return Err(problem);
        }
        return Ok(pulled);
    }
}

/// Events or jobs that the consumer has handled.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct Receipts {
    /// Up to 500 receipts.
    #[cfg_attr(feature = "openapi", schema(max_items = 500))]
    receipts: Vec<String>,
    /// An output to store with each job, or null for none, in the order of the receipts.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Vec<serde_json::Value>>))]
    #[cfg_attr(feature = "openapi", schema(max_items = 500))]
    outputs: Option<Vec<Option<Box<RawValue>>>>,
}

/// Events that the consumer failed to handle.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct Refused {
    /// Up to 500 receipts.
    #[cfg_attr(feature = "openapi", schema(max_items = 500))]
    receipts: Vec<String>,
    /// A human-readable error message.
    #[serde(default)]
    error: String,
    /// The retry delay in milliseconds, up to a year. Defaults to the subscription's backoff.
    delay_ms: Option<u64>,
    /// Whether the failure is permanent, so that the events are not retried.
    #[serde(default)]
    permanent: bool,
}

/// A request to postpone events or jobs.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct Snooze {
    /// Up to 500 receipts.
    #[cfg_attr(feature = "openapi", schema(max_items = 500))]
    receipts: Vec<String>,
    /// The delay in milliseconds. A delay of more than a year is shortened to a year.
    delay_ms: u64,
}

/// A request to extend leases.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct Extension {
    /// Up to 500 receipts.
    #[cfg_attr(feature = "openapi", schema(max_items = 500))]
    receipts: Vec<String>,
    /// The new lease duration, in milliseconds from now.
    #[cfg_attr(feature = "openapi", schema(minimum = 1000, maximum = 43_200_000))]
    lease_ms: u64,
}

pub(super) fn parse_receipts(receipts: &[String]) -> Result<Vec<Receipt>, Problem> {
    Ok(receipts.iter().map(|text| text.parse()).collect::<Result<_, postrider::Invalid>>()?)
}

/// Parses receipts. Fails if the request is limited to a tenant, and one is for another's job.
async fn own_receipts(caller: &As<Consumer>, texts: &[String]) -> Result<Vec<Receipt>, Problem> {
    let receipts = parse_receipts(texts)?;
    let Some(tenant) = caller.tenant() else { return Ok(receipts) };

    let owners = caller.redacted().receipt_tenants(&receipts).await?;
    if owners.iter().all(|owner| owner == tenant) {
        return Ok(receipts);
    }
    Err(Problem::not_found(format!("a receipt is for no job of the tenant `{tenant}`"))
        .hint("no receipt was taken; send each with the tenant of its pull"))
}

/// Acknowledge handled events or jobs, so that they are not redelivered
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/pull/acknowledge", tag = "pull",
    request_body = Receipts,
    responses(
        (status = 200, description = "The result for each receipt.", body = Vec<ReceiptStatus>),
    ),
))]
async fn acknowledge(
    caller: As<Consumer>,
    Body(done): Body<Receipts>,
) -> Result<Json<Vec<ReceiptStatus>>, Problem> {
    let receipts = own_receipts(&caller, &done.receipts).await?;
    let outputs = done.outputs.unwrap_or_else(|| vec![None; receipts.len()]);
    Ok(Json(caller.redacted().acknowledge_with(&receipts, &outputs).await?))
}

/// Report events or jobs that could not be handled
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/pull/refuse", tag = "pull",
    request_body = Refused,
    responses(
        (status = 200, description = "The result for each receipt.", body = Vec<ReceiptStatus>),
    ),
))]
async fn refuse(
    caller: As<Consumer>,
    Body(refused): Body<Refused>,
) -> Result<Json<Vec<ReceiptStatus>>, Problem> {
    let Refused { receipts, error, delay_ms, permanent } = refused;
    let refusal = Refusal { error, delay: delay_ms.map(Duration::from_millis), permanent };
    let receipts = own_receipts(&caller, &receipts).await?;
    Ok(Json(caller.redacted().refuse(&receipts, &refusal).await?))
}

/// Postpone events or jobs without using an attempt
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/pull/snooze", tag = "pull",
    request_body = Snooze,
    responses(
        (status = 200, description = "The result for each receipt.", body = Vec<ReceiptStatus>),
    ),
))]
async fn snooze(
    caller: As<Consumer>,
    Body(body): Body<Snooze>,
) -> Result<Json<Vec<ReceiptStatus>>, Problem> {
    let delay = Duration::from_millis(body.delay_ms);
    let receipts = own_receipts(&caller, &body.receipts).await?;
    Ok(Json(caller.redacted().snooze(&receipts, delay).await?))
}

/// Extend the lease of events or jobs
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/pull/extend", tag = "pull",
    request_body = Extension,
    responses(
        (status = 200, description = "The result for each receipt.", body = Vec<ReceiptStatus>),
    ),
))]
async fn extend(
    caller: As<Consumer>,
    Body(body): Body<Extension>,
) -> Result<Json<Vec<ReceiptStatus>>, Problem> {
    let lease = lease(body.lease_ms)?;
    let receipts = own_receipts(&caller, &body.receipts).await?;
    Ok(Json(caller.redacted().extend(&receipts, lease).await?))
}
