//! The doctor's searches among recent events, for those that webhooks have lost or mistyped.

use tokio_postgres::Row;

use super::Store;
use crate::{Error, sql};

/// How many of the newest events are examined.
const EVENTS_MAX: i64 = 1_000;

/// The recent events of a type that reach no endpoint, because they have no tenant.
pub(crate) struct Tenantless {
    pub(crate) event_type: String,
    pub(crate) events: i64,
    /// The newest of them.
    pub(crate) seq: i64,
    /// An endpoint that wants the type.
    pub(crate) endpoint_id: i64,
}

impl Store {
    /// The types with such events, the most frequent first.
    pub(crate) async fn tenantless_events(&self) -> Result<Vec<Tenantless>, Error> {
        let read = |row: &Row| {
            Ok(Tenantless {
                event_type: row.try_get("type")?,
                events: row.try_get("events")?,
                seq: row.try_get("seq")?,
                endpoint_id: row.try_get("endpoint_id")?,
            })
        };
        let rows = self.query(sql::DoctorTenantless { events_max: &EVENTS_MAX }).await?;
        rows.iter().map(read).collect()
    }

    /// The names of the sources whose limit of types has recently made an event `other`.
    pub(crate) async fn full_sources(&self) -> Result<Vec<String>, Error> {
        let rows = self.query(sql::DoctorFullSources { events_max: &EVENTS_MAX }).await?;
        rows.iter().map(|row| Ok(row.try_get("name")?)).collect()
    }
}
