//! `/v1/jobs/bulk`: one action for many jobs, with a preview.
//!
//! How it fails: 400 for a state that the action cannot have. Invariant: where there are more jobs
//! than one request has time for, it says how far it came, and the next one goes on from there.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use axum::Json;
use postrider::admin::{BulkAction, JobSelection};
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::{As, Body, Operator, Problem, Stint, Viewer, Web, for_a_while, in_utc};

/// How long one request counts or acts.
const WITHIN: Duration = Duration::from_secs(20);

pub(super) fn router() -> OpenApiRouter<Web> {
    OpenApiRouter::new().routes(routes!(preview)).routes(routes!(act))
}

/// What to do with many jobs.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum Action {
    /// Run them now, or bring them back.
    Retry,
    /// Call them off.
    Cancel,
    /// Give them another time; needs `run_at`.
    Move,
    /// Forget finished ones before their retention is over.
    Purge,
}

/// An action and the jobs that are meant. What is left out is not asked for.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Bulk {
    action: Action,
    /// The new time, for `move`.
    #[serde(default, deserialize_with = "postrider::input::timestamp::optional")]
    run_at: Option<OffsetDateTime>,
    /// The name of their subscription or kind.
    subscription: Option<String>,
    /// Where they stand; any state that the action can have when left out.
    #[serde(default)]
    states: Vec<String>,
    /// Their owner.
    tenant: Option<String>,
    /// A part of their last error, in any case.
    error: Option<String>,
    /// Only those that were made before.
    #[serde(default, deserialize_with = "postrider::input::timestamp::optional")]
    created_before: Option<OffsetDateTime>,
    /// `next` of the answer before, to go on from there.
    after: Option<String>,
}

impl Bulk {
    fn read(self) -> Result<(BulkAction, JobSelection), Problem> {
        let action = match (self.action, self.run_at) {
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
        };
        let states: Result<Vec<_>, _> = self.states.iter().map(|word| word.parse()).collect();
        let (subscription, tenant, error) = (self.subscription, self.tenant, self.error);
        let created_before = self.created_before.map(|at| in_utc("created_before", at));
        let (created_before, after) = (created_before.transpose()?, self.after);
        let states = states?;
        let selection = JobSelection { subscription, states, tenant, error, created_before, after };
        Ok((action, selection))
    }
}

/// How many jobs an action changed, or would.
#[derive(Debug, Serialize, ToSchema)]
struct Changed {
    /// The count, or how far it came within twenty seconds.
    jobs: i64,
    /// Whether that is all.
    is_all: bool,
    /// If not, the same request goes on with this as `after`.
    next: Option<String>,
    /// How many selected jobs were skipped because open transactions hold them, if any. Repeat the
    /// request to change them.
    #[serde(skip_serializing_if = "Option::is_none")]
    left: Option<i64>,
}

impl From<Stint> for Changed {
    fn from(Stint { jobs, next }: Stint) -> Self {
        Self { jobs, is_all: next.is_none(), next, left: None }
    }
}

/// Count the jobs that an action would change
#[utoipa::path(post, path = "/jobs/bulk/preview", tag = "jobs", request_body = Bulk, responses(
    (status = 200, description = "How many there are now.", body = Changed),
))]
async fn preview(caller: As<Viewer>, Body(bulk): Body<Bulk>) -> Result<Json<Changed>, Problem> {
    caller.check_search(bulk.error.as_deref())?;
    let ((action, selection), admin) = (bulk.read()?, caller.admin());
    let counted = for_a_while(WITHIN, |notes| {
        admin.preview_jobs(action, &selection, move |progress| notes.take(progress))
    });
    Ok(Json(counted.await?.into()))
}

/// Retry, cancel, move or purge many jobs
///
/// In batches of 1,000, each a transaction, for twenty seconds at most: pass `next` of the answer
/// as `after` until it is null. Jobs that are made after the start are not meant.
#[utoipa::path(post, path = "/jobs/bulk", tag = "jobs", request_body = Bulk, responses(
    (status = 200, description = "How many were changed.", body = Changed),
))]
async fn act(caller: As<Operator>, Body(bulk): Body<Bulk>) -> Result<Json<Changed>, Problem> {
    let ((action, selection), admin) = (bulk.read()?, caller.admin());
    let left = AtomicI64::new(0);
    let (selection, held) = (&selection, &left);
    let changed = for_a_while(WITHIN, |notes| async move {
        let progress = move |progress, left| {
            held.store(left, Ordering::Relaxed);
            notes.take(progress);
        };
        let done = admin.change_jobs(action, selection, progress).await?;
        Ok(done.jobs)
    });
    let changed = Changed::from(changed.await?);
    let left = Some(left.into_inner()).filter(|left| *left > 0);
    Ok(Json(Changed { left, ..changed }))
}
