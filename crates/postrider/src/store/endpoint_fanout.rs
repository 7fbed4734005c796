//! Table `endpoint_fanout`: turning an event into one delivery for each endpoint.
//!
//! The statement that creates the deliveries also settles the job of the event.

use time::OffsetDateTime;
use tokio_postgres::Row;

use super::endpoint::one;
use super::{Call, Param, Store};
use crate::Error;
use crate::model::attempt::AttemptOutcome;
use crate::model::scan_bounds::Since;

/// The result of one expansion pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Expanded {
    pub(crate) events: i64,
    pub(crate) deliveries: i64,
    /// Whether an event has more endpoints than the pass took.
    pub(crate) has_more: bool,
    /// The priority and due time of the first event's job.
    pub(crate) head: Option<(i16, OffsetDateTime)>,
}

impl Expanded {
    /// Reads the result of [`Store::expansion`], and counts its completed jobs.
    pub(crate) fn of(store: &Store, rows: &[Row]) -> Result<Self, Error> {
        let row = one(rows)?;
        store.count_untimed(row.try_get("completed")?, AttemptOutcome::Completed);
        let priority: Option<i16> = row.try_get("head_priority")?;
        Ok(Self {
            head: priority.zip(row.try_get("head_due_at")?),
            events: row.try_get("events")?,
            deliveries: row.try_get("deliveries")?,
            has_more: row.try_get("has_more")?,
        })
    }
}

impl Store {
    /// The call that expands up to `events` fan-out jobs into at most `endpoints` deliveries each,
    /// scanning from the bounds `from`.
    pub(crate) fn expansion(&self, (events, endpoints): (i64, i64), from: Since) -> Call<'_> {
        let shift = Box::new(self.clock.shift());
        let from = Box::new(from.to_vec());
        Call {
            statement: &self.statements.endpoint_expand,
            values: vec![Box::new(events), Box::new(endpoints), shift, from],
        }
    }

    /// Postpones the job whose expansion fails.
    pub(crate) async fn put_off_expansion(&self, error: &str) -> Result<(), Error> {
        let error = postrider_core::text::storable(error);
        let params: &[Param<'_>] = &[&error, &self.clock.shift()];
        self.query(&self.statements.endpoint_expand_put_off, params).await?;
        Ok(())
    }
}
