//! `/v1/replays`: preview, start, list, show, pause, resume and cancel replays.
//!
//! Returns 404 for an unknown replay, subscription or event. Returns 409 while another replay of
//! the subscription has jobs to create, and for an action on a finished replay.

use std::time::Duration;

use axum::Json;
use axum::http::StatusCode;
use postrider::admin::{
    NewReplay, Page, Replay, ReplayAction, ReplayChanged, ReplayFilter, ReplayPreview,
};
use postrider::fields::parse_time;
use postrider::{Globs, Invalid};
use serde::Deserialize;

use super::resource::{Resource, resource};
use crate::{As, Body, Operator, Path, Problem, Query, RedactedAdmin, Viewer};

/// How long a preview may count.
const COUNT_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn resource() -> Resource {
    resource! {
        GET "/replays" => list,
        POST "/replays" => start,
        POST "/replays/preview" => preview,
        GET "/replays/{id}" => show,
        POST "/replays/{id}/pause" => pause,
        POST "/replays/{id}/resume" => resume,
        POST "/replays/{id}/cancel" => cancel,
    }
}

/// The past events to send. The subscription's own types, tenant and filter always apply.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct ReplayRequest {
    /// The subscription that receives the events.
    subscription: String,
    /// Where to start: `beginning`, an age such as `2d`, an RFC 3339 time, or an event's id or seq.
    since: String,
    /// Only events recorded before this time: an age or an RFC 3339 time.
    until: Option<String>,
    /// Only types that match one of these globs.
    types: Option<Globs>,
    /// Only this ordering key.
    key: Option<String>,
    /// Only this tenant.
    tenant: Option<String>,
    /// Only events for which the subscription never got a job. Defaults to false.
    missed_only: Option<bool>,
    /// The maximum number of events per second. Defaults to no limit.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 1000000))]
    rate: Option<i32>,
    /// The maximum number of replayed jobs that are unfinished at a time. Defaults to 1,000.
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 100000))]
    backlog_max: Option<i32>,
}

impl ReplayRequest {
    fn parse(self) -> Result<NewReplay, Invalid> {
        let mut new = NewReplay::new(self.subscription, self.since.parse()?);
        let until = self.until.as_deref().map(parse_time).transpose();
        new.until = until.map_err(|problem| Invalid::new("until", problem))?;
        new.types = self.types.unwrap_or_default();
        new.key = self.key;
        new.tenant = self.tenant;
        new.missed_only = self.missed_only.unwrap_or_default();
        new.rate = self.rate;
        new.backlog_max = self.backlog_max.unwrap_or(new.backlog_max);
        Ok(new)
    }
}

/// Which replays to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// Only the replays of this subscription.
    subscription: Option<String>,
    /// Only replays that have not ended.
    #[serde(default)]
    unfinished: bool,
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
}

/// List the replays, newest first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/replays", tag = "replays",
    params(ListParams),
    responses((status = 200, description = "A page of replays.", body = Page<Replay>)),
))]
async fn list(
    caller: As<Viewer>,
    Query(params): Query<ListParams>,
) -> Result<Json<Page<Replay>>, Problem> {
    let mut filter = ReplayFilter::of(params.subscription);
    filter.unfinished = params.unfinished;
    filter.before = params.before;
    filter.limit = params.limit.unwrap_or(filter.limit);
    Ok(Json(caller.redacted().replays(&filter).await?))
}

/// Start a replay
///
/// Any running engine sends the events. They keep their ids and are marked as replayed.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/replays", tag = "replays",
    request_body = ReplayRequest,
    responses((status = 201, description = "The new replay.", body = Replay)),
))]
async fn start(
    caller: As<Operator>,
    Body(request): Body<ReplayRequest>,
) -> Result<(StatusCode, Json<Replay>), Problem> {
    let new = request.parse()?;
    Ok((StatusCode::CREATED, Json(caller.redacted().start_replay(&new).await?)))
}

/// Count the events that a replay would send
///
/// Changes nothing, and stops counting after five seconds.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/replays/preview", tag = "replays",
    request_body = ReplayRequest,
    responses((status = 200, description = "The count.", body = ReplayPreview)),
))]
async fn preview(
    caller: As<Operator>,
    Body(request): Body<ReplayRequest>,
) -> Result<Json<ReplayPreview>, Problem> {
    let new = request.parse()?;
    Ok(Json(caller.redacted().preview_replay(&new, COUNT_TIMEOUT).await?))
}

/// Show one replay
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/replays/{id}", tag = "replays",
    params(("id" = i64, Path)),
    responses((status = 200, description = "Its selection and progress.", body = Replay)),
))]
async fn show(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<Replay>, Problem> {
    Ok(Json(caller.redacted().replay(id).await?))
}

/// Pause a replay
///
/// It creates no more jobs. The jobs that exist still run.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/replays/{id}/pause", tag = "replays",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The paused replay.", body = Replay)),
))]
async fn pause(caller: As<Operator>, Path(id): Path<i64>) -> Result<Json<Replay>, Problem> {
    change(caller.redacted(), id, ReplayAction::Pause).await
}

/// Resume a replay
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/replays/{id}/resume", tag = "replays",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The resumed replay.", body = Replay)),
))]
async fn resume(caller: As<Operator>, Path(id): Path<i64>) -> Result<Json<Replay>, Problem> {
    change(caller.redacted(), id, ReplayAction::Resume).await
}

/// Cancel a replay
///
/// Its unfinished jobs are cancelled too. A backfill keeps its jobs, and its subscription begins to
/// deliver.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/replays/{id}/cancel", tag = "replays",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The cancelled replay.", body = Replay)),
))]
async fn cancel(caller: As<Operator>, Path(id): Path<i64>) -> Result<Json<Replay>, Problem> {
    change(caller.redacted(), id, ReplayAction::Cancel).await
}

async fn change(
    admin: &RedactedAdmin,
    id: i64,
    action: ReplayAction,
) -> Result<Json<Replay>, Problem> {
    match admin.change_replay(id, action).await? {
        ReplayChanged::Done(replay) => Ok(Json(replay)),
        ReplayChanged::AlreadyFinished(replay) => {
            Err(Problem::conflict(format!("replay {id} is already {}", replay.state)))
        }
    }
}
