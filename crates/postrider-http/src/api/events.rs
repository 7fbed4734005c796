//! `/v1/events`: record, list, look at, requeue, skip.
//!
//! How it fails: 400 for what cannot be recorded, 404 for an event that is not there, 409 for an
//! id that was recorded with other content, or for an event that is neither failing nor poisoned.
//! Invariant: data keep their digits: they are passed on as text.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use postrider::admin::{
    EventDetail, EventFilter, EventRef, EventSummary, Page, Requeued, Role, Skipped,
};
use postrider::{Awaited, Error, ErrorKind, JobState, NewEvent, Uuid, input};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use time::OffsetDateTime;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::{As, Once, Operator, Path, Problem, Producer, Query, Viewer, Web, in_utc};

/// What this is called in the log, where filters name it so.
const LOG: &str = "postrider::api::events";
/// The header by which a caller's trace goes on in the event.
const TRACE: &str = "traceparent";

/// The longest wait that may be asked for, in seconds.
pub(super) const WAIT_MAX_S: u64 = 30;

pub(super) fn router() -> OpenApiRouter<Web> {
    OpenApiRouter::new()
        .routes(routes!(list, record))
        .routes(routes!(record_many))
        .routes(routes!(show))
        .routes(routes!(requeue))
        .routes(routes!(skip))
}

/// An event to record.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewEventBody {
    /// The type; it must be declared.
    #[serde(rename = "type")]
    #[schema(example = "order.placed", max_length = 255)]
    event_type: String,
    /// What the event is about.
    #[schema(example = "order:42", max_length = 1024)]
    subject: String,
    /// What it carries: any JSON, 256 KiB by default. Numbers keep their digits.
    #[schema(value_type = Option<serde_json::Value>)]
    #[serde(default, deserialize_with = "input::keep_null")]
    data: Option<Box<RawValue>>,
    /// The ordering key. Defaults to the subject.
    key: Option<String>,
    /// The owner.
    tenant: Option<String>,
    /// Extra headers.
    headers: Option<BTreeMap<String, String>>,
    /// An id of your own, a UUIDv7: recording the same again within a week changes nothing and
    /// returns the same id.
    id: Option<Uuid>,
    /// Ignored, so that an event from `tail` or from this API can be recorded again.
    seq: Option<i64>,
    /// Ignored beside `seq` and refused without it: an event has the time of its recording.
    occurred_at: Option<String>,
    #[schema(ignore)]
    body: Option<String>,
    #[schema(ignore)]
    content_type: Option<String>,
}

impl NewEventBody {
    fn event(self, trace: Option<&str>) -> Result<NewEvent, Problem> {
        let mut event = NewEvent::new(self.event_type, self.subject)?;
        if self.body.is_some() || self.content_type.is_some() {
            let problem = Problem::invalid("body", "body: the API records JSON in `data` only");
            return Err(problem.hint("record bytes in SQL or with: postrider record --ndjson"));
        }
        let is_copy = input::is_printed_event(self.seq, self.occurred_at.as_deref())?;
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
        let headers = self.headers.unwrap_or_default();
        if let Some(trace) = trace.filter(|_| !headers.contains_key(TRACE)) {
            event = event.header(TRACE, trace)?;
        }
        for (name, value) in headers {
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
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct Wait {
    /// For how many seconds to wait until the event is fanned out.
    #[param(minimum = 0, maximum = 30)]
    wait: Option<u64>,
    /// Wait until this subscription has handled it instead.
    handled_by: Option<String>,
}

/// How waiting ended, if it could be done. What was waited for is made by then: were the request
/// refused, whoever repeats it would make another.
pub(super) fn waited<T>(ended: Result<Awaited<T>, Error>) -> Option<Awaited<T>> {
    let log = |error: &Error| {
        tracing::warn!(target: LOG, %error, "a request was answered without waiting");
    };
    ended.inspect_err(log).ok()
}

/// An event that was recorded.
#[derive(Debug, Serialize, ToSchema)]
struct Recorded {
    /// The id.
    id: Uuid,
    /// Whether every subscription that wants it has its job, if that could be waited for.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    fanned_out: Option<bool>,
    /// How the job of the subscription ended, if that was waited for and came in time.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    handled: Option<JobState>,
}

/// Record an event
///
/// In a transaction of its own. A program that also changes tables of the same database calls
/// `record` in SQL, in the transaction of the change. An idempotency key is the event's `id`.
#[utoipa::path(post, path = "/events", tag = "events",
    params(Wait, ("Idempotency-Key" = Option<String>, Header,
        description = "The same request under the same key makes nothing more, for a week.")),
    request_body = NewEventBody,
    responses((status = 201, description = "It is recorded.", body = Recorded)))]
async fn record(
    caller: As<Producer>,
    State(web): State<Web>,
    headers: HeaderMap,
    Query(wait): Query<Wait>,
    Once { body: mut new, given }: Once<NewEventBody>,
) -> Result<(StatusCode, Json<Recorded>), Problem> {
    let seconds = wait.wait.unwrap_or(if wait.handled_by.is_some() { WAIT_MAX_S } else { 0 });
    if seconds > WAIT_MAX_S {
        return Err(Problem::invalid("wait", format!("wait: at most {WAIT_MAX_S} seconds")));
    }
    new.id = new.id.or(caller.event_ids(&given, 1).await?.pop());
    let event = new.event(trace(&headers).as_deref())?;
    // Only who may see subscriptions is told that there is none. To a producer it is one that does
    // not get the event.
    if let Some(name) = &wait.handled_by
        && caller.may(Role::Viewer)
        && caller.admin().subscription(name).await?.is_none()
    {
        return Err(Problem::not_found(format!("there is no subscription `{name}`")));
    }
    let ids = caller.admin().record(&[event]).await?;
    let id = ids.first().copied().ok_or_else(|| Problem::bug("an event without an id"))?;
    let mut recorded = Recorded { id, fanned_out: None, handled: None };
    if seconds > 0 || wait.handled_by.is_some() {
        let ended = Box::pin(await_event(&web, id, wait.handled_by.as_deref(), seconds));
        // Whoever may not come in by now is told what it made, and nothing that came of it.
        (recorded.fanned_out, recorded.handled) = caller.wait(ended).await.unwrap_or_default();
    }
    Ok((StatusCode::CREATED, Json(recorded)))
}

/// Waits for what is to come of an event. Tells whether it was fanned out, if that is known, and
/// how the subscription has handled it.
async fn await_event(
    web: &Web,
    id: Uuid,
    handled_by: Option<&str>,
    seconds: u64,
) -> (Option<bool>, Option<JobState>) {
    let timeout = Duration::from_secs(seconds);
    if let Some(name) = handled_by {
        match web.observer().await_handled(id, name, timeout).await {
            // There is no such subscription, so the event does not go to it.
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            ended => {
                return match waited(ended) {
                    Some(Awaited::Done(state)) => (Some(true), state),
                    _ => (None, None),
                };
            }
        }
    }
    let ended = waited(web.observer().await_fanout(&[id], timeout).await);
    (ended.map(|ended| ended == Awaited::Done(())), None)
}

/// Record up to 10,000 events
///
/// In order, all or none.
#[utoipa::path(post, path = "/events/batch", tag = "events",
    params(("Idempotency-Key" = Option<String>, Header,
        description = "The same request under the same key makes nothing more, for a week.")),
    request_body = Vec<NewEventBody>,
    responses((status = 201, description = "Their ids, in the same order.", body = Vec<Uuid>)))]
async fn record_many(
    caller: As<Producer>,
    headers: HeaderMap,
    Once { body: mut new, given }: Once<Vec<NewEventBody>>,
) -> Result<(StatusCode, Json<Vec<Uuid>>), Problem> {
    let ids = caller.event_ids(&given, new.len()).await?;
    for (new, id) in new.iter_mut().zip(ids) {
        new.id = new.id.or(Some(id));
    }
    let trace = trace(&headers);
    let events: Result<Vec<NewEvent>, Problem> =
        new.into_iter().map(|new| new.event(trace.as_deref())).collect();
    Ok((StatusCode::CREATED, Json(caller.admin().record(&events?).await?)))
}

/// The caller's trace, if it names one that can be kept.
fn trace(headers: &HeaderMap) -> Option<String> {
    let given = headers.get(TRACE).and_then(|value| value.to_str().ok());
    given.and_then(postrider::TraceContext::parse).map(|trace| trace.to_string())
}

/// Which events to list.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct Wanted {
    /// Their types match this glob.
    #[param(example = "order.**")]
    r#type: Option<String>,
    /// Their owner.
    tenant: Option<String>,
    /// What they are about.
    subject: Option<String>,
    /// `owed`, `failing`, `poisoned`, `fanned_out` or `skipped`.
    state: Option<String>,
    /// Recorded then or later.
    #[serde(default, deserialize_with = "input::timestamp::optional")]
    #[param(value_type = Option<OffsetDateTime>)]
    since: Option<OffsetDateTime>,
    /// `next` of the page before.
    before: Option<i64>,
    /// How many at most.
    #[param(minimum = 1, maximum = 1000, default = 50)]
    limit: Option<i64>,
}

/// List events, newest first
#[utoipa::path(get, path = "/events", tag = "events", params(Wanted), responses(
    (status = 200, description = "A page of events.", body = Page<EventSummary>),
))]
async fn list(
    caller: As<Viewer>,
    Query(wanted): Query<Wanted>,
) -> Result<Json<Page<EventSummary>>, Problem> {
    let filter = EventFilter {
        type_glob: wanted.r#type.map(postrider::Glob::parse).transpose()?,
        tenant: wanted.tenant,
        subject: wanted.subject,
        state: wanted.state.map(|word| word.parse()).transpose()?,
        since: wanted.since.map(|at| in_utc("since", at)).transpose()?,
        before: wanted.before,
        limit: wanted.limit.unwrap_or(50),
        look_max: Some(super::LOOK_MAX),
    };
    let mut page = caller.admin().events(&filter).await?;
    caller.sight().events(&mut page.items);
    Ok(Json(page))
}

/// Show one event with what became of it
#[utoipa::path(get, path = "/events/{event}", tag = "events",
    params(("event" = String, Path, description = "Its id, or its seq.")),
    responses((status = 200, description = "Everything about it.", body = EventDetail)))]
async fn show(caller: As<Viewer>, Path(event): Path<String>) -> Result<Json<EventDetail>, Problem> {
    let event: EventRef = event.parse()?;
    let found = caller.admin().event(event).await?.ok_or_else(|| missing(event))?;
    Ok(Json(caller.sight().event(found)))
}

/// Try the fan-out of a failing or poisoned event again
#[utoipa::path(post, path = "/events/{event}/requeue", tag = "events",
    params(("event" = String, Path, description = "Its id, or its seq.")),
    responses((status = 200, description = "It is tried again at once.", body = Requeued)))]
async fn requeue(
    caller: As<Operator>,
    Path(event): Path<String>,
) -> Result<Json<Requeued>, Problem> {
    let event: EventRef = event.parse()?;
    match caller.admin().requeue_event(event).await? {
        Requeued::NotFound => Err(missing(event)),
        Requeued::NotPoisoned(state) => Err(not_poisoned(event, state)),
        requeued @ Requeued::Requeued => Ok(Json(requeued)),
    }
}

/// Give a failing or poisoned event up
#[utoipa::path(post, path = "/events/{event}/skip", tag = "events",
    params(("event" = String, Path, description = "Its id, or its seq.")),
    responses((status = 200, description = "No subscription gets it.", body = Skipped)))]
async fn skip(caller: As<Operator>, Path(event): Path<String>) -> Result<Json<Skipped>, Problem> {
    let event: EventRef = event.parse()?;
    match caller.admin().skip_event(event).await? {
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
