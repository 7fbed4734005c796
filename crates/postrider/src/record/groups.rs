//! Closes and counts groups of jobs in the caller's transaction.

use serde::{Deserialize, Serialize};

use super::{Cancellation, Recorder, Transaction, from_json};
use crate::Error;
use crate::sql::calls;

/// The state of a group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum GroupState {
    /// It cannot finish until it is closed.
    Open,
    /// It finishes once its jobs have ended.
    Closed,
    /// Its event was recorded.
    Finished,
}

/// The state of a group, and the numbers of its jobs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct GroupStatus {
    /// The state.
    pub state: GroupState,
    /// All jobs.
    pub total: i64,
    /// The jobs that are pending or running.
    pub unfinished: i64,
    /// The completed jobs.
    pub completed: i64,
    /// The discarded jobs.
    pub discarded: i64,
    /// The cancelled jobs.
    pub cancelled: i64,
}

impl Recorder {
    /// Closes a group, to which [`crate::JobRequest::group`] adds jobs. Once they have all ended,
    /// one event of `event_type` is recorded, with `name` as its subject and the counts as its
    /// data. `tenant` is empty in a single-tenant application.
    ///
    /// # Errors
    /// [`crate::ErrorKind::UndeclaredType`]; [`crate::ErrorKind::Invalid`] if the group was closed
    /// with another type. With `POSTRIDER_STRICT=1`, also if it is empty and `tenant` was plainly
    /// forgotten here or in its jobs.
    pub async fn close_group<T: Transaction>(
        &self,
        transaction: &mut T,
        name: &str,
        event_type: &str,
        tenant: &str,
    ) -> Result<(), Error> {
        let call = calls::CloseGroup {
            name: Some(name),
            event_type: Some(event_type),
            tenant: Some(tenant),
            strict: crate::strict::of_environment()?.then_some("on"),
        };

        self.call(transaction, call.into()).await?;
        Ok(())
    }

    /// Cancels the jobs of a group, which then refuses new ones. The transaction cancels up to
    /// 1,000, and engines the rest. Running jobs are asked to stop.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn cancel_group<T: Transaction>(
        &self,
        transaction: &mut T,
        name: &str,
        tenant: &str,
    ) -> Result<Cancellation, Error> {
        let call = calls::CancelGroup { name: Some(name), tenant: Some(tenant) };
        from_json(self.call(transaction, call.into()).await?.as_deref())
    }

    /// Counts the jobs of a group. Returns `None` if the tenant has no such group.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn group_status<T: Transaction>(
        &self,
        transaction: &mut T,
        name: &str,
        tenant: &str,
    ) -> Result<Option<GroupStatus>, Error> {
        let call = calls::GroupStatus { name: Some(name), tenant: Some(tenant) };
        from_json(self.call(transaction, call.into()).await?.as_deref())
    }
}
