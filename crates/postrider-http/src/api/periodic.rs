//! `/v1/periodic`: declare, list, show, run, pause, resume and delete periodic jobs.
//!
//! Returns 400 for an invalid schedule or an undeclared kind, and 404 for an unknown name.

use axum::Json;
use axum::http::StatusCode;
use postrider::admin::{PageAfter, PeriodicInfo, PeriodicRun};
use postrider::{CatchUp, Periodic, Priority};
use serde::Deserialize;
use serde_json::value::RawValue;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::After;
use crate::{As, Body, DeclaredSchedule, Idempotency, Operator, Path, Problem, Query, Viewer, Web};

pub(super) fn router() -> OpenApiRouter<Web> {
    OpenApiRouter::new()
        .routes(routes!(list, declare))
        .routes(routes!(show, delete))
        .routes(routes!(run))
        .routes(routes!(pause))
        .routes(routes!(resume))
}

/// A periodic job to declare.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewPeriodic {
    /// The name.
    #[schema(example = "report.nightly", max_length = 128)]
    name: String,
    /// The kind of its jobs; it must be declared.
    #[schema(example = "report.build")]
    kind: String,
    /// The schedule, as a cron expression.
    #[schema(example = "30 2 * * *", max_length = 255)]
    cron: String,
    /// The IANA time zone name. Defaults to `UTC`.
    #[schema(example = "Europe/Berlin")]
    time_zone: Option<String>,
    /// The arguments of its jobs: an object.
    #[schema(value_type = Option<Object>)]
    arguments: Option<Box<RawValue>>,
    /// The priority of its jobs. Defaults to the kind's priority.
    priority: Option<Priority>,
    /// How to handle ticks that were missed while no engine was running.
    #[serde(default)]
    catch_up: CatchUp,
    /// The maximum number of missed ticks to catch up on at a time.
    #[schema(minimum = 1, maximum = 1000, default = 100)]
    catch_up_max: Option<i32>,
    /// The version of this declaration: a lower version never overwrites a higher one.
    #[schema(minimum = 1, default = 1)]
    #[serde(default = "super::types::first")]
    version: i32,
}

/// List the periodic jobs, by name
#[utoipa::path(get, path = "/periodic", tag = "periodic", params(After), responses(
    (status = 200, description = "A page, with next ticks and last results.",
        body = PageAfter<PeriodicInfo>),
))]
async fn list(
    caller: As<Viewer>,
    Query(After { after, limit }): Query<After>,
) -> Result<Json<PageAfter<PeriodicInfo>>, Problem> {
    let mut page = caller.admin().periodic_page(after.as_deref(), limit.unwrap_or(50)).await?;
    let visibility = caller.visibility();
    page.items = page.items.into_iter().map(|info| visibility.periodic(info)).collect();
    Ok(Json(page))
}

/// Declare a periodic job
#[utoipa::path(post, path = "/periodic", tag = "periodic", request_body = NewPeriodic, responses(
    (status = 200, description = "The result.", body = DeclaredSchedule),
))]
async fn declare(
    caller: As<Operator>,
    Body(new): Body<NewPeriodic>,
) -> Result<Json<DeclaredSchedule>, Problem> {
    let mut periodic = Periodic::new(new.name, new.kind, new.cron)?;
    if let Some(time_zone) = new.time_zone {
        periodic = periodic.time_zone(time_zone)?;
    }
    if let Some(arguments) = new.arguments {
        periodic.arguments = arguments;
    }
    periodic.priority = new.priority;
    periodic.catch_up = new.catch_up;
    periodic.catch_up_max = new.catch_up_max.unwrap_or(periodic.catch_up_max);
    periodic.version = new.version;
    Ok(Json(DeclaredSchedule::declare(caller.admin(), &periodic).await?))
}

/// Show one periodic job
#[utoipa::path(get, path = "/periodic/{name}", tag = "periodic", params(("name" = String, Path)),
    responses((status = 200, description = "The periodic job.", body = PeriodicInfo)))]
async fn show(caller: As<Viewer>, Path(name): Path<String>) -> Result<Json<PeriodicInfo>, Problem> {
    let found = caller.admin().periodic_job(&name).await?.ok_or_else(|| missing(&name))?;
    Ok(Json(caller.visibility().periodic(found)))
}

/// Delete a periodic job
///
/// Jobs that it already enqueued are kept.
#[utoipa::path(delete, path = "/periodic/{name}", tag = "periodic",
    params(("name" = String, Path)),
    responses((status = 204, description = "Deleted.")))]
async fn delete(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.admin().delete_periodic(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Run a periodic job now
///
/// Enqueues an extra job outside the schedule, even while paused.
#[utoipa::path(post, path = "/periodic/{name}/run", tag = "periodic",
    params(("name" = String, Path), ("Idempotency-Key" = Option<String>, Header,
        description = "Repeating the request with the same key within a day has no effect.")),
    responses((status = 200, description = "The enqueued job.", body = PeriodicRun)))]
async fn run(
    caller: As<Operator>,
    Path(name): Path<String>,
    idempotency: Idempotency,
) -> Result<Json<PeriodicRun>, Problem> {
    let run = match caller.request_key(&idempotency, "periodic run").await? {
        Some(key) => caller.admin().run_periodic_once(&name, &key).await?,
        None => caller.admin().run_periodic(&name).await?,
    };
    match run {
        PeriodicRun::NotFound => Err(missing(&name)),
        PeriodicRun::KindGone => Err(Problem::conflict(format!("the kind of `{name}` is deleted"))),
        run @ PeriodicRun::Enqueued(_) => Ok(Json(run)),
    }
}

/// Pause a periodic job
///
/// Its ticks are skipped until it is resumed.
#[utoipa::path(post, path = "/periodic/{name}/pause", tag = "periodic",
    params(("name" = String, Path)),
    responses((status = 204, description = "Paused.")))]
async fn pause(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.admin().pause_periodic(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Resume a periodic job from its next tick
#[utoipa::path(post, path = "/periodic/{name}/resume", tag = "periodic",
    params(("name" = String, Path)),
    responses((status = 204, description = "Resumed.")))]
async fn resume(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.admin().resume_periodic(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn missing(name: &str) -> Problem {
    Problem::not_found(format!("there is no periodic job `{name}`"))
}
