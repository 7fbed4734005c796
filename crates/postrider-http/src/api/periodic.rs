//! `/v1/periodic`: declare, list, show, run, pause, resume and delete periodic jobs.
//!
//! Returns 400 for an invalid schedule or an undeclared kind, and 404 for an unknown name.

use axum::Json;
use axum::http::StatusCode;
use postrider::Periodic;
use postrider::admin::{PageAfter, PeriodicInfo, PeriodicRun};
use postrider::fields::Given;

use super::After;
use super::resource::{Resource, resource};
use crate::{As, Body, DeclaredSchedule, Idempotency, Operator, Path, Problem, Query, Viewer};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/periodic" => list,
        POST "/periodic" => declare,
        GET "/periodic/{name}" => show,
        DELETE "/periodic/{name}" => delete,
        POST "/periodic/{name}/run" => run,
        POST "/periodic/{name}/pause" => pause,
        POST "/periodic/{name}/resume" => resume,
    }
}

/// List the periodic jobs, by name
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/periodic", tag = "periodic",
    params(After),
    responses(
        (status = 200, description = "A page, with next ticks and last results.",
            body = PageAfter<PeriodicInfo>),
    ),
))]
async fn list(
    caller: As<Viewer>,
    Query(After { after, limit }): Query<After>,
) -> Result<Json<PageAfter<PeriodicInfo>>, Problem> {
    Ok(Json(caller.redacted().periodic_page(after.as_deref(), limit.unwrap_or(50)).await?))
}

/// Declare a periodic job
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/periodic", tag = "periodic",
    request_body = super::schemas::NewPeriodic,
    responses((status = 200, description = "The result.", body = DeclaredSchedule)),
))]
async fn declare(
    caller: As<Operator>,
    Body(new): Body<Given<Periodic>>,
) -> Result<Json<DeclaredSchedule>, Problem> {
    let periodic = new.values.into_periodic()?;
    Ok(Json(DeclaredSchedule::declare_with(caller.redacted(), &periodic).await?))
}

/// Show one periodic job
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/periodic/{name}", tag = "periodic",
    params(("name" = String, Path)),
    responses((status = 200, description = "The periodic job.", body = PeriodicInfo)),
))]
async fn show(caller: As<Viewer>, Path(name): Path<String>) -> Result<Json<PeriodicInfo>, Problem> {
    let found = caller.redacted().periodic_job(&name).await?.ok_or_else(|| missing(&name))?;
    Ok(Json(found))
}

/// Delete a periodic job
///
/// Jobs that it already enqueued are kept.
#[cfg_attr(feature = "openapi", utoipa::path(
    delete, path = "/periodic/{name}", tag = "periodic",
    params(("name" = String, Path)),
    responses((status = 204, description = "Deleted.")),
))]
async fn delete(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.redacted().delete_periodic(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Run a periodic job now
///
/// Enqueues an extra job outside the schedule, even while paused.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/periodic/{name}/run", tag = "periodic",
    params(
        ("name" = String, Path),
        ("Idempotency-Key" = Option<String>, Header,
            description = "Repeating the request with the same key within a day has no effect."),
    ),
    responses((status = 200, description = "The enqueued job.", body = PeriodicRun)),
))]
async fn run(
    caller: As<Operator>,
    Path(name): Path<String>,
    idempotency: Idempotency,
) -> Result<Json<PeriodicRun>, Problem> {
    let run = match caller.request_key(&idempotency, "periodic run").await? {
        Some(key) => caller.redacted().run_periodic_once(&name, &key).await?,
        None => caller.redacted().run_periodic(&name).await?,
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
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/periodic/{name}/pause", tag = "periodic",
    params(("name" = String, Path)),
    responses((status = 204, description = "Paused.")),
))]
async fn pause(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.redacted().pause_periodic(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Resume a periodic job from its next tick
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/periodic/{name}/resume", tag = "periodic",
    params(("name" = String, Path)),
    responses((status = 204, description = "Resumed.")),
))]
async fn resume(caller: As<Operator>, Path(name): Path<String>) -> Result<StatusCode, Problem> {
    caller.redacted().resume_periodic(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn missing(name: &str) -> Problem {
    Problem::not_found(format!("there is no periodic job `{name}`"))
}
