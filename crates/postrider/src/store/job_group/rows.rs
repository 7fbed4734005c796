//! Groups as operators see them. They extend the recorder's status, which `model` cannot use.

use serde::Serialize;
use time::OffsetDateTime;
use tokio_postgres::Row;

use crate::model::group::JobParent;
use crate::{Error, GroupState, GroupStatus};

postrider_core::names!(pub GroupState {
    Open = "open",
    Closed = "closed",
    Finished = "finished",
});

/// A group in a list.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct GroupSummary {
    /// The id.
    pub id: i64,
    /// The name, which is unique within the tenant.
    pub name: String,
    /// The tenant.
    pub tenant: String,
    /// The state and the counts. A job that is retried after the finish counts as it is now.
    #[serde(flatten)]
    pub status: GroupStatus,
    /// Whether only its oldest jobs were counted, so that each count is a lower bound.
    pub is_partial: bool,
    /// The type of its event, once it is closed. A group of children has none.
    pub event_type: Option<String>,
    /// Whether its jobs are the children of a step.
    pub is_of_children: bool,
    /// The job that started these children, while it has that step.
    pub parent: Option<JobParent>,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// When it was closed.
    #[serde(with = "time::serde::rfc3339::option")]
    pub closed_at: Option<OffsetDateTime>,
    /// When it was cancelled.
    #[serde(with = "time::serde::rfc3339::option")]
    pub cancelled_at: Option<OffsetDateTime>,
    /// When it finished.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
}

/// A group, with some of its jobs that have not completed.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct GroupDetail {
    /// The fields shown in lists.
    #[serde(flatten)]
    pub summary: GroupSummary,
    /// Its oldest 50 jobs that are pending or running now.
    pub unfinished_job_ids: Vec<i64>,
    /// Its oldest 50 jobs that are discarded now.
    pub discarded_job_ids: Vec<i64>,
    /// Its oldest 50 jobs that are cancelled now.
    pub cancelled_job_ids: Vec<i64>,
}

pub(super) fn summary(row: &Row) -> Result<GroupSummary, Error> {
    let count = |name: &str| row.try_get::<_, i64>(name);
    let total = count("total")?;
    let completed = count("completed")?;
    let discarded = count("discarded")?;
    let cancelled = count("cancelled")?;
    let unfinished = total - completed - discarded - cancelled;

    let closed_at = row.try_get("closed_at")?;
    let finished_at = row.try_get("finished_at")?;
    let state = match (closed_at, finished_at) {
        (_, Some(_)) => GroupState::Finished,
        (Some(_), None) => GroupState::Closed,
        (None, None) => GroupState::Open,
    };

    let is_of_children: bool = row.try_get("is_of_children")?;
    Ok(GroupSummary {
        id: row.try_get("id")?,
        name: row.try_get("name")?,
        tenant: row.try_get("tenant")?,
        status: GroupStatus { state, total, unfinished, completed, discarded, cancelled },
        is_partial: row.try_get("is_partial")?,
        event_type: if is_of_children { None } else { row.try_get("type")? },
        is_of_children,
        parent: parent(row)?,
        created_at: row.try_get("created_at")?,
        closed_at,
        cancelled_at: row.try_get("cancelled_at")?,
        finished_at,
    })
}

/// Reads a group's `id` and the columns of the part `parent_of_group`.
pub(super) fn parent(row: &Row) -> Result<Option<JobParent>, Error> {
    let Some(job_id) = row.try_get("parent_id")? else { return Ok(None) };
    Ok(Some(JobParent { job_id, step: row.try_get("parent_step")?, group_id: row.try_get("id")? }))
}
