//! `/v1/events`: record, list, show, requeue and skip events.
//!
//! Returns 400 for an invalid event, 404 for an unknown one, and 409 for an id already recorded
//! with different content or an event that is neither failing nor poisoned. Invariant: payloads are
//! passed on as text, so numbers keep their precision.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use postrider::admin::{
    EventDetail, EventFilter, EventPage, EventRef, EventSearch, EventTrail, Requeued, Role, Skipped,
};
use postrider::{Awaited, ErrorKind, JobState, NewEvent, Uuid, input};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use time::OffsetDateTime;

use super::resource::{Resource, resource};
use super::trace::RequestTrace;
use super::wait;
use crate::limits::SCAN_MAX;
use crate::{As, IdempotentBody, Operator, Path, Problem, Producer, Query, Viewer, Web, in_utc};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/events" => list,
        POST "/events" => record,
        POST "/events/batch" => record_many,
        GET "/events/{event}" => show,
        GET "/events/{event}/trail" => trail,
        POST "/events/{event}/requeue" => requeue,
        POST "/events/{event}/skip" => skip,
    }
}

/// An event to record.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct NewEventBody {
    /// The type; it must be declared.
    #[serde(rename = "type")]
    #[cfg_attr(feature = "openapi", schema(example = "order.placed", max_length = 255))]
    event_type: String,
    /// What the event is about.
    #[cfg_attr(feature = "openapi", schema(example = "order:42", max_length = 1024))]
    subject: String,
    /// The payload: any JSON, up to 256 KiB by default. Numbers keep their precision.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    #[serde(default, deserialize_with = "input::keep_null")]
    data: Option<Box<RawValue>>,
    /// The ordering key. Defaults to the subject.
    key: Option<String>,
    /// The tenant that owns the event.
    tenant: Option<String>,
    /// Extra headers.
    headers: Option<BTreeMap<String, String>>,
    /// Your own UUIDv7. Recording the same event again within a week has no effect and returns the
    /// same id.
    id: Option<Uuid>,
    /// Ignored, so that an event from `tail` or from this API can be recorded again.
    seq: Option<i64>,
    /// Ignored with `seq` and rejected without it: an event's time is always when it is recorded.
    occurred_at: Option<String>,
    #[cfg_attr(feature = "openapi", schema(ignore))]
    body: Option<String>,
    #[cfg_attr(feature = "openapi", schema(ignore))]
    content_type: Option<String>,
    // `tail` adds these to a replayed event.
    #[cfg_attr(feature = "openapi", schema(ignore))]
    #[serde(rename = "is_replay")]
    _is_replay: Option<bool>,
    #[cfg_attr(feature = "openapi", schema(ignore))]
    #[serde(rename = "replay_id")]
    _replay_id: Option<i64>,
    // `tail` adds this in a fleet.
    #[cfg_attr(feature = "openapi", schema(ignore))]
    #[serde(rename = "database")]
    printed_database: Option<String>,
}

impl NewEventBody {
    fn event(self, trace: &RequestTrace<'_>) -> Result<NewEvent, Problem> {
        let mut event = NewEvent::new(self.event_type, self.subject)?;
        if self.body.is_some() || self.content_type.is_some() {
            let problem = Problem::invalid("body", "body: the API records JSON in `data` only");
            return Err(problem.hint("record bytes in SQL or with: postrider record --ndjson"));
        }

        let is_copy = input::is_printed_event(self.seq, self.occurred_at.as_deref())?;
        if self.printed_database.is_some() && !is_copy {
            let problem = Problem::invalid("database", "database: is not a field of an event");
            return Err(problem.hint("name the database in the path: /db/NAME/v1/events"));
        }

        // Generated clients send null for a field that was left out.
        if let Some(data) = self.data.filter(|data| is_copy || data.get() != "null") {
            event = event.raw_json(data);
        }
        if let Some(key) = self.key {
            event = event.key(key)?;
        }
        if let Some(tenant) = self.tenant {
            event = event.tenant(tenant)?;
        }

        let mut headers = self.headers.unwrap_or_default();
        if is_copy {
            input::remove_own_headers(&mut headers);
        }
        for (name, value) in trace.missing_in(&headers).into_iter().chain(headers) {
            event = event.header(name, value)?;
        }

        if let Some(id) = self.id {
            event = event.id(id);
        }

        event.check()?;
        Ok(event)
    }
}

/// What to wait for.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct Wait {
    /// How many seconds to wait for the event to be fanned out.
    #[cfg_attr(feature = "openapi", param(minimum = 0, maximum = 30))]
    wait: Option<u64>,
    /// Wait until this subscription has handled it instead.
    handled_by: Option<String>,
}

/// An event that was recorded.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct Recorded {
    /// The id.
    id: Uuid,
    /// Whether every matching subscription has its job. Present only if the request waited.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    fanned_out: Option<bool>,
    /// The final state of the `handled_by` subscription's job, if it finished in time.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    handled: Option<JobState>,
}

/// Record an event
///
/// Uses a separate transaction. An application that also changes tables in the same database should
/// call `record` in SQL, inside its own transaction. An idempotency key determines the event's
/// `id`.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/events", tag = "events",
    params(
        Wait,
        ("Idempotency-Key" = Option<String>, Header,
            description = "Repeating the request with the same key within a week has no effect."),
    ),
    request_body = NewEventBody,
    responses((status = 201, description = "The event was recorded.", body = Recorded)),
))]
async fn record(
    caller: As<Producer>,
    State(web): State<Web>,
    headers: HeaderMap,
    Query(Wait { wait, handled_by }): Query<Wait>,
    IdempotentBody { body: mut new, idempotency }: IdempotentBody<NewEventBody>,
) -> Result<(StatusCode, Json<Recorded>), Problem> {
    let timeout = wait::timeout(wait.or(handled_by.is_some().then_some(wait::MAX_S)))?;
    new.id = new.id.or(caller.event_ids(&idempotency, 1).await?.pop());
    let event = new.event(&RequestTrace::of(&headers))?;

    // Only callers who may list subscriptions learn that this one does not exist. To a producer, it
    // looks like a subscription that does not match the event.
    if let Some(name) = &handled_by
        && caller.may(Role::Viewer)
        && caller.redacted().subscription(name).await?.is_none()
    {
        return Err(Problem::not_found(format!("there is no subscription `{name}`")));
    }

    let ids = caller.redacted().record(&[event]).await?;
    let id = ids.first().copied().ok_or_else(|| Problem::bug("an event without an id"))?;
    let mut recorded = Recorded { id, fanned_out: None, handled: None };

    let waits = !timeout.is_zero() || handled_by.is_some();
    if waits && caller.listed().is_some() {
        let ended = caller.poll(timeout, || outcome(&caller, id, handled_by.as_deref())).await;
        let timed_out = handled_by.is_none().then_some(false);
        recorded.fanned_out = ended.map_or(timed_out, |_| Some(true));
        recorded.handled = ended.flatten();
    } else if waits {
        let ended = Box::pin(await_event(&web, id, handled_by.as_deref(), timeout));
        // A caller who lost access while waiting gets the event's id but not its outcome.
        (recorded.fanned_out, recorded.handled) = caller.wait(ended).await.unwrap_or_default();
    }

    Ok((StatusCode::CREATED, Json(recorded)))
}

/// Returns `None` until an event is fanned out and handled. Then returns the final state of the
/// subscription's job, if it has one.
async fn outcome(
    caller: &As<Producer>,
    id: Uuid,
    handled_by: Option<&str>,
) -> Result<Option<Option<JobState>>, Problem> {
    let event = EventRef::Id(id);
    let found = caller.redacted().event(event).await?.ok_or_else(|| missing(event))?;
    let job = found.jobs.iter().find(|job| Some(job.subscription.as_str()) == handled_by);
    Ok(found.fanned_out_at.and(match job {
        Some(job) => job.state.filter(|state| state.is_final()).map(Some),
        None => Some(None),
    }))
}

/// Waits for an event's outcome. Returns whether it was fanned out, if known, and the final state
/// of the subscription's job.
async fn await_event(
    web: &Web,
    id: Uuid,
    handled_by: Option<&str>,
    timeout: Duration,
) -> (Option<bool>, Option<JobState>) {
    if let Some(name) = handled_by {
        match web.observer().await_handled(id, name, timeout).await {
            // There is no such subscription, so the event does not go to it.
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            ended => {
                return match wait::result(ended) {
                    Some(Awaited::Done(state)) => (Some(true), state),
                    _ => (None, None),
                };
            }
        }
    }

    let ended = wait::result(web.observer().await_fanout(&[id], timeout).await);
    (ended.map(|ended| ended == Awaited::Done(())), None)
}

/// Record up to 10,000 events
///
/// The events are recorded atomically and in order.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/events/batch", tag = "events",
    params(
        ("Idempotency-Key" = Option<String>, Header,
            description = "Repeating the request with the same key within a week has no effect."),
    ),
    request_body = Vec<NewEventBody>,
    responses((status = 201, description = "Their ids, in the same order.", body = Vec<Uuid>)),
))]
async fn record_many(
    caller: As<Producer>,
    headers: HeaderMap,
    IdempotentBody { body: mut new, idempotency }: IdempotentBody<Vec<NewEventBody>>,
) -> Result<(StatusCode, Json<Vec<Uuid>>), Problem> {
    let ids = caller.event_ids(&idempotency, new.len()).await?;
    for (new, id) in new.iter_mut().zip(ids) {
        new.id = new.id.or(Some(id));
    }

    let trace = RequestTrace::of(&headers);
    let events: Result<Vec<NewEvent>, Problem> =
        new.into_iter().map(|new| new.event(&trace)).collect();
    Ok((StatusCode::CREATED, Json(caller.redacted().record(&events?).await?)))
}

/// Which events to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// Filter by type, as a glob.
    #[cfg_attr(feature = "openapi", param(example = "order.**"))]
    r#type: Option<String>,
    /// Filter by tenant.
    tenant: Option<String>,
    /// Filter by subject.
    subject: Option<String>,
    /// Filter by ordering key.
    key: Option<String>,
    /// Only events whose fan-out, job or webhook is failing or was discarded with an error that
    /// contains this text, ignoring case. Searches the newest 50,000 failures of each sort, and
    /// sets `is_partial` if there are more.
    error: Option<String>,
    /// `owed`, `failing`, `poisoned`, `fanned_out` or `skipped`.
    state: Option<String>,
    /// Only events recorded at or after this time.
    #[serde(default, deserialize_with = "input::timestamp::optional")]
    #[cfg_attr(feature = "openapi", param(value_type = Option<OffsetDateTime>))]
    since: Option<OffsetDateTime>,
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// List events, newest first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/events", tag = "events",
    params(ListParams),
    responses((status = 200, description = "A page of events.", body = EventPage)),
))]
async fn list(
    caller: As<Viewer>,
    Query(params): Query<ListParams>,
) -> Result<Json<EventPage>, Problem> {
    let filter = EventFilter {
        type_glob: params.r#type.map(postrider::Glob::parse).transpose()?,
        tenant: params.tenant,
        subject: params.subject,
        state: params.state.map(|word| word.parse()).transpose()?,
        since: params.since.map(|at| in_utc("since", at)).transpose()?,
        before: params.before,
        limit: params.limit.unwrap_or(50),
        look_max: Some(SCAN_MAX),
    };

    let search = EventSearch::default().key(params.key).error(params.error);
    Ok(Json(caller.redacted().event_page(&filter, &search).await?))
}

/// Show one event with its jobs
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/events/{event}", tag = "events",
    params(("event" = String, Path, description = "The event's id or seq.")),
    responses((status = 200, description = "The event.", body = EventDetail)),
))]
async fn show(caller: As<Viewer>, Path(event): Path<String>) -> Result<Json<EventDetail>, Problem> {
    let event: EventRef = event.parse()?;
    let found = caller.redacted().event(event).await?.ok_or_else(|| missing(event))?;
    Ok(Json(found))
}

/// Show what became of an event at every subscription and endpoint
///
/// Each recipient has either a job, with its error and what it is waiting for, or the reason that
/// it got none under the settings of that time.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/events/{event}/trail", tag = "events",
    params(("event" = String, Path, description = "The event's id or seq.")),
    responses((status = 200, description = "The event and its recipients.", body = EventTrail)),
))]
async fn trail(caller: As<Viewer>, Path(event): Path<String>) -> Result<Json<EventTrail>, Problem> {
    let event: EventRef = event.parse()?;
    let found = caller.redacted().event_trail(event).await?.ok_or_else(|| missing(event))?;
    Ok(Json(found))
}

/// Retry the fan-out of a failing or poisoned event
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/events/{event}/requeue", tag = "events",
    params(("event" = String, Path, description = "The event's id or seq.")),
    responses((status = 200, description = "The fan-out is retried now.", body = Requeued)),
))]
async fn requeue(
    caller: As<Operator>,
    Path(event): Path<String>,
) -> Result<Json<Requeued>, Problem> {
    let event: EventRef = event.parse()?;
    match caller.redacted().requeue_event(event).await? {
        Requeued::NotFound => Err(missing(event)),
        Requeued::NotPoisoned(state) => Err(not_poisoned(event, state)),
        requeued @ Requeued::Requeued => Ok(Json(requeued)),
    }
}

/// Skip a failing or poisoned event
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/events/{event}/skip", tag = "events",
    params(("event" = String, Path, description = "The event's id or seq.")),
    responses((status = 200, description = "The event will not be delivered.", body = Skipped)),
))]
async fn skip(caller: As<Operator>, Path(event): Path<String>) -> Result<Json<Skipped>, Problem> {
    let event: EventRef = event.parse()?;
    match caller.redacted().skip_event(event).await? {
        Skipped::NotFound => Err(missing(event)),
        Skipped::NotPoisoned(state) => Err(not_poisoned(event, state)),
        skipped @ Skipped::Skipped => Ok(Json(skipped)),
    }
}

fn missing(event: EventRef) -> Problem {
    Problem::not_found(format!("there is no event {event}"))
}

fn not_poisoned(event: EventRef, state: postrider::admin::EventState) -> Problem {
    Problem::conflict(format!("event {event} is neither failing nor poisoned, but {state}"))
}
