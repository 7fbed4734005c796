//! `/v1/periodic`: declare, list, show, run, pause, resume and delete periodic jobs.
//!
//! Returns 400 for an invalid schedule or an undeclared kind, and 404 for an unknown name.

use axum::Json;
use axum::http::StatusCode;
use postrider::Periodic;
use postrider::admin::{PageAfter, PeriodicInfo, PeriodicRun};
use postrider::fields::Given;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::After;
use super::schemas::NewPeriodic;
use crate::{As, Body, DeclaredSchedule, Idempotency, Operator, Path, Problem, Query, Viewer, Web};

pub(super) fn router() -> OpenApiRouter<Web> {
    OpenApiRouter::new()
        .routes(routes!(list, declare))
        .routes(routes!(show, delete))
        .routes(routes!(run))
        .routes(routes!(pause))
        .routes(routes!(resume))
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
    Body(new): Body<Given<Periodic>>,
) -> Result<Json<DeclaredSchedule>, Problem> {
    let periodic = new.values.into_periodic()?;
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
