//! Table `endpoint_fanout`: turning an event into one delivery for each endpoint.
//!
//! The statement that creates the deliveries also settles the job of the event.

use time::OffsetDateTime;
use tokio_postgres::Row;

use super::Store;
use super::endpoint::one;
use crate::Error;
use crate::model::attempt::AttemptOutcome;
use crate::sql::{self, Query};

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
    /// Reads the result of an [`Expansion`], and counts its completed jobs.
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

/// One pass that turns fan-out jobs into deliveries.
pub(crate) struct Expansion {
    pub(crate) events_max: i64,
    /// The most deliveries for each event.
    pub(crate) endpoints_max: i64,
    pub(crate) scan_from: Vec<OffsetDateTime>,
}

impl Expansion {
    pub(crate) fn query(&self) -> Query<'_> {
        let Self { events_max, endpoints_max, scan_from } = self;
        sql::EndpointExpand { events_max, endpoints_max, scan_from }.into()
    }
}

impl Store {
    /// Postpones the job whose expansion fails.
    pub(crate) async fn put_off_expansion(&self, error: &str) -> Result<(), Error> {
        let error = postrider_core::text::storable(error);
        self.query(sql::EndpointExpandPutOff { error: &error }).await?;
        Ok(())
    }
}
