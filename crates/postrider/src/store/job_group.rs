//! Tables `job_group` and `group_member`.

pub(crate) mod rows;

use rows::{GroupDetail, GroupSummary, parent, summary};

use super::Store;
use crate::Error;
use crate::model::group::{GroupCancelled, GroupFilter, GroupName, JobParent, Stalls};
use crate::sql;

/// The members that are read for a page, of which each group gets an equal share.
const PAGE_MEMBERS_MAX: i64 = 50_000;
/// The members that are read for a single group.
const MEMBERS_MAX: i64 = 250_000;
/// The members that are named in each state.
const MEMBERS_NAMED: i32 = 50;
/// The groups that are named for a job.
const GROUPS_NAMED: i64 = 20;

impl Store {
    /// Checks some of the groups whose wake-ups have an id above `after`, and finishes those whose
    /// jobs have all ended. Returns where to continue: 0 after the last wake-up.
    pub(crate) async fn finish_groups(&self, after: i64) -> Result<i64, Error> {
        Ok(self.only_row(sql::GroupsFinish { after_id: &after }).await?.try_get("after")?)
    }

    /// A page of groups with one extra row, newest first. The limit must be positive.
    pub(crate) async fn groups(&self, filter: &GroupFilter) -> Result<Vec<GroupSummary>, Error> {
        let GroupFilter { tenant, name, unfinished, children, before, limit } = filter;
        // A name without a tenant means the empty tenant, because no index finds a name in all
        // tenants.
        let tenant = tenant.as_deref().or(name.as_ref().map(|_| ""));

        let rows = limit + 1;
        let members = PAGE_MEMBERS_MAX / limit;
        let with_children = *children || name.is_some();

        let query = sql::GroupList {
            id: &None::<i64>,
            tenant: &tenant,
            name,
            below_id: before,
            only_unfinished: unfinished,
            with_children: &with_children,
            rows_max: &rows,
            members_max: &members,
            named_max: &0_i32,
        };
        self.query(query).await?.iter().map(summary).collect()
    }

    pub(crate) async fn group(&self, id: i64) -> Result<Option<GroupDetail>, Error> {
        let any = None::<&str>;
        let query = sql::GroupList {
            id: &id,
            tenant: &any,
            name: &any,
            below_id: &None::<i64>,
            only_unfinished: &false,
            with_children: &true,
            rows_max: &1_i64,
            members_max: &MEMBERS_MAX,
            named_max: &MEMBERS_NAMED,
        };
        let rows = self.query(query).await?;

        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some(GroupDetail {
            summary: summary(row)?,
            unfinished_job_ids: row.try_get("unfinished_ids")?,
            discarded_job_ids: row.try_get("discarded_ids")?,
            cancelled_job_ids: row.try_get("cancelled_ids")?,
        }))
    }

    pub(crate) async fn group_id(&self, name: &str, tenant: &str) -> Result<Option<i64>, Error> {
        let rows = self.query(sql::GroupFind { name: &name, tenant: &tenant }).await?;
        Ok(rows.first().map(|row| row.try_get("id")).transpose()?)
    }

    /// A job's parent, and its groups other than that of the parent's children.
    pub(super) async fn groups_of_job(
        &self,
        job: i64,
    ) -> Result<(Option<JobParent>, Vec<GroupName>), Error> {
        let mut job_parent = None;
        let mut groups = Vec::new();
        for row in &self.query(sql::GroupsOfJob { job_id: &job, rows_max: &GROUPS_NAMED }).await? {
            match parent(row)? {
                Some(found) => job_parent = Some(found),
                None => {
                    groups.push(GroupName { id: row.try_get("id")?, name: row.try_get("name")? });
                }
            }
        }
        Ok((job_parent, groups))
    }

    pub(crate) async fn cancel_group(&self, id: i64) -> Result<GroupCancelled, Error> {
        let rows = self.query(sql::GroupCancel { id: &id }).await?;
        Ok(match rows.first().map(|row| row.try_get("outcome")).transpose()? {
            Some("cancelled") => GroupCancelled::Cancelled,
            Some("already_finished") => GroupCancelled::AlreadyFinished,
            _ => GroupCancelled::NotFound,
        })
    }

    pub(crate) async fn close_group(
        &self,
        name: &str,
        event_type: &str,
        tenant: &str,
    ) -> Result<(), Error> {
        let query = sql::GroupClose {
            name: &name,
            event_type: &event_type,
            tenant: &tenant,
            is_strict: &crate::strict::of_environment()?,
        };
        self.query(query).await.map(drop)
    }

    /// Looks for stalled waits and groups. A thorough search includes open and larger groups.
    pub(crate) async fn stalls(&self, is_thorough: bool) -> Result<Stalls, Error> {
        let members: i64 = if is_thorough { 10_000 } else { 1_000 };
        let query = sql::AlertWaits { includes_unwoken: &is_thorough, members_max: &members };
        let row = self.only_row(query).await?;

        let overdue_ms: i64 = row.try_get("overdue_ms")?;
        Ok(Stalls {
            overdue_ms: (overdue_ms > Stalls::AFTER_MS).then_some(overdue_ms),
            unwoken: row.try_get("unwoken")?,
            closed: row.try_get("closed")?,
            open: row.try_get("open")?,
            is_partial: row.try_get("is_partial")?,
        })
    }
}
