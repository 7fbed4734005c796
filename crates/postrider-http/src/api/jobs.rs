//! `/v1/jobs`: enqueue, list, show, retry and cancel jobs.
//!
//! Returns 404 for an unknown job, and 409 if its state does not allow the action.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use postrider::admin::{
    Cancelled, ErrorGroups, JobFilter, JobJson, JobSearch, JobStep, JobSteps, JobSummary,
    ListedState, NearMiss, Page, Retried, RetryPreview, StateCount, Waiting, WithReason,
};
use postrider::fields::Given;
use postrider::{Awaited, Enqueued, Invalid, JobRequest, JobState, LogPage, log_rarely};
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::resource::{Resource, resource};
use super::trace::RequestTrace;
use super::wait;
use crate::limits::SCAN_MAX;
use crate::{
    As, Body, IdempotentBody, Operator, Path, Problem, Producer, Query, RedactedAdmin, ShownJob,
    Viewer, Web, in_utc,
};

pub(super) fn resource() -> Resource {
    resource! {
        GET "/jobs" => list,
        POST "/jobs" => enqueue,
        POST "/jobs/batch" => enqueue_many,
        GET "/jobs/counts" => counts,
        GET "/jobs/errors" => errors,
        GET "/jobs/{id}" => show,
        GET "/jobs/{id}/waiting" => waiting,
        GET "/jobs/{id}/near-misses" => near_misses,
        GET "/jobs/{id}/retry-preview" => preview_retry,
        POST "/jobs/{id}/retry" => retry,
        POST "/jobs/{id}/retry-from-step" => retry_from_step,
        GET "/jobs/{id}/steps" => steps,
        GET "/jobs/{id}/step" => step,
        GET "/jobs/{id}/log" => log,
        POST "/jobs/{id}/cancel" => cancel,
        POST "/jobs/{id}/allow" => allow,
    }
}

/// What to wait for.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct Wait {
    /// How many seconds to wait for the job to finish.
    #[cfg_attr(feature = "openapi", param(minimum = 0, maximum = 30))]
    wait: Option<u64>,
}

/// The new or existing job, and its outcome.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct EnqueueResponse {
    #[serde(flatten)]
    enqueued: Enqueued,
    /// The job's final state, if the request waited and the job finished in time.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    ended: Option<JobState>,
}

/// Enqueue a job
///
/// With `unique_by`, repeating the request while the job is waiting creates no duplicate.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/jobs", tag = "jobs",
    request_body = super::schemas::NewJobBody,
    params(
        Wait,
        ("Idempotency-Key" = Option<String>, Header,
            description = "Repeating the request with the same key within a day has no effect."),
    ),
    responses((status = 201, description = "The new or existing job.", body = EnqueueResponse)),
))]
async fn enqueue(
    caller: As<Producer>,
    State(web): State<Web>,
    headers: HeaderMap,
    Query(Wait { wait }): Query<Wait>,
    IdempotentBody { body: new, idempotency }: IdempotentBody<Given<JobRequest>>,
) -> Result<(StatusCode, Json<EnqueueResponse>), Problem> {
    let timeout = wait::timeout(wait)?;
    let job = job_of(new, &RequestTrace::of(&headers))?;
    let key = caller.request_key(&idempotency, "job").await?;
    let enqueued = caller.redacted().enqueue_request(&job, key.as_ref()).await?;

    let mut response = EnqueueResponse { enqueued, ended: None };
    if caller.listed().is_some() && !timeout.is_zero() {
        response.ended = caller.poll(timeout, || final_state(&caller, enqueued.job_id())).await;
    } else if !timeout.is_zero() {
        let ending = Box::pin(web.observer().await_job(enqueued.job_id(), timeout));
        let ended = caller.wait(ending).await;
        // A caller who lost access while waiting gets the job's id but not its outcome.
        if let Some(Awaited::Done(state)) = ended.ok().and_then(wait::result) {
            response.ended = Some(state);
        }
    }

    Ok((StatusCode::CREATED, Json(response)))
}

fn job_of(new: Given<JobRequest>, trace: &RequestTrace<'_>) -> Result<JobRequest, Invalid> {
    let mut job = new.values.into_job()?;
    for (name, value) in trace.missing_in(job.headers()) {
        job = job.header(name, value)?;
    }
    Ok(job)
}

async fn final_state(caller: &As<Producer>, id: i64) -> Result<Option<JobState>, Problem> {
    let name = caller.redacted().job(id).await?.ok_or_else(|| missing(id))?.summary.state.as_str();
    Ok(JobState::ALL.into_iter().find(|state| state.is_final() && state.as_str() == name))
}

/// Enqueue up to 10,000 jobs
///
/// The jobs are enqueued atomically and in order. To make retries safe, give each job `unique_by`.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/jobs/batch", tag = "jobs",
    request_body = Vec<super::schemas::NewJobBody>,
    responses(
        (status = 201, description = "The new or existing jobs, in request order.",
            body = Vec<Enqueued>),
    ),
))]
async fn enqueue_many(
    caller: As<Producer>,
    headers: HeaderMap,
    IdempotentBody { body: new, idempotency }: IdempotentBody<Vec<Given<JobRequest>>>,
) -> Result<(StatusCode, Json<Vec<Enqueued>>), Problem> {
    if idempotency.has_key() {
        let detail = "idempotency-key: not supported for a batch of jobs";
        let hint = "give each job `unique_by`, or enqueue them one by one";
        return Err(Problem::invalid("idempotency-key", detail).hint(hint));
    }

    let trace = RequestTrace::of(&headers);
    let jobs = (1..).zip(new).map(|(position, new): (usize, Given<JobRequest>)| {
        job_of(new, &trace).map_err(|invalid| {
            Problem::invalid(invalid.field(), format!("job {position} of the batch: {invalid}"))
        })
    });

    let jobs = jobs.collect::<Result<Vec<JobRequest>, Problem>>()?;
    Ok((StatusCode::CREATED, Json(caller.redacted().enqueue_requests(&jobs).await?)))
}

/// Which jobs to list.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct ListParams {
    /// Filter by state: `pending`, `scheduled`, `retryable`, `running`, `completed`, `discarded` or
    /// `cancelled`. `waiting` selects the scheduled jobs that are suspended in a sleep or wait.
    state: Option<String>,
    /// Filter by subscription or job kind.
    subscription: Option<String>,
    /// Filter by queue.
    queue: Option<String>,
    /// Filter by tenant.
    tenant: Option<String>,
    /// Filter by the exact subject of the job's event or wait, or the key of an enqueued job.
    subject: Option<String>,
    /// Filter by a JSON object or, ignoring case, any other text that the arguments contain.
    arguments: Option<String>,
    /// Filter by a substring of the last error, ignoring case.
    error: Option<String>,
    /// The `next` value of the previous page.
    before: Option<i64>,
    /// The maximum number of items.
    #[cfg_attr(feature = "openapi", param(minimum = 1, maximum = 1000, default = 50))]
    limit: Option<i64>,
    /// Only jobs that ended at or after this time. An unfinished job counts by its creation.
    #[serde(default, deserialize_with = "postrider::input::timestamp::optional")]
    since: Option<OffsetDateTime>,
    /// Only jobs that ended before this time. An unfinished job counts by its creation.
    #[serde(default, deserialize_with = "postrider::input::timestamp::optional")]
    until: Option<OffsetDateTime>,
    /// Leave out the jobs that a step has started as its children.
    no_children: Option<bool>,
    /// Filter by why the job or its last attempt has ended, such as `expired` or `crashed`.
    reason: Option<String>,
}

impl ListParams {
    fn read(self) -> Result<(JobFilter, JobSearch), Problem> {
        let listed = self.state.map_or(Ok(ListedState::default()), |word| word.parse())?;
        let filter = JobFilter {
            state: listed.state,
            subscription: self.subscription,
            queue: self.queue,
            tenant: self.tenant,
            before: self.before,
            limit: self.limit.unwrap_or(50),
            look_max: Some(SCAN_MAX),
        };
        let search = JobSearch::default()
            .subject(self.subject)
            .arguments(self.arguments)
            .error(self.error)
            .reason(self.reason.map(|name| name.parse()).transpose()?)
            .waiting(listed.only_waiting)
            .no_children(self.no_children.unwrap_or_default())
            .since(self.since.map(|at| in_utc("since", at)).transpose()?)
            .until(self.until.map(|at| in_utc("until", at)).transpose()?);
        Ok((filter, search))
    }
}

/// List jobs, newest first
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs", tag = "jobs",
    params(ListParams),
    responses(
        (status = 200, description = "A page of jobs.", body = Page<JobSummary>),
        (status = 414, description = "The encoded URL is over 64 KiB. There is no body."),
    ),
))]
async fn list(
    caller: As<Viewer>,
    Query(params): Query<ListParams>,
) -> Result<Json<Page<WithReason<JobSummary>>>, Problem> {
    let (filter, search) = params.read()?;
    let Page { items, next } = caller.redacted().search_jobs(&filter, &search).await?;

    let ids = Vec::from_iter(items.iter().map(|job| job.id));
    let mut reasons = caller.redacted().job_reasons(&ids).await?;
    let items = items.into_iter().map(|item| WithReason { reason: reasons.remove(&item.id), item });
    Ok(Json(Page { items: items.collect(), next }))
}

/// Group the errors of the newest 1,000 matching jobs, largest group first
///
/// The state defaults to `discarded`. Discarded jobs that expired, or were skipped or erased, are
/// examined only with `reason`.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs/errors", tag = "jobs",
    params(ListParams),
    responses(
        (status = 200, description = "The groups of similar errors.", body = ErrorGroups),
        (status = 414, description = "The encoded URL is over 64 KiB. There is no body."),
    ),
))]
async fn errors(
    caller: As<Viewer>,
    Query(params): Query<ListParams>,
) -> Result<Json<ErrorGroups>, Problem> {
    let (filter, search) = params.read()?;
    Ok(Json(caller.redacted().job_errors(&filter, &search).await?))
}

/// Which jobs to count.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct CountParams {
    /// Filter by subscription or job kind.
    subscription: Option<String>,
    /// Filter by queue.
    queue: Option<String>,
    /// Whether to count only the jobs that are for workers. This leaves out sinks, webhooks and
    /// pull clients, and the pending jobs of a paused subscription or queue.
    for_workers: Option<bool>,
}

/// Count the jobs in each state, up to 10,000
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs/counts", tag = "jobs",
    params(CountParams),
    responses((status = 200, description = "One count per state.", body = Vec<StateCount>)),
))]
async fn counts(
    caller: As<Viewer>,
    Query(CountParams { subscription, queue, for_workers }): Query<CountParams>,
) -> Result<Json<Vec<StateCount>>, Problem> {
    let admin = caller.redacted();
    let subscription = subscription.as_deref();
    let queue = queue.as_deref();

    let counts = match for_workers {
        Some(true) => admin.job_counts_for_workers(subscription, queue).await?,
        Some(false) | None => admin.job_counts(subscription, queue).await?,
    };

    if counts.iter().all(|count| count.jobs.at_least == 0) {
        warn_of_unknown_names(&caller, subscription, queue).await?;
    }
    Ok(Json(counts))
}

/// Logs a name that nothing has, because an autoscaler with a typo in its query stops all workers.
/// The request still succeeds, since a worker that has never run may declare that name later.
async fn warn_of_unknown_names(
    caller: &As<Viewer>,
    subscription: Option<&str>,
    queue: Option<&str>,
) -> Result<(), Problem> {
    let admin = caller.redacted();

    if let Some(name) = subscription
        && admin.subscription(name).await?.is_none()
    {
        log_rarely!(warn, cause = "", ?name, "asked for the counts of an unknown subscription");
    }
    if let Some(name) = queue
        && admin.queues().await?.iter().all(|known| known.name != name)
    {
        log_rarely!(warn, cause = "", ?name, "asked for the counts of a queue that nothing uses");
    }
    Ok(())
}

/// Explain what a job is waiting for, and until when
///
/// Returns 409 for a job that is running or finished.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs/{id}/waiting", tag = "jobs",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The reason for the wait.", body = Waiting)),
))]
async fn waiting(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<Waiting>, Problem> {
    if let Some(found) = caller.redacted().waiting(&[id]).await?.remove(&id) {
        return Ok(Json(found));
    }
    Err(refusal(&caller, id).await)
}

/// List the events that nearly ended a job's wait
///
/// Concerns its latest wait that is open or has timed out, and gives the newest event for each
/// reason. Events of other tenants and types are searched among the newest 10,000. The answer names
/// other tenants, so do not pass it on to one.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs/{id}/near-misses", tag = "jobs",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The near misses.", body = Vec<NearMiss>)),
))]
async fn near_misses(
    caller: As<Viewer>,
    Path(id): Path<i64>,
) -> Result<Json<Vec<NearMiss>>, Problem> {
    caller.redacted().job(id).await?.ok_or_else(|| missing(id))?;
    Ok(Json(caller.redacted().near_misses(id).await?))
}

/// Explains why a job has no answer: it does not exist, or is in the wrong state.
async fn refusal(caller: &As<Viewer>, id: i64) -> Problem {
    match caller.redacted().job(id).await {
        Ok(Some(job)) => Problem::conflict(format!("job {id} is {}", job.summary.state)),
        Ok(None) => missing(id),
        Err(error) => error.into(),
    }
}

/// Show one job with its attempts and its event
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs/{id}", tag = "jobs",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The job.", body = postrider::admin::JobDetail)),
))]
async fn show(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<JobJson>, Problem> {
    let ShownJob { detail, context, .. } = load(&caller, id).await?;
    Ok(Json(JobJson::new(detail, context)))
}

/// Show a job's steps, including failed ones, with its progress, parent, children and groups
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs/{id}/steps", tag = "jobs",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The job's steps.", body = JobSteps)),
))]
async fn steps(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<JobSteps>, Problem> {
    Ok(Json(load(&caller, id).await?.steps))
}

/// Where to read a log.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct LogParams {
    /// The number of the last entry that you have.
    #[cfg_attr(feature = "openapi", param(minimum = 0, default = 0))]
    after: Option<i32>,
}

/// Read the log that a job's handlers have written
///
/// Go on from the last entry until a page `is_last`.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs/{id}/log", tag = "jobs",
    params(("id" = i64, Path), LogParams),
    responses((status = 200, description = "The next entries.", body = LogPage)),
))]
async fn log(
    caller: As<Viewer>,
    Path(id): Path<i64>,
    Query(LogParams { after }): Query<LogParams>,
) -> Result<Json<LogPage>, Problem> {
    let page = caller.redacted().job_log(id, after.unwrap_or_default()).await?;
    page.map(Json).ok_or_else(|| missing(id))
}

/// Which step to show.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct StepParams {
    /// The name of the step.
    step: String,
}

/// Show one step of a job with its whole result
///
/// Use it for a step that has `omitted_bytes` among the job's steps. Returns 404 if the job has no
/// such step.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs/{id}/step", tag = "jobs",
    params(("id" = i64, Path), StepParams),
    responses((status = 200, description = "The step.", body = JobStep)),
))]
async fn step(
    caller: As<Viewer>,
    Path(id): Path<i64>,
    Query(StepParams { step }): Query<StepParams>,
) -> Result<Json<JobStep>, Problem> {
    caller.redacted().job_step(id, &step).await?.map(Json).ok_or_else(|| missing(id))
}

async fn load(caller: &As<Viewer>, id: i64) -> Result<ShownJob, Problem> {
    caller.redacted().job_with_parts(id).await?.ok_or_else(|| missing(id))
}

/// Which retry to preview.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
struct PreviewParams {
    /// The first step to run again. Omit it for a plain retry.
    step: Option<String>,
    /// Whether the retry passes over the event that this step has waited for.
    #[serde(default)]
    pass_over_event: bool,
}

/// Say which steps a retry would run again, and what speaks against it
///
/// Returns 409 for a job that is running or completed, and 404 if it has no such step.
#[cfg_attr(feature = "openapi", utoipa::path(
    get, path = "/jobs/{id}/retry-preview", tag = "jobs",
    params(("id" = i64, Path), PreviewParams),
    responses((status = 200, description = "What a retry would do.", body = RetryPreview)),
))]
async fn preview_retry(
    caller: As<Viewer>,
    Path(id): Path<i64>,
    Query(PreviewParams { step, pass_over_event }): Query<PreviewParams>,
) -> Result<Json<RetryPreview>, Problem> {
    match preview(caller.redacted(), id, step.as_deref(), pass_over_event).await? {
        Some(preview) => Ok(Json(preview)),
        None => Err(refusal(&caller, id).await),
    }
}

async fn preview(
    admin: &RedactedAdmin,
    id: i64,
    step: Option<&str>,
    passes_over_event: bool,
) -> Result<Option<RetryPreview>, postrider::Error> {
    match step {
        _ if !passes_over_event => admin.preview_retry(id, step).await,
        Some(wait) => admin.preview_retry_past_event(id, wait).await,
        None => Err(Invalid::new("pass_over_event", "needs the name of a wait in `step`").into()),
    }
}

/// The result of a retry, and any warning. The OpenAPI document adds that to the result's schema.
#[derive(Serialize)]
pub(super) struct Warned<T> {
    #[serde(flatten)]
    pub(super) result: T,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) warning: Option<String>,
}

/// Run a waiting job now, or retry a discarded or cancelled job
///
/// Finished steps are not repeated, and a sleep or wait keeps its deadline. Preview the retry of a
/// discarded job first: if its discard event has gone out, its work may have been compensated.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/jobs/{id}/retry", tag = "jobs",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The job is due now.", body = Retried)),
))]
async fn retry(
    caller: As<Operator>,
    Path(id): Path<i64>,
) -> Result<Json<Warned<Retried>>, Problem> {
    retry_job(&caller, id, None, false).await
}

/// Where a job starts again.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct FromStep {
    /// The name of the first step to run again.
    step: String,
    /// Whether to pass over the event that this step has waited for, so that it takes the next.
    #[serde(default)]
    pass_over_event: bool,
}

/// Retry a job from one of its steps
///
/// Forgets that step and all later ones, so that their work is done again. Returns 404 and changes
/// nothing if the job has no such step. A wait gets its event again, unless you pass over that, or
/// the job's last attempt has failed because the event does not fit its type.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/jobs/{id}/retry-from-step", tag = "jobs",
    request_body = FromStep,
    params(("id" = i64, Path)),
    responses((status = 200, description = "The job is due now.", body = Retried)),
))]
async fn retry_from_step(
    caller: As<Operator>,
    Path(id): Path<i64>,
    Body(from): Body<FromStep>,
) -> Result<Json<Warned<Retried>>, Problem> {
    retry_job(&caller, id, Some(&from.step), from.pass_over_event).await
}

async fn retry_job(
    caller: &As<Operator>,
    id: i64,
    step: Option<&str>,
    passes_over_event: bool,
) -> Result<Json<Warned<Retried>>, Problem> {
    let admin = caller.redacted();
    let warning = preview(admin, id, step, passes_over_event).await?.and_then(|it| it.warning);
    let result = match step {
        Some(wait) if passes_over_event => admin.retry_job_past_event(id, wait).await?,
        Some(step) => admin.retry_job_from(id, step).await?,
        None => admin.retry_job(id).await?,
    };

    let why = match result {
        Retried::NotFound => return Err(missing(id)),
        Retried::Conflict(state) => format!("job {id} is {}", state.as_str()),
        Retried::EventGone => format!("the payload of job {id} has expired or was erased"),
        Retried::SubscriptionDeleted => format!("the subscription of job {id} was deleted"),
        Retried::DueNow | Retried::WasDue | Retried::Revived => {
            return Ok(Json(Warned { result, warning }));
        }
    };
    Err(Problem::conflict(why))
}

/// Cancel a job
///
/// A waiting job is cancelled immediately. A running job is asked to stop.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/jobs/{id}/cancel", tag = "jobs",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The result.", body = Cancelled)),
))]
async fn cancel(caller: As<Operator>, Path(id): Path<i64>) -> Result<Json<Cancelled>, Problem> {
    match caller.redacted().cancel_job(id).await? {
        Cancelled::NotFound => Err(missing(id)),
        Cancelled::AlreadyFinished(state) => {
            Err(Problem::conflict(format!("job {id} is already {}", state.as_str())))
        }
        cancelled => Ok(Json(cancelled)),
    }
}

/// Let a held job go on, although its code has changed
///
/// It may then repeat finished work. Its steps say what it would do, under `differences`. Returns
/// 409 if the job is not held.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/jobs/{id}/allow", tag = "jobs",
    params(("id" = i64, Path)),
    responses((status = 200, description = "The job is due now.", body = Retried)),
))]
async fn allow(caller: As<Operator>, Path(id): Path<i64>) -> Result<Json<Retried>, Problem> {
    let admin = caller.redacted();
    if admin.allow_job(id).await? {
        return Ok(Json(Retried::DueNow));
    }

    admin.job(id).await?.ok_or_else(|| missing(id))?;
    Err(Problem::conflict(format!("job {id} is not held")))
}

fn missing(id: i64) -> Problem {
    Problem::not_found(format!("there is no job {id}"))
}
