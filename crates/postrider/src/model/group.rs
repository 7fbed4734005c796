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
    /// Only groups below this id: `Page::next` of the previous page.
    pub before: Option<i64>,
    /// The page size, 1 to [`crate::admin::PAGE_MAX`]. Defaults to 50.
    pub limit: i64,
}

impl GroupFilter {
    /// Selects the groups of one tenant, or of all.
    #[must_use]
    pub fn of(tenant: Option<String>) -> Self {
        Self { tenant, name: None, unfinished: false, before: None, limit: 50 }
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

/// The signs that waits are not woken, or that groups do not finish.
#[derive(Debug)]
pub(crate) struct Stalls {
    /// The age of the oldest due wake-up, if that is over a minute.
    pub(crate) overdue_ms: Option<i64>,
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
