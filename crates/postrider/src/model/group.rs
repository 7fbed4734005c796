//! Groups of jobs: filters, names, and the signs of a stall.

use serde::Serialize;

/// Which groups to list. Fields that are `None` match everything.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct GroupFilter {
    /// The tenant.
    pub tenant: Option<String>,
    /// The exact name. Without a tenant, it finds only the group that has none.
    pub name: Option<String>,
    /// Whether to list only open and closed groups.
    pub unfinished: bool,
    /// Whether to list the groups of jobs' children too. A name finds such a group in any case.
    pub children: bool,
    /// Only groups below this id: `Page::next` of the previous page.
    pub before: Option<i64>,
    /// The page size, 1 to [`crate::admin::PAGE_MAX`]. Defaults to 50.
    pub limit: i64,
}

impl GroupFilter {
    /// Selects the groups of one tenant, or of all.
    #[must_use]
    pub fn of(tenant: Option<String>) -> Self {
        Self { tenant, name: None, unfinished: false, children: false, before: None, limit: 50 }
    }
}

/// A group to which a job belongs.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct GroupName {
    /// The group's id.
    pub id: i64,
    /// The group's name within the job's tenant.
    pub name: String,
}

/// The job and the step that started some children.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JobParent {
    /// The parent's id.
    pub job_id: i64,
    /// The name of the parent's step.
    pub step: String,
    /// The group of all children of that step.
    pub group_id: i64,
}

/// The result of cancelling a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result")]
#[non_exhaustive]
pub enum GroupCancelled {
    /// Its unfinished jobs are cancelled or asked to stop: 1,000 at once, and the rest by engines.
    Cancelled,
    /// The group has already finished.
    AlreadyFinished,
    /// There is no such group.
    NotFound,
}

/// The signs that waits are not woken, or that groups do not finish.
#[derive(Debug)]
pub(crate) struct Stalls {
    /// The age of the oldest due wake-up, if that is over a minute.
    pub(crate) overdue_ms: Option<i64>,
    /// The suspended jobs whose wait is over, but that nothing will wake.
    pub(crate) unwoken: Vec<i64>,
    /// The closed groups whose jobs all ended over a minute ago.
    pub(crate) closed: Vec<i64>,
    /// The groups that have been open for a day, and have no unfinished job.
    pub(crate) open: Vec<i64>,
    /// Whether the groups were too many or too large to check them all.
    pub(crate) is_partial: bool,
}

impl Stalls {
    /// How long a wake-up or the end of a group may take.
    pub(crate) const AFTER_MS: i64 = 60_000;
}
