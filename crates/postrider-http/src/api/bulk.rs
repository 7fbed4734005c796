//! `/v1/jobs/bulk`: one action for many jobs, with a preview.
//!
//! Returns 400 for a state that the action does not apply to. A request that runs out of time
//! reports its progress, and the next request continues from there.

use std::time::Duration;

use axum::Json;
use postrider::admin::{BulkAction, JobSelection};
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::resource::{Resource, resource};
use crate::{As, Body, BulkOutcome, Operator, Problem, Viewer, in_utc};

/// The time limit for counting or changing jobs in one request.
const WITHIN: Duration = Duration::from_secs(20);

pub(super) fn resource() -> Resource {
    resource! {
        POST "/jobs/bulk/preview" => preview,
        POST "/jobs/bulk" => act,
        POST "/jobs/bulk/ids" => act_by_id,
    }
}

/// The action to apply to the selected jobs.
#[derive(Debug, Clone, Copy, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
enum Action {
    /// Run waiting jobs now, and retry discarded or cancelled jobs.
    Retry,
    /// Cancel the jobs.
    Cancel,
    /// Reschedule the jobs; requires `run_at`.
    Move,
    /// Delete finished jobs before their retention period ends.
    Purge,
}

impl Action {
    fn read(self, run_at: Option<OffsetDateTime>) -> Result<BulkAction, Problem> {
        Ok(match (self, run_at) {
            (Action::Retry, None) => BulkAction::Retry,
            (Action::Cancel, None) => BulkAction::Cancel,
            (Action::Purge, None) => BulkAction::Purge,
            (Action::Move, Some(run_at)) => BulkAction::Move { run_at: in_utc("run_at", run_at)? },
            (Action::Move, None) => {
                return Err(Problem::invalid("run_at", "run_at: `move` needs the new time"));
            }
            (_, Some(_)) => {
                return Err(Problem::invalid("run_at", "run_at: only `move` takes a time"));
            }
        })
    }
}

/// An action and the filters that select its jobs. An omitted filter matches every job.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct Bulk {
    action: Action,
    /// The new time, for `move`.
    #[serde(default, deserialize_with = "postrider::input::timestamp::optional")]
    run_at: Option<OffsetDateTime>,
    /// Filter by subscription or job kind.
    subscription: Option<String>,
    /// Filter by state. Defaults to every state that the action applies to.
    #[serde(default)]
    states: Vec<String>,
    /// Filter by tenant.
    tenant: Option<String>,
    /// Filter by a substring of the last error, ignoring case.
    error: Option<String>,
    /// Only jobs created before this time.
    #[serde(default, deserialize_with = "postrider::input::timestamp::optional")]
    created_before: Option<OffsetDateTime>,
    /// The `next` value of the previous response.
    after: Option<String>,
}

impl Bulk {
    fn read(self) -> Result<(BulkAction, JobSelection), Problem> {
        let action = self.action.read(self.run_at)?;
        let created_before = self.created_before.map(|at| in_utc("created_before", at));
        let created_before = created_before.transpose()?;
        let states = self.states.iter().map(|word| word.parse()).collect::<Result<_, _>>()?;

        let Self { subscription, tenant, error, after, .. } = self;
        Ok((action, JobSelection { subscription, states, tenant, error, created_before, after }))
    }
}

/// The number of jobs that an action changed or would change.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
struct Changed {
    /// The count, which is partial if the request reached its twenty-second limit.
    jobs: i64,
    /// Whether the count is complete.
    is_all: bool,
    /// If the count is partial, repeat the request with this value as `after`.
    next: Option<String>,
    /// How many selected jobs were skipped because open transactions hold them, if any. Repeat the
    /// request to change them.
    #[serde(skip_serializing_if = "Option::is_none")]
    left: Option<i64>,
    /// For a retry, a warning if it leaves jobs out, breaks an order or a deadline, or follows a
    /// discard event.
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
}

impl From<BulkOutcome> for Changed {
    fn from(BulkOutcome { jobs, next }: BulkOutcome) -> Self {
        Self { jobs, is_all: next.is_none(), next, left: None, warning: None }
    }
}

/// Count the jobs that an action would change
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/jobs/bulk/preview", tag = "jobs",
    request_body = Bulk,
    responses((status = 200, description = "The number of matching jobs.", body = Changed)),
))]
async fn preview(caller: As<Viewer>, Body(bulk): Body<Bulk>) -> Result<Json<Changed>, Problem> {
    let (action, selection) = bulk.read()?;
    let counted = caller.redacted().preview_jobs(action, &selection, WITHIN).await?;
    let warning = caller.redacted().bulk_warning(action, &selection).await?;
    Ok(Json(Changed { warning, ..counted.into() }))
}

/// Retry, cancel, move or purge many jobs
///
/// Works in transactions of 1,000 jobs for up to twenty seconds. Pass the response's `next` as
/// `after` until it is null. Jobs created after the start are not affected.
///
/// A retry leaves out the jobs with the reason `expired`, `skipped`, `replaced` or `obsolete`.
/// Select such a job by its id, or unless it was skipped, by its whole `error`.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/jobs/bulk", tag = "jobs",
    request_body = Bulk,
    responses((status = 200, description = "The number of changed jobs.", body = Changed)),
))]
async fn act(caller: As<Operator>, Body(bulk): Body<Bulk>) -> Result<Json<Changed>, Problem> {
    let (action, selection) = bulk.read()?;
    let warning = caller.redacted().bulk_warning(action, &selection).await?;
    let (changed, left) = caller.redacted().change_jobs(action, &selection, WITHIN).await?;
    Ok(Json(Changed { left: (left > 0).then_some(left), warning, ..changed.into() }))
}

/// An action and the ids of its jobs.
#[derive(Debug, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
struct BulkById {
    action: Action,
    /// The new time, for `move`.
    #[serde(default, deserialize_with = "postrider::input::timestamp::optional")]
    run_at: Option<OffsetDateTime>,
    /// Up to 200 job ids.
    ids: Vec<i64>,
}

/// Retry, cancel, move or purge jobs by id
///
/// Unknown jobs, and jobs in a state that the action does not apply to, are ignored.
#[cfg_attr(feature = "openapi", utoipa::path(
    post, path = "/jobs/bulk/ids", tag = "jobs",
    request_body = BulkById,
    responses((status = 200, description = "The number of changed jobs.", body = Changed)),
))]
async fn act_by_id(
    caller: As<Operator>,
    Body(bulk): Body<BulkById>,
) -> Result<Json<Changed>, Problem> {
    let action = bulk.action.read(bulk.run_at)?;
    let warning = match action {
        BulkAction::Retry => caller.redacted().retry_warning(&bulk.ids).await?,
        _ => None,
    };

    let done = caller.redacted().change_jobs_by_id(action, &bulk.ids).await?;
    let left = Some(done.left).filter(|left| *left > 0);
    Ok(Json(Changed { jobs: done.jobs, is_all: true, next: None, left, warning }))
}
