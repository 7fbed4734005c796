//! Bounded counts of events and deliveries by state.

use tokio_postgres::Row;

use super::Store;
use crate::Error;
use crate::model::count::{COUNT_MAX, Count};
use crate::model::event::EventState;
use crate::sql;
#[cfg(feature = "webhook")]
use crate::{model::job_search::StateCount, webhook::Endpoint};

/// The maximum number of rows read for a count: its limit, and one more to detect the rest.
const SCAN_MAX: i64 = COUNT_MAX + 1;

impl Store {
    /// The number of events in each state.
    pub(crate) async fn event_counts(&self) -> Result<Vec<(EventState, Count)>, Error> {
        let rows = self.query(sql::EventCounts { count_max: &SCAN_MAX }).await?;
        rows.iter().map(|row| Ok((state(row)?.parse()?, count(row)?))).collect()
    }

    /// The number of an endpoint's deliveries in each stored state except `cancelled`.
    #[cfg(feature = "webhook")]
    pub(crate) async fn delivery_counts(
        &self,
        endpoint: &Endpoint,
    ) -> Result<Vec<StateCount>, Error> {
        let query = sql::DeliveryCounts {
            endpoint_id: &endpoint.id,
            tenant: &endpoint.tenant,
            count_max: &SCAN_MAX,
        };
        let rows = self.query(query).await?;
        rows.iter()
            .map(|row| {
                let state = state(row)?.parse()?;
                Ok(StateCount { state, jobs: count(row)?, waiting: None, failed: None })
            })
            .collect()
    }
}

fn state(row: &Row) -> Result<&str, Error> {
    Ok(row.try_get("state")?)
}

fn count(row: &Row) -> Result<Count, Error> {
    Ok(Count::scanned(row.try_get("counted")?, row.try_get("is_cut")?))
}
