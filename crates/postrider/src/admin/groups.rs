//! Groups of jobs: list, inspect, close, cancel.
//!
//! Counting a group reads its members unless all completed, so every count stops at a limit.

use super::Admin;
use crate::Error;
use crate::model::group::{GroupCancelled, GroupFilter};
use crate::model::page::{Page, check_limit};
use crate::store::job_group::rows::{GroupDetail, GroupSummary};

impl Admin {
    /// Returns a page of groups, newest first. On a page of 50, up to 1,000 jobs of each group
    /// are counted; a larger page counts fewer.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn groups(&self, filter: &GroupFilter) -> Result<Page<GroupSummary>, Error> {
        check_limit(filter.limit)?;
        Ok(Page::new(self.store.groups(filter).await?, filter.limit, |group| group.id))
    }

    /// Returns a group, or `None` if it does not exist. Reads up to 250,000 of its jobs.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn group(&self, id: i64) -> Result<Option<GroupDetail>, Error> {
        self.store.group(id).await
    }

    /// Like [`Admin::group`], for a tenant's group of this name.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn group_named(
        &self,
        name: &str,
        tenant: &str,
    ) -> Result<Option<GroupDetail>, Error> {
        let Some(id) = self.store.group_id(name, tenant).await? else { return Ok(None) };
        self.group(id).await
    }

    /// Cancels a group's unfinished jobs, and makes it refuse new ones. Unique jobs that existed
    /// before they joined are left alone.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn cancel_group(&self, id: i64) -> Result<GroupCancelled, Error> {
        let store = self.store.acting("group.cancel", format_args!("group/{id}"));
        store.cancel_group(id).await
    }

    /// Closes a group in a separate transaction. An unknown name is a group without jobs.
    ///
    /// # Errors
    /// See [`crate::Recorder::close_group`].
    pub async fn close_group(
        &self,
        name: &str,
        event_type: &str,
        tenant: &str,
    ) -> Result<(), Error> {
        // The audit log gets the group's id. Its name is a subject, and an erasure of that subject
        // would not find it there.
        let target = match self.store.group_id(name, tenant).await? {
            Some(id) => format!("group/{id}"),
            None => format!("type/{event_type}"),
        };
        self.store.acting("group.close", target).close_group(name, event_type, tenant).await
    }
}
