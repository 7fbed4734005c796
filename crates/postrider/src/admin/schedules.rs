//! The schedules that applications have set: list and delete.

use super::Admin;
use crate::model::page::{Page, check_limit};
use crate::model::schedule::ScheduleFilter;
use crate::{Error, ErrorKind, ScheduleInfo};

impl Admin {
    /// Returns a page of schedules, newest first.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn schedules(&self, filter: &ScheduleFilter) -> Result<Page<ScheduleInfo>, Error> {
        check_limit(filter.limit)?;
        let items = self.store.schedules(filter).await?;
        Ok(Page::new(items, filter.limit, |schedule| schedule.id))
    }

    /// Returns the tenant of a schedule, if it exists.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn schedule_tenant(&self, id: i64) -> Result<Option<String>, Error> {
        self.store.schedule_tenant(id).await
    }

    /// Deletes a schedule. The jobs that it has enqueued stay.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the schedule does not exist.
    pub async fn delete_schedule(&self, id: i64) -> Result<(), Error> {
        let store = self.store.acting("schedule.delete", format_args!("schedule/{id}"));
        if store.delete_schedule(id).await? {
            return Ok(());
        }

        Err(Error::new(ErrorKind::NotFound, format!("there is no schedule {id}"))
            .with_hint("see: postrider schedules list"))
    }
}
